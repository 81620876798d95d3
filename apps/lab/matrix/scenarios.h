// SPDX-License-Identifier: Apache-2.0
//
// What an operator expects of the key-value store on any backend, as one table of scenarios. A
// backend may refuse a scenario only if it lacks the capability that the scenario needs, and it
// must refuse the scenario then. docs/plugins/backend-suite.md describes each of them.
#pragma once

#include <array>

#include "apps/lab/matrix/cluster.h"
#include "apps/service/capabilities.h"

namespace parley::matrix {

class ScenarioRun;

enum class Verdict : std::uint8_t { Works, Refused, Fails, Wrong, NotRun };

/// In the order of Verdict.
inline constexpr std::array<std::string_view, 5> verdict_names{"works", "refused", "fails", "wrong",
                                                               "not run"};

/// The result of one scenario on one backend.
struct Cell {
  Verdict verdict = Verdict::NotRun;
  std::string detail{};

  bool is_fault() const { return verdict == Verdict::Fails || verdict == Verdict::Wrong; }
};

struct Scenario {
  const char* name;
  void (*run)(ScenarioRun& run);
  Capability needs = Capability::Log;
  Extra extra = Extra::None;  ///< Applies only if the backend has the capability.
};

std::vector<Scenario> client_scenarios();
std::vector<Scenario> fault_scenarios();
std::vector<Scenario> operator_scenarios();
/// Those three lists, one after the other.
std::vector<Scenario> scenarios();

/// Precondition: no node of the cluster has been started.
Cell run_scenario(const Scenario& scenario, Cluster& cluster, const Layout& layout,
                  const Capabilities& capabilities);

/// Compares what a scenario observed with what the backend declares.
Cell check_against_capabilities(Cell observed, Capability needed, const Capabilities& capabilities);

}  // namespace parley::matrix
