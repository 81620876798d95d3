// SPDX-License-Identifier: Apache-2.0
//
// A redis-server of the test's own, empty, behind a socket file; and what it
// answers, byte by byte.
#pragma once

#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tests/e2e/process.h"

namespace parley::e2e {

/// Where the reply that begins at `at` ends; nullopt: it is not all there. Of RESP2
/// and of the parts of RESP3 that data commands use.
inline std::optional<std::size_t> reply_end(std::string_view bytes, std::size_t at) {
  const std::size_t line_end = bytes.find("\r\n", at);
  if (line_end == std::string_view::npos) return std::nullopt;
  const std::size_t next = line_end + 2;
  std::int64_t count = 0;
  std::from_chars(bytes.data() + at + 1, bytes.data() + line_end, count);
  switch (bytes[at]) {
    case '=':
    case '$': {
      if (count < 0) return next;
      const std::size_t end = next + static_cast<std::size_t>(count) + 2;
      return end <= bytes.size() ? std::optional{end} : std::nullopt;
    }
    case '*':
    case '~':
    case '%': {
      std::optional<std::size_t> end = next;
      const std::int64_t items = bytes[at] == '%' ? 2 * count : count;
      for (std::int64_t i = 0; i < items && end; ++i) {
        end = *end < bytes.size() ? reply_end(bytes, *end) : std::nullopt;
      }
      return end;
    }
    default:
      return next;
  }
}

class RedisServer {
 public:
  explicit RedisServer(const std::filesystem::path& directory,
                       const std::string& program = "redis-server")
      : socket_file_((directory / "redis.sock").string()) {
    const std::string folder = directory.string();
    pid_ = ::fork();
    if (pid_ == 0) {
      // SORT ... ALPHA follows the server's locale.
      ::execlp("env", "env", "LC_ALL=C", program.c_str(), "--port", "0", "--unixsocket",
               socket_file_.c_str(), "--dir", folder.c_str(), "--save", "", "--appendonly", "no",
               "--logfile", (folder + "/redis.log").c_str(), nullptr);
      ::_exit(127);
    }
    eventually([this] { return connect(); });
  }
  ~RedisServer() {
    if (socket_ >= 0) ::close(socket_);
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  RedisServer(const RedisServer&) = delete;

  bool serves() const { return socket_ >= 0; }
  int socket() const { return socket_; }

  /// The reply to one request; less of it if the server is gone.
  std::string ask(std::string_view request) {
    std::string reply;
    if (::send(socket_, request.data(), request.size(), MSG_NOSIGNAL) < 0) return reply;
    std::array<char, 1 << 16> room;
    while (reply.empty() || !reply_end(reply, 0)) {
      const ssize_t size = ::recv(socket_, room.data(), room.size(), 0);
      if (size <= 0) break;
      reply.append(room.data(), static_cast<std::size_t>(size));
    }
    return reply;
  }

  /// All that a connection of its own is answered, which then ends.
  std::string say_alone(std::string_view bytes) {
    const int kept = std::exchange(socket_, -1);
    std::string answer;
    if (connect()) {
      ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      ::shutdown(socket_, SHUT_WR);
      std::array<char, 1 << 16> room;
      for (ssize_t size; (size = ::recv(socket_, room.data(), room.size(), 0)) > 0;) {
        answer.append(room.data(), static_cast<std::size_t>(size));
      }
      ::close(socket_);
    }
    socket_ = kept;
    return answer;
  }

 private:
  bool connect() {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    socket_file_.copy(address.sun_path, sizeof(address.sun_path) - 1);
    const int made = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (::connect(made, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) {
      socket_ = made;
      return true;
    }
    ::close(made);
    return false;
  }

  std::string socket_file_;
  pid_t pid_ = -1;
  int socket_ = -1;
};

}  // namespace parley::e2e
