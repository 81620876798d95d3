// SPDX-License-Identifier: Apache-2.0
//
// Who of its neighbours a component has not heard for too long. Leaders watch their members,
// members their leader. Time is counted in heartbeats of its own: a process that stood still
// suspects nobody for what it slept through. How much silence is too much depends on how long each
// neighbour was silent before it spoke again.
//
// Where all below an entity are gone at once nobody there tells of it, and the Oracle names one
// dead host after the other. So with the third in a row the roll is called: who does not answer is
// suspected together with that host.
#pragma once

#include <algorithm>
#include <vector>

#include "core/api/hierarchy.h"
#include "core/api/state_writer.h"

namespace parley {

struct Neighbour {
  PrincipalId host{};
  std::uint32_t level = 0;
  EntityId member{};          ///< That it acts for.
  std::uint32_t silence = 0;  ///< Heartbeats since it was heard.
  /// The longest silence that ended, in fractions of a heartbeat: it fades.
  std::uint32_t longest = 0;
  bool told = false;               ///< Anything, since the last heartbeat.
  std::uint32_t silent_hosts = 0;  ///< Of that member, in a row before this one.
  PrincipalSet absent{};  ///< Others below that member who are called, and have not answered.
};

class Neighbours {
 public:
  /// `silence_min`: in heartbeats, from 2 on. Only who is among the `components` is ever called.
  explicit Neighbours(std::uint32_t silence_min, std::uint32_t fanout = 2,
                      PrincipalSet components = {})
      : silence_min_(silence_min), fanout_(fanout), components_(std::move(components)) {}

  /// Those that were removed may still be in the map, so they are called too.
  void add_components(const PrincipalSet& components) { components_ |= components; }
  /// Effect: these are the neighbours; whom it knows already keeps its past.
  void configure(const HierarchyPart& part, PrincipalId self);
  /// Returns whether it was called.
  bool heard(PrincipalId host);
  void told(PrincipalId host);
  /// Effect: all count as heard just now, and nothing is learnt from that.
  void forget_silences();
  /// Calls `greet` with who has to be told that this component is there, and `suspect` with who
  /// is silent for too long: once for each such time.
  template <class Greet, class Suspect>
  void beat(Greet&& greet, Suspect&& suspect);
  const std::vector<Neighbour>& all() const { return all_; }
  /// Heartbeats of silence after which it is suspected.
  std::uint32_t patience(const Neighbour& one) const {
    const std::uint32_t learnt = 3 * ((one.longest + fraction - 1) / fraction);
    return std::clamp(learnt, silence_min_, patience_max * silence_min_);
  }
  void encode(StateWriter& out) const;

 private:
  /// Of a heartbeat; as many heartbeats it takes for a silence to fade to a third.
  static constexpr std::uint32_t fraction = 64;
  static constexpr std::uint32_t patience_max = 8;  ///< Times the least silence.
  static constexpr std::uint32_t called_max = 256;  ///< At once, below one member.

  Neighbour successor(const EntityMember& member, std::uint32_t level) const;

  std::uint32_t silence_min_;
  std::uint32_t fanout_;
  PrincipalSet components_;
  std::vector<Neighbour> all_{};
};

template <class Greet, class Suspect>
void Neighbours::beat(Greet&& greet, Suspect&& suspect) {
  for (Neighbour& one : all_) {
    if (!one.told) greet(one);
    one.told = false;
    // It may have spoken just before the first of these heartbeats.
    const std::uint32_t surely = one.silence++;
    if (surely != 0 && surely % patience(one) == 0) suspect(one);
  }
}

}  // namespace parley
