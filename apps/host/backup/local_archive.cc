// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/local_archive.h"

#include <mutex>

#include "apps/control/start/first_document.h"
#include "apps/control/start/node_start.h"
#include "apps/host/os/tar_archive.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/settings.h"
#include "apps/host/storage/local_files.h"
#include "core/loader/private_copy.h"

namespace parley {
namespace {

/// Paths or contents, by their names in the archive. The name of a folder ends in '/'.
using ArchivedFiles = std::map<std::string, std::string>;

/// A deployment file is refused unless its plugin folders exist, even if they are empty.
void add_plugin_folders(ArchivedFiles& files, const std::filesystem::path& folder,
                        const std::string& text) {
  const revision::SettingValues settings = revision::settings_of(revision::tree_of_file(text));
  const TomlValue listed =
      revision::value_of_setting(revision::setting_in(settings, "plugins.directories"))
          .value_or(TomlValue{});
  for (const TomlValue& each : listed.items) {
    const std::string name = (folder / each.text / "").lexically_normal();
    const bool is_inside = each.text.find_first_of("~$") == std::string::npos &&
                           name.ends_with('/') && !name.starts_with('/') && !name.starts_with("..");
    if (is_inside) files[name];
  }
}

/// The file goes deep enough into `folder` for all relative paths of its sources to stay inside.
bool add_document(ArchivedFiles& files, std::filesystem::path folder, const std::string& content) {
  const auto document = revision::decode_fields<revision::DocumentFiles>(view_of(content));
  if (!document) return false;
  std::ptrdiff_t depth = 0;
  for (const auto& [name, source] : document->sources) {
    const std::filesystem::path path{name};
    depth = std::max(depth, std::count(path.begin(), path.end(), ".."));
  }
  for (; depth > 0; --depth) folder /= "deployment";
  files[folder / "parley.toml"] = document->text;
  add_plugin_folders(files, folder, document->text);
  // A source with an absolute path is also recorded under its relative one.
  for (const auto& [name, source] : document->sources) {
    if (!name.starts_with('/')) files[(folder / name).lexically_normal()] = source;
  }
  return true;
}

void add_users_plugin(ArchivedFiles& paths, const Plugin& plugin) {
  const std::filesystem::path loaded = loaded_file_of_user(plugin);
  if (loaded.empty()) return;
  const auto kind = static_cast<parley_kind>(plugin.descriptor->kind);
  paths[std::string{"plugins/"} + kind_name(kind) + '/' + plugin.descriptor->name + ".so"] = loaded;
}

class LocalArchive final : public DeploymentArchive {
 public:
  explicit LocalArchive(FilePath directory) : directory_(std::move(directory)) {}

  void follow(const Tables& tables) override {
    ArchivedFiles paths;
    for (const parley_kind kind :
         {PARLEY_KIND_AUTHENTICATOR, PARLEY_KIND_DISSEMINATOR, PARLEY_KIND_TOPOLOGY,
          PARLEY_KIND_BACKEND, PARLEY_KIND_STORE, PARLEY_KIND_PROGRAM, PARLEY_KIND_OBJECT,
          PARLEY_KIND_COMPONENT, PARLEY_KIND_FRONTEND}) {
      for (const Plugin* plugin : tables.catalogue->of_kind(kind)) add_users_plugin(paths, *plugin);
    }
    const std::lock_guard lock{mutex_};
    plugins_ = std::move(paths);
  }

  std::optional<std::string> pack_if_changed(std::uint64_t& version) override {
    std::optional<ArchivedFiles> files = read_documents();
    if (!files) return std::nullopt;
    const ArchivedFiles paths = plugins();
    const std::uint64_t current = fingerprint(revision::encode_fields(std::pair{*files, paths}));
    if (current == version) return std::nullopt;
    for (const auto& [name, path] : paths) {
      const Result<FileInput> input = local_file(path).system().open(path);
      const Result<Bytes> content = input ? input->read(0, input->size) : input.error();
      if (!content) return std::nullopt;
      (*files)[name] = text_of(*content);
    }
    std::string archive;
    for (auto& [name, content] : *files) {
      if (name.ends_with('/')) {
        // A folder whose name is too long must not cost the whole archive.
        append_tar_entry(archive, name.substr(0, name.size() - 1),
                         {.is_directory = true, .mode = 0755});
      } else if (!append_tar_entry(archive, name, {.mode = 0644, .content = std::move(content)})) {
        return std::nullopt;
      }
    }
    version = current;
    return finish_tar(std::move(archive));
  }

 private:
  ArchivedFiles plugins() const {
    const std::lock_guard lock{mutex_};
    return plugins_;
  }

  /// Instances that a change has not reached yet still run an earlier document.
  std::optional<ArchivedFiles> read_documents() const {
    const Result<revision::Revision> stored = latest_revision({directory_});
    if (!stored) return std::nullopt;
    ArchivedFiles files;
    if (stored->is_first()) {
      const std::optional<std::string> kept = kept_document(directory_).find();
      return kept && add_document(files, {}, *kept) ? std::optional{files} : std::nullopt;
    }
    const std::vector<revision::Document>& documents = stored->documents;
    for (std::size_t i = 0; i < documents.size(); ++i) {
      const std::string folder = i + 1 < documents.size() ? "earlier." + std::to_string(i + 1) : "";
      if (!add_document(files, folder, documents[i].content)) return std::nullopt;
    }
    return files;
  }

  FilePath directory_;
  mutable std::mutex mutex_;
  ArchivedFiles plugins_;
};

}  // namespace

std::shared_ptr<DeploymentArchive> make_local_archive(const FilePath& node_directory) {
  return std::make_shared<LocalArchive>(node_directory);
}

}  // namespace parley
