// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/upcalls.h"

#include "core/kernel/upcall.h"

namespace parley {
namespace {

/// What an application takes to answer; a program that asks it without end goes on in time.
constexpr Duration answer_time = 10us;

}  // namespace

void Upcalls::on_released(PrincipalId node, const std::vector<NodeOutput::Told>& outputs) {
  for (const NodeOutput::Told& told : outputs) {
    if (tables_.instance(told.instance) == nullptr) continue;  // A change has added it.
    const InstanceRoute& route = *tables_.instance(told.instance);
    route.feed(node, told.port,
               [&](InstanceId to, PortId port) { submit(node, to, port, told.value); });
    Component* component = world_.component(node, told.instance);
    if (component == nullptr) continue;
    upcall(*component, *route.role_of(node), told, [&](PortId port, ByteView arguments) {
      submit(node, told.instance, port, SharedBytes{arguments});
    });
  }
}

/// Only a trial waits for the answer: the request is none of any caller's or process's.
void Upcalls::submit(PrincipalId node, InstanceId instance, PortId port, SharedBytes arguments) {
  if (trials_ != nullptr && trials_->judges(instance)) {
    return trials_->give(node, instance, port, to_bytes(arguments), answer_time);
  }
  const RequestId request{(++inputs_ << 32) | 0xFFFF'FFFE};
  world_.submit(node, instance, request, port, std::move(arguments), answer_time);
}

}  // namespace parley
