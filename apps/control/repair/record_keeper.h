// SPDX-License-Identifier: Apache-2.0
//
// Restores `cluster.toml` or its spare copy if one is damaged or removed while the node runs.
// Without both, the next start would refuse the directory. It belongs to the node's thread, which
// is the only other writer of these files.
#pragma once

#include <optional>

#include "apps/control/control_log.h"
#include "apps/control/file_path.h"
#include "apps/control/start/cluster_record.h"

namespace parley {

class RecordKeeper {
 public:
  explicit RecordKeeper(FilePath directory)
      : directory_(std::move(directory)), known_(read_intact_record(directory_)) {}

  /// Call it every second.
  void check(ControlLog& log);

 private:
  FilePath directory_;
  std::optional<ClusterRecord> known_;
  unsigned failed_checks_ = 0;
};

}  // namespace parley
