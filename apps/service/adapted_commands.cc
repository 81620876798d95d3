// SPDX-License-Identifier: Apache-2.0
#include "apps/service/adapted_commands.h"

#include "apps/service/encoded_call.h"
#include "core/api/versioned_object.h"

namespace parley {

std::optional<ByteView> invoked_command(const resp::CallTarget& target, ByteView method) {
  const Bytes prefix = target.invoked_method({});
  if (!text_of(method).starts_with(text_of(prefix))) return std::nullopt;
  method = method.subspan(prefix.size());
  return decode_command_view(method) ? std::optional{method} : std::nullopt;
}

std::optional<Bytes> adapted_command(ObjectService& service, InstanceId object, ByteView command) {
  const std::uint32_t version = service.cluster_version(object);
  if (version >= cluster_version_supported) return std::nullopt;
  const auto* const versioned =
      dynamic_cast<const VersionedObject*>(service.target(object).empty_object());
  return versioned == nullptr ? std::nullopt : versioned->adapted_to(command, version);
}

void adapt_call(ObjectService& service, ServiceRequest& request) {
  if (request.port != port_call || service.target(request.instance).commands() == nullptr) return;
  std::optional<Bytes> method =
      adapted_command(service, request.instance, resp::parts_of_call(request.value).method);
  std::optional<Call> call = method ? decode_call(request.value) : std::nullopt;
  if (!call) return;
  call->method = *std::move(method);
  request.value = encode_call(*call);
}

}  // namespace parley
