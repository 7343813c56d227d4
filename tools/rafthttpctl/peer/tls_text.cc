#include "tools/rafthttpctl/peer/tls_text.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "rafthttp/event/tls/name_match.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using nlohmann::ordered_json;
using rafthttp::tls::Certificate;
using rafthttp::tls::TlsSession;

int64_t DaysLeft(CertificateSpan chain, absl::Time now) {
  absl::Time end = absl::InfiniteFuture();
  for (const Certificate& certificate : chain) {
    end = std::min(end, certificate.not_after());
  }
  return static_cast<int64_t>(std::floor(absl::ToDoubleHours(end - now) / 24));
}

std::string DaysText(int64_t days) {
  return absl::StrCat(days, days == 1 ? " day" : " days");
}

std::string RenewalText(const Certificate& certificate) {
  const bool is_root = certificate.is_authority() &&
                       certificate.subject() == certificate.issuer();
  // Distributions renew the certificates of their own authorities.
  struct Distribution {
    const char* authority;
    const char* advice;
  };
  // Both give the same names to the authorities of etcd.
  constexpr const char* kRotate =
      "Renew it before that day: stop the service, type k3s certificate rotate "
      "or rke2 certificate rotate, and start it";
  constexpr Distribution kDistributions[] = {
      {"CN=etcd-ca", "Renew it before that day: kubeadm certs renew all"},
      {"CN=etcd-server-ca@", kRotate},
      {"CN=etcd-peer-ca@", kRotate},
      {"CN=k3s-", kRotate},
      {"CN=rke2-", kRotate}};
  for (const Distribution& known : kDistributions) {
    if (!is_root && absl::StrContains(certificate.issuer(), known.authority)) {
      return known.advice;
    }
  }
  return is_root
             ? "Before that day, add the new authority to the "
               "--peer-trusted-ca-file of every member, and restart one member "
               "after the other: etcd reads this file only when it starts. "
               "Then issue new certificates"
             : "Replace the certificate before that day; etcd reads the new "
               "file without a restart";
}

std::string ValidityText(CertificateSpan chain, absl::Time now) {
  absl::Time begin = absl::InfinitePast();
  for (const Certificate& certificate : chain) {
    if (certificate.not_after() <= certificate.not_before()) {
      return "never valid, because it ends before it begins";
    }
    begin = std::max(begin, certificate.not_before());
  }
  const int64_t days = DaysLeft(chain, now);
  if (days < 0) {
    return days == -1 ? "expired today"
                      : absl::StrCat("expired ", DaysText(-days - 1), " ago");
  }
  if (now < begin) {
    return absl::FormatTime("not valid before %Y-%m-%d %H:%M UTC", begin,
                            absl::UTCTimeZone());
  }
  return absl::StrCat("valid for ", DaysText(days));
}

Certificate FirstToExpire(CertificateSpan chain, CertificateSpan authorities) {
  const auto ends_earlier = [](const Certificate& a, const Certificate& b) {
    return a.not_after() < b.not_after();
  };
  const Certificate& first = *absl::c_min_element(chain, ends_earlier);
  // If several authorities have the name, the one that expires last counts.
  const Certificate* above = nullptr;
  for (const Certificate& authority : authorities) {
    if (authority.subject() != chain.back().issuer()) continue;
    if (above == nullptr || ends_earlier(*above, authority)) above = &authority;
  }
  return above != nullptr && ends_earlier(*above, first) ? *above : first;
}

std::string ExpiryWarning(const Certificate& certificate, int64_t warn_days,
                          absl::Time now) {
  const int64_t days = DaysLeft({&certificate, 1}, now);
  const bool is_ever_valid = certificate.not_before() < certificate.not_after();
  if (days < 0 || days >= warn_days || !is_ever_valid) return "";
  return absl::StrCat(
      certificate.subject(), " expires in ", DaysText(days), ", on ",
      absl::FormatTime("%Y-%m-%d %H:%M UTC", certificate.not_after(),
                       absl::UTCTimeZone()),
      ". ", RenewalText(certificate));
}

