// SPDX-License-Identifier: Apache-2.0
//
// Small programs at the edges of the model: `parley check` and `parley simulate` must agree on
// them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <tuple>

#include "tests/e2e/process.h"

namespace parley::e2e::model_and_runtime_test {
namespace {

namespace fs = std::filesystem;

constexpr const char* two_nodes = R"(schema = 1
deployment = { name = "edge", data_dir = "var" }
principals = { a = { address = "127.0.0.1:7001" }, b = { address = "127.0.0.1:7002" } }
authentication = [{ between = "* <-> *", mechanisms = ["hmac_sha256"] }]
program = [{ name = "edge", source = "edge.mommie", constants = { N = "*" }, store = "journal" }]
)";

constexpr const char* skeleton = R"(PROGRAM Edge;
CONSTANT Set<Principal> N;
RECORD Ping { Principal to; }
RECORD Pong { }
PROPERTY Ends == INPUT go AT n LEADSTO Node[n].x == 3 OR n IN FAULTY;
ROLE Node : N { VAR Int x = 0; INPUT go();
)";

struct EdgeCase {
  const char* rest;  ///< Of the role, and of the program.
  const char* limits;
  int checked;
  int simulated;
  const char* report;  ///< A part of the checker's.
};

constexpr EdgeCase edge_cases[] = {
    {R"(WHEN INPUT go() @@{ x <- 1; PUBLISH [ME, N, NOONE] Ping(ME); @@}
        WHEN [p: N == 1, ME, NOONE] Ping @@{ PUBLISH [ME, p, NOONE] Pong(); @@}
        TRANSITION Wait WHERE x == 1 @@{ IF KNOWN [N > 1, ME, NOONE] Pong { x <- 3; } @@} })",
     "", 0, 0, "holds"},
    {R"(WHEN INPUT go() @@{ x <- 1; @@}
        TRANSITION Undo WHERE x == 1 @@{ x <- 2; x <- 1; @@}
        TRANSITION Finish WHERE x == 1 @@{ x <- 3; @@} })",
     "", 0, 0, "holds"},
    {R"(OUTPUT seen(); WHEN INPUT go() @@{ x <- 3; @@} }
        ROLE Second : N { OUTPUT seen(); ON START @@{ OUTPUT seen(); @@} }
        INVARIANT Silent == FORALL n IN N : NOT OUTPUT seen AT n;)",
     "", 1, 1, "Silent"},
    {"WHEN INPUT go() @@{ x <- 3 + 1 DIV x; @@} }", "", 1, 1, "violated"},
    {"WHEN INPUT go() @@{ x <- -HEAD(<<-3, 1>>); @@} }", "", 0, 0, "holds"},
    {R"(TIMER t; WHEN INPUT go() @@{ START t AFTER 1 ms; @@}
        WHEN TIMEOUT t WHERE x < 3 @@{ x <- x + 1; START t AFTER 1 ms; @@} })",
     "TIMEOUT t <= 2;", 3, 0, "the limit of a TIMEOUT"},
    {R"(TIMER t, u; WHEN INPUT go() WHERE x == 0 @@{ x <- 1; START u AFTER 1 ms; @@}
        TRANSITION Arm WHERE x == 1 @@{ x <- 1; START t AFTER 9 ms; @@}
        WHEN TIMEOUT u @@{ STOP t; @@} WHEN TIMEOUT t @@{ x <- 3; @@} })",
     "TIMEOUT t <= 1; TIMEOUT u <= 1;", 3, 1, "would start a timer again"},
    {R"(TIMER t[Nat]; WHEN INPUT go() WHERE x == 0 @@{ x <- 1; @@}
        TRANSITION Arm WHERE x == 1 @@{ x <- 1; START t[0] AFTER 1 ms; @@}
        WHEN TIMEOUT t[k]
        @@{ IF KNOWN [ME, ME, NOONE] Pong { x <- 3; } PUBLISH [ME, ME, NOONE] Pong(); @@} })",
     "TIMEOUT t <= 2;", 3, 1, "would start a timer again"},
    {R"(TIMER t; WHEN INPUT go() WHERE x == 0 @@{ x <- 1; @@}
        TRANSITION Arm WHERE x IN 1 .. 2 @@{ x <- x; START t AFTER 1 ms; @@}
        WHEN TIMEOUT t @@{ x <- x + 1; @@} })",
     "TIMEOUT t <= 2;", 0, 0, "holds"},
    {"WHEN INPUT go() @@{ x <- 3; @@} WHEN [p: N == 1, ME, NOONE] Ping @@{ x <- 3; @@} }",
     "BYZANTINE <= 1;", 0, 0, "name only the TEST's principals"},
};

