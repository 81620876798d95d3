// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/delivered_keys.h"

#include <algorithm>

#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/earlier_nodes.h"
#include "apps/host/keys/key_plan.h"

namespace parley {

bool has_delivered_keys(const Deployment& deployment, const PrincipalSet& nodes) {
  const std::filesystem::path keys = keys_directory(deployment);
  std::error_code ignored;
  if (std::filesystem::exists(keys / "ca-key.pem", ignored)) return false;
  const std::vector<PrincipalId> here = nodes.members();
  const auto is_certified = [&](PrincipalId node) { return has_certificate(deployment, node); };
  const bool has_remote_authority =
      deployment.tls.ca_file.empty() && std::ranges::any_of(here, is_certified);
  // Generating a key for a peer also writes that peer's folder, which no bundle but its own has.
  const std::vector<std::string> keyed = keyed_nodes_of(deployment, here);
  return std::ranges::any_of(deployment.principals, [&](const PrincipalEntry& peer) {
    return !peer.removed && (has_remote_authority || std::ranges::contains(keyed, peer.name)) &&
           !std::filesystem::is_directory(keys / peer.name, ignored);
  });
}

}  // namespace parley
