// SPDX-License-Identifier: Apache-2.0
//
// The members of LogReplica that replace its log by an image: when the log has grown enough, and
// when a checkpoint asks for it. log_replica.h includes this file at its end.
#pragma once

#include "plugins/kit/backend/log_replica.h"

namespace parley {

inline void LogReplica::compact(std::optional<EntryIndex> needed, Effects& effects) {
  bound_memory(needed);
  if (!compaction_) {
    // As much as the last image took is logged before the next begins: half of what is
    // written is the log itself.
    const bool due =
        checkpoint_ || record_bytes_ >= std::max(setting_.snapshot_after, image_bytes_);
    // The sender of an image may have failed. Otherwise it starts over.
    if (checkpoint_) incoming_.reset();
    // Entries that are not durable yet wait for their backend, which says what that means.
    if (!due || incoming_ || is_new() || durable_ != log_.last()) return;
    // A snapshot must stand for more records than the previous one.
    facts_changed_ = facts_changed_ || checkpoint_.has_value();
    begin_compaction(effects);
  }
  // At least twice as fast as the log grows, so that it ends before the next is due.
  const std::uint64_t pace = background_ ? setting_.background_image_pace : 2;
  const std::uint64_t logged = record_bytes_;
  const std::uint64_t allowance = std::max(pace * logged, checkpoint_ ? checkpoint_->allowance : 0);
  while (!compaction_->image.finished() && compaction_->written <= allowance) {
    const SharedBytes part = compaction_->image.next();
    compaction_->written += part.size();
    write(encode_record(ImageRecord{compaction_->after, part}), image_mode(), effects);
  }
  record_bytes_ = logged;  // Without the image.
  if (!compaction_->image.finished()) return;
  const Compaction done = *std::move(compaction_);
  compaction_.reset();
  image_bytes_ = done.written;
  write_snapshot(done.after, LogIndex{done.after.value + 1}, image_mode(), effects);
  effects.push_back(Note{setting_.compacted, {done.image.place().index, done.after.value}});
  // A node that is no further behind than the previous image is sent entries.
  drop_entries(image_index_, needed);
  image_index_ = done.image.place().index;
  if (checkpoint_) end_checkpoint(effects);
}

inline void LogReplica::begin_compaction(Effects& effects) {
  persist(effects);
  record_bytes_ = 0;
  compaction_.emplace(last_record_, ImageParts{place(), *state_});
  // The image does not have them, and the records that do will go.
  if (!setting_.snapshots_without_tail) durable_ = commit_;
  write_changes(image_mode(), effects);
  // A large tail must not make the next image due, or every step would write it again until it is
  // committed. A small one counts, as it does in recorded traces.
  if (record_bytes_ >= std::max<std::uint64_t>(setting_.snapshot_after, method_size_max)) {
    record_bytes_ = 0;
  }
}

/// Effect: the image in the records after that one stands for it and all before.
inline void LogReplica::write_snapshot(LogIndex after, LogIndex replay_from, WriteMode mode,
                                       Effects& effects) const {
  if (!setting_.trims_without_snapshot) {
    effects.push_back(Persist{Snapshot{after, {encode_head({facts_, replay_from})}}, mode});
  }
  effects.push_back(Persist{TrimPrefix{after}, mode});
}

/// Drops entries up to `through` from memory, except for those after `needed` within the limit.
inline void LogReplica::drop_entries(EntryIndex through, std::optional<EntryIndex> needed) {
  if (needed && *needed < through && *needed >= log_.base()) {
    const std::uint64_t limit =
        std::max(intervals_kept * setting_.snapshot_after, 2 * image_bytes_);
    if (log_.bytes_between(*needed, log_.last()) <= limit) through = *needed;
  }
  if (through <= log_.base()) return;
  log_.drop_through(through);
  while (members_.size() > 1 && members_[1].index <= through) members_.erase(members_.begin());
}

/// The log on disk grows as large as the state between two images. In memory the applied entries
/// are bounded by a fraction of that.
inline void LogReplica::bound_memory(std::optional<EntryIndex> needed) {
  constexpr std::uint64_t bound_min = std::uint64_t{4} << 20;
  const std::uint64_t bound = std::max({3 * setting_.snapshot_after, image_bytes_ / 8, bound_min});
  const EntryIndex applied = std::max(std::min(commit_, durable_), log_.base());
  if (log_.bytes_between(log_.base(), applied) <= bound) return;
  // A binary search, because entries that are needed keep the log over the bound for many steps.
  EntryIndex over = log_.base();
  EntryIndex within = applied;
  while (within - over > 1) {
    const EntryIndex middle = over + (within - over) / 2;
    (log_.bytes_between(middle, applied) > bound ? over : within) = middle;
  }
  drop_entries(within, needed);
}

inline bool LogReplica::take_checkpoint_input(const Input& input, Effects& effects) {
  constexpr Duration part_interval = 4ms;
  const auto* submit = std::get_if<Submit>(&input);
  const auto* fired = std::get_if<TimerFired>(&input);
  if (submit != nullptr && submit->port == port_checkpoint) {
    if (is_new()) {
      effects.push_back(CheckpointResult{true, log_.last()}.reply_to(submit->request));
      return true;
    }
    compaction_.reset();  // Its image is of an older state.
    if (!checkpoint_) checkpoint_.emplace(Checkpoint{});
    checkpoint_->requests.push_back(submit->request);
    if (submit->value.empty()) checkpoint_->allowance = UINT64_MAX;
  } else if (fired == nullptr || fired->timer != timer_checkpoint) {
    return false;
  }
  if (!checkpoint_) return true;
  if (compaction_) checkpoint_->allowance = std::max(checkpoint_->allowance, compaction_->written);
  effects.push_back(SetTimer{timer_checkpoint, part_interval, part_interval});
  return true;
}

inline void LogReplica::write_image(Effects& effects) {
  persist(effects);
  compaction_.reset();
  if (!checkpoint_) checkpoint_.emplace(Checkpoint{});
  checkpoint_->allowance = UINT64_MAX;
  compact(std::nullopt, effects);
}

/// Writes a blocking record, which holds the replies back until the image before it is durable. The
/// record states where the log ends, so that damage to the image does not hide that.
inline void LogReplica::end_checkpoint(Effects& effects) {
  if (durable_ <= commit_) {
    write(encode_committed_end(commit_), WriteMode::Blocking, effects);
  } else {
    const ChangeRecord tail{.commit = commit_,
                            .first = commit_ + 1,
                            .entries = log_.entries_between(commit_, durable_)};
    write(encode_record(tail), WriteMode::Blocking, effects);
  }
  const CheckpointResult result{true, log_.last() - image_index_};
  for (const RequestId request : checkpoint_->requests) effects.push_back(result.reply_to(request));
  checkpoint_.reset();
}

}  // namespace parley
