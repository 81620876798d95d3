// SPDX-License-Identifier: Apache-2.0
//
// What only the whole file can show: pairs that no rule covers, mechanisms on
// links that they are too weak for, rules that never match.
#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/host/deployment/rule_match.h"
#include "apps/host/languages/languages.h"
#include "core/api/agents_program.h"
#include "core/kernel/dapp_factory.h"

namespace parley {
namespace {

constexpr std::size_t principals_for_shadow_check_max = 1'024;

/// A link has no direction.
PrincipalSet peers_of(const RuleScope& scope, PrincipalId end) {
  PrincipalSet set = verifiers_of(scope, end);
  if (scope.to.contains(end)) set |= scope.from;
  set.erase(end);
  return set;
}

class RulesCheck {
 public:
  explicit RulesCheck(Reading& reading) : reading_(reading), deployment_(reading.deployment) {}

  void run() {
    check_coverage();
    for (const ReadProgram& program : reading_.programs) check_program(program);
    // That their members can speak with each other is checked above.
    for (const ReadProgram& backend : reading_.backends) check_evidence(backend);
    check_private_links(deployment_.authentication, "[[authentication]]");
    check_private_links(deployment_.non_repudiation, "[[non_repudiation]]");
    if (deployment_.principals.size() > principals_for_shadow_check_max) return;
    check_shadowed(deployment_.links, "[[link]]");
    check_shadowed(deployment_.authentication, "[[authentication]]");
    check_shadowed(deployment_.dissemination, "[[dissemination]]");
  }

 private:
  const std::string& name(PrincipalId id) const { return deployment_.principals[id.value].name; }

  /// The whole line: a rule's header.
  SourceSpan place(const FileLine& line) const { return {0, {line.line, 1}, {line.line + 1, 1}}; }

  PrincipalSet covered(const std::vector<AuthenticationRule>& rules, const std::string& instance,
                       PrincipalId issuer, const std::string& record = {}) const {
    PrincipalSet covered;
    for (const AuthenticationRule& rule : rules) {
      if (concerns(rule.scope, instance, record)) covered |= verifiers_of(rule.scope, issuer);
    }
    return covered;
  }
  /// What convinces everyone convinces the verifier too.
  PrincipalSet authenticated(const std::string& instance, PrincipalId issuer) const {
    return covered(deployment_.authentication, instance, issuer) |
           covered(deployment_.non_repudiation, instance, issuer);
  }

  void check_coverage() {
    for (std::size_t i = 0; i < deployment_.objects.size(); ++i) {
      const ObjectEntry& object = deployment_.objects[i];
      const PrincipalSet hosts = object.hosts();
      check_covered("object", object.name, reading_.object_places[i], hosts,
                    [&](PrincipalId /*issuer*/) { return hosts; });
    }
    // A DApp forwards pull, invoke and push between the hosts of the object.
    for (const DAppEntry& dapp : deployment_.dapps) {
      const PrincipalSet hosts = hosts_of_pulled_parts(deployment_, dapp);
      check_covered("DApp", dapp.name, place(dapp.line), hosts, [&](PrincipalId issuer) {
        return dapp.hosts.contains(issuer) ? hosts : dapp.hosts;
      });
    }
  }

  /// Effect: reports the first pair that no rule covers, and how many more there are.
  /// `peers_of`: whom statements of a host are for.
  template <class Peers>
  void check_covered(const std::string& kind, const std::string& instance, SourceSpan place,
                     const PrincipalSet& hosts, Peers&& peers_of) {
    std::size_t uncovered = 0;
    PrincipalId issuer{};
    PrincipalId verifier{};
    hosts.for_each([&](PrincipalId each) {
      PrincipalSet missing = peers_of(each) - authenticated(instance, each);
      missing.erase(each);
      if (missing.empty()) return;
      if (uncovered == 0) {
        issuer = each;
        verifier = missing.members().front();
      }
      uncovered += missing.size();
    });
    if (uncovered == 0) return;
    Diagnostic& error = reading_.diagnostics.error(
        codes::not_authenticated, place,
        kind + " '" + instance + "': no [[authentication]] rule covers statements from '" +
            name(issuer) + "' to '" + name(verifier) + '\'');
    if (uncovered > 1) {
      error.note("nor " + std::to_string(uncovered - 1) + " other pairs of its members");
    }
    const auto names_record = [&](const AuthenticationRule& rule) {
      return rule.scope.covers(issuer, verifier) &&
             std::ranges::any_of(rule.scope.types, [&](const std::string& entry) {
               return entry.starts_with(instance + '.');
             });
    };
    if (std::ranges::any_of(deployment_.authentication, names_record)) {
      error.note("a rule for single records does not cover acknowledgements");
    }
    const std::string who = name_of(hosts);
    const std::string mechanism = cheapest_mechanism();
    if (mechanism.empty()) return;
    error.suggest("add\n[[authentication]]\nbetween = \"" + who + " <-> " + who +
                  "\"\nmechanisms = [\"" + mechanism + "\"]");
  }