ordered_json CertificateJson(const Certificate& certificate, absl::Time now) {
  std::vector<std::string> names = certificate.dns_names();
  for (std::string& ip : certificate.ip_addresses()) {
    names.push_back(std::move(ip));
  }
  ordered_json json;
  json["subject"] = certificate.subject();
  json["issuer"] = certificate.issuer();
  json["serial"] = certificate.serial();
  json["sans"] = names;
  json["eku"] = certificate.extended_key_usages();
  json["keyType"] = certificate.key_type();
  json["notBefore"] = JsonTime(certificate.not_before());
  json["notAfter"] = JsonTime(certificate.not_after());
  json["daysLeft"] = DaysLeft({&certificate, 1}, now);
  return json;
}

std::string CertificateText(const Certificate& certificate, absl::Time now,
                            absl::string_view indent) {
  const auto day = [](absl::Time time) {
    return absl::FormatTime("%Y-%m-%d %H:%M", time, absl::UTCTimeZone());
  };
  const std::vector<std::string> usages = certificate.extended_key_usages();
  const std::string names = rafthttp::tls::NamesOf(certificate);
  std::string text;
  const auto add = [&](absl::string_view label, absl::string_view value) {
    absl::StrAppend(&text, indent, label, OneLine(value), "\n");
  };
  add("subject   ", certificate.subject());
  add("issuer    ", certificate.issuer());
  add("names     ", names.empty() ? "none" : names);
  add("usages    ", usages.empty() ? "all" : absl::StrJoin(usages, ", "));
  add("key       ", certificate.key_type());
  add("validity  ", absl::StrCat(day(certificate.not_before()), " to ",
                                 day(certificate.not_after()), " UTC, ",
                                 ValidityText({&certificate, 1}, now)));
  return text;
}

ordered_json TlsJson(const TlsFindings& findings, absl::Time now) {
  const TlsSession& session = findings.session;
  ordered_json json = ordered_json::object();
  if (!session.shown.empty()) {
    json["version"] = session.version;
    json["cipher"] = session.cipher;
    json["chain"] = ordered_json::array();
    for (const Certificate& certificate : session.shown) {
      json["chain"].push_back(CertificateJson(certificate, now));
    }
    json["daysLeft"] = DaysLeft(session.shown, now);
    json["requires"]["certificate"] = session.is_certificate_asked;
    json["requires"]["authorities"] = session.accepted_authorities;
  }
  if (!findings.faults.empty()) {
    const TlsFault& fault = findings.faults.front();
    json["failure"] = {{"rule", fault.rule},
                       {"side", fault.is_clients ? "client" : "server"},
                       {"why", fault.why}};
  }
  return json;
}

std::string TlsText(const TlsFindings& findings, absl::Time now) {
  const TlsSession& session = findings.session;
  if (session.shown.empty()) return "";
  std::string text =
      absl::StrCat("  tls      ", session.version, ", ", session.cipher, "\n");
  for (const Certificate& certificate : session.shown) {
    absl::StrAppend(&text, "  shows\n",
                    CertificateText(certificate, now, "    "));
  }
  const std::string warning =
      ExpiryWarning(FirstToExpire(session.shown, {}), kWarnDays, now);
  if (!warning.empty()) {
    absl::StrAppend(&text, "  warning  ", OneLine(warning), "\n");
  }
  absl::StrAppend(
      &text, "  requires ",
      !session.is_certificate_asked ? "no certificate"
      : session.accepted_authorities.empty()
          ? "a certificate"
          : OneLine(absl::StrCat(
                "a certificate signed by ",
                rafthttp::tls::ListOf(session.accepted_authorities))),
      "\n");
  return text;
}

std::string FaultText(const TlsFault& fault) {
  return absl::StrCat("TLS fails on ",
                      fault.is_clients ? "our" : "the server's",
                      " side: ", fault.rule, ": ", fault.why);
}

}  // namespace rafthttpctl
