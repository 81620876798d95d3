// SPDX-License-Identifier: Apache-2.0
//
// The earlier programs that a backend's program SUCCEEDS. Only the program that wrote a log can
// replay it, so a node recovers with that one and then carries the state over.
#pragma once

#include <functional>
#include <map>

#include "core/api/backend.h"

namespace parley {

struct ProgramLineage {
  struct EarlierRole {
    std::function<std::unique_ptr<Role>(const BackendSpec&)> create{};
    /// The present role's encoded variables, from the earlier role's and its own initial ones.
    std::function<Bytes(ByteView earlier, ByteView initial)> carry_variables{};
    std::map<std::uint16_t, std::uint16_t> indexes{};  ///< The present one for each UNTIL index.
  };
  struct Earlier {
    std::string digest;  ///< As ObjectEntry::program_digest.
    Bytes tag;           ///< Empty for the first program.
    EarlierRole replica{};
    EarlierRole client{};
  };
  Bytes tag;                       ///< Marks what the present program stores.
  std::vector<Earlier> earlier{};  ///< The latest first.
};

}  // namespace parley
