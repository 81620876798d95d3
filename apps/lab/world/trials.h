// SPDX-License-Identifier: Apache-2.0
//
// The trials of a simulated deployment, with alarms that make components do something, and look
// whether all is settled. Whoever runs it passes on what nodes release.
#pragma once

#include <map>

#include "apps/lab/hierarchy/program_trials.h"
#include "apps/lab/world/alarm.h"
#include "apps/lab/world/world.h"

namespace parley {

class Trials {
 public:
  /// Both outlive it.
  Trials(World& world, const Tables& tables, std::uint64_t seed);

  /// Effect: components do something by themselves so many times before `until`, through alarms
  /// owned by Trials; and from `until` on they are asked whether they are settled.
  void begin(std::uint32_t times, Duration until, Duration tick);
  /// The members may have changed since they were settled.
  void settle_again();
  void on_alarm(const Alarm& alarm);
  void on_booted(PrincipalId node, std::optional<InstanceId> only = {}) {
    programs_.on_booted(node, only);
  }
  void on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes) {
    programs_.on_notes(node, notes);
  }
  void on_released(PrincipalId node, const NodeOutput& output);

  const ProgramTrials& programs() const { return programs_; }
  std::uint64_t inputs_given() const { return given_count_; }
  bool all_done() const { return programs_.empty() || are_settled_; }
  std::string unfinished() const { return programs_.unfinished(); }
  std::optional<Violation> violation() const { return programs_.violation(); }
  /// `why_off` is the reason why violated invariants are ignored, or empty.
  void add_tallies(const std::string& why_off, std::vector<CheckTally>& tallies) const;

 private:
  enum class What : std::uint8_t { Act, Look };
  struct Given {
    PortId port{};
    Bytes arguments{};
  };

  void give(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
            Duration after);
  void set_alarm(Duration at, What what);

  World& world_;
  Prng prng_;
  ProgramTrials programs_;
  std::map<RequestId, Given> given_{};  ///< That was not answered yet.
  std::uint64_t given_count_ = 0;
  bool are_settled_ = false;
  Duration look_every_{};
};

}  // namespace parley
