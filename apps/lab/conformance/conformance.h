// SPDX-License-Identifier: Apache-2.0
//
// What a plugin of each kind must do, as rules that run against any factory of
// that kind: ours, a stranger's, or a test's own. A kind is defined by its
// suite. A suite is deterministic and bounded, and meets the plugin through
// core/api alone; it knows nothing of files or loading. Instances are made with
// default_config of the plugin's own fields (default_config.h).
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/kernel/catalogue.h"

namespace parley {

/// Whether the plugin kept one rule.
struct Finding {
  std::string rule;  ///< A sentence that holds for every plugin of the kind.
  bool passed;
  std::string detail;  ///< Why it failed or was not applicable; may be empty.
};

/// Follows a suite while it runs, so that a crash of the plugin can be attributed to a rule.
struct SuiteObserver {
  std::function<void(std::string_view rule)> on_rule;
  std::function<void(const Finding&)> on_finding;
};

struct Findings : std::vector<Finding> {
  explicit Findings(const SuiteObserver* watching = nullptr) : observer(watching) {}
  const SuiteObserver* observer;
};

/// Announces the rule that the following calls into the plugin belong to. A run that checks several
/// rules at once announces the main one.
inline void begin_rule(const Findings& findings, std::string_view rule) {
  if (findings.observer != nullptr) findings.observer->on_rule(rule);
}

/// Effect: records whether `rule` held; `detail` says what was seen.
inline bool expect(Findings& findings, std::string rule, bool passed, std::string detail = {}) {
  findings.push_back({std::move(rule), passed, std::move(detail)});
  if (findings.observer != nullptr) findings.observer->on_finding(findings.back());
  return passed;
}

/// Runs the suite of the plugin's kind. Always finds something.
Findings run_conformance(const Plugin& plugin, const SuiteObserver* observer = nullptr);

/// One suite per kind, each in the file of its name. Precondition: the plugin is
/// of that kind.
Findings check_authenticator(const Plugin& plugin, const SuiteObserver* observer = nullptr);
Findings check_disseminator(const Plugin& plugin, const SuiteObserver* observer = nullptr);
Findings check_topology(const Plugin& plugin, const SuiteObserver* observer = nullptr);
Findings check_backend(const Plugin& plugin, const SuiteObserver* observer = nullptr);
/// check_backend calls it for a plugin that declares PARLEY_GUARANTEE_BYZANTINE.
Findings check_byzantine_backend(const Plugin& plugin, const SuiteObserver* observer);
Findings check_store(const Plugin& plugin, const SuiteObserver* observer = nullptr);
Findings check_program(const Plugin& plugin, const SuiteObserver* observer = nullptr);
Findings check_object(const Plugin& plugin, const SuiteObserver* observer = nullptr);
Findings check_component(const Plugin& plugin, const SuiteObserver* observer = nullptr);

/// check_topology, with this many random runs instead of `topology_seeds_count`.
Findings check_topology_seeds(const Plugin& plugin, std::uint64_t seeds_count,
                              const SuiteObserver* observer = nullptr);
inline constexpr std::uint64_t topology_seeds_count = 90;

/// Of a program that is made of protocols over properties: what each of them must do.
void check_protocols(const Protocols& protocols, Findings& findings);

}  // namespace parley
