// SPDX-License-Identifier: Apache-2.0
//
// Measures and manages the disk for a node's DiskControl in production. Belongs to the node's
// thread. Resizing the reserve and freeing a store's files may take long, so they run on a thread
// of their own.
#pragma once

#include <condition_variable>
#include <thread>

#include "apps/control/disk_control.h"
#include "apps/host/node/driver.h"
#include "apps/host/os/metrics.h"
#include "apps/host/storage/disk_reserve.h"
#include "apps/host/storage/stores.h"

namespace parley {

class DiskMonitor final : public ManagedDisk {
 public:
  /// The arguments outlive it.
  DiskMonitor(ObjectService& objects, const Driver& driver, const Stores& stores);

  /// Takes in the instances and stores that a reload has started or stopped.
  void follow_instances();
  void add_metrics(MetricsText& out, DiskControl& control) const;

 private:
  struct Work {
    std::optional<std::uint64_t> reserve_bytes{};
    std::optional<std::uint64_t> reclaim_room{};
  };

  std::optional<Space> space() override;
  std::optional<Log> log_of(InstanceId instance) const override;
  void reserve(std::uint64_t bytes) override;
  void reclaim(std::uint64_t room) override;
  void run(const std::stop_token& stop);

  ObjectService& objects_;
  const Driver& driver_;
  const Stores& stores_;
  std::set<InstanceId> durable_;
  DiskReserve::Space space_;
  std::mutex mutex_;
  std::condition_variable_any wake_;
  Work work_;
  std::jthread thread_;
};

}  // namespace parley
