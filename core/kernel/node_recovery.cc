// SPDX-License-Identifier: Apache-2.0
//
// How a node puts its recovery guard (recovery/guard.h) in front of its objects.
#include <algorithm>

#include "core/kernel/dapp_factory.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/node_state.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/policy.h"

namespace parley {

Participation Node::participation(InstanceId instance) const {
  return state_->guard == nullptr ? Participation::Voting : state_->guard->participation(instance);
}

const RecoveryGuard* Node::recovery_guard() const {
  return state_->guard;
}

void Node::State::add_guard(const Boot& boot) {
  std::vector<const InstanceRoute*> objects = recovery::guarded_objects(*tables, self);
  // The guard cannot count the records of an object that is running already.
  std::erase_if(objects, [&](const auto* route) { return hosted(route->id)->origin != sealer; });
  for (const InstanceRoute* route : objects) hosted(route->id)->guarded = boot.loss.has_value();
  if (guard != nullptr) return wake_guard_if(guard->on_reload(*tables, objects, boot.recovered));
  if (!boot.loss || objects.empty()) return;
  auto machine = std::make_unique<RecoveryGuard>(
      *tables, self, objects, *boot.loss,
      boot.founding ? tables->make_history_check(*tables, self, *boot.founding) : nullptr,
      boot.dismisses_torn_appends);
  guard = machine.get();
  for (const InstanceRoute* route : objects) {
    const auto log = boot.recovered.find(route->id);
    if (log != boot.recovered.end()) guard->on_recovered(route->id, last_of(log->second));
  }
  const auto place = std::find_if(instances.begin(), instances.end(),
                                  [](const Hosted& each) { return each.id > guard_instance; });
  instances.insert(place, {guard_instance, nullptr, nullptr, nullptr, std::move(machine),
                           std::make_shared<const Membership>()});
}

void Node::State::wake_guard_if(bool wanted) {
  if (wanted) locals.push_back({guard_instance, RequestId{}, RecoveryGuard::port_wake, {}});
}

bool Node::State::may_exchange(InstanceId instance, PrincipalId peer) {
  if (guard == nullptr || guard->is_open(instance, peer)) return true;
  note(kernel_notes::unconfirmed, {instance.value, peer.value});
  wake_guard_if(guard->on_peer_wanted(peer));
  return false;
}

bool Node::State::is_held(const Hosted& target) const {
  return target.guarded && !target.suspension && guard->holds_inputs(target.id);
}

/// A request beyond the limit gets no answer, and its caller times out.
void Node::State::hold(PendingLocal input) {
  constexpr std::size_t held_requests_max = 4'096;
  const std::optional<LocalRequest> local = local_request_of(input.request);
  // A DApp asks for its clients.
  const bool from_outside =
      input.port && (!local || dapp_of(tables->deployment, local->asker) != nullptr);
  if (from_outside && held_inputs.size() >= held_requests_max) {
    return note(kernel_notes::unconfirmed, {input.to.value, self.value});
  }
  held_inputs.push_back(std::move(input));
}

void Node::State::release_held() {
  if (guard == nullptr) return;
  guard->take_opened().for_each([&](PrincipalId peer) {
    for (const PublicationKey& key : dissemination.forget(peer)) {
      if (!hosted(key.instance)->guarded) continue;
      send_publication(*dissemination.find(key), PrincipalSet{peer});
    }
  });
  drain_locals();
  if (!std::exchange(may_release, false)) return;
  for (Hosted& each : instances) {
    if (each.guarded && !each.suspension && guard->has_lost(each.id))
      each.suspension =
          "it lost data that it cannot restore. An intact majority repairs it by itself, or with "
          "`parley apply --renew OBJECT`. Otherwise run `parley recover` at an intact node";
  }
  // One by one, because a timer's step may cancel the next.
  const auto is_free = [&](const TimerKey& key) { return !is_held(*hosted(key.instance)); };
  while (std::any_of(held_timers.begin(), held_timers.end(), is_free)) {
    const auto next = std::find_if(held_timers.begin(), held_timers.end(), is_free);
    const TimerKey key = *next;
    held_timers.erase(next);
    timer_fired({key});
  }
  for (PendingLocal& input : std::exchange(held_inputs, {})) {
    locals.push_back(std::move(input));
    drain_locals();
  }
}

}  // namespace parley
