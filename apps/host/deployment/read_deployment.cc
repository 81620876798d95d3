// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/read_deployment.h"

#include <algorithm>
#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/schema_defaults.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/languages/languages.h"
#include "apps/service/resp_settings.h"
#include "apps/text/source_limit.h"
#include "core/base/limits.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

/// The top level of a file as a table with fields, so that a misspelled table is
/// found like a misspelled key.
std::vector<parley_field> root_fields() {
  std::vector<parley_field> fields{
      {"schema", PARLEY_FIELD_INT, 1, nullptr, 0, 0, "Selects the defaults: write schema = 2."}};
  for (const core_schema::CoreTable& table : core_schema::tables()) {
    fields.push_back({table.name.data(), PARLEY_FIELD_STRING, table.required ? 1U : 0U, "", 0, 0,
                      table.help.data()});
  }
  return fields;
}

void check_version(Reading& reading, TableReader& root) {
  const TomlEntry* entry = root.entry("schema");
  if (entry == nullptr) return;
  const std::string expected = "schema = " + std::to_string(core_schema::version);
  if (entry->value.kind != TomlValue::Kind::Integer) {
    report_type(reading, "schema", "an integer", entry->value).suggest(expected);
  } else if (entry->value.integer < 1 || entry->value.integer > core_schema::version) {
    reading.diagnostics
        .error(codes::schema_version, entry->value.span,
               "expected " + expected + ", found " + std::to_string(entry->value.integer))
        .label("this build supports the versions 1 and 2");
  }
}

void read_plugin_directories(Reading& reading, TableReader& table) {
  const TomlEntry* entry = table.entry("directories");
  table.record("directories", entry);
  if (entry == nullptr) return;
  if (entry->value.kind != TomlValue::Kind::Array) {
    report_type(reading, "directories", "an array of paths", entry->value);
    return;
  }
  for (const TomlValue& item : entry->value.items) {
    if (item.kind != TomlValue::Kind::String) {
      report_type(reading, "directories", "a path", item);
      continue;
    }
    const std::optional<std::string> decoded = decode_path(reading, "directories", item);
    if (!decoded) continue;
    const std::string& path = *decoded;
    std::error_code error;
    if (!fs::is_directory(path, error)) {
      reading.diagnostics.error(codes::plugin_directory, item.span, "no directory at " + path)
          .suggest("relative paths are resolved against the directory of this file");
    }
    reading.deployment.plugin_directories.push_back(path);
  }
}

void read_settings(Reading& reading, TableReader& root) {
  Deployment& deployment = reading.deployment;
  read_table(reading, root, "limits", [&](TableReader& table) {
    deployment.limits.frame_bytes = static_cast<std::size_t>(table.integer("frame_size_max"));
    deployment.limits.link_queue_bytes =
        static_cast<std::size_t>(table.integer("link_queue_size_max"));
    deployment.limits.publications =
        static_cast<std::size_t>(table.integer("publications_count_max"));
  });
  read_table(reading, root, "log", [&](TableReader& table) {
    deployment.log_level = table.text("level");
    deployment.log_format = table.text("format");
  });
  read_table(reading, root, "trace",
             [&](TableReader& table) { deployment.trace.file = table.text("file"); });
  read_table(reading, root, "check", [&](TableReader& table) {
    deployment.check.refinement = table.boolean("refinement");
    deployment.check.programs = table.boolean("programs");
    deployment.check.compare_every =
        std::get<Duration>(table.value("compare_every").value_or(Duration{}));
    deployment.check.scrub_rate = static_cast<std::uint64_t>(table.integer("scrub_rate"));
  });
  read_table(reading, root, "keys", [&](TableReader& table) {
    deployment.key_epoch = static_cast<std::uint64_t>(table.integer("epoch"));
    deployment.key_directory = table.text("directory");
  });
}

