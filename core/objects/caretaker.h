// SPDX-License-Identifier: Apache-2.0
//
// Keeps the members of an object whose log changes them (core/api/reconfigure.h): asks the
// Oracle who is there, and says which members to propose. Whoever is gone for too long goes, and
// a host that is there comes. Every member does so, for the log takes it from the leader alone.
//
// First one goes, then the other comes. A new member counts at once and has nothing yet: beside
// one that is gone it would be needed for every commit, also for the way back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "core/api/effects.h"
#include "core/api/input.h"
#include "core/api/presence.h"
#include "core/api/state_writer.h"

namespace parley {

struct CaretakerOptions {
  InstanceId hierarchy{};         ///< In which the hosts are components.
  PrincipalSet hosts{};           ///< That may be members.
  std::size_t members_count = 0;  ///< So many are to be.
  Duration replace_after{};
};

class Caretaker {
 public:
  /// Answers in a row that miss somebody before it has been gone for `replace_after`.
  static constexpr std::uint32_t absences_max = 5;
  static constexpr TimerId timer{0x8000'0001};

  explicit Caretaker(const CaretakerOptions& options) : options_(options) {}

  void begin(Effects& effects) const { effects.push_back(SetTimer{timer, pace(), pace()}); }
  /// The timer fired. Effect: the Oracle is asked, unless this node is no member, or the last
  /// answer is still to come.
  void look(bool is_member, Effects& effects);
  /// The Oracle's answer, or that there is none.
  void on_answer(ByteView result, Effects& effects);
  /// The members to propose; nullopt: all is well, or nobody could come. Never does without
  /// `self`, which is there whatever the Oracle says.
  std::optional<Membership> wanted(const Membership& now, PrincipalId self) const;

  void encode(StateWriter& out) const;

 private:
  Duration pace() const { return options_.replace_after / (absences_max - 1); }
  bool is_gone(PrincipalId host) const;

  CaretakerOptions options_;
  bool is_asking_ = false;
  PrincipalSet there_{};                             ///< At the last answer.
  std::map<PrincipalId, std::uint32_t> absences_{};  ///< Answers in a row that missed them.
};

}  // namespace parley
