// SPDX-License-Identifier: Apache-2.0
//
// How a role tells its engine about an expression that had no value, such as a division by zero.
// The Pool and the Actions that the engine passes to a role also implement UndefinedListener. It is
// a separate interface so that theirs stay unchanged, and it is looked up only after a fault.
#pragma once

#include <cstdint>

#include "core/api/note.h"

namespace parley {

/// Where an expression had no value.
struct UndefinedExpression {
  std::uint16_t transition = 0;  ///< Its index in the role.
  std::uint32_t line = 0;        ///< In the source. 0 if unknown, as in a compiled role.
  std::uint32_t column = 0;
};

/// Receives the reports of a role. It is const because conditions see a const Pool.
class UndefinedListener {
 public:
  virtual ~UndefinedListener() = default;
  /// Records the fault. It must not influence the state of the role or the engine.
  virtual void on_undefined(const UndefinedExpression& where) const = 0;
};

/// Reports the fault to the given Pool or Actions, if it listens.
template <class PoolOrActions>
void report_undefined(const PoolOrActions& engine, const UndefinedExpression& where) {
  if (const auto* listener = dynamic_cast<const UndefinedListener*>(&engine)) {
    listener->on_undefined(where);
  }
}

/// How often a condition is evaluated is not part of a program's behaviour, and older traces and
/// plugins lack this note. Comparisons of two runs therefore ignore it.
inline constexpr NoteDeclaration undefined_condition_note{
    "program_undefined_condition",
    "An expression in a transition's condition was undefined, and the least value of its type was "
    "used.",
    "transition"};

}  // namespace parley
