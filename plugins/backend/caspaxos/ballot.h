// SPDX-License-Identifier: Apache-2.0
//
// How many members of caspaxos elect and commit, and to which members a ballot belongs.
#pragma once

#include <cstddef>

#include "core/api/membership.h"
#include "plugins/backend/caspaxos/mutation.h"
#include "plugins/kit/backend/ranked_ballot.h"

namespace parley::caspaxos {

/// Counts the membership changes. The high bits of a ballot are the era whose members vote on it.
using Era = std::uint64_t;
inline constexpr unsigned era_shift = 46;
inline constexpr Era era_max = (ballot_max >> era_shift) - 1;

constexpr Era era_of(Ballot ballot) {
  return ballot >> era_shift;
}

/// How many members make a pull and how many make a push: any two such sets
/// intersect, which is all that agreement rests on.
inline std::size_t quorum(std::size_t members) {
  return majority(members) - (mutated(Mutation::SmallerQuorum) ? 1 : 0);
}

}  // namespace parley::caspaxos
