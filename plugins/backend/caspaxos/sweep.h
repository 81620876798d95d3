// SPDX-License-Identifier: Apache-2.0
//
// The state of one pass over the registers of several members, which takes one page at a time.
#pragma once

#include "plugins/backend/caspaxos/upkeep_messages.h"

namespace parley::caspaxos {

struct Sweep {
  enum class Purpose : std::uint8_t {
    ConfirmView,  ///< A probe that shows that a majority is in this era.
    AdmitChange,  ///< A probe that shows that the next members will have a quorum.
    CatchUp,
    Rewrite,  ///< Commits every register in this era.
    Read,     ///< One page for port_read_partitions.
    Recover,
  };
  Purpose purpose;
  std::optional<RequestId> request{};
  List list{};
  PrincipalSet next_members{};  ///< For AdmitChange.
  PrincipalSet asked{};
  std::map<PrincipalId, Listing> answers{};
  std::uint64_t age = 0;   ///< Of the page.
  bool is_listed = false;  ///< Enough members have answered, and the page waits for its chores.
  std::size_t unfinished = 0;
  std::vector<Partition> to_retry{};
  PartitionPage page{};
};

}  // namespace parley::caspaxos
