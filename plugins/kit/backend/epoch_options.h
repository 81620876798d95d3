// SPDX-License-Identifier: Apache-2.0
//
// The keys, limits, timers and notes that all backends on EpochBackend (epoch_backend.h) have.
// Each plugin declares the keys and the notes under its own name.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/api/backend.h"
#include "core/api/plugin.h"
#include "core/api/roster.h"
#include "core/api/settings_advice.h"
#include "plugins/kit/backend/log_message.h"

namespace parley::mastered {

inline constexpr TimerId timer_heartbeat{1};  ///< Runs on the leader.
inline constexpr TimerId timer_watch{2};      ///< Runs on every other node.
inline constexpr TimerId timer_calls{3};
inline constexpr TimerId timer_reads{4};
inline constexpr TimerId timer_recovery{5};

/// Bytes in flight to one node, beyond which it is sent no more entries.
inline constexpr std::uint64_t window_bytes = std::uint64_t{1} << 20;
/// Entries of one message, unless a single one is larger. A slow link delivers nothing else
/// while it carries a message, so it must be small compared with `suspect_after`.
inline constexpr std::size_t message_bytes_max = std::size_t{128} << 10;
/// A joiner may become a member once it lacks no more than this of what is committed.
inline constexpr std::uint64_t join_lag_bytes_max = std::uint64_t{256} << 10;
/// Entries that are not committed, beyond which pushes are refused.
inline constexpr std::uint64_t uncommitted_bytes_max = std::uint64_t{64} << 20;
/// An epoch this far in its versions is followed by one of the same members.
inline constexpr std::uint32_t version_max = 0xF000'0000;
/// Heartbeats after which the leader asks the master whether another client proposed an epoch.
inline constexpr std::uint32_t beats_per_look = 64;
/// A node that has not answered in this epoch must first learn of it, and a joiner may be behind a
/// slow link. Both get this many times the usual timeout.
inline constexpr std::uint32_t newcomer_patience = 3;

struct EpochOptions {
  InstanceId instance{};  ///< That the master is asked about.
  Duration call_timeout{};
  Duration heartbeat{};
  Duration suspect_after{};
  std::uint64_t snapshot_after = 0;
  std::uint32_t members_min = 0;  ///< For members_floor.
  /// Heartbeats without an answer after which the leader suspects a member.
  std::uint32_t silent_heartbeats_max = 0;
  bool early_send = false;
};

inline EpochOptions epoch_options_of(const BackendSpec& spec) {
  const Config& config = spec.config;
  const std::int64_t beats = config.duration("suspect_after") / config.duration("heartbeat");
  return {.instance = spec.instance,
          .call_timeout = config.duration("call_timeout"),
          .heartbeat = config.duration("heartbeat"),
          .suspect_after = config.duration("suspect_after"),
          .snapshot_after = static_cast<std::uint64_t>(config.integer("snapshot_after")),
          .members_min = static_cast<std::uint32_t>(config.integer("members_min")),
          .silent_heartbeats_max = static_cast<std::uint32_t>(std::max<std::int64_t>(beats, 2)),
          .early_send = config.boolean("early_send")};
}

inline constexpr parley_field members_min_field{
    "members_min",
    PARLEY_FIELD_INT,
    0,
    "0",
    0,
    65'536,
    "Never shrink below this many members; writes stall instead. 0 selects a majority of the "
    "wanted members."};

/// The advice for a backend whose writes wait for all members of an epoch.
inline SettingsAdvice advise_on_epochs(const Config& config, std::size_t members) {
  const auto members_min = static_cast<std::size_t>(config.integer("members_min"));
  const std::size_t floor = members_floor(members, members_min);
  SettingsAdvice advice{.tolerance = FaultTolerance{members - floor, floor}};
  advice.check_timeout(config, "suspect_after", "heartbeat");
  if (members_min == 1) {
    advice.warnings.push_back({SettingWarning::Kind::Dangerous, "members_min",
                               "the last member goes on alone, and the writes that it acknowledges "
                               "are lost with its disk"});
  } else if (members_min > members) {
    advice.warnings.push_back({SettingWarning::Kind::Dangerous, "members_min",
                               "it exceeds the number of members, so writes need all of them"});
  }
  return advice;
}

/// The declarations outlive the backend.
struct EpochNotes {
  const NoteDeclaration* epoch_adopted;
  const NoteDeclaration* proposed;
  const NoteDeclaration* suspected;
  const NoteDeclaration* slow_disk;
  const NoteDeclaration* asked_master;
  const NoteDeclaration* master_unavailable;
  const NoteDeclaration* preempted;
  const NoteDeclaration* not_ready;
  const NoteDeclaration* stale_call;
  const NoteDeclaration* stale_base;
  const NoteDeclaration* branch_dropped;
  const NoteDeclaration* method_too_large;
  const NoteDeclaration* overloaded;
  const NoteDeclaration* exhausted;
  const NoteDeclaration* below_floor;
  const NoteDeclaration* timed_out;
  const NoteDeclaration* push_unknown;
  const NoteDeclaration* confirmed_read;
  const NoteDeclaration* suffix_dropped;
  const NoteDeclaration* conflict;
  const NoteDeclaration* compacted;
  const NoteDeclaration* recovery_begun;
  const NoteDeclaration* recovery_finished;
  const NoteDeclaration* membership_fixed;
  const NoteDeclaration* late;
  const NoteDeclaration* malformed;
};

/// Seeded bugs for mutation tests (mutated.h).
struct EpochBugs {
  bool forgets_entries = false;
  bool forgets_epoch = false;
  bool trims_without_snapshot = false;
  bool snapshot_without_tail = false;
  bool pushes_on_moved_base = false;
  bool shares_branch = false;
  bool reads_unconfirmed = false;
  bool counts_unsynced = false;
  bool recovery_counts_lost_log = false;
};

/// Reports that the issuer is alive and in this epoch. A node that is not a member asks to join.
struct Hello {
  static constexpr StatementType type{5};
  LogicalTime epoch = 0;

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_time_of(LogicalTimes{}));
  }
};

/// A message to one node.
template <class Message>
Send message_to(PrincipalId to, const Message& message) {
  return {to, Message::type, encode(message)};
}

}  // namespace parley::mastered
