// SPDX-License-Identifier: Apache-2.0
//
// All that NodeControl takes from outside. The production host implements it with sockets and
// files, and the simulator with its modelled network and disks. No function calls back before it
// returns.
#pragma once

#include <string>

#include "apps/service/service_driver.h"
#include "core/kernel/frame.h"
#include "core/kernel/node.h"

namespace parley {

class ObjectService;

enum class LogLevel : std::uint8_t { Info, Warning, Error };

struct StorageActivity {
  std::uint64_t syncs = 0;  ///< It changes whenever a sync completes.
  bool is_syncing = false;
  bool is_idle = true;  ///< All that the kernel has written is durable.
  bool has_failed = false;
  const char* awaited = nullptr;  ///< A resource that the store is waiting for, such as disk space.
};

class NodeEnvironment {
 public:
  /// Both outlive it.
  NodeEnvironment(const Node& kernel, ObjectService& service)
      : kernel_(kernel), service_(service) {}
  virtual ~NodeEnvironment() = default;

  const Node& kernel() const { return kernel_; }
  ObjectService& service() const { return service_; }
  /// The clocks, the timers and requests to the kernel.
  ServiceDriver& driver() const;
  const Tables& tables() const;
  PrincipalId self() const { return kernel_.self(); }
  Duration now() const { return driver().now(); }
  std::string name(PrincipalId node) const;
  std::string names(const PrincipalSet& nodes) const;

  virtual void dial(const PrincipalSet& peers) = 0;
  /// Whether a connection is open. It may still deliver nothing.
  virtual bool is_linked(PrincipalId peer) const = 0;
  /// The frame may be lost. It leaves with `flush`, or after the frames that are being received.
  virtual void send(PrincipalId peer, const Frame& frame) = 0;
  virtual void flush() = 0;
  /// Whether the peer's statements currently fail authentication.
  virtual bool rejects(PrincipalId peer, InstanceId instance) const = 0;
  /// Why the peer's code for the instance is incompatible with this node's; null if it is not.
  virtual const std::string* code_objection(PrincipalId peer, InstanceId instance) const = 0;

  virtual StorageActivity storage() const = 0;
  /// The node's data directory, for messages.
  virtual std::string directory() const = 0;
  /// Whether the instance has emitted a note whose name ends like this since the node started.
  virtual bool has_noted(InstanceId instance, std::string_view ending) const = 0;
  /// Whether the current revision is still starting the instance.
  virtual bool is_starting(InstanceId instance) const = 0;

  virtual void log(LogLevel level, const std::string& message) = 0;
  /// Ends the node.
  virtual void shut_down(const Error& reason) = 0;

 private:
  const Node& kernel_;
  ObjectService& service_;
};

}  // namespace parley
