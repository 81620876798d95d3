// SPDX-License-Identifier: Apache-2.0
//
// Finds the dissemination settings that cannot act on an instance, from the guarantees of its
// backend or the records of its program. The reasons stay in the deployment for `config explain`.
// A setting that acts on no instance of its rule gets a warning.
#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/rule_match.h"
#include "apps/text/quantity.h"
#include "core/api/broadcast.h"

namespace parley {
namespace {

/// What is known about the messages of one instance.
struct MessageSource {
  std::string name;
  PrincipalSet hosts;
  std::uint64_t guarantees = 0;  ///< As those of a native backend.
  const ProgramLayout* layout = nullptr;
  const std::vector<RecordTraffic>* traffic = nullptr;  ///< Set together with `layout`.
  PrincipalSet bystanders{};  ///< Hosts that the file does not mean to be replicas.
  /// The Oracle sends so little that acting on it does not make a setting useful.
  bool is_auxiliary = false;

  bool has(std::uint64_t guarantee) const { return (guarantees & guarantee) != 0; }
  bool may_publish_undeclared() const {
    return layout == nullptr && !has(guarantee_publishes | guarantee_no_broadcasts |
                                     guarantee_waits_for_all | guarantee_aligns_sends);
  }
};

/// Whether the field can hold a record that also travels as a statement of its own.
bool holds_statement(const FieldLayout& field, const MessageSource& source) {
  if (field.form != FieldLayout::Form::Record) {
    return std::ranges::any_of(
        field.parts, [&](const FieldLayout& part) { return holds_statement(part, source); });
  }
  return std::ranges::any_of(*source.traffic, [&](const RecordTraffic& one) {
    return one.record == source.layout->names[field.record.value] && !one.issuers.empty();
  });
}

/// The most verifiers that the scope covers for any one of the issuers.
std::size_t widest_audience(const RuleScope& scope, const PrincipalSet& issuers,
                            const PrincipalSet& verifiers) {
  std::size_t most = 0;
  issuers.for_each([&](PrincipalId issuer) {
    most = std::max(most, (verifiers_of(scope, issuer) & verifiers).size());
  });
  return most;
}

/// The records of a program that the scope covers.
std::vector<std::string> covered_records(const RuleScope& scope, const MessageSource& source) {
  std::vector<std::string> records;
  if (source.traffic == nullptr) return records;
  for (const RecordTraffic& one : *source.traffic) {
    if (concerns(scope, source.name, one.record) &&
        widest_audience(scope, one.issuers, one.verifiers) > 0) {
      records.push_back(one.record);
    }
  }
  return records;
}

// Each of the following `why_` functions returns an empty text if the setting can act.

std::string why_references_are_idle(const RuleScope& scope, const MessageSource& source) {
  if (source.layout == nullptr) return "only the records of a .mommie program have references";
  const std::vector<std::string> covered = covered_records(scope, source);
  for (std::size_t type = 0; type < source.layout->names.size(); ++type) {
    if (!std::ranges::contains(covered, source.layout->names[type])) continue;
    for (const FieldLayout& field : source.layout->records[type]) {
      if (holds_statement(field, source)) return {};
    }
  }
  return "no record of this rule contains another statement, so no digest could be restored";
}

/// By convention, these keys of a disseminator give the number of the issuer's own messages.
std::string why_stage_is_too_wide(const DisseminationStage& stage, std::size_t recipients) {
  for (const auto& [key, value] : stage.disseminator.config.values()) {
    const auto* width = std::get_if<std::int64_t>(&value);
    if (width == nullptr || (key != "arity" && key != "fanout" && key != "size")) continue;
    if (*width < static_cast<std::int64_t>(recipients)) continue;
    return "with " + key + " = " + std::to_string(*width) + ", the sender itself reaches its " +
           quantity(recipients, "recipient");
  }
  return {};
}

class IdleSettings {
 public:
  explicit IdleSettings(Reading& reading) : reading_(reading) {
    const Deployment& deployment = reading.deployment;
    for (const ObjectEntry& object : deployment.objects) {
      const PluginSchema* backend = reading.plugins.find(PARLEY_KIND_BACKEND, object.backend.name);
      sources_.push_back(
          {.name = object.name,
           .hosts = object.hosts(),
           .guarantees = backend == nullptr ? 0 : backend->guarantees,
           .bystanders = object.has_implied_standbys ? object.standby : PrincipalSet{},
           .is_auxiliary = object.object.name == oracle_name});
      add_program(reading.backends, object.layout.get());
    }
    PrincipalSet all;
    for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) all.insert(PrincipalId{i});
    for (const ProgramEntry& program : deployment.programs) {
      // A topology passes tokens from node to node. Any other program may publish.
      sources_.push_back(
          {program.name, all,
           program.topology.empty() ? guarantee_publishes : guarantee_no_broadcasts});
      add_program(reading.programs, program.layout.get());
    }
    for (const DAppEntry& dapp : deployment.dapps) {
      sources_.push_back({dapp.name, all, guarantee_no_broadcasts});
    }
  }

