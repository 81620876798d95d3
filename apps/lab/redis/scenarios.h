// SPDX-License-Identifier: Apache-2.0
//
// What applications do with Redis, and what they rely on. Each scenario uses keys of its own and a
// few connections to random nodes, so that its verdict needs no search. Many run at once, and share
// batches, the quota and the logged time.
#pragma once

#include <vector>

#include "apps/lab/redis/redis_workload.h"

namespace parley::resp {

using Scenario = void (*)(RedisWorkload& workload);

/// The commands that take effect are a prefix of the pipeline, apart from those with an error.
/// A command with a request id is sent again at the end, and takes effect only once.
void run_pipeline(RedisWorkload& workload);
/// A read sees the earlier writes of its connection, and every acknowledged write.
void run_fresh_reads(RedisWorkload& workload);
/// No update under WATCH is lost, and a failed WATCH aborts its EXEC.
void run_optimistic_updates(RedisWorkload& workload);
/// A key lives as long as was asked, counted from when its write took effect.
void run_lock(RedisWorkload& workload);
/// Large writes fill the store, and never exceed its quota.
void run_large_writes(RedisWorkload& workload);
/// A store that is full of durable keys refuses more, and serves reads, pops and deletes. It
/// deletes all keys, so it runs last, in the runs with a small quota.
void run_full_store(RedisWorkload& workload);
/// PARLEY.READ returns each output of a node once, in order and at once, or else reports the gap.
/// It runs beside the mix for each served program, until that time.
void run_output_reader(RedisWorkload& workload, const std::string& program, Duration until);
/// A read through that frontend returns the last write that it has acknowledged. It runs beside the
/// mix.
void run_frontend_client(RedisWorkload& workload, std::size_t protocol);
/// A job is taken at most once, and not by a pop that ended before the job was pushed.
void run_workers(RedisWorkload& workload);
/// Each job reaches one worker or stays in its queue, in order, although workers give up their
/// pops. It is in no mix: it runs alone, in a workload with the variant `returned_jobs`.
void run_returned_jobs(RedisWorkload& workload);
/// A transaction that pops and also pushes is never half undone, although its worker leaves. It
/// runs alone, in a workload with the variant `requeued_jobs`.
void run_requeued_jobs(RedisWorkload& workload);
/// A poll that has changed nothing several times sees an acknowledged write, and keeps its own.
void run_polls(RedisWorkload& workload);
/// A parked client gets an element before a later command can remove it.
void run_signal(RedisWorkload& workload);
/// A subscriber gets committed messages in their order, and none from before its subscription.
void run_subscriber(RedisWorkload& workload);
/// Every node enforces a user's rules and CLIENT KILL once they are acknowledged.
void run_user(RedisWorkload& workload);
/// A client that tracks a key gets an invalidation when it changes: for its own write, with the
/// reply.
void run_tracking(RedisWorkload& workload);
/// CLIENT UNBLOCK and PAUSE reach a client of any node.
void run_client_control(RedisWorkload& workload);
/// No node takes a write during an acknowledged CLIENT PAUSE, whatever has happened to that node,
/// and every node does after CLIENT UNPAUSE. It runs once beside the mix, in a workload with the
/// variant `long_pause`.
void run_long_pause(RedisWorkload& workload);

// The scenarios of the `cache` workload, each of which also checks that no write gets OOM while
// eviction would suffice.
/// A key of a durable database outlasts a full cache.
void run_durable_key(RedisWorkload& workload);
/// A volatile policy spares a cached key without a deadline, and `noeviction` spares any key. It
/// runs beside the mix, unless the run has CachePolicies::Evicting.
void run_spared_key(RedisWorkload& workload);
/// A read of a cache returns the latest value, or nil.
void run_cached_value(RedisWorkload& workload);
/// No key is evicted within a transaction or a script.
void run_cache_transaction(RedisWorkload& workload);
/// A client that tracks a key gets an invalidation when it is evicted.
void run_cache_tracking(RedisWorkload& workload);

struct NamedScenario {
  const char* name;
  Scenario run;
  Capability needs;
  bool is_extra = false;  ///< It runs beside the mix, and takes no share of it.
};

inline constexpr auto all_scenarios = std::to_array<NamedScenario>({
    {"pipeline", run_pipeline, Capability::Log},
    {"optimistic_updates", run_optimistic_updates, Capability::Log},
    {"lock", run_lock, Capability::Log},
    {"large_writes", run_large_writes, Capability::WholeState},
    {"workers", run_workers, Capability::Events},
    {"signal", run_signal, Capability::Events},
    {"subscriber", run_subscriber, Capability::Events},
    {"fresh_reads", run_fresh_reads, Capability::Log, true},
    {"user", run_user, Capability::WholeState, true},
    {"tracking", run_tracking, Capability::Events, true},
    {"client_control", run_client_control, Capability::Events, true},
    {"polls", run_polls, Capability::WholeState, true},
});

/// The mix of the `cache` workload. Its last two stand for the applications beside the cache.
inline constexpr auto cache_scenarios = std::to_array<NamedScenario>({
    {"durable_key", run_durable_key, Capability::WholeState},
    {"cached_value", run_cached_value, Capability::WholeState},
    {"cache_transaction", run_cache_transaction, Capability::WholeState},
    {"cache_tracking", run_cache_tracking, Capability::Events},
    {"lock", run_lock, Capability::Log},
    {"workers", run_workers, Capability::Events},
});

/// A client that tracks keys, and the connection that gets its invalidations.
struct TrackingClients {
  SimulatedClient& reader;
  SimulatedClient& listener;
};
using OnTracked = std::function<void(TrackingClients clients, const FlatReply& read)>;
/// Reads the key with tracking on. If `database` is not empty, the reader selects it first.
void track_key(RedisWorkload& workload, const std::string& key, const std::string& database,
               const OnTracked& next);
/// Sends the commands from another client, and closes both tracking clients. If the last reply
/// shows that the key has changed, the listener must get an invalidation.
void expect_invalidation_after(RedisWorkload& workload, const std::string& key,
                               TrackingClients clients, std::vector<Words> commands,
                               const std::function<bool(const FlatReply&)>& shows_change);

/// The command in a random form that the backend supports: as it is, in a script, in a transaction,
/// or by PARLEY.CALL. The last reply has the command's own texts.
std::vector<Words> in_some_form(RedisWorkload& workload, Words command);

inline std::string milliseconds_text(Duration time) {
  return std::to_string(time / 1ms) + " ms";
}

}  // namespace parley::resp
