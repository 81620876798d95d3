// SPDX-License-Identifier: Apache-2.0
//
// The switch for a backend's seeded bugs. A backend lists them in an enum, and guards each with
// mutated(). In a plugin the guard is a constant false. A mutant is a module for tests that is
// built with PARLEY_MUTATIONS and defines active_mutation.
#pragma once

#include <type_traits>

namespace parley {

#ifdef PARLEY_MUTATIONS
/// The enumerator of the one bug that this module contains.
extern const int active_mutation;

template <class Mutation>
requires std::is_enum_v<Mutation>
bool mutated(Mutation mutation) {
  return static_cast<int>(mutation) == active_mutation;
}
#else
template <class Mutation>
requires std::is_enum_v<Mutation>
constexpr bool mutated(Mutation /*mutation*/) {
  return false;
}
#endif

}  // namespace parley
