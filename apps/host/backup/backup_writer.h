// SPDX-License-Identifier: Apache-2.0
//
// Writes the backup files of one node on a thread of its own. The node's thread never touches the
// backup disk and never waits for it: what does not fit into a bounded queue is refused.
#pragma once

#include <memory>
#include <mutex>

#include "apps/control/backup/series_writer.h"
#include "apps/host/os/spooler.h"

namespace parley {

class BackupWriter final : public BackupQueue {
 public:
  FilePath directory(const std::string& path) override;
  std::shared_ptr<DeploymentArchive> make_archive(const FilePath& node) override;
  void add(const std::shared_ptr<Series>& series, std::optional<BackupChunk> chunk) override;
  SeriesWriter::Progress progress_of(const Series& series) const override;
  std::size_t queued_bytes() const override { return spooler_.queued_bytes(); }

 private:
  std::shared_ptr<std::mutex> progress_mutex_ = std::make_shared<std::mutex>();
  Spooler spooler_{"backup", 3s};
};

}  // namespace parley
