// SPDX-License-Identifier: Apache-2.0
//
// The work of reading one deployment file, shared by the sections: where
// findings go, which names are known, and how a table is read against its
// fields. Private to this folder and apps/lang/module.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/host/deployment/codes.h"
#include "apps/host/deployment/core_schema.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/host/deployment/toml_tree.h"

namespace parley {

class Languages;
namespace mommie {
class InterpretedProgram;
}  // namespace mommie
namespace properties {
class InterpretedProtocols;
struct Protocol;
}  // namespace properties

/// Principals and groups by name, each with its members in order.
class Names {
 public:
  struct Known {
    std::vector<PrincipalId> members;
    SourceSpan place;
    bool group;
  };

  /// False if the name is taken.
  bool add(const std::string& name, Known known) {
    return known_.try_emplace(name, std::move(known)).second;
  }
  const Known* find(std::string_view name) const {
    const auto found = known_.find(name);
    return found == known_.end() ? nullptr : &found->second;
  }
  std::vector<std::string> all() const {
    std::vector<std::string> list;
    for (const auto& [name, known] : known_) list.push_back(name);
    return list;
  }

 private:
  std::map<std::string, Known, std::less<>> known_;
};

/// Of the object that decides on members, where the file has none of its own.
inline constexpr std::string_view oracle_name = "oracle";

/// Who sends the statements of one record type to whom.
struct RecordTraffic {
  std::string record;
  PrincipalSet issuers;
  PrincipalSet verifiers;
  bool auditable = false;
  SourceSpan auditable_because{};
};

/// What a program's text says of it.
struct ReadProgram {
  std::string instance{};
  std::string user{};                                        ///< "program 'x'", for messages.
  std::shared_ptr<const mommie::InterpretedProgram> text{};  ///< Null: a plugin without any.
  std::shared_ptr<const properties::InterpretedProtocols> protocols{};  ///< Of a .pf source.
  std::shared_ptr<const properties::Protocol> only_protocol{};          ///< If one of them runs.
  Config constants{};
  bool is_plugin = false;    ///< The text is what it was compiled from.
  std::uint32_t source = 0;  ///< The number of its first file in diagnostics, from 1.
  SourceSpan place{};        ///< Of its constants.
  const TomlEntry* feeds = nullptr;
  bool stores = true;                    ///< Something has to outlive a crash.
  SourceSpan durable{};                  ///< The first [durable] property, if there is one.
  std::vector<RecordTraffic> traffic{};  ///< Set by Languages::describe_traffic, like `targets`.
  std::vector<std::string> targets{};    ///< The principals that its roles name.
  std::shared_ptr<const ProgramDefinition> definition{};  ///< Of a .pf source.
};

/// A table that names a source.
struct SourceUse {
  std::uint32_t source = 0;  ///< As in ReadProgram.
  SourceSpan place{};
  bool shares_parts = false;  ///< Of a [[dapp]].
};

/// One entry of a principal's `listen` or `announce`.
struct PortAddressUse {
  std::string port;
  PrincipalId node;
  std::string address;
  SourceSpan place;
  bool is_announced;
};

struct Reading {
  const PluginSchemas& plugins;
  ReadOptions options;
  std::string file;
  std::filesystem::path directory;  ///< That relative paths start from.

  Diagnostics diagnostics{};
  std::vector<EffectiveValue> values{};
  Deployment deployment{};
  Names names{};
  /// Where names were used that nobody defined: one finding each, at the end.
  std::map<std::string, std::vector<SourceSpan>> unknown_names{};
  std::vector<std::string> instances{};       ///< Names that `types` may say, also of faulty ones.
  std::vector<SourceSpan> instance_places{};  ///< Of each name.
  std::map<std::string, SourceSpan> topologies{};  ///< Their names likewise, and where they stand.
  /// What rules and groups say is incomplete, so conclusions from it would mislead.
  bool rules_doubtful = false;
  std::vector<SourceSpan> authentication_places{};  ///< Of each rule's mechanisms.
  std::vector<SourceSpan> object_places{};          ///< Of each object's members.
  std::vector<ReadProgram> programs{};              ///< As in the deployment.
  std::vector<ReadProgram> backends{};              ///< Of objects, where they are programs.
  std::vector<AdoObjectUse> ado_objects{};
  std::map<std::string, SourceUse> ado_uses{};  ///< By the name of the object or DApp.
  std::vector<SourceText> program_sources{};    ///< Source number n + 1 of diagnostics.
  const Languages* languages = nullptr;         ///< Null until need_languages has succeeded.
  bool source_is_bad = false;
  std::int64_t schema = 1;
  bool is_founded_by_start = false;           ///< As in DeploymentReading.
  bool static_members = false;                ///< [oracle] says that there is none.
  std::size_t domain = 0;                     ///< As [oracle] says.
  std::vector<std::size_t> domain_oracles{};  ///< Positions of these objects.
  /// The numbers that were known before the entries were read, and the last one that was given out.
  std::map<std::string, InstanceId, std::less<>> reserved_numbers{};
  std::uint16_t last_number = 0;
  std::map<std::string, std::uint64_t, std::less<>> object_quotas{};  ///< As in RespSettings.
  std::vector<PortAddressUse> port_addresses{};
  std::map<std::string, SourceSpan> frontend_places{};  ///< By name.

