// SPDX-License-Identifier: Apache-2.0
#include "apps/service/admission_window.h"

#include <algorithm>

#include "core/objects/large_values.h"

namespace parley {
namespace {

constexpr Duration first_latency_max = 150ms;
/// Three hops at 100 Mbit/s.
constexpr Duration slow_transfer_per_byte = 240ns;

}  // namespace

AdmissionWindow::Ticket AdmissionWindow::begin(std::size_t call_size, Duration now) {
  const std::size_t cost =
      call_overhead + std::min(call_size, logged_method_size_max) + mean_reply_size_;
  in_flight_ += cost;
  ++calls_;
  return {cost, in_flight_, 1 + call_size / logged_method_size_max, now};
}

void AdmissionWindow::measure(const Ticket& ticket, std::size_t reply_size, Duration disk_delay,
                              Duration now) {
  // A larger reply is fetched in parts.
  mean_reply_size_ = (7 * mean_reply_size_ + std::min(reply_size, logged_method_size_max)) / 8;
  const Duration latency =
      std::max<Duration>((now - ticket.sent_at) / static_cast<int>(ticket.round_trips), 1us);
  // A large call also measures the bandwidth, and the first may have met the queue of other nodes.
  const Duration transfer = static_cast<std::int64_t>(ticket.in_flight) * slow_transfer_per_byte;
  const Duration sample = std::max(latency - transfer, Duration{});
  Duration idle = std::min(idle_latency_.value_or(std::min(sample, first_latency_max)), latency);
  if (ticket.in_flight == ticket.cost && sample > idle) idle += (sample - idle) / 8;
  idle_latency_ = idle;

  // Under load, a call waits for the round that is in progress and then for its own.
  const Duration target = 2 * idle + queueing_target + disk_delay;
  const auto percent = static_cast<std::size_t>(100 * std::min(target, 2 * latency) / latency);
  const std::size_t estimate = std::min(bytes_min + ticket.in_flight * percent / 100, bytes_max);
  // A fast call that had little company says nothing against a larger window.
  bytes_ = latency > target ? estimate : std::max(bytes_, estimate);
}

void AdmissionWindow::end(const Ticket& ticket) {
  in_flight_ -= ticket.cost;
  --calls_;
}

}  // namespace parley
