// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/salvaged_state.h"

#include <fmt/core.h>

#include <map>

#include "apps/text/quantity.h"
#include "core/api/command.h"
#include "core/objects/session_object.h"
#include "plugins/kit/backend/log_replica.h"

namespace parley {
namespace {

Error unreadable(const std::string& what) {
  return {ErrorCode::BadSource, what + " is incomplete or malformed, so no state can be rebuilt"};
}

/// The records of a stream before one of them.
class LogPrefix final : public RecordStream {
 public:
  LogPrefix(std::shared_ptr<const RecordStream> whole, LogIndex end)
      : whole_(std::move(whole)), end_(end) {}

  std::unique_ptr<Cursor> open() const override { return std::make_unique<PrefixCursor>(*this); }
  LogIndex last() const override { return LogIndex{end_.value - 1}; }

 private:
  class PrefixCursor final : public Cursor {
   public:
    explicit PrefixCursor(const LogPrefix& log) : whole_(log.whole_->open()), end_(log.end_) {}
    std::optional<Record> next() override {
      const std::optional<Record> record = whole_->next();
      return record && record->index < end_ ? record : std::nullopt;
    }

   private:
    std::unique_ptr<Cursor> whole_;
    LogIndex end_;
  };

  std::shared_ptr<const RecordStream> whole_;
  LogIndex end_;
};

/// Checks what LogReplica::recover asserts: a damaged store may lack a part of the snapshot.
Status check_replayable(const Recovered& log, const Object& initial) {
  std::optional<LogIndex> first;
  RecoveredRecords all{log};
  while (const std::optional<RecordStream::Record> kept = all.next()) {
    first = first.value_or(kept->index);
    if (!decode_log_record(kept->bytes, {}))
      return unreadable("record " + std::to_string(kept->index.value));
  }
  if (log.snapshot_chunks.empty()) {
    return !first || first->value == 1 ? Status{} : unreadable("the snapshot");
  }
  RecoveredRecords records{log};
  const auto next_part = [&]() -> ByteView {
    while (const std::optional<RecordStream::Record> record = records.next()) {
      const std::optional<ImageRecordView> image = view_image_record(record->bytes);
      if (image && image->after == log.snapshot_index && !image->part.empty()) return image->part;
    }
    return {};
  };
  const bool sound =
      decode_head(join(log.snapshot_chunks)) && restore_image(next_part, {}, *initial.clone());
  return sound ? Status{} : unreadable("the snapshot");
}

/// The state of each register, by partition. The record is VoteRecord of caspaxos/records.h.
class AcceptedStates {
 public:
  bool add(ByteView record) {
    constexpr std::uint8_t vote_record = 1;
    Reader in{record};
    if (in.u8() != vote_record) return in.ok();
    const std::string_view partition = in.text();
    in.varint();  // The promise.
    in.varint();  // The ballot.
    Reader value{in.bytes()};
    value.varint();  // The number of methods.
    states_[partition] = value.bytes();
    return in.finished() && value.ok();
  }
  const std::map<std::string_view, ByteView>& states() const { return states_; }

 private:
  std::map<std::string_view, ByteView> states_;
};

/// Runs a command at time 0, at which no further key expires.
CommandReply run_at_time_zero(Object& object, std::vector<std::string> arguments) {
  const Bytes result = object.apply(plain_method(encode_command({0, std::move(arguments)})));
  return decode_command_reply(result).value_or(CommandReply{});
}

}  // namespace

/// A node that waits for the repair of its log has an empty record for each lost one.
std::optional<LogIndex> cut_at_lost_record(Recovered& log) {
  RecoveredRecords records{log};
  while (const std::optional<RecordStream::Record> record = records.next()) {
    if (!record->bytes.empty()) continue;
    const LogIndex lost = record->index;
    std::erase_if(log.records, [&](const Recovered::Record& each) { return each.index >= lost; });
    if (log.stream != nullptr) log.stream = std::make_shared<LogPrefix>(log.stream, lost);
    return lost;
  }
  return std::nullopt;
}

Result<SalvagedState> salvage_log(const Recovered& log, const Object& initial,
                                  bool committed_only) {
  if (Status sound = check_replayable(log, initial); !sound) return sound.error();
  static constexpr NoteDeclaration ignored{"salvage", "Not reported.", "first second"};
  LogReplica replica{initial, {.suffix_dropped = &ignored, .compacted = &ignored}};
  Effects effects;
  replica.recover(log, std::make_shared<const Membership>(), effects);
  const EntryIndex commit = replica.commit();
  const EntryIndex last = replica.log().last();
  if (!committed_only) replica.commit_to(last, effects, [](EntryIndex, const Bytes&) {});
  SalvagedState salvaged{replica.state().clone(), {}};
  salvaged.notes.push_back(
      fmt::format("It holds the log up to entry {}. The node knew {} to be committed.",
                  replica.commit(), quantity(commit, "entry", "entries")));
  if (last == commit) return salvaged;
  const std::string entries = fmt::format("entries {} to {}", commit + 1, last);
  salvaged.notes.push_back(
      committed_only ? "It leaves out " + entries + ", which may have been acknowledged."
                     : "It includes " + entries +
                           ", which are not known to be committed. They may have been "
                           "acknowledged, or never committed; --committed-only leaves them out.");
  return salvaged;
}

Result<SalvagedState> salvage_registers(const Recovered& log, const Object& initial) {
  AcceptedStates accepted;
  for (const Bytes& chunk : log.snapshot_chunks) {
    for (Reader in{chunk}; in.remaining() > 0;) {
      if (!accepted.add(in.bytes())) return unreadable("the snapshot");
    }
  }
  for (const Recovered::Record& record : log.records) {
    if (!accepted.add(record.bytes)) {
      return unreadable("record " + std::to_string(record.index.value));
    }
  }
  const std::unique_ptr<Object> merged = initial.clone();
  std::size_t keys = 0;
  for (const auto& [partition, state] : accepted.states()) {
    // SessionObject::partition puts a 1 before each key.
    if (!partition.starts_with('\1')) continue;
    const std::string key{partition.substr(1)};
    const std::unique_ptr<Object> one = initial.clone();
    if (!one->restore(state)) return unreadable("a register");
    const CommandReply value = run_at_time_zero(*one, {"GET", key});
    if (std::holds_alternative<CommandReply::Nil>(value.value)) continue;
    const CommandReply expiry = run_at_time_zero(*one, {"PEXPIRETIME", key});
    const auto* text = std::get_if<std::string>(&value.value);
    const auto* deadline = std::get_if<std::int64_t>(&expiry.value);
    if (text == nullptr || deadline == nullptr) return unreadable("a register");
    std::vector<std::string> set{"SET", key, *text};
    if (*deadline > 0) set.insert(set.end(), {"PXAT", std::to_string(*deadline)});
    if (!std::holds_alternative<CommandReply::Status>(run_at_time_zero(*merged, set).value)) {
      return unreadable("a register");
    }
    ++keys;
  }
  return SalvagedState{
      merged->clone(),
      {fmt::format("It holds {}, each with the value that this node accepted last, which is "
                   "not known to be committed. The keys have new versions.",
                   quantity(keys, "key")),
       "Import it into a backend with a log, such as multi_paxos: caspaxos does not support "
       "import."}};
}

}  // namespace parley
