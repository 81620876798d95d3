// SPDX-License-Identifier: Apache-2.0
#include "apps/host/redis/resp_port.h"

#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "apps/host/admin/request_audit.h"
#include "apps/host/keys/password_checker.h"
#include "apps/host/node/node_service.h"
#include "apps/host/os/acceptor.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/memory_limits.h"
#include "apps/host/os/socket.h"
#include "apps/host/redis/cluster_view.h"
#include "apps/host/redis/connection.h"
#include "apps/host/redis/download_watch.h"
#include "apps/host/redis/effective_limits.h"
#include "apps/host/redis/http_login.h"
#include "apps/host/redis/peer_queries.h"
#include "apps/host/redis/port_metrics.h"
#include "apps/host/redis/program_clients.h"
#include "apps/kv/client_services.h"
#include "apps/kv/pause_in_force.h"
#include "apps/kv/served_by_node.h"
#include "apps/kv/store_info.h"
#include "apps/service/resp_settings.h"

namespace parley::resp {
namespace {

/// Each node has its own range, so that an id names one client of the cluster.
constexpr std::uint64_t client_ids_per_node = 1'000'000'000'000;

std::uint64_t resident_bytes() {
  std::ifstream file{"/proc/self/statm"};
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  file >> total >> resident;
  constexpr std::uint64_t page_size = 4096;
  return resident * page_size;
}

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

class RespPort final : public RedisServer, public Connection::Owner, public ClientServices {
 public:
  /// `stand_in` is what the facts refer to, if the port has no object.
  RespPort(const ClientPortParts& parts, ClientResources& resources, PortFacts facts,
           const Password& password, std::unique_ptr<Object> stand_in = nullptr)
      : ClientServices(parts.objects, std::move(facts)),
        parts_(parts),
        resources_(resources),
        stand_in_(std::move(stand_in)),
        metrics_(facts_.commands) {
    facts_.version = parts.process.version;
    facts_.life = random_number();
    configure(password);
    parts_.service.programs().watch([this](InstanceId program) { programs_.on_output(program); });
  }

  /// The connections refer to the members of this class.
  ~RespPort() override { connections_.clear(); }

  void set_address(std::string address) override { facts_.address = std::move(address); }
  void on_steps() override { on_settled(); }
  void on_memory_measured() override {
    if (facts_.has_object()) log_changed_limits();
    activity.sample(steady_time(), metrics_.commands_total());
    if (facts_.has_object() && parts_.service.running())
      sample_used_memory(*this, parts_.objects.status(facts_.instance));
  }

  void stop() override {
    stop_services();
    programs_.stop();
    parts_.service.programs().watch({});
  }

  bool idle() const override {
    return std::none_of(connections_.begin(), connections_.end(),
                        [](const auto& each) { return each.second->busy(); });
  }

  void add_metrics(MetricsText& out) const override {
    metrics_.add_to(out, connections_.size(), statistics);
    out.counter("parley_kv_returned_jobs_total",
                "Popped elements that this node has put back, because no client received them.", {},
                static_cast<double>(returns().returned_total()));
    out.counter("parley_resp_direct_reads_total",
                "Commands that this node has answered from its replica without a call.", {},
                static_cast<double>(direct_reads_total()));
  }

  ClientLoad load() const override {
    return {connections_.size(), metrics_.commands_total(), metrics_.call_seconds(),
            metrics_.out_of_memory_total()};
  }

  ClientUsage usage() const override {
    const PauseInForce paused = pause_in_force(parts_.objects, facts_, pause);
    return {metrics_.commands_by_name(),
            PortMetrics::errors_by_code(statistics),
            {},
            refuses_clients(),
            static_cast<std::uint64_t>(paused.left / 1ms),
            paused.holds_reads};
  }

  bool on_frame(PrincipalId from, ByteView frame) override { return peers_.on_frame(from, frame); }

