// SPDX-License-Identifier: Apache-2.0
#include "apps/host/admin/admin_socket.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "apps/host/os/owned_fd.h"
#include "apps/host/os/unix_socket.h"

namespace parley {
namespace {

Error socket_fault(const std::filesystem::path& path, const char* what) {
  const int error = errno;
  return {ErrorCode::Io, path.string() + ": cannot " + what + ": " + std::strerror(error)};
}

Result<int> open_private_directory(const std::filesystem::path& path) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return socket_fault(path, "create it");
  OwnedFd directory{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  struct stat status {};
  if (directory.get() < 0 || ::fstat(directory.get(), &status) != 0) {
    return socket_fault(path, "open it as a directory");
  }
  if (status.st_uid != ::geteuid()) {
    return Error{ErrorCode::Io, path.string() + ": the directory belongs to another user"};
  }
  if (::fchmod(directory.get(), 0700) != 0) return socket_fault(path, "restrict its permissions");
  return directory.release();
}

}  // namespace

std::filesystem::path admin_socket_path(const Deployment& deployment, PrincipalId node) {
  const auto& principals = deployment.principals;
  const bool taken = std::any_of(principals.begin(), principals.end(),
                                 [](const PrincipalEntry& each) { return each.name == "run"; });
  return std::filesystem::path{deployment.data_dir} / (taken ? "run.sockets" : "run") /
         (principals[node.value].name + ".sock");
}

AdminSocket::~AdminSocket() {
  if (directory_ < 0) return;
  ::unlinkat(directory_, path_.filename().c_str(), 0);
  ::close(directory_);
}

Result<int> AdminSocket::listen() {
  const Result<int> opened = open_private_directory(path_.parent_path());
  if (!opened) return opened.error();
  OwnedFd directory{*opened};
  const std::filesystem::path file = path_.filename();
  struct stat status {};
  if (::fstatat(directory.get(), file.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0) {
    if (!S_ISSOCK(status.st_mode)) {
      return Error{ErrorCode::Io, path_.string() + ": expected a socket, found another file"};
    }
    ::unlinkat(directory.get(), file.c_str(), 0);
  }
  Result<int> listener = listen_unix(path_, directory.get(), 0600);
  if (listener) directory_ = directory.release();
  return listener;
}

Result<int> connect_admin_socket(const std::filesystem::path& path) {
  return connect_unix(path);
}

}  // namespace parley
