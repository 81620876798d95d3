// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/revision_reader.h"

#include "apps/host/deployment/text_file.h"

#include "apps/host/revision/document.h"
#include "apps/host/startup/failure.h"

namespace parley {
namespace {

std::string short_digest_of(ByteView bytes) {
  const Digest digest = sha256(bytes);
  return to_hex(ByteView{digest.bytes}.first(8));
}

}  // namespace

revision::Contents RevisionReader::contents_of(const Deployment& deployment,
                                               const Catalogue& catalogue) const {
  const auto is_users = [&](const Plugin& plugin) { return file_.is_users(plugin); };
  return {deployment, std::make_shared<const Catalogue>(catalogue),
          KeptPlugins::versions_in(deployment, catalogue, is_users)};
}

Result<revision::Contents> RevisionReader::read_with(const revision::Document& document,
                                                     const std::filesystem::path& kept_plugins) {
  const auto files = revision::decode_fields<revision::DocumentFiles>(view_of(document.content));
  if (!files) return Error{ErrorCode::BadSource, "the revision holds no deployment file"};
  const Numbering numbering = revision::numbering_for(document);
  const bool is_current = revision::defines_same_cluster(files->text, own_text_);
  std::string problems;
  // A node's own rules may not fit the nodes and backends of a file that it has not been given.
  for (const bool own_rules : {true, false}) {
    const auto tree = revision::with_own_settings(files->text, own_text_, own_rules);
    OpenOptions options = file_.revision_options();
    problems.clear();
    options.problems = &problems;
    options.numbering = &numbering;
    options.text = is_current ? &own_text_ : &files->text;
    options.tree = is_current || !tree ? nullptr : &*tree;
    options.read_source = files->player(file_.path());
    options.kept_plugins = kept_plugins;
    auto opening = open_deployment(file_.path(), options);
    OpenedDeployment* const opened = std::get_if<OpenedDeployment>(&opening);
    if (opened == nullptr) continue;
    backend_sources_.merge(opened->backend_sources);
    return contents_of(opened->deployment, *opened->catalogue);
  }
  return Error{ErrorCode::Configuration, problems.substr(0, problems.find_last_not_of('\n') + 1)};
}

Result<revision::Contents> RevisionReader::read(const revision::Document& document) {
  const Digest digest = sha256(revision::encode_revision({.documents = {document, {own_text_}}}));
  const std::string key = to_hex(ByteView{digest.bytes});
  if (const auto known = cache_.find(key); known != cache_.end()) return known->second;
  Result<revision::Contents> contents = kept_.read(
      document, [&](const FilePath& kept) { return read_with(document, kept.string()); });
  if (contents) cache_.emplace(key, *contents);
  return contents;
}

Result<OpenedDeployment> RevisionReader::open(const revision::Revision& revision) {
  Result<revision::Contents> composed =
      revision::compose(revision, [this](const revision::Document& each) { return read(each); });
  if (!composed) return composed.error();
  return OpenedDeployment{.catalogue = std::make_unique<const Catalogue>(*composed->catalogue),
                          .deployment = std::move(composed->deployment),
                          .config_hash = short_digest_of(view_of(own_text_)),
                          .backend_sources = backend_sources_};
}

Status RevisionReader::keep_plugins(const revision::Contents& contents,
                                    const std::string& node) const {
  if (contents.plugins.empty()) return {};
  return file_.keep_plugins(*contents.catalogue, kept_.folder_of(node, contents.plugins).string());
}

void RevisionReader::drop_plugins(const revision::Revision& revision,
                                  const std::string& node) const {
  std::error_code ignored;
  for (const FilePath& folder : kept_.unused(node, revision))
    std::filesystem::remove_all(folder.string(), ignored);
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
                                     const OpenedDeployment& own,
                                     const revision::Revision& stored) {
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  if (!text) return text.error();
  ReloadableDeployment plugins{file, directories};
  RevisionReader::Cache cache;
  Result<OpenedDeployment> applied =
      RevisionReader{plugins, *text, own.deployment.data_dir, cache}.open(stored);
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
  auto opening = open_deployment(file, options);
  OpenedDeployment* const own = std::get_if<OpenedDeployment>(&opening);
  if (own == nullptr || options.exploration) return opening;
  const auto stored = latest_revision(node_directories(own->deployment, nodes));
  if (!stored) return fail(stored.error(), options.json);
  if (*stored == nullptr) return opening;
  Result<OpenedDeployment> applied = open_stored(file, options.directories, *own, **stored);
  if (!applied) return fail(applied.error(), options.json);
  return std::move(*applied);
}

}  // namespace parley
