// SPDX-License-Identifier: Apache-2.0
//
// Seeded random protocols with fault budgets, for comparing explorers. A machine reacts to each
// input with a pseudo-random choice of messages, timers, log writes, draws and decisions. The
// choice depends on other principals only through relations that a renaming preserves, so the
// members of the group are interchangeable, unless the seed gives the protocol an asymmetry.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/unit/lab/explorer/toy_machine.h"

namespace parley::testing {

/// The ways in which a protocol can contradict the claim that its members are interchangeable.
enum class Asymmetry : std::uint8_t {
  None,
  LateRank,        ///< The last step of a member depends on its number.
  PrefersIssuer,   ///< A message from one particular member is treated differently.
  RawState,        ///< The state holds a principal that is not written through the renaming.
  RawRecord,       ///< A record holds a principal that `rename` leaves unchanged.
  DecidesOwnName,  ///< A decided value is the number of the member.
};

class RandomProtocol {
 public:
  explicit RandomProtocol(std::uint64_t seed) : seed_(seed) {
    Prng random{seed};
    principals_ = 2 + static_cast<std::uint32_t>(random.below(3));
    first_member_ = principals_ == 4 || (principals_ == 3 && random.below(3) > 0) ? 1 : 0;
    steps_ = 2 + random.below(principals_ == 2 ? 3 : 2);
    if (random.below(3) == 0) asymmetry_ = static_cast<Asymmetry>(1 + random.below(5));
    decides_one_in_ = 2 + random.below(4);
    options_.object = toy_instance;
    options_.duplicates = random.below(3) == 0;
    options_.crashes = random.below(5) == 0 ? 1 : 0;
    const auto timers = static_cast<std::uint32_t>(random.below(5));
    options_.timers = timers == 4 ? ExploreOptions::any_number : timers % 3;
  }

  System system() const { return toy_system(principals_, *this); }
  /// The fault budgets, without symmetry.
  const ExploreOptions& options() const { return options_; }
  Asymmetry asymmetry() const { return asymmetry_; }
  /// All principals, or all but a coordinator.
  PrincipalSet group() const {
    PrincipalSet members;
    for (std::uint32_t i = first_member_; i < principals_; ++i) members.insert(PrincipalId{i});
    return members;
  }

  void operator()(const Input& input, ToyMemory& memory, Effects& effects) const {
    if (const Start* start = std::get_if<Start>(&input)) {
      memory.numbers = {steps_, start->recovered.records.size() % 3, 0};
    }
    if (const Drawn* drawn = std::get_if<Drawn>(&input)) {
      // The order of these branches changes under a renaming, but their set does not.
      effects.push_back(send_to(peers_of(memory.self)[drawn->value].value, memory.numbers[mode]));
      return;
    }
    if (memory.numbers[steps_left] == 0) return;
    --memory.numbers[steps_left];
    Prng die{Prng{seed_}.next() ^ situation(input, memory)};
    die.next();
    memory.numbers[mode] = die.below(3);
    if (const Deliver* deliver = std::get_if<Deliver>(&input)) {
      answer(*deliver, die, memory, effects);
    }
    send(std::holds_alternative<Start>(input), die, memory, effects);
    use_timers_and_log(die, effects);
    // A machine that has finished forgets, so that different logs meet in the same state.
    if (memory.numbers[steps_left] == 0 && seed_ % 2 == 0) {
      memory.heard = {};
      memory.numbers[mode] = 0;
    }
    if (!std::holds_alternative<Start>(input) && die.below(decides_one_in_) == 0) {
      const std::uint64_t value =
          asymmetry_ == Asymmetry::DecidesOwnName ? memory.self.value / 2 : die.below(2);
      effects.push_back(Decide{1 + memory.numbers[mode], record_of(value)});
    }
  }

 private:
  // Positions in ToyMemory::numbers.
  static constexpr std::size_t steps_left = 0;
  static constexpr std::size_t mode = 1;
  static constexpr std::size_t last_issuer = 2;

  static constexpr std::uint16_t type_raw_name = 2;
  static constexpr std::uint16_t type_name = 9;  ///< ToyMachine renames it.

  std::vector<PrincipalId> peers_of(PrincipalId self) const {
    PrincipalSet peers = group();
    peers.erase(self);
    return peers.members();
  }

