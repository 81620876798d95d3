// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/port/resp_port.h"

#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <fstream>
#include <map>
#include <utility>

#include "apps/host/deployment/secret_file.h"
#include "apps/host/node/node_service.h"
#include "apps/host/node/replica_supervisor.h"
#include "apps/host/os/acceptor.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/os/memory_limits.h"
#include "apps/host/os/socket.h"
#include "apps/kv/port/client_services.h"
#include "apps/kv/port/connection.h"
#include "apps/kv/port/port_metrics.h"
#include "apps/kv/port/served_by_node.h"
#include "apps/kv/port/version_gate.h"
#include "apps/service/resp_settings.h"
#include "core/api/replica_status.h"
#include "core/kernel/dapp_factory.h"
#include "core/objects/engine.h"

namespace parley::resp {
namespace {

/// The engine answers within the call's own timeout; this is for when it cannot.
constexpr Duration answer_grace = 1s;
constexpr Duration held_calls_interval = 5ms;
/// How long a procedure with an id waits for the members of a new cluster to agree on a version.
constexpr Duration cluster_version_wait = 600ms;
/// Descriptors that clients leave to files and links, or a quarter of all there may be.
constexpr rlim_t descriptors_kept = 1'024;

/// Whether the process would soon have no descriptor left: the lowest free number is given out.
bool is_one_too_many(int fd) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const rlim_t kept = std::min(descriptors_kept, limit.rlim_cur / 4);
  return static_cast<rlim_t>(fd) >= limit.rlim_cur - kept;
}

std::uint64_t lowest_memory_limit() {
  const MemoryLimits found = read_memory_limits();
  return std::min({found.physical, found.cgroup.value_or(UINT64_MAX),
                   found.address_space.value_or(UINT64_MAX)});
}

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

/// What a port reads from files.
struct PortSecrets {
  std::string password;
  std::shared_ptr<const TlsIdentity> tls{};  ///< Null: no TLS.
};

Result<PortSecrets> read_port_secrets(const RespSettings& resp) {
  Result<std::string> password = read_password_file(resp.auth_file);
  if (!password) return password.error();
  if (resp.tls_certificate_file.empty()) return PortSecrets{std::move(*password)};
  Result<TlsIdentity> tls = TlsIdentity::read(resp.tls_certificate_file, resp.tls_key_file);
  if (!tls) return tls.error();
  return PortSecrets{std::move(*password), std::make_shared<const TlsIdentity>(std::move(*tls))};
}

class RespPort final : public ClientPort,
                       public Connection::Owner,
                       public ClientServices,
                       public CallBatcher::Host {
 public:
  RespPort(const ClientPortParts& parts, InstanceId instance, PortFacts facts,
           const PortSecrets& secrets, std::unique_ptr<Object> commands_object)
      : ClientServices(parts, instance),
        parts_(parts),
        supervisor_(parts.replicas.find(instance)),
        commands_object_(std::move(commands_object)),
        instance_(instance),
        facts_(std::move(facts)),
        metrics_(facts_.commands),
        buffers_(parts.loop, facts_.node,
                 buffer_limits(resp_of(parts.tables.deployment), lowest_memory_limit()),
                 resp_of(parts.tables.deployment).request_timeout),
        acceptor_(parts.loop, facts_.node,
                  [this](int fd, const SocketAddress& peer) { on_connection(fd, peer); }) {
    facts_.life = random_number();
    configure(resp_of(parts.tables.deployment), secrets);
  }

  Status listen() override {
    const std::string& address = parts_.tables.deployment.principals[parts_.self.value].resp;
    if (Status listening = acceptor_.listen(address); !listening) return listening;
    facts_.address = acceptor_.address();
    return {};
  }

  void stop() override {
    acceptor_.close();
    stop_services();
  }

  bool idle() const override {
    return std::none_of(connections_.begin(), connections_.end(),
                        [](const auto& each) { return each.second->busy(); });
  }

  void add_metrics(MetricsText& out) const override {
    metrics_.add_to(out, connections_.size());
    buffers_.add_metrics(out);
  }

  Result<Task> prepare_reload(const Deployment& next) override {
    const Result<PortSecrets> secrets = read_port_secrets(resp_of(next));
    if (!secrets) return secrets.error();
    return Task{[this, resp = resp_of(next), read = *secrets] {
      configure(resp, read);
      buffers_.set_limits(buffer_limits(resp, lowest_memory_limit()), resp.request_timeout);
    }};
  }

  ClientLoad load() const override {
    return {connections_.size(), metrics_.commands_total(), metrics_.call_seconds()};
  }

 private:
  struct HeldCall {
    std::weak_ptr<Connection> connection;
    Ask ask;
    SteadyClock::time_point since;
  };

  /// Open connections stay logged in, and keep their certificate, timeouts and request size limit.
  void configure(const RespSettings& resp, const PortSecrets& secrets) {
    facts_.request_timeout = resp.request_timeout;
    facts_.limits = request_limits(resp, lowest_memory_limit());
    facts_.clients_max = resp.clients_max;
    facts_.idle_timeout = resp.idle_timeout;
    facts_.login_timeout = resp.login_timeout;
    facts_.password = secrets.password;
    tls_ = secrets.tls;
    facts_.served = served_by_node(parts_.tables, resp, parts_.self);
    for (const auto& [name, served] : facts_.served) {
      if (served->elsewhere.empty()) metrics_.add_served(name);
    }
  }

  void on_connection(int fd, const SocketAddress& peer) {
    if (connections_.size() >= facts_.clients_max || is_one_too_many(fd)) {
      // Into the socket's empty buffer, so it is taken whole.
      if (!tls_) write_some(fd, view_of("-ERR max number of clients reached\r\n"));
      ::shutdown(fd, SHUT_WR);
      metrics_.count_error(ErrorKind::ClientsMax);
      return Descriptor{parts_.loop, fd, [] {}, [] {}}.close();
    }
    tune_link(fd);
    metrics_.count_client();
    const auto made = std::make_shared<Connection>(parts_.loop, fd, *this, facts_, *this,
                                                   ++last_id_, peer.text());
    connections_.emplace(last_id_, made);
    made->start();
  }

  void submit(const std::shared_ptr<Connection>& connection, Ask ask) override {
    const std::weak_ptr<Connection> weak = connection;
    if (!parts_.service.running()) {
      return parts_.loop.post([weak] {
        if (const auto self = weak.lock()) self->refuse("the node is stopping");
      });
    }
    if (ask.port == port_await_version || waits_for_time(ask) || part_without_ids(ask) != nullptr) {
      if (held_.empty())
        held_timer_.start_after(ask.cluster_version > 0 ? Duration{} : held_calls_interval);
      return held_.push_back({weak, std::move(ask), SteadyClock::now()});
    }
    if (ask.reply_limit > 0 && !takes_reply_limit(ask)) ask.reply_limit = 0;
    if (ask.batchable > 0 && batches()) return batcher_.add(weak, std::move(ask));
    batcher_.flush();
    if (ask.reply_limit > 0) return submit_limited(weak, std::move(ask));
    parts_.driver.request(
        instance_of(ask), ask.port, ask.value,
        timeout_for(facts_.request_timeout, ask.value.size()) + answer_grace,
        [this, weak, began = SteadyClock::now()](std::optional<SharedBytes> value) {
          metrics_.observe(SteadyClock::now() - began);
          const auto self = weak.lock();
          if (self == nullptr) return;
          self->answer(value ? std::optional{value->view()} : std::nullopt);
        });
  }

  bool takes_reply_limit(const Ask& ask) {
    return ask.port == port_call && ask.served == nullptr && with_command_ != nullptr &&
           cluster_version() >= with_command_->since;
  }

  void submit_limited(const std::weak_ptr<Connection>& weak, Ask ask) {
    const auto kept = std::make_shared<Ask>(std::move(ask));
    call(kept->value, kept->reply_limit,
         [this, weak, kept, began = SteadyClock::now()](std::optional<SharedBytes> value) {
           const auto self = weak.lock();
           if (self == nullptr) return;
           const auto result = value ? std::optional{value->view()} : std::nullopt;
           if (exceeds_reply_limit(result)) {
             kept->allow_large_reply();
             return self->resubmit(std::move(*kept), began);
           }
           metrics_.observe(SteadyClock::now() - began);
           self->answer(result);
         });
  }

  /// A backend that keeps keys apart would refuse every batch.
  bool batches() {
    if (!batches_) {
      const Machine* const machine = parts_.driver.node().machine(instance_);
      const auto* const engine = dynamic_cast<const ObjectEngine*>(machine);
      if (engine == nullptr) return false;
      batches_ = engine->supports_ids() || engine->is_byzantine();
    }
    return *batches_;
  }

  void call(ByteView value, std::size_t reply_limit, CallBatcher::Answer answer) override {
    Bytes limited;
    if (reply_limit > 0) value = limited = with_reply_limit(value, reply_limit, ++last_seed_);
    parts_.driver.request(instance_, port_call, value, parts_of_call(value).timeout + answer_grace,
                          std::move(answer));
  }
  std::uint64_t batch_stamp_ms() override { return wall_clock_ms(); }
  void observe_call(Duration took) override { metrics_.observe(took); }
  std::uint32_t cluster_version() override { return versions_.current(); }

  InstanceId instance_of(const Ask& ask) const {
    return ask.served == nullptr ? instance_ : ask.served->instance;
  }

  /// A node that has just started has no time to stamp commands with until it has heard from a
  /// majority of the members. Calls wait for that as they would for a quorum.
  bool waits_for_time(const Ask& ask) const {
    const ReplicaSupervisor* const supervisor =
        ask.served == nullptr ? supervisor_ : parts_.replicas.find(ask.served->instance);
    return supervisor != nullptr && !supervisor->takes_commands();
  }

  /// A procedure with an id would stop half way at a part whose cluster version is too low. A node
  /// without a replica of a part does not know its version.
  const ReplicaSupervisor* part_without_ids(const Ask& ask) const {
    const DAppEntry* const dapp =
        ask.has_id ? dapp_of(parts_.tables.deployment, ask.served->instance) : nullptr;
    if (dapp == nullptr) return nullptr;
    for (const DAppEntry::Part& part : dapp->parts) {
      for (const std::string& name : part.objects) {
        const InstanceId object = parts_.tables.instance(name)->id;
        const ReplicaSupervisor* const supervisor = parts_.replicas.find(object);
        if (supervisor == nullptr) continue;
        const ObjectEngine& engine = supervisor->engine();
        if (engine.supports_ids() && engine.committed_state() != nullptr &&
            engine.cluster_version() < cluster_version_client_ids &&
            parts_.driver.node().membership(object)->members.contains(parts_.self)) {
          return supervisor;
        }
      }
    }
    return nullptr;
  }

  void release_held_calls() {
    for (HeldCall& held : std::exchange(held_, {})) {
      if (!release(held)) held_.push_back(std::move(held));
    }
    if (!held_.empty()) held_timer_.start_after(held_calls_interval);
  }

  /// False: the call has to wait longer.
  bool release(HeldCall& held) {
    const std::shared_ptr<Connection> connection = held.connection.lock();
    if (connection == nullptr) return true;
    const Duration waited = SteadyClock::now() - held.since;
    const Duration left = facts_.request_timeout - waited;
    if (left < call_timeout_min) return connection->refuse("no quorum"), true;
    if (held.ask.port == port_await_version && parts_.service.running()) {
      const std::optional<CallResult> verdict = versions_.verdict(held.ask.cluster_version, left);
      if (verdict) connection->answer(encode_result(*verdict));
      return verdict.has_value();
    }
    const ReplicaSupervisor* const part = part_without_ids(held.ask);
    if (part != nullptr && parts_.service.running()) {
      // Before the log has answered, this replica may only be behind.
      if (waited < cluster_version_wait || !part->engine().has_announced()) return false;
      const std::string why = "object '" + part->route().name +
                              "' is not at cluster version 3, which begins " +
                              "once every member has run with this release and this deployment";
      return connection->answer(encode_result({CallResultKind::IdUnsupported, to_bytes(why)})),
             true;
    }
    if (waits_for_time(held.ask) && parts_.service.running()) return false;
    if (held.ask.port == port_call) {
      Call call = decode_call(held.ask.value).value();
      call.timeout = timeout_for(left, call.method.size());
      if (held.ask.served == nullptr || held.ask.served->target.takes_commands()) {
        restamp(call.method, stamp_ms(instance_of(held.ask)));
      }
      held.ask.value = encode_call(call);
    }
    submit(connection, std::move(held.ask));
    return true;
  }

  void on_gone(const Connection& connection) override { connections_.erase(connection.id()); }
  const TlsIdentity* tls() const override { return tls_.get(); }
  ClientBuffers& buffers() override { return buffers_; }

  std::uint64_t wall_clock_ms() override { return stamp_of(supervisor_); }
  std::uint64_t stamp_ms(InstanceId object) override {
    return stamp_of(parts_.replicas.find(object));
  }

  static std::uint64_t stamp_of(ReplicaSupervisor* supervisor) {
    if (supervisor != nullptr && supervisor->clock() != nullptr) return supervisor->stamp_ms();
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  }

  PortStatus status() override {
    const auto up = std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - started_);
    rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    return {.unready_because = parts_.service.unready_because(),
            .object = facts_.has_object() ? status_of(instance_, facts_.is_client)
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
            .memory_bytes = resident_bytes()};
  }

