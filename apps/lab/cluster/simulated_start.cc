// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/simulated_start.h"

#include "apps/control/revision/revision_control.h"
#include "apps/control/start/first_document.h"
#include "apps/control/start/node_start.h"

namespace parley {

Result<std::unique_ptr<Endpoint>> SimulatedStart::attempt() {
  const Result<std::string> waiting = join();
  if (!waiting) return waiting.error();
  if (!waiting->empty()) return std::unique_ptr<Endpoint>{};
  const auto stored = revision_to_start({cluster_.machine(node_).directory()});
  if (!stored) return stored.error();
  if (const auto number = own_number(file_.tables->deployment); number && *stored == nullptr)
    installation_.prefer_kept_document(*file_.tables, *number);
  const Result<DeploymentVersion> version = installation_.open(*stored);
  if (!version) return version.error();
  const Result<PrincipalId> self = own_number(version->tables->deployment);
  if (!self) return self.error();
  if (Status own = installation_.claim(*version->tables, *self, false); !own) return own.error();
  if (Status opened = open_store(*version->tables, *stored); !opened) return opened.error();
  const ClusterTables::Sources& sources = cluster_.tables().sources();
  return std::make_unique<Endpoint>(cluster_.tables(), *version, *self,
                                    sources.read || sources.settings.size() > 1);
}

Result<PrincipalId> SimulatedStart::own_number(const Deployment& deployment) const {
  const std::string& name = cluster_.tables().name_of(node_);
  const auto entry = std::ranges::find(deployment.principals, name, &PrincipalEntry::name);
  if (entry == deployment.principals.end() || entry->removed)
    return Error{ErrorCode::Configuration, "the deployment has no node " + name};
  return PrincipalId{static_cast<std::uint32_t>(entry - deployment.principals.begin())};
}

Result<std::string> SimulatedStart::join() {
  SimulatedMachine& machine = cluster_.machine(node_);
  if (!join_) {
    if (machine.lacks_file) return Error{ErrorCode::Io, "the deployment file cannot be read"};
    const Result<DeploymentVersion> file = installation_.open(nullptr);
    if (!file) return file.error();
    file_ = *file;
    const Result<PrincipalId> self = own_number(file_.tables->deployment);
    if (!self) return std::string{};  // A node that is being removed is no longer in the file.
    JoinEnvironment& environment = *this;
    join_.emplace(environment, file_.tables->deployment, *self, PrincipalSet{*self},
                  machine.directory(),
                  JoinRule{founding_forbidden_because(
                               cluster_.with_founding_rule(node_, file_.tables->deployment)),
                           machine.earlier_nodes});
  }
  Result<std::string> waiting = join_->attempt();
  // The store is not among the files, but goes wherever its directory is moved.
  if (Disk& disk = cluster_.world().disk(node_);
      disk.synced() > 0 && (machine.directory() / "cluster.toml").is_missing())
    disk = disk.with_store_as_of(0, DataLoss::None);
  return waiting;
}

Status SimulatedStart::open_store(const Tables& tables, const revision::SharedRevision& revision) {
  const Status begun = begin_approved_rebuilds(
      cluster_.machine(node_).directory(), tables.deployment, [&](const ObjectEntry&) {
        cluster_.notify(&ClusterObserver::on_rebuilding, node_);
        Disk& disk = cluster_.world().disk(node_);
        disk = disk.with_store_as_of(0, DataLoss::Unbounded);
        return Status{};
      });
  return begun ? installation_.on_running(tables, revision) : begun;
}

std::optional<PrincipalId> SimulatedStart::answering_node(const Deployment& file,
                                                          PrincipalId peer) const {
  const World& world = cluster_.world();
  for (const PrincipalId node : cluster_.running()) {
    if (cluster_.tables().name_of(node) == file.principals[peer.value].name &&
        cluster_.are_connected(node_, node) && world.paused_until(node) <= world.now())
      return node;
  }
  return std::nullopt;
}

std::map<PrincipalId, ClusterHint> SimulatedStart::probe(const PrincipalSet& peers,
                                                         Duration /*patience*/) {
  std::map<PrincipalId, ClusterHint> hints;
  SimulatedMachine& machine = cluster_.machine(node_);
  if (machine.asks_only_known_peers && (machine.directory() / "revision").is_file()) return hints;
  for (const PrincipalId peer : peers.members()) {
    if (const auto node = answering_node(file_.tables->deployment, peer))
      hints[peer] = cluster_.endpoint(*node).greeter().hint();
  }
  return hints;
}

Result<revision::SharedRevision> SimulatedStart::fetch(const ClusterHint& hint, PrincipalId self) {
  const Result<DeploymentVersion> hinted =
      cluster_.tables().of_file(installation_.at_start(), hint);
  if (!hinted) return hinted.error();
  Endpoint own{cluster_.tables(), *hinted, self, false};
  RevisionFetch fetching{own.tables().deployment, self};
  for (const PrincipalId peer : fetching.peers().members()) {
    const std::optional<PrincipalId> node = answering_node(own.tables().deployment, peer);
    if (!node || !exchange_hellos(own, cluster_.endpoint(*node), *node)) continue;
    if (const revision::SharedRevision& theirs =
            cluster_.control(*node).revisions()->reconciler().revision()) {
      fetching.on_message(
          peer, revision::encode_registry_message({.kind = revision::RegistryMessage::Kind::Decided,
                                                   .version = theirs->version,
                                                   .payload = encode_revision(*theirs)}));
    } else if (const auto answer = answer_first_document(fetching.question(),
                                                         cluster_.machine(*node).directory())) {
      fetching.on_message(peer, *answer);
    }
    if (fetching.result() != nullptr) break;
  }
  return fetching.result();
}

}  // namespace parley
