// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/installation.h"

#include "apps/assembly/plugin_uses.h"
#include "apps/control/code/code_record.h"
#include "apps/control/revision/revision_history.h"
#include "apps/control/start/node_start.h"

namespace parley {

Result<revision::Contents> Installation::read(const revision::Document& document,
                                              PluginBuild build) const {
  return cluster_.tables().read(document, machine().files.settings, build);
}

KeptPlugins::Installed Installation::installed(const revision::Document& document) const {
  KeptPlugins::Installed files;
  const Result<revision::Contents> contents = read(document, machine().files.build);
  for (const auto& [key, pin] : contents ? contents->plugins : revision::PluginPins{})
    files[key] = {pin};
  return files;
}

Result<PluginBuild> Installation::choose(const revision::Document& document) const {
  PluginBuild build = machine().files.build;
  if (!cluster_.tables().has_users_plugins()) return build;
  const KeptPlugins::Installed files = installed(document);
  const auto inspect = [](const FilePath& file) -> std::optional<KeptPlugins::Candidate> {
    const Result<std::string> pin = file.read();
    return pin ? std::optional{KeptPlugins::Candidate{*pin}} : std::nullopt;
  };
  for (const auto& [key, pin] : kept().pins_for(document)) {
    if (!files.contains(key)) continue;
    if (machine().trusts_versions && revision::PluginPin::parse(files.at(key).pin).version ==
                                         revision::PluginPin::parse(pin).version)
      continue;
    const Result<FilePath> copy = kept().choose(key, pin, files, inspect);
    if (!copy) return copy.error();
    if (copy->empty()) continue;
    build = PluginBuild::named(revision::PluginPin::parse(*copy->read()).digest);
    cluster_.hosts().mark(CoverageMark::KeptPluginLoaded);
  }
  return build;
}

Result<revision::Contents> Installation::read(const revision::Document& document) {
  const Result<PluginBuild> build =
      document.is_proposal() ? machine().files.build : choose(document);
  return build ? read(document, *build) : build.error();
}

Status Installation::keep(const revision::Document& document, PluginBuild build) {
  if (!cluster_.tables().has_users_plugins()) return {};
  const Result<revision::Contents> contents = read(document, build);
  if (!contents) return contents.error();
  opened_builds_ = contents->plugins;
  return kept().keep(document, opened_builds_, [](const std::string& pin) -> Result<Bytes> {
    return to_bytes(view_of(pin));
  });
}

revision::Document Installation::own_document() const {
  const ClusterTables::Sources& sources = cluster_.tables().sources();
  return {sources.read ? sources.documents[at_start_.document] : ""};
}

Result<std::shared_ptr<const Tables>> Installation::tables_of(const revision::Document& document) {
  const Result<revision::Contents> contents = read(document);
  const Result<DeploymentVersion> version =
      contents ? cluster_.tables().build(*contents, machine().files.settings) : contents.error();
  if (!version) return version.error();
  return version->tables;
}

void Installation::add_to(revision::LocalFacts& facts) const {
  facts.plugins = builds_;
  facts.has_outdated_objects = has_outdated_objects_;
  if (builds_.empty() ||
      revision::PluginPin::parse(builds_.begin()->second).digest == machine().files.build.name())
    return;
  facts.unapplied_plugins = KeptPlugins::unapplied(
      builds_, installed(revision_ == nullptr ? own_document() : revision_->documents.back()));
}

void Installation::prefer_kept_document(const Tables& of_file, PrincipalId self) {
  const auto kept = document_in_place_of(cluster_record(of_file, self, {}), machine().directory());
  if (kept && std::exchange(at_start_.document, std::stoul(*kept)) != std::stoul(*kept))
    cluster_.hosts().mark(CoverageMark::KeptFileUsed);
}

Result<DeploymentVersion> Installation::open(const revision::SharedRevision& revision,
                                             bool has_latest_code) {
  const std::size_t settings = machine().files.settings;
  if (revision == nullptr) {
    // Under a revision, the file only leads to the peers.
    const auto stored = latest_revision({machine().directory()});
    const bool is_chosen = has_started_ || (stored && *stored != nullptr);
    const Result<PluginBuild> build = is_chosen ? at_start_.build : choose(own_document());
    if (!build) return build.error();
    at_start_.build = *build;
    return cluster_.tables().of_file({at_start_.document, settings, *build});
  }
  std::vector<PluginBuild> builds;
  for (const revision::Document& document : revision->documents) {
    const Result<PluginBuild> build = choose(document);
    if (!build) return build.error();
    if (Status copied = keep(document, *build); !copied) return copied.error();
    builds.push_back(*build);
  }
  const std::optional<PrincipalId> self = revision->node(cluster_.tables().name_of(node_));
  return cluster_.tables().of_revision(
      *revision, settings, builds, self && !has_latest_code ? PrincipalSet{*self} : PrincipalSet{});
}

Result<revision::Revision> Installation::first_revision() {
  const Tables& running = cluster_.tables_of(node_);
  revision::Revision first = revision::first_revision(
      running.deployment, cluster_.tables().sources().documents[at_start_.document]);
  first.origin_digest = instances_digest(running);
  first.documents.back().plugins = revision::pins_of_earlier_release(builds_);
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
  if (machine().trusts_versions) return write_code_record(machine().directory(), {});
  return {};
}

Status Installation::on_running(const Tables& tables, const revision::SharedRevision& revision) {
  // The host only warns if these records cannot be written.
  const auto ignore = [](const Status& /*written*/) {};
  if (revision_ == nullptr && has_started_ && !builds_.empty())
    ignore(revision::add_to_history(machine().directory(), {.plugins = builds_}));
  revision_ = revision;
  has_started_ = true;
  if (Status copied = revision == nullptr ? keep(own_document(), at_start_.build) : Status{};
      !copied)
    return copied;
  builds_ = opened_builds_;
  has_outdated_objects_ = false;
  for (const auto& [object, build] : builds_of_objects(tables.deployment, *tables.catalogue))
    has_outdated_objects_ |= object_builds_.try_emplace(object, build).first->second != build;
  if (!builds_.empty()) {
    Status recorded =
        kept().record_versions(revision ? revision->documents.back() : own_document(), builds_);
    if (!recorded) return recorded;
  }
  if (revision == nullptr) {
    ignore(keep_document(machine().directory(), std::to_string(at_start_.document)));
    return {};
  }
  if (!builds_.empty())
    ignore(add_to_history(machine().directory(), past_revision_of(*revision, builds_)));
  kept().drop_unused(*revision);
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
