// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/stores/salvaged_state.h"

#include <fmt/format.h>

#include "apps/service/handover/handover_object.h"
#include "apps/service/object_status.h"
#include "apps/service/partitions/session_partitions.h"
#include "apps/text/quantity.h"
#include "core/api/replica_status.h"
#include "core/api/salvage.h"
#include "core/kernel/tables.h"
#include "core/objects/engine.h"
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

/// `taken`: the last entry of the salvaged state. Its ballot is 0 if that is not known.
std::vector<std::string> salvage_notes(const LogTip& taken, EntryIndex commit, EntryIndex last) {
  const bool names_ballot = taken.ballot != 0 || taken.index == 0;
  std::vector<std::string> notes{
      fmt::format("It holds the log up to entry {}{}. The node knew {} to be committed.",
                  taken.index, names_ballot ? fmt::format(", of ballot {}", taken.ballot) : "",
                  quantity(commit, "entry", "entries"))};
  if (last == commit) return notes;
  const std::string entries = last == commit + 1
                                  ? fmt::format("entry {}", last)
                                  : fmt::format("entries {} to {}", commit + 1, last);
  notes.push_back(
      taken.index < last
          ? "It leaves out " + entries + ", which may have been acknowledged."
          : "It includes " + entries +
                ", which the node did not know to be committed. Such an entry may have "
                "been acknowledged, or never committed; --committed-only leaves it out.");
  return notes;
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
  const std::unique_ptr<Object> committed = replica.state().clone();
  if (!committed_only) replica.commit_to(last, effects, [](EntryIndex, const Bytes&) {});
  const LogTip taken{replica.log().position_at(replica.commit()).time, replica.commit()};
  std::unique_ptr<Object> state = replica.state().clone();
  HandoverObject::keep_uncommitted(*state, *committed);
  return SalvagedState{std::move(state), salvage_notes(taken, commit, last)};
}

Result<SalvagedState> salvage_by_backend(const Recovered& log, const InstanceRoute& route,
                                         PrincipalId node, bool committed_only) {
  if (!log.records.empty() && log.records.front().index.value != log.snapshot_index.value + 1)
    return unreadable("the snapshot");
  const std::unique_ptr<Machine> machine = route.create(node, nullptr);
  Effects unused;
  machine->step(Start{node, route.membership, log}, unused);
  const SessionObject* const state = dynamic_cast<const ObjectEngine&>(*machine).committed_state();
  const auto* const replica = dynamic_cast<const ReplicaReporter*>(backend_in(machine.get()));
  if (state == nullptr || replica == nullptr)
    return Error{ErrorCode::Configuration,
                 "object " + route.name + ": its backend shows no state on this node"};
  if (const auto* const whole =
          dynamic_cast<const SalvageableBackend*>(backend_in(machine.get()))) {
    const std::uint64_t commit = replica->replica_status().committed;
    const LogTip tip = whole->log_tip();
    std::unique_ptr<Object> taken = committed_only ? state->clone() : whole->state_at_tip();
    HandoverObject::keep_uncommitted(*taken, *state);
    return SalvagedState{std::move(taken), salvage_notes(committed_only ? LogTip{0, commit} : tip,
                                                         commit, tip.index)};
  }
  return SalvagedState{
      state->clone(),
      {fmt::format(
          "It holds the log up to entry {}, which the node knew to be committed. It leaves "
          "out later entries, which may have been acknowledged.",
          replica->replica_status().committed)}};
}

Result<SalvagedState> salvage_registers(const Recovered& log, const Object& initial,
                                        const PartitionedBackend& backend) {
  const std::optional<PartitionStates> states = backend.stored_states(log);
  if (!states) return unreadable("the snapshot or a record");
  const auto& sessions = dynamic_cast<const SessionObject&>(initial);
  std::unique_ptr<SessionObject> merged = sessions.reporting_to({});
  const std::optional<std::size_t> keys = SessionPartitions{sessions}.merge(*states, *merged);
  if (!keys) return unreadable("a register");
  return SalvagedState{
      std::move(merged),
      {fmt::format("It holds {}, each with the value that this node accepted last, which is "
                   "not known to be committed. The keys have new versions.",
                   quantity(*keys, "key"))}};
}

}  // namespace parley
