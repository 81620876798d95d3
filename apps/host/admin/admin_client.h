// SPDX-License-Identifier: Apache-2.0
//
// How commands reach a node of a running deployment: through its administration socket, or, if
// that cannot be opened, at its `metrics` address. The password is sent only to an address of
// this machine. Blocks.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "apps/host/http/http_client.h"
#include "core/kernel/deployment.h"

namespace parley {

class AdminClient {
 public:
  AdminClient(const Deployment& deployment, PrincipalId node);

  const std::string& name() const { return name_; }
  /// Whether the socket's file exists. A killed node leaves it behind.
  bool has_socket() const;

  /// The error is Unavailable: the node cannot be reached, or gave no complete answer in time.
  Result<HttpAnswer> ask(std::string_view method, std::string_view path, std::string_view body,
                         Duration patience, bool wants_stream = false) const;

 private:
  std::string name_;
  std::filesystem::path socket_;
  std::string address_;    ///< Empty: the node has no HTTP port.
  std::string auth_file_;  ///< Empty: the deployment has no password.
};

}  // namespace parley
