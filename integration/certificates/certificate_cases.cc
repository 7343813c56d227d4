#include "integration/certificates/certificate_cases.h"

#include <openssl/asn1.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "rafthttp/event/tls/testing/test_authority.h"

namespace rafthttp::integration {
namespace {

using tls::CertificateSpec;
using tls::TestAuthority;
using tls::TestCertificate;

constexpr long kRevokedSerial = 77;
constexpr char kUnknownExtension[] = "1.2.3.4";

class Maker {
 public:
  CertificateCases Run() {
    Trust(root_);
    AddNames();
    AddUsages();
    AddKeysAndSignatures();
    AddOddities();
    AddNumbers();
    is_new_rule_ = true;
    AddExtensions();
    AddNegativeNumbers();
    is_new_rule_ = false;
    AddIntermediates();
    AddAuthorities();
    AddAuthoritiesOfOneName();
    cases_.revocation_list = tls::DerOf(root_.Revoke({kRevokedSerial, 78}));
    return std::move(cases_);
  }

 private:
  // Returns the spec of an authority with one more extension.
  static CertificateSpec With(const std::string& name,
                              const std::string& value) {
    CertificateSpec spec = TestAuthority::Spec("special authority");
    spec.extensions.emplace_back(name, value);
    return spec;
  }

  void Trust(const TestAuthority& authority) {
    cases_.authorities += authority.cert();
  }

  void AddIssued(const std::string& name, const TestCertificate& certificate,
                 const std::string& sent_with_it = "") {
    cases_.certificates.push_back({.name = name,
                                   .chain = certificate.cert + sent_with_it,
                                   .key = certificate.key,
                                   .is_new_rule = is_new_rule_});
  }
  void Add(const std::string& name, const CertificateSpec& spec) {
    AddIssued(name, root_.Issue(spec));
  }

  void AddNames() {
    Add("plain", CertificateSpec());
    Add("without names", {.alt_names = ""});
    Add("other IP", {.alt_names = "IP:10.1.2.3"});
    Add("other IP, localhost", {.alt_names = "IP:10.1.2.3,DNS:localhost"});
    Add("other IP, wildcard", {.alt_names = "IP:10.1.2.3,DNS:*.example.com"});
    Add("IPv6 only", {.alt_names = "IP:::1"});
    Add("IPv4 as IPv6", {.alt_names = "IP:::ffff:127.0.0.1"});
    Add("IP as DNS name", {.alt_names = "DNS:127.0.0.1"});
    Add("other IP as DNS name", {.alt_names = "DNS:10.1.2.3"});
    Add("localhost in capitals", {.alt_names = "DNS:LOCALHOST"});
    Add("wildcard", {.alt_names = "DNS:*.example.com,IP:127.0.0.1"});
    Add("inner wildcard", {.alt_names = "DNS:m*.example.com,IP:127.0.0.1"});
    Add("URI only", {.alt_names = "URI:spiffe://example.com/etcd"});
    Add("email only", {.alt_names = "email:a@example.com"});
    Add("allowed CN", {.common_name = "allowed"});
    Add("other letters in CN", {.common_name = "Allowed"});
    Add("no subject", {.common_name = ""});
  }

  void AddUsages() {
    for (const char* usages :
         {"serverAuth", "clientAuth", "anyExtendedKeyUsage", "codeSigning",
          "codeSigning,clientAuth", "1.2.3.4.5", ""}) {
      Add(absl::StrCat("for ", *usages == '\0' ? "everything" : usages),
          {.extended_key_usages = usages});
    }
    const absl::Time now = absl::Now();
    Add("expired", {.not_after = now - absl::Minutes(1)});
    Add("not yet valid", {.not_before = now + absl::Minutes(30)});
    Add("year 9999", {.not_after = absl::FromCivil(
                          absl::CivilSecond(9999, 12, 31, 23, 59, 59),
                          absl::UTCTimeZone())});
    Add("revoked", {.serial = kRevokedSerial});
    Add("two rules", {.alt_names = "IP:10.1.2.3",
                      .extended_key_usages = "codeSigning",
                      .not_after = now - absl::Minutes(1)});
  }

