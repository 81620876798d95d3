// SPDX-License-Identifier: Apache-2.0
#include "apps/control/backup/series_writer.h"

#include <utility>

#include "apps/control/backup/backup_directory.h"

namespace parley {
namespace {

constexpr std::uint64_t backup_prune_interval_ms = 600'000;
/// A store on the backup's file system keeps this much and room for a few snapshots, but at most
/// half of the capacity.
constexpr std::uint64_t room_for_store_min = std::uint64_t{1} << 30;
constexpr std::uint64_t room_for_store_snapshots = 4;

}  // namespace

SeriesWriter::Progress SeriesWriter::write(const std::optional<BackupChunk>& chunk) {
  if (chunk && status_) status_ = write_file(*chunk);
  if (!chunk || !status_) {
    base_.reset();
  } else if (chunk->is_base && chunk->is_last) {
    PARLEY_ASSERT(chunk->number >= last_base_);
    base_.reset();
    last_base_ = chunk->number;
    state_bytes_ = std::exchange(base_bytes_, 0);
  } else if (!chunk->is_base && !chunk->span.is_empty()) {
    tails_to_ms_ = chunk->span.to_ms;
  }
  return {last_base_ > 0 ? tails_to_ms_ : 0, status_ ? "" : status_.error().message};
}

Status SeriesWriter::write_file(const BackupChunk& chunk) {
  const bool is_first = pruned_at_ms_ == 0;
  const auto retention_ms = static_cast<std::uint64_t>(target_.retention / 1ms);
  const std::uint64_t now_ms = chunk.span.to_ms;
  if (now_ms >= pruned_at_ms_ + std::min(retention_ms / 4, backup_prune_interval_ms)) {
    pruned_at_ms_ = now_ms;
    prune_backups(target_.series, target_.origin.deployment,
                  now_ms - std::min(now_ms, retention_ms));
  }
  if (Status made = is_first ? target_.series.make_directory() : Status{}; !made) return made;
  if (Status room = check_room(chunk.bytes.size()); !room) return room;
  if (!chunk.is_base) {
    if (Status kept = check_base(); !kept) return kept;
    return BackupFileWriter{target_.series, target_.origin, chunk}.append(chunk);
  }
  if (!base_) base_.emplace(target_.series, target_.origin, chunk);
  base_bytes_ += chunk.bytes.size();
  return base_->append(chunk);
}

/// Tails are useless if their base has been deleted.
Status SeriesWriter::check_base() const {
  const FilePath file = backup_file_path(target_.series, true, last_base_);
  if (last_base_ == 0 || file.is_file()) return {};
  return Error{ErrorCode::Io, file.string() + ": it has disappeared"};
}

Status SeriesWriter::check_room(std::uint64_t size) const {
  const auto space =
      target_.series.system().shared_space(target_.series.string(), target_.data_dir);
  const std::uint64_t room =
      room_for_store_min + room_for_store_snapshots * std::max(state_bytes_, base_bytes_);
  if (!space || space->available >= size + std::min(room, space->capacity / 2)) return {};
  return Error{ErrorCode::Io, target_.series.string() +
                                  ": the rest of this file system is left to the data directory"};
}

}  // namespace parley
