// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/reloadable_deployment.h"

#include <algorithm>
#include <set>
#include <utility>

#include "apps/control/revision/plugin_pin.h"
#include "apps/host/os/replace_file.h"
#include "apps/host/startup/build_files.h"
#include "apps/host/startup/isolated_builds.h"
#include "core/loader/private_copy.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

Digest digest_of_plugin(const std::filesystem::path& file) {
  return sha256(read_build(file).packed());
}

}  // namespace

OpenOptions ReloadableDeployment::reload_options() {
  OpenOptions options = revision_options();
  if (numbering_) options.numbering = &*numbering_;
  return options;
}

LoadedPlugins ReloadableDeployment::load(const PluginScan& scan,
                                         const std::vector<PluginKey>& wanted) {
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
    // For a path that it has loaded before, the dynamic linker would return the old code.
    if (!file->load_copy && std::ranges::contains(files_, found.path, &LoadedFile::path)) {
      all.refusals.push_back(
          {found.path,
           {RefusalReason::ChangedSinceScan, "the file of " + key.second + " that is loaded",
            "a different one", "restart the node, because a built-in plugin has been replaced"}});
      continue;
    }
    const LoadedPlugins one = load_isolated(scan, std::span{&key, 1});
    all.refusals.insert(all.refusals.end(), one.refusals.begin(), one.refusals.end());
    all.warnings.insert(all.warnings.end(), one.warnings.begin(), one.warnings.end());
    if (const Plugin* plugin = one.catalogue.find(key.first, key.second)) {
      found.plugin = *plugin;
      // The file may have been replaced since it was read above.
      if (file->load_copy) found.digest = digest_of_plugin(loaded_file_of_user(*plugin));
      all.catalogue.add(*plugin);
      files_.push_back(std::move(found));
    }
  }
  return all;
}

OpenOptions ReloadableDeployment::revision_options() {
  OpenOptions options{.directories = directories_};
  options.application = application_;
  options.load = [this](const PluginScan& scan, const std::vector<PluginKey>& wanted) {
    return load(scan, wanted);
  };
  return options;
}

std::vector<std::filesystem::path> ReloadableDeployment::plugin_folders() const {
  return plugin_directories(directories_.empty() ? configured_plugin_directories(file_)
                                                 : directories_)
      .directories;
}

Result<Bytes> ReloadableDeployment::content_of_build(const std::string& pin) const {
  for (const LoadedFile& file : files_) {
    if (revision::pin_of(file.plugin) != pin) continue;
    Bytes content = read_build(loaded_file_of_user(file.plugin)).packed();
    if (to_hex(sha256(content).bytes) == revision::PluginPin::parse(pin).digest) return content;
  }
  return Error{ErrorCode::Io, "the loaded code of a plugin cannot be read back"};
}

}  // namespace parley
