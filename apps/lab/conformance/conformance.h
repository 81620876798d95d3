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

#include "apps/lab/conformance/breach.h"
#include "core/kernel/catalogue.h"

namespace parley {

/// Whether the plugin kept one rule.
class Finding {
 public:
  /// `remark` may say why the rule does not apply.
  static Finding kept(std::string rule, std::string remark = {}) {
    return {std::move(rule), true, std::move(remark), {}};
  }
  static Finding broken(std::string rule, const Breach& breach) {
    return {std::move(rule), false, breach.seen(), breach.steps()};
  }

  std::string rule;  ///< A sentence that holds for every plugin of the kind.
  bool passed;
  std::string detail;  ///< What was seen, or the remark.
  std::string steps;   ///< Empty if it passed.

 private:
  Finding(std::string sentence, bool is_kept, std::string seen, std::string lines)
      : rule(std::move(sentence)),
        passed(is_kept),
        detail(std::move(seen)),
        steps(std::move(lines)) {}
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

/// Returns whether the finding passed.
inline bool add_finding(Findings& findings, Finding finding) {
  findings.push_back(std::move(finding));
  if (findings.observer != nullptr) findings.observer->on_finding(findings.back());
  return findings.back().passed;
}

/// Records whether `rule` held, and returns that. `otherwise` is the reason if it did not.
inline bool expect(Findings& findings, std::string rule, bool passed, const Breach& otherwise) {
  return add_finding(findings, passed ? Finding::kept(std::move(rule))
                                      : Finding::broken(std::move(rule), otherwise));
}

inline bool expect_no_breach(Findings& findings, std::string rule,
                             const std::optional<Breach>& breach) {
  return add_finding(findings, breach ? Finding::broken(std::move(rule), *breach)
                                      : Finding::kept(std::move(rule)));
}

/// Records one finding for each of the rules.
inline void expect_no_breaches(Findings& findings, std::initializer_list<const char*> rules,
                               const Breaches& breaches) {
  for (const char* rule : rules) expect_no_breach(findings, rule, breaches.of(rule));
}

/// For the first rule of most suites.
inline bool expect_created(Findings& findings, const char* rule, bool is_created) {
  return expect(findings, rule, is_created,
                {"the factory returned null", "create is called with the default settings"});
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
Findings check_frontend(const Plugin& plugin, const SuiteObserver* observer = nullptr);

/// check_topology, with this many random runs instead of `topology_seeds_count`.
Findings check_topology_seeds(const Plugin& plugin, std::uint64_t seeds_count,
                              const SuiteObserver* observer = nullptr);
inline constexpr std::uint64_t topology_seeds_count = 90;

/// Of a program that is made of protocols over properties: what each of them must do.
void check_protocols(const Protocols& protocols, Findings& findings);

}  // namespace parley
