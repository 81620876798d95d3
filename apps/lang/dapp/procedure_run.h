// SPDX-License-Identifier: Apache-2.0
//
// The interpreter of one call of a procedure. It holds the call's variables, and runs from one
// remote step to the next. It sends nothing: the machine performs the steps.
#pragma once

#include <optional>
#include <vector>

#include "apps/lang/dapp/code.h"

namespace parley::dapp {

/// Where a procedure has stopped running.
struct Yield {
  enum class Kind : std::uint8_t { Step, Return, Refuse, Undefined, StepLimit };

  Kind kind = Kind::Step;
  std::uint32_t step = 0;  ///< Position in Procedure::steps.
  InstanceId object{};     ///< The step's target.
  /// The encoded method of a step that sends one, or the encoded result of the procedure.
  Bytes bytes{};
  bool looped = false;  ///< An iteration of a loop has begun since the previous remote step.
  SourceSpan where{};   ///< The undefined expression, or the loop that reached the limit.
};

class ProcedureRun {
 public:
  /// Transitions between two remote steps. They run in one step of the node, and delay its timers.
  static constexpr std::uint32_t transitions_max = 20'000;

  /// `code` outlives the run.
  ProcedureRun(const Code& code, std::uint32_t procedure) : code_(&code), procedure_(procedure) {}

  /// `values` are CALLER and the arguments.
  Yield start(const mommie::Value::List& values);
  /// Goes on after the step. It passes on those of `status` and `result` that the step takes, and
  /// uses the least value for a missing result.
  Yield resume(std::uint32_t step, ado::AnswerStatus status,
               const std::optional<mommie::Value>& result);

  std::uint32_t index() const { return procedure_; }
  const ado::Procedure& procedure() const { return code_->dapp().procedures[procedure_]; }
  const mommie::Value& caller() const { return caller_; }
  void encode(Writer& out) const;

 private:
  const mommie::Role& role() const { return code_->program().roles[procedure().role]; }
  Yield run(std::uint32_t transition, mommie::Value::List values);
  Yield remote_step(std::uint32_t index, mommie::Value::List values) const;

  const Code* code_;
  std::uint32_t procedure_;
  mommie::Value caller_;
  std::vector<mommie::Value> variables_;
};

}  // namespace parley::dapp
