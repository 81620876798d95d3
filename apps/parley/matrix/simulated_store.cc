// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/simulated_store.h"

#include "apps/assembly/make_tables.h"
#include "apps/assembly/reload_rules.h"
#include "apps/host/redis/client_buffers.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lab/cluster/simulated_cluster.h"
#include "apps/lab/matrix/scenario_run.h"
#include "apps/lab/redis/simulated_port.h"
#include "apps/lab/world/lost_records.h"
#include "apps/parley/campaign/document_reader.h"
#include "apps/parley/matrix/store_commands.h"
#include "apps/service/resp_settings.h"
#include "core/loader/sha256.h"

namespace parley::matrix {

class SimulatedStore final : public Cluster, private ClusterObserver {
 public:
  SimulatedStore(StoreDeployment store, std::unique_ptr<const Catalogue> catalogue,
                 const std::shared_ptr<const Tables>& tables, std::uint64_t seed)
      : store_(std::move(store)),
        catalogue_(std::move(catalogue)),
        versions_({.settings = {{tables, std::make_shared<const SimulatedKeys>(*tables)}},
                   .read = file_document_reader(),
                   .documents = {document_}}),
        prng_(seed),
        cluster_(versions_, {.world = {.seed = seed,
                                       .digest = false,
                                       .reports_loss = true,
                                       .keeps_disk_history = true},
                             .quota = node_memory / 4}) {
    cluster_.add(*this);
  }

  Duration now() const override { return world_.now(); }
  void start(NodeIndex node) override { cluster_.start(PrincipalId{node}); }

  Status stop(NodeIndex node, Stop how) override {
    const PrincipalId id{node};
    if (how == Stop::Terminate) {
      cluster_.stop(id, false);
      await(
          patience, [&] { return !world_.alive(id); }, 1ms);
    }
    cluster_.kill(id, true);
    return {};
  }

  std::optional<Error> exit_of(NodeIndex node) override {
    return cluster_.machine(PrincipalId{node}).exit;
  }

  std::string unready_reason(NodeIndex node) override {
    if (!world_.alive(PrincipalId{node})) return "not running";
    return cluster_.control(PrincipalId{node}).unready_because();
  }
  bool leads(NodeIndex node) override {
    const PrincipalId id{node};
    if (!world_.alive(id)) return false;
    const NodeHealth& health = cluster_.control(id).health();
    const InstanceHealth* const object = health.find(hosts_.service(id).serving(object_));
    return object != nullptr && object->verdict(health.now()).is_leader;
  }

  std::shared_ptr<Stream> connect(NodeIndex node) override {
    auto stream = std::make_shared<Stream>();
    stream->is_closed = !ports_.contains(PrincipalId{node});
    if (stream->is_closed) return stream;
    const auto receive = [this, weak = std::weak_ptr{stream}](const std::string& bytes) {
      const std::shared_ptr<Stream> open = weak.lock();
      if (open == nullptr) return;
      open->received += bytes;
      open->is_closed = bytes.empty();
      world_.stop();
    };
    connections_.push_back({stream, ports_.at(PrincipalId{node}).accept(receive)});
    return stream;
  }

  void cut_link() override {
    const auto [one, other] = Layout::cuttable_link;
    world_.network().block(PrincipalId{one}, PrincipalId{other}, true);
    world_.network().block(PrincipalId{other}, PrincipalId{one}, true);
  }

  std::string stored_bytes(NodeIndex node) override {
    std::string bytes;
    for (const auto& [instance, log] : world_.disk(PrincipalId{node}).recover()) {
      for (const Bytes& chunk : log.snapshot_chunks) bytes += text_of(chunk);
      for (const Recovered::Record& record : log.records) bytes += text_of(record.bytes);
    }
    return bytes;
  }

  void wipe_disk(NodeIndex node) override { world_.disk(PrincipalId{node}) = Disk{true}; }

  /// Leaves what the host would make of a store with a bad checksum in some record.
  bool damage_record(NodeIndex node, std::string_view /*value*/) override {
    const PrincipalId id{node};
    if (LostRecords::are_repairable(tables_, id)) {
      return LostRecords{world_.disk(id), tables_, id, prng_}.remain_on(world_.disk(id));
    }
    world_.disk(id) = world_.disk(id).with_store_as_of(0, DataLoss::Unbounded);
    return true;
  }

  Result<Words> members(const std::string& object, const Words& change) override {
    Words names;
    const Status done = at_some_node(
        object, [&](const StoreCommands& node) { return node.members(change, names); });
    if (!done) return done.error();
    return names;
  }

  Status renew() override {
    const revision::ChangeRequest request{.content = document_, .renews = {store_object}};
    return at_some_node(store_object, [&](const StoreCommands& node) {
      return node.apply(revision::planner_for(request));
    });
  }

  Status export_state() override {
    return at_some_node(store_object,
                        [&](const StoreCommands& node) { return node.export_state(exported_); });
  }

  Status import_state() override {
    return at_some_node(store_object,
                        [&](const StoreCommands& node) { return node.import_state(exported_); });
  }

  Status reload_mechanisms(const Words& mechanisms) override {
    store_.mechanisms = mechanisms;
    Result<OpenedDeployment> next = store_.open();
    if (!next) return next.error();
    for (const Plugin* plugin : next->catalogue->of_kind(PARLEY_KIND_AUTHENTICATOR))
      reload_catalogue_.add(*plugin);
    keep_outgoing_mechanisms(deployment(), next->deployment);
    return roll_out(next->deployment, {});
  }

