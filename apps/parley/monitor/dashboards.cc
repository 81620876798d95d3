// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/dashboards.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "apps/parley/monitor/embedded_sources.h"
#include "apps/parley/monitor/program_panels.h"
#include "apps/service/call_target.h"
#include "apps/service/resp_settings.h"
#include "core/base/digest.h"

namespace parley {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t grid_width = 24;
constexpr std::size_t panel_height = 8;
constexpr std::size_t panels_per_line_max = 4;

/// A plugin's texts may be any bytes.
std::string grafana_text(const Json& dashboard) {
  return dashboard.dump(2, ' ', false, Json::error_handler_t::replace) + '\n';
}

/// Only an object with Redis's commands reports its keys and caches.
bool has_redis_commands(const OpenedDeployment& opened) {
  const auto tables = opened.tables_to_inspect();
  return !tables || std::ranges::any_of((*tables)->objects, [](const auto& object) {
    return resp::CallTarget::of_object(*object).commands() != nullptr;
  });
}

/// Prefixes of the metrics that no node of this deployment exports.
std::vector<std::string> absent_metrics(const OpenedDeployment& opened) {
  const Deployment& deployment = opened.deployment;
  const auto hierarchies = static_cast<std::size_t>(
      std::count_if(deployment.programs.begin(), deployment.programs.end(),
                    [](const ProgramEntry& program) { return !program.topology.empty(); }));
  std::vector<std::string> absent;
  if (resp_of(deployment).object.empty() && resp_of(deployment).serve.empty())
    absent.emplace_back("parley_resp_");
  const std::vector<FrontendEntry>& frontends = frontends_of(deployment).entries;
  if (!std::ranges::contains(frontends, PortType::Plugin, &FrontendEntry::type)) {
    absent.emplace_back("parley_frontend_");
  } else if (!has_redis_commands(opened)) {
    // The bracket spares the queries of the quota, which subtract that metric only if it exists.
    absent.insert(absent.end(), {"parley_kv_keys", "parley_kv_cache_", "parley_kv_evicted_",
                                 "(parley_kv_memory_evictable_"});
  }
  if (hierarchies == 0) absent.emplace_back("parley_properties_");
  if (!deployment.objects.empty()) return absent;
  absent.insert(absent.end(),
                {"parley_is_leader", "parley_has_leader", "parley_replication_lag",
                 "parley_follower_lag", "parley_leader_changes", "parley_decided_", "parley_kv_",
                 "parley_failures_", "parley_state_", "parley_backup_"});
  if (hierarchies == deployment.programs.size()) absent.emplace_back("parley_members_");
  return absent;
}

/// Removes the queries that cannot have data.
void keep_possible_queries(Json& shipped, const std::vector<std::string>& absent) {
  Json targets = Json::array();
  for (Json& target : shipped["targets"]) {
    const auto expression = target["expr"].get<std::string>();
    const auto is_used = [&](const std::string& metric) { return expression.contains(metric); };
    if (std::any_of(absent.begin(), absent.end(), is_used)) continue;
    targets.push_back(target);
  }
  shipped["targets"] = std::move(targets);
}

Dashboard cluster_dashboard(Json grafana, const OpenedDeployment& opened) {
  const std::vector<std::string> absent = absent_metrics(opened);
  Json kept = Json::array();
  Json heading;  // Of the current row, until one of its panels is kept.
  for (Json& shipped : grafana["panels"]) {
    if (shipped["type"] == "row") {
      heading = shipped;
      continue;
    }
    keep_possible_queries(shipped, absent);
    if (shipped["targets"].empty()) continue;
    if (!heading.is_null()) kept.push_back(std::exchange(heading, nullptr));
    kept.push_back(shipped);
  }
  grafana["panels"] = std::move(kept);
  return {"parley", "Cluster", grafana_text(grafana)};
}

Json grid_position(std::size_t x, std::size_t y, std::size_t width, std::size_t height) {
  return {{"x", x}, {"y", y}, {"w", width}, {"h", height}};
}

Json time_series(const Panel& panel) {
  Json made{{"type", "timeseries"}, {"title", panel.title}, {"description", panel.description}};
  made["datasource"] = {{"type", "prometheus"}, {"uid", "${source}"}};
  made["fieldConfig"]["defaults"] = {{"unit", panel.unit}, {"min", 0}};
  made["options"]["tooltip"]["mode"] = "multi";
  for (const PanelQuery& query : panel.queries) {
    made["targets"].push_back({{"refId", fmt::format("Q{}", made["targets"].size() + 1)},
                               {"expr", query.expression},
                               {"legendFormat", query.legend}});
  }
  return made;
}

/// The dashboard shares its variables and settings with the shipped one, which is `grafana`.
Dashboard instance_dashboard(Json grafana, const std::string& kind, const std::string& instance,
                             const std::vector<PanelRow>& rows) {
  Json panels = Json::array();
  const auto place = [&](Json panel, Json position) {
    panel["id"] = panels.size() + 1;
    panel["gridPos"] = std::move(position);
    panels.push_back(std::move(panel));
  };
  std::size_t y = 0;
  for (const PanelRow& row : rows) {
    place({{"type", "row"}, {"title", row.title}, {"collapsed", false}},
          grid_position(0, y, grid_width, 1));
    const std::size_t columns = std::min(row.panels.size(), panels_per_line_max);
    const std::size_t width = grid_width / columns;
    for (std::size_t i = 0; i < row.panels.size(); ++i) {
      if (i > 0 && i % columns == 0) y += panel_height;
      place(time_series(row.panels[i]),
            grid_position(i % columns * width, y + 1, width, panel_height));
    }
    y += 1 + panel_height;
  }
  grafana["title"] = fmt::format("Parley {} {}", kind, instance);
  // A uid has at most 40 characters, and a name up to 63.
  grafana["uid"] = fmt::format("parley-{:016x}", fingerprint(view_of(instance)));
  grafana["panels"] = std::move(panels);
  return {kind + '-' + instance, (kind == "program" ? "Program " : "Backend of ") + instance,
          grafana_text(grafana)};
}

}  // namespace

std::vector<Dashboard> dashboards_of(const OpenedDeployment& opened) {
  const Json shipped = Json::parse(shipped_monitoring_file("dashboards/parley.json"));
  std::vector<Dashboard> dashboards{cluster_dashboard(shipped, opened)};
  for (const ProgramEntry& program : opened.deployment.programs) {
    dashboards.push_back(
        instance_dashboard(shipped, "program", program.name, program_panels(opened, program)));
  }
  for (const ObjectEntry& object : opened.deployment.objects) {
    const std::vector<PanelRow> rows = backend_panels(opened, object);
    if (rows.empty()) continue;
    dashboards.push_back(instance_dashboard(shipped, "backend", object.name, rows));
  }
  return dashboards;
}

}  // namespace parley
