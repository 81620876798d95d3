// SPDX-License-Identifier: Apache-2.0
//
// What mechanisms need beyond their own rule: enough parties or witnesses, and routes for their
// own messages and for link handshakes, which an interactive mechanism cannot seal.
#include <algorithm>

#include "apps/host/deployment/reading.h"
#include "apps/text/quantity.h"
#include "core/kernel/assistants.h"

namespace parley {
namespace {

class MechanismsCheck {
 public:
  explicit MechanismsCheck(Reading& reading) : reading_(reading), deployment_(reading.deployment) {}

  void run() {
    for (const auto* rules : {&deployment_.authentication, &deployment_.non_repudiation}) {
      for (const AuthenticationRule& rule : *rules) {
        for (const PluginUse& use : rule.mechanisms) {
          if (check_group_sizes(rule, use) && is_interactive(use)) check_interactive(rule, use);
        }
      }
    }
  }

 private:
  using Pair = std::pair<PrincipalId, PrincipalId>;

  const PluginSchema& plugin_of(const PluginUse& use) const {
    return *reading_.plugins.find(PARLEY_KIND_AUTHENTICATOR, use.name);
  }
  bool is_interactive(const PluginUse& use) const {
    return plugin_of(use).has(PARLEY_GUARANTEE_INTERACTIVE);
  }
  std::string quoted_name(PrincipalId id) const {
    return '\'' + deployment_.principals[id.value].name + '\'';
  }

  Diagnostic& report(const AuthenticationRule& rule, const PluginUse& use, std::string_view code,
                     const std::string& message) {
    const std::uint32_t line = rule.scope.line.line;
    return reading_.diagnostics.error(code, {0, {line, 1}, {line + 1, 1}},
                                      "mechanism '" + use.name + "'" + message);
  }

  static const PrincipalSet* group_of(const PluginUse& use, std::string_view key) {
    const auto value = use.config.values().find(key);
    return value == use.config.values().end() ? nullptr : std::get_if<PrincipalSet>(&value->second);
  }

  bool check_group_sizes(const AuthenticationRule& rule, const PluginUse& use) {
    for (const parley_field& field : plugin_of(use).fields) {
      const PrincipalSet* group = group_of(use, field.name);
      if (group == nullptr || field.min == field.max) continue;
      const std::int64_t least = std::max<std::int64_t>(field.min, field.required);
      const auto size = static_cast<std::int64_t>(group->size());
      if (least <= size && size <= field.max) continue;
      std::string message = std::string{": "} + field.name + ": expected ";
      if (least != field.max) message += std::to_string(least) + " to ";
      message += quantity(static_cast<std::uint64_t>(field.max), "principal");
      message += ", found " + std::to_string(size);
      report(rule, use, codes::out_of_range, message).note(field.help);
      return false;
    }
    return true;
  }

  /// Whom `issuer` can reach by a rule whose first mechanism seals without other nodes.
  PrincipalSet reachable(PrincipalId issuer, bool for_any_type) const {
    PrincipalSet reached{issuer};
    for (const auto* rules : {&deployment_.authentication, &deployment_.non_repudiation}) {
      for (const AuthenticationRule& rule : *rules) {
        const RuleScope& scope = rule.scope;
        if (rule.mechanisms.empty() || is_interactive(rule.mechanisms.front()) ||
            (for_any_type && !scope.types.empty())) {
          continue;
        }
        if (scope.from.contains(issuer)) reached |= scope.to;
        if (scope.both_ways && scope.to.contains(issuer)) reached |= scope.from;
      }
    }
    return reached;
  }

  /// A pair with one end in each set that lacks such a rule, in either direction.
  std::optional<Pair> without_route(const PrincipalSet& left, const PrincipalSet& right,
                                    bool for_any_type) const {
    for (const auto& [from, to] : {std::pair{&left, &right}, std::pair{&right, &left}}) {
      for (const PrincipalId issuer : from->members()) {
        const PrincipalSet missing = *to - reachable(issuer, for_any_type);
        if (!missing.empty()) return Pair{issuer, missing.members().front()};
      }
    }
    return std::nullopt;
  }

  void report_route(const AuthenticationRule& rule, const PluginUse& use, const Pair& pair,
                    const std::string& purpose) {
    report(rule, use, codes::not_authenticated,
           " needs another mechanism from " + quoted_name(pair.first) + " to " +
               quoted_name(pair.second) + " for " + purpose + ", but no rule provides one")
        .suggest("add\n[[authentication]]\nbetween = \"* <-> *\"\nmechanisms = [\"" +
                 authenticating_mechanism(reading_.plugins) + "\"]");
  }

  void check_interactive(const AuthenticationRule& rule, const PluginUse& use) {
    const RuleScope& scope = rule.scope;
    const PrincipalSet receivers = scope.both_ways ? scope.from | scope.to : scope.to;
    const PrincipalSet* witnesses = group_of(use, "witnesses");
    const PrincipalSet* verifiers = group_of(use, "verifiers");
    if (witnesses != nullptr && verifiers != nullptr) {
      // An issuer checks its own evidence when it comes back in a certificate.
      const PrincipalSet missing = (scope.from | scope.to) - *witnesses - *verifiers;
      if (!missing.empty()) {
        report(rule, use, codes::out_of_range,
               ": verifiers: expected every principal of the rule, found " +
                   quoted_name(missing.members().front()) + " missing");
      }
    }
    // Only issuers ask a party. Receivers also ask the witnesses.
    PrincipalSet askers = scope.from;
    if (scope.both_ways || witnesses != nullptr) askers |= receivers;
    if (const auto pair = without_route(askers, assistants_of(use), true)) {
      report_route(rule, use, *pair, "its own messages");
    } else if (const auto ends = without_route(scope.from, scope.to, false)) {
      report_route(rule, use, *ends, "the handshake of their link");
    }
  }

  Reading& reading_;
  const Deployment& deployment_;
};

}  // namespace

void check_mechanisms(Reading& reading) {
  MechanismsCheck{reading}.run();
}

}  // namespace parley
