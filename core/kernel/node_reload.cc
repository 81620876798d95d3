// SPDX-License-Identifier: Apache-2.0
//
// How a node changes to the tables and keys of a Reload.
#include <utility>

#include "core/kernel/node_state.h"
#include "core/kernel/recovery/guard.h"

namespace parley {

void Node::State::add_instance(const InstanceRoute& route) {
  std::unique_ptr<Component> component;
  if (route.create_component) component = route.create_component(self);
  std::unique_ptr<Machine> machine = route.create(self, component.get());
  if (Hosted* const earlier = hosted(route.id)) earlier->machine.reset();  // Before its tables go.
  std::erase_if(instances, [&](const Hosted& each) { return each.id == route.id; });
  instances.insert(
      std::ranges::lower_bound(instances, route.id, {}, &Hosted::id),
      {route.id, &route, sealer, std::move(component), std::move(machine), route.membership});
}

void Node::State::stop(Hosted& hosted) {
  hosted.route = hosted.first_route;
  hosted.stopped = true;
  hosted.guarded = false;
  hosted.suspension = "the node no longer hosts it";
  hosted.machine.reset();
  hosted.component.reset();
  may_release = true;
  if (!hosted.route->roles.empty()) return;
  // Calls that are still in flight inspect an empty machine.
  hosted.machine = hosted.route->create(self, nullptr);
  const Recovered nothing;
  hosted.machine->step(Start{self, hosted.route->membership, nothing}, effects);
}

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
    if (each.route == nullptr || each.stopped) continue;
    each.route = tables->instance(each.id);
    if (each.route == nullptr || !each.route->hosts.contains(self)) stop(each);
  }
  for (const InstanceRoute& route : tables->instances) {
    const Hosted* const running = hosted(route.id);
    if (!route.hosts.contains(self)) continue;
    if (running == nullptr || running->stopped) {
      add_instance(route);
    } else if (!route.roles.empty() && reload.recovered.contains(route.id)) {
      const std::uint64_t generation = running->generation + 1;
      add_instance(route);
      hosted(route.id)->generation = generation;
    }
  }
  Boot settings = later_boot;
  settings.recovered = reload.recovered;
  const bool had_guard = guard != nullptr;
  add_guard(settings);
  renew_machine_parts();
  if (uses_router) router = tables->make_router(*tables, self, *this);
  // An unfinished publication is repeated until it is acknowledged. Under a seal that its
  // verifiers stop accepting, it would never finish.
  for (const PublicationKey& key : dissemination.reload(*tables)) {
    if (hosted(key.instance)->origin == sealer) {
      dissemination.remove(key);  // The new machine resumes those that its log holds.
    } else {
      hosted(key.instance)->stopped ? finish(key) : begin(key);
    }
  }
  std::vector<PublicationKey> resumed;
  for (Hosted& each : instances) {
    if (each.id == guard_instance ? !had_guard : each.origin == sealer)
      start(each, settings, resumed);
  }
  resume(resumed);
  for (const InstanceRoute& route : tables->instances) {
    if (route.roles.empty() || !route.hosts.contains(self)) continue;
    // Only an open membership has more than one epoch.
    if (hosted(route.id)->membership->epoch != route.membership->epoch)
      membership_changed({route.id, route.membership});
  }
}

}  // namespace parley
