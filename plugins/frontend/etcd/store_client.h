// SPDX-License-Identifier: Apache-2.0
//
// The frontend's way to its object. It combines the requests of one turn into methods, runs reads
// on the node's replica when that is recent enough, and logs the time while the object needs it.
//
// The *floor* is the highest progress that the node has seen. A replica below it is not used: a
// follower gets the result of a write before it applies that write, and would then hide it.
#pragma once

#include <deque>
#include <functional>

#include "plugins/frontend/etcd/rpc.h"

namespace parley::etcd {

struct Job {
  /// Runs once, and never from within `write` or `read`. The progress is the one behind the reply.
  using Done = std::function<void(const mvcc::Reply& reply, const mvcc::Progress& progress)>;

  mvcc::Op op;
  std::string message;
  /// Null for the frontend's own. A job of a closed call gets TimedOut unless it has been sent.
  SharedRpc caller;
  Done done;
  /// A replica will do if it has reached one of these.
  std::int64_t needs_applied = 0;
  std::int64_t needs_revision = INT64_MAX;
};

/// The cheapest read, for the revision and the progress of its reply.
Job revision_job(SharedRpc caller, Job::Done done);

class StoreClient {
 public:
  /// The host outlives it.
  explicit StoreClient(FrontendHost& host) : host_(host) {}

  const mvcc::Progress& floor() const { return floor_; }
  /// Raises the floor to the replica. nullopt: the node has none now.
  std::optional<mvcc::Progress> look_at_replica();

  void write(Job job, bool adds_data);
  /// Otherwise it sees the floor.
  void read(Job job, bool is_linearizable);
  /// Sends what it can, and runs one method on the replica. Returns whether it could run another.
  bool flush();
  /// Whether some jobs wait for their clients to read.
  bool has_held_jobs() const { return has_held_jobs_; }
  /// Logs a tick or asks for the progress, if that is due. Returns when to call it again at the
  /// latest.
  Duration maintain(bool leads);

 private:
  struct Queue {
    std::deque<Job> jobs{};
    int calls = 0;  ///< In flight.
  };
  using Batch = std::vector<Job>;

  Batch take_batch(Queue& queue, const std::function<bool(const Job&)>& fits = {});
  void send(Queue& queue, bool writes);
  void call(Queue& queue, bool writes, Batch batch);
  void probe(Batch batch);
  bool read_on_replica();
  void finish(Batch& batch, std::optional<mvcc::Replies> replies, mvcc::Code failure, Queue& retry);
  void fail(const Batch& batch, mvcc::Code failure) const;
  void observe(const mvcc::Progress& progress);
  bool has_replica() const;

  FrontendHost& host_;
  mvcc::Progress floor_;
  /// A full disk refuses a whole method, which must not hold deletions or renewals.
  Queue additions_;
  Queue cleanups_;
  Queue unconfirmed_;  ///< Linearizable reads, before a call has raised the floor for them.
  Queue reads_;
  bool has_held_jobs_ = false;
  bool has_ticked_ = false;  ///< The floor is the result of this node's own tick.
  std::optional<Duration> replica_seen_at_;
  Duration answered_at_{};   ///< When the last call ended.
  Duration quiet_since_{};   ///< When the floor last rose, or a call failed.
  bool has_failed_ = false;  ///< The last call.
};

}  // namespace parley::etcd
