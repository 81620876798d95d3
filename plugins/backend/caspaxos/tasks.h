// SPDX-License-Identifier: Apache-2.0
//
// The state of the work that a member of caspaxos does besides its callers' methods. None of it is
// persisted: after a restart, the work begins again when it is needed.
#pragma once

#include "plugins/backend/caspaxos/upkeep_messages.h"

namespace parley::caspaxos {

/// Runs while there is a Sweep or a Change. Their ages count how often it has fired.
inline constexpr TimerId timer_tasks{0x7000'0001};
/// Marks the requests of chores. No request from outside has both bits.
inline constexpr std::uint64_t chore_request_bits = std::uint64_t{3} << 62;
/// Beyond this many, chores that can be left out or put off are not begun.
inline constexpr std::size_t chores_max = 1'024;

/// A round on one register of which the member itself is the caller.
struct Chore {
  enum class Kind : std::uint8_t {
    Rewrite,  ///< The paper's identity transition: commits the register's value again.
    Prepare,  ///< Runs phase 1 for a call that is expected.
    Expire,
    ProposeView,
  };
  Kind kind;
  Partition partition;
  std::uint64_t sweep = 0;  ///< The List::id of the page that waits for it; 0: none.
  PortId awaited = port_pull;
  Branch branch = 0;
  std::optional<SharedBytes> value{};  ///< What it rewrites.
};

/// A pass over the registers of several members, one page at a time.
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
  PrincipalSet asked{};
  std::map<PrincipalId, Listing> answers{};
  std::uint64_t age = 0;   ///< Of the page.
  bool is_listed = false;  ///< Enough members have answered, and the page waits for its chores.
  std::size_t unfinished = 0;
  std::vector<Partition> to_retry{};
  PartitionPage page{};
};

struct Change {
  enum class Stage : std::uint8_t { Rewriting, Probing, Ready, Proposing, Committed };
  RequestId request;
  View next;
  Stage stage = Stage::Rewriting;
  std::uint64_t age = 0;
};

struct Recovery {
  RequestId request;
  RecoveryRequest loss;
  PrincipalSet hinted{};  ///< Whom peers take for the members.
  /// The episodes of the peers that were recovering during the last probe.
  std::map<PrincipalId, std::uint64_t> others{};
  /// By peer, the answers to ping_earlier_release during the present probe.
  std::map<PrincipalId, std::uint64_t> pings{};
};

struct Removal {
  Remove agreed;  ///< The tombstones that all members so far have reported.
  PrincipalSet awaited;
  std::uint64_t began_ms;
};

}  // namespace parley::caspaxos
