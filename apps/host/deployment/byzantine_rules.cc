// SPDX-License-Identifier: Apache-2.0
//
// What an object with a Byzantine backend needs, and what it cannot be combined with.
#include "apps/host/deployment/reading.h"
#include "apps/service/resp_settings.h"
#include "core/base/limits.h"

namespace parley {
namespace {

constexpr std::size_t byzantine_members_min = 4;

const std::string& first_name_in(const Deployment& deployment, const PrincipalSet& principals) {
  return deployment.principals[principals.members().front().value].name;
}

/// The nodes of another instance believe the replica, if that instance only tolerates crashes.
void warn_of_shared_replicas(Reading& reading, const ObjectEntry& object, SourceSpan place) {
  const Deployment& deployment = reading.deployment;
  for (const ObjectEntry& other : deployment.objects) {
    const PrincipalSet trusted = other.callers();
    const PrincipalSet shared = object.membership.members & trusted;
    if (shared.empty() || other.hosts().size() == 1) continue;
    reading.diagnostics
        .warning(codes::trusted_replica, place,
                 "object '" + object.name + "' tolerates a Byzantine '" +
                     first_name_in(deployment, shared) + "', but object '" + other.name +
                     "' trusts that node")
        .note("if it is faulty, it can corrupt that object and stop the nodes that host it")
        .suggest("run the two objects on different nodes");
    return;
  }
}

/// A trusted third party can sign in the name of every node.
void warn_of_trusted_parties(Reading& reading, const ObjectEntry& object) {
  for (const AuthenticationRule& rule : reading.deployment.non_repudiation) {
    for (const PluginUse& use : rule.mechanisms) {
      const auto value = use.config.values().find("party");
      if (value == use.config.values().end()) continue;
      const auto* party = std::get_if<PrincipalSet>(&value->second);
      if (party == nullptr || (*party & object.membership.members).empty()) continue;
      const std::uint32_t line = rule.scope.line.line;
      reading.diagnostics
          .warning(codes::trusted_replica, {0, {line, 1}, {line + 1, 1}},
                   "object '" + object.name + "' tolerates a Byzantine '" +
                       first_name_in(reading.deployment, *party & object.membership.members) +
                       "', but mechanism '" + use.name + "' trusts that node")
          .note("if it is faulty, it can forge the votes of all replicas")
          .suggest("choose a party that is not a replica");
      return;
    }
  }
}

}  // namespace

void check_byzantine_keys(TableReader& table, const ObjectEntry& object, bool is_byzantine) {
  Reading& reading = table.reading();
  const auto error = [&](std::string_view key, const std::string& text) -> Diagnostic& {
    const TomlEntry* entry = table.entry(key);
    return reading.diagnostics.error(codes::bad_byzantine,
                                     entry == nullptr ? table.place() : entry->value.span,
                                     "object '" + object.name + "': " + text);
  };
  const std::string backend = "backend '" + object.backend.name + '\'';
  if (!is_byzantine) {
    if (object.clients.empty()) return;
    error("clients", "`clients` needs a Byzantine backend, and " + backend + " is not one")
        .suggest("use a backend such as \"pbft\", or list these nodes as `learners`");
    return;
  }
  if (!reading.unknown_names.empty()) return;  // The groups are incomplete.
  const PrincipalSet& members = object.membership.members;
  if (members.size() < byzantine_members_min) {
    error("members", backend + " needs at least 4 members to tolerate a faulty one, found " +
                         std::to_string(members.size()))
        .note("3f + 1 members tolerate f Byzantine ones");
  }
  if (object.clients.empty()) {
    error("clients", backend + " needs `clients`, the trusted nodes that call the object")
        .suggest("add a node that is not a member, and clients = \"NAME\"");
  } else if (const PrincipalSet both = object.clients & members; !both.empty()) {
    error("clients",
          "'" + first_name_in(reading.deployment, both) + "' is both a member and a client")
        .note("a client is trusted, and any member may be faulty");
  }
  const auto refuse = [&](std::string_view key, const char* why) {
    error(key, backend + " does not support `" + std::string{key} + '`').note(why);
  };
  if (!object.membership.learners.empty()) {
    refuse("learners", "only members keep a replica; a node that serves callers is a client");
  }
  if (table.entry("configuration") != nullptr)
    refuse("configuration", "its members change by a handover");
  if (object.object.name == "oracle") {
    error("type", "an Oracle cannot use " + backend)
        .note("every node that hosts an Oracle calls it, and a replica takes no calls");
  }
}

void check_byzantine_objects(Reading& reading) {
  const Deployment& deployment = reading.deployment;
  const bool is_sound = !reading.diagnostics.has_errors();
  for (std::size_t i = 0; i < deployment.objects.size(); ++i) {
    const ObjectEntry& object = deployment.objects[i];
    if (!object.is_byzantine()) continue;
    const SourceSpan place = reading.object_places[i];
    if (is_sound) warn_of_shared_replicas(reading, object, place);
    warn_of_trusted_parties(reading, object);
    if (deployment.limits.frame_bytes < limits::frame_size_max) {
      reading.diagnostics
          .error(codes::bad_byzantine, place,
                 "object '" + object.name +
                     "': a Byzantine backend needs frames of 16MiB for batches and their results")
          .suggest("remove `frame_size_max` from [limits]");
    }
    if (resp_of(deployment).object != object.name) continue;
    object.membership.members.for_each([&](PrincipalId member) {
      const PrincipalEntry& principal = deployment.principals[member.value];
      if (!has_redis_port(deployment, member)) return;
      const Names::Known* known = reading.names.find(principal.name);
      reading.diagnostics
          .error(codes::bad_byzantine, known == nullptr ? place : known->place,
                 "principal '" + principal.name +
                     "' has a Redis port, but is a replica of object '" + object.name +
                     "', whose backend is Byzantine")
          .note("a faulty replica could give its Redis clients any answer")
          .suggest(std::string{principal.resp.empty() ? "move that port" : "move the `resp` key"} +
                   " to one of the object's `clients`");
    });
  }
}

}  // namespace parley
