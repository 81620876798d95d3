// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/result_exchange.h"

#include "apps/control/revision/registry_frames.h"
#include "apps/service/object_service.h"

namespace parley {

void ResultExchange::follow_service() {
  for (const auto& each : environment_.service().supervisors()) {
    if (ResultCheck* const check = each->result_check()) check->attach(*this);
  }
}

bool ResultExchange::on_frame(PrincipalId from, ByteView frame) {
  const std::optional<ByteView> message = revision::open_registry_frame(
      environment_.greeter(), from, environment_.self(), frame, revision::SealedKind::Results);
  if (!message) return false;
  Reader in{*message};
  const InstanceId object{in.u16()};
  // A peer that does not replicate the object with this node has no say in its results.
  if (!in.ok() || filter_.objection(from, object) != nullptr) return true;
  for (const auto& each : environment_.service().supervisors()) {
    if (each->route().id == object && each->result_check() != nullptr)
      each->result_check()->receive(from, in.rest());
  }
  return true;
}

void ResultExchange::send(PrincipalId to, InstanceId object, ByteView message) {
  const SharedBytes addressed = written([&](Writer& out) {
    out.u16(object.value);
    out.raw(message);
  });
  revision::send_sealed(environment_, to, addressed, revision::SealedKind::Results);
}

}  // namespace parley
