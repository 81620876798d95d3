// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/revision_reader.h"

#include "apps/control/revision/renewal.h"
#include "apps/host/revision/example_versions.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/own_file.h"
#include "apps/host/startup/pinned_builds.h"
#include "apps/service/resp_settings.h"

namespace parley {

Result<OpenedDeployment> RevisionReader::open(const revision::DocumentFiles& files,
                                              OpenOptions options) const {
  const TomlValue document = revision::tree_of_file(files.text);
  std::string problems;
  options.problems = &problems;
  options.text = &files.text;
  options.read_source = files.player(file_.path());
  options.check_secrets = !settings_.contains(revision::password_setting);
  for (const revision::SettingValues& values :
       revision::settings_to_try(settings_, revision::settings_of(document))) {
    const TomlValue tree = revision::with_settings(document, values);
    problems.clear();
    options.tree = &tree;
    auto opening = open_deployment(file_.path(), options);
    if (OpenedDeployment* const opened = std::get_if<OpenedDeployment>(&opening)) {
      use_password_of(values, opened->deployment);
      return std::move(*opened);
    }
  }
  return Error{ErrorCode::Configuration, problems.substr(0, problems.find_last_not_of('\n') + 1)};
}

Result<revision::Contents> RevisionReader::read(const revision::Document& document, bool is_new) {
  const revision::Document settings{.plugins = settings_};
  const Digest digest = sha256(revision::encode_revision({.documents = {document, settings}}));
  const std::string key = to_hex(ByteView{digest.bytes});
  if (const auto known = cache_.find(key); known != cache_.end()) return known->second;
  const revision::DocumentFiles files = revision::files_of(document.content);
  if (files.text.empty())
    return Error{ErrorCode::BadSource, "the revision holds no deployment file"};
  const Numbering numbering = revision::numbering_for(document);
  OpenOptions options = file_.revision_options();
  options.numbering = &numbering;
  if (is_new || document.is_proposal()) options.admit = builds_.admit;
  // An apply may pin the very build that a restart has replaced.
  options.choose_builds = pinned_builds(
      is_new ? builds_.kept.preferring(document.plugins) : builds_.kept, file_.plugin_folders(),
      [&](const KeptPlugins::Installed& installed) {
        if (!document.is_proposal())
          return builds_.kept.pins_for(
              document, builds_.takes_new_versions ? installed : KeptPlugins::Installed{});
        return document.plugins.empty()
                   ? KeptPlugins::without_files(without_overrides(builds_.running), installed)
                   : document.plugins;
      });
  Result<OpenedDeployment> opened = open(files, options);
  if (!opened) return opened.error();
  backend_sources_.merge(opened->backend_sources);
  revision::Contents contents{std::move(opened->deployment), std::move(opened->catalogue),
                              std::move(opened->plugins), std::move(opened->assumptions)};
  record_document(document, contents);
  return cache_.emplace(key, std::move(contents)).first->second;
}

Result<OpenedDeployment> RevisionReader::open(const revision::Revision& revision,
                                              const PrincipalSet& process) {
  Result<revision::Contents> composed = revision::compose(revision, as_function(), process);
  if (!composed) return composed.error();
  return OpenedDeployment{.catalogue = std::make_unique<const Catalogue>(*composed->catalogue),
                          .deployment = std::move(composed->deployment),
                          .backend_sources = backend_sources_,
                          .plugins = std::move(composed->plugins)};
}

Status RevisionReader::keep_plugins(const revision::Revision& revision) {
  for (const revision::Document& document : revision.documents) {
    const Result<revision::Contents> contents = read(document);
    if (!contents) return contents.error();
    Status kept =
        builds_.kept.keep(document, contents->plugins,
                          std::bind_front(&ReloadableDeployment::content_of_build, &file_));
    if (!kept) return kept;
  }
  return {};
}

void record_file(const revision::DocumentFiles& files, OpenedDeployment& opened) {
  revision::Contents contents{std::move(opened.deployment), nullptr, opened.plugins};
  record_document({content_of(files)}, contents);
  opened.deployment = std::move(contents.deployment);
  opened.deployment.isolates_loss =
      revision::is_repaired_by_renewal(opened.deployment, *opened.catalogue);
}

void use_password_of(const revision::SettingValues& settings, Deployment& deployment) {
  if (deployment.resp == nullptr) return;
  RespSettings resp = *deployment.resp;
  resp.password_verifier = revision::setting_in(settings, revision::password_setting);
  deployment.resp = std::make_shared<const RespSettings>(std::move(resp));
}

std::vector<FilePath> node_directories(const Deployment& deployment,
                                       const std::vector<std::string>& nodes) {
  const FilePath root = local_file(deployment.data_dir);
  std::vector<FilePath> directories;
  for (const std::string& name : nodes.empty() ? numbering_of(deployment).principals : nodes)
    directories.push_back(root / name);
  return directories;
}

Result<OpenedDeployment> open_stored(const std::filesystem::path& file,
                                     const std::vector<std::filesystem::path>& directories,
                                     const OpenedDeployment& own, const revision::Revision& stored,
                                     const std::vector<std::string>& nodes, bool observes) {
  PARLEY_ASSERT(!stored.is_first());
  const std::vector<FilePath> places = node_directories(own.deployment, nodes);
  // A command takes every edit of the file, so it gives no earlier settings to compare with.
  const StoredStart start{std::make_shared<const revision::Revision>(stored),
                          summary_of(stored.documents.back().content), first_node_settings(places)};
  const FileProposal proposal =
      OwnFile{file}.proposal(start.settings.value_or(revision::NodeSettings{}), stored);
  const StartOption option = choose_start(start, proposal, nodes).options.front();
  ReloadableDeployment plugins{file, directories};
  RevisionReader::Cache cache;
  RevisionReader reader{plugins, option.settings.values, {KeptPlugins{places}}, cache};
  if (observes) {
    const Numbering numbering = revision::numbering_for(stored.documents.back());
    return reader.open(revision::files_of(stored.documents.back().content),
                       {.directories = directories, .numbering = &numbering, .observes = true});
  }
  Result<OpenedDeployment> applied = reader.open(stored);
  if (applied) applied->digests = own.digests;
  if (!applied || own.with_stand_ins == nullptr) return applied;
  auto with_stand_ins = std::make_unique<Catalogue>(*applied->catalogue);
  with_stand_ins->add(*own.with_stand_ins->find(PARLEY_KIND_OBJECT, application_type));
  applied->with_stand_ins = std::move(with_stand_ins);
  for (ObjectEntry& object : applied->deployment.objects) {
    if (object.object.name == application_type) object.plugins = nullptr;
  }
  return applied;
}

std::variant<OpenedDeployment, int> open_applied(const std::filesystem::path& file,
                                                 const OpenOptions& options,
                                                 const std::vector<std::string>& nodes) {
  OpenOptions with_builds = options;
  if (!options.exploration) with_builds.choose_builds = running_builds(file, nodes);
  revision::DocumentFiles files;
  if (!options.exploration && !options.read_source) {
    const std::vector<FilePath> places = node_directories(configured_directories(file), nodes);
    files.text = OwnFile{file}.text();
    with_builds.read_source =
        files.recorder(file, revision::ExampleVersions::last_run_in(places).reader(file));
  }
  auto opening = open_deployment(file, with_builds);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  if (own == nullptr || options.exploration) return opening;
  const auto stored = latest_revision(node_directories(own->deployment, nodes));
  if (!stored) return fail(stored.error(), options.json);
  if (stored->is_first()) {
    const std::string content = content_of(files);
    if (revision::names_changed_example(content, file)) own->document_with_examples = content;
    return opening;
  }
  Result<OpenedDeployment> applied =
      open_stored(file, options.directories, *own, *stored, nodes, options.observes);
  if (!applied) return fail(applied.error(), options.json);
  return std::move(*applied);
}

}  // namespace parley
