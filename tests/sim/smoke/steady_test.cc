// SPDX-License-Identifier: Apache-2.0
//
// What a node holds, in memory and in its logs, after an hour of the same load.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "apps/lab/world/keys.h"
#include "apps/lab/world/upcalls.h"
#include "apps/lab/world/world.h"
#include "core/api/call.h"
#include "core/objects/session_object.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley {
namespace {

constexpr Duration minute = 60s;
constexpr Duration hour = 60 * minute;
constexpr Duration between_calls = 100ms;
constexpr std::uint64_t counters_count = 8;
constexpr std::size_t text_size = 1'000;

/// What a store keeps of all instances.
std::size_t size_of(const Disk& disk) {
  std::size_t sum = 0;
  for (const auto& [instance, kept] : disk.recover()) {
    for (const Bytes& chunk : kept.snapshot_chunks) sum += chunk.size();
    for (const Recovered::Record& record : kept.records) sum += record.bytes.size();
  }
  return sum;
}

/// Ten times a second somebody increments a key, a message arrives everywhere, and another one is
/// told to all.
class SteadyLoad final : public WorldObserver {
 public:
  explicit SteadyLoad(const Tables& tables)
      : tables_(tables),
        keys_(tables),
        nodes_(tables.deployment.principals.size()),
        disks_(nodes_.size()),
        world_(
            {.nodes_count = static_cast<std::uint32_t>(nodes_.size()),
             .seed = 1,
             .digest = false,
             .observe_steps = true},
            [this](PrincipalId self, Chooser& chooser) {
              auto node = std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
              nodes_[self.value] = &node->node();
              return node;
            },
            *this),
        outputs_(world_, tables) {}

  void run() {
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) world_.boot(PrincipalId{i});
    world_.alarm(between_calls, 0);
    world_.run(hour);
  }

  void on_alarm(std::uint64_t number) override {
    world_.alarm(world_.now() + between_calls, number + 1);
    const PrincipalId caller{static_cast<std::uint32_t>(number % nodes_.size())};
    const auto& object = dynamic_cast<const SessionObject&>(*tables_.objects[kv().value - 1u]);
    const std::string words = "incr k" + std::to_string(number % counters_count);
    const Call call{.timeout = 1s, .method = *object.inner().parse_method(words)};
    world_.submit(caller, kv(), RequestId{number + 1}, port_call, SharedBytes{encode_call(call)});
    const SharedBytes message = written([&](Writer& out) { out.varint(number + 1); });
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
      world_.submit(PrincipalId{i}, id("cleanup"), RequestId{number + 1}, PortId{0}, message);
    }
    const SharedBytes text = written([](Writer& out) { out.bytes(Bytes(text_size)); });
    world_.submit(PrincipalId{0}, id("broadcast"), RequestId{number + 1}, PortId{0}, text);
    if (number % (minute / between_calls) == 0) held_.push_back(held());
  }

  void on_step(PrincipalId node, const NodeInput&, const std::vector<std::uint64_t>&,
               const NodeOutput& output) override {
    if (output.persists.empty()) return;
    Disk& disk = disks_[node.value];
    disk.append(output.persists);
    disk.sync(disk.appended());
  }

  void on_released(PrincipalId node, const NodeOutput& output) override {
    outputs_.on_released(node, output.outputs);
    for (const NodeOutput::Replied& reply : output.replies) {
      if (reply.instance != kv()) continue;
      const std::optional<CallResult> result = decode_result(reply.value);
      if (result && result->kind == CallResultKind::Ok) ++served_;
    }
    for (const NodeOutput::Told& told : output.outputs) ++told_[told.instance];
  }

  /// By the minute, of the node that has most: its machines' states and its logs.
  const std::vector<std::size_t>& held_by_minute() const { return held_; }
  std::uint64_t served() const { return served_; }
  std::uint64_t told(std::string_view program) const { return told_.at(id(program)); }

 private:
  InstanceId id(std::string_view name) const { return tables_.instance(name)->id; }
  InstanceId kv() const { return id("kv"); }

  std::size_t held() const {
    std::size_t most = 0;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      Bytes state;
      StateWriter out{state};
      for (const InstanceRoute& instance : tables_.instances) {
        nodes_[i]->machine(instance.id)->encode(out);
      }
      most = std::max(most, state.size() + size_of(disks_[i]));
    }
    return most;
  }

  const Tables& tables_;
  SimulatedKeys keys_;
  std::vector<const Node*> nodes_;
  std::vector<Disk> disks_;  ///< As those of the world.
  World world_;
  Upcalls outputs_;
  std::vector<std::size_t> held_{};
  std::uint64_t served_ = 0;
  std::map<InstanceId, std::uint64_t> told_{};  ///< Outputs of programs.
};

TEST(SteadyLoadTest, ANodeHoldsAsMuchAfterAnHourAsAfterTenMinutes) {
  const SimulatedDeployment lab{"steady.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  SteadyLoad load{lab.simulator->tables()};
  load.run();
  EXPECT_GT(load.served(), 35'000u);
  EXPECT_GT(load.told("cleanup"), 10'000u);
  EXPECT_GT(load.told("broadcast"), 200'000u);  // Each node hears each message, and says so.
  const std::vector<std::size_t>& held = load.held_by_minute();
  ASSERT_EQ(held.size(), 60u);
  // Logs grow and are cut: of that the peaks count.
  const std::size_t early = *std::max_element(held.begin() + 10, held.begin() + 30);
  const std::size_t late = *std::max_element(held.begin() + 40, held.end());
  EXPECT_LE(late, early + early / 10) << "after 10 to 30 minutes " << early << " bytes";
}

}  // namespace
}  // namespace parley
