// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/node_start.h"

#include "apps/control/code/code_record.h"
#include "apps/control/code/frozen_marker.h"
#include "apps/control/recover/generation.h"
#include "apps/control/repair/divergence_record.h"
#include "apps/control/repair/log_witness.h"
#include "apps/control/repair/recovery_steps.h"
#include "apps/control/revision/compose.h"
#include "apps/control/revision/erasure.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/earlier_call_limit.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/first_document.h"
#include "apps/control/start/greeter.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

constexpr std::string_view kept_log_notice =
    "A revision of another cluster has deleted this log. The node keeps it for `parley objects "
    "salvage` while this file exists.\n";

}  // namespace

Result<revision::Revision> latest_revision(const std::vector<FilePath>& directories) {
  revision::Revision latest = *revision::revision_zero();
  for (const FilePath& directory : directories) {
    const Result<revision::RegistryState> state = revision::read_revision_file(directory);
    if (!state) return state.error();
    std::optional<revision::Revision> found = revision::decode_revision(state->decided);
    if (found && found->version > latest.version) latest = *std::move(found);
  }
  return latest;
}

std::optional<revision::NodeSettings> first_node_settings(
    const std::vector<FilePath>& directories) {
  for (const FilePath& directory : directories) {
    if (auto record = revision::read_node_settings(directory)) return record;
  }
  return std::nullopt;
}

Result<StoredStart> open_for_start(
    const std::vector<FilePath>& directories,
    const std::function<DocumentSummary(const std::string& content)>& summarize, ControlLog& log) {
  PARLEY_ASSERT(!directories.empty());
  // A file with errors may list nodes of other machines, which must get no directory here.
  std::vector<FilePath> present = directories;
  std::erase_if(present, [](const FilePath& each) { return !each.is_directory(); });
  if (Status entered = recover::enter_latest_generation(present, log); !entered)
    return entered.error();
  const Result<revision::Revision> latest = latest_revision(directories);
  if (!latest) return latest.error();
  StoredStart stored{.revision = std::make_shared<const revision::Revision>(*latest),
                     .applied = summarize(latest->documents.back().content),
                     .settings = first_node_settings(directories),
                     .knows_cluster = knows_cluster(directories.front())};
  stored.has_earlier_call_limit = std::ranges::any_of(present, had_earlier_call_limit);
  for (const revision::PastRevision& past : revision::read_history(directories.front())) {
    if (past.number < latest->number)
      stored.earlier_settings.push_back(summarize(past.content).settings);
  }
  if (!latest->is_first()) return stored;
  for (const FilePath& directory : directories) {
    if (revision::find_lost_revision(directory)) return revision::lost_revision_error(directory);
  }
  if (const auto kept = kept_document(directories.front()).find()) stored.kept = summarize(*kept);
  if (const auto fetched = read_fetched_document(directories.front()))
    stored.fetched = summarize(*fetched);
  return stored;
}

bool fits_directory(const FilePath& directory, const Tables& tables, PrincipalId self,
                    const ClusterRecord& wanted, const ProgramCodes::ReadTables& read) {
  const auto has_its_code = [&](const ObjectEntry& object) {
    return is_marked_frozen(directory, object.storage_name()) ||
           check_recorded_code(directory, tables, object).ok();
  };
  return std::ranges::all_of(tables.deployment.objects, has_its_code) &&
         ProgramCodes::check(directory, tables, self, read).ok() &&
         check_directory(directory, wanted).ok();
}

void log_reason(const std::optional<StartReason>& reason, ControlLog& log) {
  if (!reason) return;
  log.mark(reason->mark);
  log.log(LogLevel::Warning, reason->text);
}