  /// What a machine may know about another principal without breaking the symmetry.
  std::uint64_t relation(PrincipalId other, const ToyMemory& memory) const {
    if (other == memory.self) return 0;
    if (other.value < first_member_) return 1;
    return memory.heard.contains(other) ? 2 : 3;
  }

  /// Packs everything on which the reaction depends into one number.
  std::uint64_t situation(const Input& input, const ToyMemory& memory) const {
    std::uint64_t packed = 0;
    const auto add = [&](std::uint64_t part) { packed = packed * 16 + part; };
    add(input.index());
    add(memory.self.value < first_member_ ? 1 : 0);
    add(memory.numbers[mode]);
    add(memory.heard.size());
    if (asymmetry_ == Asymmetry::LateRank && memory.numbers[steps_left] == 0) {
      add(memory.self.value);
    }
    if (const TimerFired* fired = std::get_if<TimerFired>(&input)) add(fired->timer.value);
    if (const Deliver* deliver = std::get_if<Deliver>(&input)) {
      add(relation(deliver->issuer, memory));
      add(deliver->type.value);
      const std::uint8_t content = deliver->record[0];
      add(deliver->type.value == 1 ? content : relation(PrincipalId{content}, memory));
      if (asymmetry_ == Asymmetry::PrefersIssuer) add(deliver->issuer.value / (principals_ - 1));
      if (asymmetry_ == Asymmetry::RawState) {
        add(memory.numbers[last_issuer] == deliver->issuer.value + 1 ? 1 : 0);
      }
    }
    return packed;
  }

  void answer(const Deliver& deliver, Prng& die, ToyMemory& memory, Effects& effects) const {
    if (die.below(2) == 0) effects.push_back(send_to(deliver.issuer.value, die.below(2)));
    if (die.below(3) == 0) {
      const std::uint16_t type = asymmetry_ == Asymmetry::RawRecord ? type_raw_name : type_name;
      for (const PrincipalId peer : peers_of(memory.self)) {
        effects.push_back(send_to(peer.value, deliver.issuer.value, type));
      }
    }
    if (die.below(3) > 0) memory.heard.insert(deliver.issuer);
    if (asymmetry_ == Asymmetry::RawState) memory.numbers[last_issuer] = deliver.issuer.value + 1;
  }

  void send(bool starts, Prng& die, const ToyMemory& memory, Effects& effects) const {
    const std::vector<PrincipalId> peers = peers_of(memory.self);
    const bool coordinates = memory.self.value < first_member_;
    const bool initiates = starts && (coordinates || first_member_ == 0);
    const std::uint64_t way = die.below(initiates ? 2 : 12);
    if (way == 0) {
      const std::uint64_t content = die.below(2);
      for (const PrincipalId peer : peers) effects.push_back(send_to(peer.value, content));
    } else if (way == 1) {
      effects.push_back(Draw{peers.size()});
    } else if (way < 5 && !coordinates && first_member_ == 1) {
      effects.push_back(send_to(0, die.below(2)));
    }
  }

  static void use_timers_and_log(Prng& die, Effects& effects) {
    for (int i = 0; i < 2; ++i) {
      const TimerId id{static_cast<std::uint32_t>(die.below(3) / 2)};
      const std::uint64_t way = die.below(16);
      if (way == 0) effects.push_back(SetTimer{id, Duration{0}, Duration{0}});
      if (way == 1) effects.push_back(CancelTimer{id});
      if (way == 2) effects.push_back(timer(id.value, {LeaseTag::Side::Hold, 1}));
      if (way == 3) effects.push_back(timer(id.value, {LeaseTag::Side::Wait, 1}));
      if (way == 4) effects.push_back(timer(id.value));
    }
    if (die.below(4) > 0) effects.push_back(Persist{Append{record_of(die.below(8))}});
    if (die.below(9) == 0) effects.push_back(Persist{TruncateSuffix{LogIndex{1}}});
  }

  std::uint64_t seed_;
  std::uint32_t principals_ = 0;
  std::uint32_t first_member_ = 0;  ///< 1 if principal 0 is a coordinator outside the group.
  std::uint64_t steps_ = 0;         ///< After so many inputs a machine ignores all further ones.
  std::uint64_t decides_one_in_ = 1;
  Asymmetry asymmetry_ = Asymmetry::None;
  ExploreOptions options_;
};

}  // namespace parley::testing
