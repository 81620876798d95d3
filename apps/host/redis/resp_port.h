// SPDX-License-Identifier: Apache-2.0
//
// The Redis server of one node: limits, deadlines and counters around sessions. It serves what the
// deployment's [resp] names, to the connections of all the node's Redis ports.
#pragma once

#include "apps/host/node/client_port.h"
#include "apps/host/node/port_entrance.h"
#include "apps/host/redis/client_resources.h"
#include "apps/service/password.h"

namespace parley::resp {

/// Those of its functions that ClientPort has too mean the same.
class RedisServer {
 public:
  virtual ~RedisServer() = default;
  /// Takes the settings that the node's tables have now. Open connections stay logged in, and keep
  /// their timeouts and request size limit.
  virtual void configure(const Password& password) = 0;
  /// The address that INFO and CONFIG GET report, which is that of the first Redis port.
  virtual void set_address(std::string address) = 0;
  /// Takes over the descriptor of a new connection.
  virtual void accept(int fd, std::string peer, const std::shared_ptr<PortEntrance>& port) = 0;
  virtual void on_steps() = 0;
  virtual void on_memory_measured() = 0;

  virtual void stop() = 0;
  virtual bool idle() const = 0;
  virtual void add_metrics(MetricsText& out) const = 0;
  virtual ClientLoad load() const = 0;
  virtual ClientUsage usage() const = 0;
  virtual bool on_frame(PrincipalId from, ByteView frame) = 0;
  virtual void authorize(UserRequest request, ClientPort::Authorized done) const = 0;
};

/// Fails if the object of [resp] takes no Redis commands.
Status check_resp_object(const Tables& tables);

/// `resources` outlives the server. The error says what of [resp] cannot be had.
Result<std::unique_ptr<RedisServer>> make_redis_server(const ClientPortParts& parts,
                                                       ClientResources& resources,
                                                       const Password& password);

}  // namespace parley::resp
