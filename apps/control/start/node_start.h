// SPDX-License-Identifier: Apache-2.0
//
// What a node decides from its file and its directory before its kernel boots, and when it takes
// other tables.
#pragma once

#include "apps/control/code/program_codes.h"
#include "apps/control/control_log.h"
#include "apps/control/revision/revision_history.h"
#include "apps/control/start/cluster_record.h"
#include "apps/control/start/start_choice.h"
#include "core/kernel/node.h"

namespace parley {

/// The latest revision in these directories of nodes.
Result<revision::Revision> latest_revision(const std::vector<FilePath>& directories);
/// The first record of settings that these directories have.
std::optional<revision::NodeSettings> first_node_settings(const std::vector<FilePath>& directories);

/// What choose_start needs from the directories of nodes that start together. It first completes a
/// `parley recover` in them, so a command that only reads must not call it.
Result<StoredStart> open_for_start(
    const std::vector<FilePath>& directories,
    const std::function<DocumentSummary(const std::string& content)>& summarize, ControlLog& log);
/// Whether the node could claim its directory for these tables, and their code may read its logs.
bool fits_directory(const FilePath& directory, const Tables& tables, PrincipalId self,
                    const ClusterRecord& wanted, const ProgramCodes::ReadTables& read);
void log_reason(const std::optional<StartReason>& reason, ControlLog& log);
/// The nodes of a process run one version, so each must have stored it before it boots.
Status catch_up_directory(const FilePath& directory, const revision::Revision& latest,
                          ControlLog& log);
/// Stores what the next start needs to know of this one. `first` is revision 0 if this process has
/// run it.
Status record_running(const FilePath& directory, const revision::Revision& running,
                      const revision::NodeSettings& settings, const revision::PluginPins& builds,
                      const std::optional<revision::PastRevision>& first);

/// The revision from which a node plans a change of `decided`, while it runs `running` as `tables`
/// with these `builds`. It completes revision 0, which only the node itself knows.
Result<revision::Revision> revision_to_plan_from(const revision::Revision& decided,
                                                 const revision::Revision& running,
                                                 const Tables& tables,
                                                 const revision::PluginPins& builds);

/// `keyed_nodes` are those for which the node has keys. If its file omits one, the file may be
/// outdated, and a majority of its nodes may be a minority of the cluster.
Result<Founding> founding_rule(const Deployment& file, bool is_forced,
                               const std::vector<std::string>& keyed_nodes);

/// The setting that keeps empty nodes from founding a cluster, and how to override it. Empty if
/// there is none.
std::string founding_forbidden_because(const Deployment& file);
/// The directory of another node, in the same data_dir, that shows that an object of this node has
/// a history. It is empty if there is none. A directory that the operator has renamed is no node's.
FilePath data_beside(const FilePath& directory, const Deployment& deployment, PrincipalId self);

/// Whether the backends of all objects in the store can fill the gaps between intact records.
/// Otherwise a damaged store is set aside.
bool repairs_gaps_in(const Tables& tables, PrincipalId self, const std::string& store);

/// Calls `give_up` for each replica whose rebuild the previous start has approved.
Status begin_approved_rebuilds(const FilePath& directory, const Deployment& deployment,
                               const std::function<Status(const ObjectEntry&)>& give_up);

/// Calls `erase` for each deleted log that judge_erasure releases, and then drops it from the
/// record. The others stay recorded as NAME#NUMBER, by which `parley objects salvage` finds them.
Status erase_deleted_logs(const FilePath& directory, ClusterRecord& record,
                          const std::function<Status(const ClusterRecord::Written&)>& erase);

}  // namespace parley
