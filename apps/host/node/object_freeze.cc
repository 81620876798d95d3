// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/object_freeze.h"

#include "apps/host/node/object_call.h"

namespace parley {

void serve_freeze(ObjectCodes& codes, const ObjectService& service, InstanceId object,
                  std::string_view body, HttpListener::Respond respond) {
  const Tables& tables = service.tables();
  const ObjectEntry& entry = *tables.deployment.object(object);
  const bool freezes = body == "freeze";
  if (!freezes && body != "unfreeze")
    return respond(json_failure(400, "expected freeze or unfreeze"));
  if (!service.capabilities(entry).has(Capability::WholeState)) {
    return respond(json_failure(501, "it has no single log. " + how_to_change_code(tables, entry)));
  }
  if (!entry.callers().contains(service.self())) {
    return respond(json_failure(503, "only the object's `clients` take this request"));
  }
  if (const std::string obstacle = freezes ? codes.freeze_obstacle(object) : "";
      !obstacle.empty()) {
    return respond(json_failure(400, obstacle));
  }
  codes.propose(object, freezes, [respond = std::move(respond)](bool is_committed) {
    respond(is_committed
                ? HttpResponse{.content_type = "application/json", .body = "{}\n"}
                : json_failure(504, "no quorum has confirmed it, so the outcome is unknown"));
  });
}

}  // namespace parley
