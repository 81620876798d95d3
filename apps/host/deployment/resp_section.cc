// SPDX-License-Identifier: Apache-2.0
//
// [resp]: the objects, DApps and programs that nodes serve over the Redis protocol, and how.
#include "apps/host/deployment/misreadings.h"
#include "apps/host/deployment/reading.h"
#include "apps/service/resp_settings.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

Duration duration_of(TableReader& table, std::string_view key) {
  const std::optional<ConfigValue> found = table.value(key);
  return found ? std::get<Duration>(*found) : Duration{};
}

void read_keys(TableReader& table, RespSettings& resp) {
  resp.object = table.text("object");
  resp.request_timeout = duration_of(table, "request_timeout");
  resp.clients_max = static_cast<std::size_t>(table.integer("clients_max"));
  resp.bulk_bytes_max = static_cast<std::size_t>(table.integer("bulk_max"));
  resp.idle_timeout = duration_of(table, "idle_timeout");
  resp.login_timeout = duration_of(table, "login_timeout");
  resp.ordered_pipelines = table.boolean("ordered_pipelines");
  resp.closes_on_outage = table.text("on_outage") == "close";
  resp.like_valkey = table.text("compatibility").starts_with("valkey-9");
  resp.all_primaries = table.text("compatibility") == "valkey-9-cluster";
  resp.is_standalone = table.text("mode") == "standalone";
  resp.auth_file = table.text("auth_file");
  resp.tls_certificate_file = table.text("tls_certificate_file");
  resp.tls_key_file = table.text("tls_key_file");
  resp.memory_quota = static_cast<std::uint64_t>(table.integer("memory_quota"));
  resp.clock_skew_max = duration_of(table, "clock_skew_max");
  resp.pipeline_bytes_max = static_cast<std::size_t>(table.integer("pipeline_max"));
  resp.replies_bytes_max = static_cast<std::size_t>(table.integer("replies_max"));
  resp.io_threads = static_cast<std::size_t>(table.integer("io_threads"));
}

/// For messages. Precondition: the node has a Redis port.
std::string redis_address_of(const Deployment& deployment, PrincipalId node) {
  return listen_address(deployment, node, first_redis_port(deployment, node));
}

/// It ignores `check_secrets`, because `parley apply` reads without that and changes the password.
void review_password_file(Reading& reading, TableReader& table, const RespSettings& resp) {
  if (resp.auth_file.empty()) return;
  for (const Misreading& misread : misreadings_of_password_file(resp.auth_file)) {
    reading.diagnostics
        .warning(codes::literal_password, table.entry("auth_file")->value.span,
                 "auth_file: " + misread.cause)
        .suggest(misread.remedy);
  }
}

void check_port_mode(Reading& reading, TableReader& table, const RespSettings& resp) {
  if (!resp.is_standalone || !resp.all_primaries) return;
  reading.diagnostics
      .error(codes::bad_combination, table.entry("compatibility")->value.span,
             "compatibility: expected redis-7 or valkey-9 with mode = \"standalone\", found "
             "'valkey-9-cluster', which is for Cluster clients")
      .suggest("compatibility = \"valkey-9\", or mode = \"cluster\"");
}

const ObjectEntry* find_object(const Deployment& deployment, std::string_view name) {
  for (const ObjectEntry& object : deployment.objects) {
    if (object.name == name) return &object;
  }
  return nullptr;
}

/// Precondition: every object of the file was read.
void check_object(Reading& reading, TableReader& table, const std::string& name) {
  const TomlEntry* entry = table.entry("object");
  if (entry == nullptr || name.empty()) return;
  const ObjectEntry* object = find_object(reading.deployment, name);
  if (object == nullptr) {
    // An object with an error of its own was not added.
    if (reading.diagnostics.has_errors() && std::ranges::count(reading.instances, name) > 0) return;
    reading.diagnostics
        .error(codes::unknown_instance, entry->value.span, "no object is named '" + name + '\'')
        .suggest(did_you_mean(name, reading.instances));
    return;
  }
  const auto& principals = reading.deployment.principals;
  for (std::uint32_t id = 0; id < principals.size(); ++id) {
    const PrincipalId node{id};
    if (!has_redis_port(reading.deployment, node) || object->hosts().contains(node)) continue;
    reading.diagnostics
        .error(codes::bad_scope, entry->value.span,
               "principal '" + principals[id].name + "' has a Redis port at " +
                   redis_address_of(reading.deployment, node) + " but no replica of object '" +
                   name + '\'')
        .suggest(std::string{principals[id].resp.empty() ? "remove that port"
                                                         : "remove its `resp` key"} +
                 ", or make it a member or learner of the object");
  }
}

