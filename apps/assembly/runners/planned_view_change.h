// SPDX-License-Identifier: Apache-2.0
//
// Leadership transfer for a Byzantine program, whose leader cannot appoint a successor. A leader
// that stops says so. Until the next view, the other nodes then shorten their roles' timers, so
// that the program's own view change comes sooner. No safety property may rest on those timers. On
// a slow network, the change may skip a leader.
#pragma once

#include "core/api/input.h"
#include "core/api/replica_status.h"
#include "core/pool/keyed_timers.h"

namespace parley {

class PlannedViewChange {
 public:
  /// Its record is the sender's view.
  static constexpr StatementType type_notice{0xFE6E};
  static constexpr TimerId timer{0xFFFFFFF5};
  static constexpr int speedup = 10;

  bool has_announced(std::uint64_t view) const { return announced_ == view + 1; }
  void announce(std::uint64_t view, const PrincipalSet& others, Effects& effects) {
    announced_ = view + 1;
    const SharedBytes record = written([&](Writer& out) { out.varint(view); });
    others.for_each([&](PrincipalId to) { effects.push_back(Send{to, type_notice, record}); });
  }

  /// Returns false unless the input is a notice, or this class's timer.
  bool step(const Input& input, const ReplicaReporter& runner, Effects& effects) {
    constexpr Duration duration_max = 3s;
    if (const auto* fired = std::get_if<TimerFired>(&input)) {
      if (fired->timer == timer) ending_ = 0;
      return fired->timer == timer;
    }
    const auto* const notice = std::get_if<Deliver>(&input);
    if (notice == nullptr || notice->type != type_notice) return false;
    const ReplicaStatus status = runner.replica_status();
    // Short timers can keep a view change from ending, so each view gets them only once.
    if (status.follows == notice->issuer && Reader{notice->record}.varint() == status.term &&
        !has_announced(status.term)) {
      ending_ = announced_ = status.term + 1;
      effects.push_back(SetTimer{timer, duration_max, duration_max});
    }
    return true;
  }

  /// Takes the effects of a step, after which the node is in this view.
  void shorten_timers(std::uint64_t view, std::span<Effect> effects) const {
    if (ending_ != view + 1) return;
    for (Effect& effect : effects) {
      auto* const set = std::get_if<SetTimer>(&effect);
      if (set == nullptr || set->timer.value > KeyedTimers::last) continue;
      set->min /= speedup;
      set->max /= speedup;
    }
  }

  void encode(StateWriter& out) const {
    if (announced_ == 0) return;
    out.varint(announced_);
    out.varint(ending_);
  }

 private:
  // Both are a view plus one, or 0.
  std::uint64_t announced_ = 0;
  std::uint64_t ending_ = 0;
};

}  // namespace parley
