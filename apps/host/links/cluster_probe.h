// SPDX-License-Identifier: Apache-2.0
//
// How a node that is about to start learns whether its cluster has a revision, and how that numbers
// the principals, which the handshake depends on. The answer is not authenticated. It only tells
// the node to fetch the revision over an authenticated link.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/kernel/deployment.h"

namespace parley {

struct ClusterHint {
  std::uint64_t revision = 0;
  std::uint64_t instances_digest = 0;  ///< As in a hello.
  std::vector<std::string> principals{};
  friend bool operator==(const ClusterHint&, const ClusterHint&) = default;
};

bool is_cluster_probe(ByteView message);
/// A whole link message. It is empty for a probe of another deployment.
Bytes answer_cluster_probe(ByteView probe, const Deployment& deployment,
                           std::uint64_t instances_digest);

/// Blocks until each peer has answered or failed, but no longer than `patience`.
std::map<PrincipalId, ClusterHint> probe_cluster(const Deployment& deployment,
                                                 const PrincipalSet& peers, Duration patience);

}  // namespace parley
