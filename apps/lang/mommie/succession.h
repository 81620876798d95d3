// SPDX-License-Identifier: Apache-2.0
//
// Compares a program with an earlier one whose state it takes over, and translates a node's state
// from the earlier program to the present one (docs/protocols/mommie-objects.md).
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

struct Succession {
  /// The numbers of each role that a node plays, in the earlier and in the present program.
  using Roles = std::vector<std::pair<std::uint32_t, std::uint32_t>>;

  const Program& earlier;
  const Program& present;

  /// Why the present backend cannot take over the earlier one's state; empty if it can.
  std::string obstacle() const;
  /// The same for a [[program]], which may also drop its last records, enumerations and outputs.
  std::string obstacle_of_program() const;
  /// The durable variables and the records that the present [[program]] lacks.
  std::vector<std::string> dropped() const;

  // Precondition of the following: there is no obstacle.

  Roles roles_of_backend(bool is_client) const;
  /// A durable variable keeps its `stored` value by name. All others get their `initial` one.
  Bytes carry_variables(const Roles& roles, ByteView stored, ByteView initial) const;
  /// For each index that the earlier roles look up, one of the present roles with the same form.
  std::map<std::uint16_t, std::uint16_t> equal_indexes(const Roles& roles) const;
};

}  // namespace parley::mommie
