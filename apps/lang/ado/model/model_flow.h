// SPDX-License-Identifier: Apache-2.0
//
// The control flow of a procedure between its steps, and the variables that are live at each. The
// model stores only live variables, so that states which differ in dead ones are one state.
#pragma once

#include <set>
#include <vector>

#include "apps/lang/ado/module.h"

namespace parley::ado::model {

using Indices = std::set<std::uint32_t>;

inline bool is_local(const Step& step) {
  return step.kind == StepKind::Join || step.kind == StepKind::LoopHead;
}

class Flow {
 public:
  /// What a client does between two of its states: one transition of the procedure's role, and
  /// those of the local steps that follow.
  struct Run {
    std::vector<std::uint32_t> passed{};  ///< Local steps, each after all that lead to it.
    Indices stops{};                      ///< The outputs at which it can end.
  };

  /// Both outlive it.
  Flow(const mommie::Role& role, const Procedure& procedure);

  /// The variables whose values at the step may be read later.
  const Indices& live(std::uint32_t step) const {
    return live_[Procedure::first_step_input + step];
  }
  Run run_from(std::uint32_t transition) const;
  /// The steps at which some run ends.
  Indices stops() const;

 private:
  Indices live_before(const std::vector<mommie::Statement>& block, Indices live) const;
  bool must_stop(std::uint32_t output, std::uint32_t origin) const;

  const Procedure& procedure_;
  std::vector<Indices> outputs_;  ///< By transition.
  std::vector<Indices> live_;     ///< By transition, at its start.
};

}  // namespace parley::ado::model
