// SPDX-License-Identifier: Apache-2.0
#include "apps/host/startup/change_checks.h"

#include <fmt/format.h>
#include <unistd.h>

#include "apps/assembly/reload_rules.h"
#include "apps/host/frontend/client_ports.h"
#include "apps/host/os/socket.h"
#include "apps/host/revision/document.h"
#include "apps/host/startup/own_file.h"
#include "apps/host/storage/store_settings.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/text/unix_address.h"

namespace parley {
namespace {

Status check_own_addresses(const Deployment& deployment, PrincipalId node) {
  const PrincipalEntry& principal = deployment.principals[node.value];
  const bool separate = !principal.listen.empty();
  if (Status link = check_own_address(principal, separate ? "listen" : "address",
                                      separate ? principal.listen : principal.address);
      !link) {
    return link;
  }
  if (Status http = check_own_address(principal, "metrics", principal.metrics); !http) return http;
  for (const NodePort& port : ports_of_node(deployment, node)) {
    if (Status own = check_own_address(principal, port.key(), port.address); !own) return own;
  }
  return {};
}

}  // namespace

Status check_deployment_name(const revision::Revision& next, const std::string& expected) {
  const auto name =
      revision::value_of_setting(revision::setting_in(applied_settings(next), "deployment.name"));
  if (!name || name->text == expected) return {};
  return Error{ErrorCode::Configuration, "expected a file of deployment '" + expected +
                                             "', found one of '" + name->text + "'"};
}

Status check_base(const revision::ApplyRequest& request, const revision::Revision& current,
                  const std::vector<revision::PastRevision>& history) {
  if (!request.base || *request.base == current.number ||
      (*request.base + 1 == current.number &&
       request.change.content == current.documents.back().content))
    return {};
  std::string message = fmt::format(
      "nothing was changed, because the file is based on revision {}, and the cluster "
      "runs revision {}. Get its file with `parley config get`, and repeat your edit",
      *request.base, current.number);
  const auto base = std::ranges::find(history, *request.base, &revision::PastRevision::number);
  if (base != history.end()) {
    const std::vector<std::string> lines = revision::differences_between(
        revision::files_of(base->content), revision::files_of(current.documents.back().content));
    if (!lines.empty()) message += ". Changed since then:";
    for (const std::string& line : lines) message.append("\n  ").append(line);
  }
  return Error{ErrorCode::Configuration, message};
}

bool has_all_nodes_here(const revision::Revision& revision, const std::filesystem::path& data_dir,
                        const std::filesystem::path& keys) {
  return std::ranges::all_of(
      revision.nodes_in(revision::NodeStage::Joined).members(), [&](PrincipalId node) {
        std::error_code ignored;
        const std::filesystem::path& folder = revision.excused.contains(node) ? keys : data_dir;
        return std::filesystem::is_directory(folder / revision.nodes[node.value].name, ignored);
      });
}

Status check_transition(const OpenedDeployment& from, const OpenedDeployment& to,
                        const PrincipalSet& nodes) {
  const auto before = from.tables();
  const auto after = to.tables();
  if (!before || !after) return before ? after.error() : before.error();
  for (const PrincipalId node : nodes.members()) {
    if (Status fits = check_adoption(**before, **after, node); !fits) return fits;
  }
  return {};
}

Status check_own_address(const PrincipalEntry& principal, const std::string& key,
                         const std::string& address) {
  if (address.empty()) return {};
  if (is_unix_address(address)) {
    // The node may be running, so only the folder is checked.
    const std::filesystem::path folder =
        std::filesystem::path{socket_path_of(address)}.parent_path() / ".";
    if (::access(folder.c_str(), W_OK | X_OK) == 0) return {};
    return Error{ErrorCode::Configuration,
                 principal.name + '.' + key + ": this user cannot create " +
                     socket_path_of(address) + "; create its folder, and make that writable"};
  }
  const Result<SocketAddress> resolved = resolve_own_address(address);
  if (resolved && is_own_address(*resolved)) return {};
  const std::string reason =
      resolved ? address + " is not an address of this machine" : resolved.error().message;
  const char* const remedy =
      key == "address" ? "; if peers reach this node through that address, set `listen`" : "";
  return Error{ErrorCode::Configuration, principal.name + '.' + key + ": " + reason + remedy};
}

Status check_stores_and_ports(const Tables& tables, std::span<const PrincipalId> local_nodes) {
  if (Status stores = check_store_settings(tables); !stores) return stores;
  if (Status ports = check_client_ports(tables, local_nodes); !ports) return ports;
  for (const PrincipalId node : local_nodes) {
    if (Status own = check_own_addresses(tables.deployment, node); !own) return own;
  }
  return {};
}

}  // namespace parley
