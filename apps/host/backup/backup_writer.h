// SPDX-License-Identifier: Apache-2.0
//
// Writes the backup files of one node on a thread of its own. The node's thread never touches the
// backup disk and never waits for it: what does not fit into a bounded queue is refused.
#pragma once

#include <memory>
#include <thread>

#include "apps/control/backup/series_writer.h"

namespace parley {

class BackupWriter final : public BackupQueue {
 public:
  BackupWriter();
  /// Gives the queue a few seconds. A thread that hangs on its disk is left behind.
  ~BackupWriter() override;
  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  FilePath directory(const std::string& path) override;
  std::shared_ptr<DeploymentArchive> make_archive(const FilePath& node) override;
  void add(const std::shared_ptr<Series>& series, std::optional<BackupChunk> chunk) override;
  SeriesWriter::Progress progress_of(const Series& series) const override;
  std::size_t queued_bytes() const override;

 private:
  struct Queue;

  std::shared_ptr<Queue> queue_;
  std::thread thread_;
};

}  // namespace parley
