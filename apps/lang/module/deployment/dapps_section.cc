// SPDX-License-Identifier: Apache-2.0
//
// [[dapp]]: a DApp of an .ado source, and the objects that stand for its parts.
#include <algorithm>
#include <set>

#include "apps/lang/ado/meaning.h"
#include "apps/lang/dapp/code.h"
#include "apps/lang/module/deployment/read_ado.h"
#include "apps/text/suggestion.h"
#include "core/base/digest.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::size_t dapps_count_max = 256;

template <class Entry>
std::vector<std::string> names_of_entries(const std::vector<Entry>& entries) {
  std::vector<std::string> names;
  names.reserve(entries.size());
  for (const Entry& entry : entries) names.push_back(entry.name);
  return names;
}

std::vector<std::uint32_t> procedure_roles(const ado::DApp& dapp) {
  std::vector<std::uint32_t> roles;
  roles.reserve(dapp.procedures.size());
  for (const ado::Procedure& procedure : dapp.procedures) roles.push_back(procedure.role);
  return roles;
}

/// Binds one DApp to its constants and objects.
class DAppBinder {
 public:
  DAppBinder(TableReader& table, const ReadAdo& source, std::uint32_t index, DAppEntry& entry)
      : table_(table),
        reading_(table.reading()),
        source_(source),
        dapp_(source.module->dapps[index]),
        entry_(entry),
        binding_{.module = source.module, .dapp = index, .file = source.file} {}

  /// False: an error was reported, here or in one of the objects.
  bool bind() {
    const bool has_constants = read_constants();
    if (!read_parts() || !has_constants || !agree_on_constants() || !find_hosts()) return false;
    Fingerprint sum;
    sum.add(ado::code_digest(source_.tokens, dapp_.name));
    sum.add(ado::constants_digest(program(), procedure_roles(dapp_), binding_.constants));
    binding_.digest = sum.value();
    const auto code = std::make_shared<const dapp::Code>(std::move(binding_));
    entry_.wires = code->wires();
    entry_.factory = code;
    return true;
  }

 private:
  const mommie::Program& program() const { return source_.module->program; }
  const ObjectEntry& object_at(InstanceId id) const { return *reading_.deployment.object(id); }

  Diagnostic& report(SourceSpan place, const std::string& message) {
    return reading_.diagnostics.error(codes::bad_part, place,
                                      "DApp '" + entry_.name + "': " + message);
  }
  SourceSpan in_source(SourceSpan span) const {
    span.source += source_.source;
    return span;
  }

  bool read_constants() {
    const TomlEntry* given = table_.entry("constants");
    const TomlValue none{.kind = TomlValue::Kind::Table, .span = table_.place()};
    if (given != nullptr && given->value.kind != TomlValue::Kind::Table) {
      report_type(reading_, "constants", "a table", given->value).suggest("constants = { N = 1 }");
      return false;
    }
    // A simulation also evaluates the properties and the specification.
    std::vector<std::uint32_t> roles = procedure_roles(dapp_);
    roles.push_back(dapp_.view_role);
    if (dapp_.refines != ado::nowhere) roles.push_back(source_.module->objects[dapp_.refines].role);
    std::optional<mommie::Constants> values =
        read_ado_constants(reading_, source_, roles,
                           {.table = given == nullptr ? none : given->value,
                            .path = table_.path() + ".constants",
                            .title = "the constants of DApp '" + entry_.name + '\''});
    if (!values) return false;
    binding_.constants = *std::move(values);
    return true;
  }

  bool read_parts() {
    const TomlEntry* given = table_.entry("parts");
    if (given == nullptr) return false;  // Reported by the table.
    table_.record("parts", given);
    if (given->value.kind != TomlValue::Kind::Table) {
      report_type(reading_, "parts", "a table", given->value).suggest(example_of_parts());
      return false;
    }
    const std::vector<std::string> names = names_of_entries(dapp_.parts);
    bool is_right = true;
    for (const TomlEntry& entry : given->value.entries) {
      if (std::ranges::contains(names, entry.key)) continue;
      report(entry.key_span, dapp_.name + " has no part '" + printable(entry.key) + '\'')
          .suggest(example_of_parts());
      is_right = false;
    }
    if (!is_right) return false;
    for (std::uint32_t part = 0; part < dapp_.parts.size(); ++part) {
      is_right = read_part(part, given->value) && is_right;
    }
    return is_right;
  }

  std::string example_of_parts() const {
    std::string text = "parts = { ";
    for (const ado::Part& part : dapp_.parts) {
      if (&part != &dapp_.parts.front()) text += ", ";
      text.append(part.name).append(part.is_list ? R"( = ["OBJECT", ...])" : R"( = "OBJECT")");
    }
    return text + " }";
  }