  ObjectStatus object_status(const Served& object) override {
    return status_of(object.instance, object.is_client);
  }

  ObjectStatus status_of(InstanceId instance, bool is_client) const {
    const SharedMembership membership = parts_.driver.node().membership(instance);
    ObjectStatus status{.members = names_of(membership->members),
                        .learners = names_of(membership->learners),
                        .epoch = membership->epoch.value};
    const Machine* const machine = parts_.driver.node().machine(instance);
    const auto* const engine = dynamic_cast<const ObjectEngine*>(machine);
    if (engine == nullptr) return status;
    const Standing& standing = engine->standing();
    if (standing.owner) status.owner = name_of(*standing.owner);
    // Notes do not show that a leader stepped down, or who leads after a restart.
    const auto* const reporter = dynamic_cast<const ReplicaReporter*>(&engine->backend());
    if (reporter != nullptr && (is_client || membership->members.contains(parts_.self))) {
      const ReplicaStatus replica = reporter->replica_status();
      const std::optional<PrincipalId> owner = replica.leads ? parts_.self : replica.follows;
      status.owner = owner ? name_of(*owner) : std::string{};
    }
    status.cluster_version = engine->cluster_version();
    status.memory_used = engine->memory_used();
    if (engine->memory_quota() != no_memory_quota) status.memory_quota = engine->memory_quota();
    status.time = standing.time;
    status.log = standing.log;
    status.committed = standing.committed;
    return status;
  }

