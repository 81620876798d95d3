// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/store_settings.h"

#include "apps/checkers/trace/config_codec.h"
#include "apps/control/records/record.h"
#include "apps/host/deployment/default_config.h"
#include "apps/host/storage/local_files.h"

namespace parley {
namespace {

records::Record store_settings_file(const std::filesystem::path& directory,
                                    const std::string& store) {
  return {local_file(directory), records::Kind::StoreSettings, store};
}

}  // namespace

Status write_store_settings(const std::filesystem::path& directory, const PluginUse& store) {
  const SharedBytes body = written([&](Writer& out) { write_config(out, store.config); });
  return store_settings_file(directory, store.name).update(records::sealed(body));
}

Result<PluginUse> read_store_settings(const std::filesystem::path& directory,
                                      const std::string& store, const Catalogue& catalogue) {
  Config given;
  if (const std::optional<std::string> content = store_settings_file(directory, store).find()) {
    Reader in{records::sealed_body(view_of(*content))};
    given = read_config(in, limits::principals_count_max);
  }
  if (const Plugin* const plugin = catalogue.find(PARLEY_KIND_STORE, store)) {
    if (const auto config = config_of_defaults(*plugin->descriptor, given))
      return PluginUse{store, *config};
  }
  return Error{
      ErrorCode::Configuration,
      (directory / store).string() +
          ": this store still holds data of the node, so it needs its plugin and the file " +
          store + ".settings, which any peer can supply"};
}

Status check_store_settings(const Tables& tables, std::optional<PrincipalId> node) {
  for (auto later = tables.instances.begin(); later != tables.instances.end(); ++later) {
    for (auto earlier = tables.instances.begin(); earlier != later; ++earlier) {
      if (earlier->store.name != later->store.name) continue;
      if (earlier->store.config == later->store.config) continue;
      if (base_name(earlier->name) == base_name(later->name)) continue;  // In a handover.
      const PrincipalSet both = earlier->hosts & later->hosts;
      if (node ? !both.contains(*node) : both.empty()) continue;
      return Error{ErrorCode::Configuration, "[[object]] " + later->name + ": store " +
                                                 later->store.name +
                                                 " is configured differently in another object"};
    }
  }
  return {};
}

}  // namespace parley
