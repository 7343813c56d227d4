// Tests what rafthttpctl says of a real Kubernetes.
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "integration/cluster_fixture.h"
#include "integration/kubernetes/control_plane.h"

namespace rafthttp::integration {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr char kConfigMap[] = R"(
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: default}
data: {a: b}
)";
constexpr char kSecret[] = R"(
apiVersion: v1
kind: Secret
metadata: {name: login, namespace: default}
stringData: {password: hunter2}
)";

class KubernetesTest : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    if (!ControlPlane::Missing().empty())
      GTEST_SKIP() << ControlPlane::Missing();
    StartCluster(1, {"--quota-backend-bytes=33554432"});
    ASSERT_FALSE(HasFatalFailure());
    plane_ = std::make_unique<ControlPlane>(testing::TempDir() + "/kubernetes",
                                            cluster().client_endpoint(0));
    const absl::Status status = plane_->Start();
    ASSERT_TRUE(status.ok()) << status;
  }
  void TearDown() override { plane_.reset(); }

  // Waits for a write of an object with this name.
  static void AwaitWrite(Child& tail, const std::string& verb,
                         const std::string& kind, const std::string& name,
                         const std::string& writer) {
    const auto is_it = [&](const json& record) {
      for (const json& entry : record.value("entries", json::array())) {
        const json object = entry.value("kubernetes", json::object());
        if (object.value("verb", "") == verb &&
            object.value("kind", "") == kind &&
            absl::StartsWith(object.value("name", ""), name) &&
            object.value("writer", "") == writer &&
            !object.contains("refused")) {
          return true;
        }
      }
      return false;
    };
    EXPECT_TRUE(ReadUntil(tail, is_it).has_value())
        << verb << " " << kind << " " << name << " by " << writer;
  }

  std::unique_ptr<Child> Top() {
    return RunCtl({"top", "--data-dir", cluster().data_folder(0),
                   "--from-start", "--endpoints", cluster().client_endpoint(0),
                   "-w", "json"});
  }
  static bool AwaitAlarm(Child& top, const std::string& type) {
    const auto has_it = [&type](const json& record) {
      const json alarms = record.value("alarms", json::array());
      return !alarms.empty() && alarms[0]["type"] == type;
    };
    return ReadUntil(top, has_it).has_value();
  }

  std::string Output(std::vector<std::string> arguments) {
    const auto ctl = RunCtl(std::move(arguments));
    std::string output = ctl->ReadRest(kPatience);
    EXPECT_EQ(ctl->ExitCode(kPatience), 0) << ctl->Errors();
    return output + ctl->Errors();
  }

  std::unique_ptr<ControlPlane> plane_;
};

TEST_P(KubernetesTest, NamesWritersAndHidesPasswords) {
  const std::string folder = cluster().data_folder(0);
  const auto tail =
      RunCtl({"tail", "--data-dir", folder, "--from-start", "-w", "json"});
  plane_->Kubectl({"create", "deployment", "web", "--image=nginx"});
  AwaitWrite(*tail, "create", "Deployment", "web", "kubectl-create");
  AwaitWrite(*tail, "create", "ReplicaSet", "web-", "kube-controller-manager");
  AwaitWrite(*tail, "create", "Pod", "web-", "kube-controller-manager");
  AwaitWrite(*tail, "update", "Pod", "web-", "kube-scheduler");
  plane_->Kubectl({"patch", "deployment", "web", "--patch",
                   R"({"spec":{"minReadySeconds":3}})"});
  AwaitWrite(*tail, "update", "Deployment", "web", "kubectl-patch");
  plane_->Kubectl({"label", "deployment", "web", "a=b"});
  AwaitWrite(*tail, "update", "Deployment", "web", "kubectl-label");
  plane_->Kubectl({"set", "image", "deployment", "web", "nginx=nginx:2"});
  AwaitWrite(*tail, "update", "Deployment", "web", "kubectl-set");
  plane_->Kubectl({"scale", "deployment", "web", "--replicas=2"});
  AwaitWrite(*tail, "update", "Deployment", "web", "kubectl");
  plane_->Kubectl({"apply", "--server-side"}, kConfigMap);
  AwaitWrite(*tail, "create", "ConfigMap", "settings", "kubectl");
  plane_->Kubectl({"apply"}, kSecret);
  AwaitWrite(*tail, "create", "Secret", "login", "kubectl-client-side-apply");
  // Nothing proves who deletes.
  plane_->Kubectl({"delete", "configmap", "settings"});
  AwaitWrite(*tail, "delete", "ConfigMap", "settings", "");

  const std::string recording = testing::TempDir() + "/recording";
  const std::vector<std::string> from_start = {
      "--data-dir", folder, "--from-start", "--duration", "2s"};
  for (std::vector<std::string> command :
       {std::vector<std::string>{"tail", "-w", "text"},
        {"tail", "-w", "json", "--record", recording},
        {"tail", "-w", "json", "--payload", "auto"},
        {"top", "-w", "json"}}) {
    command.insert(command.end(), from_start.begin(), from_start.end());
    const std::string output = Output(command);
    EXPECT_THAT(output, HasSubstr("kube-apiserver")) << command[2];
    EXPECT_THAT(output, Not(HasSubstr("hunter2"))) << command[2];
    EXPECT_THAT(output, Not(HasSubstr("aHVudGVyMg"))) << command[2];
  }
  for (const std::string& input : {folder, recording}) {
    EXPECT_THAT(Output({"report", input, "-o", "-"}),
                AllOf(Not(HasSubstr("hunter2")), Not(HasSubstr("aHVudGVyMg"))));
  }
}