void read_tree(Reading& reading, const TomlValue& tree) {
  TableReader root{reading, tree, "", "the file", {}, root_fields()};
  check_version(reading, root);
  reading.schema = schema_of(tree);
  read_table(reading, root, "deployment", [&](TableReader& table) {
    reading.deployment.name = table.text("name");
    reading.deployment.data_dir = table.text("data_dir");
    reading.deployment.founding = core_schema::founding_rule_named(table.text("founding"));
    const TomlEntry* const founding = table.entry("founding");
    reading.is_founded_by_start = founding != nullptr && founding->key_span == SourceSpan{};
    reading.deployment.allow_founding = table.boolean("allow_founding");
    reading.deployment.spread_leaders = table.boolean("spread_leaders");
  });
  read_table(reading, root, "plugins", [&](TableReader& table) {
    read_plugin_directories(reading, table);
    reading.deployment.plugin_call_limit =
        std::get<Duration>(table.value("call_limit").value_or(Duration{}));
  });
  read_principals(reading, root);
  read_groups(reading, root);
  read_topologies(reading, root);
  reserve_instance_numbers(reading, tree);
  read_objects(reading, root);
  // An observer keeps the objects whose code is absent, but no later section can check those.
  std::vector<ObjectEntry>& objects = reading.deployment.objects;
  const std::vector<ObjectEntry> without_code{objects.begin() + std::ssize(reading.object_places),
                                              objects.end()};
  objects.resize(reading.object_places.size());
  read_programs_and_dapps(reading, root);
  read_rules(reading, root);
  read_settings(reading, root);
  read_frontends(reading, root);
  read_resp(reading, root);
  if (!reading.rules_doubtful) check_frontends(reading);
  read_tls(reading, root);
  read_backup(reading, root);
  root.finish();
  report_unknown_names(reading);
  if (!reading.rules_doubtful) check_rules(reading);
  if (!reading.rules_doubtful) check_byzantine_objects(reading);
  objects.insert(objects.end(), without_code.begin(), without_code.end());
}

/// The deployment file itself has been read by then, so any unreadable file is a source.
bool concerns_absent_code(const Diagnostic& found) {
  return found.code == codes::plugin_directory || found.code == codes::unknown_plugin ||
         found.code == codes::unreadable;
}

DeploymentReading failed(std::string name, const Diagnostics& diagnostics) {
  DeploymentReading result;
  result.diagnostics = diagnostics.sorted();
  result.sources.push_back({std::move(name), {}});
  return result;
}

std::optional<std::string> text_or_report(Result<std::string> text, const fs::path& file,
                                          SourceSpan place, Diagnostics& diagnostics) {
  if (text) return std::move(*text);
  diagnostics.error(codes::unreadable, place,
                    "cannot read " + file.string() + ": " + text.error().message);
  return std::nullopt;
}

std::optional<std::string> content_of(const fs::path& file, Diagnostics& diagnostics) {
  return text_or_report(read_text_file(file, limits::toml_size_max), file, {}, diagnostics);
}

}  // namespace

ReadSourceFile source_reader(const Reading& reading) {
  return reading.options.read_source ? reading.options.read_source : read_used_file;
}

std::optional<std::string> source_text_of(Reading& reading, const std::string& path,
                                          SourceSpan place) {
  const ReadSourceFile& read = reading.options.read_source;
  return text_or_report(read ? read(path) : read_text_file(path, source_size_max), path, place,
                        reading.diagnostics);
}

