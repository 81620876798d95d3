// SPDX-License-Identifier: Apache-2.0
//
// Writes the backup files of one node on a thread of its own. The node's thread never touches the
// backup disk and never waits for it: what does not fit into a bounded queue is refused.
#pragma once

#include <memory>
#include <thread>

#include "apps/host/backup/backup_file.h"

namespace parley {

class BackupWriter {
 public:
  static constexpr std::size_t queued_bytes_max = std::size_t{32} << 20;

  struct Target {
    std::filesystem::path series{};
    BackupOrigin origin{};
    Duration retention{};
    std::filesystem::path data_dir{};  ///< If it is on the same file system, room is left for it.
  };
  struct Progress {
    std::uint64_t restorable_to_ms = 0;  ///< By durable files; 0: nothing yet.
    std::string failure{};               ///< After one, nothing more of the series is written.
  };
  class Series;

  BackupWriter();
  /// Gives the queue a few seconds. A thread that hangs on its disk is left behind.
  ~BackupWriter();
  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  static std::shared_ptr<Series> open(Target target);
  /// False: the queue is full.
  bool store(const std::shared_ptr<Series>& series, BackupChunk chunk);
  /// Removes a base that is incomplete. Every series must be closed.
  void close(const std::shared_ptr<Series>& series);

  Progress progress_of(const Series& series) const;
  std::size_t queued_bytes() const;

 private:
  struct Queue;

  std::shared_ptr<Queue> queue_;
  std::thread thread_;
};

}  // namespace parley
