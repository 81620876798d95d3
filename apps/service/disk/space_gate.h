// SPDX-License-Identifier: Apache-2.0
//
// Admits the writes that enter one object through this node, by the disk space that its replicas
// have offered. A write counts against each offer until a later report of that replica includes
// it, so that a burst cannot outrun the reports. A replica without room counts as failed: it stops
// a write only if the object cannot do without it. Nothing here is replicated. Pure.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/service/disk/space_policy.h"
#include "core/base/principal_set.h"

namespace parley {

/// Every refusal for lack of disk space begins with this.
inline constexpr std::string_view no_space_code = "NOSPACE ";
std::string no_space_error(std::string_view node, std::uint64_t bytes);

enum class WriteKind : std::uint8_t { Read, Cleanup, Growth };

/// The members of an object that work, and how many more of them may fail before it stops.
struct SpareMembers {
  PrincipalSet working{};
  std::size_t spare = 0;
};

class SpaceGate {
 public:
  static constexpr Duration report_lifetime = 3s;

  struct Round {
    Duration now{};
    SpaceOffer offer{};          ///< This node's.
    std::uint64_t position = 0;  ///< The entries that this node has applied; 0 if it is unknown.
    PrincipalSet replicas{};     ///< Only their offers count.
    bool may_lie = false;        ///< The backend is Byzantine.
    std::size_t writers = 1;     ///< How many gates draw on the same offers.
    /// Of the object, and of each other object that it needs in order to survive a failure.
    std::vector<SpareMembers> needs{};
  };
  enum class Delay : std::uint8_t {
    Brief,      ///< The write could do without the replica, which may soon have room for it.
    UntilRoom,  ///< The write needs the replica, which may soon have room for it.
    Refusal,
  };
  struct Objection {
    PrincipalId replica;
    Delay delay;
  };

  explicit SpaceGate(PrincipalId self) : self_(self) {}

  void update(const Round& round);
  /// Returns true once each time that the other hosts should get the report.
  bool take_due_report() { return std::exchange(is_report_due_, false); }
  SharedBytes report() const;
  /// Accepts any bytes, and the same report any number of times.
  void receive(PrincipalId peer, ByteView report, Duration now);

  /// Whether a replica has limited its offer.
  bool is_limited() const;
  /// Whether limited offers are changing, so that rounds should be frequent.
  bool is_active() const { return round_.now < active_until_; }
  /// The replicas that have no room for any write that adds data.
  PrincipalSet full_replicas() const;
  /// Whether all such writes are refused, because too few replicas have room.
  bool refuses_growth() const { return !can_spare(full_replicas()); }
  std::optional<Objection> objection(WriteKind kind, std::uint64_t bytes) const;
  /// Admits a write, which is in flight until the result is destroyed. That may outlive the gate.
  std::shared_ptr<void> claim(std::uint64_t bytes);
  void on_refused() { ++refusals_; }
  std::uint64_t refusals() const { return refusals_; }

 private:
  struct Report {
    std::uint64_t stamp = 0;  ///< Differs from that of the previous report.
    std::uint64_t position = 0;
    SpaceOffer offer{};
    static void fields(auto& message, auto&& field) {
      field(message.stamp, as_number);
      field(message.position, as_number);
      SpaceOffer::fields(message.offer, field);
    }
  };
  struct Replica {
    Report report{};
    Duration heard_at{};
    std::uint64_t included = 0;  ///< The part of admitted_ that the report includes.
    // The next report that reaches this position includes the bytes answered by then.
    std::uint64_t mark_position = 0;
    std::uint64_t mark_bytes = 0;
    Duration marked_at{};
  };

  void take(PrincipalId from, const Report& report, Duration now);
  bool limits(PrincipalId node, const Replica& replica) const;
  bool can_spare(const PrincipalSet& replicas) const { return !first_needed(replicas); }
  std::optional<PrincipalId> first_needed(const PrincipalSet& replicas) const;

  PrincipalId self_;
  Round round_;
  std::map<PrincipalId, Replica> replicas_;
  std::uint64_t admitted_ = 0;
  std::shared_ptr<std::uint64_t> answered_ = std::make_shared<std::uint64_t>();
  std::uint64_t refusals_ = 0;
  Duration active_until_{};
  Duration reported_at_{};
  bool is_report_due_ = false;
};

}  // namespace parley