  void AddKeysAndSignatures() {
    for (const char* key : {"P-224", "P-384", "P-521", "secp256k1", "RSA 1024",
                            "RSA 2048", "ED25519", "ED448"}) {
      Add(absl::StrCat(key, " key"), {.key = key});
    }
    for (const char* digest : {"SHA1", "SHA224", "SHA384", "SHA512"}) {
      Add(absl::StrCat("ECDSA with ", digest), {.digest = digest});
    }
    CertificateSpec rsa = TestAuthority::Spec("RSA authority");
    rsa.key = "RSA 2048";
    const TestAuthority rsa_authority(rsa);
    Trust(rsa_authority);
    for (const char* digest : {"MD5", "SHA1", "SHA224", "SHA256", "SHA512"}) {
      AddIssued(absl::StrCat("RSA with ", digest),
                rsa_authority.Issue(CertificateSpec{.digest = digest}));
    }
    AddIssued("RSA-PSS",
              rsa_authority.Issue(CertificateSpec{.pss_salt_size = 32}));
    AddIssued("RSA-PSS, short salt",
              rsa_authority.Issue(CertificateSpec{.pss_salt_size = 20}));
    AddIssued("RSA-PSS with SHA1", rsa_authority.Issue(CertificateSpec{
                                       .digest = "SHA1", .pss_salt_size = 20}));
    CertificateSpec ed25519 = TestAuthority::Spec("Ed25519 authority");
    ed25519.key = "ED25519";
    const TestAuthority ed25519_authority(ed25519);
    Trust(ed25519_authority);
    AddIssued("signed with Ed25519", ed25519_authority.Issue());
  }

  void AddOddities() {
    Add("unknown extension",
        {.extensions = {{kUnknownExtension, "DER:05:00"}}});
    Add("unknown critical extension",
        {.extensions = {{kUnknownExtension, "critical,DER:05:00"}}});
    Add("critical policy constraints",
        {.extensions = {
             {"policyConstraints", "critical,requireExplicitPolicy:0"}}});
    Add("critical names that Go skips", {.alt_names = "critical,RID:1.2.3.4"});
    Add("critical known extensions",
        {.alt_names = "critical,IP:127.0.0.1",
         .extended_key_usages = "critical,clientAuth,serverAuth",
         .extensions = {{"keyUsage", "critical,digitalSignature"}}});
    Add("extension twice", {.extensions = {{kUnknownExtension, "DER:05:00"},
                                           {kUnknownExtension, "DER:05:00"}}});
    Add("IP of 5 bytes", {.alt_names = "DER:30:07:87:05:7f:00:00:01:00"});
    Add("broken usages", {.extended_key_usages = "DER:04:00"});
    Add("version 1", {.alt_names = "",
                      .extended_key_usages = "",
                      .has_key_ids = false,
                      .version = 1});
    Add("version 1 with extensions", {.version = 1});
    Add("forbidden letter in CN",
        {.common_name = "under_score", .name_type = V_ASN1_PRINTABLESTRING});
    Add("star in CN",
        {.common_name = "*.a", .name_type = V_ASN1_PRINTABLESTRING});
    Add("Latin-1 CN",
        {.common_name = "caf\xe9", .name_type = V_ASN1_T61STRING});
  }

  // Go parses these extensions, and OpenSSL only if it is asked to.
  void AddExtensions() {
    Add("a policy twice",
        {.extensions = {{"certificatePolicies",
                         "DER:30:0e:30:05:06:03:2a:03:04:30:05:06:03:2a:03:"
                         "04"}}});
    for (const auto& [name, value] : {
             std::pair{"authorityInfoAccess", "OCSP;URI:http://a.test"},
             {"authorityKeyIdentifier", "DER:30:06:80:04:01:02:03:04"},
             {"basicConstraints", "CA:FALSE"},
             {"certificatePolicies", "DER:30:07:30:05:06:03:2a:03:04"},
             {"crlDistributionPoints", "URI:http://a.test"},
             {"extendedKeyUsage", "serverAuth,clientAuth"},
             {"freshestCRL", "URI:http://a.test"},
             {"inhibitAnyPolicy", "0"},
             {"issuerAltName", "DNS:a.test"},
             {"keyUsage", "digitalSignature"},
             {"nameConstraints", "permitted;DNS:a.test"},
             {"noCheck", "ignored"},
             {"nsCertType", "client,server"},
             {"policyConstraints", "inhibitPolicyMapping:0"},
             {"policyMappings", "1.2.3.4:1.2.3.5"},
             {"subjectInfoAccess", "caRepository;URI:http://a.test"},
             {"subjectKeyIdentifier", "DER:04:04:01:02:03:04"},
             {"tlsfeature", "status_request"},
         }) {
      CertificateSpec spec = {.extended_key_usages = "", .has_key_ids = false};
      const auto add = [&, extension = name](const char* kind,
                                             const std::string& content) {
        spec.extensions = {{extension, content}};
        Add(absl::StrCat(kind, " ", extension), spec);
      };
      add("plain", value);
      add("critical", absl::StrCat("critical,", value));
      add("broken", "DER:05:00");
    }
    AddBelow("policies required and missing",
             With("policyConstraints", "requireExplicitPolicy:0"));
    const std::pair<std::string, std::string> policies = {
        "certificatePolicies", "DER:30:07:30:05:06:03:2a:03:04"};
    CertificateSpec strict =
        With("policyConstraints", "requireExplicitPolicy:0");
    strict.extensions.push_back(policies);
    AddBelow("policies required", strict, {.extensions = {policies}});
    AddBelow("policies required in the leaf", strict);
    AddBelow("policies required further below",
             With("policyConstraints", "requireExplicitPolicy:2"));
    AddBelow("policies not required",
             With("policyConstraints", "critical,inhibitPolicyMapping:0"));
  }