TEST_P(KubernetesTest, SaysWhatFillsIt) {
  const std::string folder = cluster().data_folder(0);
  plane_->Kubectl({"create", "configmap", "big", "--from-literal=a=b"});
  const std::string patch = testing::TempDir() + "/patch";
  for (int i = 0; i < 8; ++i) {
    std::ofstream(patch) << "data: {a: " << i << std::string(200 << 10, 'x')
                         << "}";
    plane_->Kubectl({"patch", "configmap", "big", "--field-manager=looper",
                     "--patch-file=" + patch});
  }
  const std::string report = Output({"report", folder, "-w", "json"});
  const std::vector<std::string> lines = absl::StrSplit(report, '\n');
  const json traffic = json::parse(lines[0]);
  EXPECT_EQ(traffic["keys"][0]["meaning"], "configmap default/big");
  EXPECT_EQ(traffic["keys"][0]["writers"][0]["name"], "looper");
  const json database = json::parse(lines[1]);
  const json& first = database["contents"][0];
  EXPECT_EQ(first["meaning"], "configmaps in default");
  EXPECT_EQ(first["writers"][0]["name"], "looper");
  EXPECT_GT(first["oldBytes"], first["bytes"]);

  const auto client = Client();
  etcdserverpb::PutRequest put;
  put.set_value(std::string(1 << 20, 'x'));
  absl::Status status;
  for (int i = 0; status.ok() && i < 100; ++i) {
    put.set_key(absl::StrCat("/registry/reports/", i));
    status = client->Put(put).status();
  }
  EXPECT_THAT(status.message(), HasSubstr("space exceeded"));
  EXPECT_THAT(Output({"report", folder, "-w", "text"}),
              StartsWith("READ-ONLY"));
  EXPECT_TRUE(AwaitAlarm(*Top(), "nospace"));
}

TEST_P(KubernetesTest, NoticesARestore) {
  namespace fs = std::filesystem;
  const std::string folder = cluster().data_folder(0);
  const std::string backup = folder + ".backup";
  plane_->Kubectl({"create", "configmap", "a"});
  cluster().Kill(0);
  fs::copy(folder, backup, fs::copy_options::recursive);
  ASSERT_TRUE(cluster().Restart(0).ok());
  PutMany(2000);
  plane_->Kubectl({"label", "configmap", "a", "before=restore"});
  // This list waits until the cache has the change.
  plane_->Kubectl({"get", "configmaps"});
  cluster().Kill(0);
  fs::remove_all(folder);
  fs::rename(backup, folder);
  ASSERT_TRUE(cluster().Restart(0).ok());
  const auto top = Top();
  plane_->Kubectl({"label", "configmap", "a", "after=restore"});
  EXPECT_TRUE(AwaitAlarm(*top, "stale_cache"));
}

INSTANTIATE_TEST_SUITE_P(Etcds, KubernetesTest,
                         testing::Values(OldestAndNewestEtcd().back()),
                         NameOfEtcd);

}  // namespace
}  // namespace rafthttp::integration
