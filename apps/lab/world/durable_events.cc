// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/durable_events.h"

#include <algorithm>
#include <utility>

#include "apps/assembly/runners/role_runner.h"
#include "apps/service/object_status.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

std::unique_ptr<Machine> serve_recorded_object(std::unique_ptr<Role> role,
                                               const BackendSpec& spec) {
  return serve_object(record_role(std::move(role)), spec);
}

}  // namespace

const Role* role_in(const Machine* machine) {
  if (const auto* program = dynamic_cast<const RoleMachine*>(machine)) return &program->role();
  const auto* backend = dynamic_cast<const RoleRunner*>(backend_in(machine));
  const RoleMachine* const role = backend == nullptr ? nullptr : backend->role_machine();
  return role == nullptr ? nullptr : &role->role();
}

RoleEngines recording_engines(std::set<std::string> instances) {
  return {std::move(instances), &run_recorded_role, &serve_recorded_object};
}

void DurableEvents::on_step(const World& world, PrincipalId node, bool is_ignored) {
  const Role* role = role_in(world.machine(node, instance_));
  std::vector<RoleEvent> events;
  if (role != nullptr) events = take_role_events(*role);
  if (is_ignored) events.clear();
  waiting_[node.value].push_back(std::move(events));
}

std::vector<RoleEvent> DurableEvents::on_step_durable(PrincipalId node) {
  std::vector<RoleEvent> events = std::move(waiting_[node.value].front());
  waiting_[node.value].pop_front();
  return events;
}

std::size_t DurableEvents::on_crashed(PrincipalId node) {
  std::size_t undone = 0;
  for (const auto& events : std::exchange(waiting_[node.value], {})) undone += events.size();
  return undone;
}

bool DurableEvents::is_busy(const World& world) const {
  const auto is_of_role = [&](const TimerKey& key) {
    const auto timer = static_cast<std::uint32_t>(key.timer);  // Without the machine's generation.
    return key.instance == instance_ && key.owner == TimerKey::Owner::Machine &&
           (timer < timer_engine_tick.value || timer == RoleMachine::timer_continue.value);
  };
  for (std::uint32_t node = 0; node < waiting_.size(); ++node) {
    const bool has_events = std::any_of(waiting_[node].begin(), waiting_[node].end(),
                                        [](const auto& events) { return !events.empty(); });
    if (has_events || world.has_timer(PrincipalId{node}, is_of_role)) return true;
  }
  return false;
}

bool DurableEvents::is_sending(const World& world) const {
  const auto is_repetition = [&](const TimerKey& key) {
    return key.instance == instance_ && key.owner == TimerKey::Owner::Publication;
  };
  for (std::uint32_t node = 0; node < waiting_.size(); ++node) {
    if (world.has_timer(PrincipalId{node}, is_repetition)) return true;
  }
  return false;
}

}  // namespace parley
