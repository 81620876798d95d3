// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/installation.h"

#include "apps/assembly/plugin_uses.h"
#include "apps/control/code/code_record.h"
#include "apps/control/start/node_start.h"

namespace parley {

Result<revision::Contents> Installation::read(const revision::Document& document,
                                              PluginBuild build) const {
  return cluster_.tables().read(document, settings_index_, build);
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

Result<revision::Contents> Installation::read(const revision::Document& document) const {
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

Result<std::shared_ptr<const Tables>> Installation::tables_of(const revision::Document& document) {
  const Result<revision::Contents> contents = read(document);
  const Result<DeploymentVersion> version =
      contents ? cluster_.tables().build(*contents, settings_index_) : contents.error();
  if (!version) return version.error();
  return version->tables;
}

void Installation::add_to(revision::LocalFacts& facts) const {
  facts.plugins = builds_;
  facts.has_outdated_objects = has_outdated_objects_;
  if (builds_.empty() ||
      revision::PluginPin::parse(builds_.begin()->second).digest == machine().files.build.name())
    return;
  facts.unapplied_plugins = KeptPlugins::unapplied(builds_, installed(revision_->documents.back()));
}

Result<DeploymentVersion> Installation::open_file() {
  if (at_start_.has_error) return file_error();
  // Under a revision, the file only leads to the peers.
  if (const auto stored = latest_revision({machine().directory()}); stored && !stored->is_first())
    return cluster_.tables().of_file(at_start_);
  const DocumentSummary file = proposal().document;
  return open(*revision::revision_zero(file.content),
              revision::NodeSettings::of_file(file.settings));
}

Result<DeploymentVersion> Installation::open(const revision::Revision& revision,
                                             const revision::NodeSettings& settings,
                                             bool has_latest_code) {
  const Result<std::size_t> index = settings_index(cluster_.tables(), settings.values);
  if (!index) return index.error();
  if (!has_started_ && cluster_.tables().has_users_plugins())
    rebuilt_ = kept().rebuilt_for_start(revision, installed(revision.documents.back()));
  if (revision.is_first()) {
    const revision::Document& document = revision.documents.back();
    const std::vector<std::string>& known = cluster_.tables().sources().documents;
    const auto found = std::ranges::find(known, document.content);
    if (found == known.end() && !known.empty()) return file_error();
    const Result<PluginBuild> build = has_started_ ? at_start_.build : choose(document);
    if (!build) return build.error();
    at_start_.build = *build;
    return cluster_.tables().of_file(
        {static_cast<std::size_t>(found - known.begin()), *index, *build});
  }
  std::vector<PluginBuild> builds;
  for (const revision::Document& document : revision.documents) {
    const Result<PluginBuild> build = choose(document);
    if (!build) return build.error();
    if (Status copied = keep(document, *build); !copied) return copied.error();
    builds.push_back(*build);
  }
  const std::optional<PrincipalId> self = revision.node(cluster_.tables().name_of(node_));
  return cluster_.tables().of_revision(
      revision, *index, builds, self && !has_latest_code ? PrincipalSet{*self} : PrincipalSet{});
}

revision::NodeSettings Installation::settings_under(const revision::Revision& revision) const {
  return following(settings_, proposal(), revision,
                   simulated_summary(revision.documents.back().content));
}

Result<revision::ChangePlan> Installation::plan(
    const revision::Revision& current, const revision::RevisionLoader::Planning& planning) {
  const Result<revision::Revision> from =
      revision_to_plan_from(current, *revision_, cluster_.tables_of(node_), builds_);
  if (!from) return from.error();
  Result<revision::ChangePlan> made =
      planning(*from, [this](const revision::Document& each) { return read(each); });
  if (made && made->next.documents.back().content != from->documents.back().content) {
    revision::AppliedSettings applied = from->applied.value_or(revision::AppliedSettings{});
    applied.changed_in[simulated_document_setting] = made->next.number;
    made->next.applied = applied;
  }
  return made;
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
  if (machine().trusts_versions) return write_code_record(machine().directory(), {});
  return {};
}

Status Installation::on_running(const Tables& tables, const revision::SharedRevision& revision,
                                const revision::NodeSettings& settings) {
  const Result<std::size_t> index = settings_index(cluster_.tables(), settings.values);
  PARLEY_ASSERT(index.ok() && tables.deployment.revision == revision->number);
  PARLEY_ASSERT(revision->version >= revision_->version);
  if (has_started_ && revision_->is_first()) first_ = past_revision_of(*revision_, builds_);
  revision_ = revision;
  settings_ = settings;
  settings_index_ = *index;
  has_started_ = true;
  rebuilt_.clear();
  const revision::Document& document = revision->documents.back();
  if (Status copied = revision->is_first() ? keep(document, at_start_.build) : Status{}; !copied)
    return copied;
  builds_ = opened_builds_;
  has_outdated_objects_ = false;
  for (const auto& [object, build] : builds_of_objects(tables.deployment, *tables.catalogue))
    has_outdated_objects_ |= object_builds_.try_emplace(object, build).first->second != build;
  if (Status recorded = builds_.empty() ? Status{} : kept().record_versions(document, builds_);
      !recorded)
    return recorded;
  // The host only warns if these records cannot be written.
  static_cast<void>(
      record_running(machine().directory(), *revision, settings, builds_, first_).ok());
  if (revision->is_first()) return {};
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
