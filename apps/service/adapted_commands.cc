// SPDX-License-Identifier: Apache-2.0
#include "apps/service/adapted_commands.h"

#include "core/api/versioned_object.h"

namespace parley {

void adapt_command(ObjectService& service, ServiceRequest& request, SubmittedCall& call) {
  if (call.command.empty()) return;
  const std::uint32_t version = service.cluster_version(request.instance);
  if (version >= cluster_version_supported) return;
  const auto* const versioned =
      dynamic_cast<const VersionedObject*>(service.target(request.instance).empty_object());
  if (versioned == nullptr) return;
  if (const std::optional<Bytes> adapted = versioned->adapted_to(call.command, version))
    call.replace_command(request.value, *adapted);
}

std::uint64_t stamp_for(ObjectService& service, InstanceId object, const SubmittedCall& call) {
  return call.has_room_for(0) ? command_stamp(service, object) : service.stamp_ms(object);
}

void stamp_invoked(ObjectService& service, ServiceRequest& request, SubmittedCall& call) {
  const resp::CallTarget& called = service.target(request.instance);
  if (call.command.empty() || called.commands() == nullptr) return;
  // A branch is logged anyway, so its reads can log the time at their first attempt.
  if (called.commands()->has_tick() && called.empty_object()->reads_only(call.command))
    call.replace_command(request.value, resp::encode_tick(call.command));
  if (service.mutation() == ServiceMutation::UnstampedCommand) return;
  Bytes stamp;
  Writer{stamp}.varint(stamp_for(service, request.instance, call));
  call.replace_command(request.value, stamp, call.command.subspan(call.stamp_size));
}

}  // namespace parley
