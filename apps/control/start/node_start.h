// SPDX-License-Identifier: Apache-2.0
//
// What a node decides from its file and its directory before its kernel boots, and when it takes
// other tables.
#pragma once

#include "apps/control/revision/revision.h"
#include "apps/control/start/cluster_record.h"
#include "core/kernel/node.h"

namespace parley {

/// The latest revision in these directories of nodes. Null: `parley apply` has never run there.
Result<revision::SharedRevision> latest_revision(const std::vector<FilePath>& directories);
/// The same for nodes that start together. Null: they may start from their file alone.
Result<revision::SharedRevision> revision_to_start(const std::vector<FilePath>& directories);

/// Until its first revision, a node keeps the document that it runs. It starts from that if its
/// file has been edited for an apply, and no longer fits its data.
Status keep_document(const FilePath& directory, const std::string& content);
/// Nullopt if `of_file` fits the directory, or if no document is kept. `of_file` is nullopt if the
/// node cannot run its file at all.
std::optional<std::string> document_in_place_of(const std::optional<ClusterRecord>& of_file,
                                                const FilePath& directory);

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

/// Removes the markers of deleted objects, whose names a new object may take.
void forget_deleted_objects(const FilePath& directory, const ClusterRecord& record);
/// Calls `erase` for each deleted log that judge_erasure releases, and then drops it from the
/// record. The others stay recorded as NAME#NUMBER, by which `parley objects salvage` finds them.
Status erase_deleted_logs(const FilePath& directory, ClusterRecord& record,
                          const std::function<Status(const ClusterRecord::Written&)>& erase);

}  // namespace parley
