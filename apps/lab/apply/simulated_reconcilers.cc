// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/simulated_reconcilers.h"

#include "apps/assembly/reload_rules.h"
#include "core/api/replica_status.h"

namespace parley::changes {
namespace {

constexpr Duration revision_sync_max = 5ms;
constexpr Duration adoption_time_max = 50ms;

bool are_connected(World& world, PrincipalId one, PrincipalId other) {
  return !world.network().blocked(one, other) && !world.network().blocked(other, one);
}

/// In place of the host's pings, a node sees every peer that it can reach in both directions.
MemberChanger::Progress progress_seen_from(World& world, PrincipalId node) {
  return [&world, node](InstanceId object, PrincipalId peer,
                        Duration) -> std::optional<std::uint64_t> {
    const Node* const kernel = world.kernel(peer);
    if (kernel == nullptr || kernel->machine(object) == nullptr ||
        !are_connected(world, node, peer) ||
        kernel->participation(object) != Participation::Voting) {
      return std::nullopt;
    }
    const auto* reporter =
        dynamic_cast<const ReplicaReporter*>(backend_in(world.machine(peer, object)));
    return reporter == nullptr ? 0 : reporter->replica_status().committed;
  };
}

}  // namespace

class SimulatedReconcilers::Host final : public revision::ReconcilerHost {
 public:
  Host(SimulatedReconcilers& all, PrincipalId node, DeploymentVersion booted,
       const revision::RegistryState& stored)
      : all_(all),
        node_(node),
        version_(std::move(booted)),
        reconciler_(all.hosts_.service(node), *this, progress_seen_from(all.world_, node), stored) {
  }

  revision::Reconciler& reconciler() { return reconciler_; }
  const DeploymentVersion& version() const { return version_; }

  void send(PrincipalId to, ByteView message) override {
    all_.hosts_.send(node_, to, [all = &all_, from = node_, to, bytes = SharedBytes{message}] {
      all->deliver(from, to, bytes);
    });
  }

  void store(const revision::RegistryState& state, Done done) override {
    within(revision_sync_max, [this, state, done] {
      all_.store(node_, state);
      within(revision_sync_max, [done] { done({}); });
    });
  }

  void adopt(revision::SharedRevision revision, bool check_only, Done done) override {
    within(adoption_time_max, [this, revision, check_only, done] {
      const Result<DeploymentVersion> next = all_.tables_.of(*revision);
      if (!next) return done(next.error());
      const Status fits = check_adoption(*version_.tables, *next->tables, node_);
      if (!fits || check_only) return done(fits);
      Reload reload = next->reload_of(node_);
      reload.recovered = all_.world_.disk(node_).recover();
      if (!all_.world_.reload(node_, reload)) return adopt(revision, false, done);
      version_ = *next;
      all_.hosts_.on_adopted(node_, next->tables);
      all_.observer_.on_adopted(node_);
      done({});
    });
  }

 private:
  void within(Duration most, SimulatedHosts::Task task) {
    all_.hosts_.schedule_on(node_, Duration{all_.prng_.between(1, most.count())}, std::move(task));
  }

