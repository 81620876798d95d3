// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/disk_monitor.h"

#include <pthread.h>

#include "apps/host/storage/repairable_store.h"

namespace parley {

DiskMonitor::DiskMonitor(ObjectService& objects, const Driver& driver, const Stores& stores)
    : objects_(objects), driver_(driver), stores_(stores) {}

void DiskMonitor::follow_instances() {
  const std::vector<RepairableStore*> stores = stores_.repairable();
  durable_.clear();
  for (const InstanceRoute& route : objects_.tables().instances) {
    const bool is_durable = std::ranges::contains(stores, route.store.name, &RepairableStore::name);
    if (is_durable && route.hosts.contains(objects_.self())) durable_.insert(route.id);
  }
  if (stores_.reserve() != nullptr && !thread_.joinable())
    thread_ = std::jthread{[this](const std::stop_token& stop) { run(stop); }};
}

std::optional<ManagedDisk::Space> DiskMonitor::space() {
  if (stores_.reserve() != nullptr) space_ = stores_.reserve()->space();
  if (space_.capacity == 0) return std::nullopt;
  return Space{space_.capacity, space_.free + space_.held, driver_.unsynced_bytes()};
}

std::optional<ManagedDisk::Log> DiskMonitor::log_of(InstanceId instance) const {
  const std::map<InstanceId, LogGrowth>& logs = driver_.statistics().logs;
  const auto found = logs.find(instance);
  if (found == logs.end() || !durable_.contains(instance)) return std::nullopt;
  return found->second;
}

void DiskMonitor::reserve(std::uint64_t bytes) {
  if (space_.capacity == 0 ||
      (space_.held >= bytes && space_.held <= bytes + bytes / 2 && stores_.reserve()->target() > 0))
    return;
  const std::lock_guard lock{mutex_};
  work_.reserve_bytes = bytes;
  wake_.notify_one();
}

void DiskMonitor::reclaim(std::uint64_t room) {
  const std::lock_guard lock{mutex_};
  work_.reclaim_room = room;
  wake_.notify_one();
}

void DiskMonitor::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "disk");
  std::unique_lock lock{mutex_};
  while (wake_.wait(lock, stop, [this] { return work_.reserve_bytes || work_.reclaim_room; })) {
    const Work work = std::exchange(work_, {});
    lock.unlock();
    for (RepairableStore* const store : stores_.repairable()) {
      // A store that has failed reports that again to the next write or check.
      if (work.reclaim_room) static_cast<void>(store->reclaim(*work.reclaim_room).ok());
    }
    if (work.reserve_bytes) stores_.reserve()->resize(*work.reserve_bytes);
    lock.lock();
  }
}

void DiskMonitor::add_metrics(MetricsText& out, DiskControl& control) const {
  const auto gauge = [&](const char* name, const char* help, std::uint64_t value) {
    if (space_.capacity > 0) out.gauge(name, help, {}, static_cast<double>(value));
  };
  gauge("parley_disk_size_bytes", "The size of the data directory's file system.", space_.capacity);
  gauge("parley_disk_free_bytes",
        "The free space of the data directory's file system, without the node's reserve.",
        space_.free);
  gauge("parley_disk_reserve_bytes", "The space that the node holds in its reserve.", space_.held);
  gauge("parley_disk_needed_bytes",
        "The free or reserved space below which the node takes no more data.",
        control.supervisor().needed_bytes());
  gauge("parley_disk_full", "1 while this node's disk has no room for more data.",
        control.is_full() ? 1 : 0);
  for (const auto& each : objects_.supervisors()) {
    out.gauge("parley_disk_writes_refused",
              "1 while this node refuses writes because too few members have disk space.",
              {{"object", each->route().name}}, each->space()->refuses_growth() ? 1 : 0);
  }
  for (const auto& each : objects_.supervisors()) {
    out.counter("parley_disk_refusals_total", "Calls that were refused for lack of disk space.",
                {{"object", each->route().name}}, static_cast<double>(each->space()->refusals()));
  }
}

}  // namespace parley