/// The nodes that take calls of the object or DApp; nullopt if there is none of that name.
std::optional<PrincipalSet> callable_at(const Deployment& deployment, std::string_view name) {
  if (const ObjectEntry* object = find_object(deployment, name)) {
    return object->callers();
  }
  for (const DAppEntry& dapp : deployment.dapps) {
    if (dapp.name == name) return dapp.hosts;
  }
  return std::nullopt;
}

void check_served(Reading& reading, const TomlValue& item) {
  const Deployment& deployment = reading.deployment;
  const std::string& name = item.text;
  if (std::ranges::count(deployment.programs, name, &ProgramEntry::name) > 0) return;
  const std::optional<PrincipalSet> nodes = callable_at(deployment, name);
  if (!nodes) {
    const bool is_declared = std::ranges::count(reading.instances, name) > 0;
    if (is_declared && reading.diagnostics.has_errors()) return;
    reading.diagnostics
        .error(codes::unknown_instance, item.span,
               "no object, DApp or program is named '" + name + '\'')
        .suggest(did_you_mean(name, reading.instances));
    return;
  }
  bool has_ports = false;
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    if (!has_redis_port(deployment, PrincipalId{id})) continue;
    if (nodes->contains(PrincipalId{id})) return;
    has_ports = true;
  }
  if (!has_ports) return;
  reading.diagnostics
      .error(codes::bad_scope, item.span,
             "no node that takes calls of '" + name + "' has a Redis port")
      .suggest("give one of them a `resp` address in [principals], or remove the name");
}

void read_serve(Reading& reading, TableReader& table, RespSettings& resp) {
  const TomlEntry* entry = table.entry("serve");
  table.record("serve", entry);
  if (entry == nullptr) return;
  if (entry->value.kind != TomlValue::Kind::Array) {
    report_type(reading, "serve", "an array of names", entry->value);
    return;
  }
  for (const TomlValue& item : entry->value.items) {
    if (item.kind != TomlValue::Kind::String) {
      report_type(reading, "serve", "the name of an object, a DApp or a program", item);
      continue;
    }
    resp.serve.push_back(item.text);
    if (!reading.rules_doubtful) check_served(reading, item);
  }
}

void check_without_object(Reading& reading, TableReader& table) {
  if (table.entry("serve") == nullptr) {
    reading.diagnostics
        .error(codes::missing_key, table.place(),
               "[resp] serves nothing; missing key: object or serve")
        .suggest("object = \"NAME\" for Redis commands, or serve = [\"NAME\"] for PARLEY.CALL");
  } else if (resp_of(reading.deployment).memory_quota > 0) {
    reading.diagnostics
        .error(codes::missing_key, table.entry("memory_quota")->value.span,
               "memory_quota applies to the port's object; missing key: object")
        .suggest("object = \"NAME\"");
  }
}

}  // namespace

void read_resp(Reading& reading, TableReader& root) {
  const auto resp = std::make_shared<RespSettings>();
  resp->object_quotas = reading.object_quotas;
  if (root.entry("resp") != nullptr || !resp->object_quotas.empty()) reading.deployment.resp = resp;
  if (root.entry("resp") != nullptr) {
    read_table(reading, root, "resp", [&](TableReader& table) {
      read_keys(table, *resp);
      read_serve(reading, table, *resp);
      check_port_tls(table);
      review_password_file(reading, table, *resp);
      check_port_mode(reading, table, *resp);
      if (table.entry("object") == nullptr) check_without_object(reading, table);
      if (!reading.rules_doubtful) check_object(reading, table, resp->object);
    });
    return;
  }
  for (const PrincipalId node : current_principals(reading.deployment)) {
    if (!has_redis_port(reading.deployment, node) || reading.rules_doubtful) continue;
    const PrincipalEntry& principal = reading.deployment.principals[node.value];
    const Names::Known* known = reading.names.find(principal.name);
    reading.diagnostics
        .error(codes::missing_key, known == nullptr ? SourceSpan{} : known->place,
               "principal '" + principal.name + "' has a Redis port at " +
                   redis_address_of(reading.deployment, node) +
                   ", but no [resp] table names the object to serve")
        .suggest("[resp]\nobject = \"NAME\"");
    return;
  }
}

}  // namespace parley
