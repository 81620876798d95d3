// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/installation.h"

#include "apps/control/start/node_start.h"

namespace parley {

Result<revision::Contents> Installation::read(const revision::Document& document,
                                              PluginBuild& build) {
  return kept().read(document, [&](const FilePath& folder) {
    build = machine().files.build;
    if (const auto copy = folder.empty() ? std::string{} : (folder / "build").read();
        copy && !copy->empty()) {
      Reader in{view_of(*copy)};
      build = {in.u8(), in.flag()};
      cluster_.hosts().mark(CoverageMark::KeptPluginLoaded);
    }
    return cluster_.tables().read(document, machine().files.settings, build);
  });
}

Result<revision::Contents> Installation::read(const revision::Document& document) {
  PluginBuild ignored;
  return read(document, ignored);
}

Status Installation::keep(const KeptPlugins::Versions& versions, PluginBuild build) {
  if (versions.empty()) return {};
  return (kept().folder_of(cluster_.tables().name_of(node_), versions) / "build")
      .replace(written([&](Writer& out) {
        out.u8(build.upgrades);
        out.flag(build.is_altered);
      }));
}

void Installation::prefer_kept_document(const Tables& of_file, PrincipalId self) {
  const auto kept = document_in_place_of(cluster_record(of_file, self, {}), machine().directory());
  if (kept && std::exchange(at_start_.document, std::stoul(*kept)) != std::stoul(*kept))
    cluster_.hosts().mark(CoverageMark::KeptFileUsed);
}

Result<DeploymentVersion> Installation::open(const revision::SharedRevision& revision) {
  const std::size_t settings = machine().files.settings;
  if (revision == nullptr)
    return cluster_.tables().of_file({at_start_.document, settings, at_start_.build});
  std::vector<PluginBuild> builds;
  for (const revision::Document& document : revision->documents) {
    PluginBuild& build = builds.emplace_back();
    if (document.plugins.empty()) continue;
    if (const auto contents = read(document, build); !contents) return contents.error();
    if (Status copied = keep(document.plugins, build); !copied) return copied.error();
  }
  return cluster_.tables().of_revision(*revision, settings, builds);
}

Result<revision::Revision> Installation::first_revision() {
  const Tables& running = cluster_.tables_of(node_);
  revision::Revision first = revision::first_revision(
      running.deployment, cluster_.tables().sources().documents[at_start_.document]);
  first.origin_digest = instances_digest(running);
  revision::Document& document = first.documents.back();
  const auto contents = cluster_.tables().read(document, at_start_.settings, at_start_.build);
  if (!contents) return contents.error();
  document.plugins = contents->plugins;
  if (Status copied = keep(document.plugins, at_start_.build); !copied) return copied.error();
  return first;
}

/// All simulated clusters have the same keys, like one that was rebuilt by the runbook.
Status Installation::claim(const Tables& tables, PrincipalId self, bool check_only) {
  const ClusterRecord wanted = cluster_record(tables, self, {});
  if (check_only) return check_directory(machine().directory(), wanted);
  const auto record =
      claim_directory(machine().directory(), wanted, [this](const std::string& message) {
        cluster_.notify(&ClusterObserver::on_logged, node_, message);
      });
  if (!record) return record.error();
  forget_deleted_objects(machine().directory(), *record);
  return {};
}

Status Installation::on_running(const Tables& tables, const revision::SharedRevision& revision) {
  revision_ = revision;
  if (revision == nullptr) {
    static_cast<void>(
        keep_document(machine().directory(), std::to_string(at_start_.document)).ok());
    return {};
  }
  for (const FilePath& folder : kept().unused(cluster_.tables().name_of(node_), *revision))
    (folder / "build").discard();
  std::optional<ClusterRecord> record = read_intact_record(machine().directory());
  if (!record) return {};
  record->deleted = tables.deployment.deleted;
  return erase_deleted_logs(machine().directory(), *record, [&](const ClusterRecord::Written& log) {
    cluster_.notify(&ClusterObserver::on_erased, node_, InstanceId{log.instance}, tables);
    cluster_.world().disk(node_).erase(InstanceId{log.instance});
    return Status{};
  });
}

}  // namespace parley
