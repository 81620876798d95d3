// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/revision_tables.h"

#include "apps/assembly/make_tables.h"
#include "apps/service/handover/handover_object.h"

namespace parley::changes {

Result<DeploymentVersion> RevisionTables::of(const revision::Revision& revision) {
  Bytes key = encode_revision(revision);
  if (const auto known = versions_.find(key); known != versions_.end()) return known->second;
  const Result<revision::Contents> contents = revision.number == 0
                                                  ? setting_.read(revision.documents.front())
                                                  : compose(revision, setting_.read);
  if (!contents) return contents.error();
  Result<DeploymentVersion> version = build(*contents);
  if (version) versions_.emplace(std::move(key), *version);
  return version;
}

Result<DeploymentVersion> RevisionTables::build(const revision::Contents& contents) {
  const auto tables = make_tables(contents.deployment,
                                  *catalogues_.emplace_back(contents.catalogue), setting_.hash);
  if (!tables) return tables.error();
  for (const std::shared_ptr<const Object>& initial : (*tables)->objects) {
    // No machine has cloned the initial state yet.
    if (const auto object =
            std::dynamic_pointer_cast<HandoverObject>(std::const_pointer_cast<Object>(initial)))
      object->set_mutation(setting_.mutation);
  }
  // Simulated keys depend on the number of nodes, and must not change when one joins.
  Tables with_all_nodes = **tables;
  with_all_nodes.deployment.principals.resize(
      std::max<std::size_t>(setting_.nodes_count, contents.deployment.principals.size()));
  return DeploymentVersion{*tables, std::make_shared<const SimulatedKeys>(with_all_nodes)};
}

}  // namespace parley::changes
