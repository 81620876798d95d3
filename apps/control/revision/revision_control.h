// SPDX-License-Identifier: Apache-2.0
//
// A node's part in changes of the deployment. It runs the Reconciler over the node's links and its
// file `revision`, and takes an operator's requests.
#pragma once

#include "apps/control/node_environment.h"
#include "apps/control/recover/restorer.h"
#include "apps/control/revision/invariant_check.h"
#include "apps/control/revision/member_gate.h"
#include "apps/control/revision/planner.h"
#include "apps/control/revision/reconciler.h"
#include "apps/control/revision/renewal.h"
#include "apps/control/status/status.h"

namespace parley {
class LostLogs;
}  // namespace parley

namespace parley::revision {

/// The work that reads files and loads plugins. No function calls back before it returns.
class RevisionLoader {
 public:
  using Done = ReconcilerHost::Done;
  using Planning =
      std::function<Result<ChangePlan>(const Revision& current, const DocumentReader& read)>;
  using Planned = std::function<void(const Result<ChangePlan>& plan)>;

  virtual ~RevisionLoader() = default;
  /// Runs `write` where it cannot hold up the node.
  virtual void write_aside(std::function<Status()> write, Done done) = 0;
  /// As ReconcilerHost::adopt.
  virtual void adopt(SharedRevision revision, bool check_only, Done done) = 0;
  /// `planning` gets revision_to_plan_from(current).
  virtual void plan(SharedRevision current, Planning planning, bool will_apply, Planned done) = 0;
  /// The tables of one document, for the code that wrote a program's log. It blocks.
  virtual Result<std::shared_ptr<const Tables>> tables_of(const Document& document) = 0;
  /// Runs digest_of_examples (code/object_code.h) where a crash cannot end the node. It blocks.
  /// Empty if that fails.
  virtual std::string try_examples(const Plugin& plugin, const Config& config) = 0;
  /// 0: unknown.
  virtual std::uint64_t memory_free_bytes() = 0;
  virtual LocalFacts local_facts() { return {}; }
};

using ChangePlanner = std::function<Result<ChangePlan>(
    const Revision& current, const Survey& survey, const DocumentReader& read)>;
ChangePlanner planner_for(const ChangeRequest& change);
ChangePlanner planner_for(const std::string& object, const MemberChange& change);

class RevisionControl final : private ReconcilerHost {
 public:
  /// Precondition: the environment has a loader, and the node has booted with `stored`.
  RevisionControl(NodeEnvironment& environment, const LostLogs& losses,
                  MemberChanger::Progress progress, StepRunner::HasStarted has_started,
                  RegistryState stored);

  /// Returns false unless the frame is an authentic one of the registry.
  bool on_frame(PrincipalId from, ByteView frame);
  /// Takes the identity in the extensions of the peer's hello.
  void on_peer_greeted(PrincipalId peer, ByteView claim);
  const std::string* objection(PrincipalId peer) const { return identity_.objection(peer); }
  PrincipalSet other_cluster_peers() const { return identity_.other_cluster_peers(); }
  std::string conflict() const { return identity_.conflict(); }
  /// Plans a change. If it `applies`, `done` waits until the cluster has decided on it.
  void request(const ChangePlanner& planner, bool applies, const RevisionLoader::Planned& done);
  /// As MemberChanger::Permit.
  void permit_member_change(InstanceId object, const PrincipalSet& members,
                            MemberChanger::Permitted done);
  /// It is up to date.
  const IdentityGuard& identity_guard();
  Reconciler& reconciler() { return reconciler_; }
  /// The node reports it as LocalFacts::followed_file.
  void set_followed_file(std::uint64_t digest) { followed_file_ = digest; }
  /// The nodes that the applied file makes members, and that its change has not added.
  PrincipalSet members_to_add(InstanceId object) const;
  /// Whether the change in progress removes this node from the object's members.
  bool is_leaving(InstanceId object) const;
  void add_to(dashboard::NodeReport& report) const;

 private:
  void send(PrincipalId to, ByteView message) override;
  void store(const RegistryState& state, Done done) override;
  void adopt(SharedRevision revision, bool check_only, Done done) override;
  std::uint64_t memory_free_bytes() override { return loader_.memory_free_bytes(); }
  LocalFacts local_facts() override;
  std::string awaited_after_upgrade(Duration since_adoption) override;
  bool has_started(InstanceId instance) override { return has_started_(instance); }
  PeerTable::Verdict restore(const Revision& revision) override {
    return restorer_.advance(revision);
  }
  PeerTable::Verdict check_invariants(const Revision& revision, Duration waited) override {
    return invariants_.advance(revision, waited);
  }
  IdentityGuard* identity() override;
  void poll();
  void review_lost_vote();
  void plan(const ChangePlanner& planner, bool applies, const RevisionLoader::Planned& done,
            const Survey& survey);
  void on_stored(const Revision& revision) override;

  NodeEnvironment& environment_;
  const LostLogs& losses_;
  StepRunner::HasStarted has_started_;
  RevisionLoader& loader_ = *environment_.revision_loader();
  IdentityGuard identity_{environment_};
  recover::Restorer restorer_{environment_};
  InvariantCheck invariants_{environment_};
  Reconciler reconciler_;
  MemberGate member_gate_{environment_.driver(), reconciler_};
  Renewal renewal_{environment_, *this};
  HistoryIds written_ids_ = read_history_ids(environment_.directory());
  std::unique_ptr<ServiceDriver::Timer> timer_;
  std::vector<std::function<void(const Survey&)>> delayed_plans_;
  std::unique_ptr<ServiceDriver::Timer> delay_;
  std::string logged_;
  std::uint64_t followed_file_ = 0;
  bool has_loss_marker_ = identity_.has_lost_vote();
};

}  // namespace parley::revision
