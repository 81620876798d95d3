// SPDX-License-Identifier: Apache-2.0
//
// The ports of a node that clients connect to, served on the node's own loop. The host opens, stops
// and measures them as one, and knows nothing of their protocols.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "apps/host/node/driver.h"
#include "apps/host/os/event_loop.h"
#include "apps/host/os/metrics.h"
#include "apps/service/frontend/frontend_settings.h"
#include "core/base/result.h"
#include "core/kernel/tables.h"

namespace parley {

class NodeService;
class ObjectService;
struct ProcessFacts;

/// What the dashboard shows of a port.
struct ClientLoad {
  std::uint64_t connections = 0;
  std::uint64_t commands = 0;  ///< Since the start.
  DurationHistogram command_seconds{std::chrono::microseconds{1}};
  std::uint64_t memory_refusals = 0;  ///< Writes that got -OOM, since the start.
};

/// What the status shows of a port. It takes longer to collect than ClientLoad.
struct ClientUsage {
  std::map<std::string, std::uint64_t> commands{};  ///< By name.
  std::map<std::string, std::uint64_t> errors{};    ///< By the code of the reply.
  /// In seconds since the Unix epoch, by certificate_use_of.
  std::map<std::string, std::int64_t> certificate_expiry{};
  bool refuses_clients = false;  ///< As in NodeReport, like the rest.
  std::uint64_t pause_ms_left = 0;
  bool pause_holds_reads = false;
};

/// How reports name the certificate of a port.
inline std::string certificate_use_of(const std::string& port) {
  return port == resp_port_name ? "Redis" : "port " + port;
}

class Links;

/// A request over HTTP that names a user other than the default one.
struct UserRequest {
  std::string user;
  std::string password;
  std::string object{};
  std::string call{};  ///< pull, invoke or push; empty for any other path.
  bool with_state = false;
};

struct UserVerdict {
  int status = 0;      ///< Of HTTP. 0: there is no such user.
  std::string text{};  ///< Why it is refused, or with status 200 what must precede the body.
};

class ClientPort {
 public:
  virtual ~ClientPort() = default;
  /// Opens, configures, moves and closes ports as the node's tables say. The error names an
  /// address.
  virtual Status listen() = 0;
  /// Whether the node has any port.
  virtual bool is_serving() const = 0;
  /// Effect: takes no new connection and begins no new call.
  virtual void stop() = 0;
  /// No call is being made and no answer waits to be sent.
  virtual bool idle() const = 0;
  virtual void add_metrics(MetricsText& out) const = 0;
  /// Any thread. Reads the files that `next` names, and changes nothing. The returned task hands
  /// them over on the node's thread, and `listen` must follow it.
  virtual Result<Task> prepare_reload(const Tables& next) = 0;
  /// Likewise for the certificates alone, which the task puts into service.
  virtual Result<Task> prepare_certificate(const Tables& tables) = 0;
  virtual ClientLoad load() const = 0;
  virtual ClientUsage usage() const = 0;
  /// Takes a frame that is shaped like a heartbeat. Returns false if it is not for the port.
  virtual bool on_frame(PrincipalId from, ByteView frame) = 0;
  using Authorized = std::function<void(const UserVerdict& verdict)>;
  virtual void authorize(UserRequest request, Authorized done) const = 0;
};

/// The parts of a node, all of which outlive its ports.
struct ClientPortParts {
  EventLoop& loop;
  const Tables& tables;
  PrincipalId self;
  Driver& driver;
  const NodeService& service;
  const ProcessFacts& process;
  ObjectService& objects;
  Links& links;
};

/// Null: the node has no such port.
using MakeClientPort = std::function<Result<std::unique_ptr<ClientPort>>(const ClientPortParts&)>;

}  // namespace parley