  void check_program(const ReadProgram& read) {
    if (read.protocols != nullptr) return check_protocols(read);
    if (read.text == nullptr) return;  // A plugin's members are known when it is loaded.
    const std::vector<RecordTraffic>& traffic = read.traffic;
    PrincipalSet hosts;
    for (const RecordTraffic& one : traffic) hosts |= one.issuers | one.verifiers;
    // What is said is acknowledged, so there is a way back.
    check_covered("program", read.instance, read.place, hosts, [&](PrincipalId host) {
      PrincipalSet peers;
      for (const RecordTraffic& one : traffic) {
        if (one.issuers.contains(host)) peers |= one.verifiers;
        if (one.verifiers.contains(host)) peers |= one.issuers;
      }
      return peers;
    });
    check_evidence(read);
  }

  /// Any two components may become neighbours.
  void check_protocols(const ReadProgram& read) {
    const PrincipalSet& members = read.constants.group(components_constant);
    check_covered("program", read.instance, read.place, members,
                  [&](PrincipalId) { return members; });
  }

  void check_evidence(const ReadProgram& read) {
    for (const RecordTraffic& one : read.traffic) {
      if (one.auditable) check_evidence(read, one);
    }
  }

  /// Records that are shown to others must convince these as well.
  void check_evidence(const ReadProgram& read, const RecordTraffic& traffic) {
    for (const PrincipalId issuer : traffic.issuers.members()) {
      PrincipalSet missing = traffic.verifiers - covered(deployment_.non_repudiation, read.instance,
                                                         issuer, traffic.record);
      missing.erase(issuer);
      if (missing.empty()) continue;
      Diagnostic& error = reading_.diagnostics.error(
          codes::needs_evidence, read.place,
          read.user + ": no [[non_repudiation]] rule covers '" + traffic.record + "' from '" +
              name(issuer) + "' to '" + name(missing.members().front()) + '\'');
      error.relate(traffic.auditable_because,
                   "this needs a signature that third parties can verify");
      const std::string mechanism = convincing_mechanism();
      if (mechanism.empty()) return;
      error.suggest("add\n[[non_repudiation]]\nfrom = \"" + name_of(traffic.issuers) +
                    "\"\nto = \"" + name_of(traffic.verifiers) + "\"\nmechanism = \"" + mechanism +
                    '"');
      return;
    }
  }

  /// What convinces third parties, and may be run.
  std::string convincing_mechanism() const {
    // It needs no other node and no further rule.
    if (reading_.plugins.find(PARLEY_KIND_AUTHENTICATOR, "ed25519") != nullptr) return "ed25519";
    for (const PluginSchema* plugin : reading_.plugins.of_kind(PARLEY_KIND_AUTHENTICATOR)) {
      if (plugin->has(PARLEY_GUARANTEE_CONVINCES_AUDITORS) &&
          !plugin->has(PARLEY_GUARANTEE_EXPLORATION_ONLY)) {
        return plugin->name;
      }
    }
    return {};
  }

  std::string name_of(const PrincipalSet& hosts) const {
    for (const auto& [group, members] : deployment_.groups) {
      if (members == hosts) return group;
    }
    return "*";
  }

  /// What the deployment uses already, or the cheapest there is.
  std::string cheapest_mechanism() const {
    for (const AuthenticationRule& rule : deployment_.authentication) {
      if (!rule.mechanisms.empty()) return rule.mechanisms.front().name;
    }
    return authenticating_mechanism(reading_.plugins);
  }

  PrincipalSet private_peers(PrincipalId end) const {
    PrincipalSet decided;
    PrincipalSet peers;
    for (const LinkRule& rule : deployment_.links) {
      const PrincipalSet matched = peers_of(rule.scope, end) - decided;
      decided |= matched;
      if (rule.is_private) peers |= matched;
    }
    return peers;
  }

