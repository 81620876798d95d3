// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_writer.h"

#include <algorithm>
#include <optional>

#include "apps/host/backup/local_archive.h"
#include "apps/host/storage/local_files.h"

namespace parley {
namespace {

constexpr std::size_t backup_chunk_overhead = 1'024;

}  // namespace

FilePath BackupWriter::directory(const std::string& path) {
  return local_file(path);
}

std::shared_ptr<DeploymentArchive> BackupWriter::make_archive(const FilePath& node) {
  return make_local_archive(node);
}

void BackupWriter::add(const std::shared_ptr<Series>& series, std::optional<BackupChunk> chunk) {
  // An object may write its whole base as one chunk, which must leave room for the tails.
  const std::size_t size =
      backup_chunk_overhead + std::min(chunk ? chunk->bytes.size() : 0, queued_bytes_max / 4);
  spooler_.add(size, [series, chunk = std::move(chunk), mutex = progress_mutex_] {
    SeriesWriter::Progress progress = series->writer.write(chunk);
    const std::lock_guard lock{*mutex};
    series->progress = std::move(progress);
  });
}

SeriesWriter::Progress BackupWriter::progress_of(const Series& series) const {
  const std::lock_guard lock{*progress_mutex_};
  return series.progress;
}

}  // namespace parley
