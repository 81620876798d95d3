// SPDX-License-Identifier: Apache-2.0
#include "apps/host/frontend/client_ports.h"

#include <set>

#include "apps/host/deployment/address.h"
#include "apps/host/frontend/frontend_metrics.h"
#include "apps/host/frontend/port_secrets.h"
#include "apps/host/os/acceptor.h"
#include "apps/host/os/log.h"
#include "apps/host/redis/resp_port.h"

namespace parley {
namespace {

/// Whether the two could not be bound at the same time.
bool may_overlap(const std::string& left, const std::string& right) {
  if (is_unix_address(left) || is_unix_address(right)) return left == right;
  return port_suffix(left) == port_suffix(right);
}

class ClientPorts final : public ClientPort {
 public:
  ClientPorts(const ClientPortParts& parts, SecretsByPort secrets)
      : parts_(parts), secrets_(std::move(secrets)) {
    parts.driver.attach_settled([this] { on_steps(); });
  }
  ~ClientPorts() override { parts_.driver.attach_settled({}); }

  Status listen() override {
    const std::vector<NodePort> wanted = ports_of_node(deployment(), parts_.self);
    close_other_ports(wanted);
    if (wanted.empty()) return {};
    if (!resources_) resources_.emplace(parts_, [this] { on_memory_measured(); });
    Status status;
    for (const NodePort& port : wanted) {
      if (Status opened = open_port(port); !opened && status) status = std::move(opened);
    }
    const auto first = ports_.find(first_redis_port(deployment(), parts_.self));
    if (redis_ != nullptr && first != ports_.end())
      redis_->set_address(first->second.entrance->address);
    return status;
  }

  void stop() override {
    for (auto& [name, port] : ports_) {
      port.acceptor->close();
      if (port.server != nullptr) port.server->stop();
    }
    if (resources_) resources_->stop();
    if (redis_ != nullptr) redis_->stop();
  }

  bool is_serving() const override { return !ports_.empty(); }

  bool idle() const override {
    return (redis_ == nullptr || redis_->idle()) &&
           std::ranges::all_of(frontends(), &FrontendServer::idle);
  }

  void add_metrics(MetricsText& out) const override {
    if (redis_ != nullptr) redis_->add_metrics(out);
    if (!ports_.empty()) resources_->buffers().add_metrics(out);
    std::vector<const PortEntrance*> entrances;
    entrances.reserve(ports_.size());
    for (const auto& [name, port] : ports_) entrances.push_back(port.entrance.get());
    add_port_metrics(entrances, out);
    add_frontend_metrics(frontends(), out);
  }

  Result<Task> prepare_reload(const Tables& next) override {
    Result<SecretsByPort> secrets = read_port_secrets(next, parts_.self);
    if (!secrets) return secrets.error();
    if (Status valid = check_certificate_dates(next.deployment, parts_.self, *secrets); !valid)
      return valid.error();
    return Task{[this, read = std::move(*secrets)] {
      secrets_ = read;
      if (resources_) resources_->configure();
    }};
  }

  Result<Task> prepare_certificate(const Tables& tables) override {
    Result<SecretsByPort> secrets = read_port_certificates(tables, parts_.self);
    if (!secrets) return secrets.error();
    if (Status valid = check_certificate_dates(tables.deployment, parts_.self, *secrets); !valid)
      return valid.error();
    return Task{[this, read = std::move(*secrets)] {
      for (const auto& [name, renewed] : read) {
        secrets_[name].tls = renewed.tls;
        if (ports_.contains(name)) ports_.at(name).entrance->tls = renewed.tls;
      }
    }};
  }

  ClientLoad load() const override {
    ClientLoad load = redis_ == nullptr ? ClientLoad{} : redis_->load();
    for (const FrontendServer* server : frontends()) {
      load.connections += server->connections();
      load.commands += server->runner().calls_total(CallResultKind::Ok);
      // Only the frontend can read a refusal in the object's result.
      for (const auto& [note, count] : server->runner().notes()) {
        if (std::string_view{note->name}.ends_with("_space_exceeded"))
          load.memory_refusals += count;
      }
    }
    return load;
  }

  ClientUsage usage() const override {
    ClientUsage usage = redis_ == nullptr ? ClientUsage{} : redis_->usage();
    usage.refuses_clients =
        usage.refuses_clients || std::ranges::any_of(frontends(), &FrontendServer::refuses_clients);
    for (const auto& [name, port] : ports_) {
      if (port.entrance->tls != nullptr)
        usage.certificate_expiry[certificate_use_of(name)] = port.entrance->tls->expiry();
    }
    return usage;
  }

  bool on_frame(PrincipalId from, ByteView frame) override {
    return redis_ != nullptr && redis_->on_frame(from, frame);
  }

  void authorize(UserRequest request, Authorized done) const override {
    if (redis_ == nullptr) return done({});
    redis_->authorize(std::move(request), std::move(done));
  }

 private:
  struct Port {
    std::string address{};  ///< As the deployment has it. Empty while the port does not listen.
    std::shared_ptr<PortEntrance> entrance = std::make_shared<PortEntrance>();
    std::unique_ptr<FrontendServer> server{};  ///< Null for a Redis port.
    std::unique_ptr<Acceptor> acceptor{};
  };

  const Deployment& deployment() const { return parts_.tables.deployment; }
  const std::string& node_name() const { return deployment().principals[parts_.self.value].name; }

  std::vector<const FrontendServer*> frontends() const {
    std::vector<const FrontendServer*> servers;
    for (const auto& [name, port] : ports_) {
      if (port.server != nullptr) servers.push_back(port.server.get());
    }
    return servers;
  }

