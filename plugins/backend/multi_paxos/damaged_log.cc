// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/multi_paxos/damaged_log.h"

#include <algorithm>

#include "plugins/backend/multi_paxos/mutation.h"
#include "plugins/backend/multi_paxos/notes.h"

namespace parley::multi_paxos {
namespace {

/// Whether the replica has what was before the run, or has committed something in its place.
bool joins(const LogReplica& replica, const RunStart& run) {
  if (replica.commit() >= run.first) return true;
  if (replica.commit() + 1 == run.first && run.follows_commit) return true;
  const ReplicatedLog& log = replica.log();
  if (mutated(Mutation::RecoveryJoinsAnyLog)) return log.reaches(run.first - 1);
  // Logs with entries of one ballot are prefixes of that leader's log.
  const auto has_ballot = [&](Index at) {
    return log.reaches(at) && log.time_at(at) == run.ballot;
  };
  return run.ballot != 0 && (has_ballot(run.first - 1) || has_ballot(run.first));
}

/// The snapshot with the records of its image; nothing if one of them may have been lost.
Recovered intact_image(const Recovered& recovered) {
  if (recovered.snapshot_chunks.empty()) return {};
  Recovered image{recovered.snapshot_index, recovered.snapshot_chunks};
  RecoveredRecords records{recovered};
  for (auto record = records.next(); record && !record->bytes.empty(); record = records.next()) {
    const std::optional<ImageRecordView> view = view_image_record(record->bytes);
    if (!view || view->after != recovered.snapshot_index || view->part.empty()) continue;
    image.records.push_back({record->index, to_bytes(record->bytes)});
    // Only the last part is short.
    if (view->part.size() % ImageTransfer::part_size != 0) return image;
  }
  return {};
}

}  // namespace

bool DamagedLog::has_gaps(const Recovered& recovered) {
  RecoveredRecords records{recovered};
  while (const std::optional<RecordStream::Record> record = records.next()) {
    if (record->bytes.empty()) return true;
  }
  return false;
}

DamagedLog::DamagedLog(const Object& initial, const Recovered& recovered, SharedMembership founders)
    : initial_(initial),
      founders_(std::move(founders)),
      prefix_(make_replica(intact_image(recovered))) {
  const SnapshotHead head = decode_head(join(recovered.snapshot_chunks)).value_or(SnapshotHead{});
  facts_ = head.facts;
  RecoveredRecords records{recovered};
  while (const std::optional<RecordStream::Record> kept = records.next()) {
    last_record_ = kept->index;
    if (kept->index < head.replay_from) continue;
    if (const std::optional<ImageRecordView> image = view_image_record(kept->bytes)) {
      if (image->part.empty()) add_committed_end(image->after.value);
    } else if (std::optional<LogRecord> record = decode_log_record(kept->bytes, ballots)) {
      add_change(std::get<ChangeRecord>(*std::move(record)));
    } else {
      has_end_ = false;
    }
  }
  if (mutated(Mutation::RecoveryTrustsLostEnd)) has_end_ = true;
  while (join_next_run(*prefix_)) {
  }
}

LogReplica DamagedLog::make_replica(const Recovered& image) const {
  LogReplica replica{
      initial_,
      {.times = ballots, .suffix_dropped = &notes::suffix_dropped, .compacted = &notes::compacted}};
  Effects unused;
  replica.recover(image, founders_, unused);
  return replica;
}

void DamagedLog::add_change(ChangeRecord record) {
  if (!record.facts.empty()) facts_ = std::move(record.facts);
  if (!record.entries.empty()) {
    latest_ballot_ = std::max(latest_ballot_, record.entries.back().time);
    if (!has_end_ || record.first < runs_.back().first || record.first > runs_.back().last() + 1) {
      runs_.push_back({record.first});
    }
    std::vector<LogEntry>& entries = runs_.back().entries;
    entries.resize(record.first - runs_.back().first);
    std::ranges::move(record.entries, std::back_inserter(entries));
    has_end_ = true;
  }
  // A lost record may have replaced entries, so a later commit says nothing about an earlier run.
  if (has_end_) runs_.back().commit = std::max(runs_.back().commit, record.commit);
}

void DamagedLog::add_committed_end(Index last) {
  if (!has_end_ || runs_.back().last() != last) runs_.push_back({last + 1});
  runs_.back().commit = last;
  has_end_ = true;
}

/// Extends the replica by the latest run that it joins, and drops that run and those before it.
bool DamagedLog::join_next_run(LogReplica& replica) {
  const auto run = std::find_if(runs_.rbegin(), runs_.rend(),
                                [&](const Run& each) { return joins(replica, each.start()); });
  if (run == runs_.rend()) return false;
  const Index commit = replica.commit();
  // Entries after one that contradicts a commit can never be committed.
  const bool is_obsolete =
      commit >= run->last() || (commit >= run->first && run->entries[commit - run->first].time !=
                                                            replica.log().time_at(commit));
  if (!is_obsolete) {
    Effects unused;
    std::vector<LogEntry> entries = run->entries;
    if (!replica.merge(run->first, entries, unused)) return false;
    replica.commit_to(std::min(run->commit, run->last()), unused, [](Index, const Bytes&) {});
  }
  runs_.erase(runs_.begin(), run.base());
  return true;
}

std::vector<RunStart> DamagedLog::runs() const {
  std::vector<RunStart> starts;
  for (std::size_t i = runs_.size() - std::min(runs_.size(), runs_asked_max); i < runs_.size();
       ++i) {
    starts.push_back(runs_[i].start());
  }
  return starts;
}

SharedBytes DamagedLog::make_offer(const LogReplica& source, const std::vector<RunStart>& runs) {
  const auto run = std::find_if(runs.rbegin(), runs.rend(),
                                [&](const RunStart& each) { return joins(source, each); });
  if (run == runs.rend()) return {};
  const Index last = std::clamp(run->first, source.commit(), source.log().last());
  return written_before(encode_image(source.place(), source.state()), [&](Writer& out) {
    write_entries(out, source.log().entries_between(source.commit(), last));
  });
}

bool DamagedLog::take_offer(ByteView offer) {
  Reader in{offer};
  std::vector<LogEntry> entries = read_entries(in, ballots, EntryKind::Members);
  const ByteView bytes = in.bytes();
  const std::optional<StateImage> image = decode_image(bytes, ballots);
  if (!in.finished() || !image) return false;
  const ImagePlace& place = image->place;
  LogReplica replica = make_replica({});
  Effects unused;
  if (place.index > 0 && !replica.take_part({.index = place.index,
                                             .time = place.position.time,
                                             .last = true,
                                             .bytes = SharedBytes{bytes}},
                                            unused)) {
    return false;
  }
  if (!replica.merge(place.index + 1, entries, unused) || !join_next_run(replica)) return false;
  while (join_next_run(replica)) {
  }
  prefix_.emplace(std::move(replica));
  return true;
}

void DamagedLog::encode(StateWriter& out) const {
  prefix_->encode(out);
  out.flag(has_end_);
  out.varint(latest_ballot_);
  out.varint(runs_.size());
  for (const Run& run : runs_) {
    out.varint(run.first);
    out.varint(run.commit);
    write_entries(out, run.entries);
  }
}

}  // namespace parley::multi_paxos
