// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/erasure.h"

#include <algorithm>

#include "apps/control/revision/cluster_identity.h"

namespace parley::revision {

Erasure judge_erasure(InstanceId log, const Revision& stored, const HistoryIds& own) {
  if (!std::ranges::contains(stored.deleted, log)) return Erasure::Keep;
  // A revision of release 0.3.0 does not name its cluster. It will once all nodes are upgraded.
  if (!stored.histories && !own.empty()) return Erasure::Keep;
  if (compare_ids(own, stored.histories.value_or(HistoryIds{})) == Kinship::Other)
    return Erasure::SetAside;
  const bool is_kept = stored.safeguards && stored.safeguards->kept.contains(log);
  const bool is_needed = std::ranges::any_of(stored.instances, [&](const InstanceRecord& each) {
    return each.predecessor == log && each.stage == InstanceStage::Incoming;
  });
  return is_kept || is_needed ? Erasure::Keep : Erasure::Erase;
}

}  // namespace parley::revision
