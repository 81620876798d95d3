// SPDX-License-Identifier: Apache-2.0
//
// Looks for what is wrong with a module of a backend. A run follows from a seed: a
// cluster in storms and in the schedules that storms seldom make, or, where there is no
// log, a deployment in simulation. What no run shows is left to the suite of the kind.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>

#include "apps/lab/conformance/conformance.h"
#include "core/loader/loader.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/directories.h"
#include "tests/unit/plugins/backend/chain_cluster.h"
#include "tests/unit/plugins/backend/multi_paxos_reads.h"
#include "tests/unit/plugins/backend/multi_paxos_recovery.h"
#include "tests/unit/plugins/backend/vertical_paxos_cluster.h"

namespace parley::testing {

/// What caught a mistake, and how soon.
struct Caught {
  std::string check;
  std::uint64_t seed = 0;   ///< 0: the suite needs none.
  std::uint64_t steps = 0;  ///< Of machines, in the run with that seed.
};
using Run = std::function<std::optional<Caught>(std::uint64_t seed)>;

/// A backend, as built or with a mistake.
struct Module {
  std::string backend;
  std::string mistake;  ///< Of its mutation.h; empty: none.
  std::filesystem::path file{};
  Plugin plugin{};

  const BackendFactory* factory() const {
    return static_cast<const BackendFactory*>(plugin.factory.get());
  }
};

inline Module load_module(const std::string& backend, const std::string& mistake = {}) {
  const std::filesystem::path build = build_root();
  const auto folder =
      mistake.empty() ? build / "plugins/backend" : build / "tests/mutations" / mistake;
  Module module{backend, mistake, folder / (backend + ".so")};
  const PluginFile scanned = scan_plugin(module.file);
  EXPECT_TRUE(scanned.usable()) << module.file;
  module.plugin = std::get<Plugin>(load_plugin(scanned));
  return module;
}

/// A row of the one table that all tests of mistakes print.
inline void print_row(const Module& module, const Caught& caught) {
  const auto text = [](std::uint64_t number) { return number > 0 ? std::to_string(number) : "-"; };
  std::printf("| %-14s | %-23s | seed %3s | %6s steps | %s\n", module.backend.c_str(),
              module.mistake.empty() ? "none" : module.mistake.c_str(), text(caught.seed).c_str(),
              text(caught.steps).c_str(), caught.check.c_str());
}

inline std::optional<Caught> caught_in(const Cluster& cluster, std::uint64_t seed) {
  if (cluster.fault().empty()) return std::nullopt;
  return Caught{cluster.check(), seed, cluster.steps()};
}

inline std::optional<Caught> caught_in_storm(const ClusterOptions& options, std::uint64_t seed,
                                             const OwnTrouble& own = {}) {
  Storm storm{options, seed, own};
  storm.rage(4s);
  return caught_in(storm.cluster(), seed);
}

inline Run runs_of_multi_paxos(const Module& module) {
  return [factory = module.factory()](std::uint64_t seed) -> std::optional<Caught> {
    auto caught = caught_in(*multi_paxos::cut_off_leader(seed, factory), seed);
    if (!caught) caught = caught_in(*multi_paxos::reads_at_a_follower(seed, factory), seed);
    if (!caught) caught = caught_in(*multi_paxos::inherited_log(seed, factory), seed);
    multi_paxos::Options often = multi_paxos::quick_options();
    if (!caught) {
      caught =
          caught_in(*restarts_during_syncs(multi_paxos::cluster_of(often, factory), seed), seed);
    }
    if (caught) return caught;
    often.snapshot_after = 500;
    ClusterOptions options = multi_paxos::cluster_of(often, factory);
    options.hosts = 5;
    options.members = seed % 2 == 0 ? 5 : 3;
    return caught_in_storm(options, seed, multi_paxos::change_members);
  };
}

/// Recovery is checked by scripts; the first that fails names the rule.
inline std::optional<Caught> caught_in_recovery(const Module& module) {
  for (const auto& rule : multi_paxos::recovery_rules::all) {
    multi_paxos::ScriptedMember member{
        multi_paxos::cluster_of(multi_paxos::quick_options(), module.factory())};
    if (!rule.holds(member)) return Caught{.check = rule.name};
  }
  return std::nullopt;
}

/// Each write quorum has mistakes that do no harm under another.
inline Run runs_of_vertical_paxos(const Module& module) {
  return [factory = module.factory()](std::uint64_t seed) {
    const auto quorum = static_cast<vertical_paxos::WriteQuorum>(seed % 3);
    const ClusterOptions options =
        vertical_paxos::cluster_of({.write_quorum = quorum, .factory = factory});
    const ClusterOptions early = vertical_paxos::cluster_of(
        {.write_quorum = quorum, .factory = factory, .early_send = true});
    auto caught = caught_in(*replaced_leader(options, seed), seed);
    if (!caught) caught = caught_in(*restarts_during_syncs(early, seed), seed);
    const ClusterOptions floored =
        vertical_paxos::cluster_of({.members_min = 0, .factory = factory});
    if (!caught) caught = caught_in(*lost_disks(floored, seed), seed);
    return caught ? caught : caught_in_storm(options, seed, propose_any);
  };
}

/// With one who stands by, so that nodes join.
inline Run runs_of_chain(chain::Shape shape, const Module& module) {
  return [shape, factory = module.factory()](std::uint64_t seed) {
    ClusterOptions options = chain::cluster_of(shape, 512, factory);
    const ClusterOptions early = chain::cluster_of(shape, 512, factory, true);
    auto caught = caught_in(*replaced_leader(options, seed), seed);
    if (!caught) caught = caught_in(*restarts_during_syncs(early, seed), seed);
    const ClusterOptions floored = chain::cluster_of(shape, 512, factory, false, 0);
    if (!caught) caught = caught_in(*lost_disks(floored, seed), seed);
    options.hosts = 4;
    return caught ? caught : caught_in_storm(options, seed);
  };
}

/// `deployment` of tests/sim, with this module of its backend.
inline Run runs_of_deployment(const std::string& deployment, const Module& module) {
  const auto lab = std::make_shared<const SimulatedDeployment>(deployment, module.file);
  Plan plan = default_plan();
  plan.workloads.front().clients = 8;
  return [lab, plan](std::uint64_t seed) -> std::optional<Caught> {
    const RunReport run = lab->simulator->run(plan, seed);
    if (!run.violation) return std::nullopt;
    return Caught{run.violation->invariant, seed, run.machine_steps};
  };
}

/// The first thing that is wrong with the module.
inline std::optional<Caught> hunt(const Module& module, const Run& run, std::uint64_t seeds) {
  // Other mutants also break the scripts, and are left to the checks that they are meant for.
  const bool in_recovery = module.mistake.starts_with("Recovery") || module.mistake.empty();
  if (module.backend == "multi_paxos" && in_recovery) {
    if (const std::optional<Caught> caught = caught_in_recovery(module)) return caught;
  }
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    if (const std::optional<Caught> caught = run(seed)) return caught;
  }
  for (const Finding& finding : run_conformance(module.plugin)) {
    if (!finding.passed) return Caught{.check = finding.rule};
  }
  return std::nullopt;
}

}  // namespace parley::testing
