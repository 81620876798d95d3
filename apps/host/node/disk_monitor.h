// SPDX-License-Identifier: Apache-2.0
//
// Runs a node's DiskSupervisor in production, and reports the state of the disk in logs and
// metrics. Belongs to the node's thread. Resizing the reserve and freeing a store's files may take
// long, so they run on a thread of their own.
#pragma once

#include <condition_variable>
#include <thread>

#include "apps/host/node/driver.h"
#include "apps/host/os/metrics.h"
#include "apps/host/storage/disk_reserve.h"
#include "apps/host/storage/stores.h"
#include "apps/service/disk/disk_supervisor.h"

namespace parley {

class DiskMonitor final : private ManagedDisk {
 public:
  /// The arguments outlive it. Precondition: the service has started.
  DiskMonitor(ObjectService& objects, const Driver& driver, const Stores& stores);

  /// Takes in the instances and stores that a reload has started or stopped.
  void follow_instances();
  void stop() { supervisor_.stop(); }
  bool is_full() const { return supervisor_.plan().offer.is_full(); }
  /// Whether this node's own disk cannot take a write to the instance.
  bool lacks_room_for(InstanceId instance) const { return is_full() && log_of(instance); }
  /// Empty unless writes are refused. With `only`, the other instances do not count.
  std::string writes_refused_because(std::optional<InstanceId> only = std::nullopt) const;
  void add_metrics(MetricsText& out) const;

 private:
  struct Work {
    std::optional<std::uint64_t> reserve_bytes{};
    std::optional<std::uint64_t> reclaim_room{};
  };

  std::optional<Space> space() override;
  std::optional<Log> log_of(InstanceId instance) const override;
  void reserve(std::uint64_t bytes) override;
  void reclaim(std::uint64_t room) override;
  void on_managed() override;
  void run(const std::stop_token& stop);

  ObjectService& objects_;
  const Driver& driver_;
  const Stores& stores_;
  std::set<InstanceId> durable_;
  DiskReserve::Space space_;
  std::string logged_;
  DiskSupervisor supervisor_;
  std::mutex mutex_;
  std::condition_variable_any wake_;
  Work work_;
  std::jthread thread_;
};

}  // namespace parley
