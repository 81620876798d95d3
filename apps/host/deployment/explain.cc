// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/explain.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "apps/host/deployment/rule_match.h"
#include "apps/text/json_writer.h"
#include "apps/text/quantity.h"
#include "apps/text/units.h"
#include "core/api/configuration.h"
#include "core/base/overloaded.h"
#include "core/kernel/clock_drift.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

class Explainer {
 public:
  explicit Explainer(const Deployment& deployment) : deployment_(deployment) {}

  ExplainedChoice link(PrincipalId first, PrincipalId second) const {
    const std::uint32_t drift = clock_drift_max_ppm(deployment_, first, second);
    for (const LinkRule& rule : deployment_.links) {
      if (!rule.scope.covers(first, second) && !rule.scope.covers(second, first)) continue;
      return link_choice(rule, drift);
    }
    return link_choice({}, drift);
  }

  ExplainedDirection direction(PrincipalId issuer, PrincipalId verifier) const {
    ExplainedDirection direction{issuer, verifier, {}};
    for (const ObjectEntry& object : deployment_.objects) {
      const PrincipalSet hosts = object.hosts();
      if (!hosts.contains(issuer) || !hosts.contains(verifier)) continue;
      direction.statements.push_back(statements(issuer, verifier, object.name));
      direction.statements.back().master = master_of(object);
      add_records(direction, object.layout.get());
    }
    for (const ProgramEntry& program : deployment_.programs) {
      if (!named_by(program).includes({issuer, verifier})) continue;
      direction.statements.push_back(statements(issuer, verifier, program.name));
      direction.statements.back().kind = "program";
      add_records(direction, program.layout.get());
    }
    for (const DAppEntry& dapp : deployment_.dapps) {
      if (!hosts_of_pulled_parts(deployment_, dapp).includes({issuer, verifier})) continue;
      direction.statements.push_back(statements(issuer, verifier, dapp.name));
      direction.statements.back().kind = "dapp";
    }
    if (direction.statements.empty()) {
      direction.statements.push_back(statements(issuer, verifier, {}));
    }
    return direction;
  }

 private:
  std::string master_of(const ObjectEntry& object) const {
    const Wire* wire = wire_from(port_configuration, object.wires);
    return wire == nullptr ? std::string{} : deployment_.object(wire->to)->name;
  }

  /// Those who play its roles are named by its constants.
  static PrincipalSet named_by(const ProgramEntry& program) {
    PrincipalSet named;
    for (const auto& [name, value] : program.program.config.values()) {
      if (const auto* group = std::get_if<PrincipalSet>(&value)) named |= *group;
    }
    return named;
  }

  /// Adds the records that other rules cover than the last entry, which is their instance's.
  void add_records(ExplainedDirection& direction, const ProgramLayout* layout) const {
    if (layout == nullptr) return;
    const auto lines = [](const ExplainedStatements& one) {
      return std::tuple{one.authentication.line.line, one.non_repudiation.line.line,
                        one.dissemination.line.line};
    };
    const ExplainedStatements whole = direction.statements.back();
    for (const std::string& record : layout->names) {
      ExplainedStatements own =
          statements(direction.issuer, direction.verifier, whole.instance, record);
      own.kind = whole.kind;
      if (lines(own) != lines(whole)) direction.statements.push_back(std::move(own));
    }
  }

  ExplainedStatements statements(PrincipalId issuer, PrincipalId verifier,
                                 const std::string& instance,
                                 const std::string& record = {}) const {
    const auto* sealed =
        first_match(deployment_.authentication, issuer, verifier, instance, record);
    const auto* audited =
        first_match(deployment_.non_repudiation, issuer, verifier, instance, record);
    const auto* spread = first_match(deployment_.dissemination, issuer, verifier, instance, record);
    // What convinces auditors convinces the verifier too.
    if (sealed == nullptr) sealed = audited;
    ExplainedStatements explained{.instance = instance,
                                  .authentication = {"none: such statements cannot be sent", {}},
                                  .non_repudiation = {"none", {}},
                                  .dissemination = {"to all verifiers at once", {}},
                                  .record = record};
    if (sealed != nullptr)
      explained.authentication = {mechanisms_text(*sealed), sealed->scope.line};
    if (audited != nullptr) {
      explained.non_repudiation = {mechanisms_text(*audited), audited->scope.line};
    }
    if (spread != nullptr) {
      explained.dissemination = {stages_text(*spread, instance) + idle_text(*spread, instance),
                                 spread->scope.line};
    }
    return explained;
  }

