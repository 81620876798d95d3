// SPDX-License-Identifier: Apache-2.0
//
// One simulated run of the clients of an .ado TEST, on real nodes and backends. With faults, nodes
// are cut off or crash while the clients call. The result is what each client did and the states
// that each object committed.
#pragma once

#include <unistd.h>

#include "apps/host/deployment/read_deployment.h"
#include "apps/lab/ado/target.h"
#include "apps/lab/simulate.h"
#include "apps/lab/world/world.h"
#include "apps/lang/dapp/notes.h"
#include "apps/lang/module/deployment/source_plugin.h"
#include "apps/lang/mommie/encode.h"
#include "core/api/call.h"
#include "core/loader/sha256.h"
#include "core/objects/session_object.h"
#include "tests/explore/programs/following.h"

namespace parley::testing {

/// The DApp `App` of a source on three nodes. Its parts are `x: Cell` and `ys: Cell*`, of length 2.
class DeployedApplication {
 public:
  DeployedApplication(const std::string& source, const std::string& backend)
      : catalogue_(built_plugins().catalogue) {
    static const PluginSchemas schemas = schemas_of(built_plugins().scan);
    const std::filesystem::path folder =
        std::filesystem::temp_directory_path() / ("parley_coverage_" + std::to_string(getpid()));
    std::filesystem::create_directories(folder);
    std::ofstream{folder / "app.ado"} << source;
    DeploymentReading reading =
        read_deployment(SourceText{(folder / "app.toml").string(), deployment(backend)}, schemas,
                        {.exploration = true});
    std::filesystem::remove_all(folder);
    if (!reading.ok()) {
      errors = reading.report();
      return;
    }
    add_ado_objects(reading, catalogue_);
    simulator_ = Simulator::make(*reading.deployment, catalogue_, &sha256, {.ideal = true}).value();
    target = find_ado_targets(tables()).front();
  }
  DeployedApplication(const DeployedApplication&) = delete;
  DeployedApplication& operator=(const DeployedApplication&) = delete;

  const Tables& tables() const { return simulator_->tables(); }

  std::string errors;  ///< Empty if it is usable.
  AdoTarget target;

 private:
  static std::string deployment(const std::string& backend) {
    std::string text = R"(schema = 1
      deployment = { name = "random", data_dir = "var" }
      principals.r1.address = "127.0.0.1:7101"
      principals.r2.address = "127.0.0.1:7102"
      principals.r3.address = "127.0.0.1:7103"
      link = [{ between = "* <-> *", clock_drift_max = "200ppm" }]
      authentication = [{ between = "* <-> *", mechanisms = ["hmac_sha256"] }]
      [[dapp]]
      name = "app"
      source = "app.ado"
      use = "App"
      parts = { x = "x", ys = ["y", "z"] })";
    for (const char* name : {"x", "y", "z"}) {
      text.append("\n[[object]]\nname = '").append(name).append("'\nbackend = '").append(backend);
      text += R"('
        type = { source = "app.ado", ado = "Cell" }
        members = ["r1", "r2", "r3"]
        store = "journal")";
    }
    return text;
  }

  Catalogue catalogue_;
  std::shared_ptr<const Simulator> simulator_;
};

/// The end of one step of a client.
struct ClientEvent {
  enum class Kind : std::uint8_t { Reaches, Returns, Refuses, Stops };
  Kind kind = Kind::Stops;
  /// The step took effect between these two steps of the world.
  std::uint64_t begin = 0;
  std::uint64_t end = UINT64_MAX;
  const ado::Step* next = nullptr;  ///< The remote step that it reaches.
  std::optional<mommie::Value> result{};
};

