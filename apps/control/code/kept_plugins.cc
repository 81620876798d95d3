// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/kept_plugins.h"

#include <fmt/core.h>

#include "apps/control/revision/field_codec.h"

namespace parley {
namespace {

std::string version_of_plugin(const Plugin* plugin) {
  const bool has_version = plugin != nullptr && plugin->descriptor->version != nullptr;
  return has_version ? plugin->descriptor->version : "";
}

Status check_plugin_versions(const revision::Document& document, const Catalogue& catalogue) {
  for (const auto& [key, version] : document.plugins) {
    const std::size_t gap = key.find(' ');
    const std::string found =
        version_of_plugin(catalogue.find(kind_named(key.substr(0, gap)), key.substr(gap + 1)));
    if (found == version) continue;
    return Error{ErrorCode::Configuration,
                 fmt::format("{}: expected version {} of the plugin, found {}; copy its file to "
                             "every node",
                             key, version, found)};
  }
  return {};
}

}  // namespace

KeptPlugins::Versions KeptPlugins::versions_in(const Deployment& deployment,
                                               const Catalogue& catalogue,
                                               const std::function<bool(const Plugin&)>& is_users) {
  Versions versions;
  for (const ObjectEntry& object : deployment.objects) {
    for (const auto& [kind, name] : {std::pair{PARLEY_KIND_OBJECT, object.object.name},
                                     std::pair{PARLEY_KIND_BACKEND, object.backend.name}}) {
      const Plugin* plugin = catalogue.find(kind, name);
      if (plugin == nullptr || !is_users(*plugin)) continue;
      versions[kind_name(kind) + (' ' + name)] = version_of_plugin(plugin);
    }
  }
  return versions;
}

Result<revision::Contents> KeptPlugins::read(const revision::Document& document,
                                             const Load& load) const {
  const auto load_checked = [&](const FilePath& kept) {
    Result<revision::Contents> contents = load(kept);
    const Status same = contents ? check_plugin_versions(document, *contents->catalogue) : Status{};
    if (!same) contents = same.error();
    return contents;
  };
  Result<revision::Contents> installed = load_checked({});
  if (installed || document.plugins.empty()) return installed;
  for (const FilePath& node : root_.readable_entries()) {
    if (auto kept = load_checked(folder_of(node.filename(), document.plugins))) return kept;
  }
  return installed;
}

FilePath KeptPlugins::folder_of(const std::string& node, const Versions& versions) const {
  const Digest digest = hash_(revision::encode_fields(versions));
  return root_ / node / to_hex(ByteView{digest.bytes}.first(8));
}

std::vector<FilePath> KeptPlugins::unused(const std::string& node,
                                          const revision::Revision& revision) const {
  std::vector<FilePath> folders = (root_ / node).readable_entries();
  for (const revision::Document& document : revision.documents)
    std::erase(folders, folder_of(node, document.plugins));
  return folders;
}

}  // namespace parley
