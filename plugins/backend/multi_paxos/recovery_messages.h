// SPDX-License-Identifier: Apache-2.0
//
// The messages by which a member that lost data restores its promise (recovery.cc).
#pragma once

#include "core/api/recovery.h"
#include "plugins/backend/multi_paxos/messages.h"

namespace parley::multi_paxos {

/// "I may have lost data. What could I have taken part in?"
struct AskRecovery {
  static constexpr StatementType type{11};
  std::uint64_t episode = 1;  ///< Of the RecoveryRequest.
  std::uint64_t round = 1;
  bool restored = false;  ///< The issuer has its promise back, and only its log is behind.

  static void fields(auto& message, auto&& field) {
    field(message.episode, as_count_from_1);
    field(message.round, as_count_from_1);
    field(message.restored, as_flag);
  }
};

struct RecoveryAnswer {
  static constexpr StatementType type{12};
  std::uint64_t episode = 1;
  std::uint64_t round = 1;
  Ballot promised = 0;
  Position last{};   ///< The end of the issuer's log, as far as commits may have counted it.
  Position floor{};  ///< The issuer votes for no log that ends before this.
  /// The issuer leads in `promised`, and has committed up to here since it was first asked,
  /// without the asker. Time 0: it has not.
  Position committed_since{};
  /// The issuer's own episode, if it has lost more than its last append and has not caught up.
  std::uint64_t lost_episode = 0;
  bool abstains = false;     ///< The issuer has no promise and no floor yet.
  PrincipalSet members{};    ///< Of every configuration that the issuer takes to be in force.
  std::uint64_t quorum = 1;  ///< The smallest commit quorum of these configurations.

  static void fields(auto& message, auto&& field) {
    field(message.episode, as_count_from_1);
    field(message.round, as_count_from_1);
    field(message.promised, as_ballot_or_none);
    field(message.last, PositionForm{ballots});
    field(message.floor, PositionForm{ballots});
    field(message.committed_since, PositionForm{ballots});
    field(message.lost_episode, as_number);
    field(message.abstains, as_flag);
    field(message.members, as_principals);
    field(message.quorum, as_count_from_1);
  }
};

}  // namespace parley::multi_paxos
