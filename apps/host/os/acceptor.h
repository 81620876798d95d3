// SPDX-License-Identifier: Apache-2.0
//
// A listening socket that hands out its connections, and that waits instead of
// spinning while the process has no descriptor left for them.
#pragma once

#include <functional>
#include <string>

#include "apps/host/os/event_loop.h"
#include "apps/host/os/socket.h"
#include "core/base/result.h"

namespace parley {

/// Whether a new connection has got one of the descriptors that the process keeps for its files and
/// links. Each port may hold only a few of those.
bool is_reserved_descriptor(int fd);
/// Whether the next connection would get such a descriptor, or none.
bool lacks_descriptors();

class Acceptor {
 public:
  /// Takes over the descriptor of a new connection.
  using Take = std::function<void(int fd, const SocketAddress& peer)>;

  /// `who`: the node's name, for the log.
  Acceptor(EventLoop& loop, std::string who, Take take);
  ~Acceptor() { close(); }
  Acceptor(const Acceptor&) = delete;

  /// Listens at "host:port" or "unix:PATH", in place of an earlier address. The error names the
  /// address, and the earlier one then stays in use.
  Status listen(const std::string& address);
  /// Takes over a socket that already listens.
  void listen_on(int fd);
  /// Effect: takes no new connection.
  void close();
  /// The same after those that wait in the queue, which closing would reset.
  void close_after_queue();
  /// Where it listens; empty when it does not.
  std::string address() const;
  /// How often there was nothing left for a connection.
  std::uint64_t failures() const { return failures_; }

 private:
  Status open(const std::string& text);
  void listen_on_other_loopback(const std::string& text, const SocketAddress& first);
  void on_readable(Descriptor& socket);

  EventLoop& loop_;
  std::string who_;
  Take take_;
  std::string text_;         ///< The address as it was given.
  std::string socket_file_;  ///< Empty unless it listens on a Unix socket.
  Descriptor socket_;
  Descriptor other_loopback_;  ///< Open if the host name stands for both 127.0.0.1 and ::1.
  LoopTimer retry_;
  std::uint64_t failures_ = 0;
};

}  // namespace parley
