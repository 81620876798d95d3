// SPDX-License-Identifier: Apache-2.0
//
// An object that runs from an .ado source, with every verb that takes a deployment.
#include <gmock/gmock.h>

#include "tests/e2e/program_fixture.h"

namespace parley::e2e::ado_test {
namespace {

using testing::HasSubstr;

class AdoTest : public ProgramTest {
 protected:
  AdoTest() : ProgramTest("inventory", source_root() + "/tests/fixtures/programs/") {
    const std::string original = source_root() + "/tests/fixtures/programs/inventory.ado";
    std::filesystem::copy_file(original, source());
    edit(file(), original, "inventory.ado");
  }

  std::string source() const { return (directory_ / "inventory.ado").string(); }

  static void edit(const std::string& name, const std::string& from, const std::string& to) {
    std::ifstream in{name};
    std::string text{std::istreambuf_iterator<char>{in}, {}};
    ASSERT_NE(text.find(from), std::string::npos) << from;
    std::ofstream{name} << text.replace(text.find(from), from.size(), to);
  }

  /// Runs a verb on the deployment after one edit, which it then undoes.
  Finished run_edited(const std::string& verb, const std::string& from, const std::string& to) {
    edit(file(), from, to);
    Finished finished = run_parley(verb + ' ' + file());
    edit(file(), to, from);
    return finished;
  }

  /// The answer to a successful push of the method through r1.
  std::string commit(const std::string& method) {
    HttpReply pushed;
    EXPECT_TRUE(eventually([&] {
      const std::string branch = branch_of(http(metrics_["r1"], "POST", "/objects/shop/pull"));
      if (branch.empty()) return false;
      (void)http(metrics_["r1"], "POST", "/objects/shop/invoke?branch=" + branch, method);
      pushed = http(metrics_["r1"], "POST", "/objects/shop/push?branch=" + branch);
      return pushed.status == 200;
    }));
    return pushed.body;
  }

