// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/node_runtime.h"

#include <utility>

#include "apps/control/backup/backup_monitor.h"
#include "apps/control/code/object_codes.h"
#include "apps/control/recover/cluster_recovery.h"
#include "apps/host/admin/request_audit.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/node/c_plugin_notes.h"
#include "apps/host/node/host_environment.h"
#include "apps/host/node/node_reporter.h"
#include "apps/host/node/stored_proofs.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/revision/revision_routes.h"
#include "apps/host/revision/revision_service.h"
#include "apps/service/resp_settings.h"
#include "oracle/hierarchy/hierarchy_route.h"

namespace parley {
namespace {

constexpr auto tick_interval = std::chrono::seconds{1};
constexpr auto stop_poll_interval = std::chrono::milliseconds{2};
/// How long a stopping node waits for answers to requests, and for all the rest.
constexpr auto answers_time_max = std::chrono::seconds{1};
constexpr auto stop_time_max = std::chrono::seconds{3};

}  // namespace

NodeRuntime::NodeRuntime(Setup setup)
    : setup_(std::move(setup)),
      tick_(loop_, [this] { on_tick(); }),
      stop_timer_(loop_, [this] { continue_stop(); }) {}

NodeRuntime::~NodeRuntime() {
  join();
  committer_.reset();  // Waits for the batch that is being written.
}

Result<std::unique_ptr<NodeRuntime>> NodeRuntime::open(Setup setup) {
  log_c_plugin_notes();
  std::unique_ptr<NodeRuntime> runtime{new NodeRuntime{std::move(setup)}};
  if (Status opened = runtime->open_parts(); !opened) return opened.error();
  return runtime;
}

Status NodeRuntime::open_parts() {
  const Deployment& deployment = tables_.deployment;
  Result<LinkTls> tls = load_link_tls(deployment, setup_.self);
  if (!tls) return tls.error();
  Result<std::unique_ptr<Stores>> stores = Stores::open(setup_.tables, setup_.self, directory());
  if (!stores) return stores.error();
  stores_ = std::move(*stores);
  Result<std::map<InstanceId, Recovered>> recovered = stores_->recover();
  if (!recovered) return recovered.error();
  recovered_.recovered = std::move(*recovered);
  recovered_.loss = stores_->loss();
  recovered_.founding = setup_.founding;
  committer_ = make_committer(*stores_, loop_);
  if (!deployment.trace.file.empty()) {
    // A trace contains the data that the password protects.
    Result<std::unique_ptr<TraceWriter>> trace = TraceWriter::create(
        trace_path(deployment.trace.file, name()), trace_header(setup_.tables, setup_.self),
        !resp_of(deployment).auth_file.empty());
    if (!trace) return trace.error();
    trace_ = std::move(*trace);
  }
  if (deployment.check.programs) {
    guard_ = std::make_unique<ProgramGuard>(tables_, setup_.self);
  }
  driver_ = std::make_unique<Driver>(Driver::Parts{
      .tables = setup_.tables,
      .self = setup_.self,
      .keys = *setup_.keys,
      .loop = loop_,
      .workers = setup_.workers,
      .committer = *committer_,
      .trace = trace_.get(),
      .guard = setup_.guard,
      .programs = guard_.get(),
      // From a task of its own: links are being read further up the stack.
      .failed = [this](const Error& error) { loop_.post([this, error] { finish(error); }); }});
  links_ =
      std::make_unique<Links>(loop_, tables_, *setup_.keys, setup_.self, random_number(), *driver_);
  links_->use_tls(std::move(*tls));
  links_->set_directory(local_file(directory()));
  driver_->attach(*links_);
  driver_->attach_heartbeats([this](PrincipalId from, ByteView frame) {
    if (client_port_ != nullptr && client_port_->on_frame(from, frame)) return;
    if (!reporter_->on_frame(from, frame)) control_->on_frame(from, frame);
  });
  objects_ = std::make_unique<ServiceHost>(
      ServiceHost::Parts{loop_, setup_.workers, tables_, *driver_, *stores_},
      LocalNode{setup_.self, setup_.nodes_in_process, setup_.is_embedded});
  if (Status prepared = open_control(); !prepared) return prepared;
  service_ = std::make_unique<NodeService>(loop_, *objects_, *driver_, *links_, *stores_, *control_,
                                           process_);
  service_->tell_of(reload_status_);
  programs_ = std::make_unique<ProgramPorts>(tables_, setup_.self, *driver_, loop_);
  driver_->attach(*programs_);
  service_->serve(*programs_);
  reporter_ = std::make_unique<NodeReporter>(NodeReporter::Parts{
      loop_, tables_, setup_.self, *driver_, *links_, control_->status(), process_});
  service_->serve(*reporter_);
  if (Status listening = links_->listen(); !listening) return listening;
  if (Status opened = open_client_port(); !opened) return opened;
  return open_http();
}

Status NodeRuntime::open_control() {
  calls_ = std::make_unique<CallMonitor>(*driver_, directory());
  loop_.prepare_standby([this] { calls_->enter_thread(); });
  std::shared_ptr<revision::RevisionService> revisions;
  if (setup_.revisions != nullptr) {
    revisions = std::make_shared<revision::RevisionService>(revision::RevisionService::Parts{
        loop_, *setup_.host_loop, *setup_.revisions, setup_.reload, objects_->service()});
  }
  environment_ = std::make_unique<HostEnvironment>(HostEnvironment::Parts{
      loop_, objects_->service(), *driver_, *links_, *stores_, *calls_, local_file(directory()),
      revisions, [this](dashboard::NodeReport& report) { reporter_->add_port_facts(report); },
      setup_.restart});
  control_ = std::make_unique<NodeControl>(*environment_);
  calls_->attach(control_->codes());
  driver_->attach(*control_);
  calls_->suspend_faulty(recovered_);
  return control_->prepare(recovered_);
}

/// A node needs neither its socket nor the password to replicate, so it starts without them.
void NodeRuntime::serve_admin(const HttpRequest& request, HttpListener::Respond respond) {
  if (setup_.reload && (request.path == "/reload" || request.path == "/reload/keys" ||
                        request.path == "/reload/compare")) {
    return serve_reload(request, std::move(respond));
  }
  if (control_->revisions() != nullptr && request.path.starts_with("/revision")) {
    return serve_revision(*control_->revisions(), *setup_.revisions, *environment_, request,
                          respond);
  }
  if (control_->revisions() != nullptr && request.method == "POST" &&
      request.path.starts_with("/recover/")) {
    if (request.path == "/recover/begin") {
      respond = AuditedRequest{name(), request}.logging("recover", std::move(respond),
                                                        ActionOutcome::Accepted);
    }
    return revision::serve_recovery(*control_->cluster_recovery(), request, respond);
  }
  service_->handle_trusted(request, std::move(respond));
}

Status NodeRuntime::open_http() {
  const Deployment& deployment = tables_.deployment;
  http_ = std::make_unique<HttpListener>(
      loop_, name(),
      [this](const HttpRequest& request, bool loopback, HttpListener::Respond respond) {
        service_->handle(request, loopback, std::move(respond));
      });
  admin_ = std::make_unique<HttpListener>(
      loop_, name(), [this](const HttpRequest& request, bool, HttpListener::Respond respond) {
        serve_admin(request, std::move(respond));
      });
  admin_socket_ = std::make_unique<AdminSocket>(admin_socket_path(deployment, setup_.self));
  if (const Result<int> fd = admin_socket_->listen()) {
    admin_->listen_on(*fd);
  } else {
    log_warning(name(), "no administration socket: " + fd.error().message);
  }
  const std::string& address = deployment.principals[setup_.self.value].metrics;
  if (address.empty()) return {};
  use_password(password_of(resp_of(deployment)));
  return http_->listen(address);
}

void NodeRuntime::use_password(const Result<Password>& password) {
  const std::string& address = tables_.deployment.principals[setup_.self.value].metrics;
  if (resp_of(tables_.deployment).auth_file.empty())
    return service_->require_password(std::nullopt);
  if (!password && !address.empty()) {
    log_warning(name(), "/objects and /programs at " + address +
                            " refuse every caller: " + password.error().message);
  }
  service_->require_password(password ? *password : Password{});
}

Status NodeRuntime::open_client_port() {
  if (!setup_.make_client_port) return {};
  Result<std::unique_ptr<ClientPort>> port = setup_.make_client_port(parts());
  if (!port) return port.error();
  client_port_ = std::move(*port);
  if (client_port_ == nullptr) return {};
  service_->tell_of(*client_port_);
  return client_port_->listen();
}

/// Moves the listeners to the addresses of the tables. Open connections stay. One that cannot move
/// does not hold back the others, which may have new passwords.
Status NodeRuntime::follow_addresses() {
  if (stopping_) return {};
  const Status link = follow_link_address();
  const Status http = follow_http_address();
  const Status ports = client_port_ == nullptr ? Status{} : client_port_->listen();
  bound_.follow_ports(tables_.deployment, setup_.self, static_cast<bool>(ports));
  if (!link) return link;
  return http ? ports : http;
}

Status NodeRuntime::follow_link_address() {
  const PrincipalEntry& wanted = tables_.deployment.principals[setup_.self.value];
  if (wanted.address == bound_.node.address && wanted.listen == bound_.node.listen) return {};
  if (Status moved = links_->listen(); !moved) return moved;
  bound_.node.address = wanted.address;
  bound_.node.listen = wanted.listen;
  return {};
}

Status NodeRuntime::follow_http_address() {
  const std::string& wanted = tables_.deployment.principals[setup_.self.value].metrics;
  if (wanted.empty()) {
    http_->stop_listening();
  } else if (Status moved = http_->listen(wanted); !moved) {
    return moved;
  }
  bound_.node.metrics = wanted;
  return {};
}

bool NodeRuntime::clients_idle() const {
  return http_->idle() && admin_->idle() && programs_->has_left() &&
         (client_port_ == nullptr || client_port_->idle());
}

void NodeRuntime::start() {
  thread_ = std::thread{[this] {
    calls_->enter_thread();
    // A posted task would be too late: a turn serves the sockets first, which are already open.
    boot(std::exchange(recovered_, {}));
    if (!finished_) loop_.run();
  }};
}

void NodeRuntime::boot(Boot boot) {
  boot.background_writes = stores_->durable();  // Otherwise a write is done within its step.
  driver_->boot(boot);
  calls_->on_tick();
  control_->follow_kernel();
  if (driver_->has_failed()) return;
  log_instance_numbers();
  proofs_ = std::make_shared<StoredProofs>(loop_, driver_->node());
  service_->tell_of(*proofs_);
  links_->dial(companions());
  objects_->start();
  environment_->disk().follow_instances();
  service_->tell_of(environment_->disk());
  if (const Status started = control_->start(); !started) return finish(started);
  reporter_->start(client_port_.get());
  tick_.start_after(tick_interval);
  setup_.ready();
}

/// Whom it will surely have something to say to. Who only hosts an object talks to its members,
/// components to neighbours of whom their Oracle tells.
PrincipalSet NodeRuntime::companions() const {
  PrincipalSet peers;
  for (const InstanceRoute& instance : tables_.instances) {
    if (!instance.hosts.contains(setup_.self) || follows_maps(instance)) continue;
    const PrincipalSet& members = driver_->node().membership(instance.id)->members;
    peers |= members.contains(setup_.self) ? instance.hosts : members & instance.hosts;
  }
  peers.erase(setup_.self);
  return peers;
}

void NodeRuntime::on_tick() {
  calls_->on_tick();
  if (!stopping_) links_->dial(companions());  // Members may be others by now.
  if (trace_ != nullptr) trace_->flush();
  tick_.start_after(tick_interval);
}

void NodeRuntime::stop() {
  loop_.post([this] { begin_stop(); });
}

void NodeRuntime::begin_stop() {
  if (std::exchange(stopping_, true)) return;
  log_info(name(), "stopping");
  stop_began_ = SteadyClock::now();
  control_->begin_stop();
  http_->stop_listening();
  admin_->stop_listening();
  programs_->answer_all();
  programs_->leave();
  objects_->stop();
  if (client_port_ != nullptr) client_port_->stop();
  continue_stop();
}

void NodeRuntime::continue_stop() {
  const auto waited = SteadyClock::now() - stop_began_;
  // The nodes of one process stop together, so they cannot take over from each other.
  const bool has_left = !receiving_ || setup_.nodes_in_process > 1 || control_->leave();
  // Answers may still need the peers; after them nothing is taken in.
  if (receiving_ && has_left && (clients_idle() || waited > answers_time_max)) {
    receiving_ = false;
    control_->finish_stop();
    links_->stop_receiving();
  }
  links_->flush();
  const bool done = !receiving_ && driver_->idle() && links_->idle() && clients_idle();
  if (done || waited > stop_time_max) return finish({});
  stop_timer_.start_after(stop_poll_interval);
}

void NodeRuntime::finish(const Status& status) {
  if (std::exchange(finished_, true)) return;
  control_->backups().stop();
  if (trace_ != nullptr) trace_->flush();
  if (stores_->reserve() != nullptr) stores_->reserve()->stop_waiting();
  loop_.stop();
  setup_.stopped(status);
}

void NodeRuntime::join() {
  if (thread_.joinable()) thread_.join();
}

void NodeRuntime::request(InstanceId instance, PortId port, Bytes value, Duration deadline,
                          Driver::Answer answer) {
  loop_.post([this, instance, port, value = std::move(value), deadline,
              answer = std::move(answer)]() mutable {
    driver_->request(instance, port, value, deadline, std::move(answer));
  });
}

}  // namespace parley
