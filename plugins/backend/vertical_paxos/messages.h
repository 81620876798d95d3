// SPDX-License-Identifier: Apache-2.0
//
// What the nodes of vertical_paxos tell each other, always in an epoch.
#pragma once

#include <optional>
#include <vector>

#include "core/api/configuration.h"
#include "plugins/kit/backend/epoch_options.h"

namespace parley::vertical_paxos {

/// The number of an epoch, which is the logical time of all that is done in it.
using Time = LogicalTime;
using Index = EntryIndex;
inline constexpr LogicalTimes epochs{};
inline constexpr NumberForm as_epoch = as_time_of(epochs);

using mastered::Hello;
using mastered::message_to;

/// The epochs from the last completed one on, oldest first, as the master decided
/// them. Never empty, without gaps; epoch 1 is the deployment's.
struct History {
  std::vector<Membership> epochs{};
  const Membership& latest() const { return epochs.back(); }
  Time completed() const { return epochs.front().epoch.value; }
  friend bool operator==(const History& a, const History& b);
};

/// Whether it can be one: consecutive epochs, each with members.
bool is_sound(const History& history);
Bytes encode_history(const History& history);
std::optional<History> decode_history(ByteView bytes);

/// All that is left of a message.
struct HistoryForm {
  void write(Writer& out, const History& value) const { out.raw(encode_history(value)); }
  History read(Reader& in) const {
    std::optional<History> history = decode_history(in.rest());
    if (!history) in.fail();
    return history ? *std::move(history) : History{};
  }
};

/// The issuer's history. To a node of an earlier epoch: "obey this one"; the new
/// leader's: "promise it to me, and say where your log ends".
struct Epochs {
  static constexpr StatementType type{1};
  History history{};

  static void fields(auto& message, auto&& field) { field(message.history, HistoryForm{}); }
};

/// "I obey no epoch before this one, and my log ends at `last`."
struct Promise {
  static constexpr StatementType type{2};
  Time epoch = 0;
  Position last{};

  bool is_sound() const { return last.time <= epoch; }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.last, PositionForm{epochs});
  }
};

/// The promise of a node whose log may lack entries that it has acknowledged.
struct PromiseAfterLoss {
  static constexpr StatementType type{10};
  Promise promise{};
  bool last_append_only = false;

  static void fields(auto& message, auto&& field) {
    field(message.promise, MessageForm<Promise>{});
    field(message.last_append_only, as_flag);
  }
};

/// "Your log, where it agrees with mine at `previous`, goes on with `entries`."
/// Without entries a heartbeat.
struct Accept {
  static constexpr StatementType type{3};
  Time epoch = 0;
  std::uint64_t round = 0;  ///< Of heartbeats, from 1.
  Index previous = 0;
  Time previous_time = 0;
  Index commit = 0;
  std::vector<LogEntry> entries{};

  bool is_sound() const { return can_follow(previous, previous_time, epoch, entries); }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.round, as_number);
    field(message.previous, as_entry_index);
    field(message.previous_time, as_time_or_none_of(epochs));
    field(message.commit, as_entry_index);
    field(message.entries, EntriesForm{epochs, EntryKind::Method});
  }
};

/// Answers Accept. `matched`: the logs agree up to `index`. Otherwise they agree up
/// to `index` at least, not at what was sent.
struct Accepted {
  static constexpr StatementType type{4};
  Time epoch = 0;
  std::uint64_t round = 0;
  bool matched = false;
  Index index = 0;

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.round, as_number);
    field(message.matched, as_flag);
    field(message.index, as_entry_index);
  }
};

/// From a new leader to the voter with the greatest log: "I have committed up to `commit`. Send
/// your entries after `have`, or from where I need them if that is 0. If there are no more, send
/// the image that they follow."
struct Fetch {
  static constexpr StatementType type{6};
  Time epoch = 0;
  Index commit = 0;
  Index have = 0;

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.commit, as_entry_index);
    field(message.have, as_entry_index);
  }
};

/// One of the messages that answer a Fetch. Together they carry the entries up to `until`.
struct Fetched {
  static constexpr StatementType type{7};
  Time epoch = 0;
  Index after = 0;  ///< The fetched log begins after this entry,
  Index last = 0;   ///< and ends with this one.
  Index until = 0;
  Index previous = 0;  ///< The entry before `entries`.
  std::vector<LogEntry> entries{};

  bool is_sound() const {
    return after <= previous && previous + entries.size() <= until && until <= last &&
           (entries.empty() || entries.back().time <= epoch);
  }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.after, as_entry_index);
    field(message.last, as_entry_index);
    field(message.until, as_entry_index);
    field(message.previous, as_entry_index);
    field(message.entries, EntriesForm{epochs, EntryKind::Method});
  }
};

/// To a node that lacks entries which are no longer in the log.
struct SendPart {
  static constexpr StatementType type{8};
  Time epoch = 0;
  ImagePart part{};

  bool is_sound() const { return part.time <= epoch; }
  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.part, ImagePartForm{epochs});
  }
};

/// Answers SendPart until the image is complete.
struct TookPart {
  static constexpr StatementType type{9};
  Time epoch = 0;
  PartsTaken taken{};

  static void fields(auto& message, auto&& field) {
    field(message.epoch, as_epoch);
    field(message.taken, as_parts_taken);
  }
};

}  // namespace parley::vertical_paxos
