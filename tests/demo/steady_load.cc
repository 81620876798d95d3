// SPDX-License-Identifier: Apache-2.0
#include "tests/demo/steady_load.h"

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cmath>
#include <thread>

#include "core/base/prng.h"

namespace parley::demo {
namespace {

constexpr std::uint64_t steady_keys = 1'000;
constexpr std::size_t steady_value_size = 100;
constexpr std::chrono::milliseconds steady_pause{50};

/// Between 2 and 20 commands, in a slow wave whose phase differs from node to node.
std::size_t commands_in_round(std::uint64_t round, std::size_t node) {
  const double phase = static_cast<double>(round) / 150 + 2 * static_cast<double>(node);
  return static_cast<std::size_t>(std::lround(11 + 9 * std::sin(phase)));
}

void load_node(const Target& target, std::size_t node, const std::atomic<bool>& stopping) {
  Prng prng{node};
  RedisClient client;
  client.connect(target);
  for (std::uint64_t round = 0; !stopping; ++round) {
    std::vector<Words> batch(commands_in_round(round, node));
    for (Words& command : batch) {
      const std::string key = "steady:" + std::to_string(prng.below(steady_keys));
      command = prng.below(2) == 0 ? Words{"SET", key, std::string(steady_value_size, 'x')}
                                   : Words{"GET", key};
    }
    if (client.call(batch).back().kind == Answer::Kind::Broken) client.connect(target);
    std::this_thread::sleep_for(steady_pause);
  }
}

}  // namespace

int steady_load(const std::vector<Target>& targets) {
  std::atomic<bool> stopping = false;
  std::vector<std::thread> threads;
  threads.reserve(targets.size());
  for (std::size_t node = 0; node < targets.size(); ++node) {
    threads.emplace_back([&, node] { load_node(targets[node], node, stopping); });
  }
  char ignored = 0;
  while (::read(STDIN_FILENO, &ignored, 1) > 0) {
  }
  stopping = true;
  for (std::thread& thread : threads) thread.join();
  return 0;
}

}  // namespace parley::demo
