// SPDX-License-Identifier: Apache-2.0
//
// Real nodes that serve the store and the plugin of tests/fixtures/meter.c, while its code changes
// or fails. Each start chooses a build of the plugin and its settings.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <fstream>

#include "tests/e2e/process_cluster.h"
#include "tests/support/directories.h"

namespace parley::e2e::object_code_test {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class ObjectCodeTest : public testing::Test, public ProcessCluster {
 protected:
  void deploy(const std::vector<std::string>& members) {
    const rlimit no_core_files{};
    ::setrlimit(RLIMIT_CORE, &no_core_files);
    members_ = members;
    install("");
    generate_keys();
  }

  /// Nodes that start from now on have a build with these macros, and these settings.
  void install(const std::string& macros, const std::string& settings = "step = 1") {
    std::filesystem::create_directories(folder() / "own");
    const Finished built = run_shell("cc -shared -fPIC -I" + source_root() + "/core/api " + macros +
                                     " " + source_root() + "/tests/fixtures/meter.c -o " +
                                     (folder() / "own/meter.so").string());
    ASSERT_EQ(built.status, 0) << built.output;
    use_type("{ use = 'meter', " + settings + " }");
  }

  void use_type(const std::string& type) {
    const std::string object = "[[object]]\nname = 'meter'\nstore = 'journal'\ntype = " + type;
    std::string text = store_text(
        {.members = members_, .tail = "serve = ['meter']\n" + object + '\n' + replication_});
    const std::string key = "directories = [";
    std::ofstream{file()} << text.replace(text.find(key), key.size(),
                                          "call_limit = '" + call_limit_ + "'\n" + key + "'own', ");
  }

  void start_all() {
    for (const std::string& node : members_) start(node);
    for (const std::string& node : members_) ASSERT_TRUE(is_ready(node)) << node;
  }
  std::string redis(const std::string& node, const std::string& command) const {
    return throw_bytes(resp_.at(node), command + "\r\nQUIT\r\n");
  }
  std::string call(const std::string& node, const std::string& method) const {
    return redis(node, "PARLEY.CALL meter " + method);
  }
  /// Repeats the call only while it is known not to have been applied.
  std::string result(const std::string& node, const std::string& method) const {
    std::string reply;
    eventually([&] { return !(reply = call(node, method)).starts_with("-CLUSTERDOWN"); });
    return reply;
  }
  bool shows(const std::string& node, const std::string& path, const std::string& text) const {
    return eventually([&] { return http(metrics_.at(node), "GET", path).body.contains(text); });
  }
  void expect_store_is_served(const std::string& node) const {
    ASSERT_TRUE(shows(node, "/readyz?object=kv", "ready\n"));
    EXPECT_TRUE(eventually([&] { return redis(node, "SET k v").starts_with("+OK"); }));
  }
  void expect_refused(const std::string& node, const std::string& reason, int status = 78) {
    std::filesystem::remove(folder() / (node + ".log"));
    start(node);
    EXPECT_EQ(status_of(node), status);
    EXPECT_THAT(log_of(node), HasSubstr(reason));
  }
  void objects(const std::string& verb) const {
    const Finished done = run_parley("objects " + verb + " " + file() + " meter");
    ASSERT_EQ(done.status, 0) << done.output;
  }

