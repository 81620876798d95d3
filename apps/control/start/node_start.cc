// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/node_start.h"

#include "apps/control/code/frozen_marker.h"
#include "apps/control/repair/divergence_record.h"
#include "apps/control/repair/log_witness.h"
#include "apps/control/repair/recovery_steps.h"
#include "apps/control/revision/erasure.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

constexpr std::string_view kept_log_notice =
    "A revision of another cluster has deleted this log. The node keeps it for `parley objects "
    "salvage` while this file exists.\n";

/// The file alone would start an empty instance in place of one that `parley apply` has created.
Status check_needs_no_revision(const std::vector<FilePath>& directories) {
  const auto was_applied = [](const auto& object) {
    return object.first.find('.') != std::string::npos;
  };
  for (const FilePath& directory : directories) {
    const std::optional<ClusterRecord> record = read_intact_record(directory);
    if (!record || std::ranges::none_of(record->objects, was_applied)) continue;
    return Error{
        ErrorCode::Io,
        (directory / "revision").string() +
            " is missing. Keep the directory, and start the node while a peer runs, or copy "
            "that file from a current node of the same cluster"};
  }
  return {};
}

}  // namespace

Result<revision::SharedRevision> latest_revision(const std::vector<FilePath>& directories) {
  revision::SharedRevision latest;
  for (const FilePath& directory : directories) {
    const Result<revision::RegistryState> state = revision::read_revision_file(directory);
    if (!state) return state.error();
    std::optional<revision::Revision> found = revision::decode_revision(state->decided);
    if (!found || (latest != nullptr && found->version <= latest->version)) continue;
    latest = std::make_shared<const revision::Revision>(*std::move(found));
  }
  return latest;
}

Result<revision::SharedRevision> revision_to_start(const std::vector<FilePath>& directories) {
  Result<revision::SharedRevision> stored = latest_revision(directories);
  if (!stored || *stored != nullptr) return stored;
  if (Status plain = check_needs_no_revision(directories); !plain) return plain.error();
  return stored;
}

Status keep_document(const FilePath& directory, const std::string& content) {
  const Result<std::string> kept = kept_document(directory).read();
  return kept && *kept == content ? Status{} : kept_document(directory).replace(view_of(content));
}

std::optional<std::string> document_in_place_of(const std::optional<ClusterRecord>& of_file,
                                                const FilePath& directory) {
  const Result<std::string> kept = kept_document(directory).read();
  // A directory that knows of no history may have been made from a wrong file.
  if (!knows_cluster(directory)) return read_fetched_document(directory);
  const bool fits = of_file && check_directory(directory, *of_file);
  return kept && !fits ? std::optional{*kept} : std::nullopt;
}

Result<Founding> founding_rule(const Deployment& file, bool is_forced,
                               const std::vector<std::string>& keyed_nodes) {
  if (is_forced && !file.allow_founding) {
    return Error{ErrorCode::Configuration,
                 "--force-founding: expected a deployment that allows a new cluster, found "
                 "[deployment] allow_founding = false"};
  }
  if (is_forced) return Founding::Forced;
  if (!founding_forbidden_because(file).empty()) return Founding::Forbidden;
  const bool lists_all = std::ranges::all_of(keyed_nodes, [&](const std::string& name) {
    return std::ranges::count(file.principals, name, &PrincipalEntry::name) > 0;
  });
  return lists_all && file.founding == Deployment::FoundingRule::Majority ? Founding::ByMajority
                                                                          : Founding::ByAll;
}

std::string founding_forbidden_because(const Deployment& file) {
  if (!file.allow_founding) {
    return "[deployment] allow_founding = false forbids a new cluster. If the cluster is new, "
           "start "
           "its nodes once without that key";
  }
  if (file.founding != Deployment::FoundingRule::Never) return {};
  return "its file is for a cluster that exists ([deployment] founding = \"never\"). If no node "
         "has "
         "any data, start the members once with `parley run --force-founding`";
}

FilePath data_beside(const FilePath& directory, const Deployment& deployment, PrincipalId self) {
  const auto is_hosted = [&](const auto& log) {
    const std::string name = log.first.substr(0, log.first.find_first_of(".#"));
    return std::ranges::any_of(deployment.objects, [&](const ObjectEntry& object) {
      return object.name == name && object.hosts().contains(self);
    });
  };
  for (const FilePath& other : directory.parent_path().readable_entries()) {
    if (other.filename() == directory.filename() || !knows_cluster(other)) continue;
    const std::optional<ClusterRecord> record = read_intact_record(other);
    if (record && record->deployment == deployment.name && record->node == other.filename() &&
        std::ranges::any_of(record->objects, is_hosted))
      return other;
  }
  return {};
}

bool repairs_gaps_in(const Tables& tables, PrincipalId self, const std::string& store) {
  const auto is_in_store = [&](const InstanceRoute* route) {
    return route->store.name == store && route->membership->members.contains(self);
  };
  return !manual_recovery_steps(tables, self) &&
         std::ranges::none_of(witnessed_instances(tables, self), is_in_store) &&
         std::ranges::all_of(
             recovery::guarded_objects(tables, self), [&](const InstanceRoute* route) {
               const ObjectEntry& object = *tables.deployment.object(route->id);
               return route->store.name != store ||
                      tables.plugins_of(object).backend(object.backend.name)->repairs_gaps();
             });
}

Status begin_approved_rebuilds(const FilePath& directory, const Deployment& deployment,
                               const std::function<Status(const ObjectEntry&)>& give_up) {
  for (const ObjectEntry& object : deployment.objects) {
    const DivergenceRecord divergence{directory, object.storage_name()};
    if (divergence.read() != Divergence::Approved) continue;
    if (Status moved = give_up(object); !moved) return moved;
    if (Status written = divergence.write(Divergence::Rebuilt); !written) return written;
  }
  return {};
}

void forget_deleted_objects(const FilePath& directory, const ClusterRecord& record) {
  for (const auto& [name, object] : record.objects) {
    const std::string deleted{base_name(name)};
    if (deleted == name) continue;
    frozen_marker(directory, deleted).discard();
    DivergenceRecord{directory, deleted}.path().discard();
    (directory / (deleted + ".faults")).discard();
  }
}

Status erase_deleted_logs(const FilePath& directory, ClusterRecord& record,
                          const std::function<Status(const ClusterRecord::Written&)>& erase) {
  const auto is_deleted = [&](const auto& each) {
    return std::ranges::count(record.deleted, InstanceId{each.second.instance}) > 0;
  };
  if (std::ranges::none_of(record.objects, is_deleted)) return {};
  const Result<revision::SharedRevision> stored = latest_revision({directory});
  if (!stored) return stored.error();
  const revision::HistoryIds own = revision::read_history_ids(directory);
  const auto before = record.objects;
  for (const auto& each : before) {
    const auto& [name, log] = each;
    // The node's recorded ids will follow the revision, so only this file preserves the doubt.
    const FilePath marker = directory / (name + ".kept");
    if (!is_deleted(each) || !marker.is_missing()) continue;
    const revision::Erasure verdict = judge_erasure(InstanceId{log.instance}, stored->get(), own);
    if (verdict == revision::Erasure::Keep) continue;
    const bool erases = verdict == revision::Erasure::Erase;
    if (Status done = erases ? erase(log) : marker.replace(view_of(kept_log_notice)); !done)
      return done;
    if (erases) record.objects.erase(name);
  }
  return record.objects == before ? Status{} : write_cluster_record(directory, record);
}

}  // namespace parley
