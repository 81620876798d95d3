// SPDX-License-Identifier: Apache-2.0
//
// Forwards TCP connections from one loopback address to another, and records what passes in both
// directions. It stands between a node's advertised address and its listen address.
#pragma once

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <list>
#include <string>
#include <thread>

#include "tests/e2e/process.h"

namespace parley::e2e {

class RecordingRelay {
 public:
  RecordingRelay(const std::string& from, std::string to)
      : listener_(occupy(from)), target_(std::move(to)), acceptor_([this] { accept_all(); }) {}
  ~RecordingRelay() { finish(); }
  RecordingRelay(const RecordingRelay&) = delete;
  RecordingRelay& operator=(const RecordingRelay&) = delete;

  /// Stops the relay, and returns the bytes of each direction of each connection, concatenated.
  std::string finish() {
    if (stopping_.exchange(true)) return {};
    acceptor_.join();
    ::close(listener_);
    std::string recorded;
    for (Connection& connection : connections_) {
      connection.thread.join();
      recorded += connection.recorded[0] + connection.recorded[1];
    }
    return recorded;
  }

 private:
  static constexpr int poll_interval_ms = 20;

  struct Connection {
    std::array<std::string, 2> recorded;
    std::thread thread;
  };

  void accept_all() {
    while (!stopping_) {
      pollfd waiting{.fd = listener_, .events = POLLIN, .revents = 0};
      if (::poll(&waiting, 1, poll_interval_ms) <= 0) continue;
      const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      if (fd < 0) continue;
      Connection& connection = connections_.emplace_back();
      connection.thread = std::thread{[this, fd, &connection] { forward(fd, connection); }};
    }
  }

  void forward(int client, Connection& connection) const {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    to.sin_port =
        htons(static_cast<std::uint16_t>(std::stoi(target_.substr(target_.rfind(':') + 1))));
    const int server = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool open = ::connect(server, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) == 0;
    std::array<pollfd, 2> ends{pollfd{client, POLLIN, 0}, pollfd{server, POLLIN, 0}};
    std::array<char, 16'384> buffer{};
    while (open && !stopping_) {
      if (::poll(ends.data(), ends.size(), poll_interval_ms) <= 0) continue;
      for (std::size_t end = 0; open && end < ends.size(); ++end) {
        if (ends[end].revents == 0) continue;
        const ssize_t size = ::recv(ends[end].fd, buffer.data(), buffer.size(), 0);
        const std::size_t count = size > 0 ? static_cast<std::size_t>(size) : 0;
        connection.recorded[end].append(buffer.data(), count);
        open = size > 0 && ::send(ends[1 - end].fd, buffer.data(), count, MSG_NOSIGNAL) == size;
      }
    }
    ::close(client);
    ::close(server);
  }

  int listener_;
  std::string target_;
  std::atomic<bool> stopping_ = false;
  std::list<Connection> connections_;
  std::thread acceptor_;
};

}  // namespace parley::e2e
