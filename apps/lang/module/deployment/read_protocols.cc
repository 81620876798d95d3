// SPDX-License-Identifier: Apache-2.0
//
// The .pf source of a [[program]]: protocols over properties.
#include <algorithm>

#include "apps/host/deployment/text_file.h"
#include "apps/lang/language.h"
#include "apps/lang/module/deployment/program_definition.h"
#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/covering.h"
#include "apps/lang/properties/interpreted_protocols.h"
#include "apps/lang/token.h"

namespace parley {
namespace {

/// Whether the topology may fold a contribution twice, which not every protocol stands.
bool folds_repeatedly(const Reading& reading, const std::string& topology) {
  const auto& all = reading.deployment.topologies;
  const auto found = std::find_if(all.begin(), all.end(),
                                  [&](const TopologyEntry& each) { return each.name == topology; });
  const PluginSchema* plugin =
      found == all.end() ? nullptr
                         : reading.plugins.find(PARLEY_KIND_TOPOLOGY, found->topology.name);
  return plugin != nullptr && !plugin->has(PARLEY_GUARANTEE_FOLDS_ONCE);
}

/// Finds out where protocols read the number of a map.
class ViewSearch {
 public:
  explicit ViewSearch(const properties::Unit& unit) {
    for (const properties::Protocol& protocol : unit.protocols) {
      if (!protocol.is_base) look_at(protocol);
    }
  }
  /// Nowhere: they do not.
  const SourceSpan& place() const { return place_; }

 private:
  template <class Part>
  void look_at(const std::vector<Part>& parts) {
    for (const Part& part : parts) look_at(part);
  }
  void look_at(const properties::Protocol& protocol) {
    look_at(protocol.properties);
    look_at(protocol.rules);
    look_at(protocol.bindings);
    for (const properties::Condition& condition : protocol.conditions) look_at(condition.value);
  }
  void look_at(const properties::Property& property) {
    if (property.by_view) place_ = property.span;
  }
  void look_at(const properties::Rule& rule) {
    look_at(rule.indexes);
    look_at(rule.value);
    if (rule.takes) look_at(*rule.takes);
  }
  void look_at(const properties::Binding& binding) { look_at(binding.body); }
  void look_at(const properties::Action& action) {
    look_at(action.indexes);
    look_at(action.values);
    look_at(action.body);
    look_at(action.otherwise);
  }
  void look_at(const properties::Expr& expression) {
    const bool is_view =
        expression.op == properties::Op::Surrounding &&
        expression.index == static_cast<std::uint32_t>(properties::Surrounding::View);
    if (is_view) place_ = expression.span;
    look_at(expression.operands);
  }

