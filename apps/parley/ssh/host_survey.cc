// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/ssh/host_survey.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "apps/control/start/first_contact.h"
#include "apps/host/os/socket.h"
#include "apps/host/revision/document.h"
#include "apps/host/revision/founding_key.h"
#include "apps/host/revision/settings.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/host/storage/local_files.h"
#include "apps/parley/server/change_client.h"
#include "apps/parley/server/local_store.h"
#include "apps/parley/server/status_query.h"
#include "apps/parley/ssh/host_folder.h"
#include "apps/parley/ssh/node_service.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/text/unix_address.h"

namespace parley::ssh {
namespace {

/// The host may still lack the plugins and the secrets that the text names.
Result<Deployment> deployment_on_host(const std::filesystem::path& file, const std::string& text) {
  DeploymentReading reading =
      read_deployment(SourceText{file.string(), text}, schemas_of(PluginScan{}),
                      {.check_secrets = false, .observes = true});
  if (reading.ok()) return *std::move(reading.deployment);
  const auto first = std::ranges::find(reading.diagnostics, Severity::Error, &Diagnostic::severity);
  return Error{
      ErrorCode::Configuration,
      "its release of Parley, or its environment, does not fit the file: " + first->message};
}

std::string name_in_file(const std::filesystem::path& file) {
  const Result<std::string> text = read_whole_file(file);
  const TomlValue tree = revision::tree_of_file(text ? *text : "");
  const TomlEntry* const table = tree.find("deployment");
  const TomlEntry* const name = table == nullptr ? nullptr : table->value.find("name");
  return name == nullptr ? "" : name->value.text;
}

/// A wrong address must not replace the files of another node, or give its host these keys. Nor may
/// a changed data_dir make a node look new.
Status check_host_is_ours(const std::filesystem::path& file, const Deployment& wanted,
                          const std::vector<std::string>& nodes) {
  const Deployment present = configured_directories(file);
  std::string foreign;
  for (const PrincipalEntry& node : present.principals) {
    if (present.data_dir.empty() || !has_data_here(present, node.name)) continue;
    if (const std::string name = name_in_file(file); !name.empty() && name != wanted.name) {
      return Error{ErrorCode::Configuration,
                   fmt::format("it has data of the deployment '{}', not '{}'", name, wanted.name)};
    }
    if (!std::ranges::contains(nodes, node.name)) {
      foreign = node.name;
    } else if (has_data_here(wanted, node.name)) {
      return {};
    } else {
      return Error{ErrorCode::Configuration,
                   fmt::format("{} has its data in {}, but the file says {}", node.name,
                               present.data_dir, wanted.data_dir)};
    }
  }
  if (foreign.empty()) return {};
  return Error{ErrorCode::Configuration,
               fmt::format("it has the data of {0}, which the file does not place there. Check the "
                           "address. To reuse the host of a removed node, rename {1}/{0}",
                           foreign, present.data_dir)};
}

/// A waiting node opens its client ports only when it joins, which would be too late to find out.
Status check_free_ports(const Deployment& deployment, const std::string& name) {
  const auto node = std::ranges::find(deployment.principals, name, &PrincipalEntry::name);
  const PrincipalId id{static_cast<std::uint32_t>(node - deployment.principals.begin())};
  std::vector<std::string> addresses{node->listen.empty() ? node->address : node->listen,
                                     node->metrics};
  for (const NodePort& port : ports_of_node(deployment, id)) addresses.push_back(port.address);
  for (const std::string& address : addresses) {
    if (address.empty() || is_unix_address(address)) continue;
    const Result<SocketAddress> own = resolve_own_address(address);
    const Result<int> fd = own ? listen_tcp(*own) : own.error();
    if (!fd) return Error{fd.error().code, name + " could not start: " + fd.error().message};
    ::close(*fd);
  }
  return {};
}

Result<NodeFacts> survey_node(const Deployment& deployment, const std::string& name,
                              bool checks_delivery) {
  if (!std::ranges::contains(deployment.principals, name, &PrincipalEntry::name))
    return Error{ErrorCode::Configuration, "the file has no node " + name};
  const Result<revision::ChangeView> view = ChangeClient{deployment, name}.current();
  NodeFacts node{.knows_cluster = knows_cluster(local_file(deployment.data_dir) / name),
                 .answers = view.ok(),
                 .is_trusted = view && view->is_trusted};
  node.has_data = node.knows_cluster || node.answers || has_data_here(deployment, name);
  if (!checks_delivery || node.has_data) return node;
  const Result<bool> is_active = is_service_active(name);
  if (!is_active) return is_active.error();
  node.is_active = *is_active;
  const Status free = node.is_active ? Status{} : check_free_ports(deployment, name);
  if (!free) return free.error();
  return node;
}

}  // namespace

Result<HostSurvey> survey_host(const std::filesystem::path& folder, const SurveyRequest& request) {
  if (request.checks_delivery && ::access(folder.c_str(), W_OK | X_OK) != 0) {
    return Error{ErrorCode::Io,
                 folder.string() + " is missing or read-only; the parley package creates it"};
  }
  const std::filesystem::path file = folder / service_file;
  const Result<Deployment> wanted = deployment_on_host(file, request.text);
  if (!wanted) return wanted.error();
  if (Status ours = check_host_is_ours(file, *wanted, request.nodes); !ours) return ours.error();
  HostSurvey survey;
  for (const std::string& name : request.nodes) {
    const Result<NodeFacts> node = survey_node(*wanted, name, request.checks_delivery);
    if (!node) return node.error();
    survey.nodes.emplace(name, *node);
  }
  for (const std::string& path : request.paths) {
    if (std::error_code error; !std::filesystem::exists(folder / path, error) && !error) continue;
    const Result<std::string> content = read_whole_file(folder / path);
    if (!content) return content.error();
    survey.digests.emplace(path, digest_of_content(*content));
  }
  return survey;
}

Result<ClusterView> view_cluster(const std::filesystem::path& folder, const HostFiles& proposal) {
  revision::DocumentFiles files;
  for (const auto& [path, file] : proposal)
    (path == service_file ? files.text : files.sources[path]) = file.content;
  const Result<Deployment> wanted = deployment_on_host(folder / service_file, files.text);
  if (!wanted) return wanted.error();
  const auto history = ChangeClient{*wanted, ""}.history();
  if (!history) return history.error();
  const auto status = query_local_status(*wanted);
  if (!status) return Error{ErrorCode::Unavailable, "its node has stopped answering"};
  ClusterView view;
  for (const dashboard::NodeStatus& node : status->nodes) view.answers[node.name] = node.answers();
  revision::DocumentFiles running = revision::files_of(history->back().content);
  revision::SettingValues was = revision::settings_of(revision::tree_of_file(running.text));
  revision::SettingValues now = revision::settings_of(revision::tree_of_file(files.text));
  for (const auto& [node, answers] : view.answers) {
    const std::string key = "principals." + node + ".address";
    if (was.contains(key) && was[key] != now[key]) view.moved.push_back(node);
  }
  running.text = revision::without_founding(running.text);
  files.text = revision::without_founding(files.text);
  if (auto adapted = revision::with_local_paths(running.text, files.text)) running.text = *adapted;
  view.edits = revision::differences_between(running, files);
  return view;
}

}  // namespace parley::ssh