  std::vector<std::string> members_;
  std::string replication_ = "members = '*'\nbackend = 'multi_paxos'\n";
  std::string call_limit_ = "1m";
};

TEST_F(ObjectCodeTest, OnlyCompatibleCodeReplaysALog) {
  deploy({"r1"});
  start_all();
  ASSERT_THAT(result("r1", "tick"), HasSubstr("total 1."));
  stop("r1");
  std::ofstream{folder() / "var/r1/objects.code"} << "damaged";
  int total = 1;
  const auto tick = [&] {
    start_all();
    EXPECT_THAT(result("r1", "tick"), HasSubstr("total " + std::to_string(++total) + '.'));
    stop("r1");
  };
  // The node starts with the code that it has kept.
  for (const auto& [macros, settings] : {std::pair{"", "step = 2"},
                                         {"-DVERSION=2", "step = 1"},
                                         {"-DVERSION=2 -DCOMPATIBLE", "step = 2"},
                                         {"", "label = 'hidden'"}}) {
    install(macros, settings);
    tick();
  }
  const auto check = [&] { return run_parley("config check --node r1 " + file()).output; };
  EXPECT_THAT(check(), HasSubstr("a restart does not make this change"));
  for (const char* copy : {"revision.0", "revision.0.spare"})
    std::filesystem::remove(folder() / "var/r1" / copy);
  EXPECT_THAT(check(), HasSubstr("objects freeze"));
  EXPECT_THAT(log_of("r1"), Not(HasSubstr("hidden")));
  install("-DVERSION=2");
  std::filesystem::remove_all(folder() / "var/r1/plugins.kept");
  expect_refused("r1", "its log was written by meter 1.0.0");
  install("-DVERSION=2 -DCOMPATIBLE", "label = 'other'");
  tick();
}

TEST_F(ObjectCodeTest, APeerWithOtherCodeStaysOutOfThatObjectUntilItIsCorrected) {
  deploy({"r1", "r2", "r3"});
  start("r1");
  start("r2");
  ASSERT_TRUE(is_ready("r1") && is_ready("r2"));
  install("-DVERSION=2");
  start("r3");
  ASSERT_THAT(result("r1", "tick"), HasSubstr("total 1."));
  EXPECT_TRUE(shows("r3", "/readyz", "r1 runs meter 1.0.0"));
  expect_store_is_served("r3");
  EXPECT_TRUE(shows("r1", "/metrics", "parley_members_available{instance=\"meter\"} 2"));
  EXPECT_THAT(http(metrics_.at("r3"), "GET", "/metrics").body,
              Not(HasSubstr("parley_decided_position{instance=\"meter\"}")));
  stop("r3");
  install("");
  start("r3");
  ASSERT_TRUE(is_ready("r3"));
  EXPECT_THAT(result("r3", "read"), HasSubstr("total 1."));
}

TEST_F(ObjectCodeTest, NewCodeTakesOverAFrozenObjectNodeByNode) {
  deploy({"r1", "r2", "r3"});
  start_all();
  ASSERT_THAT(result("r1", "tick"), HasSubstr("total 1."));
  objects("freeze");
  EXPECT_THAT(call("r2", "tick"), HasSubstr("frozen for an upgrade, not applied"));
  EXPECT_THAT(result("r2", "read"), HasSubstr("total 1."));
  EXPECT_TRUE(shows("r1", "/status", "Frozen for an upgrade: meter"));
  install("-DVERSION=2", "step = 10");
  for (const std::string& node : members_) {
    stop(node);
    start(node);
    expect_store_is_served(node);
  }
  EXPECT_THAT(result("r3", "tick"), HasSubstr("total 11."));
  for (const std::string& node : members_) {
    EXPECT_TRUE(shows(node, "/metrics", "parley_frozen{instance=\"meter\"} 0"));
    EXPECT_THAT(result(node, "read"), HasSubstr("total 11."));
  }
  stop("r1");
  install("");
  start("r1");
  ASSERT_TRUE(is_ready("r1"));
  EXPECT_THAT(result("r1", "tick"), HasSubstr("total 21."));
}

TEST_F(ObjectCodeTest, AMemberThatIsReplacedDuringAFreezeDoesNotStayFrozen) {
  replication_ =
      "members = ['r1', 'r2', 'r3']\nstandby = 'r4'\nbackend = 'chain'\n"
      "configuration = 'master'\n[[object]]\nname = 'master'\ntype = 'oracle'\n"
      "members = '*'\nbackend = 'multi_paxos'\nstore = 'journal'\n";
  deploy({"r1", "r2", "r3", "r4"});
  start_all();
  objects("freeze");
  stop("r1");
  ASSERT_TRUE(shows("r4", "/metrics", "parley_frozen{instance=\"meter\"} 1"));
  objects("unfreeze");
  start("r1");
  ASSERT_TRUE(is_ready("r1"));
  EXPECT_THAT(result("r1", "tick"), HasSubstr("total 1."));
  EXPECT_TRUE(shows("r1", "/metrics", "parley_frozen{instance=\"meter\"} 0"));
}

TEST_F(ObjectCodeTest, AWriteThatReachesAFrozenLogIsNotReportedAsCommitted) {
  deploy({"r1"});
  start_all();
  objects("freeze");
  const auto post = [&](const std::string& what, const std::string& body) {
    return http(metrics_.at("r1"), "POST", "/objects/meter/" + what, body);
  };
  EXPECT_TRUE(eventually([&] {
    const std::string branch = "?branch=" + branch_of(post("pull", ""));
    post("invoke" + branch, "tick");
    return post("push" + branch, "").status == 504;
  }));
  objects("unfreeze");
  EXPECT_THAT(result("r1", "tick"), HasSubstr("total 1."));
}

TEST_F(ObjectCodeTest, TheLogOverrulesAnOutdatedMarker) {
  deploy({"r1"});
  for (const bool has_frozen_snapshot : {false, true}) {
    install("");
    start_all();
    if (has_frozen_snapshot) {
      objects("freeze");
      objects("unfreeze");
    }
    ASSERT_THAT(result("r1", "tick"), HasSubstr(has_frozen_snapshot ? "total 2." : "total 1."));
    stop("r1");
    std::ofstream{folder() / "var/r1/meter.frozen"}.close();
    install("", "step = 10");
    expect_refused("r1", "its log was written by meter 1.0.0");
  }
}

TEST_F(ObjectCodeTest, AnotherVersionOfAnAdoTakesOverAFrozenObject) {
  deploy({"r1"});
  for (const auto& [step, total] : {std::pair{"100", "100\r\n"}, {"7", "107\r\n"}}) {
    std::ofstream{folder() / "meter.ado"} << "ADO Meter { shared Nat total := 0;\n"
                                          << "method Nat tick() { total := total + " << step
                                          << "; return total; } }\n";
    use_type("{ source = 'meter.ado', ado = 'Meter' }");
    start_all();
    EXPECT_THAT(result("r1", "tick"), HasSubstr(total));
    objects("freeze");
    stop("r1");
  }
}

TEST_F(ObjectCodeTest, ARejectedSnapshotIsAnErrorAndLosesNothing) {
  deploy({"r1"});
  start_all();
  ASSERT_THAT(result("r1", "tick"), HasSubstr("total 1."));
  objects("freeze");
  stop("r1");
  install("-DVERSION=2 -DFORMAT=2");
  expect_refused("r1", "rejected the snapshot", 74);
  start("r1");
  EXPECT_TRUE(shows("r1", "/readyz", "rejected the stored snapshot"));
  expect_store_is_served("r1");
  stop("r1");
  install("-DVERSION=3");
  start_all();
  EXPECT_THAT(result("r1", "tick"), HasSubstr("total 2."));
}

struct PluginFault {
  const char* method;
  const char* logged;
};

class PluginFaultTest : public ObjectCodeTest, public testing::WithParamInterface<PluginFault> {};

TEST_P(PluginFaultTest, SuspendsOnlyItsObjectUntilABuildIsFixed) {
  const std::string method = GetParam().method;
  if (method == "spin") call_limit_ = "1500ms";
  deploy({"r1"});
  start_all();
  ASSERT_THAT(result("r1", "tick"), HasSubstr("total 1."));
  for (int crashes = 0; crashes < 2; ++crashes) {
    // The node fails again by itself if the method has reached its log.
    ASSERT_TRUE(eventually([&] {
      call("r1", method);
      return log_of("r1").contains("the process ends");
    }));
    EXPECT_GT(status_of("r1"), 0);
    EXPECT_THAT(log_of("r1"),
                ContainsRegex(std::string{"error r1: object meter: the plugin meter 1.0.0 .* "} +
                              GetParam().logged + ".* at log position [1-9]"));
    std::filesystem::remove(folder() / "r1.log");
    start("r1");
  }
  EXPECT_TRUE(shows("r1", "/readyz", "object meter: suspended on this node"));
  EXPECT_TRUE(shows("r1", "/metrics", "parley_suspended{instance=\"meter\"} 1"));
  EXPECT_THAT(call("r1", "read"), HasSubstr("suspended on this node, not applied"));
  EXPECT_THAT(call("r1", method), HasSubstr("suspended on this node, not applied"));
  EXPECT_EQ(http(metrics_.at("r1"), "GET", "/objects/meter/state").status, 503);
  expect_store_is_served("r1");
  stop("r1");
  install("-DFIXED -DVERSION=2 -DCOMPATIBLE");
  start_all();
  EXPECT_THAT(result("r1", "tick"), HasSubstr("total 2."));
}

INSTANTIATE_TEST_SUITE_P(
    Faults, PluginFaultTest,
    testing::Values(PluginFault{"abort", "crashed with SIGABRT while applying"},
                    PluginFault{"recurse", "crashed with SIGSEGV while applying"},
                    PluginFault{"misparse", "crashed with SIGABRT while parsing"},
                    PluginFault{"spin", "did not return while applying"}),
    [](const auto& each) { return each.param.method; });

}  // namespace parley::e2e::object_code_test
