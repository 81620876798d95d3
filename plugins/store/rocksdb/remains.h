// SPDX-License-Identifier: Apache-2.0
//
// Reads every intact row of a damaged database into memory: those that RocksDB can reach around
// damaged blocks of its tables, and then all intact batches of its log files.
#pragma once

#include "core/api/store.h"
#include "plugins/store/rocksdb/engine.h"

namespace parley::rocksdb {

/// For StoreFactory::read_remains. Empty if the sync mark is lost or RocksDB cannot open the files.
std::vector<LogRemains> remains_of(const std::filesystem::path& directory,
                                   const engine::Options& options);

}  // namespace parley::rocksdb
