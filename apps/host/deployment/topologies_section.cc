// SPDX-License-Identifier: Apache-2.0
//
// [[topology]]: how values travel in the hierarchies of programs that name one.
#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/text/suggestion.h"
#include "core/api/call.h"
#include "core/api/oracle.h"

namespace parley {
namespace {

/// Effect: programs may name it, whatever else is wrong with it.
void claim_name(TableReader& table, const std::string& name) {
  Reading& reading = table.reading();
  if (name.empty()) return;  // Reported by the table.
  const SourceSpan place = table.entry("name")->value.span;
  const auto [first, is_new] = reading.topologies.try_emplace(name, place);
  if (is_new) return;
  reading.diagnostics.error(codes::name_taken, place, "two topologies are named '" + name + '\'')
      .relate(first->second, "the first");
}

void read_topology(Reading& reading, TableReader& table) {
  TopologyEntry topology{.line = reading.line_of(table.place())};
  topology.name = table.text("name");
  claim_name(table, topology.name);
  const std::optional<ConfigValue> fanout = table.value("fanout");
  const std::optional<ConfigValue> period = table.value("period");
  const std::optional<ConfigValue> token_size_max = table.value("token_size_max");
  std::optional<PluginUse> use = read_plugin_keys(table, PARLEY_KIND_TOPOLOGY);
  if (!use || !fanout || !period || !token_size_max) return;
  topology.fanout = static_cast<std::size_t>(std::get<std::int64_t>(*fanout));
  topology.period = std::get<Duration>(*period);
  topology.token_bytes_max = static_cast<std::size_t>(std::get<std::int64_t>(*token_size_max));
  topology.topology = *std::move(use);
  reading.deployment.topologies.push_back(std::move(topology));
}

/// A domain must be an entity of some level.
bool check_domain(TableReader& table, const std::string& name) {
  Reading& reading = table.reading();
  const auto& all = reading.deployment.topologies;
  const auto topology = std::find_if(all.begin(), all.end(),
                                     [&](const TopologyEntry& each) { return each.name == name; });
  if (topology == all.end()) return false;  // What is wrong with it is said.
  std::size_t size = topology->fanout;
  while (size < reading.domain) size *= topology->fanout;
  if (size == reading.domain) return true;
  reading.diagnostics
      .error(codes::out_of_range, table.entry("topology")->value.span,
             "[oracle] domain: expected a power of the fanout of topology '" + name + "', " +
                 std::to_string(topology->fanout) + ", found " + std::to_string(reading.domain))
      .suggest("domain = " + std::to_string(size));
  return false;
}

}  // namespace

void read_topologies(Reading& reading, TableReader& root) {
  read_array(reading, root, "topology", [&](TableReader& table) { read_topology(reading, table); });
}

bool read_program_topology(TableReader& table, ProgramEntry& program) {
  Reading& reading = table.reading();
  program.topology = table.text("topology");
  if (program.topology.empty()) return true;
  if (!reading.topologies.contains(program.topology)) {
    std::vector<std::string> names;
    for (const auto& [name, place] : reading.topologies) names.push_back(name);
    reading.diagnostics
        .error(codes::unknown_topology, table.entry("topology")->value.span,
               "no [[topology]] is named '" + program.topology + '\'')
        .suggest(did_you_mean(program.topology, names));
    return false;
  }
  const auto& objects = reading.deployment.objects;
  const auto oracle = std::find_if(objects.begin(), objects.end(), [](const ObjectEntry& object) {
    return object.name == oracle_name;
  });
  if (oracle == objects.end() || reading.static_members) return true;
  const bool has_domains = !reading.domain_oracles.empty();
  program.wires.push_back({.from = has_domains ? port_configuration_above : port_configuration,
                           .to = oracle->instance,
                           .port = port_call});
  for (const std::size_t position : reading.domain_oracles) {
    program.wires.push_back({port_configuration, objects[position].instance, port_call});
  }
  return !has_domains || check_domain(table, program.topology);
}

}  // namespace parley
