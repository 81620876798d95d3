// SPDX-License-Identifier: Apache-2.0
//
// [[frontend]]: the client ports beside that of [resp], and the nodes' addresses for them.
#include "apps/host/deployment/reading.h"
#include "apps/service/resp_settings.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

PortType port_type_named(std::string_view word) {
  if (word == "redis") return PortType::Redis;
  return word == "sentinel" ? PortType::Sentinel : PortType::Plugin;
}

/// A key that was silently ignored could leave a port open that its operator believes protected.
void refuse_foreign_keys(TableReader& table, PortType type) {
  const auto refuse = [&](const char* key, const char* reason) {
    const TomlEntry* const entry = table.entry(key);
    if (entry == nullptr) return;
    table.reading()
        .diagnostics
        .error(codes::bad_combination, entry->key_span,
               std::string{"`"} + key + "` does not apply to this type of frontend")
        .note(reason);
  };
  if (type != PortType::Plugin) {
    refuse("object", "the types redis and sentinel belong to the object of [resp]");
    refuse("request_timeout", "Redis ports use the timeout of [resp], and Sentinel never waits");
  }
  if (type == PortType::Redis) {
    refuse("clients_max", "all Redis ports of a node share [resp] clients_max");
    refuse("auth_file", "all Redis ports share the password of [resp], and the users");
  }
  if (type == PortType::Plugin)
    refuse("auth_file", "use tls_client_ca_file to control who reaches a plugin's port");
  if (type != PortType::Sentinel) refuse("redis_port", "only a sentinel names another port");
}

void read_frontend_name(TableReader& table, const std::string& type, FrontendEntry& entry) {
  Reading& reading = table.reading();
  const TomlEntry* const given = table.entry("name");
  entry.name = given == nullptr ? type : table.text("name");
  const SourceSpan place = given == nullptr ? table.place() : given->value.span;
  if (entry.name == resp_port_name || entry.name == link_port_name) {
    reading.diagnostics.error(codes::name_taken, place, "the name '" + entry.name + "' is reserved")
        .suggest("choose another name for the frontend");
  } else if (!reading.frontend_places.try_emplace(entry.name, place).second) {
    reading.diagnostics
        .error(codes::name_taken, place, "two frontends are named '" + entry.name + '\'')
        .relate(reading.frontend_places.at(entry.name), "the first")
        .suggest("give one of them a `name`");
  }
}

void read_frontend_tls(TableReader& table, PortTlsFiles& tls) {
  tls = {table.text("tls_certificate_file"), table.text("tls_key_file"),
         table.text("tls_client_ca_file")};
  check_port_tls(table);
  const TomlEntry* const authorities = table.entry("tls_client_ca_file");
  if (authorities == nullptr || table.entry("tls_certificate_file") != nullptr) return;
  table.reading()
      .diagnostics
      .error(codes::missing_key, authorities->value.span,
             "client certificates need TLS; missing key: tls_certificate_file")
      .suggest("tls_certificate_file = \"FILE.pem\"");
}

void read_frontend_plugin(TableReader& table, FrontendEntry& entry) {
  Reading& reading = table.reading();
  const TomlEntry& type = *table.entry("type");
  const PluginSchema* const plugin = named_plugin(reading, PARLEY_KIND_FRONTEND, type.value);
  for (const parley_field& own : core_schema::table("frontend").fields) {
    const auto is_same = [&](const parley_field& field) {
      return std::string_view{field.name} == own.name;
    };
    if (plugin == nullptr || std::ranges::none_of(plugin->fields, is_same)) continue;
    reading.diagnostics
        .error(codes::bad_plugin_use, type.value.span,
               "plugin '" + plugin->name + "' declares the key '" + own.name +
                   "', which [[frontend]] has itself")
        .suggest("rename the field in the plugin");
    return table.accept_other_keys();
  }
  if (std::optional<PluginUse> use = read_plugin_keys(table, PARLEY_KIND_FRONTEND, "type")) {
    entry.plugin = *std::move(use);
  } else {
    table.accept_other_keys();  // Only the plugin knows its keys.
  }
  if (plugin != nullptr && table.entry("object") == nullptr) {
    reading.diagnostics
        .error(codes::missing_key, table.place(), "missing key 'object' in " + entry.title())
        .suggest("object = \"NAME\", for the object that the frontend calls");
  }
  entry.object = table.text("object");
  entry.request_timeout = std::get<Duration>(table.value("request_timeout").value_or(Duration{}));
}

std::optional<FrontendEntry> read_frontend(TableReader& table) {
  const TomlEntry* const given = table.entry("type");
  if (given == nullptr || given->value.kind != TomlValue::Kind::String) {
    if (given != nullptr) report_type(table.reading(), "type", "a string", given->value);
    table.reading().rules_doubtful = true;
    return std::nullopt;
  }
  FrontendEntry entry{.type = port_type_named(given->value.text),
                      .line = table.reading().line_of(table.place())};
  read_frontend_name(table, given->value.text, entry);
  if (entry.type == PortType::Plugin) {
    read_frontend_plugin(table, entry);
  } else {
    table.record("type", given);
  }
  if (entry.type == PortType::Sentinel) {
    entry.redis_port = table.text("redis_port");
    entry.auth_file = table.text("auth_file");
  }
  if (entry.type != PortType::Redis)
    entry.clients_max = static_cast<std::size_t>(table.integer("clients_max"));
  read_frontend_tls(table, entry.tls);
  refuse_foreign_keys(table, entry.type);
  return entry;
}

