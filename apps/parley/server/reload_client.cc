// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/reload_client.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <sstream>

#include "apps/host/admin/admin_socket.h"
#include "apps/host/http/http_client.h"
#include "apps/host/startup/exit_codes.h"

namespace parley {
namespace {

constexpr Duration reload_patience = 60s;

struct NodeAnswer {
  enum class Kind : std::uint8_t { Applied, Refused, Stopped, Silent };
  Kind kind;
  std::string message{};
  std::string nodes{};  ///< All nodes of the process that answered.
};

NodeAnswer post_reload(const Deployment& deployment, PrincipalId node, std::string_view path,
                       std::string_view body) {
  const std::filesystem::path socket = admin_socket_path(deployment, node);
  const Result<int> fd = connect_admin_socket(socket);
  if (!fd) {
    const std::string& why = fd.error().message;
    const bool stopped =
        why.contains(std::strerror(ENOENT)) || why.contains(std::strerror(ECONNREFUSED));
    return {stopped ? NodeAnswer::Kind::Stopped : NodeAnswer::Kind::Silent, why};
  }
  const Result<HttpAnswer> answer = ask_http_over(
      *fd, socket.string(), {.method = "POST", .path = path, .body = body}, reload_patience);
  if (!answer) return {NodeAnswer::Kind::Silent, answer.error().message};
  if (answer->status != 200 && answer->status != 409) {
    return {NodeAnswer::Kind::Refused, "this process cannot reload; restart it"};
  }
  std::string message = answer->body.substr(answer->body.find('\n') + 1);
  if (message.ends_with('\n')) message.pop_back();
  return {answer->status == 200 ? NodeAnswer::Kind::Applied : NodeAnswer::Kind::Refused,
          std::move(message), answer->body.substr(0, answer->body.find('\n'))};
}

std::string indented_lines(const std::string& text) {
  std::string out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) out += "  " + line + '\n';
  return out;
}

}  // namespace

std::vector<PrincipalId> nodes_with_data_here(const Deployment& deployment) {
  std::vector<PrincipalId> nodes;
  for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
    std::error_code ignored;
    const auto directory =
        std::filesystem::path{deployment.data_dir} / deployment.principals[i].name;
    if (std::filesystem::is_directory(directory, ignored)) nodes.push_back(PrincipalId{i});
  }
  return nodes;
}

void reload_keys_of(const Deployment& deployment, const std::vector<PrincipalId>& nodes) {
  for (const PrincipalId node : nodes) post_reload(deployment, node, "/reload/keys", "");
}

bool has_edits_to_reload(const Deployment& deployment, PrincipalId node) {
  const NodeAnswer answer = post_reload(deployment, node, "/reload/compare", "");
  // A process that lacks the route refuses too, but names no nodes.
  return answer.kind == NodeAnswer::Kind::Refused && !answer.nodes.empty();
}

ReloadTally reload_nodes(const OpenedDeployment& opened, const std::vector<PrincipalId>& nodes) {
  ReloadTally tally;
  std::map<std::string, NodeAnswer> answers;  // A process reloads once for all of its nodes.
  for (const PrincipalId node : nodes) {
    const std::string& name = opened.deployment.principals[node.value].name;
    if (!answers.contains(name)) {
      const NodeAnswer answer =
          post_reload(opened.deployment, node, "/reload", opened.digests.exact);
      std::istringstream names{name + ' ' + answer.nodes};
      for (std::string each; names >> each;) answers.emplace(each, answer);
    }
    const NodeAnswer& answer = answers.at(name);
    switch (answer.kind) {
      case NodeAnswer::Kind::Applied:
        fmt::print("{}: reloaded: {}\n", name, answer.message);
        break;
      case NodeAnswer::Kind::Refused:
        fmt::print("{}: refused, and keeps its configuration:\n{}", name,
                   indented_lines(answer.message));
        tally.exit_code = exit_code::configuration;
        break;
      case NodeAnswer::Kind::Stopped:
        fmt::print("{}: not running on this machine\n", name);
        ++tally.stopped;
        break;
      case NodeAnswer::Kind::Silent:
        fmt::print("{}: no answer: {}\n", name, answer.message);
        if (tally.exit_code == exit_code::ok) tally.exit_code = exit_code::unavailable;
        break;
    }
    static_cast<void>(std::fflush(stdout));
  }
  return tally;
}

}  // namespace parley