Status catch_up_directory(const FilePath& directory, const revision::Revision& latest,
                          ControlLog& log) {
  PARLEY_ASSERT(!latest.is_first());
  // An outdated file may omit the node, so that open_for_start has not seen its directory.
  if (recover::supersedes(latest, directory)) {
    const Status ordered = recover::order_generation(directory, latest);
    return ordered ? recover::enter_latest_generation({directory}, log) : ordered;
  }
  if (const auto lost = revision::find_lost_revision(directory)) {
    return lost->is_replaced_by(latest) ? revision::replace_lost_revision(directory, latest)
                                        : revision::lost_revision_error(directory);
  }
  const Result<revision::Revision> known = latest_revision({directory});
  if (known && known->version >= latest.version) return {};
  return revision::write_revision_file(directory, {encode_revision(latest)});
}

Status record_running(const FilePath& directory, const revision::Revision& running,
                      const revision::NodeSettings& settings, const revision::PluginPins& builds,
                      const std::optional<revision::PastRevision>& first) {
  PARLEY_ASSERT(settings.has_followed(running));
  if (Status written = revision::write_node_settings(directory, settings); !written) return written;
  if (running.is_first())
    return kept_document(directory).update(view_of(running.documents.back().content));
  const Status added = first ? add_to_history(directory, *first) : Status{};
  return added ? add_to_history(directory, past_revision_of(running, builds)) : added;
}

Result<revision::Revision> revision_to_plan_from(const revision::Revision& decided,
                                                 const revision::Revision& running,
                                                 const Tables& tables,
                                                 const revision::PluginPins& builds) {
  if (!decided.is_first()) return decided;
  if (running.number > decided.number)
    return Error{ErrorCode::Unavailable, "the cluster has changed meanwhile; repeat the command"};
  revision::Revision first =
      revision::first_revision(tables.deployment, running.documents.back().content);
  first.origin_digest = instances_digest(tables);
  first.documents.back().plugins = revision::pins_of_earlier_release(builds);
  return first;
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
    return std::ranges::contains(file.principals, name, &PrincipalEntry::name);
  });
  return lists_all && file.founding == Deployment::FoundingRule::Majority ? Founding::ByMajority
                                                                          : Founding::ByAll;
}

std::string founding_forbidden_because(const Deployment& file) {
  if (!file.allow_founding) {
    return "[deployment] allow_founding = false forbids a new cluster. If the cluster is new, "
           "start its nodes once without that key";
  }
  if (file.founding != Deployment::FoundingRule::Never) return {};
  return "its file founds no cluster by itself. If the cluster has never run, start all nodes, and "
         "then run `parley apply --found` on one host, or with --ssh. If only this node is new, "
         "add it with `parley apply` on a running node. Otherwise start the other nodes, and give "
         "this host its current bundle if nodes have been added or moved";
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
    if (divergence.read() != DivergenceStage::Approved) continue;
    if (Status moved = give_up(object); !moved) return moved;
    if (Status written = divergence.write(DivergenceStage::Rebuilt); !written) return written;
  }
  return {};
}

Status erase_deleted_logs(const FilePath& directory, ClusterRecord& record,
                          const std::function<Status(const ClusterRecord::Written&)>& erase) {
  const auto is_deleted = [&](const auto& each) {
    return std::ranges::contains(record.deleted, InstanceId{each.second.instance});
  };
  if (std::ranges::none_of(record.objects, is_deleted)) return {};
  const Result<revision::Revision> stored = latest_revision({directory});
  if (!stored) return stored.error();
  const revision::HistoryIds own = revision::read_history_ids(directory);
  const auto before = record.objects;
  for (const auto& each : before) {
    const auto& [name, log] = each;
    // The node's recorded ids will follow the revision, so only this file preserves the doubt.
    const records::Record marker{directory, records::Kind::KeptLog, name};
    if (!is_deleted(each) || !marker.path().is_missing()) continue;
    const revision::Erasure verdict = judge_erasure(InstanceId{log.instance}, *stored, own);
    if (verdict == revision::Erasure::Keep) continue;
    const bool erases = verdict == revision::Erasure::Erase;
    if (Status done = erases ? erase(log) : marker.write(view_of(kept_log_notice)); !done)
      return done;
    if (erases) record.objects.erase(name);
  }
  return record.objects == before ? Status{} : write_cluster_record(directory, record);
}

}  // namespace parley
