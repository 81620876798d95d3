// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/cluster_join.h"

#include "apps/assembly/numbering.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/node_start.h"
#include "apps/service/coverage_mark.h"

namespace parley {

ClusterJoin::ClusterJoin(JoinEnvironment& environment, const Deployment& file, PrincipalId self,
                         const PrincipalSet& local, FilePath directory, const JoinRule& rule)
    : environment_(environment),
      file_(file),
      self_(self),
      name_(file.principals[self.value].name),
      directory_(std::move(directory)) {
  constexpr std::size_t probed_peers_max = 16;
  PARLEY_ASSERT(local.contains(self));
  // A cluster that is restored after all earlier nodes have left has no other founders.
  for (std::uint32_t i = 0; i < file.principals.size(); ++i) {
    if (std::ranges::count(rule.earlier_nodes, file.principals[i].name) == 0) continue;
    why_no_founder_ =
        "its keys were added to those of an existing deployment. Check that it can reach " +
        file.principals[i].name + ". If no node has any data, start it once with --force-founding";
    if (!local.contains(PrincipalId{i})) continue;
    why_no_founder_.clear();
    break;
  }
  if (rule.forbids_founding) {
    why_no_founder_ =
        "[deployment] allow_founding = false forbids a new cluster. If the cluster is new, start "
        "its nodes once without that key";
  }
  // The nodes of a process start together, and the peers may be waiting for one that has data.
  (local - PrincipalSet{self}).for_each([&](PrincipalId node) {
    if ((directory_.parent_path() / file.principals[node.value].name / "cluster.toml").is_file())
      why_no_founder_.clear();
  });
  (revision::present_nodes(file) - local).for_each([&](PrincipalId peer) {
    if (peers_.size() < probed_peers_max) peers_.insert(peer);
  });
}

Result<std::string> ClusterJoin::attempt() {
  if (peers_.empty()) return std::string{};
  const Result<revision::SharedRevision> found = latest_revision({directory_});
  if (!found) return found.error();
  const revision::SharedRevision& stored = *found;
  const std::optional<PrincipalId> number = stored ? stored->node(name_) : std::nullopt;
  const bool has_data = (directory_ / "cluster.toml").is_file();
  const bool must_wait = has_met_cluster_ || (stored != nullptr && !number);
  const std::optional<ClusterHint> hint =
      ask(has_data && !must_wait ? 300ms : 2s, has_data && (stored == nullptr || number));
  if (!why_no_founder_.empty() && !hint && !has_data && stored == nullptr && has_durable_object()) {
    return wait(
        CoverageMark::JoinWaitsForPeers,
        "this node has no data, and is waiting for peers that have, because " + why_no_founder_);
  }
  const std::optional<PrincipalId> listed = hint ? number_in(*hint) : std::nullopt;
  // After it has booted, the node can learn only from the peers that its revision names.
  const bool is_same_node = number && listed == number;
  const bool keeps_revision = hint && number &&
                              (hint->revision < stored->number ||
                               (is_same_node && hint->principals.size() <= stored->nodes.size()));
  const bool needs_none = hint && hint->revision == 0 && stored == nullptr &&
                          (has_data || listed || only_adds_nodes(*hint));
  if ((!hint && !must_wait) || keeps_revision || needs_none) return std::string{};
  has_met_cluster_ = true;
  if (!hint || !listed || hint->revision == 0) {
    return wait(CoverageMark::JoinWaitsForApply,
                "the cluster does not list this node; waiting for `parley apply` to add it");
  }
  const Result<revision::SharedRevision> fetched = environment_.fetch(*hint, *listed);
  const bool is_later = fetched && *fetched != nullptr &&
                        (stored == nullptr || (*fetched)->version > stored->version);
  if (!is_later && is_same_node) return std::string{};
  if (!fetched) return fetched.error();
  if (is_later && (stored == nullptr || number) && is_other_clusters(**fetched, stored.get())) {
    environment_.mark(CoverageMark::OtherClustersRevisionIgnored);
    environment_.log(LogLevel::Warning,
                     "a peer has a revision that this node's data does not show to be its "
                     "cluster's, so the node starts without it");
    return std::string{};
  }
  if (!is_later) {
    return wait(CoverageMark::JoinWaitsForRevision,
                "no peer has sent the cluster's revision; check the keys, and the peers' logs");
  }
  if (Status kept = store(**fetched, was_removed(**fetched, stored.get())); !kept)
    return kept.error();
  return std::string{};
}

/// The latest hint that a trusted peer gives, or enough others. A member prefers one that lists it,
/// because any other may come from a wrong directory.
std::optional<ClusterHint> ClusterJoin::ask(Duration patience, bool is_member) const {
  const auto hints = environment_.probe(peers_, patience);
  const revision::Electorate electorate = revision::electorate_of(file_, {});
  const auto rank = [&](const ClusterHint& hint) {
    return std::tuple{is_member && number_in(hint), hint.revision, hint.principals.size()};
  };
  std::optional<ClusterHint> latest;
  for (const auto& each : hints) {
    const auto equal = static_cast<std::size_t>(std::ranges::count_if(
        hints, [&](const auto& other) { return other.second == each.second; }));
    if (!electorate.trusted.contains(each.first) && equal <= electorate.faulty_max) continue;
    if (!latest || rank(each.second) > rank(*latest)) latest = each.second;
  }
  return latest;
}

std::optional<PrincipalId> ClusterJoin::number_in(const ClusterHint& hint) const {
  const auto found = std::ranges::find(hint.principals, name_);
  if (found == hint.principals.end()) return std::nullopt;
  return PrincipalId{static_cast<std::uint32_t>(found - hint.principals.begin())};
}

bool ClusterJoin::has_durable_object() const {
  const std::shared_ptr<const Tables> tables = environment_.own_tables();
  return tables != nullptr && std::ranges::any_of(file_.objects, [&](const ObjectEntry& object) {
           const StoreFactory* const store = tables->catalogue->store(object.store.name);
           return store != nullptr && store->durable();
         });
}

/// Such a file needs only a reload of the other nodes.
bool ClusterJoin::only_adds_nodes(const ClusterHint& hint) const {
  const std::vector<std::string> names = numbering_of(file_).principals;
  const std::shared_ptr<const Tables> tables = environment_.own_tables();
  return tables != nullptr && instances_digest(*tables) == hint.instances_digest &&
         std::ranges::mismatch(hint.principals, names).in1 == hint.principals.end();
}

/// In doubt, a revision that deletes a log is left to IdentityGuard, if the node can boot without
/// it.
bool ClusterJoin::is_other_clusters(const revision::Revision& fetched,
                                    const revision::Revision* stored) const {
  const revision::HistoryIds own =
      revision::identity_of(stored, revision::read_history_ids(directory_)).known;
  const revision::Kinship kinship =
      revision::compare_ids(own, fetched.histories.value_or(revision::HistoryIds{}));
  if (kinship != revision::Kinship::Unknown) return kinship == revision::Kinship::Other;
  if (was_removed(fetched, stored)) return false;  // Its directory is only set aside.
  const std::optional<ClusterRecord> record = read_intact_record(directory_);
  const auto is_deleted = [&](const auto& log) {
    return std::ranges::count(fetched.deleted, InstanceId{log.second.instance}) > 0;
  };
  if (record && std::ranges::none_of(record->objects, is_deleted)) return false;
  if (!own.empty()) return true;
  if (stored != nullptr) return !stored->histories;
  const std::shared_ptr<const Tables> tables = environment_.own_tables();
  return record && tables != nullptr &&
         check_directory(directory_, cluster_record(*tables, self_, record->fingerprints));
}

/// Whether the directory is that of an earlier node of this name, which may have missed its
/// removal.
bool ClusterJoin::was_removed(const revision::Revision& fetched,
                              const revision::Revision* stored) const {
  if (stored != nullptr) return stored->node(name_) != fetched.node(name_);
  const std::optional<ClusterRecord> record = read_intact_record(directory_);
  return record && std::ranges::count(fetched.nodes, name_, &revision::NodeRecord::name) > 1 &&
         std::ranges::count(record->principals, ' ') <
             fetched.node(name_).value_or(PrincipalId{}).value;
}

/// A node that was removed and added again is a new principal, with none of its earlier data.
Status ClusterJoin::store(const revision::Revision& fetched, bool sets_aside) const {
  PARLEY_ASSERT(fetched.node(name_).has_value());
  if (sets_aside) {
    const std::string aside = directory_.string() + ".removed." + std::to_string(fetched.number);
    if (const Status moved = directory_.system().rename(directory_.string(), aside); !moved) {
      return Error{ErrorCode::Io,
                   directory_.string() +
                       " is from before the node's removal, and cannot be moved away: " +
                       moved.error().message};
    }
    environment_.mark(CoverageMark::RemovedDirectorySetAside);
    environment_.log(LogLevel::Warning,
                     "moved the data from before the node's removal to " + aside);
  }
  environment_.mark(CoverageMark::RevisionFetched);
  environment_.log(LogLevel::Info,
                   "fetched revision " + std::to_string(fetched.number) + " from its peers");
  return revision::write_revision_file(directory_, {revision::encode_revision(fetched)});
}

std::string ClusterJoin::wait(CoverageMark mark, const std::string& reason) {
  environment_.mark(mark);
  if (std::exchange(reason_, reason) != reason) environment_.log(LogLevel::Warning, reason);
  return reason;
}

void RevisionFetch::on_message(PrincipalId from, ByteView bytes) {
  const auto message = revision::decode_registry_message(bytes);
  if (message && message->kind == revision::RegistryMessage::Kind::Decided)
    registry_.on_message(from, *message, revision::electorate_of(hinted_, {}));
}

revision::SharedRevision RevisionFetch::result() const {
  const revision::SharedRevision& found = registry_.decided();
  const bool fits = found != nullptr && found->number >= hinted_.revision &&
                    found->node(hinted_.principals[self_.value].name) == self_;
  return fits ? found : nullptr;
}

}  // namespace parley
