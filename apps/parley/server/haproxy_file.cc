// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/haproxy_file.h"

#include <fmt/format.h>

#include "apps/host/deployment/address.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/service/resp_settings.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::string_view haproxy_template =
    R"(# One address for the Redis ports of the deployment {name}, for HAProxy 2.6 or later. Run it on
# each machine that has clients. When a node is added, removed or moved, write this file again
# with `parley config haproxy`, and reload HAProxy.
global
    fd-hard-limit 65536
    max-spread-checks 10ms
    # After a reload, the old process checks no node, so it must not keep its connections.
    hard-stop-after 2s

defaults
    mode tcp
    timeout connect 500ms
    timeout check 1s
    # Blocked clients and subscribers may be silent for days. This is the longest timeout.
    timeout client 24d
    timeout server 24d
    timeout client-fin 10s
    # A name that does not resolve disables only its own node, until the next reload.
    default-server init-addr libc,none

listen {name}
    bind {bind}
    option clitcpka
    clitcpka-idle 30s
    option redispatch 1
    retries 3
    # Without a leader, any ready node serves. Some clients need all their connections on one node.
    balance source
    hash-type consistent
{choices}    # A dead machine closes no connection, so its clients would otherwise wait forever.
{servers}
backend {name}.ready
    option httpchk GET /readyz{ready_query}
{checks})";

constexpr std::string_view haproxy_leader_template = R"(
# Only new connections follow the leader. A former leader keeps its clients, and forwards for them.
backend {name}.leader
    option httpchk GET /readyz?leader={object}
{checks})";

/// The port of [resp], or else the further Redis port that has taken its place.
std::string proxied_port(const Deployment& deployment) {
  std::string further;
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    std::string port = first_redis_port(deployment, node);
    if (port == resp_port_name) return port;
    if (further.empty() && !is_unix_address(listen_address(deployment, node, port)))
      further = std::move(port);
  }
  return further;
}

/// Empty if HAProxy on another machine can check the node and pass clients to it.
std::string haproxy_obstacle(const PrincipalEntry& node, const std::string& port,
                             const std::string& redis, const std::string& bind) {
  if (node.metrics.empty()) {
    return node.name +
           ": expected a `metrics` address, at which HAProxy checks the node; found none";
  }
  if (bind == reachable_address(node, redis))
    return "--bind: expected a free address, found the Redis port of " + node.name;
  if (has_loopback_host(node.address) || has_wildcard_host(node.address)) return {};
  for (const auto& [key, address] : {std::pair{port, redis}, {"metrics", node.metrics}}) {
    if (!has_loopback_host(address)) continue;
    return fmt::format("{}: expected a `{}` address that other machines can reach, found {}",
                       node.name, key, address);
  }
  return {};
}

}  // namespace

// Names and addresses need no quoting, because a deployment permits no special character in them.
Result<std::string> haproxy_file(const Deployment& deployment, const std::string& bind,
                                 const std::string& chosen_port) {
  const FrontendEntry* const chosen = find_frontend(deployment, chosen_port);
  if (!chosen_port.empty() && chosen_port != resp_port_name &&
      (chosen == nullptr || chosen->type != PortType::Redis)) {
    return Error{ErrorCode::Configuration,
                 "--port: expected resp or the name of a frontend of type redis, found '" +
                     printable(chosen_port) + '\''};
  }
  // One HAProxy can then load the files of several ports.
  const std::string name = deployment.name + (chosen == nullptr ? "" : '.' + chosen->name);
  const std::string& object = resp_of(deployment).object;
  std::string choices;
  std::string servers;
  std::string ready_checks;
  std::string leader_checks;
  const std::string port = chosen_port.empty() ? proxied_port(deployment) : chosen_port;
  for (PrincipalId id{0}; id.value < deployment.principals.size(); ++id.value) {
    const PrincipalEntry& node = deployment.principals[id.value];
    const std::string redis = listen_address(deployment, id, port);
    if (node.removed || redis.empty() || is_unix_address(redis)) continue;
    if (std::string obstacle = haproxy_obstacle(node, port, redis, bind); !obstacle.empty())
      return Error{ErrorCode::Configuration, std::move(obstacle)};
    if (!object.empty()) {
      choices +=
          fmt::format("    use-server {0} if {{ srv_is_up({1}.leader/{0}) }}\n", node.name, name);
    }
    servers +=
        fmt::format("    server {0} {1} track {2}.ready/{0} on-marked-down shutdown-sessions\n",
                    node.name, reachable_address(node, redis), name);
    const std::string check =
        fmt::format("    server {} {} check", node.name, reachable_address(node, node.metrics));
    ready_checks += check + " inter 500ms fastinter 200ms fall 3 rise 1\n";
    leader_checks += check + " inter 1s fall 1 rise 1\n";
  }
  if (servers.empty())
    return Error{ErrorCode::Configuration, "expected a node with a `" +
                                               (chosen == nullptr ? resp_port_name : port) +
                                               "` address, found none"};
  // The failure of another object must not turn away the clients of the store.
  const std::string ready_query = object.empty() ? "" : "?object=" + object;
  std::string text =
      fmt::format(haproxy_template, fmt::arg("name", name), fmt::arg("bind", bind),
                  fmt::arg("choices", choices), fmt::arg("servers", servers),
                  fmt::arg("ready_query", ready_query), fmt::arg("checks", ready_checks));
  if (object.empty()) return text;
  return text + fmt::format(haproxy_leader_template, fmt::arg("name", name),
                            fmt::arg("object", object), fmt::arg("checks", leader_checks));
}

}  // namespace parley
