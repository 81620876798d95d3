// SPDX-License-Identifier: Apache-2.0
//
// Nine components in a process each, three of them the Oracle, and `parley oracle` beside them.
#include <unistd.h>

#include <future>
#include <nlohmann/json.hpp>

#include "tests/e2e/program_fixture.h"
#include "tests/support/directories.h"

namespace parley::e2e {
namespace {

using Json = nlohmann::json;

class OracleTest : public ProgramTest {
 protected:
  explicit OracleTest(const std::string& program = "coordinated_phases") : ProgramTest(program) {
    std::ofstream{file(), std::ios::app} << "[trace]\nfile = \"traces/of.trace\"\n";
  }

  void start_all() {
    for (const auto& [node, address] : metrics_) start(node);
    for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  }

  void start_with_cleanup(const std::string& node) {
    std::ifstream in{file()};
    const std::string text{std::istreambuf_iterator<char>{in}, {}};
    const std::string other = (directory_ / (node + ".toml")).string();
    std::ofstream{other} << std::regex_replace(text, std::regex{"coordinated_phases\\.pf"},
                                               "../cleanup/cleanup.pf");
    nodes_.insert_or_assign(node,
                            Process{{"run", other, "--node", node}, directory_ / (node + ".log")});
  }

  /// Starts `node` with a deployment in which `peer` has another address.
  void start_with_address(const std::string& node, const std::string& peer,
                          const std::string& address) {
    std::ifstream in{file()};
    const std::string text{std::istreambuf_iterator<char>{in}, {}};
    const std::string other = (directory_ / (node + ".toml")).string();
    const std::string key = peer + " = { address = \"";
    const std::size_t at = text.find(key) + key.size();
    std::ofstream{other} << text.substr(0, at) << address << text.substr(text.find('"', at));
    nodes_.insert_or_assign(node,
                            Process{{"run", other, "--node", node}, directory_ / (node + ".log")});
  }

  /// What `parley oracle status` says of the hierarchy; null: nothing yet.
  Json status() const {
    const Finished told = run_parley("oracle status --json " + file(), "2>/dev/null");
    const Json all = Json::parse(told.output, nullptr, false);
    const bool is_told = all.is_array() && all.size() == 1 && all[0].contains("map");
    return is_told ? all[0] : Json{};
  }
  std::uint64_t present() const {
    const Json now = status();
    return now.is_null() ? 0 : now["present"].get<std::uint64_t>();
  }
  /// Whether all are there in the end, and have caught up.
  bool is_whole() {
    return eventually([&] {
      remember_map();
      const Json now = status();
      return !now.is_null() && now["present"] == metrics_.size() && now["candidates"].empty();
    });
  }
  /// A map that is seen again is the same.
  void remember_map() {
    const std::string text = run_parley("oracle map " + file(), "2>/dev/null").output;
    const std::string number = text.substr(0, text.find(':'));
    if (number.empty()) return;
    const auto [seen, is_new] = maps_.emplace(number, text);
    EXPECT_EQ(seen->second, text);
  }

  std::uint64_t phase(const std::string& node) {
    const std::string all = events(node);
    const std::string word = "Phase(";
    const std::size_t at = all.rfind(word);
    return at == std::string::npos ? 0 : std::stoull(all.substr(at + word.size()));
  }
  /// Whether phases that begin from now on reach the node.
  bool goes_on(const std::string& node) {
    const std::uint64_t now = phase(node);
    return eventually([&] { return phase(node) > now + 5; });
  }
  /// Of the node's metrics, over all instances.
  double counted(const std::string& node, const std::string& name) {
    const std::string text = http(metrics_[node], "GET", "/metrics").body;
    double sum = 0;
    for (std::size_t at = text.find('\n' + name + '{'); at != std::string::npos;
         at = text.find('\n' + name + '{', at + 1)) {
      sum += std::stod(text.substr(text.find('}', at) + 1));
    }
    return sum;
  }

