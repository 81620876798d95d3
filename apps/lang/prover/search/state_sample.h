// SPDX-License-Identifier: Apache-2.0
//
// One concrete state of all members of a program, on which the lemma search evaluates its guesses.
// It comes from a run of the model checker or from a model of the solver. It has no timers and no
// verifiers, because no guess reads them.
#pragma once

#include <map>
#include <tuple>

#include "apps/lang/mommie/evaluate.h"

namespace parley::mommie::prover {

class StateSample final : public World {
 public:
  /// Whether it is an output, the role, the port and the member.
  using Port = std::tuple<bool, std::uint32_t, std::uint32_t, PrincipalId>;

  std::vector<Said> said(std::uint32_t record) const override { return statements[record]; }
  Value variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const override {
    return variables.at({role, index, who});
  }
  bool happened(const Expr& event, PrincipalId who, const Value::List& values) const override {
    const auto found = events.find({event.is_output, event.role, event.index, who});
    if (found == events.end()) return false;
    return values.empty() ? !found->second.list().empty()
                          : contains(found->second.list(), Value{values});
  }
  PrincipalSet faulty() const override { return faulty_members; }
  Value external(std::uint32_t /*role*/, std::uint32_t /*function*/,
                 const Value::List& /*arguments*/) override {
    PARLEY_ASSERT(false);  // No guess calls a function.
    return {};
  }
  std::uint64_t choose(std::uint64_t /*bound*/) override {
    PARLEY_ASSERT(false);  // CHOOSE stands only in bodies.
    return 0;
  }

  std::vector<Value> constants;
  PrincipalSet faulty_members;
  /// By role, variable and member.
  std::map<std::tuple<std::uint32_t, std::uint32_t, PrincipalId>, Value> variables;
  std::vector<std::vector<Said>> statements;  ///< By record.
  std::map<Port, Value> events;               ///< Sets of lists of arguments.
};

}  // namespace parley::mommie::prover
