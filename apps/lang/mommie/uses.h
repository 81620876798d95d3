// SPDX-License-Identifier: Apache-2.0
//
// What the value of an expression depends on, besides constants and ME.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

struct Uses {
  std::set<std::uint32_t> slots{};  ///< Those bound outside of the expression.
  std::uint64_t variables = 0;      ///< Bits, as variable_bit.
  std::set<std::uint32_t> known{};  ///< Pattern::number of each KNOWN.

  /// Nothing that a node does or hears changes it, the slots being as they are.
  bool fixed() const { return variables == 0 && known.empty(); }
  Uses& operator|=(const Uses& other);
};

/// Looks through the definitions of one role. Precondition: these are analyzed; the program
/// stays in place.
class UsesOf {
 public:
  UsesOf(const Program& program, std::uint32_t role);

  Uses operator()(const Expr& expression) const;
  /// Of everything that the pattern says; its own slots are no part of it.
  Uses operator()(const Pattern& pattern) const;

 private:
  void add(const Expr& expression, Uses& uses, std::set<std::uint32_t>& bound) const;

  std::vector<Uses> definitions_;
};

/// Whether the value is over the pattern's own match alone, and the same for all that the
/// pattern merges.
bool is_own(const Uses& uses, const Pattern& pattern);

/// The operand of an equality that is over the pattern's own match, where the other one does
/// not look at that match: by it, matches can be looked up.
std::optional<std::size_t> own_operand(const Expr& condition, const Pattern& pattern,
                                       const UsesOf& uses_of);

}  // namespace parley::mommie
