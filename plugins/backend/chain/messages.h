// SPDX-License-Identifier: Apache-2.0
//
// What the nodes of a chain tell each other, always in an epoch.
#pragma once

#include <vector>

#include "core/base/ids.h"
#include "plugins/kit/backend/log_message.h"

namespace parley::chain {

/// The number of an epoch, which is the logical time of all that is done in it.
using Time = LogicalTime;
using Index = EntryIndex;
inline constexpr LogicalTimes epochs{};
inline constexpr NumberForm as_epoch = as_time_of(epochs);

/// Entries of one message, unless a single one is larger. A slow link delivers nothing else
/// while it carries a message, so it must be small compared with `suspect_after`.
inline constexpr std::size_t message_bytes_max = std::size_t{128} << 10;

/// "Your log, where it agrees with mine at `previous`, goes on with `entries`."
struct Entries {
  static constexpr StatementType type{1};
  Time epoch = 0;
  Index previous = 0;
  Time previous_time = 0;
  Index commit = 0;
  std::vector<LogEntry> entries{};

  bool is_sound() const { return can_follow(previous, previous_time, epoch, entries); }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.previous, as_entry_index);
    field(message.previous_time, as_time_or_none_of(epochs));
    field(message.commit, as_entry_index);
    field(message.entries, EntriesForm{epochs, EntryKind::Method});
  }
};

/// Entries of an early epoch, which those before the receiver may not have synced yet.
inline constexpr StatementType type_early_entries{8};

/// Answers Entries. `matched`: the logs agree up to `index`, and up to `stable` all
/// whom the issuer feeds have it too. Otherwise they agree up to `index` at least,
/// not at what was sent.
struct Received {
  static constexpr StatementType type{2};
  Time epoch = 0;
  bool matched = false;
  Index index = 0;
  Index stable = 0;

  bool is_sound() const { return stable <= index; }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.matched, as_flag);
    field(message.index, as_entry_index);
    field(message.stable, as_entry_index);
  }
};

/// The head's, to everybody: it is there.
struct Heartbeat {
  static constexpr StatementType type{3};
  Time epoch = 0;
  std::uint64_t round = 0;  ///< From 1.
  Index commit = 0;

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.round, as_count_from_1);
    field(message.commit, as_entry_index);
  }
};

/// "When I heard of the round, the epoch was still mine."
struct HeartbeatAnswer {
  static constexpr StatementType type{4};
  Time epoch = 0;
  std::uint64_t round = 0;

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.round, as_count_from_1);
  }
};

/// "I am here, and in this epoch": to its head, and to whoever speaks in an older one.
struct Hello {
  static constexpr StatementType type{5};
  Time epoch = 0;

  static void fields(auto& message, auto&& field) { field(message.epoch, as_epoch); }
};

/// To a node that lacks entries which are gone.
struct SendPart {
  static constexpr StatementType type{6};
  Time epoch = 0;
  ImagePart part{};

  bool is_sound() const { return part.time <= epoch; }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.part, ImagePartForm{epochs});
  }
};

/// Answers SendPart, unless the image is whole: that is Received.
struct TookPart {
  static constexpr StatementType type{7};
  Time epoch = 0;
  PartsTaken taken{};

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.taken, as_parts_taken);
  }
};

}  // namespace parley::chain
