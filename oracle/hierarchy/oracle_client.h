// SPDX-License-Identifier: Apache-2.0
//
// A component's side of core/api/oracle.h: joins, hears of new maps, reports what it sees of
// others, leaves. Its clock are the heartbeats of its owner. One question is under way at a time.
//
// A map that the Oracle confirmed is good for a lease, from the moment of the question. The lease
// has timers of its own, so that a process that stood still knows that it is over.
#pragma once

#include <array>

#include "core/api/effects.h"
#include "core/api/oracle.h"
#include "core/api/state_writer.h"

namespace parley {

struct OracleOptions {
  InstanceId instance{};
  HierarchyShape shape{};
  PrincipalId self{};
  Duration lease = 3s;
  Duration heartbeat = 200ms;
  PortId port = port_configuration;
  std::uint64_t requests_from = 0;
  /// Of the lease, and of the question that may extend it. Its owner has them fire here.
  std::array<TimerId, 2> timers{TimerId{3}, TimerId{4}};
};

class OracleClient {
 public:
  explicit OracleClient(const OracleOptions& options);

  /// Effect: joins, in a life after all that the Oracle heard of. So nobody has to remember it.
  void begin(Effects& effects);
  /// Effect: says what it is from now on. What is known of its part still holds.
  void enter(const MapChange& own, Effects& effects);
  /// Effect: it has no part, and nobody is told.
  void forget_part() { part_.clear(); }
  /// Effect: goes for good, also if it has not joined yet.
  void leave(Effects& effects);
  void beat(Effects& effects);
  /// Reported until a map shows that it is known, or that it is out of date. Suspicions go with
  /// the next `beat`, all in one question.
  void report(const MapChange& change);
  /// There seems to be a later map.
  void hurry(Effects& effects);

  /// Forgot: the Oracle did, and begins anew; there is no way back to it for who did not.
  enum class News : std::uint8_t { None, Part, Removed, NotAdmitted, Left, Forgot };
  News on_answer(RequestId request, ByteView result, Effects& effects);
  /// Returns whether the lease is over with this.
  bool on_timer(TimerId timer);

  /// Call before `begin`, with the `stored_life` of the component's previous run.
  void recover(std::uint64_t life) { stored_life_ = life; }
  /// The latest life whose [durable] properties are in the component's store. The owner stores it
  /// with them, before the effects of the step. It stays 0 unless the hierarchy stalls.
  std::uint64_t stored_life() const { return stored_life_; }
  void allow_growth();

  bool has_lease() const { return has_lease_; }
  const HierarchyPart& part() const { return part_; }
  std::uint64_t map() const { return map_; }
  Misfit misfit() const { return misfit_; }
  void encode(StateWriter& out) const;

 private:
  void join(std::uint64_t previous_life, Effects& effects);
  void ask(Effects& effects);
  void extend_lease(Effects& effects);
  News take(const OracleAnswer& answer);
  bool is_settled(const MapChange& change) const;

  OracleOptions options_;
  std::uint32_t beats_between_;  ///< Two questions, when nothing happens.
  std::uint64_t life_ = 0;       ///< 0: the Oracle is asked which one was the last.
  std::uint64_t map_ = 0;        ///< The latest that is known.
  std::uint64_t stored_life_ = 0;
  Misfit misfit_ = Misfit::None;
  HierarchyPart part_{};
  std::vector<MapChange> reports_{};
  bool closes_ = false;  ///< The next question asks for a map with what waits.
  bool leaves_ = false;

  std::uint64_t questions_ = 0;
  std::uint32_t beats_ = 0;  ///< Since the latest one.
  bool is_asking_ = false;
  bool hurries_ = false;

  std::uint8_t held_ = 0;  ///< Which timer is that of the lease.
  bool has_lease_ = false;
  bool may_extend_ = false;  ///< The question under way is younger than a lease.
};

}  // namespace parley
