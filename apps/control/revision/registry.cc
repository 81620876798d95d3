// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/registry.h"

#include <algorithm>

namespace parley::revision {

using MessageKind = RegistryMessage::Kind;

Registry::Registry(RegistryState stored) : state_(std::move(stored)) {
  if (std::optional<Revision> revision = decode_revision(state_.decided)) {
    decided_ = std::make_shared<const Revision>(*std::move(revision));
  }
}

void Registry::propose(Bytes value, std::uint64_t nonce, const Electorate& electorate) {
  highest_round_ = std::max(highest_round_, state_.promised.round) + 1;
  attempt_ =
      Attempt{{highest_round_, nonce}, std::move(value), electorate.voters, electorate.basis};
  retry(electorate);
}

bool Registry::has_majority(const Electorate& electorate) const {
  const PrincipalSet counted = electorate.voters - electorate.dissenting;
  return (attempt_->answered & counted).size() >= majority(electorate.voters.size());
}

bool Registry::has_quorum(const Electorate& electorate) const {
  const PrincipalSet counted = electorate.voters - electorate.dissenting;
  return has_majority(electorate) &&
         (attempt_->retries > patient_retries ||
          attempt_->answered.includes((counted & electorate.live) - electorate.abstaining));
}

void Registry::retry(const Electorate& electorate) {
  if (!attempt_) return;
  if (attempt_->voters != electorate.voters || attempt_->basis != electorate.basis)
    return abandon();
  if (has_majority(electorate)) ++attempt_->retries;
  if (has_quorum(electorate)) {
    if (attempt_->is_prepared) {
      if (learn(attempt_->value)) electorate.live.for_each([&](PrincipalId node) { inform(node); });
      return abandon();
    }
    attempt_->is_prepared = true;
    attempt_->answered.clear();
    attempt_->retries = 0;
  }
  RegistryMessage request{MessageKind::Prepare, version(), attempt_->ballot, {0, attempt_->basis}};
  if (attempt_->is_prepared) {
    request.kind = MessageKind::Accept;
    request.payload = attempt_->value;
  }
  (electorate.voters - attempt_->answered).for_each([&](PrincipalId voter) {
    outbox_.emplace_back(voter, request);
  });
}

void Registry::on_message(PrincipalId from, const RegistryMessage& message,
                          const Electorate& electorate) {
  if (message.kind == MessageKind::Decided && message.version > version()) {
    return on_decided(from, message.payload, electorate);
  }
  if (message.version != version() || !electorate.trusted.contains(from)) return;
  if (message.kind == MessageKind::Prepare || message.kind == MessageKind::Accept) {
    const std::uint64_t basis = message.accepted.nonce;
    if (basis == 0 || basis == electorate.own_basis) on_request(from, message);
  } else if (message.kind == MessageKind::Promise || message.kind == MessageKind::Accepted) {
    on_answer(from, message, electorate);
  }
}

/// An answer with a higher ballot than the request is a refusal.
void Registry::on_request(PrincipalId from, const RegistryMessage& message) {
  if (message.ballot > state_.promised) {
    state_.promised = message.ballot;
    is_dirty_ = true;
  }
  if (message.kind == MessageKind::Prepare || message.ballot < state_.promised) {
    outbox_.emplace_back(from, RegistryMessage{MessageKind::Promise, version(), state_.promised,
                                               state_.accepted, state_.proposal});
    return;
  }
  if (state_.accepted != message.ballot) {
    const std::optional<Revision> next = decode_revision(message.payload);
    if (!next || next->version != version() + 1) return;
    state_.accepted = message.ballot;
    state_.proposal = message.payload;
    is_dirty_ = true;
  }
  outbox_.emplace_back(from, RegistryMessage{MessageKind::Accepted, version(), message.ballot});
}

void Registry::on_answer(PrincipalId from, const RegistryMessage& message,
                         const Electorate& electorate) {
  highest_round_ = std::max(highest_round_, message.ballot.round);
  if (!attempt_ || message.ballot < attempt_->ballot) return;
  if (message.ballot > attempt_->ballot) return abandon();
  if (attempt_->is_prepared != (message.kind == MessageKind::Accepted)) return;
  attempt_->answered.insert(from);
  // Paxos Made Simple §2.2: the proposal of the highest ballot may have been chosen.
  if (!attempt_->is_prepared && message.accepted > attempt_->highest_accepted) {
    attempt_->highest_accepted = message.accepted;
    attempt_->value = message.payload;
  }
  if (has_quorum(electorate)) retry(electorate);
}

void Registry::on_decided(PrincipalId from, const Bytes& value, const Electorate& electorate) {
  if (!electorate.trusted.contains(from)) {
    claims_[from] = value;
    const auto equal =
        std::ranges::count_if(claims_, [&](const auto& claim) { return claim.second == value; });
    if (static_cast<std::size_t>(equal) <= electorate.faulty_max) return;
  }
  learn(value);
}

bool Registry::learn(Bytes value) {
  std::optional<Revision> revision = decode_revision(value);
  if (!revision || revision->version <= version()) return false;
  decided_ = std::make_shared<const Revision>(*std::move(revision));
  state_ = {.decided = std::move(value)};
  is_dirty_ = true;
  claims_.clear();
  abandon();
  return true;
}

void Registry::inform(PrincipalId node) {
  outbox_.emplace_back(
      node, RegistryMessage{
                .kind = MessageKind::Decided, .version = version(), .payload = state_.decided});
}

Registry::Output Registry::take_output() {
  Output output{.messages = std::exchange(outbox_, {})};
  if (std::exchange(is_dirty_, false)) output.state = state_;
  return output;
}

}  // namespace parley::revision