  void authorize(UserRequest request, ClientPort::Authorized done) const override {
    authorize_request(parts_.objects, facts_, std::move(request), std::move(done));
  }

  void configure(const Password& password) override {
    const RespSettings& resp = resp_of(parts_.tables.deployment);
    facts_.request_timeout = resp.request_timeout;
    facts_.limits = request_limits(resp, resources_.memory().limit);
    facts_.clients_max = resp.clients_max;
    facts_.idle_timeout = resp.idle_timeout;
    facts_.login_timeout = resp.login_timeout;
    facts_.ordered_pipelines = resp.ordered_pipelines;
    facts_.closes_on_outage = resp.closes_on_outage;
    facts_.like_valkey = resp.like_valkey;
    facts_.is_standalone = resp.is_standalone;
    facts_.all_primaries = resp.all_primaries;
    facts_.password = password;
    facts_.io_threads = resources_.socket_threads().count() + 1;
    facts_.served = served_by_node(parts_.objects, resp);
    for (const auto& [name, served] : facts_.served) {
      if (served->elsewhere.empty()) metrics_.add_served(name);
    }
    facts_.programs = served_programs(parts_.tables.deployment, resp);
    for (const std::string& name : facts_.programs) metrics_.add_served(name);
    programs_.on_reload();
  }

 private:
  void log_changed_limits() {
    // A backend has no status until it has started.
    if (!parts_.service.running() || cluster_version() < cluster_version_node_limits) return;
    const ObjectStatus object = parts_.objects.status(facts_.instance);
    if (object.memory_quota == 0) return;
    const Deployment& deployment = parts_.tables.deployment;
    const bool is_configured = configured_quota(deployment, resp_of(deployment).object) > 0;
    if (is_quota_worth_logging(logged_quota_, object.memory_quota, is_configured))
      logged_quota_ = object.memory_quota;
    const ClientMemory& memory = resources_.memory();
    const std::string text = describe_limits(limits_of_full_store(
        resp_of(deployment), {memory.limit, logged_quota_, memory.has_cautious_quota}));
    if (std::exchange(logged_limits_, text) != text) log_info(facts_.node, text);
  }

  bool refuses_clients() const {
    constexpr Duration refusal_reported_for = 10s;
    return connections_.size() >= facts_.clients_max || lacks_descriptors() ||
           (refused_at_ && SteadyClock::now() < *refused_at_ + refusal_reported_for);
  }

  void accept(int fd, std::string peer, const std::shared_ptr<PortEntrance>& port) override {
    if (connections_.size() >= facts_.clients_max || is_reserved_descriptor(fd)) {
      // Into the socket's empty buffer, so it is taken whole.
      if (!port->tls) write_some(fd, view_of("-ERR max number of clients reached\r\n"));
      ::shutdown(fd, SHUT_WR);
      metrics_.count_error(ErrorKind::ClientsMax);
      ++port->refused_total;
      refused_at_ = SteadyClock::now();
      return Descriptor{parts_.loop, fd, [] {}, [] {}}.close();
    }
    if (connections_.empty()) resources_.measure();  // A client may precede the first timer.
    tune_link(fd);
    metrics_.count_client();
    const auto made = std::make_shared<Connection>(parts_.loop, fd, *this, facts_, *this,
                                                   ++last_id_, std::move(peer), port);
    connections_.emplace(last_id_, made);
    made->start();
  }

  void submit(const std::shared_ptr<Connection>& connection, Ask ask) override {
    router().set_sync_time(parts_.driver.sync_time());
    router().submit(connection, std::move(ask));
  }
  void ask_permission(std::weak_ptr<Connection> connection) override {
    router().direct_reads().add(std::move(connection));
  }
  void on_download(const std::shared_ptr<Connection>& connection) override {
    downloads_.add(connection, parts_.objects.serving(facts_.instance));
  }
  void on_gone(const Connection& connection) override {
    programs_.unblock(connection.id(), {});
    connections_.erase(connection.id());
  }
  ServedPrograms* programs() override { return &programs_; }
  ClientBuffers& buffers() override { return resources_.buffers(); }
  SocketThreads& socket_threads() override { return resources_.socket_threads(); }