  Status rotate_keys() override {
    Deployment next = deployment();
    const std::uint64_t old_epoch = next.key_epoch++;
    if (Status accepted = roll_out(deployment(), {next.key_epoch}); !accepted) return accepted;
    Status switched = roll_out(next, {old_epoch});
    return switched && next.non_repudiation.empty() ? retire_keys() : switched;
  }

  Status retire_keys() override { return roll_out(deployment(), {}); }

 private:
  static constexpr std::uint64_t node_memory = std::uint64_t{1} << 30;
  static constexpr Duration operator_pause = 50ms;

  struct Connection {
    std::weak_ptr<Stream> stream;
    std::weak_ptr<resp::SimulatedLink> link;
  };

  void advance(Duration most) override {
    std::erase_if(connections_, [](const Connection& connection) {
      const std::shared_ptr<Stream> stream = connection.stream.lock();
      const std::shared_ptr<resp::SimulatedLink> link = connection.link.lock();
      if (link && !stream) link->close_from_client();
      if (link && stream && !stream->unsent.empty()) link->write(std::exchange(stream->unsent, {}));
      return !link || !stream;
    });
    world_.run(world_.now() + most);
  }

  const Deployment& deployment() const {
    return versions_.sources().settings.back().tables->deployment;
  }

  /// Reloads the nodes one at a time. They also accept the keys of `other_epochs`.
  Status roll_out(const Deployment& next, const std::set<std::uint64_t>& other_epochs) {
    const auto tables = make_tables(next, reload_catalogue_, &sha256);
    if (!tables) return tables.error();
    versions_.add_settings({*tables, nullptr, other_epochs});
    for (const NodeIndex node : store_.layout.nodes()) {
      if (Status taken =
              cluster_.reload(PrincipalId{node}, versions_.sources().settings.size() - 1);
          !taken)
        return taken;
      sleep(operator_pause);
    }
    return {};
  }

  /// Tries the running nodes in turn, as the `parley` command does.
  Status at_some_node(const std::string& object,
                      const std::function<Status(const StoreCommands&)>& attempt) {
    const Nodes nodes = store_.layout.has_gateway ? store_.layout.ports() : store_.layout.nodes();
    Status status = Error{ErrorCode::Unavailable, "no node is running"};
    const Duration end = now() + patience;
    for (std::size_t turn = 0; now() < end; ++turn, sleep(operator_pause)) {
      const PrincipalId id{nodes[turn % nodes.size()]};
      if (!world_.alive(id)) continue;
      const InstanceRoute& route = *cluster_.tables_of(id).instance(object);
      if (!route.hosts.contains(id)) continue;
      status = attempt(
          {*this, hosts_.service(id), changers_.at(id), *cluster_.control(id).revisions(), route});
      if (status || status.error().code != ErrorCode::Unavailable) break;
    }
    return status;
  }

  void on_booted(PrincipalId node) override {
    ObjectService& service = hosts_.service(node);
    changers_.try_emplace(node, service.driver(), service.tables(),
                          cluster_.control(node).health().progress());
    if (!std::ranges::contains(store_.layout.ports(), node.value)) return;
    const RespSettings& settings = resp_of(tables_.deployment);
    ports_.try_emplace(node, service, service.serving(object_), settings.request_timeout,
                       prng_.next(), [](const Words&, bool) {});
    ports_.at(node).set_limits(resp::request_limits(settings, node_memory));
  }

  void on_crashed(PrincipalId node) override {
    if (const auto port = ports_.extract(node)) port.mapped().on_crashed();
    changers_.erase(node);
  }

  void on_step(PrincipalId node, const NodeInput& input,
               const std::vector<std::uint64_t>& /*chosen*/,
               const NodeOutput& /*output*/) override {
    if (std::holds_alternative<Reload>(input)) return;  // The service lacks the new tables yet.
    if (const auto port = ports_.find(node); port != ports_.end()) port->second.on_settled();
  }

  StoreDeployment store_;
  std::unique_ptr<const Catalogue> catalogue_;
  Catalogue reload_catalogue_ = *catalogue_;  ///< With the mechanisms of later versions.
  std::string document_ = store_.write("first").string();
  ClusterTables versions_;
  const Tables& tables_ = versions_.first();
  InstanceId object_ = tables_.instance(store_object)->id;
  Prng prng_;
  SimulatedCluster cluster_;
  World& world_ = cluster_.world();
  SimulatedHosts& hosts_ = cluster_.hosts();
  std::map<PrincipalId, MemberChanger> changers_;
  std::map<PrincipalId, resp::SimulatedPort> ports_;
  std::vector<Connection> connections_;
  Bytes exported_;
};

Result<std::unique_ptr<Cluster>> make_simulated_cluster(const StoreDeployment& store,
                                                        std::uint64_t seed) {
  StoreDeployment simulated = store;
  simulated.signature =
      "ideal";  // Real signatures would take most of the time, and no node forges.
  Result<OpenedDeployment> opened = simulated.open();
  if (!opened) return opened.error();
  const Result<std::shared_ptr<const Tables>> tables =
      make_tables(opened->deployment, *opened->catalogue, &sha256);
  if (!tables) return tables.error();
  return std::unique_ptr<Cluster>{std::make_unique<SimulatedStore>(
      std::move(simulated), std::move(opened->catalogue), *tables, seed)};
}

}  // namespace parley::matrix
