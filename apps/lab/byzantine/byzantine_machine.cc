// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/byzantine/byzantine_machine.h"

#include <utility>

#include "apps/lab/byzantine/gateway_lies.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// False statements reuse a range of publication ids that no honest machine reaches. The kernel
/// therefore repeats only the latest ones.
constexpr std::uint64_t false_publication_first = std::uint64_t{0x42595A} << 40;
constexpr std::uint64_t false_publications_max = 32;

std::uint64_t statement_fingerprint(StatementType type, ByteView record, std::uint64_t party) {
  Fingerprint sum;
  sum.add(type.value);
  sum.add(record);
  sum.add(party);
  return sum.value();
}

}  // namespace

void ByzantineMachine::step(const Input& input, Effects& effects) {
  const auto* submit = std::get_if<Submit>(&input);
  if (submit != nullptr && submit->port == port_misbehave) {
    invent();
  } else {
    if (const auto* delivered = std::get_if<Deliver>(&input)) on_deliver(*delivered);
    const std::size_t first = effects.size();
    honest_->step(input, effects);
    for (std::size_t i = first; i < effects.size(); ++i) {
      if (auto* publish = std::get_if<Publish>(&effects[i])) on_publish(*publish);
      if (auto* send = std::get_if<Send>(&effects[i])) on_send(*send);
    }
  }
  for (Publish& lie : lies_) effects.emplace_back(std::move(lie));
  lies_.clear();
}

void ByzantineMachine::on_deliver(const Deliver& delivered) {
  const std::uint64_t subject =
      statement_fingerprint(delivered.type, delivered.record, delivered.issuer.value);
  if (!heard_.insert(subject).second) return;
  const std::optional<TypedRecord> record = known_.records.decode(delivered.type, delivered.record);
  if (!record) return;
  known_.records.observe(*record);
  known_.certificates.observe(delivered);
  // Agreeing with whatever a correct node says completes its quorums, also when another correct
  // node says the opposite. The truthful audience already has the honest machine's statements.
  const std::uint32_t number = coalition_.audience_of(delivered.issuer);
  if (number == 0 || !coalition_.does(Behaviour::Equivocate)) return;
  say(known_.records.renamed(*record, delivered.issuer, self_),
      coalition_.audience(number, known_.target.hosts), Behaviour::Equivocate);
}

void ByzantineMachine::on_publish(Publish& publish) {
  const std::optional<TypedRecord> truth = known_.records.decode(publish.type, publish.record);
  if (!truth) return;
  known_.records.observe(*truth);
  report_signatures(publish);
  if (coalition_.does(Behaviour::Equivocate)) equivocate(publish, *truth);
  if (publish.certificates.empty() || !coalition_.takes_chance(Behaviour::ForgeCertificates))
    return;
  const PrincipalSet deceived = coalition_.audience(1, publish.verifiers);
  const bool is_true = coalition_.prng(Behaviour::ForgeCertificates).below(3) == 0;
  say(is_true ? *truth : known_.records.falsify(*truth, 1), deceived, Behaviour::ForgeCertificates);
  publish.verifiers -= deceived;
}

void ByzantineMachine::on_send(Send& send) {
  const auto* const engine = dynamic_cast<const ObjectEngine*>(&honest());
  if (engine == nullptr || !engine->is_byzantine() || !coalition_.does(Behaviour::Equivocate))
    return;
  // With a generator of its own, the lies of the program do not depend on these.
  Prng prng{coalition_.shared_number(send.type.value, fingerprint(send.record))};
  if (prng.below(2) == 0 && falsify_for_gateway(send, prng))
    coalition_.count(Behaviour::Equivocate);
}

void ByzantineMachine::equivocate(Publish& publish, const TypedRecord& truth) {
  constexpr std::uint64_t lies_per_double_statement = 8;
  PrincipalSet left =
      publish.verifiers - coalition_.audience(0, publish.verifiers) - coalition_.members();
  while (!left.empty()) {
    const std::uint32_t story = coalition_.audience_of(left.members().front());
    const PrincipalSet deceived = coalition_.audience(story, left);
    left -= deceived;
    TypedRecord told = known_.records.retell(truth, story);
    if (told.value == truth.value && coalition_.takes_chance(Behaviour::Equivocate)) {
      told = known_.records.falsify(truth, story);
    }
    if (told.value == truth.value) continue;
    say(told, deceived, Behaviour::Equivocate);
    const bool gets_both =
        coalition_.prng(Behaviour::Equivocate).below(lies_per_double_statement) == 0;
    if (!gets_both) publish.verifiers -= deceived;
  }
}

void ByzantineMachine::invent() {
  for (const Behaviour behaviour : {Behaviour::Invent, Behaviour::ForgeCertificates}) {
    if (!coalition_.takes_chance(behaviour)) continue;
    Prng& prng = coalition_.prng(behaviour);
    auto& latest = known_.invention;
    if (!latest || latest->second == self_ || prng.below(2) == 0) {
      TypedRecord made = known_.records.invent();
      // Most programs ignore a statement that names someone else as its sender.
      if (prng.below(4) != 0) made = known_.records.claimed_by(std::move(made), self_);
      latest.emplace(std::move(made), self_);
    }
    const TypedRecord record = known_.records.renamed(latest->first, latest->second, self_);
    if (behaviour != Behaviour::Invent && !known_.certificates.may_carry(record.type)) continue;
    const PrincipalSet& hosts = known_.target.hosts;
    const auto number = static_cast<std::uint32_t>(prng.below(4));
    say(record, number < 2 ? coalition_.audience(number, hosts) : hosts - coalition_.members(),
        behaviour);
  }
}

void ByzantineMachine::say(const TypedRecord& record, const PrincipalSet& verifiers,
                           Behaviour behaviour) {
  if (verifiers.empty()) return;
  const bool is_auditable = known_.target.program.records[record.type.value].auditable;
  Publish lie{.id = PublicationId{false_publication_first + lies_count_++ % false_publications_max},
              .verifiers = verifiers,
              .auditors = is_auditable ? known_.target.hosts : PrincipalSet{},
              .type = record.type,
              .record = known_.records.encode(record),
              .certificates = known_.certificates.best(record, self_)};
  report_signatures(lie);
  if (behaviour == Behaviour::ForgeCertificates) {
    if (lie.certificates.empty()) return;
    known_.certificates.damage(lie.certificates, self_);
  }
  coalition_.count(behaviour);
  lies_.push_back(std::move(lie));
}

void ByzantineMachine::report_signatures(const Publish& publish) const {
  const auto& on_signed = coalition_.setting().on_signed;
  on_signed(known_.target.instance, self_, publish.type, publish.record);
  for (const Certificate& certificate : publish.certificates) {
    for (const Endorsement& one : certificate.endorsements) {
      if (!coalition_.members().contains(one.issuer)) continue;
      on_signed(known_.target.instance, one.issuer, certificate.type, certificate.record);
    }
  }
}

}  // namespace parley
