// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/network.h"

#include <algorithm>

namespace parley {

Network::Network(std::uint32_t nodes_count, Prng prng) : nodes_count_(nodes_count), prng_(prng) {
  if (!tells_links_apart(nodes_count)) return;
  latest_.resize(std::size_t{nodes_count} * nodes_count);
  blocked_.resize(latest_.size());
}

Arrival Network::arrival(PrincipalId from, PrincipalId to, Duration now) {
  Duration delay{prng_.between(setting.delay_min.count(), setting.delay_max.count())};
  if (setting.tail != 0 && prng_.chance(setting.tail)) delay *= 10;
  Arrival arrival{.at = now + delay};
  const bool overtakes = setting.reorder != 0 && prng_.chance(setting.reorder);
  if (setting.fifo && !latest_.empty() && !overtakes) {
    Duration& latest = latest_[link(from, to)];
    arrival.at = latest = std::max(latest, arrival.at);
  }
  if (setting.corrupt != 0 && prng_.chance(setting.corrupt)) {
    arrival.flips = static_cast<std::uint32_t>(prng_.next()) | 1;
  }
  return arrival;
}

void Network::block(PrincipalId from, PrincipalId to, bool is_blocked) {
  PARLEY_ASSERT(!blocked_.empty());
  const std::size_t at = link(from, to);
  if (blocked_[at] == is_blocked) return;
  blocked_[at] = is_blocked;
  blocked_count_ += is_blocked ? 1 : static_cast<std::size_t>(-1);
}

void Network::limit_bandwidth(PrincipalId node, std::uint64_t bytes_per_second) {
  limited_ = node;
  bytes_per_second_ = bytes_per_second;
  for (auto& [index, connection] : connections_) connection.busy_until = {};
}

std::optional<Duration> Network::transmit(PrincipalId from, PrincipalId to, Duration now,
                                          std::size_t size) {
  constexpr Duration backlog_max = 1s;
  if (bytes_per_second_ == 0 || (from != limited_ && to != limited_)) return now;
  Duration& busy_until = connections_[link(from, to)].busy_until;
  if (busy_until > now + backlog_max) return std::nullopt;
  const Duration takes =
      Duration{1s} * static_cast<std::int64_t>(size) / static_cast<std::int64_t>(bytes_per_second_);
  return busy_until = std::max(busy_until, now) + takes;
}

bool Network::holds(PrincipalId from, PrincipalId to, const Frame& frame, Duration now) {
  const auto found = connections_.find(link(from, to));
  if (found == connections_.end()) return false;
  found->second.transit.advance(static_cast<std::uint64_t>(now.count()));
  return found->second.transit.is_needless(frame);
}

void Network::hold(PrincipalId from, PrincipalId to, const Frame& frame, Duration now,
                   Duration arrives_at) {
  // A small frame that is faster than any retransmission cannot exhaust the room for copies.
  if (frame.body.size() <= FramesInTransit::copies_size_max && arrives_at - now < 25ms) return;
  connections_[link(from, to)].transit.add(frame, static_cast<std::uint64_t>(arrives_at.count()));
}

void Network::disconnect(PrincipalId node) {
  for (auto& [index, connection] : connections_) {
    if (index / nodes_count_ == node.value || index % nodes_count_ == node.value)
      connection.transit = {};
  }
}

void Network::unblock_all() {
  std::fill(blocked_.begin(), blocked_.end(), false);
  blocked_count_ = 0;
}

}  // namespace parley