class ApplicationRun final : private WorldObserver {
 public:
  ApplicationRun(const DeployedApplication& deployed, std::uint64_t seed, bool has_faults)
      : tables_(deployed.tables()),
        target_(deployed.target),
        prng_(seed),
        keys_(tables_),
        clients_(target_.tests.front().size()),
        world_(
            {.nodes_count = nodes, .seed = seed, .digest = false, .observe_steps = true},
            [this](PrincipalId self, Chooser& chooser) {
              return std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
            },
            *this) {
    events.resize(clients_.size());
    for (const std::vector<InstanceId>& part : target_.objects) {
      for (const InstanceId object : part) add_replica(object);
    }
    run(has_faults);
  }

  std::vector<std::vector<ClientEvent>> events;  ///< By client.
  /// By object: its committed states from the initial one on, without repetitions.
  std::vector<std::vector<mommie::Value>> states;
  bool has_gap = false;  ///< A backend did not report every committed method.

 private:
  static constexpr std::uint32_t nodes = 3;

  struct Client {
    std::size_t calls = 0;
    std::optional<PrincipalId> node{};  ///< While it waits.
  };
  struct Replica {
    InstanceId id;
    const ado::ObjectDefinition* definition;
    std::unique_ptr<Object> object;
    std::uint64_t position = 0;
  };
  using Happened = std::vector<std::pair<std::size_t, ClientEvent>>;

  Duration up_to(Duration limit) { return Duration{prng_.between(0, limit.count())}; }
  PrincipalId any_node() { return PrincipalId{static_cast<std::uint32_t>(prng_.below(nodes))}; }
  void after(Duration delay, std::function<void()> action) {
    world_.alarm(world_.now() + delay, actions_.size());
    actions_.push_back(std::move(action));
  }
  void on_alarm(std::uint64_t token) override { actions_[token](); }

  void run(bool has_faults) {
    for (std::uint32_t node = 0; node < nodes; ++node) world_.boot(PrincipalId{node});
    world_.run(1s);
    // A step takes a few milliseconds, and an election a few hundred.
    pause_ = std::array<Duration, 3>{5ms, 50ms, 800ms}[prng_.below(has_faults ? 3 : 2)];
    for (std::size_t client = 0; client < clients_.size(); ++client) call_later(client);
    if (has_faults) {
      world_.network().setting.duplicate = world_.network().setting.reorder = 50'000;
      world_.network().setting.loss = prng_.below(3) == 0 ? 100'000 : 0;
      if (prng_.below(4) == 0) victim_ = any_node();
      after(up_to(pause_ + 10ms) / 2, [this] { fail(victim_); });
    }
    while (finished_ < clients_.size()) world_.run(world_.now() + 1s);
  }
  void fail(PrincipalId node) {
    if (prng_.below(4) == 0) {
      world_.crash(node, prng_.below(2) == 0);
      return after(up_to(1s), [node, this] { world_.restart(node); });
    }
    for (std::uint32_t other = 0; other < nodes; ++other) {
      if (other == node.value) continue;
      world_.network().block(node, PrincipalId{other}, prng_.below(8) != 0);
      world_.network().block(PrincipalId{other}, node, prng_.below(8) != 0);
    }
    after(up_to(3s), [this] { world_.network().unblock_all(); });
  }

  const std::string& name_of(std::size_t client) const {
    return target_.module->tests.front().clients[client].name;
  }
  void call_later(std::size_t client) {
    after(up_to(pause_), [client, this] {
      const PrincipalId node =
          client + 1 == clients_.size() || prng_.below(4) == 0 ? victim_ : any_node();
      if (!world_.alive(node)) return call_later(client);
      ado::DecodedCall call = target_.tests.front()[client][clients_[client].calls++];
      call.values.front() = mommie::Value::text(name_of(client));
      clients_[client].node = node;
      callers_.push_back(client);
      const Call request{.timeout = 4s, .method = target_.codec->encode_call(call)};
      world_.submit(node, target_.instance, RequestId{callers_.size()}, port_call,
                    SharedBytes{encode_call(request)});
    });
  }

