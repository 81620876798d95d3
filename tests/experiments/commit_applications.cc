// SPDX-License-Identifier: Apache-2.0
#include "tests/experiments/commit_applications.h"

#include <algorithm>
#include <cmath>

namespace parley {
namespace {

constexpr std::uint64_t latency_step = 10;
constexpr std::uint16_t method_commit = 1;
constexpr std::uint8_t committed = 1;
constexpr std::uint8_t aborted = 2;

}  // namespace

void CommitApplications::prepare(std::uint32_t components, std::uint32_t shards) {
  const double no = -std::expm1(std::log(setting_.commits) / components);
  refusals_ = static_cast<std::uint64_t>(std::ldexp(no, 64));
  chance_ = Prng{setting_.seed}.next();
  heard_.assign(components, 0);
  shards_ = std::vector<ShardDecisions>(shards);
}

void CommitApplications::begin(const Occasion& occasion) {
  heard_[occasion.component] = 0;  // Who joins has to vote on what is still open.
}

void CommitApplications::inform(const Occasion& occasion, Stack& stack, StackEffects& effects) {
  const std::uint64_t now = latest(occasion.now);
  std::uint64_t& heard = heard_[occasion.component];
  if (heard == now) return;
  const IntegerSet news = IntegerSet::of(heard + 1, now);
  heard = now;
  for (std::size_t protocol = 0; protocol < stack.protocols(); ++protocol) {
    stack.input_each(protocol, 0, news, effects);
  }
}

/// Whoever asks again gets the same answer.
bool CommitApplications::ask(const Occasion& occasion, std::uint16_t /*method*/,
                             ByteView arguments) {
  const std::uint64_t transaction = Reader{arguments}.varint();
  const std::uint64_t who = occasion.protocol * heard_.size() + occasion.component;
  return Prng{chance_ ^ who << 40 ^ transaction}.next() >= refusals_;
}

void CommitApplications::call_each(const Occasion& occasion, std::uint16_t method,
                                   const IntegerSet& set) {
  if (occasion.protocol != 0) return;
  ShardDecisions& shard = shards_[occasion.shard];
  const std::uint8_t outcome = method == method_commit ? committed : aborted;
  for (const IntegerSet::Range& range : set.ranges()) {
    const std::uint64_t last = std::min(range.last, last_);
    for (std::uint64_t one = std::max(range.first, first_); one <= last; ++one) {
      const std::uint64_t latency = occasion.now - moment(one);
      const std::uint64_t step = latency / latency_step;
      if (step >= shard.latencies.size()) shard.latencies.resize(step + 1);
      ++shard.latencies[step];
      shard.sum += latency;
      shard.longest = std::max(shard.longest, latency);
      std::uint8_t& known = shard.outcomes[one - first_];
      known = static_cast<std::uint8_t>(known | outcome);
    }
  }
}

DecisionFigures CommitApplications::figures() const {
  DecisionFigures figures{.begun = last_ + 1 - first_};
  std::vector<std::uint64_t> latencies;
  std::vector<std::uint8_t> outcomes(figures.begun);
  std::uint64_t sum = 0;
  for (const ShardDecisions& shard : shards_) {
    latencies.resize(std::max(latencies.size(), shard.latencies.size()));
    for (std::size_t i = 0; i < shard.latencies.size(); ++i) latencies[i] += shard.latencies[i];
    for (std::size_t i = 0; i < shard.outcomes.size(); ++i) {
      outcomes[i] = static_cast<std::uint8_t>(outcomes[i] | shard.outcomes[i]);
    }
    sum += shard.sum;
    figures.longest = std::max(figures.longest, shard.longest);
  }
  for (const std::uint64_t count : latencies) figures.decided += count;
  if (figures.decided > 0) {
    figures.mean = static_cast<double>(sum) / static_cast<double>(figures.decided);
  }
  const auto percentile = [&](std::uint64_t percent) {
    std::uint64_t left = figures.decided * percent / 100;
    std::uint64_t step = 0;
    while (step < latencies.size() && latencies[step] <= left) left -= latencies[step++];
    return step * latency_step;
  };
  figures.median = percentile(50);
  figures.p99 = percentile(99);
  for (const std::uint8_t outcome : outcomes) {
    if (outcome != 0) ++figures.outcomes;
    if (outcome == committed) ++figures.commits;
    if (outcome == (committed | aborted)) ++figures.violations;
  }
  return figures;
}

void CommitApplications::count(std::uint64_t from, std::uint64_t to) {
  first_ = latest(from) + 1;
  last_ = latest(to);
  for (ShardDecisions& shard : shards_) {
    shard = {};
    shard.outcomes.resize(last_ + 1 - first_);
  }
}

}  // namespace parley
