// SPDX-License-Identifier: Apache-2.0
//
// Finds the series in a backup directory, the times that they cover, and the files that they lack.
// The layout is OBJECT/NODE/SERIES/FILE (series_folder.h). There is no index, so directories that
// were copied from several nodes can simply be merged.
#pragma once

#include <map>
#include <vector>

#include "apps/control/backup/series_folder.h"

namespace parley {

/// Times that one base and the tails after it can restore.
struct RestorePath {
  std::uint64_t base = 0;
  BackupSpan span{};
};

struct BackupSeries {
  FilePath path{};
  BackupOrigin origin{};  ///< Only its writer is known while `bytes` is 0.
  // By number. Files that are known to be damaged are left out.
  std::map<std::uint64_t, BackupEntry> bases{};
  std::map<std::uint64_t, BackupEntry> tails{};
  std::map<std::uint64_t, FilePath> archives{};
  std::uint64_t bytes = 0;
  std::vector<std::string> problems{};

  /// How far the series is known to have come, whether or not that can be restored.
  LogPosition reached{};
  std::uint64_t reached_ms = 0;
  bool has_unknown_end = false;  ///< Its last tail is unreadable, and may have gone further.
  bool is_writing_base = false;
  FilePath first_file{};  ///< Retention deletes this one first.

  std::string node() const { return path.parent_path().filename(); }
  /// NODE/SERIES.
  std::string name() const { return node() + '/' + path.filename(); }
  BackupPoint end() const { return {&origin, reached, reached_ms}; }
  /// One for each base and each unbroken span that it can restore.
  std::vector<RestorePath> restore_paths() const;
};

/// Reads only the headers of the files in DIRECTORY/OBJECT, which may be from several clusters.
std::vector<BackupSeries> find_backup_series(const FilePath& object);

/// The times that can be restored, in order and without overlaps.
std::vector<BackupSpan> covered_times(std::span<const BackupSeries> all);
/// The times between those, and up to the latest time that a damaged series has reached.
std::vector<BackupSpan> uncovered_times(std::span<const BackupSeries> all);

}  // namespace parley