  void observe_call(Duration took) override { metrics_.observe(took); }
  void log_warning(const std::string& text) override { parley::log_warning(facts_.node, text); }
  void log_action(const AdminAction& action, ActionOutcome outcome) override {
    log_admin_action(facts_.node, action, facts_.object_name, outcome);
  }
  bool has_full_reply_buffers() override { return buffers().replies().exceeded(); }
  void on_subscriber_evicted(const ClientLink& link, bool overflows) override {
    buffers().report(overflows ? Overflow::Subscriber : Overflow::Replies, link.info().address);
  }
  ClusterView cluster_view() override { return view_of_port({}); }
  /// The clients of a Unix socket, or of a port that has been removed, get the first port's view.
  ClusterView view_of_port(std::string_view port) override {
    const Deployment& deployment = parts_.tables.deployment;
    const bool is_announced = !announced_address(deployment, parts_.self, port).empty();
    return view_of_cluster(
        parts_, facts_.has_object() ? std::optional{facts_.instance} : std::nullopt,
        is_announced ? std::string{port} : first_redis_port(deployment, parts_.self));
  }

  /// Nodes of earlier releases would not answer.
  bool has_peers() override {
    return !peers_.is_known_below(cluster_version_waits) && !peers_.peers().empty();
  }
  void ask_peers(const Words& question, Duration timeout, const Ask::Done& done) override {
    peers_.ask(question, timeout, done);
  }
  void ask_member(const std::string& node, const Words& request, Duration timeout,
                  const Ask::Done& done) override {
    peers_.ask_member(node, request, timeout, done);
  }
  std::optional<std::uint64_t> draw_secret() override { return random_number(); }
  void hash_password(std::uint64_t client, const LoginAttempt& attempt, const Task& done) override {
    // A reload may have replaced the password while the session waited for space for its reply.
    if (!facts_.password.needs_hash(attempt.password)) return done();
    passwords_.check(
        facts_.password, attempt, [this, client] { return find_session(client) != nullptr; }, done);
  }

  PortStatus status() override {
    const auto up = std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - started_);
    rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    return {.unready_because = parts_.service.unready_because(),
            .object = facts_.has_object() ? parts_.objects.status(facts_.instance)
                                          : ObjectStatus{.cluster_version = 0},
            .process = static_cast<std::uint64_t>(::getpid()),
            .cpu_user_seconds = seconds(used.ru_utime),
            .cpu_system_seconds = seconds(used.ru_stime),
            .errors_total = metrics_.errors_total() - counted_before_.errors_total,
            .uptime_seconds = static_cast<std::uint64_t>(up.count()),
            .clients = connections_.size(),
            .clients_total = metrics_.clients_total() - counted_before_.clients_total,
            .commands_total = metrics_.commands_total() - counted_before_.commands_total,
            .refused_clients_total =
                metrics_.errors(ErrorKind::ClientsMax) - counted_before_.refused_clients_total,
            .memory_bytes = resident_bytes(),
            .machine_memory_bytes = machine_memory_};
  }

  void reset_statistics() override {
    ClientServices::reset_statistics();
    counted_before_ = {.errors_total = metrics_.errors_total(),
                       .clients_total = metrics_.clients_total(),
                       .commands_total = metrics_.commands_total(),
                       .refused_clients_total = metrics_.errors(ErrorKind::ClientsMax)};
  }

  void count_command(bool own, std::size_t index) override { metrics_.count_command(own, index); }
  void count_error(ErrorKind kind) override { metrics_.count_error(kind); }
  void count_out_of_memory() override { metrics_.count_out_of_memory(); }
  void count_call(const std::string& name, CallOutcome outcome) override {
    metrics_.count_call(name, outcome);
  }

