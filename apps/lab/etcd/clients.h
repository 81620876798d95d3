// SPDX-License-Identifier: Apache-2.0
//
// The clients of the `etcd` workload. Each writes, reads and compacts at random nodes, keeps a
// watch through all faults, and holds one lease after another. They need only a cluster, so the
// tests of clusters with a past use them too.
#pragma once

#include "apps/lab/etcd/endpoints.h"

namespace parley::etcd_lab {

class Clients {
 public:
  /// The cluster outlives them, and no node has started yet.
  Clients(SimulatedCluster& nodes, const ObjectEntry& object, std::uint32_t count,
          std::uint64_t seed);

  Ledger& ledger() { return ledger_; }
  /// Ends the requests, and makes a last write that every watch must get.
  void wind_down();
  /// What it still waits for after wind_down, each item after a space. Empty: nothing.
  std::string unfinished() const;

 private:
  struct Watcher {
    WatchRecord* record;
    std::shared_ptr<GrpcCall> call{};
  };
  struct HeldLease {
    std::int64_t id;
    std::int64_t revision;  ///< Of the store, at the grant.
    Duration ttl;
    Duration renewed_at;  ///< When the last successful renewal was sent, in `served_`.
  };

  std::string draw_key();
  void request();
  void put(const std::string& key, const std::function<void()>& then);
  void transact(const std::function<void()>& then);
  void erase(const std::function<void()>& then);
  void read(std::optional<PrincipalId> node, bool is_serializable,
            const std::function<void()>& then);
  void record_put(std::int64_t revision, const std::string& key, const std::string& value,
                  const Fields& response);

  void watch(Watcher& watcher);
  void on_watch_response(Watcher& watcher, const Fields& response, std::int64_t known_before);
  void poke(Watcher& watcher);

  void measure_service();
  void grant_lease();
  void keep_lease(HeldLease lease, std::uint64_t renewals);
  void await_expiry(HeldLease lease);
  void on_lease_ended(const HeldLease& lease);

  Ledger ledger_;
  Endpoints endpoints_;
  std::deque<Watcher> watchers_;
  std::uint64_t values_count_ = 0;
  std::int64_t compaction_max_ = 0;  ///< That any client has asked for.
  Duration served_{};                ///< The time so far, without most of each outage.
  Duration outage_{};
  std::size_t lease_holders_;
  bool winds_down_ = false;
  std::int64_t last_revision_ = 0;  ///< Of the last write.
};

}  // namespace parley::etcd_lab
