// SPDX-License-Identifier: Apache-2.0
//
// What relaying stages need from the rest of the file: a target that some protocol can resolve,
// evidence that stays valid when another node passes it on, and a rule for every hop.
#include <algorithm>
#include <set>

#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/rule_match.h"
#include "apps/text/suggestion.h"

namespace parley {
namespace {

/// Larger paths are not checked pair by pair. A missing rule then costs an escalation.
constexpr std::size_t path_nodes_checked_max = 256;

/// Who sends one kind of statement to whom.
struct StatementFlow {
  std::string instance;
  std::string record;  ///< Empty: all statements of a plugin that was written by hand.
  bool auditable;
  PrincipalSet issuers;
  PrincipalSet verifiers;
};

class DisseminationCheck {
 public:
  explicit DisseminationCheck(Reading& reading)
      : reading_(reading), deployment_(reading.deployment) {
    for (const ObjectEntry& object : deployment_.objects) {
      targets_[object.name].emplace_back("leader");
      if (object.layout == nullptr)
        flows_.push_back({object.name, {}, false, object.hosts(), object.hosts()});
    }
    for (const auto* programs : {&reading.programs, &reading.backends}) {
      for (const ReadProgram& read : *programs) add_program(read);
    }
  }

  void run() {
    for (const DisseminationRule& rule : deployment_.dissemination) {
      for (const DisseminationStage& stage : rule.stages) {
        if (!reading_.plugins.find(kind_of(stage), stage.disseminator.name)
                 ->has(PARLEY_GUARANTEE_RELAYS)) {
          continue;
        }
        check_target(rule, stage);
        // One finding for each stage is enough.
        static_cast<void>(std::ranges::all_of(
            flows_, [&](const StatementFlow& flow) { return check_flow(rule, stage, flow); }));
      }
    }
  }

 private:
  void add_program(const ReadProgram& read) {
    if (read.text == nullptr) {
      has_unknown_program_ = has_unknown_program_ || read.protocols == nullptr;
      return;
    }
    for (const RecordTraffic& one : read.traffic) {
      flows_.push_back({read.instance, one.record, one.auditable, one.issuers, one.verifiers});
    }
    for (const std::string& name : read.targets) targets_[read.instance].push_back(name);
  }

  std::string quoted_name(PrincipalId id) const {
    return '\'' + deployment_.principals[id.value].name + '\'';
  }

  Diagnostic& report(const DisseminationRule& rule, const DisseminationStage& stage,
                     std::string_view code, const std::string& message) {
    const std::uint32_t line = rule.scope.line.line;
    return reading_.diagnostics.error(
        code, {0, {line, 1}, {line + 1, 1}},
        (stage.collects ? "collect '" : "stage '") + stage.disseminator.name + "' " + message);
  }

  void check_target(const DisseminationRule& rule, const DisseminationStage& stage) {
    if (stage.target_name.empty() || has_unknown_program_) return;
    std::set<std::string> known;
    for (const auto& [instance, names] : targets_) {
      const auto is_of_instance = [&, &name = instance](const std::string& entry) {
        return entry.substr(0, entry.find('.')) == name;
      };
      if (rule.scope.types.empty() || std::ranges::any_of(rule.scope.types, is_of_instance)) {
        known.insert(names.begin(), names.end());
      }
    }
    if (known.contains(stage.target_name)) return;
    std::vector<std::string> names{known.begin(), known.end()};
    Diagnostic& error = report(rule, stage, codes::unknown_name,
                               "has the target '" + stage.target_name.substr(0, 80) +
                                   "', which is no principal, and which no object or program of " +
                                   "the rule defines");
    if (!names.empty()) error.note("they define: " + listed(names));
    for (const PrincipalEntry& principal : deployment_.principals) names.push_back(principal.name);
    error.suggest(did_you_mean(stage.target_name, names));
  }

  /// Whether an earlier rule takes all such statements of the issuer.
  bool is_taken_before(const DisseminationRule& rule, const StatementFlow& flow,
                       PrincipalId issuer) const {
    return std::any_of(deployment_.dissemination.data(), &rule,
                       [&](const DisseminationRule& earlier) {
                         return concerns(earlier.scope, flow.instance, flow.record) &&
                                verifiers_of(earlier.scope, issuer)
                                    .includes(flow.verifiers - PrincipalSet{issuer});
                       });
  }

