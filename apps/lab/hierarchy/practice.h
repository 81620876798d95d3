// SPDX-License-Identifier: Apache-2.0
//
// The application side of the protocols in apps/examples/*/*.pf, as far as simulations need one:
// what components tell them of their own accord, how they answer, and the assertions of the
// Properties Framework that must hold of what they are told.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "apps/lab/hierarchy/chronicle.h"
#include "apps/lab/hierarchy/standing.h"

namespace parley {

/// What a claim remembers between two calls.
using ClaimMemory = std::map<std::pair<std::uint64_t, std::uint64_t>, IntegerSet>;

/// A call that is checked.
struct Moment {
  const Chronicle& past;  ///< All that was said before.
  const HierarchyStanding& standing;
  const PortCall& said;
  ClaimMemory& memory;
};

struct Claim {
  const char* name;        ///< As Violation::invariant.
  std::string_view about;  ///< The upcall that it is checked at.
  /// What is wrong; empty: it holds.
  std::string (*fault)(const Moment& now);
};

/// An input that comes by itself, again and again, each time with the next number.
struct Habit {
  enum class Reach : std::uint8_t { Everybody, Some, One };
  std::string_view callback;
  Reach reach = Reach::Everybody;
  std::uint32_t after = 0;  ///< Periods since the number came up; and it takes as many more.
};

/// An input that follows from an upcall, with its number.
struct Reaction {
  std::string_view upcall;
  std::string_view callback;
  bool elsewhere = false;  ///< At the address that is the upcall's second argument.
  /// What a state follows from: that of somebody else is taken over, which may be a later one.
  std::string_view state{};
};

/// What each component must hear of sooner or later, once nothing is hurt any more.
enum class AwaitedCalls : std::uint8_t {
  EachNumber,  ///< One of the upcalls for each number that came by itself.
  Counting,    ///< Upcalls with ever greater numbers.
  Any,         ///< An upcall.
};

struct Practice {
  std::string_view protocol;
  std::span<const Habit> habits{};
  std::span<const Reaction> reactions{};
  std::span<const Claim> claims{};
  AwaitedCalls outcome = AwaitedCalls::EachNumber;
  std::span<const std::string_view> upcalls{};  ///< That the outcome is about.
  /// Of whatever somebody had by this method and is still there to tell of, too; empty: of none.
  std::string_view survives{};
  /// An upcall that a component waits for before it hears of anything else.
  std::string_view begins{};
};

/// Null: nobody wrote one for a protocol of that name with these methods.
const Practice* practice_of(const Protocol& protocol);

}  // namespace parley
