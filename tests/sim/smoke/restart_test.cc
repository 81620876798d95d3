// SPDX-License-Identifier: Apache-2.0
//
// A store under load whose nodes all crash at once and start again, over and over: how
// long until a write succeeds, in virtual time.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "apps/lab/world/keys.h"
#include "apps/lab/world/world.h"
#include "core/api/call.h"
#include "core/objects/session_object.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley {
namespace {

constexpr std::uint32_t clients_count = 8;
constexpr std::uint32_t keys_count = 8;
constexpr std::uint32_t rounds_count = 10;
constexpr Duration call_timeout = 2s;
constexpr Duration think_max = 8ms;
constexpr Duration reconnect_after = 10ms;
constexpr Duration start_max = 3s;  ///< Until a process that was started is up.
constexpr Duration load_max = 1s;   ///< Between two crashes.
constexpr Duration wait_max = 1s;   ///< Three times the silence after which a member is missed.

/// The object is the deployment's first, and a kv.
class Restarts final : public WorldObserver {
 public:
  Restarts(const Tables& tables, std::uint64_t seed)
      : tables_(tables),
        keys_(tables),
        prng_(seed),
        members_(tables.deployment.objects.front().membership.members.members()),
        world_(
            {.nodes_count = static_cast<std::uint32_t>(tables.deployment.principals.size()),
             .seed = seed,
             .digest = false},
            [this](PrincipalId self, Chooser& chooser) {
              return std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
            },
            *this) {}

  /// Of each round, from when the last node is up again to the first write that was asked
  /// for after that and succeeded.
  std::vector<Duration> run() {
    for (std::uint32_t node = 0; node < world_.nodes_count(); ++node)
      world_.boot(PrincipalId{node});
    all_up_ = world_.now();
    for (std::uint32_t client = 0; client < clients_count; ++client) ask_later(client, think_max);
    world_.run(patience);
    return waits_;
  }

  void on_alarm(std::uint64_t token) override {
    const auto detail = static_cast<std::uint32_t>(token);
    switch (static_cast<What>(token >> 32)) {
      case What::Ask:
        return ask(detail);
      case What::Crash:
        return crash_all();
      case What::Start:
        world_.restart(PrincipalId{detail});
        if (--down_ == 0) all_up_ = world_.now();
        return;
    }
  }

  void on_released(PrincipalId /*node*/, const NodeOutput& output) override {
    for (const NodeOutput::Replied& reply : output.replies) {
      const auto client = static_cast<std::uint32_t>(reply.request.value % clients_count);
      if (clients_[client].request != reply.request.value) continue;
      const std::optional<CallResult> result = decode_result(reply.value);
      if (result && result->kind == CallResultKind::Ok) on_written(clients_[client]);
      ask_later(client, think_max);
    }
  }

  void on_crashed(PrincipalId node) override {
    for (std::uint32_t client = 0; client < clients_count; ++client) {
      if (clients_[client].node == node) ask_later(client, reconnect_after);
    }
  }

 private:
  enum class What : std::uint8_t { Ask, Crash, Start };
  struct Client {
    std::uint64_t request = 0;  ///< That it waits for; 0: for none.
    PrincipalId node{};
    Duration asked{};
  };
  static constexpr Duration patience = 600s;

  void set_alarm(Duration after, What what, std::uint32_t detail = 0) {
    world_.alarm(world_.now() + after,
                 std::uint64_t{static_cast<std::uint8_t>(what)} << 32 | detail);
  }
  Duration up_to(Duration most) { return Duration{prng_.between(0, most.count())}; }

  void ask_later(std::uint32_t client, Duration most) {
    clients_[client].request = 0;
    clients_[client].node = PrincipalId{world_.nodes_count()};
    set_alarm(up_to(most), What::Ask, client);
  }

  void ask(std::uint32_t index) {
    Client& client = clients_[index];
    const PrincipalId node = members_[prng_.below(members_.size())];
    if (!world_.alive(node)) return ask_later(index, reconnect_after);
    client = {.request = ++requests_ * clients_count + index, .node = node, .asked = world_.now()};
    const std::string words = "incr k" + std::to_string(prng_.below(keys_count));
    const auto& remembering = dynamic_cast<const SessionObject&>(*tables_.objects.front());
    const Call call{.timeout = call_timeout, .method = *remembering.inner().parse_method(words)};
    world_.submit(node, object_instance(0), RequestId{client.request}, port_call,
                  SharedBytes{encode_call(call)});
  }

  void on_written(const Client& client) {
    if (!all_up_ || client.asked < *all_up_) return;
    waits_.push_back(world_.now() - *all_up_);
    all_up_.reset();
    if (waits_.size() > rounds_count) return world_.stop();
    set_alarm(up_to(load_max), What::Crash);
  }

  void crash_all() {
    const Duration slowest = up_to(start_max) / (prng_.below(2) == 0 ? 1 : 16);
    for (std::uint32_t node = 0; node < world_.nodes_count(); ++node) {
      world_.crash(PrincipalId{node}, prng_.below(2) == 0);
      set_alarm(up_to(slowest), What::Start, node);
      ++down_;
    }
  }

  const Tables& tables_;
  SimulatedKeys keys_;
  Prng prng_;
  std::vector<PrincipalId> members_;
  World world_;
  Client clients_[clients_count];
  std::uint64_t requests_ = 0;
  std::uint32_t down_ = 0;
  std::optional<Duration> all_up_;  ///< Since then a write is waited for.
  std::vector<Duration> waits_;
};

class RestartTest : public ::testing::TestWithParam<const char*> {};

TEST_P(RestartTest, AWriteSoonSucceedsWhenAllNodesAreUpAgain) {
  const SimulatedDeployment lab{std::string{"kv_"} + GetParam() + ".toml"};
  ASSERT_NE(lab.simulator, nullptr);
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const std::vector<Duration> waits = Restarts{lab.simulator->tables(), seed}.run();
    EXPECT_EQ(waits.size(), rounds_count + 1) << seed;
    EXPECT_LE(*std::max_element(waits.begin(), waits.end()), wait_max) << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, RestartTest,
                         ::testing::Values("multi_paxos", "caspaxos", "chain", "primary_backup",
                                           "vertical_paxos"),
                         [](const auto& row) { return std::string{row.param}; });

}  // namespace
}  // namespace parley
