// SPDX-License-Identifier: Apache-2.0
#include "apps/host/admin/admin_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace parley {
namespace {

/// Closes a descriptor unless it was released.
class OwnedFd {
 public:
  explicit OwnedFd(int fd) : fd_(fd) {}
  ~OwnedFd() {
    if (fd_ >= 0) ::close(fd_);
  }
  OwnedFd(const OwnedFd&) = delete;
  OwnedFd& operator=(const OwnedFd&) = delete;

  int get() const { return fd_; }
  int release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

Error socket_fault(const std::filesystem::path& path, const char* what) {
  const int error = errno;
  return {ErrorCode::Io, path.string() + ": cannot " + what + ": " + std::strerror(error)};
}

int open_unix_socket() {
  return ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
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
  OwnedFd listener{open_unix_socket()};
  // Linux creates the file with the mode of the unbound socket.
  if (listener.get() < 0 || ::fchmod(listener.get(), 0600) != 0 ||
      !call_at(::bind, listener.get(), path_, directory.get())) {
    return socket_fault(path_, "bind a socket");
  }
  directory_ = directory.release();
  if (::listen(listener.get(), SOMAXCONN) != 0) return socket_fault(path_, "listen");
  return listener.release();
}

Result<int> connect_admin_socket(const std::filesystem::path& path) {
  const OwnedFd directory{::open(path.parent_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  if (directory.get() < 0) return socket_fault(path, "connect");
  OwnedFd connection{open_unix_socket()};
  if (connection.get() < 0 || !call_at(::connect, connection.get(), path, directory.get())) {
    return socket_fault(path, "connect");
  }
  return connection.release();
}

}  // namespace parley
