// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/waiting_pages.h"

#include "apps/control/status/cluster_conditions.h"
#include "apps/control/status/configuration.h"
#include "apps/control/status/summary.h"
#include "apps/host/dashboard/status_json.h"
#include "apps/host/os/metrics.h"
#include "parley_version.h"

namespace parley {

HttpResponse waiting_page(const std::string& path, const OpenedDeployment& own,
                          const std::string& node, const std::string& reason, ConditionKind kind) {
  const dashboard::ConditionView condition = dashboard::view_of_condition({kind, "", reason}, node);
  if (path == "/healthz") return {.body = "ok\n"};
  if (path == "/metrics") {
    MetricsText out;
    out.gauge("parley_ready", "1 when the node can serve.", {}, 0);
    out.gauge("parley_condition", "1 for each condition that the node finds by itself.",
              {{"condition", condition.name}, {"effect", condition.effect}, {"instance", ""}}, 1);
    out.process();
    return {.body = out.text()};
  }
  if (path != "/status")
    return {
        .status = 503, .body = reason + '\n', .headers = {{"Parley-Conditions", condition.name}}};
  // Without an observer, `parley status` asks every other node too.
  dashboard::ClusterStatus status{.deployment = own.deployment.name,
                                  .nodes_total = own.deployment.principals.size()};
  status.nodes.push_back(dashboard::answered_with({.version = PARLEY_VERSION,
                                                   .config_hash = own.digests.shared,
                                                   .unready_because = reason,
                                                   .conditions = {condition}}));
  status.nodes.back().name = node;
  for (const ObjectEntry& object : own.deployment.objects)
    status.instances.push_back(dashboard::describe_object(own.deployment, object));
  dashboard::summarize(status);
  return {.content_type = "application/json", .body = dashboard::encode_status(status) + '\n'};
}

}  // namespace parley
