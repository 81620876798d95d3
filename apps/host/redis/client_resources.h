// SPDX-License-Identifier: Apache-2.0
//
// What all client ports of a node share: the budgets of their buffers, which shrink as the stored
// data grows, and the threads that move their bytes.
#pragma once

#include "apps/host/node/client_port.h"
#include "apps/host/os/socket_threads.h"
#include "apps/host/redis/client_buffers.h"
#include "apps/service/client_memory.h"

namespace parley::resp {

class ClientResources {
 public:
  /// `on_measured` follows each measurement of the stored data.
  ClientResources(const ClientPortParts& parts, Task on_measured);

  /// Takes the settings that the node's tables have now.
  void configure();
  /// A timer calls it too.
  void measure();
  void stop() { timer_.cancel(); }

  const ClientMemory& memory() const { return memory_; }
  ClientBuffers& buffers() { return buffers_; }
  SocketThreads& socket_threads() { return socket_threads_; }

 private:
  void fit_buffers();

  const ClientPortParts parts_;
  Task on_measured_;
  ClientMemory memory_;
  ClientBuffers buffers_;
  SocketThreads socket_threads_{parts_.loop, [this] { return buffers_.requests().spare(); }};
  LoopTimer timer_{parts_.loop, [this] { measure(); }};
};

}  // namespace parley::resp
