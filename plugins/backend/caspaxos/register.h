// SPDX-License-Identifier: Apache-2.0
//
// What one member holds for one partition.
#pragma once

#include <map>

#include "plugins/backend/caspaxos/messages.h"

namespace parley::caspaxos {

enum class Origin : std::uint8_t { Voted, CommittedCopy, Copy };
struct Register {
  Ballot promised = 0;
  std::optional<Vote> accepted{};
  Origin origin = Origin::Voted;  ///< Of `accepted`.
  // What follows is forgotten in a crash.
  Ballot seen = 0;            ///< The latest promise that a refusal told of.
  Ballot committed = 0;       ///< The latest ballot whose value is known to be committed.
  std::uint64_t decided = 0;  ///< Position of this life's last Decide; 0: none yet.
  /// Who promised `promised` to this member, where the next pull need not ask:
  /// they elect it, `accepted` is the base and committed, nothing is invoked yet.
  PrincipalSet holders{};
  bool announced = false;       ///< That election was noted.
  std::uint64_t review_ms = 0;  ///< Of its entry in the ReviewQueue; 0: none.
  std::uint64_t used_ms = 0;
  std::optional<std::uint64_t> vacant_from_ms{};  ///< Of `accepted`, once it was reviewed.
};
using Registers = std::map<Partition, Register, std::less<>>;
using Entry = Registers::value_type;

}  // namespace parley::caspaxos