  bool read_part(std::uint32_t index, const TomlValue& parts) {
    const ado::Part& part = dapp_.parts[index];
    entry_.parts.push_back({.name = part.name, .objects = {}});
    binding_.objects.emplace_back();
    const TomlEntry* given = parts.find(part.name);
    if (given == nullptr) {
      report(parts.span, "no object is given for part '" + part.name + '\'')
          .relate(in_source(part.span), "the part is declared here")
          .suggest(example_of_parts());
      return false;
    }
    const TomlValue& value = given->value;
    if (!part.is_list) return add_object(index, value);
    if (value.kind != TomlValue::Kind::Array) {
      report_type(reading_, part.name, "an array of object names", value)
          .relate(in_source(part.span), "the part is a list");
      return false;
    }
    if (value.items.empty()) report(value.span, "part '" + part.name + "' lists no object");
    bool is_right = !value.items.empty();
    for (const TomlValue& item : value.items) is_right = add_object(index, item) && is_right;
    return is_right;
  }

  bool add_object(std::uint32_t part, const TomlValue& name) {
    if (name.kind != TomlValue::Kind::String) {
      report_type(reading_, dapp_.parts[part].name, "the name of an object", name);
      return false;
    }
    const std::vector<ObjectEntry>& objects = reading_.deployment.objects;
    const auto object = std::ranges::find(objects, name.text, &ObjectEntry::name);
    if (object == objects.end()) {
      // An object with an error of its own was not added.
      const bool is_claimed = std::ranges::contains(reading_.instances, name.text);
      if (is_claimed && reading_.diagnostics.has_errors()) return false;
      reading_.diagnostics
          .error(codes::unknown_instance, name.span,
                 "no object is named '" + printable(name.text) + '\'')
          .suggest(did_you_mean(name.text, names_of_entries(objects)));
      return false;
    }
    if (!used_.insert(name.text).second) {
      report(name.span, "object '" + name.text + "' is given twice")
          .note("`parley check` assumes that the parts of a DApp are different objects");
      return false;
    }
    entry_.parts[part].objects.push_back(name.text);
    binding_.objects[part].push_back(object->instance);
    return has_type(dapp_.parts[part], *object, name.span) &&
           has_branches(part, *object, name.span);
  }

  bool has_type(const ado::Part& part, const ObjectEntry& object, SourceSpan place) {
    const std::string& wanted = source_.module->objects[part.object].name;
    const ado::ObjectDefinition* found = ado_object_named(reading_, object.name);
    if (found != nullptr && found->code_digest() == ado::code_digest(source_.tokens, wanted)) {
      return true;
    }
    const std::string what = found == nullptr               ? "the plugin " + object.object.name
                             : found->type().name != wanted ? found->type().name
                                                            : "a different version of it";
    const std::string file = std::filesystem::path{source_.file}.filename().string();
    report(place, "part '" + part.name + "': expected an object of type " + wanted +
                      ", but object '" + object.name + "' has " + what)
        .relate(in_source(part.span), "the part is declared here")
        .suggest("give the object type = { source = \"" + file + "\", ado = \"" + wanted + "\" }");
    return false;
  }

  bool has_branches(std::uint32_t part, const ObjectEntry& object, SourceSpan place) {
    const ado::Step* pull = dapp::first_pull(dapp_, part);
    if (pull == nullptr || !object.is_byzantine()) return true;
    report(place, "object '" + object.name +
                      "' has a Byzantine backend, which serves no explicit pull, invoke and push")
        .relate(in_source(pull->span), "the part is pulled here")
        .suggest("call its methods with `!`, `?` or `+`, or use a backend such as \"multi_paxos\"");
    return false;
  }

  /// In the checker's model a constant has one value. The procedures must therefore agree with the
  /// objects, and the properties and the specification take the objects' values.
  bool agree_on_constants() {
    const std::set<std::uint32_t> in_procedures =
        ado::used_constants(program(), procedure_roles(dapp_));
    std::set<std::uint32_t> adopted;
    for (std::size_t part = 0; part < dapp_.parts.size(); ++part) {
      const std::uint32_t role = source_.module->objects[dapp_.parts[part].object].role;
      for (const std::uint32_t constant : ado::used_constants(program(), {&role, 1})) {
        const std::string& name = program().constants[constant].name;
        for (const std::string& object : entry_.parts[part].objects) {
          const mommie::Value* value =
              constant_of_object(*ado_object_named(reading_, object), name);
          const bool is_first = adopted.insert(constant).second;
          if (value == nullptr || *value == binding_.constants[constant]) continue;
          if (in_procedures.contains(constant)) return report_constant(name, object);
          if (is_first) warn_of_overridden_constant(name, object);
          if (!is_first) binding_.ambiguous_constant = name;
          binding_.constants[constant] = *value;
        }
      }
    }
    return true;
  }

