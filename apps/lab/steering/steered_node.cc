// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/steered_node.h"

namespace parley::steering {

SteeredNode::SteeredNode(const Setting& setting, PrincipalId self, const RoleMachine& initial)
    : setting_(setting), self_(self), initial_(initial) {}

SteeredNode::SteeredNode(const SteeredNode& other)
    : setting_(other.setting_),
      self_(other.self_),
      initial_(other.initial_),
      machine_(std::make_unique<RoleMachine>(*other.machine_)),
      executed_(other.executed_),
      log_(other.log_),
      timers_(other.timers_) {
  attach_new_component();
  if (component_) component_->restore(other.component_->snapshot());
}

void SteeredNode::attach_new_component() {
  const InstanceRoute& route = *setting_.tables.instance(setting_.target.instance);
  if (setting_.tables.deployment.object(route.id) != nullptr) return machine_->attach(&executed_);
  if (!route.create_component || setting_.checked.role(self_).functions.empty()) return;
  component_ = route.create_component(self_);
  machine_->attach(component_.get());
}

void SteeredNode::start(Prng& choices, Effects& effects) {
  machine_ = std::make_unique<RoleMachine>(initial_);
  executed_ = {};
  timers_.clear();
  attach_new_component();
  Recovered recovered;
  for (const SharedBytes& record : log_) {
    recovered.records.push_back({LogIndex{recovered.records.size() + 1}, to_bytes(record)});
  }
  const SharedMembership& members = setting_.tables.instance(setting_.target.instance)->membership;
  step(Start{self_, members, recovered}, choices, effects);
}

void SteeredNode::step(const Input& input, Prng& choices, Effects& effects) {
  // A program may fire for ever. What is left after this many effects waits for the next input.
  constexpr std::size_t effects_max = 4'096;
  if (const auto* fired = std::get_if<TimerFired>(&input)) std::erase(timers_, fired->timer);
  machine_->step(input, effects);
  for (std::size_t i = 0; i < effects.size(); ++i) {
    if (const auto* draw = std::get_if<Draw>(&effects[i])) {
      machine_->step(Drawn{choices.below(draw->bound)}, effects);
    } else if (const auto* persist = std::get_if<Persist>(&effects[i])) {
      log_.push_back(std::get<Append>(persist->change).record);
    } else if (const auto* cancel = std::get_if<CancelTimer>(&effects[i])) {
      std::erase(timers_, cancel->timer);
    } else if (const auto* set = std::get_if<SetTimer>(&effects[i])) {
      if (set->timer != RoleMachine::timer_continue) {
        std::erase(timers_, set->timer);
        timers_.push_back(set->timer);
      } else if (i < effects_max) {
        machine_->step(TimerFired{RoleMachine::timer_continue}, effects);
      }
    }
  }
}

}  // namespace parley::steering