  SimulatedReconcilers& all_;
  PrincipalId node_;
  DeploymentVersion version_;
  revision::Reconciler reconciler_;
};

SimulatedReconcilers::SimulatedReconcilers(World& world, SimulatedHosts& hosts,
                                           RevisionTables& tables, RevisionObserver& observer,
                                           std::uint64_t seed)
    : world_(world),
      hosts_(hosts),
      tables_(tables),
      observer_(observer),
      prng_(seed ^ 0x72657669),
      latest_(tables.setting().first) {}

SimulatedReconcilers::~SimulatedReconcilers() = default;

revision::RegistryState SimulatedReconcilers::stored_state(PrincipalId node) const {
  const auto file = files_.find(node);
  return file == files_.end() ? revision::RegistryState{} : file->second.rbegin()->second;
}

revision::RegistryState SimulatedReconcilers::state_at_start(PrincipalId node) const {
  revision::RegistryState stored = stored_state(node);
  if (!stored.decided.empty()) return stored;
  revision::SharedRevision newest;
  for (const auto& [peer, host] : nodes_) {
    const revision::SharedRevision& theirs = host->reconciler().revision();
    if (theirs != nullptr && are_connected(world_, node, peer) &&
        (newest == nullptr || theirs->version > newest->version))
      newest = theirs;
  }
  if (newest == nullptr) return stored;
  return {.decided = encode_revision(*newest)};
}

std::optional<DeploymentVersion> SimulatedReconcilers::version_at_start(PrincipalId node) const {
  const revision::Revision stored =
      revision::decode_revision(state_at_start(node).decided).value_or(tables_.setting().first);
  if (!stored.present().contains(node)) return std::nullopt;
  const Result<DeploymentVersion> found = tables_.of(stored);
  return found ? std::optional{*found} : std::nullopt;
}

void SimulatedReconcilers::on_booted(PrincipalId node) {
  const DeploymentVersion booted = *version_at_start(node);
  const revision::RegistryState state = state_at_start(node);
  if (!state.decided.empty()) store(node, state);
  hosts_.on_booted(node, booted.tables.get());
  nodes_.emplace(node, std::make_unique<Host>(*this, node, booted, state));
}

void SimulatedReconcilers::on_crashed(PrincipalId node) {
  nodes_.erase(node);
  hosts_.on_crashed(node);
}

void SimulatedReconcilers::roll_back(PrincipalId node) {
  auto& file = files_[node];
  file.erase(file.lower_bound(world_.disk(node).synced()), file.end());
  if (file.empty()) files_.erase(node);
}

void SimulatedReconcilers::store(PrincipalId node, const revision::RegistryState& state) {
  const bool is_new = stored_state(node).decided != state.decided;
  roll_back(node);  // A store that was set aside counts its batches from 0 again.
  files_[node][world_.disk(node).synced()] = state;
  const auto decided = is_new ? revision::decode_revision(state.decided) : std::nullopt;
  if (!decided) return;
  if (decided->version > latest_.version) latest_ = *decided;
  observer_.on_stored(node, *decided);
}

void SimulatedReconcilers::deliver(PrincipalId from, PrincipalId to, const SharedBytes& message) {
  // A node has no link to a peer that its deployment does not list.
  if (!nodes_.contains(to) ||
      !revision::present_nodes(version(to).tables->deployment).contains(from))
    return;
  hosts_.schedule_on(to, {},
                     [this, from, to, message] { reconciler(to).on_message(from, message); });
}

void SimulatedReconcilers::request(PrincipalId node, const Planner& plan, const Requested& done) {
  reconciler(node).survey([this, node, plan, done](const revision::Survey& survey) {
    const revision::SharedRevision current = reconciler(node).revision();
    const Result<revision::ChangePlan> planned =
        plan(current == nullptr ? tables_.setting().first : *current, survey);
    if (!planned) return done(planned.error());
    if (!planned->is_new) return done(planned->next.number);
    reconciler(node).submit(planned->next,
                            [done, number = planned->next.number](const Status& status) {
                              if (!status) return done(status.error());
                              done(number);
                            });
  });
}

SimulatedReconcilers::Planner SimulatedReconcilers::planner_for(
    const revision::ChangeRequest& change) const {
  return [this, change](const revision::Revision& current, const revision::Survey& survey) {
    return plan_change(current, change, survey, tables_.setting().read);
  };
}

SimulatedReconcilers::Planner SimulatedReconcilers::planner_for(const std::string& object,
                                                                const MemberChange& change) const {
  return [this, object, change](const revision::Revision& current, const revision::Survey& survey) {
    return plan_member_change(current, object, change, survey, tables_.setting().read);
  };
}

std::vector<PrincipalId> SimulatedReconcilers::running() const {
  std::vector<PrincipalId> all;
  all.reserve(nodes_.size());
  for (const auto& [node, host] : nodes_) all.push_back(node);
  return all;
}

revision::Reconciler& SimulatedReconcilers::reconciler(PrincipalId node) const {
  return nodes_.at(node)->reconciler();
}

const DeploymentVersion& SimulatedReconcilers::version(PrincipalId node) const {
  return nodes_.at(node)->version();
}

}  // namespace parley::changes