void check_port_address(Reading& reading, const PortAddressUse& use) {
  const Deployment& deployment = reading.deployment;
  const std::string& node = deployment.principals[use.node.value].name;
  const std::string key = node + (use.is_announced ? ".announce" : ".listen");
  const bool is_resp = use.port == resp_port_name;
  if (is_resp && !use.is_announced) {
    reading.diagnostics
        .error(codes::unknown_key, use.place, key + ": the port of [resp] has a key of its own")
        .suggest("write resp = \"HOST:PORT\" beside `address`");
  } else if (!is_resp && !reading.frontend_places.contains(use.port)) {
    std::vector<std::string> names{use.is_announced ? resp_port_name : link_port_name};
    for (const auto& entry : reading.frontend_places) names.push_back(entry.first);
    reading.diagnostics
        .error(codes::unknown_name, use.place, key + ": no frontend is named '" + use.port + '\'')
        .suggest(did_you_mean(use.port, names))
        .note("known: " + listed(names));
  } else if (use.is_announced && listen_address(deployment, use.node, use.port).empty()) {
    reading.diagnostics
        .error(codes::bad_combination, use.place,
               key + ": " + node + " does not listen on the port '" + use.port + '\'')
        .suggest("remove this address, or give the node that port");
  }
}

/// A Byzantine replica could give its clients any answer, so only gateways are callers.
void check_frontend_object(Reading& reading, const FrontendEntry& entry, const std::string& name) {
  const std::vector<ObjectEntry>& objects = reading.deployment.objects;
  const auto object = std::ranges::find(objects, name, &ObjectEntry::name);
  if (object == objects.end()) {
    // An object with an error of its own was not added, and [resp] reports its own.
    const bool is_declared = std::ranges::contains(reading.instances, name);
    if (entry.type != PortType::Plugin || (is_declared && reading.diagnostics.has_errors())) return;
    reading.diagnostics
        .error(codes::unknown_instance, reading.frontend_places.at(entry.name),
               entry.title() + ": no object is named '" + name + '\'')
        .suggest(did_you_mean(name, reading.instances));
    return;
  }
  for (const PortAddressUse& use : reading.port_addresses) {
    if (use.port != entry.name || use.is_announced || object->callers().contains(use.node))
      continue;
    reading.diagnostics
        .error(codes::bad_scope, use.place,
               "principal '" + reading.deployment.principals[use.node.value].name +
                   "' has the port '" + entry.name + "', but takes no calls of object '" + name +
                   '\'')
        .suggest(object->is_byzantine()
                     ? "move the port to one of the object's `clients`"
                     : "remove the port, or make the node a member or standby of the object");
  }
}

void check_sentinel(Reading& reading, const FrontendEntry& entry) {
  const Deployment& deployment = reading.deployment;
  const SourceSpan place = reading.frontend_places.at(entry.name);
  if (resp_of(deployment).object.empty()) {
    reading.diagnostics
        .error(codes::missing_key, place, entry.title() + " needs the store of [resp] object")
        .suggest("[resp]\nobject = \"NAME\"");
    return;
  }
  check_frontend_object(reading, entry, resp_of(deployment).object);
  const FrontendEntry* const named = find_frontend(deployment, entry.redis_port);
  const auto is_reachable = [&](PrincipalId node) {
    return !announced_address(deployment, node, entry.redis_port).empty();
  };
  if ((named == nullptr || named->type == PortType::Redis) &&
      std::ranges::any_of(current_principals(deployment), is_reachable))
    return;
  reading.diagnostics
      .error(codes::bad_combination, place,
             entry.title() + ": no node has a Redis port named '" + entry.redis_port +
                 "' with a TCP address")
      .suggest("set redis_port to \"resp\", or to the name of a frontend of type redis");
}

}  // namespace

void check_port_tls(TableReader& table) {
  const TomlEntry* certificate = table.entry("tls_certificate_file");
  const TomlEntry* key = table.entry("tls_key_file");
  if ((certificate == nullptr) == (key == nullptr)) return;
  const std::string missing = key == nullptr ? "tls_key_file" : "tls_certificate_file";
  table.reading()
      .diagnostics
      .error(codes::missing_key, (key == nullptr ? certificate : key)->value.span,
             "TLS needs both a certificate and its key; missing key: " + missing)
      .suggest(missing + " = \"FILE.pem\"");
}

void read_frontends(Reading& reading, TableReader& root) {
  FrontendSettings settings;
  read_array(reading, root, "frontend", [&](TableReader& table) {
    if (auto entry = read_frontend(table)) settings.entries.push_back(*std::move(entry));
  });
  if (settings.entries.empty() && reading.port_addresses.empty()) return;
  for (const PortAddressUse& use : reading.port_addresses)
    (use.is_announced ? settings.announce : settings.listen)[use.port][use.node] = use.address;
  reading.deployment.frontends = std::make_shared<const FrontendSettings>(std::move(settings));
}

void check_frontends(Reading& reading) {
  for (const PortAddressUse& use : reading.port_addresses) check_port_address(reading, use);
  for (const FrontendEntry& entry : frontends_of(reading.deployment).entries) {
    if (!reading.frontend_places.contains(entry.name)) continue;
    if (entry.type == PortType::Sentinel) check_sentinel(reading, entry);
    if (!entry.object.empty()) check_frontend_object(reading, entry, entry.object);
  }
}

}  // namespace parley
