// SPDX-License-Identifier: Apache-2.0
//
// Finds the series in a backup directory, the times that they cover, and the files that have
// outlived the retention. The layout is OBJECT/NODE/SERIES/NUMBER.{base,tail}. There is no index,
// so directories that were copied from several nodes can simply be merged.
#pragma once

#include <map>
#include <vector>

#include "apps/control/backup/backup_file.h"

namespace parley {

/// Times that one base and the tails after it can restore.
struct RestorePath {
  std::uint64_t base = 0;
  BackupSpan span{};
};

struct BackupSeries {
  FilePath path{};
  BackupOrigin origin{};
  // By number. Files that are known to be damaged are left out.
  std::map<std::uint64_t, BackupSpan> bases{};
  std::map<std::uint64_t, BackupSpan> tails{};
  std::uint64_t bytes = 0;
  std::vector<std::string> problems{};

  std::string node() const { return path.parent_path().filename(); }
  /// One for each base and each unbroken span that it can restore.
  std::vector<RestorePath> restore_paths() const;
};

/// Reads only the headers of the files in DIRECTORY/OBJECT.
std::vector<BackupSeries> find_backup_series(const FilePath& object);

/// Keeps the backup of another deployment only if there is none of this one.
void select_series(std::vector<BackupSeries>& all, const Deployment& deployment);

/// The times that can be restored, in order and without overlaps.
std::vector<BackupSpan> covered_times(std::span<const BackupSeries> all);

/// Deletes the deployment's files beside the series `active` that no time from `cutoff_ms` on
/// needs, and what failed attempts have left behind.
void prune_backups(const FilePath& active, const std::string& deployment, std::uint64_t cutoff_ms);

}  // namespace parley
