// SPDX-License-Identifier: Apache-2.0
//
// PARLEY.CALL, PARLEY.USE, request ids and `parley call`, on real processes.
#include <gmock/gmock.h>

#include "tests/e2e/kv/kv_cluster.h"
#include "tests/fixtures/tls_identity.h"

namespace parley::e2e::served_names_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string object_table(const std::string& name, const std::string& type,
                         const std::string& backend,
                         const std::string& members = R"(["r1", "r2", "r3"])") {
  return "[[object]]\nname = \"" + name + "\"\ntype = \"" + type + "\"\nmembers = " + members +
         "\nbackend = " + backend + "\nstore = \"journal\"\n";
}

class NamedCallsTest : public KvCluster {
 protected:
  explicit NamedCallsTest(const std::string& resp = {})
      : KvCluster(
            resp + "serve = [\"jobs\", \"lk\", \"keys\", \"once\"]\n" +
            object_table("jobs", "queue", R"({ use = "multi_paxos", snapshot_after = "1KiB" })") +
            object_table("lk", "lock", "\"multi_paxos\"", "\"r2\"") +
            object_table("keys", "kv", "\"caspaxos\"") +
            object_table("once", "register", "\"single_paxos\"") +
            object_table("hidden", "queue", "\"multi_paxos\"")) {}

  void SetUp() override {
    if (!has_program("redis-cli")) GTEST_SKIP() << "redis-cli is not installed";
    KvCluster::SetUp();
  }

  void edit(const std::string& from, const std::string& to) {
    std::ifstream in{file()};
    std::string text{std::istreambuf_iterator<char>{in}, {}};
    ASSERT_NE(text.find(from), std::string::npos) << from;
    std::ofstream{file()} << text.replace(text.find(from), from.size(), to);
  }
  /// The first line of the reply, once the reply is no longer one that asks for a retry.
  std::string ask(const std::string& node, const std::string& words) {
    std::string reply;
    eventually([&] {
      const Finished done = cli(node, "PARLEY.CALL " + words);
      reply = done.output.substr(0, done.output.find('\n'));
      const bool repeats = words.starts_with("ID ") &&
                           (reply.starts_with("UNKNOWN") || reply.contains("cluster version"));
      return done.status == 0 && !repeats && !reply.starts_with("TRYAGAIN") &&
             !reply.starts_with("CLUSTERDOWN");
    });
    return reply;
  }
  Finished call(const std::string& arguments) {
    return run_parley("call " + file() + " " + arguments);
  }
  std::string metrics(const std::string& node) {
    return http(metrics_[node], "GET", "/metrics").body;
  }
};

TEST_F(NamedCallsTest, BuiltInObjectsAreCalledByNameWhereTheyAreServed) {
  EXPECT_EQ(call(R"(jobs 'push("a \x00\r\nb")')").output, "1\n");
  EXPECT_EQ(cli("r3", "--no-raw PARLEY.CALL jobs pop").output, "\"a \\x00\\r\\nb\"\n");
  EXPECT_EQ(cli("r3", "-3 --no-raw PARLEY.CALL jobs POP").output, "(nil)\n");
  EXPECT_EQ(call("jobs push '[1, 2]'").output, "1\n");
  EXPECT_EQ(call("--json jobs -- pop").output, "{\"status\": \"ok\", \"value\": \"[1, 2]\"}\n");
  EXPECT_THAT(ask("r1", "jobs push a b"), StartsWith("BADCALL wrong number of arguments"));
  EXPECT_EQ(ask("r1", "once get"), "");
  EXPECT_EQ(call("once put first").output, "first\n");
  EXPECT_EQ(call("keys incr n").output, "1\n") << "it falls back to a call without an id";
  EXPECT_THAT(ask("r1", "ID c 1 keys incr n"), StartsWith("NOID"));
  EXPECT_THAT(ask("r1", "ID c 1 once get"), StartsWith("NOID"));

  EXPECT_EQ(ask("r1", "kv SET lease me PX 100"), "OK");
  EXPECT_TRUE(eventually([&] { return ask("r2", "kv GET lease").empty(); }));
  EXPECT_EQ(ask("r1", "ID c 1 kv SET lease me EX 1000"), "OK");
  EXPECT_GT(std::stoi(ask("r3", "kv TTL lease")), 500);

  EXPECT_THAT(ask("r1", "lk acquire me"), HasSubstr("connect to r2"));
  EXPECT_EQ(call("lk 'acquire(\"me\")'").output, "held by me with token 1\n");
  const std::string branch =
      R"(PARLEY.USE lk\nPARLEY.PULL\nPARLEY.INVOKE release me\nPARLEY.PUSH\n)";
  EXPECT_THAT(run_shell("printf \"" + branch + "\" | redis-cli -p " + port("r2")).output,
              HasSubstr("result\n(free)\n"));
  EXPECT_THAT(metrics("r2"), HasSubstr("parley_resp_calls_total{name=\"lk\",outcome=\"ok\"} 1"));

  EXPECT_THAT(ask("r1", "hidden len"), StartsWith("NOTSERVED"));
  EXPECT_THAT(metrics("r1"), HasSubstr("parley_cluster_version{object=\"hidden\"} 2"));
  edit("serve = [\"jobs\", ", "serve = [\"hidden\", ");
  ASSERT_EQ(run_parley("reload " + file()).status, 0);
  EXPECT_EQ(ask("r1", "ID c 1 hidden push x"), "1");
  EXPECT_THAT(ask("r1", "jobs len"), StartsWith("NOTSERVED"));
}

