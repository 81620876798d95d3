// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/ado/model/model_inline.h"

namespace parley::ado::model {

Applied inline_method(Code& code, const mommie::Role& role, std::uint32_t method, const Expr& state,
                      const Exprs& arguments) {
  const Records& records = code.records();
  Exprs variables;
  for (std::size_t i = 0; i < role.variables.size(); ++i) {
    const mommie::Variable& shared = role.variables[i];
    variables.push_back(code.let({shared.name, shared.type}, records.field(state, i)));
  }
  Exprs result;
  for (const mommie::Slot& returned : role.outputs[method].parameters) {
    result.push_back(code.let(returned, records.least(returned.type)));
  }
  code.include(role, method, arguments, variables, [&](std::uint32_t, const Exprs& values) {
    if (!values.empty()) code.assign(result.front(), values.front());
  });
  return {records.make(state.type, std::move(variables)), std::move(result)};
}

void inline_run(Code& code, const mommie::Role& role, const Flow& flow, std::uint32_t transition,
                const Exprs& values, const Exprs& variables, const Code::OnOutput& on_stop) {
  const Flow::Run plan = flow.run_from(transition);
  const Expr next = code.let("next", integer(0));
  std::map<std::uint32_t, Exprs> requests;
  for (const std::uint32_t output : plan.stops) {
    Exprs& request = requests[output];
    for (const mommie::Slot& slot : role.outputs[output].parameters) {
      request.push_back(code.let(slot, code.records().least(slot.type)));
    }
  }
  const Code::OnOutput on_output = [&](std::uint32_t output, const Exprs& sent) {
    code.assign(next, integer(output));
    for (std::size_t i = 0; i < sent.size(); ++i) code.assign(requests.at(output)[i], sent[i]);
  };
  code.include(role, transition, values, variables, on_output);
  for (const std::uint32_t step : plan.passed) {
    code.when(equal(next, integer(Procedure::first_step_output + step)), [&] {
      code.include(role, Procedure::first_step_input + step, {}, variables, on_output);
    });
  }
  for (const auto& entry : requests) {
    const auto stop = [&] { on_stop(entry.first, entry.second); };
    requests.size() == 1 ? stop() : code.when(equal(next, integer(entry.first)), stop);
  }
}

Expr initial_state(const Records& records, const Module& module, const ObjectType& type) {
  Exprs fields;
  for (const mommie::Variable& shared : module.program.roles[type.role].variables) {
    fields.push_back(shared.first);
  }
  Expr state = records.make({TypeKind::Record, type.state_record}, std::move(fields));
  state.span = type.span;
  return state;
}

}  // namespace parley::ado::model
