// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/dapp/procedure_run.h"

#include <utility>

#include "apps/lang/dapp/transition.h"
#include "apps/lang/mommie/encode.h"

namespace parley::dapp {

Yield ProcedureRun::start(const mommie::Value::List& values) {
  caller_ = values.front();
  mommie::Evaluator evaluator{code_->program(), code_->binding().constants};
  variables_ = initial_variables(evaluator, procedure().role);
  mommie::Value::List input{caller_};
  const std::vector<ado::Part>& parts = code_->dapp().parts;
  for (std::size_t part = 0; part < parts.size(); ++part) {
    if (!parts[part].is_list) continue;
    input.emplace_back(static_cast<std::int64_t>(code_->binding().objects[part].size()));
  }
  input.insert(input.end(), values.begin() + 1, values.end());
  return run(0, std::move(input));
}

Yield ProcedureRun::resume(std::uint32_t step, ado::AnswerStatus status,
                           const std::optional<mommie::Value>& result) {
  const std::uint32_t input = ado::Procedure::first_step_input + step;
  const ado::StepKind kind = procedure().steps[step].kind;
  const bool has_status = kind == ado::StepKind::AtMostOnce || kind == ado::StepKind::Pull ||
                          kind == ado::StepKind::Push;
  const std::vector<mommie::Slot>& parameters = role().inputs[input].parameters;
  mommie::Value::List values(parameters.size());
  if (has_status) values.front() = mommie::Value{static_cast<std::int64_t>(status)};
  if (parameters.size() > (has_status ? 1U : 0U)) {
    values.back() =
        result ? *result : mommie::least_value(code_->program(), parameters.back().type);
  }
  return run(input, std::move(values));
}

Yield ProcedureRun::run(std::uint32_t transition, mommie::Value::List values) {
  mommie::Evaluator evaluator{code_->program(), code_->binding().constants};
  std::optional<SourceSpan> loop;
  for (std::uint32_t count = 0; count < transitions_max; ++count) {
    Emitted emitted = fire(evaluator, procedure().role, transition, values, variables_);
    values.clear();
    if (evaluator.take_undefined()) {
      return {.kind = Yield::Kind::Undefined, .where = evaluator.undefined_at()};
    }
    PARLEY_ASSERT(emitted.output != ado::nowhere && "every transition emits an output");
    if (emitted.output == ado::Procedure::refuse_output) return {.kind = Yield::Kind::Refuse};
    if (emitted.output == ado::Procedure::return_output) {
      ado::DecodedResult result{.index = procedure_};
      if (!emitted.values.empty()) result.value = std::move(emitted.values.front());
      return {.kind = Yield::Kind::Return, .bytes = code_->codec().encode_result(result)};
    }
    const std::uint32_t index = emitted.output - ado::Procedure::first_step_output;
    const ado::Step& step = procedure().steps[index];
    if (step.kind == ado::StepKind::LoopHead) loop = step.span;
    if (step.kind != ado::StepKind::LoopHead && step.kind != ado::StepKind::Join) {
      Yield yield = remote_step(index, std::move(emitted.values));
      yield.looped = loop.has_value();
      return yield;
    }
    transition = ado::Procedure::first_step_input + index;
  }
  return {.kind = Yield::Kind::StepLimit, .where = loop.value_or(procedure().signature.span)};
}

Yield ProcedureRun::remote_step(std::uint32_t index, mommie::Value::List values) const {
  const ado::Step& step = procedure().steps[index];
  const std::vector<InstanceId>& objects = code_->binding().objects[step.part];
  std::size_t position = 0;
  if (code_->dapp().parts[step.part].is_list) {
    position = static_cast<std::size_t>(values.front().number());
    values.erase(values.begin());
  }
  if (position >= objects.size()) return {.kind = Yield::Kind::Undefined, .where = step.span};
  Yield yield{.step = index, .object = objects[position]};
  if (step.kind != ado::StepKind::Pull && step.kind != ado::StepKind::Push) {
    values.insert(values.begin(), caller_);
    yield.bytes = code_->codec_of_part(step.part).encode_call({step.method, std::move(values)});
  }
  return yield;
}

void ProcedureRun::encode(Writer& out) const {
  out.varint(procedure_);
  out.bytes(caller_.bytes());
  for (std::size_t i = 0; i < variables_.size(); ++i) {
    mommie::encode(code_->program(), role().variables[i].type, variables_[i], out);
  }
}

}  // namespace parley::dapp
