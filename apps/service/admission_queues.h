// SPDX-License-Identifier: Apache-2.0
//
// A node's AdmissionQueue for each object and class of calls, and the timer that refuses the calls
// that have waited too long.
#pragma once

#include <map>

#include "apps/service/admission_queue.h"
#include "apps/service/service_driver.h"

namespace parley {

class AdmissionQueues {
 public:
  /// How many pieces of large methods the object has committed. nullopt: it does not run.
  using UploadedPieces = std::function<std::optional<std::uint64_t>(InstanceId object)>;

  AdmissionQueues(ServiceDriver& driver, std::size_t calls_max, UploadedPieces uploaded_pieces);

  /// The queue lives as long as this.
  AdmissionQueue& queue_for(InstanceId object, ByteView call);
  void wait(AdmissionQueue& queue, AdmissionQueue::Waiter waiter);
  std::size_t waiting(InstanceId object) const;
  /// AdmissionWindow::batch_bytes_max, of the class of writes that was measured last.
  std::size_t batch_bytes_max(InstanceId object) const;
  void refuse_all(const char* why);

 private:
  void review();

  ServiceDriver& driver_;
  std::size_t calls_max_;
  UploadedPieces uploaded_pieces_;
  std::map<std::pair<InstanceId, CallClass>, AdmissionQueue> queues_;
  std::map<InstanceId, std::uint64_t> reviewed_pieces_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
  bool is_timer_running_ = false;
};

}  // namespace parley
