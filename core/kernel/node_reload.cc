// SPDX-License-Identifier: Apache-2.0
//
// How a node changes to the tables and keys of a Reload.
#include <utility>

#include "core/kernel/node_state.h"
#include "core/kernel/recovery/guard.h"

namespace parley {

void Node::State::reload(const Reload& reload) {
  PARLEY_ASSERT(reload.tables != nullptr && reload.keys != nullptr);
  // What waits in batches refers to the previous rules.
  if (router) std::exchange(router, nullptr)->stop();
  while (!gatherings.empty()) release(gatherings.begin());
  while (!batches.empty()) send_batch(batches.begin());
  // The previous tables and their plugins stay alive until nothing refers to them.
  const auto previous = std::exchange(sealer, std::make_shared<const Sealer>(reload, self));
  tables = reload.tables.get();
  has_digests = tables->has_digests();
  has_bundles = tables->has_bundles();
  for (Hosted& each : instances) {
    if (each.route != nullptr) each.route = tables->instance(each.id);
  }
  if (guard != nullptr) guard->on_reload(*tables);
  renew_machine_parts();
  if (uses_router) router = tables->make_router(*tables, self, *this);
  // An unfinished publication is repeated until it is acknowledged. Under a seal that its
  // verifiers stop accepting, it would never finish.
  for (const PublicationKey& key : dissemination.reload(*tables)) begin(key);
}

}  // namespace parley