  std::string name_of(PrincipalId who) const {
    const auto& principals = parts_.tables.deployment.principals;
    return who.value < principals.size() ? principals[who.value].name : std::to_string(who.value);
  }

  std::vector<std::string> names_of(const PrincipalSet& principals) const {
    std::vector<std::string> names;
    principals.for_each([&](PrincipalId each) { names.push_back(name_of(each)); });
    return names;
  }

  const PortFacts& facts() const override { return facts_; }
  const Connections& connections() const override { return connections_; }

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
  ReplicaSupervisor* supervisor_;            ///< Null: the backend keeps no log.
  std::unique_ptr<Object> commands_object_;  ///< What facts_.object refers to.
  InstanceId instance_;
  std::shared_ptr<const TlsIdentity> tls_;
  PortFacts facts_;
  PortMetrics metrics_;
  PortStatus counted_before_{};  ///< The last CONFIG RESETSTAT.
  ClientBuffers buffers_;
  Acceptor acceptor_;
  VersionGate versions_{supervisor_, facts_.backend};
  CallBatcher batcher_{parts_.loop, *this};
  std::optional<bool> batches_;
  SteadyClock::time_point started_ = SteadyClock::now();
  std::uint64_t last_id_ = 0;
  const CommandInfo* with_command_ = facts_.commands.find("parley.with");
  std::uint16_t last_seed_ = 0;
  std::deque<HeldCall> held_;
  LoopTimer held_timer_{parts_.loop, [this] { release_held_calls(); }};
  Connections connections_;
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

std::unique_ptr<ClientPort> port_without_object(const ClientPortParts& parts,
                                                const PortSecrets& secrets) {
  const Deployment& deployment = parts.tables.deployment;
  std::unique_ptr<Object> none = std::make_unique<NoObject>();
  PortFacts facts{.node = deployment.principals[parts.self.value].name,
                  .deployment = deployment.name,
                  .version = parts.process.version,
                  .object = *none,
                  .replicated = *none,
                  .commands = DataCommands{*none}};
  return std::make_unique<RespPort>(parts, InstanceId{}, std::move(facts), secrets,
                                    std::move(none));
}

Error lacks_commands(const ObjectEntry& entry) {
  return {ErrorCode::Configuration,
          "[resp] object: expected an object that supports COMMAND, found '" + entry.name +
              "' of type " + entry.object.name + "; list it in [resp] serve instead"};
}

}  // namespace

