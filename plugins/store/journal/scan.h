// SPDX-License-Identifier: Apache-2.0
//
// Reads every file of a journal once, without changing any: finds where each instance's log is,
// and decides whether the journal is intact, has a torn tail or is damaged.
//
// The sync mark of a journal holds frame numbers, its oldest and newest file, and the synced
// size and the salt of the newest file.
#pragma once

#include <map>

#include "core/api/store.h"
#include "plugins/store/journal/log_file.h"

namespace parley::journal {

struct JournalScan {
  StoreReport report{};
  std::map<FileNumber, FileState> files{};
  /// Files that were being created or removed when the store stopped.
  std::vector<std::filesystem::path> leftovers{};
  /// In a damaged journal: of each log, the latest state that can be read completely.
  std::map<InstanceId, Places> logs{};
  /// No file, frame or sync mark has a higher number.
  std::uint64_t highest_number = 0;
};

/// `from_disk`: drop the cached pages of each file before reading it.
Result<JournalScan> scan_journal(const std::filesystem::path& directory, bool from_disk);

}  // namespace parley::journal