  /// As Tables::authentication. Null if there is none.
  const AuthenticationRule* sealing_rule(PrincipalId issuer, PrincipalId verifier,
                                         const StatementFlow& flow) const {
    const auto* sealed =
        first_match(deployment_.authentication, issuer, verifier, flow.instance, flow.record);
    if (sealed != nullptr && !flow.auditable) return sealed;
    return first_match(deployment_.non_repudiation, issuer, verifier, flow.instance, flow.record);
  }

  /// Returns false if it has reported something.
  bool check_flow(const DisseminationRule& rule, const DisseminationStage& stage,
                  const StatementFlow& flow) {
    if (!concerns(rule.scope, flow.instance, flow.record)) return true;
    PrincipalSet issuers;
    PrincipalSet path = stage.target ? PrincipalSet{*stage.target} : PrincipalSet{};
    flow.issuers.for_each([&](PrincipalId issuer) {
      const PrincipalSet verifiers = verifiers_of(rule.scope, issuer) & flow.verifiers;
      if (verifiers.empty() || is_taken_before(rule, flow, issuer)) return;
      issuers.insert(issuer);
      path |= verifiers;
    });
    if (stage.collects) path |= issuers;
    if (issuers.empty() || (path | issuers).size() > path_nodes_checked_max) return true;
    for (const PrincipalId from : (path | issuers).members()) {
      for (const PrincipalId to : (path - PrincipalSet{from}).members()) {
        if (!check_hop(rule, stage, flow.instance, from, to)) return false;
        if (issuers.contains(from) && !check_seal(rule, stage, flow, from, to)) return false;
      }
    }
    return true;
  }

  bool check_hop(const DisseminationRule& rule, const DisseminationStage& stage,
                 const std::string& instance, PrincipalId from, PrincipalId to) {
    if (sealing_rule(from, to, {instance, {}, false, {}, {}}) != nullptr) return true;
    report(rule, stage, codes::not_authenticated,
           "may pass statements of '" + instance + "' from " + quoted_name(from) + " to " +
               quoted_name(to) + ", but no [[authentication]] rule covers that pair")
        .suggest("add a rule for all nodes on the path, without record names in `types`");
    return false;
  }

  bool check_seal(const DisseminationRule& rule, const DisseminationStage& stage,
                  const StatementFlow& flow, PrincipalId issuer, PrincipalId checker) {
    const std::string what = flow.record.empty() ? "statements" : '\'' + flow.record + '\'';
    const AuthenticationRule* sealing = sealing_rule(issuer, checker, flow);
    if (sealing == nullptr) {
      // For a verifier, check_rules reports the missing rule.
      if (flow.verifiers.contains(checker)) return true;
      report(rule, stage, codes::needs_evidence,
             "relays " + what + " of " + quoted_name(issuer) + " through " + quoted_name(checker) +
                 ", but no [[non_repudiation]] rule covers that pair")
          .note("a relay verifies what it forwards");
      return false;
    }
    if (sealing->mechanisms.empty()) return true;
    const std::string& mechanism = sealing->mechanisms.front().name;
    if (!reading_.plugins.find(PARLEY_KIND_AUTHENTICATOR, mechanism)
             ->has(PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK)) {
      return true;
    }
    const std::uint32_t line = sealing->scope.line.line;
    report(rule, stage, codes::bad_combination,
           "cannot relay " + what + " from " + quoted_name(issuer) + " to " + quoted_name(checker) +
               ": mechanism '" + mechanism + "' authenticates only the direct link")
        .relate({0, {line, 1}, {line + 1, 1}}, "this rule selects the mechanism")
        .suggest("list a MAC or a signature first, such as \"" +
                 authenticating_mechanism(reading_.plugins) + '"');
    return false;
  }

  Reading& reading_;
  const Deployment& deployment_;
  std::vector<StatementFlow> flows_;
  std::map<std::string, std::vector<std::string>> targets_;  ///< The names that instances define.
  bool has_unknown_program_ = false;  ///< A plugin without a source may define any name.
};

}  // namespace

void check_dissemination(Reading& reading) {
  const auto has_stages = [](const DisseminationRule& rule) { return !rule.stages.empty(); };
  if (std::ranges::any_of(reading.deployment.dissemination, has_stages)) {
    DisseminationCheck{reading}.run();
  }
  if (!reading.diagnostics.has_errors()) find_idle_dissemination(reading);
}

}  // namespace parley
