// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/cluster_folder.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/control/revision/electorate.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/frontend/port_secrets.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/key_bundle.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/server/host_file.h"
#include "apps/parley/server/local_store.h"
#include "apps/parley/ssh/host_folder.h"
#include "apps/service/backup/backup_settings.h"

namespace parley::ssh {
namespace {

namespace fs = std::filesystem;

HostFile public_file(std::string content) {
  return {.mode = 0644, .owner = "root", .content = std::move(content)};
}

/// Nullopt if the path is not below the folder.
std::optional<fs::path> path_below(const fs::path& folder, const fs::path& path) {
  std::error_code ignored;
  fs::path relative = fs::absolute(path, ignored)
                          .lexically_normal()
                          .lexically_relative(fs::absolute(folder, ignored).lexically_normal());
  if (relative.empty() || *relative.begin() == "..") return std::nullopt;
  return relative;
}

fs::path without_links(const fs::path& path) {
  std::error_code error;
  const fs::path real = fs::weakly_canonical(fs::absolute(path, error), error);
  return error ? path : real;
}

void warn_of_outside_path(const fs::path& path) {
  fmt::print(stderr, "warning: {} is outside the folder, so each host needs its own copy\n",
             path.string());
}

ClusterHost& host_named(std::vector<ClusterHost>& hosts, std::string_view name) {
  if (name.starts_with('[')) name = name.substr(1, name.size() - 2);
  const auto known =
      std::ranges::find_if(hosts, [&](const ClusterHost& each) { return each.ssh.name() == name; });
  return known == hosts.end() ? hosts.emplace_back(ClusterHost{SshHost{std::string{name}}})
                              : *known;
}

/// No host gets a file that founds a cluster by itself, so a lost disk never begins a second one.
Result<std::vector<ClusterHost>> hosts_of(const Deployment& deployment, const fs::path& file,
                                          const std::string& text) {
  const Result<std::string> copy = revision::never_founding_copy(text);
  if (!copy) return copy.error();
  std::vector<ClusterHost> hosts;
  for (PrincipalId id{0}; id.value < deployment.principals.size(); ++id.value) {
    const PrincipalEntry& node = deployment.principals[id.value];
    if (node.removed) continue;
    ClusterHost& host = host_named(hosts, host_of(node.address));
    Result<std::string> own = text_for_host(deployment, file, *copy, id);
    if (!own) return own.error();
    host.document.try_emplace(service_file, public_file(std::move(*own)));
    host.nodes.push_back(node.name);
    if (has_data_here(deployment, node.name)) host.nodes_with_data_here.push_back(node.name);
    for (const ObjectEntry& object : deployment.objects) {
      if (object.is_byzantine() && object.membership.members.contains(id))
        host.may_be_byzantine = true;
      if (object.callers().contains(id)) host.called_objects.insert(object.name);
    }
  }
  return hosts;
}

/// Adds the shared libraries below the directory, which are plugins and their private libraries.
Status add_plugins_below(const fs::path& directory, const fs::path& folder, HostFiles& files) {
  std::error_code error;
  if (!fs::is_directory(directory, error) || fs::is_empty(directory, error)) return {};
  if (!path_below(folder, directory)) {
    warn_of_outside_path(directory);
    return {};
  }
  fs::recursive_directory_iterator entry{directory, fs::directory_options::follow_directory_symlink,
                                         error};
  for (; !error && entry != fs::end(entry); entry.increment(error)) {
    const std::string name = entry->path().filename().string() + '.';
    if (std::error_code ignored; !name.contains(".so.") || entry->is_directory(ignored)) continue;
    Result<std::string> content = read_whole_file(entry->path());
    if (!content) return content.error();
    files[*path_below(folder, entry->path())] = public_file(std::move(*content));
  }
  return error ? Error{ErrorCode::Io, directory.string() + ": " + error.message()} : Status{};
}

Status add_bundle_of(const OpenedDeployment& opened, const fs::path& file, const fs::path& folder,
                     PrincipalId node, ClusterHost& host) {
  const bool delivers_certificate =
      path_below(folder, certificate_paths(opened.deployment, node).key).has_value();
  if (Status usable =
          check_bundled_keys(opened.deployment, *opened.catalogue, node, delivers_certificate);
      !usable)
    return usable;
  Result<BundleEntries> entries = key_bundle_entries(opened.deployment, file, node);
  if (!entries) return entries.error();
  entries->erase(file.filename());
  const fs::path keys =
      keys_directory(opened.deployment) / opened.deployment.principals[node.value].name;
  for (auto& [path, entry] : *entries) {
    host.support[path] = {entry.is_directory, entry.mode, entry.owner, std::move(entry.content)};
    if (path_below(keys, file.parent_path() / path) &&
        (path.extension() == ".secret" || path.extension() == ".public"))
      host.keys.insert(path);
  }
  return {};
}

/// A bundle lacks this file, because the chart takes the credentials from a Secret of their own.
Status add_bucket_credentials(const Deployment& deployment, ClusterHost& host) {
  const BackupSettings* const backup = deployment.backup.get();
  if (std::error_code ignored; backup == nullptr || !fs::exists(backup->credentials_file, ignored))
    return {};
  const auto is_on_host = [&](const std::string& node) { return host.has_node(node); };
  if (!backup->nodes.empty() && std::ranges::none_of(backup->nodes, is_on_host)) return {};
  Result<std::string> content = read_whole_file(backup->credentials_file);
  if (!content) return content.error();
  host.support[bucket_credentials_file] = {
      .mode = 0600, .owner = "parley", .content = std::move(*content)};
  return {};
}

/// A damaged certificate would replace the good one on every host, and no node could start again.
Status check_files_of_ports(const OpenedDeployment& opened, const fs::path& folder) {
  const auto is_here = [&](const std::string& path) {
    return path_below(folder, path).has_value();
  };
  for (const PrincipalId node : revision::present_nodes(opened.deployment).members()) {
    if (Status usable = check_port_files(opened.deployment, *opened.catalogue, node, is_here);
        !usable)
      return usable;
  }
  return {};
}

/// A key such as `tls_key_file`, or a link, can name any file, so this looks at what was chosen.
Status check_only_own_keys(const Deployment& deployment, const fs::path& folder,
                           const ClusterHost& host) {
  const fs::path keys = keys_directory(deployment);
  std::map<fs::path, std::string> foreign{{without_links(keys / "ca-key.pem"), "the CA"}};
  std::vector<fs::path> own;
  for (PrincipalId id{0}; id.value < deployment.principals.size(); ++id.value) {
    const std::string& name = deployment.principals[id.value].name;
    for (const fs::path& path : {keys / name, certificate_paths(deployment, id).key}) {
      foreign.emplace(without_links(path), name);
      if (host.has_node(name)) own.push_back(without_links(path));
    }
  }
  for (const fs::path& path : own) foreign.erase(path);  // Nodes may share a key of the user's.
  for (const HostFiles* const files : {&host.document, &host.support}) {
    for (const auto& [name, file] : *files) {
      const fs::path real = without_links(folder / name);
      for (const auto& [path, owner] : foreign) {
        if (file.is_directory || !path_below(path, real)) continue;
        return Error{ErrorCode::Configuration,
                     fmt::format("nothing was changed, because {} would get {}, which belongs to "
                                 "{}; name a file of its own",
                                 host.ssh.name(), name, owner)};
      }
    }
  }
  return {};
}

Result<std::vector<ClusterHost>> hosts_with_files(const OpenedDeployment& opened,
                                                  const fs::path& file,
                                                  const revision::DocumentFiles& document) {
  const Deployment& deployment = opened.deployment;
  std::error_code ignored;
  const fs::path folder = fs::absolute(file, ignored).parent_path();
  Result<std::vector<ClusterHost>> hosts = hosts_of(deployment, file, document.text);
  if (!hosts) return hosts;
  if (Status usable = check_files_of_ports(opened, folder); !usable) return usable.error();
  HostFiles sources;
  for (const auto& [name, source] : document.sources) {
    if (name.starts_with('/')) continue;  // It is also there under its relative path.
    if (path_below(folder, folder / name)) {
      sources[name] = public_file(source);
    } else {
      warn_of_outside_path((folder / name).lexically_normal());
    }
  }
  HostFiles plugins;
  for (const std::string& directory : deployment.plugin_directories) {
    if (Status added = add_plugins_below(directory, folder, plugins); !added) return added.error();
  }
  for (ClusterHost& host : *hosts) {
    host.document.insert(sources.begin(), sources.end());
    host.support = plugins;
    for (PrincipalId id{0}; id.value < deployment.principals.size(); ++id.value) {
      if (!host.has_node(deployment.principals[id.value].name)) continue;
      if (Status added = add_bundle_of(opened, file, folder, id, host); !added)
        return added.error();
    }
    if (Status added = add_bucket_credentials(deployment, host); !added) return added.error();
    if (Status own = check_only_own_keys(deployment, folder, host); !own) return own.error();
  }
  return hosts;
}

}  // namespace

bool ClusterHost::has_node(const std::string& name) const {
  return std::ranges::contains(nodes, name);
}

SurveyRequest ClusterHost::survey_request() const {
  SurveyRequest request{.text = document.at(service_file).content, .nodes = nodes};
  for (const HostFiles* const files : {&document, &support}) {
    for (const auto& [path, file] : *files) {
      if (!file.is_directory) request.paths.push_back(path);
    }
  }
  return request;
}

std::variant<std::vector<ClusterHost>, int> read_hosts(const fs::path& file, bool json) {
  const DeploymentReading reading = read_without_secrets(file, {}, true);
  if (!reading.ok()) {
    say_what_is_wrong(reading.diagnostics, reading.sources, json);
    return exit_code_of(reading);
  }
  auto hosts = hosts_of(*reading.deployment, file, reading.sources.front().text);
  if (!hosts) return fail(hosts.error(), json);
  return std::move(*hosts);
}

std::variant<std::vector<ClusterHost>, int> read_hosts_and_files(const fs::path& file, bool json) {
  const Result<std::string> text = read_text_file(file, limits::toml_size_max);
  revision::DocumentFiles document{text ? *text : ""};
  std::string problems;  // This drops the warnings, which the command on the host prints.
  OpenOptions options{.json = json, .problems = json ? nullptr : &problems};
  options.check_secrets = false;  // Those outside the folder may exist only on the hosts.
  options.text = text ? &*text : nullptr;
  options.read_source = document.recorder(file);
  const auto opening = open_deployment(file, options);
  fmt::print(stderr, "{}", problems);
  if (const int* const code = std::get_if<int>(&opening)) return *code;
  if (!text) return fail(text.error(), json);
  auto hosts = hosts_with_files(std::get<OpenedDeployment>(opening), file, document);
  if (!hosts) return fail(hosts.error(), json);
  return std::move(*hosts);
}

}  // namespace parley::ssh