  const PluginUse* needs_private_link(const AuthenticationRule& rule) const {
    for (const PluginUse& use : rule.mechanisms) {
      const PluginSchema* plugin = reading_.plugins.find(PARLEY_KIND_AUTHENTICATOR, use.name);
      if (plugin != nullptr && plugin->has(PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK)) return &use;
    }
    return nullptr;
  }

  void check_private_links(const std::vector<AuthenticationRule>& rules, std::string_view title) {
    for (std::size_t i = 0; i < rules.size(); ++i) {
      const PluginUse* weak = needs_private_link(rules[i]);
      if (weak == nullptr) continue;
      for (std::uint32_t id = 0; id < deployment_.principals.size(); ++id) {
        const PrincipalId issuer{id};
        PrincipalSet exposed = verifiers_of(rules[i].scope, issuer) - private_peers(issuer);
        // Pairs that an earlier rule has taken never use this one.
        for (std::size_t j = 0; j < i; ++j) {
          if (rules[j].scope.types.empty()) exposed -= verifiers_of(rules[j].scope, issuer);
        }
        if (exposed.empty()) continue;
        report_exposed(rules[i], title, *weak, issuer, exposed.members().front());
        break;
      }
    }
  }

  void report_exposed(const AuthenticationRule& rule, std::string_view title, const PluginUse& weak,
                      PrincipalId issuer, PrincipalId verifier) {
    reading_.diagnostics
        .error(codes::needs_private_link, place(rule.scope.line),
               std::string{title} + ": mechanism '" + weak.name +
                   "' needs a private link, but the link between '" + name(issuer) + "' and '" +
                   name(verifier) + "' is not declared private")
        .note("anyone with access to the link could impersonate either node")
        .suggest(
            "use a mechanism that authenticates, or, if no third party can reach the link, add\n"
            "[[link]]\n"
            "between = \"" +
            name(issuer) + " <-> " + name(verifier) + "\"\nprivate = true");
  }

  template <class Rule>
  bool shadowed(const std::vector<Rule>& rules, std::size_t position) const {
    bool matches_anything = false;
    for (std::uint32_t id = 0; id < deployment_.principals.size(); ++id) {
      PrincipalSet left = verifiers_of(rules[position].scope, PrincipalId{id});
      matches_anything = matches_anything || !left.empty();
      for (std::size_t j = 0; j < position && !left.empty(); ++j) {
        const PrincipalSet earlier = verifiers_of(rules[j].scope, PrincipalId{id});
        if (!rules[j].scope.types.empty()) continue;
        // A publication has one dissemination rule for all its verifiers.
        if (!std::is_same_v<Rule, DisseminationRule> || earlier.includes(left)) left -= earlier;
      }
      if (!left.empty()) return false;
    }
    return matches_anything;
  }

  template <class Rule>
  void check_shadowed(const std::vector<Rule>& rules, std::string_view title) {
    for (std::size_t i = 1; i < rules.size(); ++i) {
      if (!shadowed(rules, i)) continue;
      reading_.diagnostics
          .warning(codes::rule_never_matches, place(rules[i].scope.line),
                   std::string{title} + ": this rule never matches")
          .relate(place(rules[0].scope.line), "earlier rules already cover all of its pairs")
          .suggest("the first rule that matches wins: put the narrower one first");
    }
  }

  Reading& reading_;
  const Deployment& deployment_;
};

}  // namespace

std::string authenticating_mechanism(const PluginSchemas& plugins) {
  // A MAC is the cheapest; else whatever may be run.
  if (plugins.find(PARLEY_KIND_AUTHENTICATOR, "hmac_sha256") != nullptr) return "hmac_sha256";
  for (const PluginSchema* plugin : plugins.of_kind(PARLEY_KIND_AUTHENTICATOR)) {
    if (plugin->has(PARLEY_GUARANTEE_AUTHENTICATES) &&
        !plugin->has(PARLEY_GUARANTEE_EXPLORATION_ONLY)) {
      return plugin->name;
    }
  }
  return {};
}

void check_rules(Reading& reading) {
  if (reading.languages != nullptr) reading.languages->describe_traffic(reading);
  RulesCheck{reading}.run();
  check_mechanisms(reading);
  if (reading.languages != nullptr) reading.languages->check_proofs(reading);
  check_dissemination(reading);
}

}  // namespace parley
