// SPDX-License-Identifier: Apache-2.0
//
// Compares the program of a backend with one that it SUCCEEDS, and translates the state of a role
// from the earlier program to the present one (docs/protocols/mommie-objects.md).
#pragma once

#include <map>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

struct Succession {
  const Program& earlier;
  const Program& present;

  /// Why the present program cannot take over the earlier one's state; empty if it can.
  std::string obstacle() const;

  // Precondition of both: there is no obstacle.
  /// A durable variable keeps its `stored` value by name. All others get their `initial` one.
  Bytes carry_variables(bool is_client, ByteView stored, ByteView initial) const;
  /// For each index that the earlier role looks up, one of the present role with the same form.
  std::map<std::uint16_t, std::uint16_t> equal_indexes(bool is_client) const;
};

}  // namespace parley::mommie
