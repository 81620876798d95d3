// SPDX-License-Identifier: Apache-2.0
//
// Clients write several keys with one MSETNX that exceeds a log entry, and read them back with one
// MGET whose result exceeds a message. MSETNX answers 0 if it is applied a second time. Meanwhile
// messages are lost and nodes crash, and the small snapshots contain unfinished uploads.
#include <gtest/gtest.h>

#include <map>

#include "apps/lab/world/keys.h"
#include "apps/lab/world/world.h"
#include "core/api/command.h"
#include "core/objects/engine.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::large_values_test {
namespace {

constexpr std::uint64_t rounds = 3;
constexpr std::size_t keys_per_round = 5;
constexpr std::size_t value_size = 450'000;
constexpr RequestId settings_request{1};
constexpr std::uint64_t fault_alarm = 0;

class LargeClient final : public WorldObserver {
 public:
  LargeClient(const Tables& tables, std::uint64_t seed)
      : tables_(tables),
        keys_(tables),
        prng_(seed),
        members_(tables.deployment.objects.front().membership.members.members()),
        world_(
            {.nodes_count = static_cast<std::uint32_t>(tables.deployment.principals.size()),
             .seed = seed,
             .network = {.loss = 5'000, .duplicate = 5'000},
             .digest = false},
            [this](PrincipalId self, Chooser& chooser) {
              return std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
            },
            *this) {}

  /// Returns the number of writes that were read back.
  std::uint64_t run() {
    for (std::uint32_t node = 0; node < world_.nodes_count(); ++node) {
      world_.boot(PrincipalId{node});
    }
    world_.alarm(2s, request_);
    world_.alarm(2s + up_to(20ms), fault_alarm);
    world_.run(600s);
    return read_back_;
  }

  void on_booted(PrincipalId node) override {
    if (!tables_.instances.front().hosts.contains(node)) return;
    world_.submit(node, object_instance(0), settings_request, port_engine_settings,
                  SharedBytes{encode_engine_settings({}, cluster_version_supported)});
  }

  /// Any other alarm has the number of the request after which the next one is due.
  void on_alarm(std::uint64_t token) override {
    if (token == fault_alarm) return inject_fault();
    if (token != request_) return;
    world_.alarm(world_.now() + 4s, ++request_);
    const PrincipalId node = members_[prng_.below(members_.size())];
    if (!world_.alive(node)) return;
    // Without an answer, the write may still be applied later.
    reads_ = written_ != CallResultKind::Refused;
    if (!reads_) written_ = CallResultKind::Unknown;
    Command command{.words = {reads_ ? "MGET" : "MSETNX"}};
    for (std::size_t key = 0; key < keys_per_round; ++key) {
      command.words.push_back(std::to_string(round_ * keys_per_round + key));
      if (!reads_) command.words.push_back(value_of(key));
    }
    const Call call{.timeout = 3s, .method = encode_command(command)};
    world_.submit(node, object_instance(0), RequestId{request_}, port_call,
                  SharedBytes{encode_call(call)});
  }

  void on_released(PrincipalId /*node*/, const NodeOutput& output) override {
    for (const NodeOutput::Replied& reply : output.replies) {
      if (reply.request.value != request_) continue;
      const CallResult result = decode_result(reply.value).value();
      reads_ ? on_read(result) : on_written(result);
      world_.alarm(world_.now() + up_to(20ms), request_);
    }
  }

 private:
  Duration up_to(Duration most) { return Duration{prng_.between(1, most.count())}; }
  static std::string value_of(std::size_t key) {
    return std::string(value_size, static_cast<char>('a' + key));  // NOLINT: no initializer list.
  }

  void on_written(const CallResult& result) {
    written_ = result.kind;
    if (result.kind != CallResultKind::Ok) return;
    EXPECT_TRUE(decode_command_reply(result.value) == CommandReply{std::int64_t{1}});
  }

  void on_read(const CallResult& result) {
    if (result.kind != CallResultKind::Ok) return;
    CommandReply::Array all;
    for (std::size_t key = 0; key < keys_per_round; ++key) all.push_back({value_of(key)});
    const std::optional<CommandReply> found = decode_command_reply(result.value);
    const bool is_there = found == CommandReply{all};
    EXPECT_TRUE(is_there || found == CommandReply{CommandReply::Array(keys_per_round)});
    EXPECT_TRUE(written_ == CallResultKind::Unknown ||
                is_there == (written_ == CallResultKind::Ok));
    written_ = CallResultKind::Refused;
    ++round_;
    if (is_there && ++read_back_ == rounds) world_.stop();
  }

  /// Crashes one member at a time, mostly while a call is in progress.
  void inject_fault() {
    world_.alarm(world_.now() + up_to(down_ ? 300ms : 40ms), fault_alarm);
    if (down_) return world_.restart(std::exchange(down_, std::nullopt).value());
    if (crashes_++ >= rounds) return;
    down_ = members_[prng_.below(members_.size())];
    world_.crash(*down_, prng_.below(2) == 0);
  }

  const Tables& tables_;
  SimulatedKeys keys_;
  Prng prng_;
  std::vector<PrincipalId> members_;
  World world_;
  std::uint64_t request_ = settings_request.value + 1;
  std::uint64_t round_ = 0;
  bool reads_ = false;
  CallResultKind written_ = CallResultKind::Refused;  ///< Refused: the round has not written yet.
  std::uint64_t read_back_ = 0;
  std::uint64_t crashes_ = 0;
  std::optional<PrincipalId> down_;
};

class LargeValuesTest : public ::testing::TestWithParam<const char*> {};

TEST_P(LargeValuesTest, AMethodIsAppliedWholeAndOnceUnderFaults) {
  const SimulatedDeployment lab{std::string{"kv_"} + GetParam() + ".toml"};
  ASSERT_NE(lab.simulator, nullptr);
  for (std::uint64_t seed = 1; seed <= repetitions(2); ++seed) {
    ASSERT_EQ(LargeClient(lab.simulator->tables(), seed).run(), rounds) << "seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, LargeValuesTest,
                         ::testing::Values("multi_paxos_3", "chain", "vertical_paxos"),
                         [](const auto& row) { return std::string{row.param}; });

}  // namespace
}  // namespace parley::large_values_test