  /// Also releases each address that moves to another port. As in Redis, the connections of a Redis
  /// port stay open.
  void close_other_ports(const std::vector<NodePort>& wanted) {
    for (auto each = ports_.begin(); each != ports_.end();) {
      Port& port = each->second;
      const auto next = std::ranges::find(wanted, each->first, &NodePort::name);
      const auto takes_address = [&](const NodePort& other) {
        return other.name != each->first && may_overlap(other.address, port.address);
      };
      if (next == wanted.end() ||
          (next->address != port.address && std::ranges::any_of(wanted, takes_address))) {
        port.acceptor->close_after_queue();
        port.address.clear();
      }
      if (port.server != nullptr && (next == wanted.end() || next->entry == nullptr ||
                                     !port.server->can_serve(*next->entry))) {
        port.server->stop();
        closed_frontends_.push_back(std::move(port.server));
      }
      each = next == wanted.end() ? ports_.erase(each) : std::next(each);
    }
    if (redis_ == nullptr || has_redis_port(deployment(), parts_.self)) return;
    redis_->stop();
    closed_redis_.push_back(std::move(redis_));
  }

  Status prepare_server(const NodePort& wanted, Port& port) {
    const Password& password = secrets_.at(wanted.name).password;
    if (wanted.type != PortType::Redis) {
      const std::string& plugin = wanted.entry->plugin.name;
      if (wanted.type == PortType::Plugin &&
          parts_.tables.catalogue->find(PARLEY_KIND_FRONTEND, plugin) == nullptr)
        return Error{ErrorCode::Configuration, wanted.title() + ": no plugin is named " + plugin};
      if (port.server == nullptr)
        port.server = std::make_unique<FrontendServer>(parts_, *resources_, *wanted.entry);
      port.server->configure(*wanted.entry, password);
    } else if (redis_ != nullptr) {
      redis_->configure(password);
    } else {
      auto made = resp::make_redis_server(parts_, *resources_, password);
      if (!made) return made.error();
      redis_ = std::move(*made);
    }
    return {};
  }

  /// The password and the certificate apply before the network can reach the port.
  Status open_port(const NodePort& wanted) {
    Port& port = ports_[wanted.name];
    if (Status prepared = prepare_server(wanted, port); !prepared) {
      ports_.erase(wanted.name);
      return prepared;
    }
    port.entrance->name = wanted.name;
    port.entrance->tls = secrets_.at(wanted.name).tls;
    port.entrance->verifies_clients = !wanted.tls.client_ca.empty();
    if (port.acceptor == nullptr) {
      port.acceptor = std::make_unique<Acceptor>(
          parts_.loop, node_name(),
          [this, &port](int fd, const SocketAddress& peer) { accept(port, fd, peer); });
    }
    if (Status listening = port.acceptor->listen(wanted.address); !listening) return listening;
    port.address = wanted.address;
    port.entrance->address = port.acceptor->address();
    return {};
  }

  void accept(Port& port, int fd, const SocketAddress& peer) {
    // Redis shows the socket's path as the address of such a client.
    std::string text = peer.family() == AF_UNIX ? port.entrance->address : peer.text();
    if (port.server != nullptr) return port.server->accept(fd, std::move(text), port.entrance);
    redis_->accept(fd, std::move(text), port.entrance);
  }

  void on_steps() {
    if (redis_ != nullptr) redis_->on_steps();
    for (const auto& closed : closed_redis_) closed->on_steps();
    for (auto& [name, port] : ports_) {
      if (port.server != nullptr) port.server->on_steps();
    }
  }

  void on_memory_measured() {
    if (redis_ != nullptr) redis_->on_memory_measured();
    std::erase_if(closed_frontends_,
                  [](const auto& server) { return server->connections() == 0 && server->idle(); });
  }

  const ClientPortParts parts_;
  SecretsByPort secrets_;  ///< For the node's present tables.
  /// Made with the first port. All connections hold shares of it.
  mutable std::optional<resp::ClientResources> resources_;
  std::vector<std::unique_ptr<resp::RedisServer>> closed_redis_;  ///< Their calls may be in flight.
  std::vector<std::unique_ptr<FrontendServer>> closed_frontends_;
  std::unique_ptr<resp::RedisServer> redis_;  ///< Null: the node has no Redis port.
  std::map<std::string, Port> ports_;
};

}  // namespace

Status check_client_ports(const Tables& tables, std::span<const PrincipalId> nodes) {
  const Deployment& deployment = tables.deployment;
  std::set<std::string> checked;
  for (const PrincipalId node : nodes) {
    const std::size_t before = checked.size();
    for (const NodePort& port : ports_of_node(deployment, node)) checked.insert(port.name);
    if (checked.size() == before) continue;
    const Result<SecretsByPort> secrets = read_port_secrets(tables, node);
    if (!secrets) return secrets.error();
    if (Status valid = check_certificate_dates(deployment, node, *secrets); !valid) return valid;
  }
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    if (has_redis_port(deployment, node)) return resp::check_resp_object(tables);
  }
  return {};
}

Result<std::unique_ptr<ClientPort>> make_client_ports(const ClientPortParts& parts) {
  const Deployment& deployment = parts.tables.deployment;
  Result<SecretsByPort> secrets = read_port_secrets(parts.tables, parts.self);
  if (!secrets) return secrets.error();
  // A start has no working certificate to keep, and the other members need this one's vote.
  if (const Status valid = check_certificate_dates(deployment, parts.self, *secrets); !valid)
    log_error(deployment.principals[parts.self.value].name, valid.error().message);
  return std::unique_ptr<ClientPort>{std::make_unique<ClientPorts>(parts, std::move(*secrets))};
}

}  // namespace parley
