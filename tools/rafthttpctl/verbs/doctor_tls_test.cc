#include "tools/rafthttpctl/verbs/doctor_tls.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "rafthttp/event/tls/certificate.h"
#include "rafthttp/event/tls/testing/test_authority.h"
#include "tools/rafthttpctl/exit_code.h"
#include "tools/rafthttpctl/peer/tls_text.h"
#include "tools/rafthttpctl/verbs/doctor_advice.h"

namespace rafthttpctl {
namespace {

using rafthttp::tls::Certificate;
using rafthttp::tls::CertificateSpec;
using rafthttp::tls::Rule;
using rafthttp::tls::TestAuthority;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class DoctorTlsTest : public testing::Test {
 protected:
  // Three members that accept each other's certificates.
  DoctorTlsTest() {
    for (int i = 0; i < 3; ++i) {
      DoctorLook& look = looks_.emplace_back();
      look.url = absl::StrCat("https://127.0.0.1:", i + 1);
      look.tls.emplace();
      look.tls->session.is_certificate_asked = true;
      look.tls->session.accepted_authorities = {"CN=test authority"};
      Show(look, authority_.Issue(Spec()).cert);
    }
  }
  static CertificateSpec Spec() {
    CertificateSpec spec;
    spec.not_before = absl::Now() - absl::Hours(1);
    spec.not_after = absl::Now() + absl::Hours(24) * 90;
    return spec;
  }
  static void Show(DoctorLook& look, const std::string& pem) {
    look.tls->session.shown = *Certificate::ParsePem(pem);
  }
  // Gives the second member a new certificate.
  void Plant(const CertificateSpec& spec) {
    Show(looks_[1], authority_.Issue(spec).cert);
  }

  std::vector<TlsRefusal> Refusals() {
    return FindTlsRefusals(looks_, authorities_, absl::Now());
  }
  std::vector<Advice> Advised() {
    return AdviseOnTls(looks_, Refusals(), authorities_, absl::Now());
  }
  // Checks that both other members reject the second one because of `rule`, as
  // a client, as a server, or as both.
  void ExpectRefused(Rule rule, bool as_client, bool as_server) {
    SCOPED_TRACE(RuleName(rule));
    size_t clients = 0;
    size_t servers = 0;
    for (const TlsRefusal& refusal : Refusals()) {
      EXPECT_EQ(refusal.owner, 1u);
      EXPECT_EQ(refusal.verdict.rule, rule) << refusal.verdict.why;
      ++(refusal.is_owner_dialling ? clients : servers);
    }
    EXPECT_EQ(clients, as_client ? 2u : 0u);
    EXPECT_EQ(servers, as_server ? 2u : 0u);
    const std::vector<Advice> advice = Advised();
    ASSERT_EQ(advice.size(), size_t{as_client} + size_t{as_server})
        << "one for both who refuse it";
    EXPECT_EQ(advice[0].code, "tls_refused");
    EXPECT_THAT(advice[0].text,
                AllOf(HasSubstr(looks_[0].url), HasSubstr(looks_[1].url),
                      HasSubstr(looks_[2].url), HasSubstr(RuleName(rule))));
    EXPECT_EQ(ExitCodeOf(looks_, advice), ExitCode::kTlsOrAuth);
  }
  void ExpectWarning(const std::string& code, const std::string& text) {
    const std::vector<Advice> advice = Advised();
    ASSERT_EQ(advice.size(), 1u);
    EXPECT_EQ(advice[0].code, code);
    EXPECT_THAT(advice[0].text, HasSubstr(text));
    EXPECT_EQ(ExitCodeOf(looks_, advice), ExitCode::kDone);
  }

  const TestAuthority authority_;
  std::vector<Certificate> authorities_ =
      *Certificate::ParsePem(authority_.cert());
  std::vector<DoctorLook> looks_;
};

TEST(RenewalTextTest, KnowsTheAuthoritiesOfDistributions) {
  const auto advice = [](const std::string& authority) {
    const std::string pem =
        TestAuthority(TestAuthority::Spec(authority)).Issue().cert;
    return RenewalText(Certificate::ParsePem(pem)->front());
  };
  EXPECT_THAT(advice("etcd-ca"), HasSubstr("kubeadm certs renew"));
  EXPECT_THAT(advice("etcd-peer-ca@1766000000"),
              HasSubstr("k3s certificate rotate"));
  EXPECT_THAT(advice("ours"), HasSubstr("without a restart"));
}

TEST_F(DoctorTlsTest, MembersThatFitNeedNoAdvice) {
  EXPECT_THAT(Refusals(), IsEmpty());
  // The authority of the tests expires within an hour.
  authorities_.clear();
  EXPECT_THAT(Refusals(), IsEmpty()) << "known by name only";
  EXPECT_THAT(Advised(), IsEmpty());
}

TEST_F(DoctorTlsTest, NamesEachMistakeInBothRoles) {
  authorities_.clear();
  CertificateSpec spec = Spec();
  spec.not_after = absl::Now() - absl::Minutes(1);
  Plant(spec);
  ExpectRefused(Rule::kExpired, true, true);

  spec = Spec();
  spec.not_before = absl::Now() + absl::Minutes(30);
  Plant(spec);
  ExpectRefused(Rule::kNotYetValid, true, true);

  const TestAuthority other(TestAuthority::Spec("other authority"));
  Show(looks_[1], other.Issue(Spec()).cert);
  ExpectRefused(Rule::kUnknownAuthority, true, true);
  Show(looks_[1], authority_.IssueAuthority(TestAuthority::Spec("middle"))
                      .Issue(Spec())
                      .cert);
  ExpectRefused(Rule::kUnknownAuthority, true, true);

  spec = Spec();
  spec.extended_key_usages = "serverAuth";
  Plant(spec);
  ExpectRefused(Rule::kNotForClients, true, false);
  spec.extended_key_usages = "clientAuth";
  Plant(spec);
  ExpectRefused(Rule::kNotForServers, false, true);

  spec = Spec();
  spec.alt_names = "DNS:m2.example.com";
  Plant(spec);
  ExpectRefused(Rule::kNameMismatch, false, true);
}

TEST_F(DoctorTlsTest, AnAddressThatDoesNotFitIsAWarning) {
  authorities_.clear();
  looks_[1].client_address = {Rule::kClientAddress, "CN=member is for others"};
  ASSERT_EQ(Refusals().size(), 2u);
  ExpectWarning("tls_address", "CN=member is for others");
}

TEST_F(DoctorTlsTest, MembersThatRequireNoCertificateAreNotJudges) {
  for (DoctorLook& look : looks_) {
    look.tls->session.is_certificate_asked = false;
  }
  CertificateSpec spec = Spec();
  spec.extended_key_usages = "serverAuth";
  Plant(spec);
  EXPECT_THAT(Refusals(), IsEmpty());
}

TEST_F(DoctorTlsTest, SaysWhoExpiresNext) {
  authorities_.clear();
  CertificateSpec spec = Spec();
  spec.not_after = absl::Now() + absl::Hours(24 * 12 + 1);
  Plant(spec);
  ExpectWarning("tls_expiry",
                absl::StrCat(looks_[1].url,
                             " will be rejected by other members in 12 days"));
  // The authority can also expire.
  Plant(Spec());
  authorities_ = *Certificate::ParsePem(authority_.cert());
  const std::vector<Advice> advice = Advised();
  ASSERT_EQ(advice.size(), 3u);
  EXPECT_THAT(advice[0].text, HasSubstr("CN=test authority expires"));
}

TEST_F(DoctorTlsTest, SeesThatAnAuthorityIsBeingReplaced) {
  authorities_.clear();
  for (const int i : {0, 2}) {
    looks_[i].tls->session.accepted_authorities.push_back("CN=new authority");
  }
  ExpectWarning(
      "tls_authorities",
      absl::StrCat("CN=new authority is trusted at ", looks_[0].url, ", ",
                   looks_[2].url, ", but not at ", looks_[1].url));
}

TEST_F(DoctorTlsTest, AuthoritiesOfOneNameCannotBeToldApart) {
  const auto has_twins = [this] {
    const std::vector<Advice> advice = Advised();
    return absl::c_any_of(
        advice, [](const Advice& piece) { return piece.code == "tls_twins"; });
  };
  // Another certificate of the same authority is harmless.
  authorities_ = *Certificate::ParsePem(authority_.cert() + authority_.cert());
  EXPECT_FALSE(has_twins());
  const TestAuthority other(TestAuthority::Spec("test authority"));
  authorities_ = *Certificate::ParsePem(authority_.cert() + other.cert());
  EXPECT_TRUE(has_twins());
}

TEST_F(DoctorTlsTest, JudgesByEachMembersClock) {
  authorities_.clear();
  CertificateSpec spec = Spec();
  spec.not_before = absl::Now() - absl::Minutes(5);
  Plant(spec);
  EXPECT_THAT(Advised(), IsEmpty());
  looks_[0].round_trip = absl::Milliseconds(1);
  looks_[0].clock_offset = -absl::Minutes(4.5);
  ExpectWarning("tls_clock", "4m30s behind ours");
  looks_[0].clock_offset = -absl::Minutes(6);
  const std::vector<TlsRefusal> refusals = Refusals();
  ASSERT_EQ(refusals.size(), 2u);
  EXPECT_EQ(refusals[0].refuser, 0u);
  EXPECT_EQ(refusals[0].verdict.rule, Rule::kNotYetValid);
  EXPECT_THAT(refusals[0].verdict.why, HasSubstr("6m behind ours"));
}

}  // namespace
}  // namespace rafthttpctl