  const ClientPortParts parts_;
  ClientResources& resources_;
  std::unique_ptr<Object> stand_in_;
  PortMetrics metrics_;
  PortStatus counted_before_{};  ///< The last CONFIG RESETSTAT.
  const std::uint64_t machine_memory_ = read_memory_limits().physical;
  std::string logged_limits_;
  std::uint64_t logged_quota_ = no_memory_quota;
  DownloadWatch downloads_{parts_.loop, facts_.node, parts_.objects.background()};
  PasswordChecker passwords_{parts_.loop};
  ProgramClients programs_{parts_, facts_};
  std::optional<SteadyClock::time_point> refused_at_;
  SteadyClock::time_point started_ = SteadyClock::now();
  std::uint64_t last_id_ = parts_.self.value * client_ids_per_node;
  MemberRequests requests_{parts_.objects, facts_, *this};
  PeerQueries peers_{parts_, facts_, requests_, [this](const Words& question) {
                       return answer_peer(facts_, *this, question);
                     }};
};

/// Stands in for the object of a port that has none.
class NoObject final : public Object {
 public:
  Bytes apply(ByteView /*method*/) override { return {}; }
  void snapshot(Bytes& /*out*/) const override {}
  bool restore(ByteView /*snapshot*/) override { return false; }
  std::unique_ptr<Object> clone() const override { return std::make_unique<NoObject>(); }
  std::optional<Bytes> parse_method(std::string_view /*words*/) const override { return {}; }
  std::string describe(ByteView /*result*/) const override { return {}; }
};

std::unique_ptr<RedisServer> port_without_object(const ClientPortParts& parts,
                                                 ClientResources& resources,
                                                 const Password& password) {
  const Deployment& deployment = parts.tables.deployment;
  std::unique_ptr<Object> none = std::make_unique<NoObject>();
  PortFacts facts{.node = deployment.principals[parts.self.value].name,
                  .deployment = deployment.name,
                  .object = *none,
                  .replicated = *none,
                  .commands = DataCommands{*none}};
  return std::make_unique<RespPort>(parts, resources, std::move(facts), password, std::move(none));
}

Error lacks_commands(const ObjectEntry& entry) {
  return {ErrorCode::Configuration,
          "[resp] object: expected an object that supports COMMAND, found '" + entry.name +
              "' of type " + entry.object.name + "; list it in [resp] serve instead"};
}

}  // namespace

Status check_resp_object(const Tables& tables) {
  const Deployment& deployment = tables.deployment;
  const InstanceRoute* instance = tables.instance(resp_of(deployment).object);
  if (instance == nullptr) return {};
  if (CallTarget::of_object(*tables.initial_state(instance->id)).commands() != nullptr) return {};
  return lacks_commands(*deployment.object(instance->id));
}

Result<std::unique_ptr<RedisServer>> make_redis_server(const ClientPortParts& parts,
                                                       ClientResources& resources,
                                                       const Password& password) {
  const Deployment& deployment = parts.tables.deployment;
  const PrincipalEntry& self = deployment.principals[parts.self.value];
  const RespSettings& resp = resp_of(deployment);
  if (resp.object.empty()) return port_without_object(parts, resources, password);
  const InstanceRoute* instance = parts.tables.instance(resp.object);
  if (instance == nullptr || !instance->hosts.contains(parts.self)) {
    return Error{ErrorCode::Configuration, "[resp] object: expected an object that " + self.name +
                                               " hosts, found '" + resp.object + "'"};
  }
  if (parts.objects.target(instance->id).commands() == nullptr) {
    return lacks_commands(*deployment.object(instance->id));
  }
  return std::unique_ptr<RedisServer>{std::make_unique<RespPort>(
      parts, resources, facts_of_object(parts.objects, instance->id), password)};
}

}  // namespace parley::resp