  void warn_of_overridden_constant(const std::string& name, const std::string& object) {
    const TomlEntry* const constants = table_.entry("constants");
    const TomlEntry* const given = constants == nullptr ? nullptr : constants->value.find(name);
    if (given == nullptr) return;
    reading_.diagnostics
        .warning(codes::setting_without_effect, given->value.span,
                 "DApp '" + entry_.name + "': this value of " + name +
                     " has no effect, because the DApp takes that of its object '" + object + '\'')
        .suggest("set " + name + " in the object's `type`");
  }

  bool report_constant(const std::string& name, const std::string& object) {
    reading_.diagnostics
        .error(codes::bad_constant, table_.place(),
               "DApp '" + entry_.name + "' and its object '" + object +
                   "' have different values of " + name)
        .suggest("set " + name + " to the same value in `constants` and in the object's `type`");
    return false;
  }

  bool find_hosts() {
    for (std::uint32_t node = 0; node < reading_.deployment.principals.size(); ++node) {
      entry_.hosts.insert(PrincipalId{node});
    }
    for (const std::vector<InstanceId>& objects : binding_.objects) {
      for (const InstanceId id : objects) {
        const ObjectEntry& object = object_at(id);
        entry_.hosts = entry_.hosts & object.callers();
      }
    }
    if (!entry_.hosts.empty()) return true;
    report(table_.entry("parts")->value.span, "no node hosts all of its parts")
        .suggest("add the nodes that should run it to `standby` of each object that they lack");
    return false;
  }

  TableReader& table_;
  Reading& reading_;
  const ReadAdo& source_;
  const ado::DApp& dapp_;
  DAppEntry& entry_;
  dapp::Binding binding_;
  std::set<std::string> used_;  ///< The objects that are given so far.
};

/// The position of the DApp that `use` names, or of the only one.
std::optional<std::uint32_t> chosen_dapp(TableReader& table, const ReadAdo& source,
                                         const std::string& use) {
  const std::vector<ado::DApp>& dapps = source.module->dapps;
  std::vector<std::string> names;
  std::optional<std::uint32_t> found;
  for (std::uint32_t i = 0; i < dapps.size(); ++i) {
    if (dapps[i].is_generated) continue;
    names.push_back(dapps[i].name);
    if (use.empty() || use == dapps[i].name) found = i;
  }
  if (found && (!use.empty() || names.size() == 1)) return found;
  const TomlEntry* entry = table.entry("use");
  if (entry != nullptr && use.empty()) return std::nullopt;  // Reported by the table.
  table.reading().diagnostics.error(codes::bad_plugin_use,
                                    entry == nullptr ? table.place() : entry->value.span,
                                    names.empty() ? source.file + " declares no DApp"
                                                  : "use: expected " + listed(names) + ", found " +
                                                        (use.empty() ? "none" : '\'' + use + '\''));
  return std::nullopt;
}

void read_dapp(TableReader& table) {
  Reading& reading = table.reading();
  DAppEntry entry{.name = table.text("name"), .line = reading.line_of(table.place())};
  claim_instance_name(table);
  entry.instance = read_instance_number(table, entry.name);
  entry.calls_max = static_cast<std::size_t>(table.integer("calls_max"));
  const bool shares_parts = table.boolean("shared_parts");
  const std::string use = table.text("use");
  const TomlEntry* path = table.entry("source");
  if (path == nullptr) return;  // Reported by the table.
  table.record("source", path);
  const std::optional<ReadAdo> source = read_ado_source(reading, path->value);
  const std::optional<std::uint32_t> index =
      source ? chosen_dapp(table, *source, use) : std::nullopt;
  if (!source || !index) return;
  entry.source = source->file;
  entry.dapp.name = source->module->dapps[*index].name;
  if (DAppBinder{table, *source, *index, entry}.bind()) {
    reading.ado_uses[entry.name] = {source->source, table.entry("parts")->value.span, shares_parts};
    reading.deployment.dapps.push_back(std::move(entry));
  }
}

}  // namespace

void read_dapps(Reading& reading, TableReader& root) {
  const TomlEntry* entry = root.entry("dapp");
  if (entry == nullptr) return;
  const std::size_t count = entry->value.items.size();
  if (count > dapps_count_max || count + reading.instances.size() > limits::instances_count_max) {
    reading.diagnostics.error(codes::too_many, entry->key_span,
                              "expected at most " + std::to_string(dapps_count_max) +
                                  " DApps, and " + std::to_string(limits::instances_count_max) +
                                  " objects, programs and DApps together");
    reading.rules_doubtful = true;
    return;
  }
  read_array(reading, root, "dapp", read_dapp);
}

}  // namespace parley
