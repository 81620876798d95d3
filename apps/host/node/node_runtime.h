// SPDX-License-Identifier: Apache-2.0
//
// One running node: its loop and thread, stores, links, driver, HTTP listener and
// trace, opened in an order in which each can still be refused, stopped in the
// order that loses nothing.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <thread>

#include "apps/assembly/live_tables.h"
#include "apps/control/node_control.h"
#include "apps/host/admin/admin_socket.h"
#include "apps/host/guards/program_guard.h"
#include "apps/host/http/http_listener.h"
#include "apps/host/node/certificate_renewal.h"
#include "apps/host/node/client_port.h"
#include "apps/host/node/driver.h"
#include "apps/host/node/listener_check.h"
#include "apps/host/node/node_service.h"
#include "apps/host/node/reload_status.h"
#include "apps/host/node/reloader.h"
#include "apps/host/node/service_host.h"
#include "apps/host/storage/stores.h"
#include "apps/host/storage/trace_writer.h"
#include "apps/service/password.h"

namespace parley {

class CallMonitor;
class HostEnvironment;
class NodeReporter;

class NodeRuntime {
 public:
  struct Setup {
    const Tables& tables;
    PrincipalId self;
    std::unique_ptr<Keys> keys;
    Workers& workers;
    const ProcessFacts& process;
    RefinementGuard* guard = nullptr;        ///< [check] refinement.
    const MakeClientPort& make_client_port;  ///< May be empty.
    /// From the node's thread, once each: it is up; it has stopped, and whether well.
    std::function<void()> ready;
    std::function<void(const Status&)> stopped;
    std::size_t nodes_in_process = 1;
    bool is_embedded = false;  ///< As in LocalNode.
    /// From the node's thread: asks the process to reload. Empty: it cannot.
    std::function<void(ReloadRequest, Reloader::Done)> reload{};
    /// Likewise: asks the process to stop its nodes and to start them again.
    Task restart{};
    Founding founding = Founding::ByMajority;
    revision::RevisionSource* revisions = nullptr;  ///< As in ReloadSource. It needs `reload`,
    EventLoop* host_loop = nullptr;                 ///< and this loop.
  };

  /// Opens stores, trace and listeners. The error says which cannot be had.
  static Result<std::unique_ptr<NodeRuntime>> open(Setup setup);
  ~NodeRuntime();

  /// Effect: the node boots and runs on a thread of its own.
  void start();
  /// Any thread. Effect: the node takes in nothing more, finishes what it has
  /// begun, within bounded time, and reports that it has stopped.
  void stop();
  void join();

  /// Any thread. `answer` is called on the node's thread.
  void request(InstanceId instance, PortId port, Bytes value, Duration deadline,
               Driver::Answer answer);
  /// Any thread. Runs the task on the node's thread.
  void post(Task task) { loop_.post(std::move(task)); }
  /// For an application in the same process: on the node's thread, or before it starts.
  ClientPortParts parts() {
    return {loop_,     tables_,  setup_.self,         *driver_,
            *service_, process_, objects_->service(), *links_};
  }
  ProgramPorts& programs() { return *programs_; }
  CallMonitor& calls() { return *calls_; }
  NodeService& service() { return *service_; }

  /// Any thread. Does all of a reload that can fail, and changes nothing. The result applies the
  /// reload on the node's thread.
  using ApplyReload = std::function<void(const Reload& next)>;
  Result<ApplyReload> prepare_reload(const Tables& tables, const std::string& config_hash);
  /// On the host's thread, while no reload is in progress. `tables` are those in force.
  void renew_certificates(const Tables& tables);
  /// For Stores::add_instances and Stores::erase_deleted, on the host's thread.
  Stores& stores() { return *stores_; }
  /// On the node's thread. Gives all parts of the node the tables and keys of `next`.
  void use_tables(Reload next);
  /// On the node's thread.
  void count_refused_reload() { reload_status_.on_reload(false); }
  /// On the node's thread. Updates the list of keys that a reload must keep.
  void refresh_proof_keys();

 private:
  explicit NodeRuntime(Setup setup);
  Status open_parts();
  Status open_control();
  Status open_client_port();
  Status open_http();
  void use_password(const Result<Password>& password);
  void after_reload();
  Status follow_addresses();
  Status follow_link_address();
  Status follow_http_address();
  void log_instance_numbers() const;
  void serve_admin(const HttpRequest& request, HttpListener::Respond respond);
  void serve_reload(const HttpRequest& request, HttpListener::Respond respond);
  void boot(Boot boot);
  void begin_stop();
  void continue_stop();
  void finish(const Status& status);
  void on_tick();
  bool clients_idle() const;
  PrincipalSet companions() const;

  const std::string& name() const {
    return setup_.tables.deployment.principals[setup_.self.value].name;
  }

  std::filesystem::path directory() const {
    return std::filesystem::path{setup_.tables.deployment.data_dir} / name();
  }

  Setup setup_;
  Reload current_;  // The latest one.
  /// Copies for the parts of this node, which a reload updates in place on the node's thread. The
  /// kernel and the stores use the immutable originals.
  LiveTables live_{setup_.tables};
  const Tables& tables_ = live_.get();
  /// The addresses at which the node listens. Only a reload changes them, and reloads take turns.
  BoundAddresses bound_{tables_.deployment, setup_.self};
  ProcessFacts process_{setup_.process};
  ReloadStatus reload_status_{tables_, setup_.self, *setup_.keys};
  CertificateRenewal certificates_{tables_.deployment, setup_.self};
  EventLoop loop_;  // Outlives all that is registered with it.
  std::unique_ptr<Stores> stores_;
  std::unique_ptr<Committer> committer_;
  std::unique_ptr<TraceWriter> trace_;
  std::unique_ptr<ProgramGuard> guard_;  // Null: no [check] programs.
  Boot recovered_;
  std::unique_ptr<Driver> driver_;
  std::unique_ptr<CallMonitor> calls_;
  std::unique_ptr<Links> links_;
  std::unique_ptr<ProgramPorts> programs_;
  std::shared_ptr<StoredProofs> proofs_;
  std::unique_ptr<ServiceHost> objects_;
  std::unique_ptr<HostEnvironment> environment_;
  std::unique_ptr<NodeControl> control_;
  std::unique_ptr<NodeService> service_;
  std::unique_ptr<NodeReporter> reporter_;
  std::unique_ptr<HttpListener> http_;
  std::unique_ptr<AdminSocket> admin_socket_;  // Removed before the stores release their lock.
  std::unique_ptr<HttpListener> admin_;
  std::unique_ptr<ClientPort> client_port_;  // Null: the host serves no clients.
  LoopTimer tick_;
  LoopTimer stop_timer_;
  SteadyClock::time_point stop_began_{};
  bool stopping_ = false;
  bool receiving_ = true;
  bool finished_ = false;
  std::thread thread_;
};

}  // namespace parley
