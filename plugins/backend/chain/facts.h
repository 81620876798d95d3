// SPDX-License-Identifier: Apache-2.0
//
// What a node of a chain keeps on disk beside its log and state.
#pragma once

#include <optional>

#include "core/api/membership.h"
#include "plugins/backend/chain/messages.h"

namespace parley::chain {

/// An epoch as the master decided it.
struct EpochFacts {
  Membership membership{};
  Time completed = 0;
  /// Those who were members in every epoch from the completed one on: each of
  /// them has everything that can have been committed.
  PrincipalSet eligible{};
  bool early = false;  ///< The head may have sent entries of this epoch before it synced them.
};

struct Facts {
  std::uint64_t life = 0;  ///< Of those that opened branches.
  EpochFacts epoch{};
};

Bytes encode_facts(const Facts& facts);
/// Total.
std::optional<Facts> decode_facts(ByteView bytes);

}  // namespace parley::chain
