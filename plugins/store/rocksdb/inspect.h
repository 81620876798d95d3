// SPDX-License-Identifier: Apache-2.0
//
// Decides whether a database that is not open is intact, has a torn tail or is damaged.
//
// The sync mark of this store holds sequence numbers and, as `newest_file`, the number of the log
// file. After a clean close, `oldest_file` and `file_identity` are the number and the checksum of
// the manifest.
#pragma once

#include "plugins/store/disk/sync_mark.h"
#include "plugins/store/rocksdb/engine.h"

namespace parley::rocksdb {

struct Inspection {
  StoreReport report{};
  std::optional<disk::SyncMark> mark{};
};

/// Changes no file. `from_disk`: drop cached pages first, and verify every block of every table.
Result<Inspection> inspect_database(const std::filesystem::path& directory,
                                    const engine::Options& options, bool from_disk);

/// Records the current manifest in `mark`, if it can be read.
void record_manifest(const std::filesystem::path& directory, disk::SyncMark& mark);

/// Changes a damaged database so that RocksDB opens it: cuts the log at the first damage, and
/// rebuilds the manifest from the tables if it is unusable.
Status make_openable(const std::filesystem::path& directory, const engine::Options& options);

}  // namespace parley::rocksdb
