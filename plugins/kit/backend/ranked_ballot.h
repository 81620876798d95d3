// SPDX-License-Identifier: Apache-2.0
//
// Logical time of backends whose members never change: a proposer has a rank among them.
#pragma once

#include <cstdint>
#include <optional>

#include "core/api/message.h"

namespace parley {

/// round * members + rank of the proposer, round from 1: unique per attempt, and
/// its owner can be read off it. 0 is before every ballot.
using Ballot = std::uint64_t;

/// Larger ones are malformed, so that arithmetic on ballots cannot overflow.
inline constexpr Ballot ballot_max = Ballot{1} << 62;
inline constexpr NumberForm as_ballot{.least = 1, .most = ballot_max};
inline constexpr NumberForm as_ballot_or_none{.most = ballot_max};

/// A vote is a message that begins with its ballot; 0 in place of it stands for none.
template <Message Vote>
struct VoteOrNoneForm {
  void write(Writer& out, const std::optional<Vote>& vote) const {
    vote ? write_message(out, *vote) : out.varint(0);
  }
  std::optional<Vote> read(Reader& in) const {
    Reader next = in;
    if (next.varint() != 0) return read_message<Vote>(in);
    in = next;
    return std::nullopt;
  }
};

/// The least ballot of `rank` above `floor`. May exceed the greatest one, never overflows.
constexpr Ballot next_ballot(Ballot floor, std::uint64_t rank, std::uint64_t members) {
  const Ballot candidate = (floor / members) * members + rank;
  const bool usable = candidate > floor && candidate >= members;
  return usable ? candidate : candidate + members;
}

}  // namespace parley
