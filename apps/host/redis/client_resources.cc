// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/client_resources.h"

#include "apps/host/node/memory_capacity.h"
#include "apps/host/os/cgroup.h"
#include "apps/host/os/memory_limits.h"
#include "apps/service/call_limits.h"

namespace parley::resp {
namespace {

constexpr Duration stored_data_interval = 200ms;

/// Nodes that share a machine share its cores.
std::size_t default_socket_threads(const ClientPortParts& parts) {
  const Deployment& deployment = parts.tables.deployment;
  PrincipalSet nodes;
  for (const InstanceRoute& route : parts.tables.instances) nodes |= route.hosts;
  return socket_threads_for(usable_cores_count() /
                            nodes_on_machine_of(deployment, parts.self, nodes));
}

}  // namespace

ClientResources::ClientResources(const ClientPortParts& parts, Task on_measured)
    : parts_(parts),
      on_measured_(std::move(on_measured)),
      buffers_(parts.loop, parts.tables.deployment.principals[parts.self.value].name, {}, {}) {
  configure();
  timer_.start_after(stored_data_interval);
}

void ClientResources::configure() {
  const RespSettings& resp = resp_of(parts_.tables.deployment);
  memory_.limit = lowest_memory_limit();
  socket_threads_.set_count(resp.io_threads > 0 ? resp.io_threads - 1
                                                : default_socket_threads(parts_));
  fit_buffers();
}

void ClientResources::fit_buffers() {
  const RespSettings& resp = resp_of(parts_.tables.deployment);
  buffers_.set_limits(buffer_limits(resp, memory_.available()), resp.request_timeout);
}

void ClientResources::measure() {
  if (parts_.driver.has_failed()) return;
  timer_.start_after(stored_data_interval);
  const InstanceRoute* const store =
      parts_.tables.instance(resp_of(parts_.tables.deployment).object);
  const std::uint64_t before = memory_.available();
  memory_ = measure_memory(parts_.objects,
                           store == nullptr ? InstanceId{} : parts_.objects.serving(store->id),
                           memory_.limit);
  if (memory_.available() != before) fit_buffers();
  on_measured_();
}

}  // namespace parley::resp
