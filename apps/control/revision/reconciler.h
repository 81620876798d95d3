// SPDX-License-Identifier: Apache-2.0
//
// Brings one node to the cluster's latest revision: it stores and adopts each version, performs its
// step, and reports to the voters, of which the first live one proposes the next version. Client
// calls never wait for it. It is idle, and stores nothing, until a change is first requested.
//
// To apply a file, call `survey`, then plan_change, then `submit`, and poll `progress`.
#pragma once

#include "apps/control/revision/abstention.h"
#include "apps/control/revision/identity_guard.h"
#include "apps/control/revision/registry.h"
#include "apps/control/revision/stall_watch.h"
#include "apps/control/revision/step_runner.h"

namespace parley::revision {

/// No function calls back before it returns.
class ReconcilerHost {
 public:
  using Done = std::function<void(const Status& status)>;

  virtual ~ReconcilerHost() = default;
  virtual void send(PrincipalId to, ByteView message) = 0;
  /// Replaces the stored state atomically and durably.
  virtual void store(const RegistryState& state, Done done) = 0;
  /// Makes the node run `compose(*revision)`, or only checks that it could.
  virtual void adopt(SharedRevision revision, bool check_only, Done done) = 0;
  virtual std::uint64_t memory_free_bytes() { return 0; }
  virtual LocalFacts local_facts() { return {}; }
  /// As StepRunner::UpgradeCheck.
  virtual std::string awaited_after_upgrade(Duration /*since_adoption*/) { return {}; }
  /// As StepRunner::HasStarted.
  virtual bool has_started(InstanceId /*instance*/) { return true; }
  /// As StepRunner::Restore.
  virtual PeerTable::Verdict restore(const Revision& /*revision*/) { return {}; }
  /// As InvariantCheck::advance.
  virtual PeerTable::Verdict check_invariants(const Revision& revision, Duration waited) = 0;
  /// It is up to date. Null if the node does not guard its revision.
  virtual IdentityGuard* identity() = 0;
  /// Called when a new version has been stored.
  virtual void on_stored(const Revision& /*revision*/) {}
};

struct ReconcilerOptions {
  Duration tick = 100ms;      ///< An idle cluster reports at every tenth.
  Duration silence_max = 3s;  ///< A node that is silent for longer is not waited for.
  Duration request_time_max = 20s;
  Duration retire_after = 10s;  ///< How long a source may take to answer its last calls.
};

struct ChangeProgress {
  SharedRevision revision = revision_zero();
  bool is_settled = true;  ///< No step remains, and the live nodes run the revision.
  std::string detail{};    ///< What the change is doing or waiting for.
  std::string problem{};   ///< Why this node does not run the cluster's revision.
};

/// It must live as long as the service's driver runs tasks.
class Reconciler {
 public:
  using Done = ReconcilerHost::Done;

  /// Precondition: the node has booted with the revision in `stored`.
  Reconciler(ObjectService& service, ReconcilerHost& host, MemberChanger::Progress progress,
             RegistryState stored, const ReconcilerOptions& options = {});

  void on_message(PrincipalId from, ByteView bytes);
  /// Asks all nodes for their reports.
  void survey(std::function<void(const Survey& survey)> done);
  /// Has every node that is not excused check the revision, and then proposes it. It fails if
  /// another version is decided first.
  void submit(const Revision& next, Done done);
  /// Abandons the remaining steps. If the registry has authorized a handover's release, that
  /// handover finishes first, unless its source still takes the cancellation.
  void cancel(const Done& done);
  /// Collects the reports of all nodes for a while. Without it, `progress` settles only at a voter.
  void watch();
  ChangeProgress progress() const;
  const Abstention& abstention() const { return abstention_; }
  /// Whether the node runs a revision that is as late as any from before its start.
  bool runs_latest() const {
    return abstention_.has_recovered() && adopted_version_ == registry_.version();
  }
  /// From the latest reports, without asking. They are current only during a `watch`.
  Survey last_survey() const { return peers_.survey(heard()); }
  const PeerTable& peers() const { return peers_; }
  /// Never null. The document of revision 0 is empty, because only the host has read it.
  const SharedRevision& revision() const { return stored_; }
  /// Whether the change in progress has added the instance, and still waits for nodes to start it.
  bool is_starting(InstanceId instance) const;

 private:
  struct Submission {
    Bytes value;
    std::uint64_t nonce;
    PrincipalSet unchecked;
    Duration deadline;
    Done done;
    bool has_new_code;  ///< The nodes then check it one at a time.
    bool has_review;
  };
  struct PendingSurvey {
    Duration since;
    std::function<void(const Survey& survey)> done;
  };
  struct LocalCheck {
    std::uint64_t nonce = 0;
    std::optional<std::string> objection{};  ///< Nullopt while the check runs.
  };

  Duration now() const;
  const Deployment& deployment() const;
  PrincipalSet live() const;
  Electorate electorate() const;
  std::string names_of(const PrincipalSet& nodes) const;
  void send(PrincipalId to, const RegistryMessage& message);
  void wake();
  void on_tick();
  void flush();
  void on_stored(const SharedRevision& revision);
  void adopt();
  void review_abstention();
  std::map<InstanceId, ObjectFacts> own_objects() const;
  PeerReport own_report();
  void send_report(PrincipalId to, RegistryMessage::Kind kind, PeerReport report);
  bool is_of_other_cluster(PrincipalId from, const RegistryMessage& message);
  void send_reports();
  void on_report(PrincipalId from, const RegistryMessage& message);
  void on_check(PrincipalId from, const RegistryMessage& message);
  void on_checked(PrincipalId from, const RegistryMessage& message);
  void answer_surveys();
  bool is_stuck() const;
  void begin_submission(const Revision& next, const PrincipalSet& checkers, Done done);
  void continue_submission();
  void end_submission(const Status& status);
  bool may_begin_ballot() const;
  void propose(Bytes value);
  void coordinate();
  std::optional<Revision> next_version() const;
  std::optional<Revision> next_step_or_voters() const;
  PrincipalSet voters_for(const Revision& revision) const;
  PrincipalSet heard() const { return peers_.heard_since(now() - options_.silence_max); }

  ObjectService& service_;
  ReconcilerHost& host_;
  ReconcilerOptions options_;
  PrincipalId self_;
  Registry registry_;
  PeerTable peers_;
  Abstention abstention_;
  StepRunner runner_;
  StallWatch stalls_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
  Duration started_at_;
  SharedRevision stored_;
  std::uint64_t stored_digest_ = 0;
  std::uint64_t adopted_version_ = 0;
  bool is_storing_ = false;
  bool is_adopting_ = false;
  bool is_ticking_ = false;
  std::string store_failure_;
  std::string adopt_failure_;
  Duration adopt_at_{};
  Duration report_at_{};
  Duration propose_at_{};
  Duration watched_until_{};
  std::optional<Duration> due_since_;  ///< Since when this node has had something to propose.
  std::map<PrincipalId, Duration> informed_at_;
  std::optional<Submission> submission_;
  std::vector<PendingSurvey> surveys_;
  std::map<PrincipalId, LocalCheck> checks_;  ///< By proposer.
};

}  // namespace parley::revision
