// SPDX-License-Identifier: Apache-2.0
//
// The cluster record of a node on this machine, with its keys and its log.
#pragma once

#include "apps/control/start/cluster_record.h"
#include "apps/host/storage/local_files.h"

namespace parley {

/// With the fingerprints of the secrets in the node's key directory.
ClusterRecord cluster_record(const Tables& tables, PrincipalId self);
Result<ClusterRecord> claim_directory(const std::filesystem::path& directory,
                                      const ClusterRecord& wanted);
/// For ReadOptions::stored_numbering.
Numbering stored_numbering(const Deployment& deployment);

}  // namespace parley
