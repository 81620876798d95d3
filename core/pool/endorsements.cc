// SPDX-License-Identifier: Apache-2.0
#include "core/pool/endorsements.h"

#include <algorithm>

namespace parley {
namespace {

constexpr std::size_t endorsement_overhead = 128;

std::optional<std::vector<HeldProof>> proofs_of(const Role& role, StatementType type,
                                                ByteView record) {
  const SharedRecord decoded = role.decode(type, record);
  if (decoded == nullptr) return std::nullopt;
  std::vector<HeldProof> proofs;
  role.proofs_in(type, *decoded, proofs);
  return proofs;
}

/// A subset of the signers that satisfies the proof and has no spare member; nullopt if they are
/// not enough. This node is left out first, because its signature has yet to be made.
std::optional<PrincipalSet> sufficient_signers(const Role& role, const HeldProof& proof,
                                               PrincipalSet signers, PrincipalId self) {
  const SharedRecord record = role.decode(proof.type, proof.record);
  if (record == nullptr || !role.proves(proof.proof, *record, signers)) return std::nullopt;
  std::vector<PrincipalId> order = signers.members();
  std::ranges::stable_partition(order, [&](PrincipalId signer) { return signer == self; });
  for (const PrincipalId signer : order) {
    signers.erase(signer);
    if (!role.proves(proof.proof, *record, signers)) signers.insert(signer);
  }
  return signers;
}

bool satisfies(const Role& role, const HeldProof& proof, const Certificate* certificate) {
  PrincipalSet signers;
  if (certificate != nullptr) {
    for (const Endorsement& one : certificate->endorsements) signers.insert(one.issuer);
  }
  const SharedRecord record = role.decode(proof.type, proof.record);
  return record != nullptr && role.proves(proof.proof, *record, signers);
}

}  // namespace

std::optional<std::vector<NeededCertificate>> needed_certificates(
    const Role& role, StatementType type, ByteView record, std::span<const Certificate> attached) {
  const std::optional<std::vector<HeldProof>> proofs = proofs_of(role, type, record);
  if (!proofs) return std::nullopt;
  std::map<std::pair<StatementType, SharedBytes>, const Certificate*, TaggedBytesOrder> by_record;
  for (const Certificate& one : attached) by_record.emplace(std::pair{one.type, one.record}, &one);
  std::vector<NeededCertificate> needed;
  for (const HeldProof& proof : *proofs) {
    const bool is_proof = proof.proof != HeldProof::reference;
    const auto found = by_record.find(std::pair{proof.type, proof.record});
    const Certificate* certificate = found == by_record.end() ? nullptr : found->second;
    if (is_proof && !satisfies(role, proof, certificate)) return std::nullopt;
    if (certificate != nullptr) needed.push_back({certificate, is_proof});
  }
  return needed;
}

Endorsements::Entries::value_type& Endorsements::entry(StatementType type, ByteView record) {
  const auto found = by_record_.find(std::pair{type, record});
  if (found != by_record_.end()) return *found;
  added_bytes_ += record.size() + endorsement_overhead;
  return *by_record_.try_emplace({type, SharedBytes{record}}).first;
}

void Endorsements::add(StatementType type, ByteView record, const Endorsement& endorsement) {
  auto& [key, held] = entry(type, record);
  const auto [at, is_new] = held.signers.try_emplace(endorsement.issuer, endorsement);
  if (!is_new) {
    // This node's own statement may be published again, to others.
    if (!at->second.evidence.empty() || at->second.audience.includes(endorsement.audience)) return;
    at->second.audience |= endorsement.audience;
  }
  if (held.durable) unlogged_.emplace_back(key, endorsement.issuer);
  added_bytes_ += endorsement.evidence.size() + endorsement_overhead;
}

void Endorsements::restore(const Endorsed& item, ByteView log_record) {
  PARLEY_ASSERT(item.offset <= log_record.size() && item.size <= log_record.size() - item.offset);
  const ByteView record = item.size == 0 ? item.record : log_record.subspan(item.offset, item.size);
  const Endorsement endorsement{item.issuer, SharedBytes{item.evidence}, item.audience};
  entry(item.type, record).second.signers.insert_or_assign(item.issuer, endorsement);
}

void Endorsements::make_durable(StatementType type, const SharedBytes& record) {
  auto& [key, held] = entry(type, record);
  if (std::exchange(held.durable, true)) return;
  for (const auto& [issuer, endorsement] : held.signers) unlogged_.emplace_back(key, issuer);
}

void Endorsements::make_durable(const Role& role, const RoleTables& tables, const Fact& fact) {
  if (tables.is_endorsed(fact.type)) make_durable(fact.type, fact.bytes);
  if (!tables.is_carrier(fact.type)) return;
  std::vector<HeldProof> proofs;
  role.proofs_in(fact.type, *fact.record, proofs);
  for (const HeldProof& proof : proofs) make_durable(proof.type, proof.record);
}

void Endorsements::make_durable_within(ByteView bytes) {
  for (const auto& [key, held] : by_record_) {
    if (held.durable || !text_of(bytes).contains(text_of(key.second))) continue;
    make_durable(key.first, key.second);
  }
}

void Endorsements::mark_all_logged() {
  unlogged_.clear();
  for (auto& [key, held] : by_record_) held.durable = true;
}

std::optional<Certificates> Endorsements::certify(const Role& role, PrincipalId self,
                                                  const NewStatement& statement) const {
  const auto proofs = proofs_of(role, statement.type, statement.record);
  if (!proofs) return std::nullopt;
  std::map<Key, PrincipalSet, TaggedBytesOrder> chosen;
  for (const HeldProof& proof : *proofs) {
    const Key key{proof.type, proof.record};
    PrincipalSet signers;
    if (const auto found = by_record_.find(key); found != by_record_.end()) {
      for (const auto& [signer, endorsement] : found->second.signers) signers.insert(signer);
    }
    if (proof.proof != HeldProof::reference) {
      const std::optional<PrincipalSet> enough = sufficient_signers(role, proof, signers, self);
      if (!enough) return std::nullopt;
      signers = *enough;
    }
    if (!signers.empty()) chosen[key] |= signers;
  }
  Certificates certificates;
  for (const auto& [key, signers] : chosen) {
    Certificate& certificate = certificates.emplace_back(Certificate{key.first, key.second});
    for (const auto& [signer, endorsement] : by_record_.at(key).signers) {
      if (signers.contains(signer)) certificate.endorsements.push_back(endorsement);
    }
  }
  return certificates;
}

void Endorsements::collect(const Role& role, const Known& known, const RoleTables& tables) {
  if (by_record_.empty()) return;
  std::vector<HeldProof> live;
  role.proofs_in_variables(live);
  for (const FactId id : known.facts()) {
    const Fact& fact = known.fact(id);
    if (tables.is_endorsed(fact.type)) live.push_back({.type = fact.type, .record = fact.bytes});
    if (tables.is_carrier(fact.type)) role.proofs_in(fact.type, *fact.record, live);
  }
  Entries kept;
  for (const HeldProof& proof : live)
    kept.insert(by_record_.extract(Key{proof.type, proof.record}));
  by_record_ = std::move(kept);
  std::erase_if(unlogged_, [&](const auto& one) { return !by_record_.contains(one.first); });
  added_bytes_ = 0;
  kept_bytes_ = 0;
  for (const auto& [key, held] : by_record_) {
    kept_bytes_ += key.second.size() + endorsement_overhead * (1 + held.signers.size());
  }
}

void Endorsements::write_new(Bytes& log_record) {
  constexpr std::size_t copied_size_max = 128;
  for (const auto& [key, issuer] : std::exchange(unlogged_, {})) {
    const Endorsement& one = by_record_.at(key).signers.at(issuer);
    Endorsed item{key.first, key.second, issuer, one.evidence, one.audience};
    const std::size_t offset = key.second.size() > copied_size_max
                                   ? text_of(log_record).find(text_of(key.second))
                                   : std::string_view::npos;
    if (offset != std::string_view::npos) {
      item.offset = offset;
      item.size = std::exchange(item.record, {}).size();
    }
    Writer out{log_record};
    write(out, item);
  }
}

void Endorsements::write_all(Writer& out) const {
  for (const auto& [key, held] : by_record_) {
    for (const auto& [issuer, one] : held.signers) {
      write(out, Endorsed{key.first, key.second, issuer, one.evidence, one.audience});
    }
  }
}

}  // namespace parley
