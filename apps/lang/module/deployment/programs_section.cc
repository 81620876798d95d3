// SPDX-License-Identifier: Apache-2.0
//
// [[program]]: protocols written as transitions over statements, as their sources or as
// plugins. A compiled program carries its source, so both are judged alike.
#include <algorithm>

#include "apps/lang/language.h"
#include "apps/lang/module/deployment/program_definition.h"
#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/lang/token.h"
#include "core/base/limits.h"

namespace parley {
namespace {

class ProgramsSection {
 public:
  explicit ProgramsSection(Reading& reading) : reading_(reading) {}

  void read(TableReader& table) {
    ProgramEntry program{.line = reading_.line_of(table.place())};
    program.name = table.text("name");
    claim_instance_name(table);
    program.instance = read_instance_number(table, program.name);
    const TomlEntry* source = table.entry("source");
    const TomlEntry* use = table.entry("use");
    if ((source == nullptr) == (use == nullptr)) {
      reading_.diagnostics
          .error(codes::bad_plugin_use, use == nullptr ? table.place() : use->key_span,
                 table.title() + (use == nullptr ? " has neither 'source' nor 'use'"
                                                 : " has both 'source' and 'use'"))
          .suggest(
              "set source = \"FILE\" to interpret a source file, or use = \"NAME\" to load a "
              "plugin");
      return;
    }
    ReadProgram read{.instance = program.name,
                     .user = "program '" + program.name + '\'',
                     .is_plugin = use != nullptr,
                     .place = table.place()};
    TomlValue constants{.kind = TomlValue::Kind::Table, .span = table.place()};
    if (const TomlEntry* entry = table.entry("constants")) {
      constants = entry->value;
      read.place = constants.span;
      if (constants.kind != TomlValue::Kind::Table) {
        report_type(reading_, "constants", "a table", constants).suggest("constants = { F = 1 }");
        return;
      }
    }
    read.feeds = table.entry("feeds");
    table.record("feeds", read.feeds);
    const bool has_topology = read_program_topology(table, program);
    const bool has_program = source != nullptr ? read_source(table, constants, program, read)
                                               : read_use(table, constants, program, read);
    if (has_program) check_requirement(table, read);
    const bool has_store = read_store(table, has_program, read, program);
    const bool has_component = table.entry("component") == nullptr ||
                               read_plugin_key(table, "component", program.component);
    if (!has_program || !has_store || !has_component || !has_topology) return;
    reading_.programs.push_back(std::move(read));
    reading_.deployment.programs.push_back(std::move(program));
  }

 private:
  /// Protocols over properties may have nothing to store. `is_known`: what the program is.
  bool read_store(TableReader& table, bool is_known, const ReadProgram& read,
                  ProgramEntry& program) {
    PluginUse& store = program.store;
    if (table.entry("store") != nullptr) {
      const bool is_right = read_plugin_key(table, "store", store);
      if (!read.stores) store = {};
      return is_right;
    }
    if (!is_known || !read.stores) return is_known;
    // A deployment stays valid when its protocol begins to stall, as some installed examples have.
    if (program.definition != nullptr && program.definition->stalls()) {
      const TomlValue name{
          .kind = TomlValue::Kind::String, .span = table.place(), .text = "journal"};
      store = read_plugin_use(reading_, name, PARLEY_KIND_STORE, "store").value_or(PluginUse{});
      return !store.name.empty();
    }
    Diagnostic& error =
        reading_.diagnostics
            .error(codes::missing_key, table.place(), "missing key 'store' in " + table.title())
            .note(read.user + " has state that must survive a crash")
            .suggest("name a store plugin: store = \"journal\"");
    if (read.durable.somewhere()) error.relate(read.durable, "this must be stored durably");
    return false;
  }

  bool read_source(TableReader& table, const TomlValue& constants, ProgramEntry& entry,
                   ReadProgram& read) {
    const std::string path = table.text("source");
    if (path.empty()) return false;  // Reported by the table.
    std::optional<std::string> text =
        source_text_of(reading_, path, table.entry("source")->value.span);
    entry.program.name = path;
    return text && read_text(table, {path, std::move(*text)}, constants, entry, read);
  }

  bool read_use(TableReader& table, TomlValue constants, ProgramEntry& entry, ReadProgram& read) {
    const TomlEntry* use = table.entry("use");
    const PluginSchema* plugin = named_plugin(reading_, PARLEY_KIND_PROGRAM, use->value);
    if (plugin != nullptr && !plugin->program.text.empty()) {
      table.record("use", use);
      entry.program.name = plugin->name;
      SourceText source = plugin->program;
      source.name += language_of(source) == Language::Properties ? ".pf" : ".mommie";
      return read_text(table, source, constants, entry, read);
    }
    // Of one that was written by hand, its fields are all that is known.
    constants.entries.insert(constants.entries.begin(), *use);
    std::optional<PluginUse> found =
        read_plugin_use(reading_, constants, PARLEY_KIND_PROGRAM, table.path());
    if (found) entry.program = std::move(*found);
    return found.has_value();
  }

  static GivenConstants given_constants(const TableReader& table, const TomlValue& constants,
                                        const ReadProgram& read) {
    return {.table = constants,
            .path = table.path() + ".constants",
            .title = "the constants of " + read.user};
  }

  bool read_text(const TableReader& table, const SourceText& source, const TomlValue& constants,
                 ProgramEntry& entry, ReadProgram& read) {
    const GivenConstants given = given_constants(table, constants, read);
    const bool is_protocol = language_of(source) == Language::Properties;
    const bool is_right = is_protocol ? read_protocols(reading_, source, given, entry, read)
                                      : read_program(reading_, source, given, read);
    if (!is_right) return false;
    entry.program.config = read.constants;
    entry.definition = is_protocol ? read.definition : definition_of(read.text);
    if (is_protocol) return true;
    entry.layout = program_layout(read.text->program());
    return !reading_.unknown_names.empty() || check_roles(read);
  }

  bool check_roles(const ReadProgram& read) {
    for (const RoleMembers& role : read.text->roles(read.constants)) {
      if (!role.members.empty()) continue;
      reading_.diagnostics.error(codes::empty_role, read.place,
                                 read.user + ": no principal plays role " + role.name);
      return false;
    }
    return true;
  }

  Reading& reading_;
};

}  // namespace

void read_programs(Reading& reading, TableReader& root) {
  const TomlEntry* entry = root.entry("program");
  const std::size_t objects = reading.deployment.objects.size();
  if (entry != nullptr && entry->value.items.size() + objects > limits::instances_count_max) {
    reading.diagnostics.error(codes::too_many, entry->key_span,
                              "expected at most " + std::to_string(limits::instances_count_max) +
                                  " objects and programs");
    reading.rules_doubtful = true;
    return;
  }
  ProgramsSection section{reading};
  read_array(reading, root, "program", [&](TableReader& table) { section.read(table); });
  read_feeds(reading);
}

}  // namespace parley
