// SPDX-License-Identifier: Apache-2.0
//
// `use = "name"` and the plugin's own keys beside it.
#include "apps/host/deployment/default_config.h"
#include "apps/host/deployment/reading.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

const PluginSchema* find_plugin(Reading& reading, parley_kind kind, const std::string& name,
                                SourceSpan span) {
  if (const PluginSchema* found = reading.plugins.find(kind, name)) return found;
  const std::vector<std::string> names = reading.plugins.names(kind);
  Diagnostic& error = reading.diagnostics.error(
      codes::unknown_plugin, span,
      std::string{"no "} + kind_name(kind) + " plugin is named '" + name.substr(0, 80) + '\'');
  if (const std::string_view reason = reading.plugins.why_not(kind, name); !reason.empty()) {
    error.message = std::string{kind_name(kind)} + " plugin '" + name + "' cannot be used";
    error.note(std::string{reason});
  }
  if (kind == PARLEY_KIND_OBJECT && name.ends_with(".ado")) {
    error.suggest(
        "an ADO runs from its source with type = { source = \"FILE.ado\", ado = \"NAME\" }");
  }
  if (kind == PARLEY_KIND_FRONTEND) error.note("the types redis and sentinel need no plugin");
  if (kind == PARLEY_KIND_BACKEND && name.ends_with(".mommie")) {
    error.suggest("a protocol runs from its source with backend = { source = \"FILE.mommie\" }");
  } else {
    error.suggest(did_you_mean(name, names));
  }
  error.note(names.empty() ? std::string{"there are no plugins of this kind"}
                           : "known: " + listed(names));
  error.suggest("run `parley plugins list` to see every plugin found and why any was refused");
  reading.rules_doubtful = true;
  return nullptr;
}

/// Every key that the plugin declares, given or by default.
Config read_config(TableReader& reader, const PluginSchema& plugin, SourceSpan use) {
  reader.also(plugin.fields);
  std::map<std::string, ConfigValue, std::less<>> values;
  for (const parley_field& field : plugin.fields) {
    std::optional<ConfigValue> value = reader.value(field.name);
    if (value) {
      values.emplace(field.name, std::move(*value));
    } else if (reader.entry(field.name) == nullptr && field.required == 0) {
      reader.reading().diagnostics.error(codes::bad_plugin_default, use,
                                         "plugin '" + plugin.name + "' declares a default for '" +
                                             field.name + "' that has the wrong type");
    }
  }
  return Config{std::move(values)};
}

}  // namespace

std::optional<PluginUse> read_plugin_keys(TableReader& reader, parley_kind kind,
                                          std::string_view key) {
  Reading& reading = reader.reading();
  const TomlEntry* use = reader.entry(key);
  if (use == nullptr) {
    reading.rules_doubtful = true;  // The missing key is reported by finish().
    return std::nullopt;
  }
  if (use->value.kind != TomlValue::Kind::String) {
    report_type(reading, key, "the name of a plugin", use->value);
    reading.rules_doubtful = true;
    return std::nullopt;
  }
  reader.record(key, use);
  const PluginSchema* plugin = find_plugin(reading, kind, use->value.text, use->value.span);
  if (plugin == nullptr) return std::nullopt;
  return PluginUse{plugin->name, read_config(reader, *plugin, use->value.span)};
}

std::optional<PluginUse> read_plugin_use(Reading& reading, const TomlValue& value, parley_kind kind,
                                         const std::string& path) {
  const PluginSchema* known = named_plugin(reading, kind, value);
  const std::string title =
      kind_name(kind) + (known == nullptr ? " of " + path : " '" + known->name + '\'');
  if (value.kind == TomlValue::Kind::String) {
    const PluginSchema* plugin = find_plugin(reading, kind, value.text, value.span);
    if (plugin == nullptr) return std::nullopt;
    const TomlValue no_keys{};
    TableReader reader{reading, no_keys, path, title, value.span, {}};
    PluginUse use{plugin->name, read_config(reader, *plugin, value.span)};
    reader.finish();
    return use;
  }
  if (value.kind != TomlValue::Kind::Table) {
    reading.diagnostics
        .error(codes::bad_plugin_use, value.span,
               title + ": expected a plugin, found " + described(value.kind))
        .suggest("\"name\", or { use = \"name\", ... } with the plugin's own keys");
    reading.rules_doubtful = true;
    return std::nullopt;
  }
  TableReader reader{reading, value, path, title, value.span, core_schema::use_fields()};
  std::optional<PluginUse> use = read_plugin_keys(reader, kind);
  // Without the plugin, nothing can be said of the keys beside `use`.
  if (use || reader.entry("use") == nullptr) reader.finish();
  return use;
}

const PluginSchema* named_plugin(const Reading& reading, parley_kind kind, const TomlValue& value) {
  const TomlEntry* use = value.kind == TomlValue::Kind::Table ? value.find("use") : nullptr;
  const TomlValue& name = use == nullptr ? value : use->value;
  return name.kind == TomlValue::Kind::String ? reading.plugins.find(kind, name.text) : nullptr;
}

std::optional<Config> config_of_defaults(const parley_plugin& plugin, const Config& given) {
  const PluginSchemas none;
  const Reading reading{.plugins = none, .options = {}, .file = {}, .directory = {}};
  std::map<std::string, ConfigValue, std::less<>> values = given.values();
  for (const parley_field& field : std::span{plugin.fields, plugin.fields_count}) {
    if (values.contains(field.name)) continue;
    const auto value = field.required == 0 ? decode_default(reading, field) : std::nullopt;
    if (!value) return std::nullopt;
    values.emplace(field.name, *value);
  }
  return Config{std::move(values)};
}

bool read_plugin_key(TableReader& table, std::string_view key, PluginUse& use) {
  const TomlEntry* entry = table.entry(key);
  if (entry == nullptr) return false;
  table.record(key, entry);
  std::optional<PluginUse> found =
      read_plugin_use(table.reading(), entry->value, core_schema::plugin_kind_of(key),
                      table.path() + '.' + std::string{key});
  if (found) use = std::move(*found);
  return found.has_value();
}

}  // namespace parley
