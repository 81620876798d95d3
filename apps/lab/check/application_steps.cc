// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/application_steps.h"

#include "apps/lab/check/value_text.h"
#include "apps/lang/ado/model/model.h"

namespace parley::mommie::check {
namespace {

const Value& model_variable(const MemberStates& states, std::uint32_t state,
                            std::uint32_t variable) {
  return states.value(0, state, states.columns.roles.front().variables + variable);
}

std::string remark_text(const Instance& instance, std::uint32_t output, const Value::List& values) {
  const std::vector<Slot>& slots = instance.program->roles.front().outputs[output].parameters;
  std::string_view rest = instance.application->remarks[output].text;
  std::string text;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const std::size_t gap = rest.find("{}");
    text += rest.substr(0, gap);
    text += value_text(*instance.program, *instance.test, slots[i].type, values[i]);
    rest.remove_prefix(gap + 2);
  }
  return text.append(rest);
}

void tell_object_changes(const Instance& instance, const MemberStates& states, std::uint32_t before,
                         std::uint32_t after, StoryStep& step) {
  const Program& program = *instance.program;
  for (const ado::Model::Named& object : instance.application->objects) {
    const Type& type = program.roles.front().variables[object.variable].type;
    const std::vector<Slot>& fields = program.records[type.index].fields;
    const Value::List& old = model_variable(states, before, object.variable).list();
    const Value::List& now = model_variable(states, after, object.variable).list();
    for (std::size_t i = 0; i < fields.size(); ++i) {
      if (old[i] == now[i]) continue;
      std::string& text = step.changes.emplace_back(object.name);
      text.append(".").append(fields[i].name).append(": ");
      text.append(value_text(program, *instance.test, fields[i].type, old[i])).append(" -> ");
      text.append(value_text(program, *instance.test, fields[i].type, now[i]));
    }
  }
}

}  // namespace

StoryStep tell_application_step(const Instance& instance, const MemberStates& states,
                                std::uint32_t before, const Act& act, const Outcome& outcome) {
  using Kind = ado::Model::Remark::Kind;
  const ado::Model::Action& action = instance.application->actions[act.transition];
  StoryStep step{.member = action.member,
                 .title = action.title,
                 .span = action.span,
                 .undefined = outcome.undefined,
                 .undefined_at = outcome.undefined_at};
  for (const auto& [output, values] : outcome.outputs) {
    std::string text = remark_text(instance, output, values);
    const Kind kind = instance.application->remarks[output].kind;
    if (kind == Kind::Title) step.title = text;
    if (kind == Kind::Call) step.calls.push_back(text);
    // After an undefined expression, the evaluator goes on with values that mean nothing.
    if (outcome.undefined) continue;
    if (kind == Kind::Result) step.result = text;
    if (kind == Kind::Return) step.outputs.push_back(std::move(text));
  }
  if (!outcome.undefined) tell_object_changes(instance, states, before, outcome.state, step);
  return step;
}

/// The one member has no acts but its transitions.
bool is_dependable(const Instance& instance, const MemberStates& states, std::uint32_t before,
                   const Step& step) {
  const ado::Model& model = *instance.application;
  return !step.undefined && model.actions[step.act].is_dependable &&
         model_variable(states, before, model.failures_variable) ==
             model_variable(states, step.state, model.failures_variable);
}

std::string endless_clients_text(const Instance& instance, const MemberStates& states,
                                 std::uint32_t state) {
  const ado::Model& model = *instance.application;
  std::string text = "ENDS does not hold: from the last state on";
  for (const ado::Model::Named& client : model.clients) {
    const auto at =
        static_cast<std::size_t>(model_variable(states, state, client.variable).number());
    if (model.positions[at].text.empty()) continue;
    text.append(", ").append(client.name).append(" repeats line ");
    text += std::to_string(model.positions[at].span.begin.line);
  }
  return text + " for ever";
}

}  // namespace parley::mommie::check