Status check_resp_port(const Tables& tables) {
  const Deployment& deployment = tables.deployment;
  const RespSettings& resp = resp_of(deployment);
  const InstanceRoute* instance = tables.instance(resp.object);
  const auto has_port = [](const PrincipalEntry& principal) { return !principal.resp.empty(); };
  if (std::ranges::none_of(deployment.principals, has_port)) return {};
  if (const Result<PortSecrets> secrets = read_port_secrets(resp); !secrets) return secrets.error();
  if (instance == nullptr) return {};
  const std::size_t position = instance->id.value - 1u;
  const std::unique_ptr<Object> object =
      commands_object(*tables.objects[position], cluster_version_baseline);
  if (DataCommands{*object}.names().empty()) return lacks_commands(deployment.objects[position]);
  return {};
}

Result<std::unique_ptr<ClientPort>> make_resp_port(const ClientPortParts& parts) {
  const Deployment& deployment = parts.tables.deployment;
  const PrincipalEntry& self = deployment.principals[parts.self.value];
  if (self.resp.empty()) return std::unique_ptr<ClientPort>{};
  const RespSettings& resp = resp_of(deployment);
  const Result<PortSecrets> secrets = read_port_secrets(resp);
  if (!secrets) return secrets.error();
  if (resp.object.empty()) return port_without_object(parts, *secrets);
  const InstanceRoute* instance = parts.tables.instance(resp.object);
  if (instance == nullptr || !instance->hosts.contains(parts.self)) {
    return Error{ErrorCode::Configuration, "[resp] object: expected an object that " + self.name +
                                               " hosts, found '" + resp.object + "'"};
  }
  const std::size_t position = instance->id.value - 1u;
  const ObjectEntry& entry = deployment.objects[position];
  const Object& replicated = *parts.tables.objects[position];
  const auto* remembering = dynamic_cast<const SessionObject*>(&replicated);
  std::unique_ptr<Object> empty = commands_object(replicated, cluster_version_supported);
  const std::unique_ptr<Object> baseline = commands_object(replicated, cluster_version_baseline);
  const Object& object = *empty;
  PortFacts facts{.node = self.name,
                  .deployment = deployment.name,
                  .object_name = entry.name,
                  .object_type = entry.object.name,
                  .backend = entry.backend.name.substr(entry.backend.name.rfind('/') + 1),
                  .version = parts.process.version,
                  .object = object,
                  .replicated = replicated,
                  .wrapped = remembering != nullptr,
                  .commands = DataCommands{object, remembering ? baseline.get() : nullptr},
                  .is_client = entry.is_byzantine()};
  if (facts.commands.names().empty()) return lacks_commands(entry);
  return std::unique_ptr<ClientPort>{std::make_unique<RespPort>(
      parts, instance->id, std::move(facts), *secrets, std::move(empty))};
}

}  // namespace parley::resp
