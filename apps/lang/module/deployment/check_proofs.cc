// SPDX-License-Identifier: Apache-2.0
//
// A signature in a PROOF is passed from node to node. Every node that may receive it must therefore
// accept the same mechanisms from its signer, or one node's valid proof is invalid at the next.
#include <algorithm>

#include "apps/host/deployment/rule_match.h"
#include "apps/lang/module/deployment/source_reading.h"
#include "apps/lang/mommie/interpreted_program.h"

namespace parley {
namespace {

bool has_proof_of(const mommie::Program& program, const mommie::Type& type, std::uint32_t record) {
  const auto within = [&](const mommie::Type& part) { return has_proof_of(program, part, record); };
  if (type.kind == mommie::TypeKind::Digest) return false;
  if (type.kind != mommie::TypeKind::Record) return std::ranges::any_of(type.arguments, within);
  return (type.proof != mommie::nowhere && type.index == record) ||
         std::ranges::any_of(program.records[type.index].fields, within, &mommie::Slot::type);
}

bool accepts_all_of(const AuthenticationRule& rule, const AuthenticationRule& other) {
  return std::ranges::all_of(other.mechanisms, [&](const PluginUse& wanted) {
    return std::ranges::any_of(rule.mechanisms, [&](const PluginUse& use) {
      return use.name == wanted.name && use.config == wanted.config;
    });
  });
}

class ProofsCheck {
 public:
  ProofsCheck(Reading& reading, const ReadProgram& read)
      : reading_(reading), read_(read), traffic_(read.text->traffic(read.constants)) {}

  void run() {
    const mommie::Program& program = read_.text->program();
    for (std::uint32_t record = 0; record < program.records.size(); ++record) {
      if (!program.records[record].proved) continue;
      PrincipalSet holders = traffic_[record].verifiers;
      for (std::uint32_t outer = 0; outer < program.records.size(); ++outer) {
        const mommie::Type type{.kind = mommie::TypeKind::Record, .index = outer};
        if (has_proof_of(program, type, record)) holders |= traffic_[outer].verifiers;
      }
      for (const PrincipalId signer : traffic_[record].issuers.members()) {
        if (!check_signer(record, signer, holders - PrincipalSet{signer})) break;
      }
    }
  }

 private:
  std::string quoted_name(PrincipalId id) const {
    return '\'' + reading_.deployment.principals[id.value].name + '\'';
  }
  static SourceSpan place(const AuthenticationRule& rule) {
    return {0, {rule.scope.line.line, 1}, {rule.scope.line.line + 1, 1}};
  }

  Diagnostic& report(std::uint32_t record, SourceSpan where, const std::string& message) {
    SourceSpan because = read_.text->program().records[record].auditable_because;
    because.source += read_.source;
    return reading_.diagnostics.error(codes::needs_evidence, where, read_.user + ": " + message)
        .relate(because, "this passes the signature on to other nodes");
  }

  /// Returns false after reporting an error.
  bool check_signer(std::uint32_t record, PrincipalId signer, const PrincipalSet& holders) {
    const std::string& name = read_.text->program().records[record].name;
    const std::string what = '\'' + name + "' from " + quoted_name(signer);
    const AuthenticationRule* first = nullptr;
    for (const PrincipalId holder : holders.members()) {
      const AuthenticationRule* rule =
          first_match(reading_.deployment.non_repudiation, signer, holder, read_.instance, name);
      if (rule == nullptr) {
        // The general check of coverage reports the statement's own verifiers.
        if (traffic_[record].verifiers.contains(holder)) return false;
        report(record, read_.place,
               "no [[non_repudiation]] rule covers " + what + " to " + quoted_name(holder) +
                   ", which receives it in a PROOF")
            .suggest("add that node to `to` in the rule for the signer");
        return false;
      }
      if (first == nullptr) first = rule;
      if (accepts_all_of(*rule, *first) && accepts_all_of(*first, *rule)) continue;
      report(record, place(*rule),
             quoted_name(holder) + " and " + quoted_name(holders.members().front()) +
                 " accept different mechanisms for " + what + ", which they pass on in a PROOF")
          .relate(place(*first), "the rule for the other node")
          .suggest("list the same mechanisms in both rules; only their order may differ");
      return false;
    }
    return true;
  }

  Reading& reading_;
  const ReadProgram& read_;
  std::vector<mommie::Traffic> traffic_;
};

}  // namespace

void check_proofs(Reading& reading) {
  for (const auto* programs : {&reading.programs, &reading.backends}) {
    for (const ReadProgram& read : *programs) {
      if (read.text != nullptr) ProofsCheck{reading, read}.run();
    }
  }
}

}  // namespace parley
