// SPDX-License-Identifier: Apache-2.0
//
// The running process: some or all nodes of one deployment, each on a thread of
// its own, until a signal, a failure or stop() ends them together.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "apps/host/node/driver.h"
#include "apps/host/node/node_service.h"
#include "apps/host/node/reloader.h"
#include "core/base/result.h"
#include "core/kernel/tables.h"

namespace parley {

struct HostOptions {
  std::shared_ptr<const Tables> tables;
  std::vector<PrincipalId> nodes;
  /// The keys of one node, one ring per mechanism of the tables.
  std::function<Result<std::unique_ptr<Keys>>(PrincipalId)> keys;
  ProcessFacts process{};
  /// Opens a node's port for clients, where it has one; empty: none has.
  MakeClientPort make_client_port{};
  /// SIGTERM and SIGINT stop the nodes in order; a second one ends the process.
  bool handle_signals = true;
  /// A node is up. Any thread.
  std::function<void(PrincipalId)> ready{};
  /// For SIGHUP and the administration socket.
  ReloadSource reload{};
  /// False inside an application. The host then leaves signals, resource limits and the service
  /// manager alone.
  bool owns_process = true;
  /// Whether the caller opens and runs a new host if `run` ends with Host::wants_restart.
  bool can_restart = false;
  bool forces_founding = false;  ///< See Founding::Forced.
  /// With `parley run --follow`: the plugin directories of the command. It needs `reload`.
  std::optional<std::vector<std::filesystem::path>> follows_file{};
};

/// Keeps a SIGHUP pending until Host::run can reload. Call it before any thread is started.
void defer_reload_signal();

class Host {
 public:
  /// Opens every node's directory and listeners; nothing runs yet.
  static Result<std::unique_ptr<Host>> open(HostOptions options);
  ~Host();

  /// Effect: runs until stopped. The error of the first node that failed.
  Status run();
  /// Whether it ended because an object broke its model ([check] refinement).
  bool found_violation() const;
  /// Whether it ended only so that a node can start with an empty store.
  bool wants_restart() const;
  /// After run: whether a signal has asked the process to end.
  bool was_signalled() const;
  /// Any thread, also before run.
  void stop();

  /// Any thread. Asks an instance of one of the nodes; `answer` is called on the
  /// node's thread.
  void request(PrincipalId node, InstanceId instance, PortId port, Bytes value, Duration deadline,
               Driver::Answer answer);
  /// One of the nodes. It lives as long as the host.
  NodeRuntime& node(PrincipalId id);
  /// Any thread. Reads the deployment again, and calls `done` on the thread that runs the host.
  void reload(Reloader::Done done);

 private:
  struct State;
  explicit Host(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley
