// SPDX-License-Identifier: Apache-2.0
//
// `parley backup list`, `verify` and `restore`. Each returns the exit code.
#pragma once

#include "apps/parley/objects/object_commands.h"

namespace parley {

struct BackupRequest {
  ObjectRequest object{};   ///< Without a name: every object that is backed up.
  std::string directory{};  ///< Empty: that of [backup].
  std::string node{};       ///< Empty: the files of all nodes.
  // Only for a restore.
  std::string time{};
  std::string output{};  ///< Empty: the state goes into the cluster.
  bool replace = false;
};

int report_backups(const BackupRequest& request, bool verifies);
int restore_backup(const BackupRequest& request);

}  // namespace parley
