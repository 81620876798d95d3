// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/plugins/listing.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/host/startup/exit_codes.h"
#include "apps/parley/server/default_deployment.h"
#include "apps/parley/server/output_screen.h"
#include "apps/text/comma_separated.h"
#include "apps/text/json_writer.h"
#include "apps/text/text_table.h"
#include "core/base/digest.h"
#include "core/loader/loader.h"
#include "core/loader/plugin_file.h"
#include "core/loader/sha256.h"
#include "core/text/text.h"

namespace parley {
namespace {

void write_field(JsonWriter& json, const PluginField& field) {
  json.begin_object().key("name").text(field.name).key("type").text(field_type_word(field.type));
  json.key("required").boolean(field.required).key("default");
  field.required ? json.null() : json.text(field.default_value);
  if (field.min != field.max) json.key("min").number(field.min).key("max").number(field.max);
  json.key("help").text(field.help).end_object();
}

void write_facts(JsonWriter& json, const PluginFacts& facts) {
  json.key("kind").text(kind_words(facts.kind));
  json.key("name").text(facts.name);
  json.key("version").text(facts.version);
  json.key("maturity").text(maturity_word(facts.maturity));
  json.key("fault_model").text(fault_model_word(facts.fault_model));
  json.key("guarantees").texts(guarantee_words(facts.guarantees));
  json.key("summary").text(facts.summary);
  json.key("interface").text(facts.c_abi != 0 ? "c" : "c++");
}

/// Effect: adds what is known of the file to the object that is open.
void write_file(JsonWriter& json, const PluginFile& file) {
  json.key("file").text(file.path.string());
  json.key("status").text(file.usable() ? "usable" : "refused");
  if (file.refusal) {
    json.key("reason").text(reason_name(file.refusal->reason));
    json.key("message").text(PluginRefusal{file.path, *file.refusal}.reason());
  }
  if (!file.overrides.empty()) json.key("overrides").text(file.overrides.string());
  if (file.facts) write_facts(json, *file.facts);
}

void print_json(const PluginScan& scan) {
  JsonWriter json;
  json.begin_object().key("plugins").begin_array();
  for (const PluginFile& file : scan.files) {
    json.begin_object();
    write_file(json, file);
    json.end_object();
  }
  json.end_array().key("unread_directories").begin_array();
  for (const PluginRefusal& directory : scan.directories) {
    json.begin_object().key("directory").text(directory.file.string());
    json.key("message").text(directory.reason()).end_object();
  }
  fmt::print("{}", json.end_array().end_object().take());
}

std::vector<std::string> row_of(const PluginFile& file) {
  const std::string status = file.usable() ? "usable" : "refused";
  if (!file.facts) return {"?", printable(file.path.stem().string()), "?", "?", "?", "?", status};
  const PluginFacts& facts = *file.facts;
  return {kind_words(facts.kind),
          facts.name,
          facts.version,
          maturity_word(facts.maturity),
          fault_model_word(facts.fault_model),
          comma_list(guarantee_words(facts.guarantees)),
          status};
}

/// Why it is refused. File names and what the dynamic linker says are anybody's.
std::string words_of(const PluginFile& file) {
  return printable(PluginRefusal{file.path, *file.refusal}.message());
}

void print_table(const PluginScan& scan) {
  TextTable table{
      headed_columns({"KIND", "NAME", "VERSION", "MATURITY", "FAULTS", "GUARANTEES", "STATUS"})};
  for (const PluginFile& file : scan.files) {
    TableRow& row = table.rows.emplace_back(TableRow{row_of(file)});
    if (file.refusal) row.remarks.push_back(words_of(file));
    if (!file.overrides.empty())
      row.remarks.push_back(file.path.string() + " overrides the built-in plugin");
  }
  fmt::print("{}", table_text(table, output_screen()));
}

/// Empty when the file cannot be read.
std::string sha256_of(const std::filesystem::path& file) {
  const auto bytes = read_plugin_file(file);
  if (!std::holds_alternative<Bytes>(bytes)) return {};
  return to_hex(sha256(std::get<Bytes>(bytes)).bytes);
}

void write_tables(JsonWriter& json, const PluginFacts& facts) {
  json.key("abi").begin_object().key("major").number(facts.abi_major);
  json.key("minor").number(facts.abi_minor).end_object();
  json.key("api_digest").text(facts.api_digest);
  json.key("toolchain").text(facts.toolchain);
  json.key("fields").begin_array();
  for (const PluginField& field : facts.fields) write_field(json, field);
  json.end_array().key("notes").begin_array();
  for (const PluginNote& note : facts.notes) {
    json.begin_object().key("name").text(note.name).key("fields").text(note.fields);
    json.key("help").text(note.help).end_object();
  }
  json.end_array();
}

void print_inspection_json(const PluginFile& file) {
  JsonWriter json;
  json.begin_object();
  write_file(json, file);
  json.key("sha256").text(sha256_of(file.path));
  if (file.facts) write_tables(json, *file.facts);
  fmt::print("{}", json.end_object().take());
}

std::string bounds_words(const PluginField& field) {
  if (field.min == field.max) return "";
  return fmt::format(", {}..{}", field.min, field.max);
}

void print_tables(const PluginFacts& facts) {
  TextTable fields{.columns = {{.width = 20}, {}}, .indent = 2, .gap = 1};
  for (const PluginField& field : facts.fields) {
    const std::string value = field.required ? "required" : "default " + field.default_value;
    fields.rows.push_back({{field.name, fmt::format("{} ({}{}): {}", field_type_word(field.type),
                                                    value, bounds_words(field), field.help)}});
  }
  TextTable notes{.columns = {{.width = 32}, {}}, .indent = 2, .gap = 1};
  for (const PluginNote& note : facts.notes) notes.rows.push_back({{note.name, note.help}});
  const Screen screen = output_screen();
  fmt::print("configuration:\n{}notes:\n{}", table_text(fields, screen), table_text(notes, screen));
}

void print_inspection(const PluginFile& file) {
  TextTable table{.columns = {{.width = 12}, {}}, .gap = 1};
  const auto line = [&](const char* key, const std::string& value) {
    table.rows.push_back({{key, value}});
  };
  line("file", file.path.string());
  line("sha256", sha256_of(file.path));
  line("status", file.usable() ? "usable" : "refused");
  if (file.facts) {
    const PluginFacts& facts = *file.facts;
    line("kind", kind_words(facts.kind));
    line("name", facts.name);
    line("version", facts.version);
    line("maturity", maturity_word(facts.maturity));
    line("fault model", fault_model_word(facts.fault_model));
    line("guarantees", comma_list(guarantee_words(facts.guarantees)));
    if (facts.c_abi != 0) {
      line("abi", fmt::format("C {}", facts.c_abi));
    } else {
      line("abi", fmt::format("{}.{}", facts.abi_major, facts.abi_minor));
      line("api digest", facts.api_digest);
      line("toolchain", facts.toolchain);
    }
    line("summary", facts.summary);
  }
  fmt::print("{}", table_text(table, output_screen()));
  if (file.facts) print_tables(*file.facts);
}

}  // namespace

int list_plugins(const std::vector<std::filesystem::path>& directories, bool json) {
  PluginSearchPath path =
      plugin_directories(directories.empty() ? verbs::default_plugin_directories() : directories);
  if (!directories.empty()) path.built_in.clear();
  const PluginScan scan = scan_plugins(path);
  if (json) {
    print_json(scan);
  } else {
    print_table(scan);
  }
  for (const PluginRefusal& directory : scan.directories) {
    fmt::print(stderr, "parley: {}\n", printable(directory.message()));
  }
  return scan.directories.empty() ? exit_code::ok : exit_code::configuration;
}

int inspect_plugin(const std::filesystem::path& file, bool json) {
  const PluginFile inspected = scan_plugin(file);
  if (json) {
    print_inspection_json(inspected);
  } else {
    print_inspection(inspected);
  }
  if (inspected.usable()) return exit_code::ok;
  fmt::print(stderr, "parley: {}\n", words_of(inspected));
  return exit_code::configuration;
}

}  // namespace parley
