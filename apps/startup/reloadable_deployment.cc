// SPDX-License-Identifier: Apache-2.0
#include "apps/startup/reloadable_deployment.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/loader/plugin_file.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

/// All zeros if the file cannot be read.
Digest digest_of_plugin(const std::filesystem::path& file) {
  const std::variant<Bytes, RefusalGrounds> content = read_plugin_file(file);
  const Bytes* bytes = std::get_if<Bytes>(&content);
  return bytes == nullptr ? Digest{} : sha256(*bytes);
}

}  // namespace

std::variant<OpenedDeployment, int> ReloadableDeployment::open(std::string* problems,
                                                               std::string* warnings) {
  OpenOptions options{.directories = directories_};
  options.problems = problems;
  options.warnings = warnings;
  options.application = application_;
  options.reviews_settings = problems == nullptr;
  options.load = [this](const PluginScan& scan, const std::vector<PluginKey>& wanted) {
    return load(scan, wanted);
  };
  return open_deployment(file_, options);
}

LoadedPlugins ReloadableDeployment::load(const PluginScan& scan,
                                         const std::vector<PluginKey>& wanted) {
  std::map<PluginKey, LoadedFile> fresh;
  std::vector<PluginKey> fresh_keys;
  LoadedPlugins replaced;
  for (const PluginKey& key : std::set<PluginKey>{wanted.begin(), wanted.end()}) {
    const PluginFile* file = scan.find(key.first, key.second);
    if (file == nullptr) continue;
    const LoadedFile found{file->path, digest_of_plugin(file->path)};
    // For a path that it has loaded before, the dynamic linker would return the old code.
    const auto known = std::ranges::find_if(files_, [&](const auto& entry) {
      return entry.first == key || entry.second.path == found.path;
    });
    if (known == files_.end()) {
      fresh.emplace(key, found);
      fresh_keys.push_back(key);
    } else if (known->second.digest != found.digest) {
      replaced.refusals.push_back(
          {found.path,
           {RefusalReason::ChangedSinceScan,
            "the file of " + known->first.second + " that is loaded", "a different one",
            "replacing a loaded plugin needs a restart; restart the nodes one at a time, or give "
            "the new plugin another name and file; another version of an object plugin may need "
            "`parley objects freeze` first"}});
    }
  }
  if (!replaced.refusals.empty()) return replaced;
  LoadedPlugins plugins = load_plugins(scan, fresh_keys);
  for (const auto& [key, file] : fresh) {
    const Plugin* plugin = plugins.catalogue.find(key.first, key.second);
    if (plugin == nullptr) continue;
    loaded_.add(*plugin);
    files_.emplace(key, file);
  }
  plugins.catalogue = loaded_;
  return plugins;
}

Result<RereadDeployment> ReloadableDeployment::reread() {
  std::string problems;
  std::variant<OpenedDeployment, int> opening = open(&problems);
  OpenedDeployment* opened = std::get_if<OpenedDeployment>(&opening);
  if (opened == nullptr) {
    while (problems.ends_with('\n')) problems.pop_back();
    return Error{ErrorCode::Configuration, problems};
  }
  return RereadDeployment{std::move(opened->deployment), std::move(opened->catalogue),
                          std::move(opened->config_hash)};
}

}  // namespace parley
