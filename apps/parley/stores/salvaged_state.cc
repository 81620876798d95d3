// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/salvaged_state.h"

#include <fmt/core.h>

#include <map>

#include "core/api/command.h"
#include "core/objects/session_object.h"
#include "core/text/quantity.h"
#include "plugins/kit/backend/log_replica.h"

namespace parley {
namespace {

Error unreadable(const std::string& what) {
  return {ErrorCode::BadSource, what + " is incomplete or malformed, so no state can be rebuilt"};
}

/// Checks what LogReplica::recover asserts: a damaged store may lack a part of the snapshot.
Status check_replayable(const Recovered& log, const Object& initial) {
  Bytes image;
  for (const Recovered::Record& kept : log.records) {
    const std::optional<LogRecord> record = decode_log_record(kept.bytes, {});
    if (!record) return unreadable("record " + std::to_string(kept.index.value));
    const auto* part = std::get_if<ImageRecord>(&*record);
    if (part == nullptr || part->after != log.snapshot_index) continue;
    image.insert(image.end(), part->part.view().begin(), part->part.view().end());
  }
  if (log.snapshot_chunks.empty()) {
    const bool from_start = log.records.empty() || log.records.front().index.value == 1;
    return from_start ? Status{} : unreadable("the snapshot");
  }
  const std::optional<StateImage> whole = decode_image(image, {});
  const bool sound =
      decode_head(join(log.snapshot_chunks)) && whole && initial.clone()->restore(whole->object);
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
  SalvagedState salvaged{replica.read(read_state_method()), {}};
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
      merged->apply(read_state_method()),
      {fmt::format("It holds {}, each with the value that this node accepted last, which is "
                   "not known to be committed. The keys have new versions.",
                   quantity(keys, "key")),
       "Import it into a backend with a log, such as multi_paxos: caspaxos does not support "
       "import."}};
}

}  // namespace parley
