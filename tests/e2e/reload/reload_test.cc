// SPDX-License-Identifier: Apache-2.0
//
// SIGHUP and `parley reload` on real processes, under load.
#include <sys/un.h>

#include <array>

#include "tests/e2e/reload/loaded_cluster.h"

namespace parley::e2e {
namespace {

class ReloadTest : public LoadedCluster {};

class TracedReloadTest : public LoadedCluster {
 protected:
  TracedReloadTest() { append("[trace]\nfile = \"run.trace\"\n"); }
};

TEST_F(TracedReloadTest, RulesAndKeysChangeUnderLoadAndTheTracesReplay) {
  IncrementLoad load{resp_};
  edit("[\"hmac_sha256\"]", "[\"hmac_sha256\", \"ed25519\"]");
  append("[[dissemination]]\nfrom = \"*\"\nstages = [{ use = \"optimistic_quorum\" }]\n");
  append("collect = \"star\"\n");  // It needs a topology plugin that the nodes have not loaded.
  ASSERT_NO_FATAL_FAILURE(roll(load));
  edit("[\"hmac_sha256\", \"ed25519\"]", "[\"ed25519\"]");
  ASSERT_NO_FATAL_FAILURE(roll(load));
  EXPECT_TRUE(shows("r3", R"(parley_mechanism_info{mechanism="hmac_sha256",use="accept"} 1)"));
  append("[keys]\nepoch = 2\n[limits]\npublications_count_max = 5000\n");
  ASSERT_NO_FATAL_FAILURE(roll(load));
  for (const std::string& node : names) {
    EXPECT_THAT(metrics(node),
                HasSubstr(R"(parley_mechanism_info{mechanism="ed25519",use="seal"})"));
    EXPECT_THAT(metrics(node), Not(HasSubstr(R"(parley_mechanism_info{mechanism="hmac_sha256")")));
    EXPECT_THAT(metrics(node), HasSubstr("\nparley_key_epoch 2\n"));
    EXPECT_THAT(metrics(node), HasSubstr(R"(parley_config_reloads_total{result="applied"} 3)"));
  }
  expect_nothing_lost(load);

  nodes_.at("r2").signal(SIGTERM);
  EXPECT_EQ(nodes_.at("r2").wait(), 0);
  const std::string trace = (directory_ / "run.r2.trace").string();
  const Finished replayed = run_parley("replay " + file() + ' ' + trace);
  EXPECT_EQ(replayed.status, 0) << replayed.output;
  EXPECT_THAT(run_parley("trace show " + trace).output, HasSubstr("reload of the deployment"));
  start("r2");
  EXPECT_TRUE(eventually([&] { return http(metrics_["r2"], "GET", "/readyz").status == 200; }));
}

TEST_F(TracedReloadTest, AProgramAndThenAnObjectAreAddedUnderLoadAndKeepTheirNumbers) {
  IncrementLoad load{resp_};
  std::ofstream{directory_ / "bell.mommie"}
      << "PROGRAM Bell;\nCONSTANT Set<Principal> N;\nROLE Node : N {\n  INPUT push();\n"
         "  OUTPUT ring();\n  TRANSITION Ring WHEN INPUT push() @@{ OUTPUT ring(); @@}\n}\n";
  append(
      "[[program]]\nname = 'bell'\nsource = 'bell.mommie'\nconstants = { N = '*' }\n"
      "store = 'journal'\n");
  ASSERT_NO_FATAL_FAILURE(roll(load));
  append(
      "[[object]]\nname = 'more'\ntype = 'kv'\nmembers = '*'\nbackend = 'chain'\n"
      "store = 'journal'\n");
  edit("[resp]", "[resp]\nserve = ['more']");
  ASSERT_EQ(reload("--node r2").status, 0);
  EXPECT_TRUE(eventually([&] { return http(metrics_["r2"], "GET", "/readyz").status == 200; }));
  EXPECT_EQ(http(metrics_["r2"], "GET", "/readyz?object=more").status, 503);
  ASSERT_NO_FATAL_FAILURE(roll(load));
  EXPECT_EQ(cli("r2", "PARLEY.CALL more INCR n").output, "1\n");
  EXPECT_EQ(http(metrics_["r2"], "POST", "/programs/bell/input", "push()").status, 200);
  expect_nothing_lost(load);

  nodes_.at("r2").signal(SIGTERM);
  EXPECT_EQ(nodes_.at("r2").wait(), 0);
  const Finished replayed =
      run_parley("replay " + file() + ' ' + (directory_ / "run.r2.trace").string());
  EXPECT_EQ(replayed.status, 0) << replayed.output;
  start("r2");
  EXPECT_TRUE(eventually([&] { return cli("r2", "PARLEY.CALL more GET n").output == "1\n"; }));
  EXPECT_THAT(log_of("r2"), HasSubstr("bell has instance = 2, more has instance = 3"));
}

// Goal: the guard's log stays behind in the old store.
TEST_F(ReloadTest, MovingToAnotherStoreIsNoLossOfDataAndLeavesNoMetrics) {
  ASSERT_EQ(cli("r1", "SET kept 1").output, "OK\n");
  edit("store = \"journal\"", "store = \"faulty\"");
  const Finished applied = run_parley("apply " + file());
  ASSERT_EQ(applied.status, 0) << applied.output;
  EXPECT_TRUE(eventually([&] { return !metrics("r2").contains("kv#"); }));
  for (const std::string& node : names) kill_hard(node);
  for (const std::string& node : names) start(node);
  for (const std::string& node : names) {
    EXPECT_TRUE(eventually([&] { return cli(node, "GET kept").output == "1\n"; }));
    EXPECT_THAT(metrics(node), HasSubstr(R"(parley_store_faults_total{kind="rolled_back"} 0)"));
  }
}

TEST_F(ReloadTest, ADroppedCAuthenticatorIsPutToUseAndARebuiltOneAwaitsAnApply) {
  const auto build = [&](const std::string& options) {
    return run_shell("cd " + directory_.string() + " && cc " + options +
                     " -shared -fPIC -o plugins/own_mac.so own_mac/own_mac.c");
  };
  const Finished made = run_shell("cd " + directory_.string() + " && " + parley_for("plugins") +
                                  " plugins new --language c --kind authenticator own_mac");
  ASSERT_EQ(made.status, 0) << made.output;
  IncrementLoad load{resp_};
  ASSERT_EQ(build("-O1").status, 0);
  edit("[\"hmac_sha256\"]", "[\"hmac_sha256\", \"own_mac\"]");
  ASSERT_NO_FATAL_FAILURE(roll(load));
  edit("[\"hmac_sha256\", \"own_mac\"]", "[\"own_mac\", \"hmac_sha256\"]");
  ASSERT_NO_FATAL_FAILURE(roll(load));
  EXPECT_TRUE(shows("r1", R"(parley_mechanism_info{mechanism="own_mac",use="seal"} 1)"));

  ASSERT_EQ(build("-O0").status, 0);
  const Finished replaced = reload();
  EXPECT_EQ(replaced.status, 0) << replaced.output;
  EXPECT_TRUE(shows("r1", R"(parley_condition{condition="plugin_not_applied")"));
  EXPECT_TRUE(load.progresses());
  expect_nothing_lost(load);
}

// Goal: its links and pings still work, and on an idle store it does not fall behind either.
TEST_F(ReloadTest, ANodeThatSwitchesMechanismBeforeItsPeersAcceptItIsNotReady) {
  const auto readiness = [&](const std::string& node) {
    return http(metrics_[node], "GET", "/readyz").status;
  };
  edit("[\"hmac_sha256\"]", "[\"hmac_sha256\", \"ed25519\"]");
  ASSERT_EQ(reload("--node r3").status, 0);
  edit("[\"hmac_sha256\", \"ed25519\"]", "[\"ed25519\", \"hmac_sha256\"]");
  ASSERT_EQ(reload("--node r3").status, 0);
  EXPECT_TRUE(eventually([&] { return readiness("r3") == 503 && readiness("r1") == 200; }));
  EXPECT_THAT(log_of("r1") + log_of("r2"), HasSubstr("rejected a message from r3"));

  edit("[\"ed25519\", \"hmac_sha256\"]", "[\"hmac_sha256\", \"ed25519\"]");
  ASSERT_EQ(reload().status, 0);
  EXPECT_TRUE(eventually([&] { return readiness("r3") == 200; }));
}

TEST_F(ReloadTest, ARefusedReloadChangesNothing) {
  IncrementLoad load{resp_};
  const std::string original = text_in(file());
  const std::string before = metrics("r1");
  const std::size_t at = before.find("\nparley_config_hash_info");
  const std::string hash = before.substr(at, before.find('\n', at + 1) - at);
  const std::array<std::array<std::string, 3>, 4> cases{{
      {"[resp]", "[resp", "error"},
      {"store = \"journal\"", "store = \"memory\"", "store has changed, which needs a restart"},
      {"[\"hmac_sha256\"]", "[\"ed25519\"]", "takes two steps"},
      {"[resp]", "[resp]\ntls_certificate_file = \"kv.toml\"\ntls_key_file = \"secret\"", "tls_"},
  }};
  std::ofstream{directory_ / "secret"} << "sesame\n";
  std::filesystem::permissions(directory_ / "secret", std::filesystem::perms::owner_read);
  for (const auto& [from, to, reason] : cases) {
    append("auth_file = \"secret\"\n");  // It is valid, and must not take effect either.
    edit(from, to);
    const Finished refused = reload();
    EXPECT_EQ(refused.status, 78) << refused.output;
    EXPECT_THAT(refused.output, HasSubstr(reason));
    EXPECT_EQ(cli("r1", "PING").output, "PONG\n");
    EXPECT_THAT(metrics("r1"), HasSubstr(hash));
    std::ofstream{file()} << original;
  }
  EXPECT_TRUE(shows("r1", "parley_config_last_reload_successful 0"));
  EXPECT_EQ(reload().status, 0);
  EXPECT_TRUE(shows("r1", "parley_config_last_reload_successful 1"));
  EXPECT_TRUE(load.progresses());
  expect_nothing_lost(load);
}

TEST_F(ReloadTest, TheCommandSaysWhichNodesItDidNotReload) {
  const std::string copy = (directory_ / "copy.toml").string();
  std::ofstream{copy} << text_in(file()) << "clients_max = 7\n";
  const Finished other = run_parley("reload " + copy);
  EXPECT_EQ(other.status, 78);
  EXPECT_THAT(other.output, HasSubstr("the node runs from " + file()));
  EXPECT_EQ(reload("--node r9").status, 2);
  EXPECT_EQ(http(metrics_["r1"], "POST", "/reload").status, 404);
  kill_hard("r3");
  EXPECT_EQ(reload("--node r3").status, 69);
  const Finished rest = reload();
  EXPECT_EQ(rest.status, 0);
  EXPECT_THAT(rest.output, HasSubstr("r2: reloaded"));
  EXPECT_THAT(rest.output, HasSubstr("r3: not running"));
}

TEST_F(ReloadTest, ThePasswordAndTheLimitsChangeAndOpenConnectionsStay) {
  IncrementLoad load{resp_};
  ASSERT_TRUE(load.progresses());
  append("auth_file = \"secret\"\nbulk_max = \"1KiB\"\nmemory_quota = \"64MiB\"\n");
  for (const std::string password : {"first", "second"}) {
    std::ofstream{directory_ / "secret"} << (password == "first" ? "" : "\xEF\xBB\xBF") << password
                                         << "\r\n";
    std::filesystem::permissions(directory_ / "secret", std::filesystem::perms{0600});
    ASSERT_NO_FATAL_FAILURE(roll(load));
    EXPECT_THAT(cli("r2", "GET nothing").output, Not("\n"));
    EXPECT_EQ(http(metrics_["r2"], "GET", "/objects/kv/members").status, 401);
    cli_options_ = "--no-auth-warning -a " + password + ' ';
    EXPECT_EQ(cli("r2", "GET nothing").output, "\n");
    EXPECT_THAT(log_of("r2"), Not(HasSubstr(password)));
  }
  EXPECT_THAT(cli("r2", "SET large " + std::string(2'000, 'x')).output, Not("OK\n"));
  EXPECT_TRUE(eventually([&] { return cli("r2", "INFO").output.contains("maxmemory:67108864"); }));
  expect_nothing_lost(load);
}

TEST_F(ReloadTest, TheRedisPortPresentsTheNewCertificate) {
  if (!has_program("openssl")) GTEST_SKIP() << "SKIPPED: openssl is not installed";
  IncrementLoad load{resp_};
  ASSERT_TRUE(load.progresses());
  append("tls_certificate_file = \"redis.pem\"\ntls_key_file = \"redis.key\"\n");
  for (const std::string name : {"first", "second"}) {
    const Finished made = run_shell(
        "cd " + directory_.string() + " && umask 077 && openssl req -x509 -newkey ed25519 -nodes " +
        "-keyout redis.key -out redis.pem -days 1 -subj /CN=" + name + " 2>&1");
    ASSERT_EQ(made.status, 0) << made.output;
    ASSERT_NO_FATAL_FAILURE(roll(load));
    const Finished seen =
        run_shell("openssl s_client -connect " + resp_["r1"] + " </dev/null 2>&1");
    EXPECT_THAT(seen.output, HasSubstr(name));
  }
  cli_options_ = "--tls --insecure ";
  expect_nothing_lost(load);
}

TEST_F(ReloadTest, SighupReloadsLogsOneLineAndNotifiesTheServiceManager) {
  const std::string place = (directory_ / "notify").string();
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  place.copy(address.sun_path, sizeof(address.sun_path) - 1);
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  ASSERT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  const auto next_notice = [fd] {
    std::array<char, 256> notice{};
    eventually([&] { return ::recv(fd, notice.data(), notice.size() - 1, 0) > 0; });
    return std::string{notice.data()};
  };
  kill_hard("r1");
  nodes_.emplace(
      "r1",
      Process{{"run", file(), "--node", "r1"}, directory_ / "r1.log", {"NOTIFY_SOCKET=" + place}});
  EXPECT_EQ(next_notice(), "READY=1");
  const auto hang_up = [&] {
    nodes_.at("r1").signal(SIGHUP);
    EXPECT_THAT(next_notice(), HasSubstr("RELOADING=1\nMONOTONIC_USEC="));
    EXPECT_THAT(next_notice(), HasSubstr("READY=1"));
  };
  append("[log]\nlevel = \"loud\"\n");
  hang_up();
  EXPECT_THAT(log_of("r1"), ::testing::ContainsRegex("refused to reload [^\n]*loud"));
  edit("\"loud\"", "\"info\"\nformat = \"json\"");
  hang_up();
  EXPECT_THAT(log_of("r1"), ::testing::ContainsRegex("\n[{][^\n]*reloaded [^\n]*changed log"));
  edit("\"info\"", "\"error\"");
  const std::size_t size = log_of("r1").size();
  hang_up();
  EXPECT_THAT(log_of("r1").substr(size), Not(HasSubstr("reloaded")));
  EXPECT_THAT(metrics("r1"), HasSubstr(R"(parley_config_reloads_total{result="applied"} 2)"));
  EXPECT_THAT(metrics("r1"), HasSubstr(R"(parley_config_reloads_total{result="refused"} 1)"));
  ::close(fd);
}

TEST(ReloadTraceTest, ATraceOfVersion7Opens) {
  const std::string trace = source_root() + "/tests/fixtures/format_3/reload_trace.bin";
  const Finished exported = run_parley("trace export --json " + trace);
  EXPECT_EQ(exported.status, 0) << exported.output;
  EXPECT_THAT(exported.output, HasSubstr("\"reload\""));
  EXPECT_THAT(exported.output, Not(HasSubstr("undecodable")));
}

}  // namespace
}  // namespace parley::e2e