  static ExplainedChoice link_choice(const LinkRule& rule, std::uint32_t drift_ppm) {
    const char* const kind = rule.kind == LinkKind::Udp         ? "udp"
                             : rule.kind == LinkKind::Multicast ? "multicast"
                             : rule.kind == LinkKind::Tls       ? "tls"
                                                                : "tcp";
    return {fmt::format("{}, {}, clock drift at most {}ppm", kind,
                        rule.is_private ? "private" : "not private", drift_ppm),
            rule.scope.line,
            fmt::format("{}, {}{}; assumes that clock rates differ by at most {:g}%", kind,
                        rule.kind == LinkKind::Tls ? "encrypted" : "unencrypted",
                        rule.is_private ? ", on a private network" : "", drift_ppm / 1e4)};
  }

  std::string mechanisms_text(const AuthenticationRule& rule) const {
    std::string text;
    for (const PluginUse& use : rule.mechanisms) {
      text += (text.empty() ? "" : ", also accepts ") + use_text(use);
    }
    return text;
  }

  static std::string idle_text(const DisseminationRule& rule, const std::string& instance) {
    std::string text;
    const auto add = [&](const std::string& setting, const IdleReasons& reasons) {
      if (!reasons.contains(instance)) return;
      text += "; " + setting + " has no effect (" + reasons.at(instance) + ')';
    };
    for (const DisseminationStage& stage : rule.stages) {
      add(stage.collects ? "collect" : stage.disseminator.name, stage.idle_for);
    }
    add("references", rule.references_idle_for);
    return text;
  }

  std::string stages_text(const DisseminationRule& rule, const std::string& instance) const {
    std::string text;
    for (const DisseminationStage& stage : rule.stages) {
      if (stage.idle_for.contains(instance)) continue;
      text += stage_text(stage) + ", after " + duration_text(stage.escalate_after) + ' ';
    }
    text += "to all verifiers";
    if (rule.batch) {
      text += "; in batches of up to " + quantity(rule.batch->count, "statement") + ", " +
              size_text(static_cast<std::int64_t>(rule.batch->bytes)) + " or " +
              duration_text(rule.batch->delay);
    }
    if (rule.compress) text += "; compressed";
    if (rule.nested_below == always_nested || rule.references_idle_for.contains(instance)) {
      return text;
    }
    if (rule.nested_below == 0) return text + "; referenced records are sent by digest";
    return text + "; referenced records are sent by digest if they are " +
           size_text(static_cast<std::int64_t>(rule.nested_below)) + " or larger";
  }

  std::string stage_text(const DisseminationStage& stage) const {
    const std::string& target =
        stage.target ? deployment_.principals[stage.target->value].name : stage.target_name;
    const std::string use = use_text(stage.disseminator);
    if (!stage.collects) return target.empty() ? use : use + " with target " + target;
    return "collected over " + use + " at " + (target.empty() ? "the first issuer" : target) +
           ", waiting " + duration_text(stage.gather_wait) + " for " +
           (stage.quorum == 0 ? "all issuers" : quantity(stage.quorum, "issuer"));
  }

  std::string use_text(const PluginUse& use) const {
    std::string keys;
    for (const auto& [name, value] : use.config.values()) {
      keys += (keys.empty() ? "" : ", ") + name + " = " + value_text(value);
    }
    return keys.empty() ? use.name : use.name + " { " + keys + " }";
  }

