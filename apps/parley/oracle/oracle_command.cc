// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/oracle/oracle_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "apps/host/os/durable_file.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/objects/object_client.h"
#include "apps/parley/oracle/map_drawing.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"
#include "core/api/agents_program.h"
#include "oracle/hierarchy/state_loss.h"
#include "oracle/oracle.h"

namespace parley {
namespace {

/// What a running deployment's Oracle knows, or one of several.
struct OracleReading {
  Deployment deployment;
  oracle::Oracle oracle{};
  std::optional<HttpObjectClient> client{};
  std::size_t first = 0;       ///< Of the principals: its first component.
  bool is_of_domains = false;  ///< Its components are domains.
  bool is_of_one_domain = false;

  /// Null: this file has fewer programs than the Oracle knows.
  const ProgramEntry* entry(InstanceId program) const { return deployment.program(program); }
  std::string name_of(InstanceId program) const {
    const ProgramEntry* one = entry(program);
    return one != nullptr ? one->name : "instance " + std::to_string(program.value);
  }
  /// Whether the component at this place is a domain whose nodes have all been removed.
  bool is_closed_domain(std::size_t place) const {
    const std::string name = "oracle_" + std::to_string(place + 1);
    return is_of_domains && std::ranges::count(deployment.objects, name, &ObjectEntry::name) == 0;
  }
  /// Whose places are in the map: a program may leave out some of the principals.
  std::vector<PrincipalId> components(InstanceId program) const {
    const ProgramEntry* one = is_of_domains ? nullptr : entry(program);
    std::vector<PrincipalId> all;
    std::size_t places = oracle.map(program)->shape().components;
    // The map grows only when a new component joins.
    if (one != nullptr && !is_of_one_domain) places = deployment.principals.size();
    for (std::uint32_t i = 0; i < places; ++i) {
      const PrincipalId principal{static_cast<std::uint32_t>(first + i)};
      const bool takes_part =
          one == nullptr || one->program.config.group(components_constant).contains(principal);
      if (takes_part && !is_closed_domain(i)) all.push_back(PrincipalId{i});
    }
    return all;
  }
  std::string component(PrincipalId id) const {
    if (is_of_domains) return "domain " + std::to_string(id.value + 1);
    const std::size_t place = first + id.value;
    return place < deployment.principals.size() ? deployment.principals[place].name
                                                : '#' + std::to_string(place);
  }
  /// Of hosts, by their numbers in the map.
  std::vector<std::string> hosts() const {
    std::vector<std::string> names;
    for (std::size_t i = first; i < deployment.principals.size(); ++i) {
      names.push_back(deployment.principals[i].name);
    }
    return names;
  }
};

/// Whom programs join first: the only one, or the one above the domains. Null: there are none.
const ObjectEntry* joined_oracle(const Deployment& deployment) {
  for (const ProgramEntry& program : deployment.programs) {
    if (!program.wires.empty()) return deployment.object(program.wires.front().to);
  }
  return nullptr;
}

Result<const ObjectEntry*> find_oracle(const Deployment& deployment, const std::string& name) {
  std::vector<const ObjectEntry*> all;
  std::vector<std::string> names;
  for (const ObjectEntry& object : deployment.objects) {
    if (object.object.name != "oracle") continue;
    all.push_back(&object);
    names.push_back(object.name);
  }
  if (all.empty()) return Error{ErrorCode::Configuration, "expected an Oracle, found none"};
  if (name.empty() && all.size() == 1) return all.front();
  const ObjectEntry* joined = joined_oracle(deployment);
  if (name.empty() && joined != nullptr) return joined;
  const auto found = std::find(names.begin(), names.end(), name);
  if (found != names.end()) return all[static_cast<std::size_t>(found - names.begin())];
  return Error{ErrorCode::Configuration,
               "--oracle: expected one of " + listed(names) + ", found '" + name + "'"};
}

/// The exit code after a failure, which is said.
std::variant<OracleReading, int> read_oracle(const OracleRequest& request) {
  auto opening =
      open_applied(request.deployment,
                   {.directories = request.directories, .json = request.json, .observes = true});
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  OracleReading reading{.deployment = std::get<OpenedDeployment>(opening).deployment};
  const Result<const ObjectEntry*> found = find_oracle(reading.deployment, request.oracle);
  if (!found) {
    return fail(exit_code::configuration, request.deployment + ": " + found.error().message,
                request.json);
  }
  const ObjectEntry& object = **found;
  const auto domain = static_cast<std::size_t>(object.object.config.integer("domain"));
  const bool has_domains = domain > 0;
  reading.is_of_domains = has_domains && &object == joined_oracle(reading.deployment);
  // A domain's Oracle runs on the principals of that domain.
  const PrincipalId first = object.hosts().members().front();
  reading.is_of_one_domain = has_domains && !reading.is_of_domains;
  if (reading.is_of_one_domain) reading.first = first.value / domain * domain;
  HttpObjectClient& client = reading.client.emplace(reading.deployment, object);
  if (!client.anybody_listens()) {
    return fail(exit_code::unavailable,
                "the Oracle does not answer: none of its nodes is running on this machine",
                request.json);
  }
  const HttpAnswer answer = client.ask("GET", "state");
  if (answer.status != 200) {
    return fail(exit_code::unavailable, "the Oracle does not answer: " + reason_of(answer),
                request.json);
  }
  if (!reading.oracle.restore(view_of(answer.body))) {
    return fail(exit_code::bad_source,
                "the state of object " + object.name +
                    " is not a valid Oracle state for this version of Parley",
                request.json);
  }
  return reading;
}

/// Who is there and follows, and who is not there, and why.
struct Outsiders {
  std::vector<std::string> candidates{};
  std::vector<std::string> absent{};
  std::vector<std::pair<std::string, std::string>> not_admitted{};
};

Outsiders outsiders_of(const OracleReading& reading, InstanceId program) {
  Outsiders outsiders;
  const oracle::Map& map = *reading.oracle.map(program);
  const auto& strangers = reading.oracle.strangers(program);
  for (const PrincipalId component : reading.components(program)) {
    if (map.is_full(component)) continue;
    const bool is_absent = map.part_of(component).empty();
    if (is_absent && strangers.contains(component)) continue;
    (is_absent ? outsiders.absent : outsiders.candidates).push_back(reading.component(component));
  }
  for (const auto& [component, shape] : strangers) {
    outsiders.not_admitted.emplace_back(reading.component(component),
                                        reason_of(map.misfit(component, shape)));
  }
  return outsiders;
}

/// The component without which the hierarchy stalls; empty if there is none.
std::string retained_member(const OracleReading& reading, const oracle::Map& map) {
  for (PrincipalId one{0}; one.value < map.shape().components; ++one.value) {
    if (map.retains(one)) return reading.component(one);
  }
  return {};
}

/// Such as "the hierarchy" or "group 2 of level 1 (c4 to c6)".
std::string name_of_lost(const OracleReading& reading, const oracle::Map& map,
                         const Entity& entity) {
  if (entity.is_root()) return reading.is_of_one_domain ? "the domain" : "the hierarchy";
  const std::uint32_t level = oracle::level_of(entity.id);
  std::uint64_t width = 1;
  for (std::uint32_t i = 0; i <= level; ++i) width *= map.shape().fanout;
  const std::uint64_t first = oracle::position_of(entity.id) * width;
  const std::uint64_t last = std::min<std::uint64_t>(first + width, map.shape().components) - 1;
  return fmt::format("{} ({} to {})", describe_group(level, oracle::position_of(entity.id)),
                     reading.component(PrincipalId{static_cast<std::uint32_t>(first)}),
                     reading.component(PrincipalId{static_cast<std::uint32_t>(last)}));
}

nlohmann::json losses_as_json(const OracleReading& reading, const oracle::Map& map) {
  nlohmann::json losses = nlohmann::json::array();
  for (const SharedEntity& entity : map.lost_entities()) {
    nlohmann::json loss = {{"entity", name_of_lost(reading, map, *entity)},
                           {"root", entity->is_root()},
                           {"generation", nullptr}};
    if (!entity->members.empty()) loss["generation"] = entity->renewed.value;
    losses.push_back(std::move(loss));
  }
  return losses;
}

nlohmann::json status_as_json(const OracleReading& reading, InstanceId program) {
  const oracle::Map& map = *reading.oracle.map(program);
  const Outsiders outsiders = outsiders_of(reading, program);
  nlohmann::json not_admitted = nlohmann::json::array();
  for (const auto& [component, reason] : outsiders.not_admitted) {
    not_admitted.push_back({{"component", component}, {"reason", reason}});
  }
  return {{"program", reading.name_of(program)},
          {"map", map.number()},
          {"present", map.present()},
          {"components", reading.components(program).size()},
          {"levels", map.levels()},
          {"candidates", outsiders.candidates},
          {"absent", outsiders.absent},
          {"not_admitted", std::move(not_admitted)},
          {"retained", retained_member(reading, map)},
          {"lost", losses_as_json(reading, map)}};
}

std::string status_as_text(const OracleReading& reading, InstanceId program) {
  const oracle::Map& map = *reading.oracle.map(program);
  std::string text = fmt::format(
      "program {}: map {}, {} of {}, {}\n", reading.name_of(program), map.number(), map.present(),
      quantity(reading.components(program).size(), "component"), quantity(map.levels(), "level"));
  const Outsiders outsiders = outsiders_of(reading, program);
  for (const std::string& component : outsiders.candidates) {
    text += fmt::format("  {} is a candidate and has not caught up\n", component);
  }
  if (const std::string last = retained_member(reading, map); !last.empty()) {
    text += fmt::format(
        "  {} is the last full member: the hierarchy stalls unless it runs with its data\n", last);
  }
  if (!outsiders.absent.empty()) {
    text += fmt::format("  not there: {}\n", fmt::join(outsiders.absent, " "));
  }
  for (const auto& [component, reason] : outsiders.not_admitted) {
    text += fmt::format("  {} is not admitted: {}\n", component, reason);
  }
  for (const SharedEntity& entity : map.lost_entities()) {
    text += fmt::format("  {} lost its last full member", name_of_lost(reading, map, *entity));
    text += entity->members.empty()
                ? " and is empty\n"
                : fmt::format(" and restarted as generation {}\n", entity->renewed.value);
  }
  return text;
}

}  // namespace

int oracle_status(const OracleRequest& request) {
  const auto read = read_oracle(request);
  if (const int* exit = std::get_if<int>(&read)) return *exit;
  const OracleReading& reading = std::get<OracleReading>(read);
  nlohmann::json all = nlohmann::json::array();
  for (const InstanceId program : reading.oracle.hierarchies()) {
    if (request.json) {
      all.push_back(status_as_json(reading, program));
    } else {
      fmt::print("{}", status_as_text(reading, program));
    }
  }
  if (request.json) {
    fmt::print("{}\n", all.dump(2));
  } else if (reading.oracle.hierarchies().empty()) {
    fmt::print("no component has joined yet\n");
  }
  return exit_code::ok;
}

int oracle_map(const OracleRequest& request) {
  const auto read = read_oracle(request);
  if (const int* exit = std::get_if<int>(&read)) return *exit;
  const OracleReading& reading = std::get<OracleReading>(read);
  const std::vector<InstanceId> programs = reading.oracle.hierarchies();
  const auto wanted = std::find_if(programs.begin(), programs.end(), [&](InstanceId program) {
    return request.program.empty() || reading.name_of(program) == request.program;
  });
  if (wanted == programs.end()) {
    return fail(exit_code::unavailable, request.program.empty()
                                            ? "no component has joined yet"
                                            : "no component has joined program " + request.program);
  }
  const oracle::Map& map = *reading.oracle.map(*wanted);
  const std::string title =
      fmt::format("program {}, map {}: {} of {}", reading.name_of(*wanted), map.number(),
                  map.present(), quantity(reading.components(*wanted).size(), "component"));
  if (!request.svg.empty() &&
      !write_output_file(request.svg, map_as_svg(map, reading.hosts(), title)))
    return fail(exit_code::io, "cannot write " + request.svg);
  fmt::print("{}\n{}", title, map_as_text(map, reading.hosts()));
  return exit_code::ok;
}

int oracle_evict(const OracleRequest& request) {
  auto read = read_oracle(request);
  if (const int* exit = std::get_if<int>(&read)) return *exit;
  OracleReading& reading = std::get<OracleReading>(read);
  bool is_known = false;
  for (const InstanceId program : reading.oracle.hierarchies()) {
    // Also who takes no part any more by this file.
    for (PrincipalId one{0}; one.value < reading.oracle.map(program)->shape().components;
         ++one.value) {
      if (reading.component(one) != request.component) continue;
      is_known = true;
      const std::string method = fmt::format("leave {} {}", program.value, one.value);
      HttpAnswer answer = reading.client->call(method);
      // An election leaves the outcome unknown, and an eviction may be repeated.
      for (int repeats = 2; repeats > 0 && answer.status != 200; --repeats)
        answer = reading.client->call(method);
      if (answer.status != 200) {
        return fail(exit_code::unavailable, "the Oracle does not answer: " + reason_of(answer));
      }
      fmt::print("program {}: {} was evicted\n", reading.name_of(program), request.component);
    }
  }
  if (is_known) return exit_code::ok;
  return fail(
      exit_code::configuration,
      "expected a component that `parley oracle map` shows, found '" + request.component + "'");
}

}  // namespace parley
