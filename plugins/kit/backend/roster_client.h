// SPDX-License-Identifier: Apache-2.0
//
// A backend's copy of its roster (core/api/roster.h). A new epoch follows every change of the
// roster, so a copy that was requested in an epoch is current until that epoch ends. In the first
// epoch, the deployment's members are the roster, and the master need not be asked.
#pragma once

#include "core/api/roster.h"
#include "plugins/kit/backend/master_client.h"

namespace parley::mastered {

class RosterClient {
 public:
  RosterClient() = default;
  /// With `is_fixed`, the master is never asked.
  RosterClient(InstanceId object, const Membership& first, bool is_fixed)
      : object_(object),
        is_fixed_(is_fixed),
        roster_{first.members},
        known_in_(first.epoch.value) {}

  /// The latest copy, which may be outdated.
  const Roster& latest() const { return roster_; }
  bool is_current(std::uint64_t epoch) const { return is_fixed_ || known_in_ == epoch; }

  /// Asks the master unless the copy is current or a request is in flight. Call it periodically.
  void refresh(std::uint64_t epoch, Duration timeout, Effects& effects) {
    master_.tick();
    if (is_current(epoch) || (asked_in_ == epoch && master_.busy())) return;
    asked_in_ = epoch;
    master_.ask_as(request_in(epoch), {.instance = Roster::instance_of(object_)}, timeout, effects);
  }

  /// Returns false if the answer is to another client of the master.
  bool take(const Answered& answered) {
    if ((answered.request.value & request_bit) == 0) return false;
    if (answered.request != request_in(asked_in_) || is_current(asked_in_)) return true;
    if (const auto answer = master_.on_answered(answered).answer) {
      roster_ = Roster::from(*answer, roster_.wanted);
      known_in_ = asked_in_;
    }
    return true;
  }

  void encode(StateWriter& out) const {
    out.principals(roster_.wanted);
    out.principals(roster_.removed);
    out.varint(known_in_);
    out.varint(asked_in_);
    master_.encode(out);
  }

 private:
  static constexpr std::uint64_t request_bit = std::uint64_t{1} << 40;
  static RequestId request_in(std::uint64_t epoch) {
    return RequestId{request_bit | (epoch % request_bit)};
  }

  InstanceId object_{};
  bool is_fixed_ = false;
  Roster roster_{};
  std::uint64_t known_in_ = 0;
  std::uint64_t asked_in_ = 0;
  MasterClient master_;
};

}  // namespace parley::mastered
