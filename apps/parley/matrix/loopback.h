// SPDX-License-Identifier: Apache-2.0
//
// The sockets of a cluster of processes, all on 127.0.0.1 and served by the calling thread: the
// nodes' reserved ports, the clients' connections, and relays for a link that can be cut.
#pragma once

#include <list>

#include "apps/lab/matrix/cluster.h"

namespace parley::matrix {

class Loopback {
 public:
  Loopback() = default;
  ~Loopback();
  Loopback(const Loopback&) = delete;
  Loopback& operator=(const Loopback&) = delete;

  /// An address that a node can listen at, and that the system gives to no other process.
  Result<std::string> reserve();
  /// An address whose connections are relayed to `target`.
  Result<std::string> relay_to(const std::string& target);
  /// From now on, the relays drop every byte.
  void cut_relays() { is_cut_ = true; }
  std::shared_ptr<Stream> connect(const std::string& address);
  /// As Cluster::advance.
  void transfer(Duration most);

 private:
  struct Connection {
    int fd;
    std::shared_ptr<Stream> stream = std::make_shared<Stream>();
  };
  struct Relay {
    int fd;
    std::string target;
  };
  using StreamPair = std::pair<std::shared_ptr<Stream>, std::shared_ptr<Stream>>;

  void serve_relays();

  std::vector<int> reserved_;
  std::vector<Relay> relays_;
  std::vector<StreamPair> relayed_;
  std::list<Connection> connections_;
  bool is_cut_ = false;
};

}  // namespace parley::matrix
