// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/unix_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "apps/host/os/owned_fd.h"

namespace parley {
namespace {

Error unix_socket_fault(const std::filesystem::path& path, const char* what) {
  const int error = errno;
  return {ErrorCode::Io, path.string() + ": cannot " + what + ": " + std::strerror(error)};
}

int open_unix_socket() {
  return ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

std::filesystem::path folder_of_socket(const std::filesystem::path& path) {
  return path.has_parent_path() ? path.parent_path() : ".";
}

int open_folder_of_socket(const std::filesystem::path& path) {
  return ::open(folder_of_socket(path).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/// Calls bind or connect. A path that is too long is reached through its open directory.
template <class Call>
bool call_at(Call call, int fd, const std::filesystem::path& path, int directory) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::string name = path.string();
  if (name.size() >= sizeof(address.sun_path)) {
    name = "/proc/self/fd/" + std::to_string(directory) + "/" + path.filename().string();
  }
  if (name.size() >= sizeof(address.sun_path)) {
    errno = ENAMETOOLONG;
    return false;
  }
  std::copy(name.begin(), name.end(), address.sun_path);
  return call(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
}

}  // namespace

Result<int> listen_unix(const std::filesystem::path& path, int directory, mode_t mode) {
  OwnedFd listener{open_unix_socket()};
  // Linux creates the file with the mode of the unbound socket, less the umask.
  if (listener.get() < 0 || ::fchmod(listener.get(), mode) != 0 ||
      !call_at(::bind, listener.get(), path, directory)) {
    return unix_socket_fault(path, "bind a socket");
  }
  if (::fchmodat(directory, path.filename().c_str(), mode, 0) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    const Error failure = unix_socket_fault(path, "listen");
    ::unlinkat(directory, path.filename().c_str(), 0);
    return failure;
  }
  return listener.release();
}

Result<int> connect_unix(const std::filesystem::path& path) {
  const OwnedFd directory{open_folder_of_socket(path)};
  if (directory.get() < 0) return unix_socket_fault(path, "connect");
  OwnedFd connection{open_unix_socket()};
  if (connection.get() < 0 || !call_at(::connect, connection.get(), path, directory.get())) {
    return unix_socket_fault(path, "connect");
  }
  return connection.release();
}

Status check_unix_listener(const std::filesystem::path& path) {
  const OwnedFd directory{open_folder_of_socket(path)};
  if (directory.get() < 0 || ::access(folder_of_socket(path).c_str(), W_OK | X_OK) != 0)
    return unix_socket_fault(path, "create a socket in its folder");
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0) return {};
  if (!S_ISSOCK(status.st_mode))
    return Error{ErrorCode::Io, path.string() + ": expected a socket, found another file"};
  const OwnedFd probe{open_unix_socket()};
  if (!call_at(::connect, probe.get(), path, directory.get()) && errno == ECONNREFUSED) return {};
  return Error{ErrorCode::Io, path.string() + ": another process is listening on that socket"};
}

Result<int> listen_unix_for_all(const std::filesystem::path& path) {
  if (const Status free = check_unix_listener(path); !free) return free.error();
  ::unlink(path.c_str());
  const OwnedFd directory{open_folder_of_socket(path)};
  return listen_unix(path, directory.get(), 0666);
}

}  // namespace parley