  void check(DisseminationRule& rule) {
    const std::vector<const MessageSource*> covered = covered_by(rule.scope);
    if (covered.empty()) {
      if (!sources_.empty()) warn(rule, "this rule").note("no node sends a message that it covers");
      return;
    }
    for (DisseminationStage& stage : rule.stages) {
      for (const MessageSource* source : covered) {
        const std::string reason = why_stage_is_idle(rule, stage, *source);
        if (!reason.empty()) stage.idle_for[source->name] = reason;
      }
      report(rule, (stage.collects ? "collect '" : "stage '") + stage.disseminator.name + '\'',
             stage.idle_for, covered);
    }
    if (rule.nested_below == always_nested) return;
    for (const MessageSource* source : covered) {
      const std::string reason = why_references_are_idle(rule.scope, *source);
      if (!reason.empty()) rule.references_idle_for[source->name] = reason;
    }
    report(rule, "`references`", rule.references_idle_for, covered);
  }

 private:
  /// Completes the last source, if it runs a .mommie program.
  void add_program(const std::vector<ReadProgram>& programs, const ProgramLayout* layout) {
    const auto read = std::ranges::find(programs, sources_.back().name, &ReadProgram::instance);
    if (layout == nullptr || read == programs.end()) return;
    sources_.back().layout = layout;
    sources_.back().traffic = &read->traffic;
  }

  std::vector<const MessageSource*> covered_by(const RuleScope& scope) const {
    std::vector<const MessageSource*> covered;
    for (const MessageSource& source : sources_) {
      if (!covered_records(scope, source).empty() ||
          (concerns(scope, source.name) &&
           widest_audience(scope, source.hosts, source.hosts) > 0)) {
        covered.push_back(&source);
      }
    }
    return covered;
  }

  bool declares(const DisseminationStage& stage, std::uint64_t guarantee) const {
    const PluginSchema* plugin = reading_.plugins.find(kind_of(stage), stage.disseminator.name);
    return (plugin->guarantees & guarantee) != 0;
  }

  std::string why_stage_is_idle(const DisseminationRule& rule, const DisseminationStage& stage,
                                const MessageSource& source) const {
    if (source.layout != nullptr) {
      return covered_records(rule.scope, source).empty() ? "the rule covers none of its records"
                                                         : "";
    }
    if (source.has(guarantee_publishes)) {
      const bool lacks_target =
          !stage.collects && stage.target_name == "leader" &&
          (source.has(PARLEY_GUARANTEE_PARTITIONS) || !source.has(PARLEY_GUARANTEE_LOG)) &&
          source.has(PARLEY_GUARANTEE_LINEARIZABLE);
      return lacks_target ? "the backend has no stable leader; set `target` to a node" : "";
    }
    if (source.has(guarantee_no_broadcasts)) return "each of its messages goes to a single node";
    if (stage.collects) {
      return "only published statements are collected, and the backend declares none";
    }
    if (std::string reason = why_stage_is_skipped(rule, stage, source); !reason.empty()) {
      return reason;
    }
    const PrincipalSet replicas = source.hosts - source.bystanders;
    const std::size_t recipients = widest_audience(rule.scope, replicas, replicas);
    if (recipients < 2) return "the rule covers no message with several recipients";
    if (stage.target_name == "leader") {
      return "the leader is itself the sender; set `target` to another node";
    }
    return why_stage_is_too_wide(stage, recipients);
  }

  /// Follows the choice of stages in core/kernel/routing.
  std::string why_stage_is_skipped(const DisseminationRule& rule, const DisseminationStage& stage,
                                   const MessageSource& source) const {
    const auto applies = [&](const DisseminationStage& one) {
      return !one.collects &&
             (!source.has(guarantee_waits_for_all) || declares(one, PARLEY_GUARANTEE_RELAYS) ||
              declares(one, guarantee_targets_all));
    };
    if (!applies(stage)) return "the backend commits a write only when all members have it";
    if (declares(stage, guarantee_targets_all)) {
      return "the backend sends to all recipients anyway, and retransmits by itself";
    }
    const DisseminationStage& first = *std::ranges::find_if(rule.stages, applies);
    const bool is_fallback =
        declares(first, PARLEY_GUARANTEE_RELAYS) && declares(stage, PARLEY_GUARANTEE_RELAYS);
    if (&first == &stage || is_fallback) return {};
    return "after stage '" + first.disseminator.name + "', its messages go directly";
  }

  Diagnostic& warn(const DisseminationRule& rule, const std::string& setting) {
    const std::uint32_t line = rule.scope.line.line;
    return reading_.diagnostics.warning(codes::idle_dissemination, {0, {line, 1}, {line + 1, 1}},
                                        "[[dissemination]]: " + setting + " has no effect");
  }

  void report(const DisseminationRule& rule, const std::string& setting, const IdleReasons& reasons,
              std::vector<const MessageSource*> covered) {
    const auto is_auxiliary = [](const MessageSource* source) { return source->is_auxiliary; };
    if (!std::ranges::all_of(covered, is_auxiliary)) std::erase_if(covered, is_auxiliary);
    const auto is_idle = [&](const MessageSource* one) { return reasons.contains(one->name); };
    if (!std::ranges::all_of(covered, is_idle)) return;
    Diagnostic& warning = warn(rule, setting);
    for (const MessageSource* source : covered) {
      warning.note("on '" + source->name + "': " + reasons.at(source->name));
      if (&reasons != &rule.references_idle_for && source->may_publish_undeclared()) {
        warning.note(
            "this assumes that the backend emits no Publish; one that does should declare "
            "guarantee_publishes");
      }
    }
  }

  Reading& reading_;
  std::vector<MessageSource> sources_;
};

}  // namespace

void find_idle_dissemination(Reading& reading) {
  if (reading.deployment.dissemination.empty()) return;
  IdleSettings settings{reading};
  for (DisseminationRule& rule : reading.deployment.dissemination) settings.check(rule);
}

}  // namespace parley