  SourceSpan place_{};
};

/// Every domain's Oracle numbers maps of its own, so what is a view to one is none to another.
void check_views(Reading& reading, const properties::Unit& unit, const ReadProgram& read) {
  SourceSpan place = ViewSearch{unit}.place();
  if (!place.somewhere() || reading.domain_oracles.empty()) return;
  place.source += read.source;
  reading.diagnostics
      .error(codes::needs_one_oracle, read.place,
             read.user + " compares views, but [oracle] domain gives each domain its own views")
      .relate(place, "this must have the same meaning in all domains")
      .suggest("remove 'domain' from [oracle], so that one Oracle manages all components");
}

/// Effect: `read` knows what its components store.
void find_durable(const Reading& reading, const properties::Unit& unit, ReadProgram& read) {
  for (const properties::Protocol& protocol : unit.protocols) {
    for (const properties::Property& property : protocol.properties) {
      if (protocol.is_base || !property.durable || read.durable.somewhere()) continue;
      read.durable = property.span;
      read.durable.source += read.source;
    }
  }
  // Without an Oracle a component has to know that it was here.
  read.stores = read.durable.somewhere() || reading.static_members;
}

struct ReadUnit {
  SourceText whole;      ///< With the files that it uses.
  std::uint32_t source;  ///< The number of its first file in diagnostics.
  properties::Unit unit;
};

/// `is_whole`: it carries the files that it uses, as a plugin's does. nullopt: errors were said.
std::optional<ReadUnit> read_unit(Reading& reading, const SourceText& source, bool is_whole,
                                  const properties::Options& options) {
  Diagnostics faults;
  SourceText whole =
      is_whole ? source : properties::with_files(source, source_reader(reading), faults);
  const auto first = static_cast<std::uint32_t>(reading.program_sources.size() + 1);
  for (SourceText& file : properties::files_of(whole)) {
    reading.program_sources.push_back(std::move(file));
  }
  properties::CompiledSource compiled = properties::compile(whole, faults, options);
  if (compiled.ok) return ReadUnit{std::move(whole), first, std::move(compiled.analysis.unit)};
  adopt_errors(faults, first, reading.diagnostics);
  reading.source_is_bad = true;
  return std::nullopt;
}

/// Null: several run, so that methods go by other names.
std::shared_ptr<const properties::Protocol> only_protocol(const properties::Unit& unit) {
  const auto is_base = &properties::Protocol::is_base;
  if (std::ranges::count(unit.protocols, false, is_base) != 1) return nullptr;
  return std::make_shared<properties::Protocol>(*std::ranges::find(unit.protocols, false, is_base));
}

}  // namespace

bool read_protocols(Reading& reading, const SourceText& source, const GivenConstants& given,
                    const ProgramEntry& entry, ReadProgram& read) {
  if (entry.topology.empty()) {
    reading.diagnostics
        .error(codes::unknown_topology, read.place,
               read.user + " is a .pf program and needs a topology, but names none")
        .suggest("add [[topology]] with a name, and topology = \"NAME\" here");
    return false;
  }
  std::optional<ReadUnit> found =
      read_unit(reading, source, read.is_plugin,
                {.joins = !reading.static_members,
                 .folds_repeatedly = folds_repeatedly(reading, entry.topology)});
  if (!found) return false;
  read.source = found->source;
  check_views(reading, found->unit, read);
  find_durable(reading, found->unit, read);
  read.only_protocol = only_protocol(found->unit);
  read.definition = definition_of(found->unit, found->whole);
  read.protocols = std::make_shared<const properties::InterpretedProtocols>(std::move(found->whole),
                                                                            std::move(found->unit));
  TableReader table{reading,     given.table, given.path,
                    given.title, read.place,  agents_program_fields};
  const std::optional<ConfigValue> members = table.value(components_constant);
  table.finish();
  if (!members) return false;
  read.constants = Config{{{components_constant, *members}}};
  return true;
}

void check_requirement(TableReader& table, const ReadProgram& read) {
  Reading& reading = table.reading();
  const std::string path = table.text("requires");
  if (path.empty()) return;
  const SourceSpan place = table.entry("requires")->value.span;
  std::optional<std::string> text = source_text_of(reading, path, place);
  if (!text) return;
  const SourceText source{path, std::move(*text)};
  std::optional<ReadUnit> found;
  if (language_of(source) == Language::Properties) {
    found = read_unit(reading, source, false, {});
    if (!found) return;
  }
  const auto required = found ? only_protocol(found->unit) : nullptr;
  if (required == nullptr || read.only_protocol == nullptr) {
    reading.diagnostics
        .error(codes::not_covered, place,
               "expected " + (required == nullptr ? "this" : read.user) +
                   " to be a .pf source that runs exactly one protocol")
        .suggest(
            "remove 'requires', or, if there are several protocols, derive one from all of them");
    return;
  }
  std::optional<properties::Shortfall> shortfall = shortfall_of(*read.only_protocol, *required);
  if (!shortfall) return;
  shortfall->label.span.source += shortfall->is_in_required ? found->source : read.source;
  reading.diagnostics
      .error(codes::not_covered, place, read.user + " does not cover " + required->name)
      .relate(shortfall->label.span, shortfall->label.text)
      .suggest("run " + required->name +
               " itself, or a derived protocol that only reads what it inherits");
}

}  // namespace parley
