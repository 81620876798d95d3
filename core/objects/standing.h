// SPDX-License-Identifier: Apache-2.0
//
// Where one node stands in the history of an object, for people: learnt from the
// notes by which every backend speaks of itself (core/api/refinement.h), and from
// refused pulls. What no note says stays unknown, and nothing may rest on it.
// Backends that keep partitions apart have no one history, and say nothing here.
#pragma once

#include <cstdint>
#include <optional>

#include "core/api/note.h"
#include "core/api/object.h"
#include "core/base/ids.h"

namespace parley {

struct Standing {
  std::uint64_t time = 0;              ///< The latest that this node took part in.
  std::optional<PrincipalId> owner{};  ///< Of the latest time, where this node knows.
  Position log{};                      ///< Where its log ends.
  Position committed{};                ///< Up to where it said that all is committed.

  void on_note(PrincipalId self, const Note& note);
  /// A pull was refused in favour of that member, or it served a call of this node.
  void on_owner(PrincipalId who) { owner = who; }

 private:
  void enter(std::uint64_t later);
  void follow(std::uint64_t later, Position end);

  std::optional<PrincipalId> candidate_{};  ///< To whom the latest time was promised.
};

}  // namespace parley