DeploymentReading read_deployment(SourceText source, const PluginSchemas& plugins,
                                  const ReadOptions& options) {
  Reading reading{.plugins = plugins,
                  .options = options,
                  .file = source.name,
                  .directory = fs::path{source.name}.parent_path()};
  if (source.name.ends_with(".ado")) {
    reading.diagnostics.error(codes::syntax, {}, "expected a deployment file, found an .ado source")
        .suggest(
            "check the source with `parley check`, or name it in an [[object]] or a [[dapp]] of a "
            "deployment");
  } else if (options.tree != nullptr) {
    read_tree(reading, *options.tree);
  } else if (std::optional<TomlValue> tree = parse_toml(source.text, reading.diagnostics)) {
    read_tree(reading, with_schema_defaults(*std::move(tree)));
  }
  DeploymentReading result;
  result.diagnostics = reading.diagnostics.sorted();
  if (options.observes) std::erase_if(result.diagnostics, concerns_absent_code);
  const bool has_errors = options.observes ? std::ranges::count(result.diagnostics, Severity::Error,
                                                                &Diagnostic::severity) > 0
                                           : reading.diagnostics.has_errors();
  if (reading.languages != nullptr && !options.observes && !has_errors)
    result.assumptions =
        reading.languages->read_assumptions(reading, resp_of(reading.deployment).serve);
  if (!has_errors) result.deployment = std::move(reading.deployment);
  result.sources.push_back(std::move(source));
  std::move(reading.program_sources.begin(), reading.program_sources.end(),
            std::back_inserter(result.sources));
  const auto may_audit = [](const ReadProgram& program) {
    return program.text == nullptr ||
           std::ranges::any_of(program.traffic, &RecordTraffic::auditable);
  };
  result.may_have_auditors = std::ranges::any_of(reading.programs, may_audit) ||
                             std::ranges::any_of(reading.backends, may_audit);
  if (reading.languages != nullptr) reading.languages->add_interpreters(reading, result);
  result.ado_objects = std::move(reading.ado_objects);
  result.is_founded_by_start = reading.is_founded_by_start;
  result.source_is_bad = reading.source_is_bad;
  result.values = std::move(reading.values);
  return result;
}

DeploymentReading read_deployment(const fs::path& file, const PluginSchemas& plugins,
                                  const ReadOptions& options) {
  Diagnostics diagnostics;
  std::optional<std::string> text = content_of(file, diagnostics);
  if (!text) return failed(file.string(), diagnostics);
  return read_deployment(SourceText{file.string(), std::move(*text)}, plugins, options);
}

std::optional<std::string> configured_path(const fs::path& file, const TomlValue& value) {
  const PluginSchemas none;
  Reading reading{.plugins = none, .options = {}, .file = {}, .directory = file.parent_path()};
  return decode_path(reading, "", value);
}

Deployment configured_directories(const fs::path& file) {
  Diagnostics ignored;
  const TomlValue tree =
      parse_toml(content_of(file, ignored).value_or(""), ignored).value_or(TomlValue{});
  const TomlEntry* const table = tree.find("deployment");
  const TomlEntry* const entry = table == nullptr ? nullptr : table->value.find("data_dir");
  const TomlEntry* const principals = tree.find("principals");
  Deployment found;
  if (entry == nullptr || entry->value.kind != TomlValue::Kind::String || principals == nullptr)
    return found;
  if (const auto path = configured_path(file, entry->value)) found.data_dir = *path;
  for (const TomlEntry& each : principals->value.entries)
    found.principals.emplace_back().name = each.key;
  return found;
}

std::vector<fs::path> configured_plugin_directories(const fs::path& file) {
  Diagnostics ignored;
  const std::optional<std::string> text = content_of(file, ignored);
  const std::optional<TomlValue> tree = text ? parse_toml(*text, ignored) : std::nullopt;
  const TomlEntry* plugins = tree ? tree->find("plugins") : nullptr;
  const TomlEntry* entry = plugins == nullptr ? nullptr : plugins->value.find("directories");
  std::vector<fs::path> directories;
  if (entry == nullptr) return directories;
  for (const TomlValue& item : entry->value.items) {
    if (item.kind != TomlValue::Kind::String) continue;
    if (const auto path = configured_path(file, item)) directories.emplace_back(*path);
  }
  return directories;
}

}  // namespace parley