TEST_F(NamedCallsTest, AnIdIsAppliedOnceAcrossNodesKillsAndSnapshots) {
  EXPECT_EQ(ask("r1", "ID a 1 jobs push first"), "1");
  EXPECT_EQ(ask("r1", "ID a 1 kv INCR n"), "1");
  for (const std::string& killed : names) {
    kill_hard(killed);
    const std::string survivor = killed == "r1" ? "r2" : "r1";
    EXPECT_EQ(ask(survivor, "ID a 1 jobs push first"), "1");
    EXPECT_EQ(ask(survivor, "ID a 1 kv INCR n"), "1");
    start(killed);
    ASSERT_TRUE(serves(killed));
  }
  cli("r2", "-r 50 PARLEY.CALL ID b 1 jobs push " + std::string(2000, 'x'));
  EXPECT_EQ(ask("r2", "ID b 1 jobs push " + std::string(2000, 'x')), "2");
  for (const std::string& node : names) kill_hard(node);
  for (const std::string& node : names) start(node);
  EXPECT_EQ(ask("r3", "ID a 1 jobs push first"), "1");
  EXPECT_THAT(ask("r3", "ID a 1 jobs push other"), StartsWith("IDREUSED"));
  EXPECT_EQ(ask("r2", "ID a 2 jobs pop"), "first");
  EXPECT_EQ(call("jobs pop --client a --sequence 2").output, "first\n");
  EXPECT_THAT(ask("r1", "ID a 1 jobs push first"), StartsWith("EXPIRED 2 "));
  EXPECT_EQ(ask("r1", "jobs len"), "1");
}

/// A port without a key-value object, behind a password and TLS.
class PrivateCallsTest : public NamedCallsTest {
 protected:
  PrivateCallsTest()
      : NamedCallsTest(
            "auth_file = \"password\"\ntls_certificate_file = \"certificate.pem\"\n"
            "tls_key_file = \"key.pem\"\n") {}
  void SetUp() override {
    if (!has_program("redis-cli")) GTEST_SKIP() << "redis-cli is not installed";
    edit("object = \"kv\"\n", "");
    edit("serve = [", "serve = [\"kv\", ");
    const auto files = parley::testing::make_tls_files(directory_.string());
    std::ofstream{directory_ / "password"} << "sesame\n";
    ::chmod((directory_ / "password").c_str(), 0600);
    cli_options_ = "--tls --cacert " + files.certificate + " --no-auth-warning -a sesame ";
    ASSERT_EQ(run_parley("keys gen " + file()).status, 0);
    for (const std::string& node : names) start(node);
    for (const std::string& node : names) ASSERT_EQ(ask(node, "ID up 1 jobs len"), "0");
  }
};

TEST_F(PrivateCallsTest, TheCommandWorksFromAnotherMachineAndTellsOutcomesApart) {
  EXPECT_EQ(cli("r1", "PING").output, "PONG\n");
  EXPECT_THAT(cli("r1", "HELLO 3").output, HasSubstr("parley"));
  EXPECT_THAT(cli("r1", "INFO").output, HasSubstr("parley_role:none"));
  EXPECT_THAT(cli("r1", "GET k").output, StartsWith("ERR this port takes no data commands"));
  EXPECT_THAT(cli("r1", "PARLEY.PULL").output, HasSubstr("PARLEY.USE"));
  EXPECT_EQ(call("kv set k text").output, "OK\n");
  EXPECT_EQ(call("kv incr k").status, 1);
  EXPECT_EQ(call("jobs fly").status, 65);
  EXPECT_EQ(call("hidden len").status, 65);
  EXPECT_EQ(call("jobs len --node nobody").status, 2);

  // The other machine has the deployment file, and none of the files that it names.
  std::filesystem::create_directory(directory_ / "elsewhere");
  std::filesystem::copy(file(), directory_ / "elsewhere");
  const std::string remote = "call " + (directory_ / "elsewhere/kv.toml").string() + " jobs push x";
  const std::string password = " --password-file " + (directory_ / "password").string();
  const std::string trust = " --ca-file " + (directory_ / "certificate.pem").string();
  EXPECT_THAT(run_parley(remote + trust).output, HasSubstr("--password-file"));
  EXPECT_THAT(run_parley(remote + password).output, HasSubstr("certificate"));
  kill_hard("r1");
  EXPECT_EQ(run_parley(remote + password + trust).output, "1\n");

  nodes_.at("r3").signal(SIGSTOP);
  const Finished unknown = call("jobs push y --node r2 --client c --sequence 1 --timeout 500ms");
  EXPECT_EQ(unknown.status, 3) << unknown.output;
  nodes_.at("r3").signal(SIGCONT);
  EXPECT_EQ(call("jobs push y --client c --sequence 1 --timeout 60s").output, "2\n");
  const Finished not_applied = call("jobs push z --node r1 --timeout 300ms");
  EXPECT_EQ(not_applied.status, 69);
  EXPECT_THAT(not_applied.output, HasSubstr("not applied"));
}

}  // namespace
}  // namespace parley::e2e::served_names_test
