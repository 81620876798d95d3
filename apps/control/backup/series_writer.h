// SPDX-License-Identifier: Apache-2.0
//
// Stores the chunks of one series of a backup, and applies the retention. It waits for the backup
// disk, so it runs from a BackupQueue and not on the node's thread.
#pragma once

#include "apps/control/backup/backup_file.h"

namespace parley {

class SeriesWriter {
 public:
  struct Target {
    FilePath series{};
    BackupOrigin origin{};
    Duration retention{};
    std::string data_dir{};  ///< If it is on the same file system, room is left for it.
  };
  struct Progress {
    std::uint64_t restorable_to_ms = 0;  ///< By durable files; 0: nothing yet.
    std::string failure{};               ///< After one, nothing more of the series is written.
  };

  explicit SeriesWriter(Target target) : target_(std::move(target)) {}

  /// Nullopt closes the series, which removes a base that is incomplete.
  Progress write(const std::optional<BackupChunk>& chunk);

 private:
  Status write_file(const BackupChunk& chunk);
  Status check_base() const;
  Status check_room(std::uint64_t size) const;

  Target target_;
  Status status_;
  std::optional<BackupFileWriter> base_;
  std::uint64_t base_bytes_ = 0;   ///< Of the base that is being written,
  std::uint64_t state_bytes_ = 0;  ///< and of the one before it.
  std::uint64_t last_base_ = 0;
  std::uint64_t tails_to_ms_ = 0;
  std::uint64_t pruned_at_ms_ = 0;
};

/// Runs the writers of a node in the order of their chunks. No function waits for the backup disk.
class BackupQueue {
 public:
  static constexpr std::size_t queued_bytes_max = std::size_t{32} << 20;

  /// Only the queue may use its fields.
  struct Series {
    SeriesWriter writer;
    SeriesWriter::Progress progress{};
  };

  virtual ~BackupQueue() = default;
  virtual FilePath directory(const std::string& path) = 0;
  /// As SeriesWriter::write. Every series must be closed.
  virtual void add(const std::shared_ptr<Series>& series, std::optional<BackupChunk> chunk) = 0;
  virtual SeriesWriter::Progress progress_of(const Series& series) const = 0;
  virtual std::size_t queued_bytes() const = 0;
};

}  // namespace parley
