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

/// Where a run of entries begins that follows a gap in a damaged log.
struct RunStart {
  Index first = 1;
  Ballot ballot = 0;            ///< Of that entry; 0 if the run only marks the end of the log.
  bool follows_commit = false;  ///< The entry before it is known to be committed.

  static void fields(auto& message, auto&& field) {
    field(message.first, NumberForm{.least = 1, .most = entry_index_max});
    field(message.ballot, as_ballot_or_none);
    field(message.follows_commit, as_flag);
  }
  friend bool operator==(const RunStart&, const RunStart&) = default;
};

inline constexpr std::size_t runs_asked_max = 4'096;

struct RunStartsForm {
  void write(Writer& out, const std::vector<RunStart>& runs) const {
    out.varint(runs.size());
    for (const RunStart& run : runs) write_message(out, run);
  }
  std::vector<RunStart> read(Reader& in) const {
    std::vector<RunStart> runs;
    for (std::uint64_t left = NumberForm{.most = runs_asked_max}.read(in); left > 0 && in.ok();
         --left) {
      runs.push_back(read_message<RunStart>(in));
    }
    return runs;
  }
};

/// Asks for a log that leads to one of these runs (repair.cc).
struct AskRepair {
  static constexpr StatementType type{20};
  std::vector<RunStart> runs{};
  std::uint64_t offer = 0;   ///< The fingerprint of the offer that the issuer is receiving.
  std::uint64_t offset = 0;  ///< How much of it has arrived.

  static void fields(auto& message, auto&& field) {
    field(message.runs, RunStartsForm{});
    field(message.offer, as_number);
    field(message.offset, as_number);
  }
};

struct RepairPart {
  static constexpr StatementType type{21};
  std::uint64_t offer = 0;
  std::uint64_t offset = 0;
  bool last = false;
  SharedBytes bytes{};

  static void fields(auto& message, auto&& field) {
    field(message.offer, as_number);
    field(message.offset, as_number);
    field(message.last, as_flag);
    field(message.bytes, BytesForm{ImageParts::part_size});
  }
};

}  // namespace parley::multi_paxos
