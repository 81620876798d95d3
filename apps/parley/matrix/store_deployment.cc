// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/store_deployment.h"

#include <fmt/format.h>

#include <fstream>
#include <sstream>

#include "apps/parley/matrix/suite.h"
#include "apps/text/json_writer.h"

namespace parley::matrix {
namespace {

std::string toml_list(const Words& words) {
  std::string list;
  for (const std::string& word : words) list += (list.empty() ? "" : ", ") + json_quoted(word);
  return '[' + list + ']';
}

NodeAddresses unused_addresses(NodeIndex node) {
  const auto address = [&](unsigned first) { return fmt::format("127.0.0.1:{}", first + node); };
  return {address(7101), address(9101), address(6101)};
}

Status install_plugin(const fs::path& file, StoreDeployment& store) {
  const PluginFile plugin = scan_plugin(file);
  if (!plugin.facts || plugin.facts->kind != PARLEY_KIND_BACKEND) {
    return Error{ErrorCode::Configuration, "--cluster: expected a plugin of the kind backend"};
  }
  store.backend = "use = " + json_quoted(plugin.facts->name) + '\n';
  std::error_code error;
  fs::copy_file(file, store.directory / "plugins" / (plugin.facts->name + ".so"), error);
  if (error) return Error{ErrorCode::Io, "cannot copy the plugin: " + error.message()};
  return {};
}

}  // namespace

Result<StoreDeployment> StoreDeployment::prepare(const fs::path& file, const Words& settings,
                                                 const fs::path& directory) {
  StoreDeployment store{directory};
  std::error_code ignored;
  fs::create_directory(directory / "plugins", directory, ignored);
  if (is_source(file)) {
    store.backend = "source = " + json_quoted(file.string()) + '\n';
  } else if (const Status installed = install_plugin(file, store); !installed) {
    return installed.error();
  }
  for (const std::string& setting : settings) store.backend += setting + '\n';
  // A source reveals its guarantees only in a valid deployment, and only one layout is valid.
  std::string problems;
  for (const bool has_gateway : {false, true}) {
    store.layout.has_gateway = has_gateway;
    const DeploymentReading reading = read_without_secrets(store.write(), {});
    if (reading.ok()) return store;
    if (problems.empty() || reading.report().size() < problems.size()) problems = reading.report();
  }
  return Error{ErrorCode::Configuration, problems};
}

Result<OpenedDeployment> StoreDeployment::open() const {
  std::string problems;
  auto opening = open_deployment(write(), {.exploration = true, .problems = &problems});
  if (auto* opened = std::get_if<OpenedDeployment>(&opening)) return std::move(*opened);
  return Error{ErrorCode::Configuration, problems};
}

fs::path StoreDeployment::write(const std::string& name) const {
  fs::path file = directory / (name + ".toml");
  std::ofstream out{file};
  out << "schema = 1\n\n[deployment]\nname = \"suite\"\ndata_dir = \"data\"\n"
      << "\n[plugins]\ndirectories = [\"plugins\"]\n\n[principals]\n";
  for (const NodeIndex node : layout.nodes()) {
    const NodeAddresses at = addresses.empty() ? unused_addresses(node) : addresses.at(node);
    out << fmt::format(R"({} = {{ address = "{}", metrics = "{}")", node_name(node), at.link,
                       at.http);
    if (std::ranges::contains(layout.ports(), node)) out << ", resp = " << json_quoted(at.resp);
    out << " }\n";
  }
  Words members;
  for (const NodeIndex node : layout.members()) members.push_back(node_name(node));
  out << "\n[groups]\nreplicas = " << toml_list(members) << '\n'
      << "\n[[authentication]]\nbetween = \"* <-> *\"\nmechanisms = " << toml_list(mechanisms)
      << '\n';
  if (layout.has_gateway)
    out << "\n[[non_repudiation]]\nbetween = \"* <-> *\"\nmechanisms = " << toml_list({signature})
        << '\n';
  out << "\n[[object]]\nname = " << json_quoted(store_object)
      << "\ntype = \"kv\"\nmembers = \"replicas\"\nstore = \"journal\"\n";
  if (layout.has_gateway)
    out << "clients = " << json_quoted(node_name(layout.ports().front())) << '\n';
  if (layout.extra == Extra::Standby)
    out << "standby = " << json_quoted(node_name(layout.standby())) << '\n';
  out << "\n[object.backend]\n"
      << backend << "\n[resp]\nobject = " << json_quoted(store_object) << '\n';
  if (layout.extra == Extra::SmallQuota)
    out << "memory_quota = \"" << Layout::small_quota_mib << "MiB\"\n";
  return file;
}

std::string file_content(const fs::path& file) {
  std::ostringstream content;
  content << std::ifstream{file, std::ios::binary}.rdbuf();
  return std::move(content).str();
}

std::string last_lines(const std::string& log) {
  constexpr std::size_t shown_size = 1'500;
  const std::size_t begin =
      log.size() <= shown_size ? 0 : log.rfind('\n', log.size() - shown_size) + 1;
  return log.substr(begin, log.find_last_not_of('\n') + 1 - begin);
}

}  // namespace parley::matrix
