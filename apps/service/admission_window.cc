// SPDX-License-Identifier: Apache-2.0
#include "apps/service/admission_window.h"

#include <algorithm>
#include <cmath>

#include "core/objects/large_values.h"

namespace parley {
namespace {

constexpr Duration first_latency_max = 150ms;
/// A call that has waited for an election says little about the idle latency.
constexpr Duration idle_rise_max = 20ms;
constexpr std::size_t small_cost_max = AdmissionWindow::call_overhead + 2'048;
constexpr Duration batch_time = 25ms;
constexpr std::size_t batch_bytes_min = std::size_t{2} << 10;
/// Three hops at 100 Mbit/s.
constexpr Duration slow_transfer_per_byte = 240ns;

Duration latency_of(const AdmissionWindow::Ticket& ticket, Duration now) {
  return std::max<Duration>((now - ticket.sent_at) / static_cast<int>(ticket.round_trips), 1us);
}

/// The window that would have given the target latency, but at most about twice what was in flight.
std::size_t fitting_window(std::size_t in_flight, Duration latency, Duration target) {
  const auto percent = static_cast<std::size_t>(100 * std::min(target, 2 * latency) / latency);
  const auto addition = static_cast<std::size_t>(32 * std::sqrt(static_cast<double>(in_flight)));
  return std::clamp(addition + in_flight * percent / 100, AdmissionWindow::bytes_min,
                    AdmissionWindow::bytes_max);
}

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
  const Duration latency = latency_of(ticket, now);
  // A large call also measures the bandwidth, and the first may have met the queue of other nodes.
  const Duration transfer = static_cast<std::int64_t>(ticket.in_flight) * slow_transfer_per_byte;
  const Duration sample = std::max(latency - transfer, Duration{});
  // Calls that complete together have one latency, so those that were sent later count too.
  const std::size_t load = std::max(ticket.in_flight, in_flight_);
  const bool is_alone = load == ticket.cost;
  const Duration first = std::min(sample, is_alone ? first_latency_max : idle_rise_max / 2);
  const Duration idle = std::min(idle_latency_.value_or(first), latency);
  idle_latency_ = idle;
  // A small call that is alone shows the idle latency. Other calls raise it only if the least load
  // still misses the target, or the queue of other nodes would enlarge every window.
  const Duration rise = std::max(sample - idle, Duration{}) / 8;
  if (is_alone && load <= small_cost_max) {
    idle_latency_ = idle + rise;
  } else if ((is_alone || load <= 2 * bytes_min) && latency > target(disk_delay)) {
    idle_latency_ = idle + std::min(rise, idle_rise_max);
  }

  const std::size_t estimate = fitting_window(ticket.in_flight, latency, target(disk_delay));
  const std::size_t batch = fitting_batch(ticket, latency, disk_delay);
  // A fast call that had little company says nothing against a larger window.
  const bool is_slow = latency > target(disk_delay);
  bytes_ = is_slow ? estimate : std::max(bytes_, estimate);
  batch_bytes_ = is_slow ? batch : std::max(batch_bytes_, batch);
}

void AdmissionWindow::measure_failure(const Ticket& ticket, Duration disk_delay, Duration now) {
  const Duration latency = latency_of(ticket, now);
  if (latency <= target(disk_delay)) return;
  bytes_ = std::min(bytes_, fitting_window(ticket.in_flight, latency, target(disk_delay)));
  batch_bytes_ = std::min(batch_bytes_, fitting_batch(ticket, latency, disk_delay));
}

/// It assumes that the calls in flight were like this one.
std::size_t AdmissionWindow::fitting_batch(const Ticket& ticket, Duration latency,
                                           Duration disk_delay) const {
  const std::size_t sent = ticket.in_flight * (ticket.cost - call_overhead) / ticket.cost;
  const Duration time = batch_time + idle_latency_.value_or(Duration{}) + disk_delay;
  const auto percent = static_cast<std::size_t>(100 * time / latency);
  return std::clamp(sent * percent / 100, batch_bytes_min, bytes_max);
}

/// Under load, a call waits for the round that is in progress and then for its own.
Duration AdmissionWindow::target(Duration disk_delay) const {
  return 2 * idle_latency_.value_or(Duration{}) + queueing_target + disk_delay;
}

void AdmissionWindow::end(const Ticket& ticket) {
  in_flight_ -= ticket.cost;
  --calls_;
}

}  // namespace parley
