// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/forger.h"

#include <algorithm>
#include <utility>

namespace parley::steering {
namespace {

constexpr int candidates_max = 8;
constexpr int invented_types_max = 4;

}  // namespace

Forger::Forger(Context& context, const Execution& execution)
    : context_(context),
      execution_(execution),
      records_(context.setting.target, context.setting.tables.hash, context.prng.fork()),
      proofs_(context.setting.target.program) {}

bool Forger::is_known(const Statement& statement) const {
  return context_.faulty.contains(statement.issuer) ||
         !(statement.audience & context_.faulty).empty();
}

void Forger::catch_up() {
  for (; observed_ < execution_.messages().size(); ++observed_) {
    const Statement& statement = *execution_.messages()[observed_].statement;
    if (!is_known(statement)) continue;
    if (is_proposal(context_, statement) &&
        !std::ranges::contains(proposal_types_, statement.record.type)) {
      proposal_types_.push_back(statement.record.type);
    }
    records_.observe(statement.record);
    const StatementType type = statement.record.type;
    if (context_.setting.target.program.records[type.value].auditable) {
      signers_[{type, statement.bytes}].insert(statement.issuer);
    }
    for (const Certificate& certificate : statement.certificates) {
      PrincipalSet& signers = signers_[{certificate.type, certificate.record}];
      for (const Endorsement& one : certificate.endorsements) signers.insert(one.issuer);
    }
  }
}

std::optional<Statement> Forger::sign(TypedRecord record, PrincipalId issuer) const {
  const Role& role = context_.initial.at(issuer).role();
  Certificates certificates;
  proofs_.in_fields(
      record.type.value, record.value, [&](const mommie::Type& type, const mommie::Value& value) {
        const StatementType inner{static_cast<std::uint16_t>(type.index)};
        Certificate certificate{inner, records_.encode({inner, value})};
        const auto known = signers_.find({inner, certificate.record});
        PrincipalSet signers = known == signers_.end() ? PrincipalSet{} : known->second;
        if (type.proof != mommie::nowhere) signers |= context_.faulty;
        signers.for_each([&](PrincipalId signer) { certificate.endorsements.push_back({signer}); });
        if (!signers.empty()) certificates.push_back(std::move(certificate));
      });
  SharedBytes bytes = records_.encode(record);
  if (!needed_certificates(role, record.type, bytes, certificates)) return std::nullopt;
  const PrincipalSet& all = context_.setting.checked.members();
  return Statement{issuer, std::nullopt, std::move(record),      std::move(bytes),
                   all,    all,          std::move(certificates)};
}

/// Nullopt for half of the records with a collection of proofs, and for all others.
std::optional<Statement> Forger::reassemble(const TypedRecord& record, PrincipalId issuer) {
  std::optional<TypedRecord> other = records_.reassemble(record, issuer);
  if (!other || context_.prng.below(2) == 0) return std::nullopt;
  return sign(*std::move(other), issuer);
}

std::optional<Statement> Forger::second(const Statement& original, PrincipalId issuer) const {
  if (!is_known(original)) return std::nullopt;
  Statement copy = original;
  copy.issuer = issuer;
  copy.sender.reset();
  copy.record = records_.renamed(original.record, original.issuer, issuer);
  copy.bytes = records_.encode(copy.record);
  return copy;
}

std::optional<Statement> Forger::vary(const Statement& original) {
  catch_up();
  const std::vector<NodeId> victims = (original.verifiers & context_.correct).members();
  std::optional<SteeredNode> victim;
  // A single vote fires nothing, so there is no use in trying it.
  if (!victims.empty() && !context_.forms_quorums[original.record.type.value]) {
    victim.emplace(execution_.node(victims[context_.prng.below(victims.size())]));
  }
  for (int i = 0; i < candidates_max; ++i) {
    std::optional<Statement> lie = reassemble(original.record, original.issuer);
    if (!lie) lie = sign(records_.vary(original.record), original.issuer);
    if (!lie || lie->has_record_of(original)) continue;
    lie->verifiers = original.verifiers;
    if (!victim || execution_.provokes(*lie, *victim) || i + 1 == candidates_max) return lie;
  }
  return std::nullopt;
}

std::optional<Statement> Forger::invent(PrincipalId issuer, NodeId victim) {
  catch_up();
  Prng& prng = context_.prng;
  SteeredNode copy{execution_.node(victim)};
  const std::vector<PatternShape>& patterns = copy.role().shape().patterns;
  std::vector<StatementType> types;
  for (const PatternShape& pattern : patterns) {
    if (!std::ranges::contains(types, pattern.type)) types.push_back(pattern.type);
  }
  std::optional<Statement> vote;
  for (int tries = 0; tries < invented_types_max && !types.empty(); ++tries) {
    const auto& among = proposal_types_.empty() || prng.below(2) == 0 ? types : proposal_types_;
    const StatementType type = among[prng.below(among.size())];
    for (int i = 0; i < candidates_max; ++i) {
      TypedRecord record = records_.recombine(type);
      for (std::uint64_t changes = prng.below(3); changes > 0; --changes)
        record = records_.vary(std::move(record));
      if (prng.below(8) != 0) record = records_.claimed_by(std::move(record), issuer);
      std::optional<Statement> lie = reassemble(record, issuer);
      if (!lie) lie = sign(std::move(record), issuer);
      if (!lie) continue;
      if (execution_.provokes(*lie, copy)) return lie;
      if (context_.forms_quorums[type.value]) vote = std::move(lie);
    }
  }
  return vote;
}

}  // namespace parley::steering