  void on_step(PrincipalId node, const NodeInput& /*input*/,
               const std::vector<std::uint64_t>& /*chosen*/, const NodeOutput& output) override {
    ++steps_;
    Happened& happened = undurable_[node.value].emplace_back();
    for (const auto& [instance, note] : output.notes) {
      if (note.declaration != &dapp::notes::step) continue;
      std::size_t client = 0;
      while (name_of(client) != text_of(note.detail)) ++client;
      const ado::Step& next = target_.view->procedures[note.values[0]].steps[note.values[1]];
      happened.emplace_back(client, ClientEvent{ClientEvent::Kind::Reaches, steps_, steps_, &next});
    }
    for (const NodeOutput::Replied& reply : output.replies) {
      const CallResult result = decode_result(reply.value).value();
      ClientEvent event;
      if (result.kind == CallResultKind::Refused)
        event = {ClientEvent::Kind::Refuses, steps_, steps_};
      if (result.kind == CallResultKind::Ok) {
        event = {ClientEvent::Kind::Returns, steps_, steps_};
        event.result = target_.codec->decode_result(result.value).value().value;
      }
      happened.emplace_back(callers_.at(reply.request.value - 1), event);
    }
  }
  void on_step_durable(PrincipalId node) override {
    for (const auto& [client, event] : undurable_[node.value].front()) add(client, event);
    undurable_[node.value].pop_front();
  }
  void on_crashed(PrincipalId node) override {
    undurable_[node.value].clear();
    for (std::size_t client = 0; client < clients_.size(); ++client) {
      if (clients_[client].node == node) add(client, {});
    }
  }
  void add(std::size_t client, ClientEvent event) {
    std::vector<ClientEvent>& own = events[client];
    const bool is_inside = !own.empty() && own.back().next != nullptr;
    const bool stops = event.kind == ClientEvent::Kind::Stops;
    if (is_inside) event.begin = own.back().end;
    if (is_inside || !stops) own.push_back(event);
    if (event.next != nullptr) return;
    clients_[client].node.reset();
    if (!stops && clients_[client].calls < target_.tests.front()[client].size())
      return call_later(client);
    ++finished_;
  }

  void add_replica(InstanceId id) {
    const auto position =
        static_cast<std::size_t>(tables_.deployment.object(id) - tables_.deployment.objects.data());
    replicas_.push_back(
        {id, ado_definition_of(tables_, position), tables_.objects[position]->clone()});
    states.push_back({state_of(replicas_.back())});
  }
  static mommie::Value state_of(const Replica& replica) {
    Bytes snapshot;
    dynamic_cast<const SessionObject&>(*replica.object).inner().snapshot(snapshot);
    const ado::ObjectDefinition& definition = *replica.definition;
    Reader in{ByteView{snapshot}.subspan(definition.snapshot_header().size())};
    return mommie::decode(definition.module().program,
                          {mommie::TypeKind::Record, definition.type().state_record}, in);
  }
  void on_durable(PrincipalId /*node*/, const NodeOutput& output) override {
    for (const NodeOutput::Decided& decided : output.decides) {
      for (std::size_t i = 0; i < replicas_.size(); ++i) {
        Replica& replica = replicas_[i];
        if (replica.id != decided.instance || decided.position <= replica.position) continue;
        has_gap |= decided.position != ++replica.position;
        replica.object->apply(decided.value);
        const mommie::Value state = state_of(replica);
        if (state != states[i].back()) states[i].push_back(state);
      }
    }
  }

  const Tables& tables_;
  const AdoTarget& target_;
  Prng prng_;
  SimulatedKeys keys_;
  std::vector<Client> clients_;
  std::vector<std::size_t> callers_;  ///< By request.
  std::vector<Replica> replicas_;
  std::array<std::deque<Happened>, nodes> undurable_;  ///< By node, then by step.
  std::deque<std::function<void()>> actions_;          ///< By the token of their alarm.
  World world_;
  PrincipalId victim_{};  ///< It fails. It is mostly the first leader, and gets the most calls.
  Duration pause_{};      ///< The longest time before a client's next call.
  std::uint64_t steps_ = 0;
  std::size_t finished_ = 0;
};

}  // namespace parley::testing