  void AddNegativeNumbers() {
    Add("negative serial number", {.serial_text = "-4D2"});
    CertificateSpec spec = TestAuthority::Spec("intermediate");
    spec.serial_text = "-1";
    AddBelow("intermediate with a negative serial number", spec);
  }

  void AddNumbers() {
    Add("serial number 0", {.serial_text = "0"});
    Add("serial number of 21 bytes", {.serial_text = std::string(42, '7')});
    const absl::Time now = absl::Now();
    Add("ends before it begins", {.not_before = now + absl::Hours(2),
                                  .not_after = now + absl::Hours(1)});
    Add("ended before it began", {.not_before = now - absl::Hours(1),
                                  .not_after = now - absl::Hours(2)});
    Add("ends when it begins", {.not_before = now, .not_after = now});
    Add("empty list of names", {.alt_names = "DER:30:00"});
    Add("empty critical list of names", {.alt_names = "critical,DER:30:00"});
    Add("empty DNS name", {.alt_names = "DER:30:02:82:00"});
    Add("URI with a blank in its host",
        {.alt_names = "IP:127.0.0.1,URI:http://a b/"});
    Add("URI with a blank in its path",
        {.alt_names = "IP:127.0.0.1,URI:http://a/b c"});
    Add("100 KB", {.extensions = {{kUnknownExtension,
                                   absl::StrCat("ASN1:UTF8String:",
                                                std::string(100000, 'a'))}}});
  }

  // Adds a chain through an intermediate authority with `spec`. The chain
  // includes the certificate of the intermediate.
  void AddBelow(const std::string& name, const CertificateSpec& spec,
                const CertificateSpec& leaf = {}) {
    const TestAuthority intermediate = root_.IssueAuthority(spec);
    AddIssued(name, intermediate.Issue(leaf), intermediate.cert());
  }

  void AddIntermediates() {
    const CertificateSpec good = TestAuthority::Spec("intermediate");
    AddBelow("intermediate", good);
    const TestAuthority upper = root_.IssueAuthority(good);
    const TestAuthority lower =
        upper.IssueAuthority(TestAuthority::Spec("lower"));
    const TestCertificate leaf = lower.Issue();
    AddIssued("two intermediates", leaf, lower.cert() + upper.cert());
    AddIssued("intermediates in disorder", leaf,
              upper.cert() + root_.cert() + lower.cert());
    AddIssued("missing intermediate", leaf, lower.cert());
    AddIssued("intermediate not sent", lower.Issue());

    CertificateSpec spec = good;
    spec.basic_constraints = "";
    AddBelow("intermediate without constraints", spec);
    spec.basic_constraints = "critical,CA:FALSE";
    AddBelow("intermediate that is none", spec);
    spec = good;
    spec.not_after = absl::Now() - absl::Minutes(1);
    AddBelow("expired intermediate", spec);
    spec = good;
    spec.digest = "SHA1";
    AddBelow("intermediate with SHA1", spec);
    spec = good;
    spec.serial = 78;
    AddBelow("revoked intermediate", spec);
    spec = good;
    spec.not_before = absl::Now() + absl::Hours(2);
    AddBelow("intermediate that ends before it begins", spec);
    AddBelow("intermediate may not sign", With("keyUsage", "digitalSignature"));
    AddBelow("intermediate may sign", With("keyUsage", "keyCertSign"));
    AddBelow("intermediate with unknown critical extension",
             With(kUnknownExtension, "critical,DER:05:00"));
    AddBelow("intermediate for servers",
             With("extendedKeyUsage", "serverAuth"));
    AddBelow("intermediate for clients, leaf for servers",
             With("extendedKeyUsage", "clientAuth"),
             {.extended_key_usages = "serverAuth"});
    spec = good;
    spec.version = 1;
    spec.basic_constraints = "";
    spec.has_key_ids = false;
    AddBelow("intermediate of version 1", spec);

    AddBelow("allowed IP",
             With("nameConstraints", "permitted;IP:127.0.0.0/255.0.0.0"));
    AddBelow("forbidden IP",
             With("nameConstraints", "permitted;IP:10.0.0.0/255.0.0.0"));
    AddBelow("IP mask with a gap",
             With("nameConstraints", "permitted;IP:127.0.0.0/255.0.255.0"));
    AddBelow("excluded name",
             With("nameConstraints", "excluded;DNS:localhost"));
    AddBelow("allowed domain",
             With("nameConstraints", "permitted;DNS:example.com"),
             {.alt_names = "DNS:m1.Example.com,IP:127.0.0.1"});
    AddBelow("domain with a dot",
             With("nameConstraints", "permitted;DNS:.example.com"),
             {.alt_names = "DNS:example.com,IP:127.0.0.1"});
    AddBelow("forbidden URI",
             With("nameConstraints", "permitted;URI:.example.com"),
             {.alt_names = "URI:spiffe://example.org/a,IP:127.0.0.1"});
    AddBelow("constraint on other types",
             With("nameConstraints", "critical,permitted;email:example.com"));
    AddBelow("constraint that Go skips",
             With("nameConstraints", "permitted;RID:1.2.3"));
    AddBelow("critical constraint that Go skips",
             With("nameConstraints", "critical,permitted;RID:1.2.3"));
  }

