// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/store_client.h"

#include <utility>

#include "plugins/object/mvcc/wire/operation.h"

namespace parley::etcd {
namespace {

using mvcc::Code;

/// One method is replicated while the next collects requests.
constexpr int calls_in_flight_max = 2;
constexpr std::size_t batch_count_max = 256;
/// Well below the size from which a method is uploaded in pieces.
constexpr std::size_t batch_bytes_max = std::size_t{512} << 10;
constexpr Duration urgent_tick_pause = 2ms;
constexpr Duration leader_tick_interval = 250ms;
/// Long enough for a follower to see the leader's ticks, and less than a step of the lease clock.
constexpr Duration other_tick_interval = 600ms;
/// How often a node without a replica asks for the progress.
constexpr Duration probe_interval = 1s;

Code failure_of(const CallResult& result) {
  const Text reason = text_of(result.value);
  if (result.kind == CallResultKind::NotSupported)
    return reason.starts_with("NOSPACE") ? Code::NoSpace : Code::TooManyRequests;
  if (result.kind != CallResultKind::NotApplied) return Code::TimedOut;
  return reason.ends_with("overloaded") ? Code::TooManyRequests : Code::NoLeader;
}

std::optional<mvcc::Replies> replies_of(const CallResult& result) {
  return result.kind == CallResultKind::Ok ? mvcc::decode_replies(result.value) : std::nullopt;
}

Bytes method_of(bool writes, std::span<const Job> batch) {
  std::vector<mvcc::Request> requests;
  requests.reserve(batch.size());
  for (const Job& job : batch) requests.push_back({job.op, job.message});
  return mvcc::encode_method(writes, requests);
}

}  // namespace

Job revision_job(SharedRpc caller, Job::Done done) {
  std::string count_only = mvcc::numbers_message(9, {1});
  mvcc::MessageWriter out{count_only};
  mvcc::add_text(out, 1, mvcc::zero_key);
  return {mvcc::Op::Range, std::move(count_only), std::move(caller), std::move(done)};
}

void StoreClient::observe(const mvcc::Progress& progress) {
  if (progress.applied < floor_.applied) return;
  if (progress.applied > floor_.applied) {
    quiet_since_ = host_.now();
    has_ticked_ = has_failed_ = false;
  }
  floor_ = progress;
}

std::optional<mvcc::Progress> StoreClient::look_at_replica() {
  const std::optional<Bytes> result = host_.read_replica(method_of(false, {}));
  const auto replies = result ? mvcc::decode_replies(*result) : std::nullopt;
  if (!replies) return std::nullopt;
  replica_seen_at_ = host_.now();
  observe(replies->progress);
  return replies->progress;
}

/// The replica is unavailable for moments, such as while the node waits for its disk.
bool StoreClient::has_replica() const {
  return replica_seen_at_ && host_.now() - *replica_seen_at_ < probe_interval;
}

void StoreClient::write(Job job, bool adds_data) {
  (adds_data ? additions_ : cleanups_).jobs.push_back(std::move(job));
}

void StoreClient::read(Job job, bool is_linearizable) {
  job.needs_applied = floor_.applied;
  (is_linearizable ? unconfirmed_ : reads_).jobs.push_back(std::move(job));
}

StoreClient::Batch StoreClient::take_batch(Queue& queue,
                                           const std::function<bool(const Job&)>& fits) {
  Batch batch;
  Batch skipped;
  Batch cancelled;
  for (std::size_t bytes = 0; !queue.jobs.empty() && batch.size() < batch_count_max;) {
    Job& job = queue.jobs.front();
    if (!batch.empty() && bytes + job.message.size() > batch_bytes_max) break;
    const bool is_held = job.caller != nullptr && job.caller->is_congested();
    has_held_jobs_ = has_held_jobs_ || is_held;
    if (job.caller != nullptr && !job.caller->is_open()) {
      cancelled.push_back(std::move(job));
    } else if (is_held || (fits && !fits(job))) {
      skipped.push_back(std::move(job));
    } else {
      bytes += job.message.size();
      batch.push_back(std::move(job));
    }
    queue.jobs.pop_front();
  }
  std::move(skipped.rbegin(), skipped.rend(), std::front_inserter(queue.jobs));
  fail(cancelled, Code::TimedOut);
  return batch;
}

void StoreClient::fail(const Batch& batch, Code failure) const {
  for (const Job& job : batch) job.done({job.op, failure}, floor_);
}

void StoreClient::finish(Batch& batch, std::optional<mvcc::Replies> replies, Code failure,
                         Queue& retry) {
  if (!replies || replies->each.size() != batch.size()) return fail(batch, failure);
  observe(replies->progress);
  Batch deferred;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (replies->each[i].code == Code::Deferred) {
      batch[i].needs_applied = replies->progress.applied;
      deferred.push_back(std::move(batch[i]));
    } else {
      batch[i].done(replies->each[i], replies->progress);
    }
  }
  // They go last, so that one client's large requests do not keep all others waiting.
  std::ranges::move(deferred, std::back_inserter(retry.jobs));
}

