// SPDX-License-Identifier: Apache-2.0
#include "apps/service/admission_queue.h"

#include <algorithm>
#include <utility>

#include "apps/service/encoded_call.h"
#include "core/objects/engine.h"

namespace parley {

CallClass class_of_call(ByteView call) {
  const resp::CallParts parts = resp::parts_of_call(call);
  if (parts.method.size() > call_method_size_max) return CallClass::Upload;
  if (parts.mode == CallMode::AtLeastOnce) return CallClass::Read;
  return parts.method.size() > small_write_size_max ? CallClass::LargeWrite : CallClass::SmallWrite;
}

void AdmissionQueue::end(const AdmissionWindow::Ticket& ticket,
                         std::optional<std::size_t> reply_size, Duration disk_delay, Duration now) {
  if (reply_size) {
    window_.measure(ticket, *reply_size, disk_delay, now);
    succeeded_at_ = now;
    latency_ = now - ticket.sent_at;
  } else {
    window_.measure_failure(ticket, disk_delay, now);
  }
  window_.end(ticket);
  while (!waiting_.empty() && window_.has_room()) {
    Waiter next = std::move(waiting_.front());
    waiting_.pop_front();
    extend(next);
    // With less time, the cluster would do the work and the caller would not learn the outcome.
    if (next.deadline - now < std::min(2 * latency_, next.timeout / 4) + call_timeout_min) {
      next.refuse(reason_for(next, now));
    } else {
      next.admit(next.deadline);
    }
  }
}

void AdmissionQueue::expire(Duration now) {
  std::erase_if(waiting_, [&](Waiter& waiter) {
    if (waiter.deadline <= now) extend(waiter);
    if (waiter.deadline > now) return false;
    waiter.refuse(reason_for(waiter, now));
    return true;
  });
}

void AdmissionQueue::refuse_all(const char* why) {
  for (const Waiter& waiter : std::exchange(waiting_, {})) waiter.refuse(why);
}

void AdmissionQueue::extend(Waiter& waiter) const {
  if (!succeeded_at_ || !waiter.is_awaited || !waiter.is_awaited()) return;
  waiter.deadline = std::max(waiter.deadline, *succeeded_at_ + waiter.timeout);
}

const char* AdmissionQueue::reason_for(const Waiter& waiter, Duration now) const {
  const Duration recent =
      waiter.is_awaited ? waiter.timeout : std::max(waiter.timeout / 2, 2 * latency_);
  return succeeded_at_ && now - *succeeded_at_ < recent ? overloaded : "no quorum";
}

}  // namespace parley
