// SPDX-License-Identifier: Apache-2.0
//
// Gives the programs of a run their inputs, and checks their properties and their hierarchies.
#pragma once

#include "apps/lab/run/run_context.h"
#include "apps/lab/world/hierarchy_watch.h"
#include "apps/lab/world/program_checks.h"
#include "apps/lab/world/trials.h"
#include "apps/lab/world/upcalls.h"

namespace parley {

class ProgramWorkload final : public Workload {
 public:
  /// `run` outlives it. Components keep talking until `is_run_done`.
  ProgramWorkload(RunContext& run, std::function<bool()> is_run_done)
      : run_(run), is_run_done_(std::move(is_run_done)) {}

  /// Whether the properties of some program are checked, which needs WorldSetting::observe_steps.
  static bool watches_steps(const Simulator& simulator) {
    return simulator.options().invariants && !simulator.programs().programs.empty();
  }
  ProgramChecks& checks() { return checks_; }
  std::optional<Violation> unmet() const { return trials_.programs().unmet(); }

  void begin() override;
  void on_calm() override;
  void on_booted(PrincipalId node) override;
  void on_tables(PrincipalId node) override;
  void on_upgrading(PrincipalId node, InstanceId program) override;
  void on_crashed(PrincipalId node) override;
  void on_step(PrincipalId node, const NodeInput& input, const std::vector<std::uint64_t>& chosen,
               const NodeOutput& output) override;
  void on_step_durable(PrincipalId node) override;
  void on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes) override;
  void on_durable(PrincipalId node, const NodeOutput& output) override;
  void on_released(PrincipalId node, const NodeOutput& output) override;
  void on_alarm(std::uint64_t token) override;
  bool is_done() const override {
    return (trials_.all_done() && hierarchies_.unfinished(*run_.current).empty()) ||
           are_stalled_as_reported();
  }
  std::string unfinished() const override {
    return is_done() ? "" : ' ' + trials_.unfinished() + hierarchies_.unfinished(*run_.current);
  }
  void finish(RunReport& report) override;

 private:
  ProgramChecks::Disabled disabled_checks() const;
  bool is_founder(PrincipalId node) const {
    return node.value < run_.tables.deployment.principals.size();
  }
  bool is_watched(PrincipalId node) const {
    return watches_steps_ && is_founder(node) && !run_.faulty.contains(node);
  }
  bool are_stalled_as_reported() const;
  bool is_stalled_as_reported(const InstanceRoute& program) const;
  void report_failure();
  void keep_talking();
  void give(const ProgramInput& input);

  RunContext& run_;
  std::function<bool()> is_run_done_;
  bool watches_steps_ = watches_steps(run_.simulator);
  /// In these, a hierarchy has the nodes of all revisions.
  const Tables& all_ = run_.script == nullptr || run_.tables.deployment.topologies.empty()
                           ? run_.tables
                           : *run_.script->combined().tables;
  std::map<InstanceId, PrincipalSet> unhosted_;  ///< The running nodes that do not host a program.
  HierarchyWatch hierarchies_{all_};
  Trials trials_{run_.world, all_, run_.seed};
  Upcalls upcalls_{run_.world, all_, &trials_.programs()};
  ProgramChecks checks_{run_.world, run_.tables, run_.simulator.programs(), disabled_checks(),
                        run_.faulty};
  Prng prng_{run_.seed ^ 0x696E7075};
  std::uint64_t offered_ = 0;
};

}  // namespace parley
