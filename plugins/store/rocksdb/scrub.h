// SPDX-License-Identifier: Apache-2.0
//
// Verifies the log file, the manifest and the tables of an open database. It opens the files by
// itself, so it needs no lock and keeps RocksDB's caches out of the check.
#pragma once

#include <map>

#include "core/api/store.h"
#include "plugins/store/rocksdb/engine.h"

namespace parley::rocksdb {

using FileSizes = std::map<std::filesystem::path, std::uint64_t>;

/// The tables, the manifest and CURRENT, each with the size that it must at least have.
FileSizes live_files(engine::DB& db);

struct ScrubbedFiles {
  FileSizes live{};
  std::filesystem::path log{};
  std::uint64_t log_synced = 0;  ///< The last synced sequence number in `log`. 0: there is none.
};
StoreScrub scrub_of(ScrubbedFiles files);

}  // namespace parley::rocksdb
