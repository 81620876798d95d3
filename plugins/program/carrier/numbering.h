// SPDX-License-Identifier: Apache-2.0
//
// The hierarchy knows a message only by its number. A number consists of the sender and the
// sender's sequence number, which starts at 1 and has no gaps. Every set that a member reports is
// a prefix of each sender's messages, so a set has at most one range per sender.
#pragma once

#include <cstdint>

#include "core/api/integer_set.h"
#include "core/base/ids.h"

namespace parley::carrier {

inline constexpr unsigned sequence_bits = 46;
inline constexpr std::uint64_t sequence_max = (std::uint64_t{1} << sequence_bits) - 1;

constexpr std::uint64_t message_number(PrincipalId sender, std::uint64_t sequence) {
  return (std::uint64_t{sender.value} << sequence_bits) | sequence;
}
constexpr PrincipalId sender_of(std::uint64_t number) {
  return PrincipalId{static_cast<std::uint32_t>(number >> sequence_bits)};
}
constexpr std::uint64_t sequence_of(std::uint64_t number) {
  return number & sequence_max;
}

/// Consecutive messages of one sender. It is empty if `last` is less than `first`.
struct Run {
  PrincipalId sender{};
  std::uint64_t first = 1;
  std::uint64_t last = 0;

  IntegerSet::Range range() const {
    return {message_number(sender, first), message_number(sender, last)};
  }
};

/// Calls `visit(Run)` for each range of the set. It skips ranges that span several senders, which
/// no correct node produces.
template <class Visit>
void for_each_run(const IntegerSet& numbers, Visit&& visit) {
  for (const IntegerSet::Range& range : numbers.ranges()) {
    const PrincipalId sender = sender_of(range.first);
    if (sender != sender_of(range.last) || sequence_of(range.first) == 0) continue;
    visit(Run{sender, sequence_of(range.first), sequence_of(range.last)});
  }
}

/// Batches are numbered consecutively within a generation of the hierarchy, and each generation
/// has its own block of numbers. A position is the number of the last batch that a state includes.
inline constexpr unsigned batch_bits = 36;

constexpr std::uint64_t initial_position(std::uint64_t generation) {
  return (generation - 1) << batch_bits;
}
constexpr std::uint64_t generation_of(std::uint64_t position) {
  return (position >> batch_bits) + 1;
}
constexpr bool in_same_generation(std::uint64_t position, std::uint64_t other) {
  return position >> batch_bits == other >> batch_bits;
}

}  // namespace parley::carrier