  // Adds a trusted authority with `spec` and a certificate that it issued.
  void AddUnder(const std::string& name, CertificateSpec spec,
                const CertificateSpec& leaf = {}) {
    spec.common_name = name;
    const TestAuthority authority(spec);
    Trust(authority);
    AddIssued(name, authority.Issue(leaf));
  }

  void AddAuthorities() {
    const CertificateSpec good = TestAuthority::Spec("");
    const TestAuthority unknown;
    AddIssued("unknown authority of a known name", unknown.Issue());
    const TestAuthority other(TestAuthority::Spec("other authority"));
    AddIssued("unknown authority", other.Issue());
    AddIssued("unknown authority, sent along", other.Issue(), other.cert());
    const TestAuthority trusted =
        other.IssueAuthority(TestAuthority::Spec("trusted intermediate"));
    Trust(trusted);
    AddIssued("trusted authority that is not self-signed", trusted.Issue());

    CertificateSpec spec = good;
    spec.not_after = absl::Now() - absl::Minutes(1);
    AddUnder("expired authority", spec);
    spec = good;
    spec.basic_constraints = "";
    AddUnder("authority without constraints", spec);
    spec.version = 1;
    spec.has_key_ids = false;
    AddUnder("authority of version 1", spec);
    spec = good;
    spec.digest = "SHA1";
    AddUnder("authority signed with SHA1", spec);
    AddUnder("authority for servers", With("extendedKeyUsage", "serverAuth"));
    AddUnder("authority may not sign", With("keyUsage", "cRLSign"));

    spec = good;
    spec.common_name = "short chains";
    spec.basic_constraints = "critical,CA:TRUE,pathlen:0";
    const TestAuthority top(spec);
    Trust(top);
    const TestAuthority below = top.IssueAuthority(good);
    AddIssued("chain as long as allowed", top.Issue());
    AddIssued("chain longer than allowed", below.Issue(), below.cert());

    // These certificates are themselves in the list of authorities.
    const auto trust = [this](const std::string& name,
                              const TestCertificate& certificate) {
      cases_.authorities += certificate.cert;
      AddIssued(name, certificate);
    };
    trust("trusted itself", other.Issue());
    trust("trusted itself, but expired",
          other.Issue(
              CertificateSpec{.not_after = absl::Now() - absl::Minutes(1)}));
    trust("trusted itself, for nothing",
          other.Issue(CertificateSpec{.extended_key_usages = "codeSigning"}));
  }

  void AddAuthoritiesOfOneName() {
    CertificateSpec spec = TestAuthority::Spec("replaced authority");
    const TestAuthority older(spec);
    const TestAuthority newer(spec);
    Trust(older);
    Trust(newer);
    AddIssued("older authority", older.Issue());
    AddIssued("newer authority", newer.Issue());
    AddIssued("newer authority without key IDs",
              newer.Issue(CertificateSpec{.has_key_ids = false}));
    AddIssued("newer authority with a wrong key ID",
              newer.Issue(CertificateSpec{
                  .extensions = {{"authorityKeyIdentifier",
                                  "DER:30:06:80:04:01:02:03:04"}},
                  .has_key_ids = false}));

    // One key with two different certificates.
    spec.common_name = "renewed authority";
    spec.not_after = absl::Now() - absl::Minutes(1);
    const TestAuthority expired(spec);
    spec.not_after = absl::Now() + absl::Hours(1);
    const TestAuthority renewed = expired.Renew(spec);
    Trust(expired);
    Trust(renewed);
    AddIssued("renewed authority", expired.Issue());

    spec.common_name = "Encoding";
    const TestAuthority utf8(spec);
    spec.name_type = V_ASN1_PRINTABLESTRING;
    Trust(utf8.Renew(spec));
    AddIssued("authority's name in another encoding", utf8.Issue());
  }

  CertificateCases cases_;
  bool is_new_rule_ = false;  // of the next cases
  const TestAuthority root_;
};

}  // namespace

CertificateCases MakeCertificateCases() { return Maker().Run(); }

}  // namespace rafthttp::integration
