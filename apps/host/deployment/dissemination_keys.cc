// SPDX-License-Identifier: Apache-2.0
//
// The keys of a [[dissemination]] rule beside its scope: stages, collect, batch, compress and
// references. check_dissemination.cc checks them against the rest of the file.
#include "apps/host/deployment/reading.h"
#include "apps/text/suggestion.h"
#include "apps/text/units.h"

namespace parley {
namespace {

class DisseminationKeys {
 public:
  explicit DisseminationKeys(Reading& reading) : reading_(reading) {}

  void read(TableReader& table, DisseminationRule& rule) {
    read_collect(table, rule);
    const TomlEntry* entry = table.entry("stages");
    if (entry != nullptr && entry->value.kind != TomlValue::Kind::Array) {
      report_type(reading_, "stages", "an array", entry->value)
          .suggest("stages = [{ use = \"unicast\" }]");
    } else if (entry != nullptr) {
      table.record("stages", entry);
      std::size_t position = 0;
      for (const TomlValue& item : entry->value.items) {
        read_stage(item, table.path() + ".stages[" + std::to_string(position++) + ']', rule);
      }
    }
    read_references(table, rule);
    read_batch(table, rule);
    rule.compress = table.boolean("compress");
  }

 private:
  /// Reports the combination, and suggests the plugins that have the guarantee.
  void refuse(SourceSpan place, const std::string& message, parley_kind kind,
              parley_guarantee guarantee) {
    std::vector<std::string> fit;
    for (const PluginSchema* plugin : reading_.plugins.of_kind(kind)) {
      if (plugin->has(guarantee)) fit.push_back(plugin->name);
    }
    reading_.diagnostics.error(codes::bad_combination, place, message)
        .suggest(fit.empty() ? "remove it" : "remove it, or use one of: " + listed(fit));
  }

  /// A name that is no principal is left for the protocol to resolve.
  void read_target(TableReader& table, DisseminationStage& stage) {
    const std::string name = table.text("target");
    const TomlEntry* entry = table.entry("target");
    const Names::Known* known = entry == nullptr ? nullptr : reading_.names.find(name);
    if (known != nullptr && known->members.size() == 1) {
      stage.target = known->members.front();
    } else if (known != nullptr) {
      reading_.diagnostics.error(codes::bad_combination, entry->value.span,
                                 "target: expected one principal, found the group '" + name + '\'');
    } else if (entry != nullptr && name.empty() && entry->value.kind == TomlValue::Kind::String) {
      reading_.diagnostics.error(codes::bad_name, entry->value.span,
                                 "target: expected a name, found an empty string");
    } else {
      stage.target_name = name;
    }
  }

  void read_batch(TableReader& table, DisseminationRule& rule) {
    const TomlEntry* entry = table.entry("batch");
    if (entry == nullptr) return;
    if (entry->value.kind != TomlValue::Kind::Table) {
      report_type(reading_, "batch", "a table", entry->value)
          .suggest("batch = { count = 64, bytes = \"64KiB\", delay = \"1ms\" }");
      return;
    }
    table.record("batch", entry);
    TableReader reader{reading_, entry->value,      table.path() + ".batch",
                       "batch",  entry->value.span, core_schema::batch_fields()};
    const auto count = static_cast<std::size_t>(reader.integer("count"));
    const auto bytes = static_cast<std::size_t>(reader.integer("bytes"));
    const std::optional<ConfigValue> delay = reader.value("delay");
    reader.finish();
    if (delay) rule.batch = BatchLimits{count, bytes, std::get<Duration>(*delay)};
  }

  /// "direct", the name of a topology, or a table with `use`.
  void read_collect(TableReader& table, DisseminationRule& rule) {
    const TomlEntry* entry = table.entry("collect");
    if (entry == nullptr) return;
    table.record("collect", entry);
    TomlValue keys = entry->value;
    if (keys.kind == TomlValue::Kind::String) {
      if (keys.text == "direct") return;
      keys = {.kind = TomlValue::Kind::Table, .span = keys.span};
      keys.entries.push_back({"use", keys.span, entry->value});
    } else if (keys.kind != TomlValue::Kind::Table) {
      report_type(reading_, "collect", "\"direct\" or a topology", keys)
          .suggest("collect = \"tree\"");
      return;
    }
    TableReader reader{reading_,  keys,      table.path() + ".collect",
                       "collect", keys.span, core_schema::collect_fields()};
    std::optional<PluginUse> use = read_plugin_keys(reader, PARLEY_KIND_TOPOLOGY);
    const std::optional<ConfigValue> wait = reader.value("wait");
    const std::optional<ConfigValue> escalation = reader.value("escalate_after");
    if (use || reader.entry("use") == nullptr) reader.finish();
    if (!use || !wait || !escalation) return;
    DisseminationStage stage{.disseminator = std::move(*use),
                             .escalate_after = std::get<Duration>(*escalation),
                             .collects = true,
                             .gather_wait = std::get<Duration>(*wait),
                             .quorum = static_cast<std::uint32_t>(reader.integer("quorum"))};
    read_target(reader, stage);
    check_collect(stage, rule.scope, keys.span);
    rule.stages.push_back(std::move(stage));
  }

