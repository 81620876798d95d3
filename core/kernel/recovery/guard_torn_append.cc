// SPDX-License-Identifier: Apache-2.0
//
// For which objects a torn append still needs the word of the peers.
#include <algorithm>

#include "core/kernel/recovery/guard.h"

namespace parley {

/// Whether the object cannot recover, so that its members must remember each other's votes.
bool RecoveryGuard::needs_witnesses(const Guarded& guarded) const {
  return guarded.policy == OnDataLoss::Refuse && histories_ && !histories_->has_earlier_rules();
}

/// Only in the replay of a trace from before Boot::dismisses_torn_appends.
bool RecoveryGuard::doubts_last_vote(const Guarded& guarded) const {
  return !dismisses_torn_appends_ && own_.torn && !guarded.confirmed && guarded.had_records &&
         needs_witnesses(guarded);
}

/// Another member's torn append may have held the only record of this node's last vote. If the
/// others are a majority, they renew the object without both.
bool RecoveryGuard::shares_torn_append_with_minority(const Guarded& guarded) const {
  const PrincipalSet& members = guarded.members->members;
  const std::size_t others = (members & torn_peers_).size();
  const Deployment& deployment = tables_->deployment;
  return others > 0 && others + 1 + majority(members.size()) <= members.size() &&
         deployment.isolates_loss &&
         (tables_->backend_guarantees(*deployment.object(guarded.route->id)) &
          PARLEY_GUARANTEE_LOG) != 0;
}

void RecoveryGuard::give_up(const Guarded& guarded) {
  histories_->on_loss(guarded.route->id);
  history_state_ = histories_->durable_state();
  own_changed_ = true;
}

bool RecoveryGuard::awaits_all_members(const Guarded& guarded) const {
  return own_.torn && guarded.policy == OnDataLoss::Refuse && !guarded.confirmed;
}

bool RecoveryGuard::has_only_torn_append(const Guarded& guarded) const {
  if (!dismisses_torn_appends_ || loss_ || own_.refused) return false;
  const auto request = own_.recoveries.find(guarded.route->id);
  if (request != own_.recoveries.end()) return request->second.last_append_only;
  return awaits_all_members(guarded) && !has_unrepaired_loss();
}

}  // namespace parley