  FileLine line_of(SourceSpan span) const { return {file, span.begin.line}; }
  std::string resolved(const std::string& path) const {
    return (directory / path).lexically_normal().string();
  }
};

/// One table of the file against the fields declared for it.
class TableReader {
 public:
  /// `path` is dotted, for `config show`; `title` is for messages: "[log]".
  TableReader(Reading& reading, const TomlValue& table, std::string path, std::string title,
              SourceSpan place, std::span<const parley_field> fields);

  /// Effect: declares more keys: a plugin's own beside the core's.
  void also(std::span<const parley_field> fields);

  /// What gives the declared key: the key itself, or failing that the nearest
  /// undeclared one, which is then reported as a typing error and nothing else
  /// follows from it. Null when absent.
  const TomlEntry* entry(std::string_view key);

  /// The value in force of a key of a plain type; nullopt after an error or when
  /// a required key is missing.
  std::optional<ConfigValue> value(std::string_view key);
  std::string text(std::string_view key);
  std::int64_t integer(std::string_view key);
  bool boolean(std::string_view key);

  /// Effect: notes a value in force of a key whose type is not plain.
  void record(std::string_view key, const TomlEntry* entry);

  /// Effect: reports keys that nobody declared, and required ones that are missing.
  void finish();
  /// For a table whose keys cannot be known: `finish` then reports no undeclared one.
  void accept_other_keys() { accepts_other_keys_ = true; }

  Reading& reading() { return reading_; }
  const std::string& path() const { return path_; }
  const std::string& title() const { return title_; }
  SourceSpan place() const { return place_; }

 private:
  const parley_field& field(std::string_view key) const;
  const parley_field* declared(std::string_view key) const;
  const TomlEntry* misspelled(std::string_view key);
  void report_unknown(const TomlEntry& entry);

