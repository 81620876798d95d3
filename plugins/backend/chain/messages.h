// SPDX-License-Identifier: Apache-2.0
//
// What the nodes of a chain tell each other, always in an epoch.
#pragma once

#include <vector>

#include "core/base/ids.h"
#include "plugins/kit/backend/epoch_options.h"

namespace parley::chain {

/// The number of an epoch, which is the logical time of all that is done in it.
using Time = LogicalTime;
using Index = EntryIndex;
inline constexpr LogicalTimes epochs{};
inline constexpr NumberForm as_epoch = as_time_of(epochs);

using mastered::Hello;
using mastered::message_to;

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

/// Asks a member for its LogEnd.
struct AskLogEnd {
  static constexpr StatementType type{9};
  Time epoch = 0;

  static void fields(auto& message, auto&& field) { field(message.epoch, as_epoch); }
};

struct LogEnd {
  static constexpr StatementType type{10};
  Time epoch = 0;
  bool holds = false;  ///< The issuer has every committed entry.
  /// Where its log ends. Absent if it could not become the head even with the longest log.
  std::optional<Position> last{};

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.holds, as_flag);
    field(message.last, OptionalForm{PositionForm{epochs}});
  }
};

/// A message between two neighbours that travels through the head.
struct Detour {
  static constexpr StatementType type{11};
  Time epoch = 0;
  std::uint64_t peer = 0;  ///< The recipient on the way to the head, and the sender after it.
  std::uint64_t inner_type = 0;
  SharedBytes record{};

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.peer, NumberForm{.most = limits::principals_count_max - 1});
    field(message.inner_type, NumberForm{.least = 1, .most = LogEnd::type.value});
    field(message.record, BytesForm{limits::frame_size_max});
  }
};

}  // namespace parley::chain
