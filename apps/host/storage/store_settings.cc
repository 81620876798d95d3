// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/store_settings.h"

#include <fstream>
#include <sstream>

#include "apps/checkers/trace/config_codec.h"
#include "apps/host/deployment/default_config.h"
#include "apps/host/os/replace_file.h"
#include "core/base/digest.h"

namespace parley {
namespace {

std::string settings_file_content(const std::filesystem::path& directory,
                                  const std::string& store) {
  std::ostringstream content;
  content << std::ifstream{directory / (store + ".settings"), std::ios::binary}.rdbuf();
  return content.str();
}

}  // namespace

Status write_store_settings(const std::filesystem::path& directory, const PluginUse& store) {
  const SharedBytes body = written([&](Writer& out) { write_config(out, store.config); });
  const SharedBytes file = written([&](Writer& out) {
    out.u64(fingerprint(body));
    out.raw(body);
  });
  if (settings_file_content(directory, store.name) == text_of(file)) return {};
  return replace_file(directory / (store.name + ".settings"), file);
}

Result<PluginUse> read_store_settings(const std::filesystem::path& directory,
                                      const std::string& store, const Catalogue& catalogue) {
  const std::string content = settings_file_content(directory, store);
  Reader in{view_of(content)};
  const std::uint64_t checksum = in.u64();
  const bool is_intact = in.ok() && checksum == fingerprint(Reader{in}.rest());
  const Config given = is_intact ? read_config(in, limits::principals_count_max) : Config{};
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
