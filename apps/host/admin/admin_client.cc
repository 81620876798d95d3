// SPDX-License-Identifier: Apache-2.0
#include "apps/host/admin/admin_client.h"

#include "apps/host/admin/admin_socket.h"
#include "apps/host/admin/http_password.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/secret_file.h"
#include "apps/host/os/socket.h"
#include "apps/service/resp_settings.h"

namespace parley {
namespace {

/// Whether a connection to the address stays on the loopback interface.
bool stays_on_loopback(const SocketAddress& address) {
  const std::string text = address.text();
  return address.is_loopback() || text.starts_with("0.0.0.0:") || text.starts_with("[::]:");
}

}  // namespace

AdminClient::AdminClient(const Deployment& deployment, PrincipalId node)
    : name_(deployment.principals[node.value].name),
      socket_(admin_socket_path(deployment, node)),
      address_(reachable_address(deployment.principals[node.value],
                                 deployment.principals[node.value].metrics)),
      auth_file_(resp_of(deployment).auth_file) {}

bool AdminClient::has_socket() const {
  std::error_code ignored;
  return std::filesystem::is_socket(socket_, ignored);
}

Result<HttpAnswer> AdminClient::ask(std::string_view method, std::string_view path,
                                    std::string_view body, Duration patience,
                                    bool wants_stream) const {
  HttpQuestion question{.method = method, .path = path, .body = body, .wants_stream = wants_stream};
  const Result<int> local = connect_admin_socket(socket_);
  if (local) return ask_http_over(*local, socket_.string(), question, patience);
  if (address_.empty()) {
    return Error{ErrorCode::Unavailable,
                 local.error().message + "; " + name_ + " has no `metrics` address either"};
  }
  const Result<SocketAddress> to = resolve_address(address_, false);
  if (!to) return to.error();
  const Result<int> fd = connect_tcp(*to);
  if (!fd) return fd.error();
  const Result<std::string> password =
      stays_on_loopback(*to) ? read_password_file(auth_file_) : Result<std::string>{std::string{}};
  if (password && !password->empty()) question.authorization = basic_authorization(*password);
  Result<HttpAnswer> answer = ask_http_over(*fd, address_, question, patience);
  if (answer && answer->status == 401 && !password) {
    answer->body = name_ + " requires the password: " + password.error().message;
  }
  return answer;
}

}  // namespace parley
