// SPDX-License-Identifier: Apache-2.0
//
// Damage to single records of a simulated disk, in the form in which the host hands it to a backend
// that repairs gaps (apps/host/storage/store_remains.h).
#pragma once

#include <map>

#include "apps/lab/world/disk.h"
#include "core/kernel/tables.h"

namespace parley {

class LostRecords {
 public:
  /// Whether the host would keep the intact records of this node's damaged store.
  static bool are_repairable(const Tables& tables, PrincipalId node);

  /// Empties up to two records of each object. Precondition: the node is down.
  LostRecords(Disk& disk, const Tables& tables, PrincipalId node, Prng& prng);

  /// Whether the disk still has one of the empty records.
  bool remain_on(const Disk& disk) const;
  /// Makes them readable again. Precondition: the node is down.
  void put_back(Disk& disk) const;

 private:
  using Records = std::map<std::pair<InstanceId, LogIndex>, SharedBytes>;
  static void overwrite(Disk& disk, const Records& records, std::vector<StoreChange> changes);

  Records originals_;
};

}  // namespace parley
