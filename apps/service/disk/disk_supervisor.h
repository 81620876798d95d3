// SPDX-License-Identifier: Apache-2.0
//
// Manages one node's disk space above its backends and stores. In each round it measures the disk
// and the logs, orders or holds back snapshots, sizes the reserve, and gives each object's
// SpaceGate the node's offer. Pure: a ManagedDisk supplies the measurements.
#pragma once

#include <list>

#include "apps/service/disk/log_growth.h"
#include "apps/service/disk/snapshot_pace.h"
#include "apps/service/disk/snapshot_schedule.h"
#include "apps/service/disk/space_gate.h"
#include "apps/service/object_service.h"

namespace parley {

class ManagedDisk {
 public:
  struct Space {
    std::uint64_t capacity = 0;
    std::uint64_t available = 0;  ///< Free, or in this node's reserve.
    std::uint64_t unsynced = 0;   ///< Writes that may not have taken their space yet.
  };
  using Log = LogGrowth;

  virtual ~ManagedDisk() = default;
  /// nullopt: the node has no durable store, or its file system reports no size.
  virtual std::optional<Space> space() = 0;
  /// nullopt: the instance stores nothing on the disk.
  virtual std::optional<Log> log_of(InstanceId instance) const = 0;
  virtual void reserve(std::uint64_t bytes) = 0;
  /// Has the stores run Store::reclaim soon.
  virtual void reclaim(std::uint64_t room) = 0;
};

class DiskSupervisor {
 public:
  /// As SpaceGate::Round::needs.
  using NeedsOf = std::function<std::vector<SpareMembers>(InstanceId object)>;

  /// It lives as long as the service's driver runs tasks.
  DiskSupervisor(ObjectService& service, ManagedDisk& disk, NeedsOf needs_of,
                 ServiceDriver::Task after_round);

  /// Precondition: the service has started.
  void start() { on_timer(); }
  void stop() { timer_->cancel(); }
  /// Takes in the objects that have started or stopped. Each round does this too.
  void follow_instances();
  const SpacePolicy::Plan& plan() const { return plan_; }
  /// The space that the node keeps from writes that add data.
  std::uint64_t needed_bytes() const { return needed_bytes_; }

 private:
  /// How a backend can be made to write a snapshot.
  enum class Control : std::uint8_t { None, Orders, Checkpoints };
  struct Measurement {
    std::uint64_t state_bytes;
    std::uint64_t appended_bytes;
    Duration valid_until;
  };
  struct Replica {
    ReplicaSupervisor& supervisor;
    SpaceGate gate;
    std::unique_ptr<SnapshotPace> pace;
    Control control = Control::None;
    SnapshotSchedule schedule{};
    std::optional<ManagedDisk::Log> log{};  ///< nullopt: it is not managed in this round.
    CompactionStatus status{};
    std::optional<ManagedDisk::Log> status_as_of{};
    std::uint64_t appended_at_snapshot = 0;
    Duration snapshot_at{};
    Duration asked_at{};
    std::uint32_t cluster_version = 0;
    bool is_asking = false;
    bool has_declined = false;  ///< The last order got no status.
    bool is_held = false;
    std::optional<Measurement> measurement{};
  };

  void on_timer();
  void observe(Replica& replica, Duration now);
  static std::uint64_t measured_bound(Replica& replica, std::uint64_t appended, Duration now);
  void decide(const ManagedDisk::Space& space, Duration now);
  bool wants_snapshot(const Replica& replica, std::uint64_t garbage, Duration now) const;
  void order(Replica& replica, CompactionOrder order, Duration now);
  void request_checkpoint(Replica& replica, Duration now);
  void publish(Replica& replica, Duration now);

  ObjectService& service_;
  ManagedDisk& disk_;
  NeedsOf needs_of_;
  ServiceDriver::Task after_round_;
  std::list<Replica> replicas_;
  std::list<Replica> retired_;  ///< Late replies may still use them.
  SpacePolicy policy_;
  SpacePolicy::Plan plan_;
  std::uint64_t needed_bytes_ = 0;
  bool is_compacting_ = false;
  Duration reclaims_until_{};
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
