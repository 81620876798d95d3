// SPDX-License-Identifier: Apache-2.0
//
// Waits until this node's replica has applied every write that has been acknowledged so far. A
// linearizable read returns the store's revision, and all waiters of one moment share it. A node
// without a replica sends PARLEY.TRACK instead, and waits for the event of that command. Pure: the
// service supplies its time and its timer.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

class ReplicaBarrier {
 public:
  /// False: the read has failed, or the replica has not caught up in time.
  using Done = std::function<void(bool has_caught_up)>;

  /// The references outlive it, and it must live as long as the service's driver runs tasks.
  ReplicaBarrier(ObjectService& service, const PortFacts& facts, SessionHost& host);

  /// `done` runs in a later task.
  void await(Done done);
  /// Takes the revision in the event of a PARLEY.TRACK.
  void on_mark(std::uint64_t revision) {
    marked_ = std::max(marked_, static_cast<std::int64_t>(revision));
  }

 private:
  void read_revision();
  void check_replica();

  ObjectService& service_;
  const PortFacts& facts_;
  SessionHost& host_;
  std::vector<Done> waiting_;  ///< For the next read.
  std::vector<Done> served_;   ///< By the present one.
  bool is_busy_ = false;
  std::optional<std::int64_t> revision_;
  bool awaits_mark_ = false;
  std::int64_t marked_ = 0;
  Duration deadline_{};
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley::resp
