// SPDX-License-Identifier: Apache-2.0
//
// What all formulas about one program share: its constants, the parts of a principal's state, and
// the symbols and axioms that the translation has introduced. Statements, events and running timers
// are sets in the state of the principal that they belong to.
#pragma once

#include "apps/lang/prover/prover.h"
#include "apps/lang/prover/quorums.h"
#include "apps/lang/prover/sums.h"

namespace parley::mommie::prover {

/// Addressed: pairs of a verifier and a record. Like inputs and outputs, they are part of the state
/// only if a property reads them.
enum class CellKind : std::uint8_t { Variable, Timer, Input, Output, Published, Addressed };

struct CellId {
  CellKind kind = CellKind::Variable;
  std::uint32_t index = 0;
  std::uint32_t role = nowhere;
  friend auto operator<=>(const CellId&, const CellId&) = default;
};

struct Cell {
  std::string name;
  Type type;
};

/// The value of each cell at the principal Encoding::self.
using State = std::map<CellId, Symbolic>;

struct Encoding {
  Encoding(Program source, UniverseSize size);
  Encoding(const Encoding&) = delete;
  Encoding& operator=(const Encoding&) = delete;

  Symbolic read(const State& state, const CellId& cell, const Term& who) const;
  Term is_byzantine(const Term& who) const { return has_member(byzantine, scalar(who)); }
  Term plays(std::uint32_t role, const Term& who) const {
    return has_member(members[role], scalar(who));
  }

  Program program;  ///< With further records, for the members of the cells.
  bool has_byzantine;
  bool is_model = is_generated_model(program);
  std::set<SourceSpan> risks;  ///< See mommie/overflow.h.
  Term self = variable("Principal");
  Term me = variable("Principal");  ///< The principal that takes a step.
  Universe universe;
  Counting counting{universe, me};
  Quorums quorums{universe, counting};
  Sums sums{counting, me};

  std::vector<Symbolic> constants{};
  Symbolic faulty{};
  Symbolic byzantine{};  ///< The other faulty members follow the program until they stop.
  std::vector<Symbolic> members{};  ///< By role. translate_steps() sets them.
  std::map<CellId, Cell> cells{};
  State before{};  ///< An arbitrary state.

  std::map<SourceSpan, std::string> refusals{};  ///< The constructs that cannot be translated.
  std::set<SourceSpan> counters{};               ///< The operations assumed not to overflow.
  std::size_t work = 0;
};

}  // namespace parley::mommie::prover
