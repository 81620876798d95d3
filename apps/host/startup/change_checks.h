// SPDX-License-Identifier: Apache-2.0
//
// The host's reasons to refuse a file that the planner would take. `parley plan` and `parley config
// check` both ask here, so that they agree. Nothing here writes a file or binds a port.
#pragma once

#include <span>

#include "apps/host/revision/revision_source.h"
#include "apps/host/startup/opened_deployment.h"

namespace parley {

/// A node reads an applied file with its own name, which would hide another one.
Status check_deployment_name(const revision::Revision& next, const std::string& expected);

/// Repeating a command that has made the current revision is no conflict.
Status check_base(const revision::ApplyRequest& request, const revision::Revision& current,
                  const std::vector<revision::PastRevision>& history);

/// Whether these nodes can go from one deployment to the other while they run.
Status check_transition(const OpenedDeployment& from, const OpenedDeployment& to,
                        const PrincipalSet& nodes);

/// Whether no other machine has to agree to new keys. A node that is down may have lost its
/// directory, so its keys show where it belongs.
bool has_all_nodes_here(const revision::Revision& revision, const std::filesystem::path& data_dir,
                        const std::filesystem::path& keys);

/// Whether this machine could listen at the address, which is the principal's `key`.
Status check_own_address(const PrincipalEntry& principal, const std::string& key,
                         const std::string& address);

/// Whether the stores and the client ports would open. `local_nodes` would run on this machine, so
/// their addresses, passwords and certificates for clients are checked too.
Status check_stores_and_ports(const Tables& tables, std::span<const PrincipalId> local_nodes);

}  // namespace parley
