// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/port_activity.h"

#include <algorithm>

namespace parley::resp {

void PortActivity::sample(Duration now, std::uint64_t commands_total) {
  constexpr Duration rate_window = 1600ms;  // As in Redis.
  samples_.push_back({now, commands_total, traffic});
  while (samples_.size() > 2 && now - samples_[1].at >= rate_window) samples_.pop_front();
}

PortActivity::Rates PortActivity::rates() const {
  if (samples_.empty() || samples_.front().at == samples_.back().at) return {};
  const Sample& first = samples_.front();
  const Sample& last = samples_.back();
  const double seconds = std::chrono::duration<double>{last.at - first.at}.count();
  const auto rate = [&](std::uint64_t from, std::uint64_t to) {
    return static_cast<double>(to - from) / seconds;
  };
  return {rate(first.commands, last.commands),
          rate(first.traffic.input_bytes, last.traffic.input_bytes),
          rate(first.traffic.output_bytes, last.traffic.output_bytes)};
}

std::uint64_t PortActivity::observe_memory(std::uint64_t used) {
  memory_peak_ = std::max(memory_peak_, used);
  return memory_peak_;
}

void PortActivity::reset() {
  traffic = {};
  samples_.clear();
}

}  // namespace parley::resp
