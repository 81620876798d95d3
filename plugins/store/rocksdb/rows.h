// SPDX-License-Identifier: Apache-2.0
//
// Reads the rows of a database as logs, one row at a time, and verifies each.
#pragma once

#include <map>
#include <set>

#include "core/api/store.h"
#include "plugins/store/rocksdb/engine.h"
#include "plugins/store/rocksdb/layout.h"

namespace parley::rocksdb {

struct Survey {
  std::set<InstanceId> instances{};  ///< All that have rows.
  /// Each log up to its first damaged or missing record; none without its whole snapshot.
  std::map<InstanceId, Log> logs{};
  std::uint64_t digest = 0;  ///< Of these logs, as in Summary.
  std::string damage{};      ///< The first that was found; empty: none.
};

/// Reads every row of every instance.
Survey survey_rows(engine::DB& db);

/// The snapshot, and the records either in memory or as a stream, which `db` must outlive.
Result<Recovered> read_rows(engine::DB& db, InstanceId instance, const Log& log, bool as_stream);

}  // namespace parley::rocksdb
