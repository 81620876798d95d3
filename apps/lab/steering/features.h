// SPDX-License-Identifier: Apache-2.0
//
// Tells the search which states are new. Nearly all states differ in some value, so a state is
// reduced to a few features that ignore values and names. A feature combines a situation, which is
// a split vote, a new leader or a lie that was believed, with the way in which the correct nodes
// disagree about a variable that an invariant reads.
#pragma once

#include <set>
#include <vector>

#include "apps/lab/steering/execution.h"

namespace parley::steering {

class Features {
 public:
  /// `context` outlives it.
  explicit Features(const Context& context);

  /// A fingerprint of each feature of the execution's current state.
  std::vector<std::uint64_t> of(const Execution& execution) const;

 private:
  struct Variable {
    std::vector<std::pair<NodeId, std::size_t>> places{};  ///< Its position at each correct node.
    bool is_map = false;
  };
  /// Two votes of the type conflict if they agree in `subject`, or it is `nowhere`, and differ in
  /// `choice`. Both are fields.
  struct Ballot {
    StatementType type;
    std::uint32_t subject;
    std::uint32_t choice;
  };
  struct Vote {
    const Statement* statement;
    PrincipalSet issuers;
  };

  void add_variables();
  void add_ballots(StatementType type);
  std::uint64_t disagreement(const Variable& variable, const ProgramState& state) const;
  std::uint64_t outputs(const ProgramState& state) const;
  std::vector<std::vector<Vote>> votes_in(const Execution& execution) const;  ///< By type.
  std::vector<std::uint64_t> leaders(const Execution& execution) const;
  std::uint64_t split(const Ballot& ballot, const std::vector<Vote>& votes) const;
  /// 0 to 3, for none, up to a third, up to two thirds, and more of the correct nodes.
  std::uint64_t thirds(std::size_t nodes) const;

  const Context& context_;
  ProgramState initial_;
  std::vector<Variable> variables_;
  std::vector<Ballot> ballots_;
};

}  // namespace parley::steering
