// SPDX-License-Identifier: Apache-2.0
#include "apps/service/feeding_backend.h"

#include "apps/service/object_service.h"
#include "core/base/limits.h"
#include "core/objects/engine.h"

namespace parley {

Bytes FeedOrder::encode() const {
  Bytes value;
  Writer out{value};
  out.u8(static_cast<std::uint8_t>(mode));
  out.principals(sources);
  out.flag(skips_events);
  if (start) out.varint(*start);
  return value;
}

std::optional<FeedOrder> FeedOrder::decode(ByteView value) {
  Reader in{value};
  FeedOrder order{.mode = static_cast<Mode>(in.u8()),
                  .sources = in.principals(limits::principals_count_max),
                  .skips_events = in.flag()};
  if (in.remaining() > 0) order.start = in.varint();
  if (order.mode > Mode::Events || order.start > feed_end_position) in.fail();
  return in.finished(std::move(order));
}

const FeedingBackend* feeding_backend_in(const Machine* machine) {
  const auto* const engine = dynamic_cast<const ObjectEngine*>(machine);
  return engine == nullptr ? nullptr : dynamic_cast<const FeedingBackend*>(&engine->backend());
}

PrincipalSet feed_sources(const ObjectService& service, InstanceId object) {
  const ReplicaSupervisor* const supervisor = service.supervisor_of(object);
  const SharedMembership membership = service.driver().membership(object);
  if (supervisor == nullptr || membership == nullptr) return {};
  // A standby may know only the initial members, but the present ones send it their reports.
  PrincipalSet sources = membership->members;
  for (const auto& [peer, report] : supervisor->engine().host_reports()) sources.insert(peer);
  return (sources & supervisor->route().hosts) - PrincipalSet{service.self()};
}

bool is_feed_known_absent(ObjectService& service, InstanceId object) {
  const ReplicaSupervisor* const supervisor = service.supervisor_of(object);
  return supervisor == nullptr ||
         supervisor->engine().version_supported() < cluster_version_event_feed ||
         service.is_version_known_below(object, cluster_version_event_feed);
}

}  // namespace parley
