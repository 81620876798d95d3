// SPDX-License-Identifier: Apache-2.0
//
// How many members of single_paxos elect and commit.
#pragma once

#include <cstddef>

#include "core/api/membership.h"
#include "plugins/backend/single_paxos/mutation.h"
#include "plugins/kit/backend/ranked_ballot.h"

namespace parley::single_paxos {

/// How many members make a pull and how many make a push: any two such sets
/// intersect, which is all that agreement rests on.
inline std::size_t quorum(std::size_t members) {
  return majority(members) - (mutated(Mutation::SmallerQuorum) ? 1 : 0);
}

}  // namespace parley::single_paxos
