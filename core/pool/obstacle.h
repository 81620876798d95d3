// SPDX-License-Identifier: Apache-2.0
//
// What keeps a role from a firing that somebody says it had, for people.
#pragma once

#include <cstddef>
#include <cstdint>

namespace parley {

struct Obstacle {
  enum class Kind : std::uint8_t {
    NoEvent,    ///< The input or timeout has not come, or was taken.
    Unsaid,     ///< Nobody has said what the clause matched.
    Unvouched,  ///< Somebody has, but not all who are named.
    Unfit,      ///< The clauses' conditions do not hold for what they matched.
    Fired,      ///< The binding has fired before.
    Disabled,   ///< WHERE or UNLESS keeps it.
  };
  Kind kind{};
  std::size_t clause = 0;
};

}  // namespace parley
