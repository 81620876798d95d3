// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/cluster_join.h"

#include "apps/assembly/numbering.h"
#include "apps/control/recover/generation.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
#include "apps/control/start/founding_order.h"
#include "apps/control/start/node_start.h"
#include "apps/service/coverage_mark.h"

namespace parley {
namespace {

constexpr const char* not_listed_reason =
    "the cluster does not list this node; waiting for `parley apply` to add it";

/// See IdentityGuard::claim.
bool claims_earlier_call_limit(const std::pair<const PrincipalId, ClusterHint>& answer) {
  Reader in{answer.second.identity};
  revision::ClusterIdentity identity;
  revision::read_field(in, identity);
  in.varint();  // The number of the generation,
  in.varint();  // and its id.
  return in.flag() && in.ok();
}

bool are_of_different_clusters(const ClusterHint& left, const ClusterHint& right) {
  const auto ours = identity_in(left);
  const auto theirs = identity_in(right);
  return ours && theirs &&
         revision::compare_ids(ours->known, theirs->known) == revision::Kinship::Other;
}

}  // namespace

std::optional<revision::ClusterIdentity> identity_in(const ClusterHint& hint) {
  Reader in{hint.identity};  // Later releases may append to it.
  revision::ClusterIdentity identity;
  revision::read_field(in, identity);
  return in.ok() ? std::optional{identity} : std::nullopt;
}

bool may_have_data(const ClusterHint& hint) {
  const auto identity = identity_in(hint);
  return hint.revision > 0 || !identity || !identity->known.empty() || identity->store != 0;
}

ClusterJoin::ClusterJoin(JoinEnvironment& environment, const Deployment& file, PrincipalId self,
                         const PrincipalSet& local, FilePath directory, const JoinRule& rule)
    : environment_(environment),
      file_(file),
      self_(self),
      name_(file.principals[self.value].name),
      directory_(std::move(directory)) {
  constexpr std::size_t probed_peers_max = 16;
  PARLEY_ASSERT(local.contains(self));
  (revision::present_nodes(file) - local).for_each([&](PrincipalId peer) {
    if (peers_.size() < probed_peers_max) peers_.insert(peer);
  });
  for (const PrincipalId node : local.members()) {
    local_directories_.push_back(
        node == self ? directory_ : directory_.parent_path() / file.principals[node.value].name);
  }
  // The nodes of a process start together, and the peers may be waiting for one that has data.
  for (const PrincipalId node : (local - PrincipalSet{self}).members()) {
    if (is_claimed(directory_.parent_path() / file.principals[node.value].name)) return;
  }
  why_no_founder_ = rule.founding_forbidden_because;
  PrincipalSet earlier;
  for (std::uint32_t i = 0; i < file.principals.size(); ++i) {
    if (std::ranges::contains(rule.earlier_nodes, file.principals[i].name))
      earlier.insert(PrincipalId{i});
  }
  if (why_no_founder_.empty()) earlier_ = earlier;
  // A cluster that is restored after all earlier nodes have left has no other founders.
  if (earlier.empty() || !(earlier & local).empty()) return;
  // The earlier nodes have no key for this one before the apply, so their silence is expected.
  const std::string& running = file.principals[earlier.members().front().value].name;
  why_no_founder_ =
      "its keys were added to those of an existing deployment. To add this node, give the running "
      "nodes their new keys and run `parley apply` on one of them, such as " +
      running +
      ". If that is done, check that this node can reach them, and give this host its current "
      "bundle if nodes have been added or moved. If the cluster has never run, start all nodes, "
      "and then run `parley apply --found` on one host";
  earlier_ &= peers_;
}

Result<std::string> ClusterJoin::attempt() {
  awaits_founder_ = false;
  if (Status entered = recover::enter_latest_generation(local_directories_, environment_); !entered)
    return entered.error();
  if (Result<std::string> reason = replace_lost_revision(); !reason || !reason->empty())
    return reason;
  if (peers_.empty()) return std::string{};
  const Result<revision::Revision> found = latest_revision({directory_});
  if (!found) return found.error();
  const revision::Revision& stored = *found;
  const std::optional<PrincipalId> number = stored.node(name_);
  const bool has_data = is_claimed(directory_) && (!stored.is_first() || !is_unused(directory_));
  const bool must_wait = has_met_cluster_ || (!stored.is_first() && !number);
  const Hints hints = ask(has_data && !must_wait ? 300ms : 2s);
  has_earlier_call_limit_ =
      static_cast<std::size_t>(std::ranges::count_if(hints, claims_earlier_call_limit)) >
      revision::electorate_of(file_, {}).faulty_max;
  // A node records the ids just after it has joined, so until then it knows its cluster no better
  // than an empty one.
  const bool lacks_ids =
      read_contact(directory_) == Contact::Made && revision::read_history_ids(directory_).empty();
  if (stored.is_first() && (!has_data || lacks_ids)) {
    std::string reason = conflict_among(hints);
    if (reason.empty() && !has_data) {
      reason = why_empty_node_waits(hints);
      awaits_founder_ = !reason.empty();
    }
    if (!reason.empty()) return wait(CoverageMark::JoinWaitsForPeers, reason);
  }
  const std::optional<ClusterHint> hint =
      latest_of(hints, has_data && (stored.is_first() || number));
  const std::optional<PrincipalId> listed = hint ? number_in(*hint) : std::nullopt;
  // After it has booted, the node can learn only from the peers that its revision names. And it
  // may not get that far with code that it lacks, or that kills it.
  const bool keeps_revision =
      hint && number &&
      (hint->revision < stored.number ||
       (listed == number && hint->principals.size() <= stored.nodes.size() &&
        !stored.changes_code()));
  const bool needs_none = hint && hint->revision == 0 && stored.is_first() &&
                          (has_data || listed || only_adds_nodes(*hint));
  if (needs_none && !has_data) {
    if (Status prepared = prepare_first_boot(hints); !prepared) return prepared.error();
  }
  if ((!hint && !must_wait) || keeps_revision || needs_none) return std::string{};
  has_met_cluster_ = true;
  if (!hint && stored.is_first()) {
    return wait(CoverageMark::JoinWaitsForPeers,
                "no peer in this node's file answers any more. If they have been replaced, copy "
                "the current file and keys to this host, and restart the node");
  }
  if (!hint || !listed || hint->revision == 0) {
    return wait(CoverageMark::JoinWaitsForApply, not_listed_reason);
  }
  return take_revision(*hint, *listed, stored);
}

/// Returns why the node must wait; empty once it has an intact file, or has never had one.
Result<std::string> ClusterJoin::replace_lost_revision() {
  lost_ = revision::find_lost_revision(directory_);
  if (!lost_) return std::string{};
  const revision::Revision none = *revision::revision_zero();
  const auto store = [this](const revision::Revision& taken) -> Result<std::string> {
    if (Status stored = store_in_place_of_lost(taken); !stored) return stored.error();
    return std::string{};
  };
  if (lost_->seen && !lost_->has_existed) return store(none);
  std::size_t without_revision = 0;
  for (const FilePath& other : local_directories_) {
    const Result<revision::Revision> theirs = latest_revision({other});
    if (other == directory_ || !theirs) continue;
    if (theirs->is_first()) {
      ++without_revision;
    } else if (theirs->node(name_) && lost_->is_replaced_by(*theirs) &&
               !is_other_clusters(*theirs, none)) {
      return store(*theirs);
    }
  }
  const Hints hints = peers_.empty() ? Hints{} : ask(2s);
  for (const auto& each : hints) without_revision += each.second.revision == 0 ? 1U : 0U;
  // The file may have held only a vote, but any silent node may know of a revision.
  if (!lost_->has_existed && without_revision > 0 &&
      without_revision == peers_.size() + local_directories_.size() - 1)
    return store(none);
  if (peers_.empty()) return revision::lost_revision_error(directory_);
  const std::optional<ClusterHint> hint = latest_of(hints, true);
  const std::optional<PrincipalId> listed = hint ? number_in(*hint) : std::nullopt;
  if (!hint || hint->revision == 0) {
    return wait(CoverageMark::JoinWaitsForPeers,
                "this node has lost both copies of its file `revision`, and waits for a peer that "
                "has the cluster's revision. If its peers have been replaced, copy the current "
                "file and keys to this host, and restart the node");
  }
  if (!listed) return wait(CoverageMark::JoinWaitsForApply, not_listed_reason);
  return take_revision(*hint, *listed, none);
}

Status ClusterJoin::store_in_place_of_lost(const revision::Revision& taken) {
  if (Status stored = revision::replace_lost_revision(directory_, taken); !stored) return stored;
  lost_.reset();
  environment_.mark(CoverageMark::LostRevisionReplaced);
  environment_.log(LogLevel::Warning,
                   directory_.string() +
                       ": both copies of the file `revision` were damaged or missing, and the node "
                       "has written them again. It votes on a change only after its peers have "
                       "shown that no forgotten vote counts");
  return {};
}

/// The hints that a trusted peer gives, or enough others.
ClusterJoin::Hints ClusterJoin::ask(Duration patience) const {
  const Hints all = environment_.probe(peers_, patience);
  const revision::Electorate electorate = revision::electorate_of(file_, {});
  const auto claim = [](const auto& each) {
    return std::tie(each.second.revision, each.second.instances_digest, each.second.principals);
  };
  Hints credible;
  for (const auto& each : all) {
    const auto equal = static_cast<std::size_t>(std::ranges::count(all, claim(each), claim));
    if (electorate.trusted.contains(each.first) || equal > electorate.faulty_max)
      credible.insert(each);
  }
  return credible;
}

/// A member prefers a hint that lists it, because any other may come from a wrong directory. An
/// empty peer may run a wrong file.
std::optional<ClusterHint> ClusterJoin::latest_of(const Hints& hints, bool is_member) const {
  const auto latest = std::ranges::max_element(hints, {}, [&](const auto& each) {
    const ClusterHint& hint = each.second;
    const auto identity = identity_in(hint);
    return std::tuple{is_member && number_in(hint), hint.revision,
                      !identity || !identity->known.empty(), hint.principals.size()};
  });
  return latest == hints.end() ? std::nullopt : std::optional{latest->second};
}

/// An empty node cannot tell which of two clusters is its own.
std::string ClusterJoin::conflict_among(const Hints& hints) const {
  const PrincipalSet trusted = revision::electorate_of(file_, {}).trusted;
  for (const auto& [peer, hint] : hints) {
    for (const auto& [other, its_hint] : hints) {
      if (hint.revision == 0 || !trusted.includes({peer, other}) ||
          !are_of_different_clusters(hint, its_hint))
        continue;
      return "this node has no data, and waits because " + file_.principals[peer.value].name +
             " and " + file_.principals[other.value].name +
             " have the data of different clusters. Stop the wrong one; see "
             "docs/operating/histories.md";
    }
  }
  return {};
}

/// An empty node cannot tell that a silent cluster is new.
std::string ClusterJoin::why_empty_node_waits(const Hints& hints) const {
  PrincipalSet answering;
  for (const auto& [peer, hint] : hints) {
    if (earlier_.empty() || number_in(hint)) answering.insert(peer);
  }
  const auto has_data = [](const auto& each) { return may_have_data(each.second); };
  // One earlier node that is empty may have lost its disk, or may have been given the wrong file.
  const bool is_new = !answering.empty() && (earlier_.empty() || (answering & earlier_).size() >=
                                                                     majority(earlier_.size()));
  if (why_no_founder_.empty() || is_new || std::ranges::any_of(hints, has_data) ||
      !has_durable_object() || (file_.allow_founding && founding::is_ordered(directory_)))
    return {};
  return "this node has no data, and is waiting for peers that have, because " + why_no_founder_;
}

/// For an empty node whose peers have no revision. It takes their document if they would refuse
/// its file, and sets aside what an earlier start has made from a wrong one.
Status ClusterJoin::prepare_first_boot(const Hints& hints) const {
  const auto other = std::ranges::find_if(
      hints, [&](const auto& each) { return runs_other_document(each.second); });
  std::optional<std::string> document;
  if (other != hints.end()) {
    ClusterHint asked = other->second;
    asked.revision = first_document_revision;
    const Result<revision::SharedRevision> fetched = environment_.fetch(asked, *number_in(asked));
    if (fetched && *fetched != nullptr) document = (*fetched)->documents.front().content;
  }
  if (is_unused(directory_) && (document || !fits_file())) {
    if (Status moved = set_unused_aside(); !moved) return moved;
  }
  if (!document) return {};
  environment_.mark(CoverageMark::RevisionFetched);
  environment_.log(LogLevel::Warning,
                   "fetched the deployment file of its peers, whose nodes or instances differ from "
                   "those of its own");
  if (Status made = directory_.make_directory(); !made) return made;
  return fetched_document(directory_).write(view_of(*document));
}

/// Whether the peer has data and lists this node, and a reload would not give it the node's file.
bool ClusterJoin::runs_other_document(const ClusterHint& hint) const {
  const auto identity = identity_in(hint);
  if (!identity || identity->known.empty() || !number_in(hint)) return false;
  const std::vector<std::string> names = numbering_of(file_).principals;
  const auto [theirs, own] = std::ranges::mismatch(hint.principals, names);
  const std::shared_ptr<const Tables> tables = environment_.own_tables();
  return (theirs != hint.principals.end() && own != names.end()) || tables == nullptr ||
         !begins_with_instances(*tables, hint.instances_digest);
}

Result<std::string> ClusterJoin::take_revision(const ClusterHint& hint, PrincipalId listed,
                                               const revision::Revision& stored) {
  const Result<revision::SharedRevision> fetched = environment_.fetch(hint, listed);
  const std::optional<PrincipalId> number = stored.node(name_);
  const bool is_later = fetched && *fetched != nullptr && (*fetched)->version > stored.version;
  if (!is_later && number == listed) return std::string{};
  if (!fetched) return fetched.error();
  if (!is_later) {
    return wait(CoverageMark::JoinWaitsForRevision,
                "no peer has sent the cluster's revision; check the keys, and the peers' logs");
  }
  const revision::Revision& later = **fetched;
  PARLEY_ASSERT(later.node(name_).has_value());
  if (lost_ && (!lost_->is_replaced_by(later) ||
                (!recover::supersedes(later, directory_) && is_other_clusters(later, stored)))) {
    return wait(CoverageMark::JoinWaitsForRevision,
                "this node has lost both copies of its file `revision`, and its peers have only an "
                "older revision, or one of another cluster. Start the other nodes");
  }
  if (recover::supersedes(later, directory_)) {
    lost_.reset();
    Status entered = recover::order_generation(directory_, later);
    if (entered) entered = recover::enter_latest_generation(local_directories_, environment_);
    return entered ? Result<std::string>{std::string{}} : entered.error();
  }
  const bool is_of_rival_recovery = !stored.is_first() && stored.generation() != later.generation();
  if ((stored.is_first() || number) && (is_of_rival_recovery || is_other_clusters(later, stored))) {
    environment_.mark(CoverageMark::OtherClustersRevisionIgnored);
    environment_.log(LogLevel::Warning,
                     "a peer has a revision that this node's data does not show to be its "
                     "cluster's, so the node starts without it");
    return std::string{};
  }
  Status status;
  // A node that was removed and added again is a new principal, with none of its earlier data.
  if (was_removed(later, stored)) {
    status = set_aside(".removed." + std::to_string(later.number),
                       "the data from before the node's removal");
    if (status) environment_.mark(CoverageMark::RemovedDirectorySetAside);
  } else if (stored.is_first() && is_unused(directory_)) {
    status = set_unused_aside();
  }
  if (!status) return status.error();
  status = lost_ ? store_in_place_of_lost(later)
                 : revision::write_revision_file(directory_, {encode_revision(later)});
  if (!status) return status.error();
  environment_.mark(CoverageMark::RevisionFetched);
  environment_.log(LogLevel::Info,
                   "fetched revision " + std::to_string(later.number) + " from its peers");
  return std::string{};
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

/// False also if the directory has no intact record.
bool ClusterJoin::fits_file() const {
  const std::optional<ClusterRecord> record = read_intact_record(directory_);
  const std::shared_ptr<const Tables> tables = environment_.own_tables();
  return record && tables != nullptr &&
         check_directory(directory_, cluster_record(*tables, self_, record->fingerprints));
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
                                    const revision::Revision& stored) const {
  const revision::HistoryIds own =
      revision::identity_of(stored, revision::read_history_ids(directory_)).known;
  const revision::Kinship kinship =
      revision::compare_ids(own, fetched.histories.value_or(revision::HistoryIds{}));
  if (kinship != revision::Kinship::Unknown) return kinship == revision::Kinship::Other;
  if (was_removed(fetched, stored)) return false;  // Its directory is only set aside.
  const std::optional<ClusterRecord> record = read_intact_record(directory_);
  const auto is_deleted = [&](const auto& log) {
    return std::ranges::contains(fetched.deleted, InstanceId{log.second.instance});
  };
  if (record && std::ranges::none_of(record->objects, is_deleted)) return false;
  if (!own.empty()) return true;
  if (!stored.is_first()) return !stored.histories;
  // Only a directory of an earlier release can have a history without a file that says so.
  return read_contact(directory_) == Contact::Unknown && fits_file();
}

/// Whether the directory is that of an earlier node of this name, which may have missed its
/// removal.
bool ClusterJoin::was_removed(const revision::Revision& fetched,
                              const revision::Revision& stored) const {
  if (!stored.is_first()) return stored.node(name_) != fetched.node(name_);
  const std::optional<ClusterRecord> record = read_intact_record(directory_);
  return record && std::ranges::count(fetched.nodes, name_, &revision::NodeRecord::name) > 1 &&
         std::ranges::count(record->principals, ' ') <
             fetched.node(name_).value_or(PrincipalId{}).value;
}

Status ClusterJoin::set_aside(const std::string& suffix, const std::string& what) const {
  const std::string aside = directory_.string() + suffix;
  if (const Status moved = directory_.system().rename(directory_.string(), aside); !moved) {
    return Error{ErrorCode::Io, directory_.string() + " holds " + what +
                                    ", and cannot be moved away: " + moved.error().message};
  }
  environment_.log(LogLevel::Warning, "moved " + what + " to " + aside);
  return {};
}

Status ClusterJoin::set_unused_aside() const {
  const auto suffix = [](unsigned number) { return ".unused." + std::to_string(number); };
  unsigned free = 1;
  while ((directory_.parent_path() / (directory_.filename() + suffix(free))).is_directory()) ++free;
  return set_aside(suffix(free), "the files of a start that no peer accepted");
}

std::string ClusterJoin::wait(CoverageMark mark, const std::string& reason) {
  environment_.mark(mark);
  if (std::exchange(reason_, reason) != reason) environment_.log(LogLevel::Warning, reason);
  return reason;
}

/// A peer answers the report of an earlier version with its revision.
Bytes RevisionFetch::question() const {
  if (hinted_.revision == first_document_revision) return first_document_question();
  return revision::encode_registry_message({.version = registry_.version()});
}

void RevisionFetch::on_message(PrincipalId from, ByteView bytes) {
  if (auto document = first_document_in(bytes);
      document && revision::electorate_of(hinted_, {}).trusted.contains(from)) {
    first_ = revision::revision_zero(*std::move(document));
  }
  const auto message = revision::decode_registry_message(bytes);
  if (message && message->kind == revision::RegistryMessage::Kind::Decided)
    registry_.on_message(from, *message, revision::electorate_of(hinted_, {}));
}

revision::SharedRevision RevisionFetch::result() const {
  if (hinted_.revision == first_document_revision) return first_;
  const revision::SharedRevision& found = registry_.decided();
  const bool fits = found->number >= hinted_.revision &&
                    found->node(hinted_.principals[self_.value].name) == self_;
  return fits ? found : nullptr;
}

}  // namespace parley