  std::map<std::string, std::string> maps_;
};

TEST_F(OracleTest, TheGroupGoesOnWhoeverIsKilled) {
  start_all();
  ASSERT_TRUE(is_whole()) << status();
  // One of the Oracle, one of nothing else, and who leads the root.
  for (const std::string victim : {"c2", "c5", "c1"}) {
    kill_hard(victim);
    remember_map();
    EXPECT_TRUE(eventually([&] { return status()["absent"] == Json{victim}; })) << status();
    EXPECT_TRUE(goes_on("c9")) << victim;
    start(victim);
    EXPECT_TRUE(is_whole()) << status();
  }
  // Without the Oracle nobody goes on for longer than a lease; with it they do as before.
  for (const char* replica : {"c1", "c2", "c3"}) kill_hard(replica);
  EXPECT_TRUE(eventually([&] { return counted("c9", "parley_properties_silent_total") > 0; }));
  for (const char* replica : {"c1", "c2", "c3"}) start(replica);
  EXPECT_TRUE(is_whole()) << status();
  EXPECT_TRUE(goes_on("c9"));
  nodes_.clear();
  const Finished judged = run_parley("replay " + file() + ' ' + (directory_ / "traces/*").string());
  EXPECT_EQ(judged.status, 0) << judged.output;
  EXPECT_NE(judged.output.find("satisfy its invariants"), std::string::npos) << judged.output;
}

// Goal: what the traces of all nodes are judged by can fail.
TEST_F(OracleTest, TracesOfAllTellWhichPromiseWasBroken) {
  std::ifstream in{source_root() + "/apps/examples/coordinated_phases/coordinated_phases.pf"};
  const std::string program{std::istreambuf_iterator<char>{in}, {}};
  // The greatest phase, and not the least one.
  std::ofstream{directory_ / "mistaken.pf"}
      << std::regex_replace(program, std::regex{"children\\(min\\)"}, "children(max)");
  std::ifstream deployment{file()};
  const std::string text{std::istreambuf_iterator<char>{deployment}, {}};
  const std::string mistaken = (directory_ / "mistaken.toml").string();
  std::ofstream{mistaken} << std::regex_replace(text, std::regex{"source = .*"},
                                                "source = \"mistaken.pf\"");
  Finished simulated;
  Finished replayed;
  // A trace has what a node did, and not when others could know it: a phase that was too early by
  // the time that a disk takes looks right there.
  for (int seed = 71; seed <= 250 && replayed.status != 1; ++seed) {
    const std::string traces = (directory_ / ("run" + std::to_string(seed))).string();
    simulated = run_parley("simulate " + mistaken + " --seed " + std::to_string(seed) +
                           " --trace " + traces);
    if (simulated.status != 1) continue;
    replayed = run_parley("replay " + mistaken + " --simulated " + traces + ".c*");
  }
  ASSERT_EQ(simulated.status, 1) << simulated.output;
  EXPECT_NE(simulated.output.find("phases_together"), std::string::npos) << simulated.output;
  EXPECT_EQ(replayed.status, 1) << replayed.output;
  EXPECT_NE(replayed.output.find("phases_together"), std::string::npos) << replayed.output;
}

// Goal: whoever is stopped says so, and nobody has to find out.
TEST_F(OracleTest, WhoIsStoppedLeaves) {
  start_all();
  ASSERT_TRUE(is_whole()) << status();
  const double before = counted("c7", "parley_properties_suspected_total");
  nodes_.at("c9").signal(SIGTERM);
  EXPECT_EQ(nodes_.at("c9").wait(), 0);
  EXPECT_EQ(present(), metrics_.size() - 1);
  EXPECT_TRUE(goes_on("c7"));
  EXPECT_EQ(counted("c7", "parley_properties_suspected_total"), before);
}

TEST_F(OracleTest, WhoRunsOtherProtocolsIsNotAdmitted) {
  for (const auto& [node, address] : metrics_) {
    if (node != "c9") start(node);
  }
  EXPECT_TRUE(eventually([&] { return present() == 8; })) << status();
  start_with_cleanup("c9");
  EXPECT_TRUE(eventually([&] { return status()["not_admitted"].size() == 1; })) << status();
  const Finished told = run_parley("oracle status " + file());
  EXPECT_NE(told.output.find("c9 is not admitted: it runs different protocols"), std::string::npos)
      << told.output;
  EXPECT_GT(counted("c9", "parley_properties_not_admitted_total"), 0);
  EXPECT_TRUE(goes_on("c8"));
  kill_hard("c9");
  start("c9");
  EXPECT_TRUE(is_whole()) << status();
  EXPECT_TRUE(status()["not_admitted"].empty()) << status();
}

TEST_F(OracleTest, WhoDiedAsTheLastOfTheOldProtocolsCanBeEvicted) {
  start_all();
  ASSERT_TRUE(is_whole()) << status();
  for (const auto& [node, address] : metrics_) kill_hard(node);
  for (const auto& [node, address] : metrics_) {
    if (node != "c9") start_with_cleanup(node);
  }
  EXPECT_TRUE(eventually([&] { return status()["not_admitted"].size() == 8 && present() == 1; }))
      << status();
  EXPECT_EQ(run_parley("oracle evict " + file() + " c10").status, 78);
  const Finished evicted = run_parley("oracle evict " + file() + " c9");
  EXPECT_EQ(evicted.status, 0) << evicted.output;
  EXPECT_TRUE(eventually([&] { return present() == 8; })) << status();
}

// Goal: whose branch another caller has made stale pulls a new one.
TEST_F(OracleTest, EvictionsThatMeetAllSucceed) {
  start_all();
  ASSERT_TRUE(is_whole()) << status();
  kill_hard("c9");
  std::vector<std::future<Finished>> all;
  for (int i = 0; i < 24; ++i) {
    all.push_back(std::async(std::launch::async, [command = "oracle evict " + file() + " c9"] {
      return run_parley(command);
    }));
  }
  for (auto& one : all) {
    const Finished evicted = one.get();
    EXPECT_EQ(evicted.status, 0) << evicted.output;
  }
}

// Goal: in a ring of three, tokens pass between any two members.
TEST_F(OracleTest, ABlackHoledLinkInARingIsRoutedAround) {
  const std::string black_hole = free_address();
  const int listener = occupy(black_hole);
  ASSERT_GE(listener, 0);
  for (const auto& [node, address] : metrics_) {
    if (node != "c5" && node != "c6") start(node);
  }
  start_with_address("c5", "c6", black_hole);
  start_with_address("c6", "c5", black_hole);
  EXPECT_TRUE(is_whole()) << status();
  for (const char* node : {"c1", "c5", "c6"}) EXPECT_TRUE(goes_on(node) && is_ready(node)) << node;
  EXPECT_TRUE(eventually([&] {
    const std::string logs = nodes_.at("c5").output() + nodes_.at("c6").output();
    return logs.find("directly and sends through") != std::string::npos;
  }));
  ::close(listener);
}

class StateMachineTest : public OracleTest {
 protected:
  StateMachineTest() : OracleTest("state_machine") {}
};

TEST_F(StateMachineTest, TheLossOfTheLastFullMemberIsReported) {
  start_all();
  for (const auto& [node, address] : metrics_) EXPECT_EQ(submit("Got(1)", node).status, 0) << node;
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(hears("Apply", node)) << node;
  // No application serves a Fetch, so c1 stays a candidate once it has missed a request.
  kill_hard("c1");
  start("c1");
  ASSERT_TRUE(hears("Fetch(1)"));
  EXPECT_EQ(http(metrics_["c1"], "GET", "/readyz").status, 503);
  EXPECT_EQ(events().find("state_lost"), std::string::npos);
  for (const auto& [node, address] : metrics_) {
    if (node != "c1") kill_hard(node);
  }
  for (const auto& [node, address] : metrics_) {
    if (node != "c1") start(node);
  }
  EXPECT_TRUE(hears("{\"state_lost\":\"generation "));
  EXPECT_GE(counted("c1", "parley_properties_state_lost_total"), 1);
  EXPECT_TRUE(eventually([&] {
    return nodes_.at("c1").output().find("hierarchy lost its last full") != std::string::npos;
  }));
  const Finished told = run_parley("oracle status " + file());
  EXPECT_NE(told.output.find("the hierarchy lost its last full member"), std::string::npos)
      << told.output;
  EXPECT_EQ(status()["lost"][0]["root"], true) << status();
}

class CleanupTest : public OracleTest {
 protected:
  CleanupTest() : OracleTest("cleanup") {}
};

// Goal: new members are full in a group that lost all, and it is the group that has to catch up.
TEST_F(CleanupTest, AGroupWhoseMembersAllCrashedCatchesUp) {
  start_all();
  ASSERT_TRUE(is_whole()) << status();
  for (const char* victim : {"c7", "c8", "c9"}) kill_hard(victim);
  EXPECT_TRUE(eventually([&] { return present() == 6; })) << status();
  for (const char* node : {"c1", "c2", "c3", "c4", "c5", "c6"}) {
    EXPECT_EQ(submit("Receive(1)", node).status, 0) << node;
  }
  EXPECT_TRUE(eventually([&] { return events("c1").find("Cleanup") != std::string::npos; }));
  for (const char* victim : {"c7", "c8", "c9"}) start(victim);
  EXPECT_TRUE(is_whole()) << status();
}

// Goal: nobody misses who takes no part in the program.
TEST_F(OracleTest, OnlyWhoTakesPartIsMissed) {
  std::ifstream in{file()};
  std::string text{std::istreambuf_iterator<char>{in}, {}};
  text.replace(text.find("[[authentication]]"), 0, "[groups]\nsome = [\"c4\", \"c9\"]\n\n");
  text.replace(text.rfind("topology ="), 0, "constants = { members = \"some\" }\n");
  const std::string few = (directory_ / "few.toml").string();
  std::ofstream{few} << text;
  const Process all{{"run", few}, directory_ / "all.log"};
  const auto says = [&](const std::string& command, const std::string& what) {
    return eventually(
        [&] { return run_parley("oracle " + command).output.find(what) != std::string::npos; });
  };
  EXPECT_TRUE(says("status " + few, "2 of 2 components"));
  EXPECT_FALSE(run_parley("oracle status " + few).output.find("not there") != std::string::npos);
  EXPECT_TRUE(says("map " + few + " --program coordinated_phases", "2 of 2 components"));
}

TEST_F(OracleTest, ItsCommandSaysWhatIsThereAndWhatIsNot) {
  const auto fails = [&](const std::string& words, int exit, const std::string& why) {
    const Finished told = run_parley("oracle " + words);
    EXPECT_EQ(told.status, exit) << words << ": " << told.output;
    EXPECT_NE(told.output.find(why), std::string::npos) << words << ": " << told.output;
  };
  fails("status " + file(), 69, "does not answer");
  fails("status --json " + file(), 69, "\"error\"");
  fails("status " + source_root() + "/configs/register.toml", 78, "expected an Oracle");
  fails("status --oracle other " + file(), 78, "expected one of 'oracle', found 'other'");
  const Process all{{"run", file()}, directory_ / "all.log"};
  for (const auto& [node, address] : metrics_) ASSERT_TRUE(is_ready(node)) << node;
  ASSERT_TRUE(is_whole()) << status();
  const Finished map = run_parley("oracle map " + file());
  EXPECT_EQ(map.status, 0);
  for (const std::string part : {"root epoch", "entity epoch", "c1", "c9"}) {
    EXPECT_NE(map.output.find(part), std::string::npos) << part << " in " << map.output;
  }
  fails("map " + file() + " other", 69, "no component has joined program other");
  fails("map " + file() + " --svg " + (directory_ / "none/map.svg").string(), 74, "cannot write");
  const std::filesystem::path svg = directory_ / "map.svg";
  EXPECT_EQ(run_parley("oracle map " + file() + " --svg " + svg.string()).status, 0);
  std::ifstream in{svg};
  const std::string picture{std::istreambuf_iterator<char>{in}, {}};
  EXPECT_TRUE(picture.starts_with("<svg")) << picture;
  EXPECT_NE(picture.find(">c9</text>"), std::string::npos);
}

}  // namespace
}  // namespace parley::e2e
