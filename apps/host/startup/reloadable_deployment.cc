// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/reloadable_deployment.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include "apps/host/os/replace_file.h"
#include "core/loader/plugin_file.h"
#include "core/loader/private_copy.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

/// All zeros if the file cannot be read.
Digest digest_of_plugin(const std::filesystem::path& file) {
  const std::variant<Bytes, RefusalGrounds> content = read_plugin_file(file);
  const Bytes* bytes = std::get_if<Bytes>(&content);
  return bytes == nullptr ? Digest{} : sha256(*bytes);
}

/// Other kinds serve a whole node, which can run only one version of each.
bool belongs_to_instance(parley_kind kind) {
  return kind == PARLEY_KIND_OBJECT || kind == PARLEY_KIND_BACKEND || kind == PARLEY_KIND_PROGRAM ||
         kind == PARLEY_KIND_COMPONENT;
}

}  // namespace

OpenOptions ReloadableDeployment::reload_options() {
  OpenOptions options = revision_options();
  if (numbering_) options.numbering = &*numbering_;
  options.load = [this](const PluginScan& scan, const std::vector<PluginKey>& wanted) {
    return load(scan, wanted, false);
  };
  return options;
}

LoadedPlugins ReloadableDeployment::load(const PluginScan& scan,
                                         const std::vector<PluginKey>& wanted,
                                         bool takes_new_code) {
  LoadedPlugins all;
  for (const PluginKey& key : std::set<PluginKey>{wanted.begin(), wanted.end()}) {
    const PluginFile* file = scan.find(key.first, key.second);
    if (file == nullptr) continue;
    LoadedFile found{key, file->path, digest_of_plugin(file->path)};
    if (const auto same = std::ranges::find(files_, found.digest, &LoadedFile::digest);
        same != files_.end()) {
      all.catalogue.add(same->plugin);
      continue;
    }
    if (file->load_copy) found.copy = private_copy(file->path);
    // For a path that it has loaded before, the dynamic linker would return the old code.
    const auto replaced = std::ranges::find_if(
        files_, [&](const LoadedFile& each) { return each.key == key || each.path == found.path; });
    if (replaced != files_.end() &&
        (!takes_new_code || !belongs_to_instance(key.first) || found.copy.empty())) {
      all.refusals.push_back(
          {found.path,
           {RefusalReason::ChangedSinceScan,
            "the file of " + replaced->key.second + " that is loaded", "a different one",
            "replacing a loaded plugin needs a restart; restart the nodes one at a time, or give "
            "the new plugin another name and file; `parley apply` upgrades an object plugin "
            "without a restart"}});
      continue;
    }
    const LoadedPlugins one = load_plugins(scan, std::span{&key, 1});
    all.refusals.insert(all.refusals.end(), one.refusals.begin(), one.refusals.end());
    all.warnings.insert(all.warnings.end(), one.warnings.begin(), one.warnings.end());
    if (const Plugin* plugin = one.catalogue.find(key.first, key.second)) {
      found.plugin = *plugin;
      all.catalogue.add(*plugin);
      files_.push_back(std::move(found));
    }
  }
  for (const LoadedFile& earlier : files_) all.catalogue.add(earlier.plugin);
  return all;
}

OpenOptions ReloadableDeployment::revision_options() {
  OpenOptions options{.directories = directories_};
  options.application = application_;
  options.load = [this](const PluginScan& scan, const std::vector<PluginKey>& wanted) {
    return load(scan, wanted, true);
  };
  return options;
}

bool ReloadableDeployment::is_users(const Plugin& plugin) const {
  return std::ranges::any_of(files_, [&](const LoadedFile& each) {
    return each.plugin.factory == plugin.factory && !each.copy.empty();
  });
}

Status ReloadableDeployment::keep_plugins(const Catalogue& catalogue,
                                          const std::filesystem::path& directory) const {
  for (const LoadedFile& file : files_) {
    const auto& [kind, name] = file.key;
    const Plugin* const used = catalogue.find(kind, name);
    if (used == nullptr || used->factory != file.plugin.factory || file.copy.empty() ||
        (kind != PARLEY_KIND_OBJECT && kind != PARLEY_KIND_BACKEND))
      continue;
    std::ostringstream content;
    content << std::ifstream{file.copy, std::ios::binary}.rdbuf();
    if (sha256(view_of(content.view())) != file.digest) {
      return Error{ErrorCode::Io, file.path.string() + ": the loaded code cannot be read back"};
    }
    const std::filesystem::path folder = directory / kind_name(kind);
    if (Status made = make_directory_durably(folder); !made) return made;
    if (Status kept = replace_file(folder / (name + ".so"), view_of(content.view())); !kept)
      return kept;
  }
  return {};
}

}  // namespace parley
