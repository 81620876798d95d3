// SPDX-License-Identifier: Apache-2.0
//
// Says whose history a series of a backup holds, and orders the states of two series. Names and
// times cannot do that: a restore drill has the same names as production, and clocks can be wrong.
#pragma once

#include <compare>

#include "apps/control/code/object_code.h"
#include "apps/control/file_path.h"
#include "apps/control/revision/revision.h"
#include "apps/service/backup/backup_recorder.h"

namespace parley {

struct BackupIdentity {
  revision::HistoryIds cluster{};  ///< As ClusterIdentity::known. Byzantine objects have no ids.
  /// Random, and kept in the node's directory. It is 0 in the files of release 0.3.0.
  std::uint64_t writer = 0;
};

/// What all files of a series have in common. Release 0.3.0 wrote only the first two fields.
struct BackupOrigin {
  std::string deployment{};
  ObjectCode code{};
  BackupIdentity identity{};
  InstanceId instance{};
  std::uint64_t history = 0;  ///< 0: the instance has no id.
  bool is_durable = false;
  bool is_first_start = false;  ///< The node's store had never run before.

  bool is_legacy() const { return identity.writer == 0; }
};

/// The history ids decide. Without a common instance, both must be from one node's directory.
bool is_same_cluster(const BackupIdentity& left, const BackupIdentity& right);

/// What a node's directory says about its cluster. Both fields may be empty.
BackupIdentity read_backup_identity(const FilePath& directory);
Status write_backup_writer(const FilePath& directory, std::uint64_t writer);

/// The end of a base or a tail.
struct BackupPoint {
  const BackupOrigin* origin = nullptr;  ///< The same pointer means the same series.
  LogPosition position{};
  std::uint64_t time_ms = 0;
};

/// Compares two points of one cluster. They are unordered if their logs have no common numbering.
std::partial_ordering compare_in_log(const BackupPoint& left, const BackupPoint& right);
/// The time decides only where the log does not.
bool is_later(const BackupPoint& left, const BackupPoint& right);

}  // namespace parley
