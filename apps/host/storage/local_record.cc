// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/local_record.h"

#include "apps/assembly/numbering.h"
#include "apps/host/keys/list_keys.h"
#include "apps/host/os/log.h"

namespace parley {

ClusterRecord cluster_record(const Tables& tables, PrincipalId self) {
  const std::string node{base_name(tables.deployment.principals[self.value].name)};
  return cluster_record(tables, self, secret_fingerprints(tables.deployment, node));
}

Result<ClusterRecord> claim_directory(const std::filesystem::path& directory,
                                      const ClusterRecord& wanted) {
  return claim_directory(local_file(directory), wanted,
                         [&](const std::string& message) { log_warning(wanted.node, message); });
}

Numbering stored_numbering(const Deployment& deployment) {
  return recorded_numbering(local_file(deployment.data_dir), deployment);
}

}  // namespace parley
