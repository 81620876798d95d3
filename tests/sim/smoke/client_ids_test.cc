// SPDX-License-Identifier: Apache-2.0
//
// Clients increment one counter under their own request ids, and send each call to random nodes
// until two replies have come. Meanwhile messages are lost, links break and nodes crash, sometimes
// all at once. The snapshots are small, so the ids also pass through them.
#include <gtest/gtest.h>

#include <map>
#include <numeric>
#include <vector>

#include "apps/lab/world/keys.h"
#include "apps/lab/world/world.h"
#include "core/api/command.h"
#include "core/objects/engine.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::client_ids_test {
namespace {

constexpr std::uint32_t client_count = 4;
constexpr std::uint64_t calls_per_client = 12;
constexpr std::uint64_t fault_alarm = client_count;
constexpr RequestId settings_request{1};

class RetryingClients final : public WorldObserver {
 public:
  RetryingClients(const Tables& tables, std::uint64_t seed, bool with_ids)
      : tables_(tables),
        keys_(tables),
        prng_(seed),
        with_ids_(with_ids),
        members_(tables.deployment.objects.front().membership.members.members()),
        world_(
            {.nodes_count = static_cast<std::uint32_t>(tables.deployment.principals.size()),
             .seed = seed,
             .network = {.loss = 20'000, .duplicate = 10'000},
             .digest = false},
            [this](PrincipalId self, Chooser& chooser) {
              return std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
            },
            *this) {}

  /// The first result of each call, sorted.
  std::vector<std::int64_t> run() {
    for (std::uint32_t node = 0; node < world_.nodes_count(); ++node) {
      world_.boot(PrincipalId{node});
    }
    for (std::uint64_t token = 0; token <= fault_alarm; ++token) world_.alarm(1ms, token);
    world_.run(600s);
    std::vector<std::int64_t> counts;
    counts.reserve(results_.size());
    for (const auto& [call, count] : results_) counts.push_back(count);
    std::ranges::sort(counts);
    return counts;
  }

  void on_booted(PrincipalId node) override { offer_version(node); }

  void on_alarm(std::uint64_t token) override {
    if (token == fault_alarm) return inject_fault();
    const auto client = static_cast<std::uint32_t>(token);
    if (sequences_[client] > calls_per_client) return;
    ask(client);
    world_.alarm(world_.now() + up_to(120ms), token);
  }

  void on_released(PrincipalId /*node*/, const NodeOutput& output) override {
    for (const NodeOutput::Replied& reply : output.replies) {
      const auto asked = requests_.find(reply.request.value);
      if (asked == requests_.end()) continue;
      on_result(asked->second,
                decode_result(reply.value).value_or(CallResult{CallResultKind::Refused}));
    }
  }

 private:
  using CallName = std::pair<std::uint32_t, std::uint64_t>;

  Duration up_to(Duration most) { return Duration{prng_.between(1, most.count())}; }
  PrincipalId any_member() { return members_[prng_.below(members_.size())]; }

  /// As a node's supervisor does from time to time.
  void offer_version(PrincipalId node) {
    if (!world_.alive(node) || !tables_.instances.front().hosts.contains(node)) return;
    world_.submit(node, object_instance(0), settings_request, port_engine_settings,
                  SharedBytes{encode_engine_settings({}, cluster_version_supported)});
  }

  void ask(std::uint32_t client) {
    const PrincipalId node = any_member();
    if (!world_.alive(node)) return;
    Call call{.timeout = up_to(1s) + 1ms, .method = encode_command({.words = {"INCR", "n"}})};
    if (with_ids_) call.id = ClientCallId{to_bytes(std::to_string(client)), sequences_[client]};
    const RequestId request{settings_request.value + 1 + requests_.size()};
    requests_[request.value] = {client, sequences_[client]};
    world_.submit(node, object_instance(0), request, port_call, SharedBytes{encode_call(call)});
  }

  void on_result(const CallName& call, const CallResult& result) {
    const auto [client, sequence] = call;
    if (result.kind != CallResultKind::Ok) {
      if (!with_ids_) return;
      EXPECT_NE(result.kind, CallResultKind::NotApplied);
      EXPECT_NE(result.kind, CallResultKind::IdReused);
      EXPECT_NE(result.kind, CallResultKind::Refused);
      EXPECT_FALSE(result.kind == CallResultKind::IdExpired && sequence == sequences_[client]);
      return;
    }
    const CommandReply reply = decode_command_reply(result.value).value_or(CommandReply{});
    const std::int64_t count = std::get<std::int64_t>(reply.value);
    const auto [first, is_new] = results_.emplace(call, count);
    if (with_ids_) {
      EXPECT_EQ(first->second, count) << "client " << client << ", call " << sequence;
    }
    if (is_new || sequence != sequences_[client]) return;
    if (++sequences_[client] > calls_per_client && ++finished_ == client_count) world_.stop();
  }

  void inject_fault() {
    world_.alarm(world_.now() + (is_faulty_ ? up_to(1500ms) : up_to(600ms)), fault_alarm);
    is_faulty_ = !is_faulty_;
    if (!is_faulty_) {
      world_.network().unblock_all();
      for (const PrincipalId node : members_) {
        world_.alive(node) ? offer_version(node) : world_.restart(node);
      }
      return;
    }
    const PrincipalId victim = any_member();
    const std::uint64_t kind = prng_.below(3);
    for (const PrincipalId node : members_) {
      if (kind == 0 || (kind == 1 && node == victim)) world_.crash(node, prng_.below(2) == 0);
      if (kind == 2 && node != victim) world_.network().block(victim, node, true);
    }
  }

  const Tables& tables_;
  SimulatedKeys keys_;
  Prng prng_;
  bool with_ids_;
  std::vector<PrincipalId> members_;
  World world_;
  std::vector<std::uint64_t> sequences_ = std::vector<std::uint64_t>(client_count, 1);
  std::map<std::uint64_t, CallName> requests_;
  std::map<CallName, std::int64_t> results_;
  std::uint32_t finished_ = 0;
  bool is_faulty_ = false;
};

std::vector<std::int64_t> each_call_once() {
  std::vector<std::int64_t> counts(client_count * calls_per_client);
  std::iota(counts.begin(), counts.end(), 1);
  return counts;
}

class ClientIdsTest : public ::testing::TestWithParam<const char*> {};

TEST_P(ClientIdsTest, RetriesThroughAnyNodeAreAppliedOnceUnderFaults) {
  const SimulatedDeployment lab{std::string{"kv_"} + GetParam() + ".toml"};
  ASSERT_NE(lab.simulator, nullptr);
  const Tables& tables = lab.simulator->tables();
  for (std::uint64_t seed = 1; seed <= repetitions(6); ++seed) {
    ASSERT_EQ(RetryingClients(tables, seed, true).run(), each_call_once()) << "seed " << seed;
  }
  EXPECT_NE(RetryingClients(tables, 1, false).run(), each_call_once()) << "without ids";
}

INSTANTIATE_TEST_SUITE_P(Backends, ClientIdsTest,
                         ::testing::Values("multi_paxos", "multi_paxos_3", "chain",
                                           "primary_backup", "vertical_paxos"),
                         [](const auto& row) { return std::string{row.param}; });

}  // namespace
}  // namespace parley::client_ids_test
