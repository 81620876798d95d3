// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/dapp/transition.h"

#include <utility>

#include "apps/lang/mommie/execute.h"

namespace parley::dapp {
namespace {

/// The transitions of an .ado source have no effect other than one output.
class OutputCollector final : public mommie::Deeds {
 public:
  void output(std::uint32_t output, mommie::Value::List values) override {
    emitted = {output, std::move(values)};
  }
  void publish(const mommie::Statement&, PrincipalSet, PrincipalSet, mommie::Value) override {}
  void start(std::uint32_t, const std::optional<mommie::Value>&, Duration, Duration) override {}
  void stop(std::uint32_t, const std::optional<mommie::Value>&) override {}
  void forget(const mommie::Statement&, PrincipalSet, mommie::Value::List) override {}

  Emitted emitted;
};

}  // namespace

Emitted fire(mommie::Evaluator& evaluator, std::uint32_t role, std::uint32_t transition,
             const mommie::Value::List& input, std::vector<mommie::Value>& variables) {
  const mommie::Transition& fired = evaluator.program().roles[role].transitions[transition];
  evaluator.become(PrincipalId{}, &variables);
  evaluator.enter(fired.frame);
  for (std::size_t i = 0; i < input.size(); ++i) evaluator.slot(fired.parameters[i]) = input[i];
  OutputCollector collector;
  mommie::execute(fired.body, role, evaluator, variables, collector);
  return std::move(collector.emitted);
}

std::vector<mommie::Value> initial_variables(mommie::Evaluator& evaluator, std::uint32_t role) {
  const std::vector<mommie::Variable>& declared = evaluator.program().roles[role].variables;
  std::vector<mommie::Value> values;
  values.reserve(declared.size());
  for (const mommie::Variable& variable : declared) {
    values.push_back(evaluator.fitted(variable.type, evaluator.evaluate_alone(variable.first)));
  }
  return values;
}

}  // namespace parley::dapp
