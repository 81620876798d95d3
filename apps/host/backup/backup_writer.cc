// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_writer.h"

#include <sys/stat.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

#include "apps/host/backup/backup_directory.h"
#include "apps/host/os/replace_file.h"

namespace parley {
namespace {

constexpr Duration backup_drain_time = 3s;
constexpr std::uint64_t backup_prune_interval_ms = 600'000;
constexpr std::size_t backup_chunk_overhead = 1'024;
/// A store on the backup's file system keeps this much and room for a few snapshots, but at most
/// half of the capacity.
constexpr std::uint64_t room_for_store_min = std::uint64_t{1} << 30;
constexpr std::uint64_t room_for_store_snapshots = 4;

}  // namespace

/// Belongs to the writer's thread, except for `progress`, which the queue's mutex guards.
class BackupWriter::Series {
 public:
  explicit Series(Target target) : target_(std::move(target)) {}

  void write(const BackupChunk& chunk) {
    if (!status_) return;
    status_ = write_file(chunk);
    if (!status_) return close();
    if (!chunk.is_base && !chunk.span.is_empty()) tails_to_ms_ = chunk.span.to_ms;
    if (!chunk.is_base || !chunk.is_last) return;
    close();
    last_base_ = chunk.number;
    state_bytes_ = std::exchange(base_bytes_, 0);
  }
  void close() { base_.reset(); }
  Progress current() const {
    return {last_base_ > 0 ? tails_to_ms_ : 0, status_ ? "" : status_.error().message};
  }

  Progress progress;

 private:
  Status write_file(const BackupChunk& chunk) {
    const bool is_first = pruned_at_ms_ == 0;
    const auto retention_ms = static_cast<std::uint64_t>(target_.retention / 1ms);
    const std::uint64_t now_ms = chunk.span.to_ms;
    if (now_ms >= pruned_at_ms_ + std::min(retention_ms / 4, backup_prune_interval_ms)) {
      pruned_at_ms_ = now_ms;
      prune_backups(target_.series, target_.origin.deployment,
                    now_ms - std::min(now_ms, retention_ms));
    }
    if (Status made = is_first ? make_directory_durably(target_.series) : Status{}; !made)
      return made;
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
  Status check_base() const {
    const std::filesystem::path file = backup_file_path(target_.series, true, last_base_);
    std::error_code ignored;
    if (last_base_ == 0 || std::filesystem::exists(file, ignored)) return {};
    return Error{ErrorCode::Io, file.string() + ": it has disappeared"};
  }

  Status check_room(std::uint64_t size) const {
    struct stat backup {};
    struct stat data {};
    if (::stat(target_.series.c_str(), &backup) != 0 ||
        ::stat(target_.data_dir.c_str(), &data) != 0 || backup.st_dev != data.st_dev)
      return {};
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(target_.series, error);
    const std::uint64_t room =
        room_for_store_min + room_for_store_snapshots * std::max(state_bytes_, base_bytes_);
    if (error || space.available >= size + std::min<std::uint64_t>(room, space.capacity / 2))
      return {};
    return Error{ErrorCode::Io, target_.series.string() +
                                    ": the rest of this file system is left to the data directory"};
  }

  Target target_;
  Status status_;
  std::optional<BackupFileWriter> base_;
  std::uint64_t base_bytes_ = 0;   ///< Of the base that is being written,
  std::uint64_t state_bytes_ = 0;  ///< and of the one before it.
  std::uint64_t last_base_ = 0;
  std::uint64_t tails_to_ms_ = 0;
  std::uint64_t pruned_at_ms_ = 0;
};

struct BackupWriter::Queue {
  struct Job {
    std::shared_ptr<Series> series;
    std::optional<BackupChunk> chunk;  ///< nullopt closes the series.

    /// An object may write its whole base as one chunk, which must leave room for the tails.
    std::size_t size() const {
      return backup_chunk_overhead +
             std::min(chunk ? chunk->bytes.size() : 0, queued_bytes_max / 4);
    }
  };

  void add(Job job) {
    const std::lock_guard lock{mutex};
    bytes += job.size();
    jobs.push_back(std::move(job));
    changed.notify_all();
  }

  void run() {
    std::unique_lock lock{mutex};
    for (;;) {
      changed.wait(lock, [this] { return is_stopping || !jobs.empty(); });
      if (jobs.empty() || is_abandoned) return;
      const Job job = std::move(jobs.front());
      jobs.pop_front();
      lock.unlock();
      if (job.chunk) {
        job.series->write(*job.chunk);
      } else {
        job.series->close();
      }
      lock.lock();
      job.series->progress = job.series->current();
      bytes -= job.size();
      changed.notify_all();
    }
  }

  std::mutex mutex;
  std::condition_variable changed;
  std::deque<Job> jobs;
  std::size_t bytes = 0;  ///< Includes the job that is being written.
  bool is_stopping = false;
  bool is_abandoned = false;
};

BackupWriter::BackupWriter()
    : queue_(std::make_shared<Queue>()), thread_([queue = queue_] { queue->run(); }) {}

BackupWriter::~BackupWriter() {
  std::unique_lock lock{queue_->mutex};
  queue_->is_stopping = true;
  queue_->changed.notify_all();
  if (queue_->changed.wait_for(lock, backup_drain_time, [this] { return queue_->bytes == 0; })) {
    lock.unlock();
    thread_.join();
  } else {
    queue_->is_abandoned = true;
    thread_.detach();
  }
}

std::shared_ptr<BackupWriter::Series> BackupWriter::open(Target target) {
  return std::make_shared<Series>(std::move(target));
}

bool BackupWriter::store(const std::shared_ptr<Series>& series, BackupChunk chunk) {
  if (queued_bytes() >= queued_bytes_max) return false;
  queue_->add({series, std::move(chunk)});
  return true;
}

void BackupWriter::close(const std::shared_ptr<Series>& series) {
  queue_->add({series, std::nullopt});
}

BackupWriter::Progress BackupWriter::progress_of(const Series& series) const {
  const std::lock_guard lock{queue_->mutex};
  return series.progress;
}

std::size_t BackupWriter::queued_bytes() const {
  const std::lock_guard lock{queue_->mutex};
  return queue_->bytes;
}

}  // namespace parley
