// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/cluster_tables.h"

#include "apps/assembly/plugin_uses.h"
#include "apps/control/revision/renewal.h"
#include "apps/lab/replay/earlier_release.h"
#include "apps/lab/world/durable_events.h"
#include "apps/service/handover/handover_object.h"

namespace parley {

std::uint32_t ClusterTables::nodes_count() const {
  return static_cast<std::uint32_t>(first().deployment.principals.size() +
                                    sources_.later_nodes.size());
}

const std::string& ClusterTables::name_of(PrincipalId node) const {
  const std::vector<PrincipalEntry>& founders = first().deployment.principals;
  return node.value < founders.size() ? founders[node.value].name
                                      : sources_.later_nodes[node.value - founders.size()];
}

Result<revision::Contents> ClusterTables::read(const revision::Document& document,
                                               std::size_t settings, PluginBuild build) const {
  const Tables& own = *sources_.settings[settings].tables;
  Result<revision::Contents> contents =
      sources_.read
          ? sources_.read(document)
          : revision::Contents{own.deployment, std::make_shared<const Catalogue>(*own.catalogue)};
  if (!contents) return contents;
  // A revision does not carry these settings, so a node keeps those of its own file.
  const auto of_node = [](auto& file) {
    return std::tie(file.data_dir, file.key_epoch, file.plugin_call_limit, file.limits, file.trace,
                    file.check, file.backup);
  };
  of_node(contents->deployment) = of_node(own.deployment);
  if (own.deployment.resp != nullptr) contents->deployment.resp = own.deployment.resp;
  if (sources_.read && settings > 0 && document.content == sources_.documents.front()) {
    const auto rules = [](auto& file) {
      return std::tie(file.links, file.authentication, file.non_repudiation, file.dissemination);
    };
    rules(contents->deployment) = rules(own.deployment);
    const auto both = std::make_shared<Catalogue>(*contents->catalogue);
    add_plugins(*both, *own.catalogue);
    contents->catalogue = both;
  }
  use_build(*contents, build);
  record_document(document, *contents);
  contents->deployment.isolates_loss =
      sources_.read && revision::is_repaired_by_renewal(contents->deployment, *contents->catalogue);
  return contents;
}

Result<DeploymentVersion> ClusterTables::of_file(const HostFiles& files, const ClusterHint& hint) {
  if (!sources_.read && !has_users_plugins_) return sources_.settings[files.settings];
  std::string file = std::to_string(files.document) + ' ' + std::to_string(hint.revision);
  for (const std::string& name : hint.principals) file += ' ' + name;
  return cached({file, files.settings, {files.build}}, [&] {
    Result<revision::Contents> contents =
        read({sources_.read ? sources_.documents[files.document] : "", hint.principals},
             files.settings, files.build);
    if (contents) contents->deployment.revision = hint.revision;
    return contents;
  });
}

Result<DeploymentVersion> ClusterTables::of_revision(const revision::Revision& revision,
                                                     std::size_t settings,
                                                     const std::vector<PluginBuild>& builds,
                                                     const PrincipalSet& process) {
  PARLEY_ASSERT(builds.size() == revision.documents.size());
  std::string key{text_of(encode_revision(revision))};
  key += std::to_string(revision.earlier_code(process).value_or(builds.size()));
  return cached({key, settings, builds}, [&] {
    auto build = builds.begin();
    return compose(
        revision, [&](const revision::Document& each) { return read(each, settings, *build++); },
        process);
  });
}

Result<DeploymentVersion> ClusterTables::cached(
    const Key& key, const std::function<Result<revision::Contents>()>& contents) {
  if (const auto known = versions_.find(key); known != versions_.end()) return known->second;
  const Result<revision::Contents> found = contents();
  if (!found) return found.error();
  Result<DeploymentVersion> version = build(*found, std::get<std::size_t>(key));
  if (version) versions_.emplace(key, *version);
  return version;
}

Result<DeploymentVersion> ClusterTables::build(const revision::Contents& contents,
                                               std::size_t settings) {
  Result<std::shared_ptr<const Tables>> tables =
      make_lab_tables(contents.deployment, *catalogues_.emplace_back(contents.catalogue),
                      first().hash, recording_engines(sources_.recorded));
  if (!tables) return tables.error();
  if (first().make_history_check != (*tables)->make_history_check)
    tables = tables_with_earlier_guard(**tables, *tables);
  for (const std::shared_ptr<const Object>& initial : (*tables)->objects) {
    // No machine has cloned the initial state yet.
    if (const auto object =
            std::dynamic_pointer_cast<HandoverObject>(std::const_pointer_cast<Object>(initial)))
      object->set_mutation(sources_.mutation);
  }
  // Simulated keys depend on the number of nodes, and must not change when one joins.
  Tables with_all_nodes = **tables;
  with_all_nodes.deployment.principals.resize(nodes_count());
  return DeploymentVersion{
      *tables, std::make_shared<const SimulatedKeys>(with_all_nodes, simulated_keys_seed,
                                                     sources_.settings[settings].other_epochs)};
}

}  // namespace parley