void StoreClient::call(Queue& queue, bool writes, Batch batch) {
  ++queue.calls;
  const Bytes method = method_of(writes, batch);
  host_.call(method, !writes,
             [this, &queue, writes, jobs = std::move(batch)](const CallResult& result) mutable {
               --queue.calls;
               answered_at_ = host_.now();
               finish(jobs, replies_of(result), failure_of(result), writes ? queue : reads_);
               has_failed_ = result.kind != CallResultKind::Ok;
               if (has_failed_ || (writes && jobs.empty())) quiet_since_ = answered_at_;
               has_ticked_ = has_ticked_ || (writes && jobs.empty());
             });
}

void StoreClient::send(Queue& queue, bool writes) {
  while (queue.calls < calls_in_flight_max && !queue.jobs.empty()) {
    Batch batch = take_batch(queue);
    if (batch.empty()) return;
    call(queue, writes, std::move(batch));
  }
}

/// Any state that has reached the result of an empty read is recent enough for the batch.
void StoreClient::probe(Batch batch) {
  ++unconfirmed_.calls;
  host_.call(method_of(false, {}), true,
             [this, jobs = std::move(batch)](const CallResult& result) mutable {
               --unconfirmed_.calls;
               answered_at_ = host_.now();
               const std::optional<mvcc::Replies> replies = replies_of(result);
               if (!replies) return fail(jobs, failure_of(result));
               observe(replies->progress);
               for (Job& job : jobs) {
                 job.needs_applied = replies->progress.applied;
                 reads_.jobs.push_back(std::move(job));
               }
             });
}

/// Returns whether it has run a method.
bool StoreClient::read_on_replica() {
  const std::optional<mvcc::Progress> replica = look_at_replica();
  if (!replica) return false;
  Batch batch = take_batch(reads_, [&](const Job& job) {
    return replica->applied >= job.needs_applied || replica->revision >= job.needs_revision;
  });
  if (batch.empty()) return false;
  const Bytes result = host_.read_replica(method_of(false, batch)).value_or(Bytes{});
  finish(batch, mvcc::decode_replies(result), Code::TimedOut, reads_);
  return true;
}

bool StoreClient::flush() {
  has_held_jobs_ = false;
  send(additions_, true);
  send(cleanups_, true);
  if (!has_replica()) {
    send(unconfirmed_, false);
  } else if (!unconfirmed_.jobs.empty() && unconfirmed_.calls < calls_in_flight_max) {
    Batch batch{std::move_iterator{unconfirmed_.jobs.begin()},
                std::move_iterator{unconfirmed_.jobs.end()}};
    unconfirmed_.jobs.clear();
    probe(std::move(batch));
  }
  if (!reads_.jobs.empty() && read_on_replica()) return !reads_.jobs.empty();
  send(reads_, false);
  return false;
}

Duration StoreClient::maintain(bool leads) {
  const Duration now = host_.now();
  if (!has_replica() && unconfirmed_.calls == 0 && now - answered_at_ >= probe_interval) probe({});
  const auto due_at = [&] {
    if (floor_.upkeep == mvcc::Upkeep::None || cleanups_.calls > 0) return Duration::max();
    if (floor_.upkeep == mvcc::Upkeep::Urgent && (leads || has_ticked_) && !has_failed_)
      return quiet_since_ + urgent_tick_pause;
    return quiet_since_ + (leads ? leader_tick_interval : other_tick_interval);
  };
  // The writes of other nodes log the time too.
  if (due_at() <= now) look_at_replica();
  if (due_at() <= now) call(cleanups_, true, {});
  return due_at();
}

}  // namespace parley::etcd
