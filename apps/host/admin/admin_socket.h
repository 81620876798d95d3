// SPDX-License-Identifier: Apache-2.0
//
// A node's administration socket, DATA_DIR/run/NODE.sock. Only its owner can open it: the
// directory has mode 0700 and the socket 0600 from the moment they exist. It lies outside the
// node's own directory, because tools that copy directories fail on sockets. The path may be
// longer than a socket address.
#pragma once

#include <filesystem>
#include <utility>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

std::filesystem::path admin_socket_path(const Deployment& deployment, PrincipalId node);

/// Owns the socket's file, and removes it when destroyed.
class AdminSocket {
 public:
  explicit AdminSocket(std::filesystem::path path) : path_(std::move(path)) {}
  ~AdminSocket();
  AdminSocket(const AdminSocket&) = delete;
  AdminSocket& operator=(const AdminSocket&) = delete;

  /// Returns a non-blocking listening descriptor, which the caller owns. Replaces the socket that
  /// a killed node left. Precondition: this process holds the lock of the node's directory.
  Result<int> listen();

 private:
  std::filesystem::path path_;
  int directory_ = -1;  ///< Open while the file exists.
};

/// Returns a connected non-blocking descriptor, which the caller owns.
Result<int> connect_admin_socket(const std::filesystem::path& path);

}  // namespace parley