class ModelAndRuntimeTest : public ::testing::Test {
 protected:
  ModelAndRuntimeTest() { fs::create_directories(folder_); }
  ~ModelAndRuntimeTest() override { fs::remove_all(folder_); }

  std::string save(const char* name, const std::string& text) const {
    std::ofstream{folder_ / name} << text;
    return folder_ / name;
  }

  fs::path folder_ = fs::temp_directory_path() / ("parley_edge_" + std::to_string(getpid()));
};

TEST_F(ModelAndRuntimeTest, TheCheckerAndTheSimulatorAgree) {
  for (const EdgeCase& one : edge_cases) {
    SCOPED_TRACE(one.rest);
    const std::string test =
        std::string{"\nTEST t { N = {a, b}; INPUT go <= 1; "} + one.limits + '}';
    const Finished checked =
        run_parley("check " + save("edge.mommie", skeleton + (one.rest + test)));
    EXPECT_EQ(checked.status, one.checked) << checked.output;
    EXPECT_THAT(checked.output, ::testing::HasSubstr(one.report));
    const Finished run =
        run_parley("simulate --faults none --seeds 4 " + save("edge.toml", two_nodes));
    EXPECT_EQ(run.status, one.simulated) << run.output;
  }
}

TEST_F(ModelAndRuntimeTest, AProgramWithoutPropertiesDoesNotPassIfItIsUndefinedOrNeverEnds) {
  const std::tuple<const char*, const char*, int, const char*> cases[] = {
      {"@@{ x <- 1 DIV x; @@}", "", 1,
       ": TRANSITION T evaluates an undefined expression in line 1"},
      {"WHERE 1 DIV x > 0 @@{ x <- 1; @@}", "", 1,
       "the condition of TRANSITION T evaluates an undefined"},
      {"@@{ x <- 1; @@} TRANSITION Spin WHERE x > 0 @@{ x <- 3 - x; @@}", "", 1, "livelock"},
      {"@@{ START t AFTER 1 ms; @@} WHEN TIMEOUT t @@{ START t AFTER 1 ms; @@}",
       " --ticks 100000000 --time-limit 1", 3, "only 0 of"},
  };
  const std::string start =
      "PROGRAM Edge; CONSTANT Set<Principal> N; "
      "ROLE Node : N { VAR Int x = 0; TIMER t; INPUT go(); TRANSITION T WHEN INPUT go() ";
  for (const auto& [rest, options, status, report] : cases) {
    save("edge.mommie", start + rest + '}');
    const Finished run =
        run_parley("simulate --faults none --seeds 1 " + save("edge.toml", two_nodes) + options);
    EXPECT_EQ(run.status, status) << run.output;
    EXPECT_THAT(run.output, ::testing::HasSubstr(report));
  }
}

TEST_F(ModelAndRuntimeTest, APullCanSeeALostCallOrMissACommittedOne) {
  const std::string source = R"(
    ADO Flag {
      shared Bool up := FALSE;
      method raise() { up := TRUE; }
      method Option<Bool> look() { return SOME(up); }
    }
    DApp Hasty(f: Flag) REFINES Flag {
      proc raise() { f.raise()!; }
      proc Option<Bool> look() {
        if (f.pull() == FAIL) { refuse; }
        seen := f.look();
        if (seen == NONE) { refuse; }
        return seen;
      }
    }
    TEST t OF Hasty { )";
  for (const char* clients : {"a: raise(); b: look(), look();", "a: raise(), look();"}) {
    EXPECT_EQ(run_parley("check " + save("edge.ado", source + clients + '}')).status, 0);
    const Finished run = run_parley("check " + save("edge.ado", source + clients + "FAIL <= 1; }"));
    EXPECT_EQ(run.status, 1);
    EXPECT_THAT(run.output, ::testing::HasSubstr("from the deposed leader"));
  }
}

}  // namespace
}  // namespace parley::e2e::model_and_runtime_test