  void check_collect(const DisseminationStage& stage, const RuleScope& scope, SourceSpan place) {
    const std::string& name = stage.disseminator.name;
    if (!reading_.plugins.find(PARLEY_KIND_TOPOLOGY, name)->has(PARLEY_GUARANTEE_RELAYS)) {
      refuse(place, "collect: topology '" + name + "' has no fixed path to a root",
             PARLEY_KIND_TOPOLOGY, PARLEY_GUARANTEE_RELAYS);
    }
    if (stage.gather_wait >= stage.escalate_after) {
      reading_.diagnostics
          .error(codes::bad_combination, place,
                 "collect: expected a wait below escalate_after (" +
                     duration_text(stage.escalate_after) + "), found " +
                     duration_text(stage.gather_wait))
          .note("issuers would send directly while their statements still wait");
    }
    const std::size_t issuers = (scope.both_ways ? scope.from | scope.to : scope.from).size();
    if (stage.quorum > issuers && issuers > 0) {
      reading_.diagnostics.error(codes::bad_combination, place,
                                 "collect: expected a quorum of at most the rule's " +
                                     std::to_string(issuers) + " issuers, found " +
                                     std::to_string(stage.quorum));
    }
  }

  /// "digest", "nested", or { nested_below = "512B" }
  void read_references(TableReader& table, DisseminationRule& rule) {
    const TomlEntry* entry = table.entry("references");
    if (entry != nullptr && entry->value.kind == TomlValue::Kind::Table) {
      table.record("references", entry);
      TableReader reader{reading_,     entry->value,      table.path() + ".references",
                         "references", entry->value.span, core_schema::references_fields()};
      const std::optional<ConfigValue> size = reader.value("nested_below");
      reader.finish();
      if (size) rule.nested_below = static_cast<std::size_t>(std::get<std::int64_t>(*size));
    } else if (table.text("references") == "digest") {
      rule.nested_below = 0;
    }
  }

  void read_stage(const TomlValue& item, const std::string& path, DisseminationRule& rule) {
    if (item.kind == TomlValue::Kind::String) {
      TomlValue table{.kind = TomlValue::Kind::Table, .span = item.span};
      table.entries.push_back({"use", item.span, item});
      read_stage(table, path, rule);
      return;
    }
    if (item.kind != TomlValue::Kind::Table) {
      reading_.diagnostics
          .error(codes::bad_plugin_use, item.span,
                 std::string{"stages: expected a disseminator, found "} + described(item.kind))
          .suggest("{ use = \"unicast\" }");
      return;
    }
    TableReader reader{reading_, item, path, "a stage", item.span, core_schema::stage_fields()};
    std::optional<PluginUse> use = read_plugin_keys(reader, PARLEY_KIND_DISSEMINATOR);
    const std::optional<ConfigValue> wait = reader.value("escalate_after");
    if (use || reader.entry("use") == nullptr) reader.finish();
    if (!use || !wait) return;
    DisseminationStage stage{std::move(*use), std::get<Duration>(*wait)};
    const std::string& name = stage.disseminator.name;
    if (reading_.plugins.find(PARLEY_KIND_DISSEMINATOR, name)->has(PARLEY_GUARANTEE_TAKES_TARGET)) {
      read_target(reader, stage);
    } else if (const TomlEntry* target = item.find("target")) {
      refuse(target->key_span, "disseminator '" + name + "' takes no target",
             PARLEY_KIND_DISSEMINATOR, PARLEY_GUARANTEE_TAKES_TARGET);
    }
    rule.stages.push_back(std::move(stage));
  }

  Reading& reading_;
};

}  // namespace

void read_dissemination_keys(TableReader& table, DisseminationRule& rule) {
  DisseminationKeys{table.reading()}.read(table, rule);
}

}  // namespace parley