  std::string value_text(const ConfigValue& value) const {
    return std::visit(overloaded{[](bool flag) { return std::string{flag ? "true" : "false"}; },
                                 [](std::int64_t number) { return std::to_string(number); },
                                 [](const std::string& text) { return '"' + text + '"'; },
                                 [](Duration duration) { return duration_text(duration); },
                                 [&](const PrincipalSet& set) { return names_of(set); }},
                      value);
  }

  std::string names_of(const PrincipalSet& set) const {
    std::string text;
    set.for_each([&](PrincipalId id) {
      text += (text.empty() ? "" : " ") + deployment_.principals[id.value].name;
    });
    return '[' + text + ']';
  }

  const Deployment& deployment_;
};

std::string place_text(const FileLine& line) {
  return line.line == 0 ? "default" : line.file + ':' + std::to_string(line.line);
}

void append_choice(std::string& out, const std::string& indent, const std::string& what,
                   const ExplainedChoice& choice) {
  constexpr std::size_t what_width = 17;
  out += indent + what + std::string(what_width - what.size(), ' ') +
         (choice.plain_words.empty() ? choice.value : choice.plain_words) + "  (" +
         place_text(choice.line) + ")\n";
}

void write_choice(JsonWriter& json, std::string_view key, const ExplainedChoice& choice) {
  json.key(key).begin_object().key("value").text(choice.value);
  if (choice.line.line != 0) {
    json.key("file").text(choice.line.file).key("line").number(choice.line.line);
  }
  json.end_object();
}

}  // namespace

ExplainedPair explain_pair(const Deployment& deployment, PrincipalId first, PrincipalId second) {
  const Explainer explainer{deployment};
  return {explainer.link(first, second),
          {explainer.direction(first, second), explainer.direction(second, first)}};
}

std::string explanation_text(const Deployment& deployment, const ExplainedPair& pair) {
  const auto name = [&](PrincipalId id) { return deployment.principals[id.value].name; };
  const ExplainedDirection& there = pair.directions.front();
  std::string out = name(there.issuer) + " <-> " + name(there.verifier) + '\n';
  append_choice(out, "  ", "link", pair.link);
  for (const ExplainedDirection& direction : pair.directions) {
    out += name(direction.issuer) + " -> " + name(direction.verifier) + '\n';
    for (const ExplainedStatements& each : direction.statements) {
      const std::string kind = std::string{"  "} + each.kind + ' ';
      out += each.instance.empty() ? "  they share no object" : kind + each.instance;
      if (!each.record.empty()) out += ", record " + each.record;
      if (!each.master.empty()) out += ", with members decided by object " + each.master;
      out += '\n';
      append_choice(out, "    ", "authentication", each.authentication);
      append_choice(out, "    ", "non-repudiation", each.non_repudiation);
      append_choice(out, "    ", "dissemination", each.dissemination);
    }
  }
  return out;
}

std::string explanation_json(const Deployment& deployment, const ExplainedPair& pair) {
  JsonWriter json;
  json.begin_object();
  write_choice(json, "link", pair.link);
  json.key("directions").begin_array();
  for (const ExplainedDirection& direction : pair.directions) {
    json.begin_object();
    json.key("issuer").text(deployment.principals[direction.issuer.value].name);
    json.key("verifier").text(deployment.principals[direction.verifier.value].name);
    json.key("statements").begin_array();
    for (const ExplainedStatements& each : direction.statements) {
      json.begin_object();
      if (!each.instance.empty()) json.key(each.kind).text(each.instance);
      if (!each.record.empty()) json.key("record").text(each.record);
      if (!each.master.empty()) json.key("members_decided_by").text(each.master);
      write_choice(json, "authentication", each.authentication);
      write_choice(json, "non_repudiation", each.non_repudiation);
      write_choice(json, "dissemination", each.dissemination);
      json.end_object();
    }
    json.end_array().end_object();
  }
  json.end_array().end_object();
  return json.take();
}

}  // namespace parley
