// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/status_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <utility>

#include "apps/control/status/configuration.h"
#include "apps/control/status/summary.h"
#include "apps/host/admin/admin_socket.h"
#include "apps/host/dashboard/status_json.h"
#include "apps/host/deployment/address.h"
#include "apps/host/http/http_client.h"

namespace parley {
namespace {

using dashboard::ClusterStatus;
using dashboard::NodeStatus;

/// A node may pause for 1.6 s between rounds, and then wait 1 s for its peers.
constexpr Duration status_patience = 4s;

/// The route needs no password, so none is sent.
Result<HttpAnswer> request_status(const Deployment& deployment, PrincipalId node) {
  const std::filesystem::path socket = admin_socket_path(deployment, node);
  if (const Result<int> local = connect_admin_socket(socket)) {
    return ask_http_over(*local, socket.string(), {.method = "GET", .path = "/status"},
                         status_patience);
  }
  const PrincipalEntry& principal = deployment.principals[node.value];
  if (principal.metrics.empty()) {
    return Error{ErrorCode::Unavailable,
                 "it has no `metrics` address, and its administration socket cannot be opened"};
  }
  return ask_http(reachable_address(principal, principal.metrics), "GET", "/status", "",
                  status_patience);
}

Result<ClusterStatus> status_from(const Deployment& deployment, PrincipalId node) {
  const Result<HttpAnswer> answer = request_status(deployment, node);
  if (!answer) return answer.error();
  std::optional<ClusterStatus> status = dashboard::decode_status(answer->body);
  if (answer->status != 200 || !status) {
    return Error{ErrorCode::Unavailable,
                 "its address answered GET /status with HTTP " + std::to_string(answer->status) +
                     " and no status; it may be another program or an older Parley"};
  }
  if (status->deployment != deployment.name) {
    return Error{ErrorCode::Unavailable,
                 "its address belongs to a node of the deployment " + status->deployment};
  }
  return *std::move(status);
}

bool may_be_byzantine(const Deployment& deployment, PrincipalId node) {
  return std::ranges::any_of(deployment.objects, [&](const ObjectEntry& object) {
    return object.is_byzantine() && object.membership.members.contains(node);
  });
}

/// Nodes that run on this machine come first.
std::vector<PrincipalId> nodes_to_ask(const Deployment& deployment) {
  std::vector<PrincipalId> nodes;
  nodes.reserve(deployment.principals.size());
  for (std::uint32_t node = 0; node < deployment.principals.size(); ++node) {
    if (!deployment.principals[node].removed) nodes.emplace_back(node);
  }
  std::ranges::stable_partition(nodes, [&](PrincipalId node) {
    std::error_code ignored;
    return std::filesystem::is_socket(admin_socket_path(deployment, node), ignored);
  });
  std::ranges::stable_partition(
      nodes, [&](PrincipalId node) { return !may_be_byzantine(deployment, node); });
  nodes.resize(std::min(nodes.size(), dashboard::shown_nodes_max));
  return nodes;
}

/// A replica of a Byzantine backend is believed only about itself.
Result<ClusterStatus> trusted_status_from(const Deployment& deployment, PrincipalId node) {
  Result<ClusterStatus> answer = status_from(deployment, node);
  if (!answer || !may_be_byzantine(deployment, node)) return answer;
  const std::string& name = deployment.principals[node.value].name;
  std::erase_if(answer->nodes, [&](const NodeStatus& each) { return each.name != name; });
  answer->removed.clear();
  for (const ObjectEntry& object : deployment.objects) {
    std::erase_if(answer->instances, [&](const auto& each) { return each.name == object.name; });
    answer->instances.push_back(dashboard::describe_object(deployment, object));
  }
  return answer;
}

void add_answer(ClusterStatus& status, const std::string& node, Result<ClusterStatus> answer) {
  if (!answer) {
    auto known = std::ranges::find(status.nodes, node, &NodeStatus::name);
    if (known == status.nodes.end()) known = status.nodes.insert(known, {.name = node});
    if (known->answers()) return;
    known->reason += (known->reason.empty() ? "" : "; ") + answer.error().message;
    return;
  }
  if (status.observer.empty()) {
    status.observer = answer->observer;
    status.routes = answer->routes;
    // After `parley apply`, the cluster knows its nodes better than a file that may be outdated.
    const auto has_revision = [](const NodeStatus& each) {
      return each.report && each.report->revision > 0;
    };
    if (status.nodes.empty() && std::ranges::any_of(answer->nodes, has_revision))
      status.nodes_total = 0;
  }
  dashboard::merge(status, std::move(answer).value());
}

/// A running node reports every node of its cluster, unless there are too many to show.
void note_unlisted_nodes(ClusterStatus& status, const Deployment& file) {
  if (status.observer.empty() || status.nodes_total > dashboard::shown_nodes_max) return;
  for (const PrincipalEntry& node : file.principals) {
    if (node.removed || std::ranges::contains(status.nodes, node.name, &NodeStatus::name) ||
        std::ranges::contains(status.removed, node.name))
      continue;
    status.notes.push_back("This file lists " + node.name +
                           ", but the cluster does not. If that node is new, start it, and add it "
                           "with `parley apply`.");
  }
}

}  // namespace

Result<ClusterStatus> query_status_at(const std::string& address) {
  const Result<HttpAnswer> answer = ask_http(address, "GET", "/status", "", status_patience);
  std::optional<ClusterStatus> status =
      answer && answer->status == 200 ? dashboard::decode_status(answer->body) : std::nullopt;
  if (status) return *std::move(status);
  const std::string found = answer
                                ? fmt::format("{} answered GET /status with HTTP {} and no status",
                                              address, answer->status)
                                : answer.error().message;
  return Error{ErrorCode::Unavailable,
               found + "; expected the `metrics` address of a running node, not its Redis port"};
}

std::optional<ClusterStatus> query_local_status(const Deployment& places) {
  for (PrincipalId node{0}; node.value < places.principals.size(); ++node.value) {
    const Result<HttpAnswer> answer = request_status(places, node);
    if (answer && answer->status == 200) return dashboard::decode_status(answer->body);
  }
  return std::nullopt;
}

ClusterStatus query_status(const Deployment& deployment) {
  const auto name = [&](PrincipalId node) { return deployment.principals[node.value].name; };
  ClusterStatus status{.deployment = deployment.name,
                       .nodes_total = deployment.principals.size() - deployment.removed().size()};
  const std::vector<PrincipalId> nodes = nodes_to_ask(deployment);
  add_answer(status, name(nodes.front()), trusted_status_from(deployment, nodes.front()));

  std::vector<std::pair<PrincipalId, std::future<Result<ClusterStatus>>>> pending;
  for (const PrincipalId node : nodes) {
    const auto known = std::ranges::find(status.nodes, name(node), &NodeStatus::name);
    const bool wanted = known == status.nodes.end()
                            ? status.observer.empty() || may_be_byzantine(deployment, nodes.front())
                            : !known->answers();
    if (node == nodes.front() || !wanted) continue;
    pending.emplace_back(
        node, std::async(std::launch::async, trusted_status_from, std::cref(deployment), node));
  }
  for (auto& [node, answer] : pending) add_answer(status, name(node), answer.get());

  for (NodeStatus& node : status.nodes) {
    const auto entry = std::ranges::find(deployment.principals, node.name, &PrincipalEntry::name);
    if (node.addresses.link.empty() && entry != deployment.principals.end())
      node.addresses = {entry->address, entry->resp, entry->metrics};
  }
  std::ranges::stable_sort(status.nodes, {}, [&](const NodeStatus& node) {
    return std::ranges::find(deployment.principals, node.name, &PrincipalEntry::name);
  });
  dashboard::summarize(status);
  note_unlisted_nodes(status, deployment);
  return status;
}

}  // namespace parley
