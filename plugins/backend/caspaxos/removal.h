// SPDX-License-Identifier: Apache-2.0
//
// The removal of registers (CASPaxos, section 3.1). The clocks only decide when it happens.
//
// A member removes a register without a value by itself, because a floor keeps its promise. A
// tombstone is a committed value without data. It is removed only after every member has reported
// that it holds the tombstone and is not proposing on it, so no earlier value is left to return.
#pragma once

#include "plugins/backend/caspaxos/chores.h"

namespace parley::caspaxos {

class Removal {
 public:
  Removal(Member& member, Chores& chores) : member_(&member), chores_(&chores) {}
  /// Copies `other` for a copy of its machine.
  Removal(Removal other, Member& member, Chores& chores) : Removal(std::move(other)) {
    member_ = &member;
    chores_ = &chores;
  }

  /// Reviews the registers that are due, with an effort that is bounded by the elapsed time.
  void review_registers(std::uint64_t elapsed_ms, Effects& effects);
  void on_retire(PrincipalId issuer, const Retire& retire, Effects& effects);
  void on_retired(PrincipalId issuer, const Retired& retired, Effects& effects);
  void on_remove(PrincipalId issuer, const Remove& remove, Effects& effects);
  void abort() { round_.reset(); }
  void encode(StateWriter& out) const;

 private:
  struct Round {
    Remove agreed;  ///< The tombstones that all members so far have reported.
    PrincipalSet awaited;
    std::uint64_t began_ms;
  };

  std::size_t review(Registers::iterator at, Retire& retire, Effects& effects);
  void review_again(Entry& at) { member_->reviews().schedule(at, member_->upkeep()); }
  bool is_idle(const Entry& at, std::uint64_t for_ms) const;

  Member* member_;
  Chores* chores_;
  std::optional<Round> round_;
};

}  // namespace parley::caspaxos