  Reading& reading_;
  const TomlValue& table_;
  std::string path_;
  std::string title_;
  SourceSpan place_;
  std::vector<parley_field> fields_;
  std::map<const TomlEntry*, std::string> corrections_;
  bool accepts_other_keys_ = false;
};

ReadSourceFile source_reader(const Reading& reading);
/// A source that the file names. nullopt: it cannot be read, which is reported at `place`.
std::optional<std::string> source_text_of(Reading& reading, const std::string& path,
                                          SourceSpan place);

/// Effect: "expected X, found Y".
Diagnostic& report_type(Reading& reading, std::string_view what, const char* expected,
                        const TomlValue& found);

/// Decodes a plain type (see field_values.cc). nullopt after an error.
std::optional<ConfigValue> decode_field(Reading& reading, const parley_field& field,
                                        const TomlValue& value);
/// Expands `~` and variables in a string, and resolves it against the folder of the file. nullopt
/// after an error.
std::optional<std::string> decode_path(Reading& reading, std::string_view key,
                                       const TomlValue& value);
/// The declared default; nullopt when it is malformed, which is the plugin's fault.
std::optional<ConfigValue> decode_default(const Reading& reading, const parley_field& field);
/// A value as TOML, for `config show`.
std::string toml_text(const TomlValue& value);
/// A default as TOML.
std::string default_text(const parley_field& field);

/// Effect: reports a bad name.
void check_name(Reading& reading, std::string_view what, std::string_view name, SourceSpan span);

/// The principals a name stands for, in order; "*" is everybody. nullopt: unknown,
/// and noted for report_unknown_names.
std::optional<std::vector<PrincipalId>> resolve(Reading& reading, const std::string& name,
                                                SourceSpan span);
/// One name or a list of names. Each principal once, in order.
std::vector<PrincipalId> resolve_list(Reading& reading, std::string_view what,
                                      const TomlValue& value);
PrincipalSet set_of(std::span<const PrincipalId> members);

/// `use` and the plugin's own keys, or just its name. nullopt after an error.
std::optional<PluginUse> read_plugin_use(Reading& reading, const TomlValue& value, parley_kind kind,
                                         const std::string& path);
/// For a table whose reader has declared `key`: finds the plugin that it names, reads its keys.
std::optional<PluginUse> read_plugin_keys(TableReader& reader, parley_kind kind,
                                          std::string_view key = "use");

/// The plugin that the value names, if there is one; says nothing.
const PluginSchema* named_plugin(const Reading& reading, parley_kind kind, const TomlValue& value);

/// Sets `reading.languages`. False: the module cannot be loaded, which is reported at `place`.
bool need_languages(Reading& reading, SourceSpan place);
/// Whether the value of `type` is an .ado source, or a plugin that was compiled from one.
bool names_ado(const Reading& reading, const TomlValue& type);
/// Reports a backend that cannot run the object, if that is an ADO.
void check_ado_backend(Reading& reading, const ObjectEntry& object, SourceSpan place);

/// The ADO of the [[object]] with that name. Null if there is none, or it has another type.
const ado::ObjectDefinition* ado_object_named(const Reading& reading, std::string_view name);

/// Whether the value of `backend` is a source, or a plugin that was compiled from one.
bool names_backend_program(const Reading& reading, const TomlValue& backend);
/// Reports the keys of an [[object]] that do not fit its backend's fault model.
void check_byzantine_keys(TableReader& table, const ObjectEntry& object, bool is_byzantine);
/// Reports what the rest of the file must not do with an object whose backend is Byzantine.
void check_byzantine_objects(Reading& reading);

/// The plugin that a key of core_schema::plugin_kind_of names. False: none, or an error.
bool read_plugin_key(TableReader& table, std::string_view key, PluginUse& use);
/// The [[topology]] that a program names, and who tells it of members. False: an error.
bool read_program_topology(TableReader& table, ProgramEntry& program);
/// Effect: reports the `name` of an instance that another one has.
void claim_instance_name(TableReader& table);
/// Reserves the numbers that the file or the options give to instances.
void reserve_instance_numbers(Reading& reading, const TomlValue& tree);
/// The reserved number of the table's instance, or else the lowest free one.
InstanceId read_instance_number(TableReader& table, const std::string& name);
/// All principals but the removed ones.
std::vector<PrincipalId> current_principals(const Deployment& deployment);

/// The keys of a [[dissemination]] rule that follow its scope.
void read_dissemination_keys(TableReader& table, DisseminationRule& rule);
/// Reports relaying stages whose target or whose path cannot work.
void check_dissemination(Reading& reading);
/// Marks the dissemination settings that cannot act, and warns about them.
void find_idle_dissemination(Reading& reading);

/// Reports a port's certificate without its key, or the reverse.
void check_port_tls(TableReader& table);

/// A mechanism to propose; empty when no plugin authenticates.
std::string authenticating_mechanism(const PluginSchemas& plugins);

// The sections, in this order.
void read_principals(Reading& reading, TableReader& root);
void read_groups(Reading& reading, TableReader& root);
void read_topologies(Reading& reading, TableReader& root);
void read_objects(Reading& reading, TableReader& root);
void read_programs_and_dapps(Reading& reading, TableReader& root);
void read_rules(Reading& reading, TableReader& root);
void read_frontends(Reading& reading, TableReader& root);
void read_resp(Reading& reading, TableReader& root);
void check_frontends(Reading& reading);
void read_backup(Reading& reading, TableReader& root);
void read_tls(Reading& reading, TableReader& root);
void report_unknown_names(Reading& reading);
/// What only the whole file can show. Precondition: nothing is doubtful.
void check_rules(Reading& reading);
void check_mechanisms(Reading& reading);

/// Calls `visit(reader)` for [name], or for an empty one when it is absent.
template <class Visitor>
void read_table(Reading& reading, TableReader& root, std::string_view name, Visitor&& visit) {
  static const TomlValue absent{};
  const TomlEntry* entry = root.entry(name);
  const std::string title = '[' + std::string{name} + ']';
  if (entry != nullptr && entry->value.kind != TomlValue::Kind::Table) {
    report_type(reading, title, "a table", entry->value);
    return;
  }
  if (entry == nullptr && core_schema::table(name).required) return;  // Reported by the root.
  TableReader reader{
      reading, entry == nullptr ? absent : entry->value,          std::string{name},
      title,   entry == nullptr ? SourceSpan{} : entry->key_span, core_schema::table(name).fields};
  visit(reader);
  reader.finish();
}

/// Calls `visit(reader)` for each [[name]].
template <class Visitor>
void read_array(Reading& reading, TableReader& root, std::string_view name, Visitor&& visit) {
  const TomlEntry* entry = root.entry(name);
  if (entry == nullptr) return;
  const std::string title = "[[" + std::string{name} + "]]";
  if (entry->value.kind != TomlValue::Kind::Array) {
    report_type(reading, title, "an array of tables", entry->value)
        .suggest("write " + title + " with two brackets");
    reading.rules_doubtful = true;
    return;
  }
  std::size_t position = 0;
  for (const TomlValue& item : entry->value.items) {
    const std::string path = std::string{name} + '[' + std::to_string(position++) + ']';
    if (item.kind != TomlValue::Kind::Table) {
      report_type(reading, title, "a table", item);
      reading.rules_doubtful = true;
      continue;
    }
    TableReader reader{reading, item, path, title, item.span, core_schema::table(name).fields};
    visit(reader);
    reader.finish();
  }
}

}  // namespace parley