  void start_all() {
    for (const char* node : {"r1", "r2", "r3"}) start(node);
    for (const char* node : {"r1", "r2", "r3"}) ASSERT_TRUE(is_ready(node));
  }
};

TEST_F(AdoTest, ConfigCheckNamesEachMistake) {
  EXPECT_EQ(run_parley("config check " + file()).status, 0);
  const std::array<const char*, 3> mistakes[] = {
      {"inventory.ado", "missing.ado", "cannot read"},
      {"\"inventory.ado\"", "\"deployment.toml\"", "expected an .ado file"},
      {"Inventory[Nat]", "Invent", "expected 'Inventory[T]' or 'Flag', found 'Invent'"},
      {"Inventory[Nat]", "Inventory[Nut]", "Nut'"},
      {"\"Inventory[Nat]\"", "12345678", "the name of an ADO"},
      {"LIMIT = 10", "LIMIT = -1", "LIMIT"},
      {"LIMIT = 10", "LIMT = 10", "did you mean 'LIMIT'"},
      {"\"multi_paxos\"", "{ source = \"inventory.ado\" }", "cannot be an .ado source"},
      {"multi_paxos", "caspaxos", "replicates each partition"},
      {"multi_paxos", "single_paxos", "commits only one method"}};
  for (const auto& [from, to, message] : mistakes) {
    const Finished checked = run_edited("config check", from, to);
    EXPECT_EQ(checked.status, 78) << checked.output;
    EXPECT_THAT(checked.output, HasSubstr(message));
  }
  EXPECT_THAT(run_parley("simulate " + source()).output, HasSubstr("found an .ado source"));
  edit(source(), "stock - count", "stock - UNUSED");
  EXPECT_THAT(run_parley("config check " + file()).output, HasSubstr("'UNUSED'"));
  edit(source(), "stock - UNUSED", "stock - TRUE");
  const Finished invalid = run_parley("config check " + file());
  EXPECT_EQ(invalid.status, 65);
  EXPECT_THAT(invalid.output, HasSubstr("inventory.ado:"));
}

TEST_F(AdoTest, IsSimulatedOnEveryLogBackend) {
  const std::string program =
      "{ source = \"" + source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie\" }";
  for (const std::string& backend : std::vector<std::string>{
           "\"multi_paxos\" ", "\"chain\"", "\"primary_backup\"", "\"vertical_paxos\"", program}) {
    const Finished simulated = run_edited("simulate --seeds 3 -j 1", "\"multi_paxos\"", backend);
    EXPECT_EQ(simulated.status, 0) << backend << simulated.output;
  }
  const Finished explored = run_parley("explore " + file() + " --states-max 2000");
  EXPECT_EQ(explored.status, 3) << explored.output;

  edit(
      file(), "[[authentication]]",
      "r4 = { address = \"127.0.0.1:1\" }\ng1 = { address = \"127.0.0.1:2\" }\n"
      "[[non_repudiation]]\nfrom = \"*\"\nto = \"*\"\nmechanism = \"ed25519\"\n[[authentication]]");
  edit(file(), "\"r3\"]", "\"r3\", \"r4\"]\nclients = [\"g1\"]");
  edit(file(), "\"multi_paxos\"",
       "{ source = \"" + source_root() + "/apps/examples/pbft/pbft.mommie\" }");
  const Finished byzantine = run_parley("simulate --seeds 1 --ideal " + file());
  EXPECT_EQ(byzantine.status, 0) << byzantine.output;
}

TEST_F(AdoTest, RefusesAnotherVersionUntilTheStateIsImported) {
  ASSERT_NO_FATAL_FAILURE(start_all());
  EXPECT_THAT(commit("take(3)"), HasSubstr("\"7\""));

  edit(source(), "ADO Flag", "-- A new comment.\nADO Banner");
  const Finished harmless = run_parley("reload " + file());
  EXPECT_EQ(harmless.status, 0) << harmless.output;
  stop("r3");
  start("r3");
  ASSERT_TRUE(is_ready("r3"));

  const std::string state = (directory_ / "shop.state").string();
  const Finished exported = run_parley("objects export " + file() + " shop " + state);
  ASSERT_EQ(exported.status, 0) << exported.output;
  edit(source(), "  shared Nat stock", "  shared Nat factor := 2;\n  shared Nat stock");
  edit(source(), "stock - count", "stock - factor * count");
  const Finished reloaded = run_parley("reload " + file());
  EXPECT_NE(reloaded.status, 0);
  EXPECT_THAT(reloaded.output, HasSubstr("the code or the constants of its ADO have changed"));

  stop("r3");
  start("r3");
  ASSERT_TRUE(is_ready("r3"));
  EXPECT_THAT(nodes_.at("r3").output(), HasSubstr("the nodes and instances of the last start"));
  for (const char* node : {"r1", "r2", "r3"}) stop(node);

  edit(file(), "var/inventory\"", "var/second\"\n[keys]\ndirectory = \"var/inventory/keys\"");
  ASSERT_NO_FATAL_FAILURE(start_all());
  const Finished imported = run_parley("objects import " + file() + " shop " + state);
  ASSERT_EQ(imported.status, 0) << imported.output;
  EXPECT_THAT(commit("take 1"), HasSubstr("\"5\""));

  edit(source(), "shared Nat stock", "shared Int stock");
  const Finished refused = run_parley("objects import --replace " + file() + " shop " + state);
  EXPECT_EQ(refused.status, 78);
  EXPECT_THAT(refused.output, HasSubstr("'stock' with another type than Int"));
}

TEST_F(AdoTest, AnUndefinedExpressionIsNotReportedAsARefusal) {
  edit(file(), "r1 = { ", "r1 = { resp = \"" + free_address() + "\", ");
  edit(file(), "[trace]", "[resp]\nserve = [\"shop\"]\n[trace]");
  ASSERT_NO_FATAL_FAILURE(start_all());
  const Finished called = run_parley("call " + file() + " shop take 11");
  EXPECT_EQ(called.status, 3);
  EXPECT_THAT(called.output, HasSubstr("UNDEFINED take was applied"));
  EXPECT_EQ(run_parley("call " + file() + " shop take 0").output, "0\n");
}

TEST_F(AdoTest, ItsTraceReplays) {
  ASSERT_NO_FATAL_FAILURE(start_all());
  EXPECT_THAT(commit("take(3)"), HasSubstr("\"7\""));
  stop("r1");
  const std::string replay = "replay " + file() + ' ' + (directory_ / "run.r1.trace").string();
  const Finished same = run_parley(replay);
  EXPECT_EQ(same.status, 0) << same.output;
  edit(source(), "stock - count", "stock + count");
  const Finished other = run_parley(replay);
  EXPECT_EQ(other.status, 78);
  EXPECT_THAT(other.output, HasSubstr("recorded with shop, a Inventory[Nat]@"));
}

}  // namespace
}  // namespace parley::e2e::ado_test
