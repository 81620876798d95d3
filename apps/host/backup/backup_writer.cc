// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_writer.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

#include "apps/host/backup/local_archive.h"
#include "apps/host/storage/local_files.h"

namespace parley {
namespace {

constexpr Duration backup_drain_time = 3s;
constexpr std::size_t backup_chunk_overhead = 1'024;

}  // namespace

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
      SeriesWriter::Progress progress = job.series->writer.write(job.chunk);
      lock.lock();
      job.series->progress = std::move(progress);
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

FilePath BackupWriter::directory(const std::string& path) {
  return local_file(path);
}

std::shared_ptr<DeploymentArchive> BackupWriter::make_archive(const FilePath& node) {
  return make_local_archive(node);
}

void BackupWriter::add(const std::shared_ptr<Series>& series, std::optional<BackupChunk> chunk) {
  queue_->add({series, std::move(chunk)});
}

SeriesWriter::Progress BackupWriter::progress_of(const Series& series) const {
  const std::lock_guard lock{queue_->mutex};
  return series.progress;
}

std::size_t BackupWriter::queued_bytes() const {
  const std::lock_guard lock{queue_->mutex};
  return queue_->bytes;
}

}  // namespace parley
