// SPDX-License-Identifier: Apache-2.0
#include "apps/service/admission_queues.h"

#include <utility>

namespace parley {
namespace {

constexpr Duration queue_review_interval = 20ms;

}  // namespace

AdmissionQueues::AdmissionQueues(ServiceDriver& driver, std::size_t calls_max,
                                 UploadedPieces uploaded_pieces)
    : driver_(driver),
      calls_max_(calls_max),
      uploaded_pieces_(std::move(uploaded_pieces)),
      timer_(driver.make_timer([this] { review(); })) {}

AdmissionQueue& AdmissionQueues::queue_for(InstanceId object, ByteView call) {
  return queues_.try_emplace({object, class_of_call(call)}, calls_max_).first->second;
}

void AdmissionQueues::wait(AdmissionQueue& queue, AdmissionQueue::Waiter waiter) {
  queue.wait(std::move(waiter));
  if (!std::exchange(is_timer_running_, true)) timer_->start_after(queue_review_interval);
}

std::size_t AdmissionQueues::waiting(InstanceId object) const {
  std::size_t count = 0;
  for (const auto& [key, queue] : queues_) count += key.first == object ? queue.waiting() : 0;
  return count;
}

std::size_t AdmissionQueues::batch_bytes_max(InstanceId object) const {
  const AdmissionQueue* latest = nullptr;
  for (const CallClass kind : {CallClass::SmallWrite, CallClass::LargeWrite}) {
    const auto found = queues_.find({object, kind});
    if (found == queues_.end()) continue;
    if (latest == nullptr || found->second.succeeded_at() > latest->succeeded_at())
      latest = &found->second;
  }
  return (latest == nullptr ? AdmissionWindow{calls_max_} : latest->window()).batch_bytes_max();
}

void AdmissionQueues::refuse_all(const char* why) {
  for (auto& [key, queue] : queues_) queue.refuse_all(why);
}

void AdmissionQueues::review() {
  const Duration now = driver_.now();
  is_timer_running_ = false;
  for (auto& [key, queue] : queues_) {
    if (key.second == CallClass::Upload) {
      const std::optional<std::uint64_t> pieces = uploaded_pieces_(key.first);
      if (pieces && std::exchange(reviewed_pieces_[key.first], *pieces) != *pieces)
        queue.note_progress(now);
    }
    queue.expire(now);
    is_timer_running_ = is_timer_running_ || queue.waiting() > 0;
  }
  if (is_timer_running_) timer_->start_after(queue_review_interval);
}

}  // namespace parley
