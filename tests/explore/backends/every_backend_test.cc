// SPDX-License-Identifier: Apache-2.0
//
// Every behaviour of every backend within small bounds, through the plugins as built,
// with what they note checked against the ADO model. Counts are exact: a change of a
// backend that changes what it can do shows here. Prints them as a table.
#include <cstdio>

#include "tests/explore/backends/explored_register.h"
#include "tests/support/directories.h"

namespace parley::testing {
namespace {

struct Row {
  const char* backend;
  std::uint32_t members;
  std::uint32_t clients;  ///< At the first members; each writes a value of its own.
  std::uint32_t timers;   ///< That fire in one behaviour, over all members.
  std::uint32_t crashes;
  std::uint64_t states;
  std::uint64_t transitions;
  bool early_send = false;  ///< The key of that name.
};

constexpr Row rows[] = {
    {"single_paxos", 2, 2, 2, 1, 2'363, 5'363},
    {"single_paxos", 3, 1, 1, 1, 959, 3'294},
    {"caspaxos", 2, 2, 2, 1, 3'047, 6'422},
    {"caspaxos", 3, 2, 0, 0, 431'844, 1'797'800},
    {"multi_paxos", 2, 1, 1, 1, 38'681, 102'994},
    {"multi_paxos", 2, 1, 2, 0, 242'858, 804'054},
    {"multi_paxos", 2, 2, 0, 1, 131'652, 376'953},
    {"multi_paxos", 3, 1, 0, 1, 518'724, 2'402'259},
    {"chain", 2, 1, 1, 1, 157'871, 503'676},
    {"chain", 2, 2, 1, 0, 11'519, 35'468},
    {"chain", 2, 1, 1, 0, 120'149, 456'810, true},
    {"chain", 3, 1, 0, 1, 88'704, 312'573},
    {"primary_backup", 2, 1, 1, 0, 28'818, 97'715},
    {"primary_backup", 2, 2, 0, 1, 38'010, 129'845},
    {"primary_backup", 3, 1, 0, 0, 57'833, 236'815},
    {"vertical_paxos", 2, 2, 0, 1, 43'300, 154'080},
    {"vertical_paxos", 2, 1, 1, 0, 143'264, 534'145, true},
    {"vertical_paxos", 2, 2, 1, 0, 74'536, 263'654},
    {"vertical_paxos", 3, 2, 0, 0, 373'102, 1'680'693},
};

std::string name_of(const Row& row) {
  return std::string{row.backend} + "_" + std::to_string(row.members) + "members_" +
         std::to_string(row.clients) + "clients_" + std::to_string(row.timers) + "timers_" +
         std::to_string(row.crashes) + "crashes" + (row.early_send ? "_early" : "");
}

class EveryBackendTest : public ::testing::TestWithParam<Row> {};

TEST_P(EveryBackendTest, RefinesTheModelInEveryBehaviour) {
  const Row& row = GetParam();
  const std::filesystem::path plugins = build_root() + "/plugins/backend";
  std::map<std::string, ConfigValue> keys;
  if (row.early_send) keys.emplace("early_send", true);
  // A timer may change the epoch, which at the default floor has millions of states. Backends
  // without a floor do not read the key.
  if (row.timers > 0) keys.emplace("members_min", std::int64_t{1});
  const ExploredRegister deployed{plugins / (std::string{row.backend} + ".so"), row.members, keys};
  std::vector<std::string> methods{"put a", "put b"};
  methods.resize(row.clients);
  ExploreOptions options = deployed.options(methods);
  options.timers = row.timers;
  options.crashes = row.crashes;
  options.refinement = true;
  options.states_max = 1'000'000;
  const Exploration found = explore(deployed.system(), options);
  std::printf("| %-53s | %7llu states | %8llu transitions | depth %2llu |\n", name_of(row).c_str(),
              static_cast<unsigned long long>(found.states),
              static_cast<unsigned long long>(found.transitions),
              static_cast<unsigned long long>(found.depth));
  if (found.counterexample) ADD_FAILURE() << found.counterexample->violation.message;
  EXPECT_TRUE(found.exhausted());
  EXPECT_EQ(found.states, row.states);
  EXPECT_EQ(found.transitions, row.transitions);
}

INSTANTIATE_TEST_SUITE_P(Backends, EveryBackendTest, ::testing::ValuesIn(rows),
                         [](const auto& row) { return name_of(row.param); });

TEST(EarlySendExplorationTest, AVoteThatCountsBeforeItsSyncIsFound) {
  const ExploredRegister deployed{
      build_root() + "/tests/mutations/CountsUnsyncedVote/multi_paxos.so", 2};
  ExploreOptions options = deployed.options({"put a"});
  options.timers = 0;
  options.refinement = true;
  const Exploration found = explore(deployed.system(), options);
  ASSERT_TRUE(found.counterexample);
  EXPECT_EQ(found.counterexample->violation.invariant, "I8_quorum_evidence");
}

}  // namespace
}  // namespace parley::testing
