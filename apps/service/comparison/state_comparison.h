// SPDX-License-Identifier: Apache-2.0
//
// One node's part in comparing the replicas of an object (docs/operating/comparison.md). The leader
// logs a mark, every replica digests its state at that mark, and the hosts exchange the digests
// outside the log. Each host draws its own conclusion. Pure: its driver supplies every input.
#pragma once

#include <functional>
#include <map>

#include "apps/service/background_work.h"
#include "apps/service/comparison/comparison_result.h"
#include "apps/service/comparison/comparison_schedule.h"
#include "apps/service/replica_supervisor.h"
#include "core/kernel/tables.h"

namespace parley {

class ObjectEngine;

class StateComparison {
 public:
  /// nullopt: no mark could be logged.
  using Verified = std::function<void(const std::optional<ComparisonResult>& result)>;
  /// Null: no majority of the members has confirmed this node's state.
  using Confirmed = std::function<void(std::shared_ptr<const Object> state)>;

  /// The references outlive it. Precondition: the node has booted, and the engine has marks.
  StateComparison(const ReplicaSupervisor::Parts& parts, InstanceId object);

  /// Call it a few times per second, after `receive` for each peer's latest report.
  void poll();
  void receive(PrincipalId peer, ByteView report);
  /// Empty if the node has no replica.
  const Bytes& report() const { return report_; }
  /// The peers that should be sent the report now, because it has changed or may have been lost.
  PrincipalSet take_recipients();
  /// A caller has used a branch on this node, or has ended it.
  void on_branch(bool is_open) { schedule_.on_branch(driver_.now(), is_open); }
  /// Frees the copy of the state, and answers the callers of `verify`.
  void stop();

  /// Whether the node may log marks, and hears of the digests.
  bool can_verify() const { return initiators().contains(self_); }
  /// Compares the replicas at a mark that is logged after this call. Precondition: can_verify.
  void verify(Verified done);
  /// Likewise, and passes on this node's state at that mark.
  void copy_confirmed(Confirmed done);
  /// Whether a majority has had this node's state at a mark that the node applied after `time`.
  bool is_confirmed_since(Duration time) const {
    return result_at_ > time && result_.confirmed.contains(self_);
  }
  bool is_verifying() const { return !verifications_.empty(); }

  bool takes_part() const { return participants().contains(self_); }
  /// Of the latest comparison that has ended.
  const ComparisonResult& result() const { return result_; }
  Duration result_age() const { return driver_.now() - result_at_; }
  /// In digesting, since the node started.
  Duration time_spent() const { return time_spent_; }

 private:
  struct Report {
    std::uint64_t mark = 0;  ///< The latest that the replica has applied; 0: none.
    std::uint64_t position = 0;
    bool has_digest = false;
    StateDigest digest{};
    std::uint64_t cost_ms = 0;
    bool has_writes = false;
    bool is_unchecked = false;

    static void fields(auto& message, auto&& field) {
      field(message.mark, as_number);
      field(message.position, as_number);
      field(message.has_digest, as_flag);
      field(message.digest, MessageForm<StateDigest>{});
      field(message.cost_ms, NumberForm{.most = UINT32_MAX});
      field(message.has_writes, as_flag);
      field(message.is_unchecked, as_flag);
    }
  };
  struct Round {
    std::uint64_t mark = 0;
    std::uint64_t position = 0;
    Duration began{};
    std::map<PrincipalId, StateDigest> digests{};
    bool is_running = false;
  };
  struct Verification {
    Verified done;
    /// If it is given, it receives the state at `mark`.
    std::shared_ptr<std::shared_ptr<const Object>> copy{};
    std::uint64_t mark = 0;
    int attempts = 0;
  };

  void follow_own_replica();
  void follow_replicas();
  void digest_part();
  void collect_digests();
  bool is_of_round(PrincipalId node, const Report& report);
  void conclude(ComparisonResult result);
  void update_report();
  bool serve_verifications();
  ComparisonSchedule::Situation situation() const;
  void log_mark();

  const ObjectEngine& engine() const;
  const ObjectEntry& entry() const { return *tables_.deployment.object(object_); }
  PrincipalSet replicas() const;
  PrincipalSet initiators() const;
  PrincipalSet participants() const { return replicas() | entry().clients; }

  ServiceDriver& driver_;
  const Tables& tables_;
  PrincipalId self_;
  InstanceId object_;
  std::optional<Duration> interval_;
  StateMarks& marks_;
  std::uint64_t code_;
  ComparisonSchedule schedule_;
  std::vector<Verification> verifications_;
  Duration next_mark_at_{};

  Round round_;
  std::optional<StateDigester> digester_;
  BackgroundJob job_;
  Duration round_cost_{};
  Duration time_spent_{};

  std::map<PrincipalId, Report> reports_;           ///< This node's own is included.
  std::optional<std::uint64_t> position_at_start_;  ///< In the first report of a peer.
  /// The first mark that a peer has counted at another position, since they last agreed.
  std::map<PrincipalId, std::uint64_t> miscounted_;
  Bytes report_;
  Duration resend_at_{};
  Duration resend_after_{};

  ComparisonResult result_;
  Duration result_at_{};
  PrincipalSet known_different_;  ///< Some of these differ, until a comparison shows otherwise.
};

}  // namespace parley
