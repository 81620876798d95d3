// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/bounds_text.h"

#include "apps/lab/check/value_text.h"
#include "apps/lang/mommie/front/analyze.h"

namespace parley::mommie::check {

std::vector<std::string> bounds_text(const Instance& instance) {
  const Program& program = *instance.program;
  const Test& test = *instance.test;
  std::vector<std::string> bounds;
  Evaluator evaluator{program, instance.constants};
  const auto at_most = [&](const std::string& what, std::int64_t count) {
    bounds.push_back(what + " <= " + std::to_string(count));
  };
  for (const Test::Given& given : test.constants) {
    const Constant& constant = program.constants[given.constant];
    bounds.push_back(constant.name + " = " +
                     value_text(program, test, constant.type, instance.constants[given.constant]));
  }
  for (const Test::Domain& domain : test.domains) {
    const Type set{.kind = TypeKind::Set, .arguments = {domain.type}};
    bounds.push_back(type_text(program, domain.type) + " = " +
                     value_text(program, test, set, evaluator.evaluate_alone(domain.values)));
  }
  for (std::uint32_t number = 0; number < program.roles.size(); ++number) {
    const Role& role = program.roles[number];
    for (std::uint32_t i = 0; i < role.inputs.size(); ++i) {
      at_most("INPUT " + role.inputs[i].name, instance.inputs[number][i]);
    }
    for (std::uint32_t i = 0; i < role.timers.size(); ++i) {
      at_most("TIMEOUT " + role.timers[i], instance.timeouts[number][i]);
    }
  }
  at_most("CRASH", instance.crashes);
  if (test.stops) at_most("STOP", evaluator.evaluate_alone(*test.stops).number());
  if (test.byzantine) at_most("BYZANTINE", evaluator.evaluate_alone(*test.byzantine).number());
  if (!test.bounds.empty()) bounds.push_back("BOUND");
  return bounds;
}

}  // namespace parley::mommie::check
