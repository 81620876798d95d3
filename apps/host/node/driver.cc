// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/driver.h"

#include <algorithm>
#include <utility>

#include "apps/checkers/trace/trace.h"
#include "apps/control/health/heartbeat.h"
#include "apps/host/guards/program_guard.h"
#include "apps/host/guards/refinement_guard.h"
#include "apps/host/node/delay_reporter.h"
#include "apps/host/os/entropy.h"
#include "apps/host/os/log.h"
#include "apps/host/storage/trace_writer.h"
#include "apps/service/disk/stalled_sync.h"
#include "apps/service/engine_tick.h"
#include "core/base/overloaded.h"
#include "core/kernel/kernel_notes.h"

namespace parley {
namespace {

constexpr std::uint64_t steps_per_sample = 64;
/// Request ids start at random, so that none of an earlier life comes back; the
/// high bits are the kernel's.
constexpr std::uint64_t request_id_mask = (std::uint64_t{1} << 62) - 1;

/// While a sync stalls, inputs are taken until this much waits for it.
constexpr std::size_t held_bytes_max = std::size_t{64} << 20;
constexpr std::size_t held_steps_max = 65'536;

/// About how much memory the outputs of a step take until they may leave.
std::size_t size_of(const NodeOutput& output) {
  std::size_t size = 0;
  for (const NodeOutput::Outgoing& outgoing : output.sends) {
    size += sizeof(outgoing) + frame_size(outgoing.frame);
  }
  for (const NodeOutput::Replied& reply : output.replies) {
    size += sizeof(reply) + reply.value.size();
  }
  for (const NodeOutput::Told& told : output.outputs) size += sizeof(told) + told.value.size();
  return size;
}

/// Charges the time of a step to each instance that applied entries in it.
void count_work(const NodeOutput& output, Duration took, DriverStatistics& statistics) {
  InstanceId last{};
  for (const NodeOutput::Decided& decided : output.decides) {
    if (std::exchange(last, decided.instance) != decided.instance)
      statistics.logs[last].work += took;
  }
}

void count_recovered(const std::map<InstanceId, Recovered>& logs, DriverStatistics& statistics) {
  for (const auto& [instance, recovered] : logs) statistics.logs[instance].add(recovered);
}

}  // namespace

Driver::Driver(Parts parts)
    : parts_(std::move(parts)),
      prng_(random_number()),
      node_(parts_.tables, parts_.self, parts_.keys, *this),
      checks_(
          parts_.loop, parts_.workers, node_, parts_.tables.deployment.principals.size(),
          [this](PrincipalId from, const FrameView& frame, bool convinced) {
            on_checked(from, frame, convinced);
          },
          [this](PrincipalId from, bool relieved) {
            settle();
            if (relieved && !stalled()) outlet_->resume(from);
          }),
      next_request_(random_number() & request_id_mask),
      loop_timer_(parts_.loop, [this] { on_timer(); }),
      reporter_(std::make_unique<DelayReporter>(parts_.tables, parts_.self, parts_.keys,
                                                parts_.committer)),
      report_timer_(parts_.loop, [this] { on_report_timer(); }) {}

Driver::~Driver() = default;

void Driver::boot(const Boot& boot) {
  // Who takes part is known once the log has been read, and the boot may have effects.
  if (parts_.guard != nullptr) parts_.guard->on_boot(node_);
  meters_.watch(parts_.tables, node_);
  count_recovered(boot.recovered, statistics_);
  step(boot);
  if (parts_.guard != nullptr) parts_.guard->on_boot(node_);
  for (const InstanceRoute& instance : parts_.tables.instances) {
    const SharedMembership membership = node_.membership(instance.id);
    if (membership && membership->members.contains(parts_.self)) begin_reports(instance.id);
  }
  settle();
}

void Driver::on_frame(PrincipalId from, ByteView frame) {
  if (failed_) return;
  PARLEY_ASSERT(steps_ > 0);  // The machines have no state before the boot.
  if (is_heartbeat(frame) && take_heartbeat_) return take_heartbeat_(from, frame);
  const auto inspected = node_.inspect(from, frame);
  if (const Refusal* refusal = std::get_if<Refusal>(&inspected)) {
    return step(Dropped{from, refusal->reason});
  }
  const CheckJob& job = std::get<CheckJob>(inspected);
  if (job.costly || checks_.busy(from)) return checks_.submit(from, frame, job.costly);
  on_checked(from, job.frame, job.run(scratch_));
}

void Driver::on_checked(PrincipalId from, const FrameView& frame, bool authentic) {
  if (authentic) {
    rejected_peers_.on_accepted(from, frame.instance);
    const Arrived arrived{from, frame};
    if (filter_ == nullptr || filter_->admit(arrived)) step(arrived);
    return;
  }
  const std::uint64_t count = rejected_peers_.on_rejected(from, frame.instance, SteadyClock::now());
  if (worth_saying(count)) {
    const auto& principals = node_.tables().deployment.principals;
    log_warning(principals[parts_.self.value].name,
                "rejected a message from " + principals[from.value].name +
                    " with an invalid MAC or signature; compare the keys, mechanisms and plugin " +
                    "files of both nodes (" + std::to_string(count) + " so far)");
  }
  step(Dropped{from, &kernel_notes::evidence_rejected});
}

void Driver::on_connection_changed() {
  retransmit_timers_.on_loss(SteadyClock::now().time_since_epoch());
}

void Driver::on_peer_restarted(PrincipalId peer) {
  // An acknowledgement that still waits would be of a life that has forgotten.
  checks_.forget(peer);
  step(PeerRestarted{peer});
  outlet_->resume(peer);
}

void Driver::on_peer_greeted(PrincipalId peer, ByteView extensions) {
  if (filter_ != nullptr) filter_->on_peer_greeted(peer, extensions);
}

bool Driver::congested(PrincipalId peer) const {
  return stalled() || checks_.congested(peer);
}

bool Driver::stalled() const {
  return syncing_.bytes + next_.bytes >= held_bytes_max ||
         syncing_.steps + next_.steps >= held_steps_max;
}

void Driver::change_membership(InstanceId instance, SharedMembership membership) {
  step(NodeMembershipChanged{instance, std::move(membership)});
  settle();
}

void Driver::reload(const Reload& next) {
  checks_.grow(next.tables->deployment.principals.size());
  reporter_->reload(next);
  count_recovered(next.recovered, statistics_);
  step_now(next);
  for (const InstanceRoute& instance : next.tables->instances) {
    const SharedMembership membership = node_.membership(instance.id);
    if (membership && membership->members.contains(parts_.self)) begin_reports(instance.id);
  }
  settle_soon();  // The other parts of the node follow the reload first.
}

void Driver::request(InstanceId instance, PortId port, ByteView value, Duration deadline,
                     Answer answer) {
  const std::uint64_t id = next_request_;
  next_request_ = (next_request_ + 1) & request_id_mask;
  requests_.emplace(id, PendingRequest{instance, std::move(answer)});
  deadlines_.set(id, SteadyClock::now() + deadline);
  step(Request{instance, RequestId{id}, port, value});
  settle_soon();
}

/// Effect: settles when all that this wake-up brought has been taken in, so that the
/// requests of many clients share one sync and one frame.
void Driver::settle_soon() {
  if (std::exchange(settling_soon_, true)) return;
  parts_.loop.post([this] {
    settling_soon_ = false;
    settle();
  });
}

std::uint64_t Driver::choose(InstanceId /*instance*/, std::uint64_t bound) {
  ++statistics_.draws;
  const std::uint64_t value = prng_.below(bound);
  if (parts_.trace != nullptr) chosen_.push_back(value);
  return value;
}

void Driver::tell(InstanceId instance, PortId port, ByteView value) {
  const RequestId unanswered{std::exchange(next_request_, (next_request_ + 1) & request_id_mask)};
  step_now(Request{instance, unanswered, port, value});
}

void Driver::catch_up() {
  if (failed_) return;
  const auto now = SteadyClock::now();
  if (before_input_) before_input_(now);
  reporter_->report_if_late(now);
  fire_due_timers(now);
}

void Driver::step(const NodeInput& input) {
  if (failed_) return;
  // A process that slept past the end of its lease must know before it answers:
  // whatever came in meanwhile is newer than a timer that was due.
  const bool may_wait =
      std::holds_alternative<NodeTimerFired>(input) || std::holds_alternative<Boot>(input);
  if (!may_wait) {
    catch_up();
  } else if (before_input_) {
    before_input_(SteadyClock::now());
  }
  step_now(input);
}

void Driver::step_now(const NodeInput& input) {
  if (failed_) return;
  ++steps_;
  const std::uint64_t number = ++statistics_.inputs[input.index()];
  Bytes recorded;
  if (parts_.trace != nullptr) recorded = encode_input(input);
  reporter_->lend();
  const auto start = SteadyClock::now();
  node_.step(input, output_);
  if (number % steps_per_sample == 0) statistics_.step_seconds.observe(SteadyClock::now() - start);
  if (!output_.decides.empty()) count_work(output_, SteadyClock::now() - start, statistics_);
  reporter_->reclaim();
  if (std::holds_alternative<Reload>(input)) meters_.watch(node_.tables(), node_);
  if (failed_) return;
  if (parts_.trace != nullptr) record(recorded);
  if (parts_.programs != nullptr) parts_.programs->on_step(node_, input, output_.notes);
  count_output();
  meters_.on_step(input, output_);
  change_timers();
  if (watcher_ != nullptr && !output_.notes.empty()) watcher_->on_notes(output_.notes);

  // Behind its own writes, or behind those of an earlier step.
  take_writes();
  if (next_.blocks) return wait_with(next_);
  if (committing_ && !syncing_.blocks) {
    syncing_.blocks = SteadyClock::now() - commit_began_ >= background_sync_max;
  }
  if (syncing_.blocks) return wait_with(syncing_);
  perform(output_);
}

const std::vector<StoreChange>& Driver::await_store() {
  parts_.committer.await();
  return next_.output.persists;
}

void Driver::write(std::vector<StoreChange> changes) {
  output_.clear();
  output_.persists = std::move(changes);
  take_writes();
  output_.clear();
}

void Driver::take_writes() {
  next_.blocks = next_.blocks || output_.blocks();
  for (StoreChange& change : output_.persists) {
    if (change.persist.mode == WriteMode::Reported) {
      next_.reports.push_back(change.instance);
      commit_delay_.on_write(SteadyClock::now().time_since_epoch());
    }
    next_.bytes += written_size(change);
    statistics_.logs[change.instance].add(change);
    next_.output.persists.push_back(std::move(change));
  }
}

/// Effect: what the step put out is done when the batch is durable.
void Driver::wait_with(Batch& batch) {
  const auto move = [](auto& from, auto& to) {
    std::move(from.begin(), from.end(), std::back_inserter(to));
  };
  ++batch.steps;
  batch.bytes += size_of(output_);
  move(output_.sends, batch.output.sends);
  move(output_.replies, batch.output.replies);
  move(output_.outputs, batch.output.outputs);
  if (parts_.guard == nullptr) return;
  move(output_.decides, batch.output.decides);
  move(output_.notes, batch.output.notes);
}

void Driver::record(ByteView input) {
  parts_.trace->record(
      trace_event(parts_.trace->age(), input, std::exchange(chosen_, {}), output_));
}

void Driver::count_output() {
  statistics_.persists += output_.persists.size();
  statistics_.sends += output_.sends.size();
  statistics_.timer_changes += output_.timers.size();
  statistics_.replies += output_.replies.size();
  statistics_.decides += output_.decides.size();
  for (const NodeOutput::Noted& noted : output_.notes) {
    ++statistics_.notes[{noted.instance, noted.note.declaration}];
  }
  for (const NodeOutput::Decided& decided : output_.decides) {
    std::uint64_t& highest = statistics_.decided_position[decided.instance];
    highest = std::max(highest, decided.position);
  }
}

void Driver::change_timers() {
  if (output_.timers.empty() && held_timeouts_.empty()) return;
  const auto now = SteadyClock::now();
  held_timeouts_.on_step(node_, output_, now.time_since_epoch());
  retransmit_timers_.on_step(output_, now.time_since_epoch());
  for (const NodeOutput::TimerChange& change : output_.timers) {
    std::erase(settling_timers_, change.key);
    timers_.cancel(change.key);
    timeouts_.cancel(change.key);
    if (!change.set) continue;
    if (change.max == Duration{0}) {
      settling_timers_.push_back(change.key);
      continue;
    }
    const bool is_timeout = change.min < change.max && change.lease.side == LeaseTag::Side::None &&
                            reporter_->takes_reports(change.key.instance);
    (is_timeout ? timeouts_ : timers_)
        .set(change.key, now + Duration{prng_.between(change.min.count(), change.max.count())});
  }
}

void Driver::perform(const NodeOutput& output) {
  if (parts_.guard != nullptr) {
    // Before anybody hears of it, so that the guard hears of causes first.
    if (Status well = parts_.guard->on_durable(parts_.self, output); !well) {
      return fail(well.error());
    }
  }
  for (const NodeOutput::Outgoing& outgoing : output.sends) {
    outlet_->send(outgoing.to, outgoing.frame);
  }
  for (const NodeOutput::Replied& reply : output.replies) {
    const auto found = requests_.find(reply.request.value);
    if (found == requests_.end() || found->second.instance != reply.instance) continue;
    answer(std::move(found->second.answer), reply.value);
    requests_.erase(found);
    deadlines_.cancel(reply.request.value);
  }
  if (watcher_ != nullptr && !output.outputs.empty()) watcher_->on_outputs(output.outputs);
}

/// Effect: it is told from a task of its own, because who is answered may ask again at
/// once; one task for all that are answered now.
void Driver::answer(Answer answer, std::optional<SharedBytes> value) {
  answered_.emplace_back(std::move(answer), std::move(value));
  if (answered_.size() > 1) return;
  parts_.loop.post([this] {
    for (auto& [tell, result] : std::exchange(answered_, {})) tell(std::move(result));
  });
}

void Driver::fail(const Error& error) {
  // What waits is never said: nobody may hear of what may not be durable.
  failed_ = true;
  syncing_.clear();
  next_.clear();
  parts_.failed(error);
}

void Driver::settle() {
  fire_settling_timers();
  if (failed_) return;
  if (on_settled_) on_settled_();
  if (answered_.empty() || !next_.output.persists.empty()) {
    outlet_->flush();  // First, so that peers sync while this node does.
  } else {
    // Clients get their replies before the peers are told of the commit.
    parts_.loop.post([this] { outlet_->flush(); });
  }
  commit_soon();
  arm();
  if (!settling_timers_.empty()) settle_soon();
}

/// A quick sync waits for the end of the loop's turn, so that replies leave before it and the
/// turn's writes share it. A slow one waits only for the writers of the previous sync.
void Driver::commit_soon() {
  if (committing_ || committing_soon_ || next_.output.persists.empty()) return;
  if (sync_time_ >= CommitDelay::sync_min && !next_.blocks) {
    const Duration delay = commit_delay_.remaining(SteadyClock::now().time_since_epoch());
    if (delay > Duration{}) return commit_timer_.start_after(delay);
  }
  if (!parts_.committer.is_quick()) return begin_commit();
  committing_soon_ = true;
  parts_.loop.after_turn([this] {
    committing_soon_ = false;
    begin_commit();
  });
}

void Driver::begin_commit() {
  if (committing_ || next_.output.persists.empty()) return;
  committing_ = true;
  commit_timer_.cancel();
  commit_began_ = SteadyClock::now();
  std::swap(syncing_, next_);
  std::size_t bytes = 0;
  for (const StoreChange& change : syncing_.output.persists) {
    begin_reports(change.instance);
    bytes += written_size(change);
  }
  reporter_->on_sync_begun(bytes);
  parts_.committer.commit(
      std::exchange(syncing_.output.persists, {}),
      [this](const Status& status, Duration took) { on_committed(status, took); });
}

void Driver::on_committed(const Status& status, Duration took) {
  committing_ = false;
  if (!status) return fail(status.error());
  const auto now = SteadyClock::now();
  reporter_->on_synced(took, now);
  sync_time_ = std::min(took, sync_time_ + sync_time_ / 2 + 100us);
  // Peers are told of a sync that takes long, but not of this delay, so it must stay short.
  commit_delay_.on_committed(syncing_.reports.size(), std::min(sync_time_, DelayReport::period),
                             now.time_since_epoch());
  statistics_.commit_seconds.observe(took);
  const bool was_stalled = stalled();
  perform(syncing_.output);
  const std::vector<InstanceId> reports = std::move(syncing_.reports);
  syncing_.clear();
  if (!reports.empty()) fire_due_timers(now);  // A lease may have ended during the sync.
  for (const InstanceId instance : reports) {
    step(NodeTimerFired{{instance, TimerKey::Owner::Machine, timer_durable.value}});
  }
  settle();
  if (!was_stalled || stalled()) return;
  for (std::uint32_t peer = 0; peer < node_.tables().deployment.principals.size(); ++peer) {
    outlet_->resume(PrincipalId{peer});
  }
}

/// Timers of no time: what the machines put off until all that came together is there.
void Driver::fire_settling_timers() {
  // Not those that are set meanwhile, or one machine could keep the node from all else.
  for (std::size_t left = settling_timers_.size(); left > 0 && !settling_timers_.empty(); --left) {
    const TimerKey key = settling_timers_.front();
    settling_timers_.erase(settling_timers_.begin());
    step(NodeTimerFired{key});
  }
}

bool Driver::postpone(const TimerKey& key, SteadyClock::time_point now) {
  if (const Duration rest = held_timeouts_.postpone(key, now.time_since_epoch());
      rest > Duration{}) {
    timeouts_.set(key, now + rest);
    return true;
  }
  const Duration delay = retransmit_timers_.postpone(key, now.time_since_epoch());
  if (delay > Duration{}) timers_.set(key, now + delay);
  return delay > Duration{};
}

/// All of them, however many: the end of any lease may be the last. What they set again
/// is due later than `now`.
void Driver::fire_due_timers(SteadyClock::time_point now) {
  bool fired = false;
  for (auto moment = timers_.next(); moment && *moment <= now; moment = timers_.next()) {
    const TimerKey due = *timers_.take_due(now);
    if (postpone(due, now)) continue;
    step(NodeTimerFired{due});
    if (!failed_ && repeats_engine_tick(due, output_)) {
      timers_.set(due, now + time_to_next_engine_tick(now - *moment));
    }
    fired = true;
  }
  // Peers wait for heartbeats, and the next input of this wake-up may take long.
  if (fired) outlet_->flush();
}

/// The loop has read what its links received until `polled`, so timeouts up to then may fire.
void Driver::fire_timeouts(SteadyClock::time_point polled, SteadyClock::time_point now) {
  while (const std::optional<TimerKey> due = timeouts_.take_due(polled)) {
    // What stalled this node may have stalled its peers, too. They get one more period.
    if (now - polled > DelayReport::period) {
      timers_.set(*due, now + DelayReport::period);
    } else if (!postpone(*due, now)) {
      step(NodeTimerFired{*due});
    }
  }
}

void Driver::on_timer() {
  // The poll that found this timer due also found the readable links, and they were served first.
  const auto polled = *std::exchange(armed_, std::nullopt);
  const auto now = SteadyClock::now();
  fire_due_timers(now);
  fire_timeouts(polled, now);
  while (const std::optional<std::uint64_t> late = deadlines_.take_due(now)) {
    const auto found = requests_.find(*late);
    answer(std::move(found->second.answer), std::nullopt);
    requests_.erase(found);
    ++statistics_.requests_expired;
  }
  settle();
}

/// A node reports for the instances that it is a member of, or writes to.
void Driver::begin_reports(InstanceId instance) {
  if (!reporter_->takes_reports(instance) || reporter_->instances().contains(instance)) return;
  if (reporter_->instances().empty()) report_timer_.start_after(DelayReport::period);
  reporter_->report_to(instance, node_.membership(instance), *outlet_);
}

void Driver::on_report_timer() {
  if (failed_) return;
  report_timer_.start_after(DelayReport::period);
  std::vector<InstanceId> instances;
  for (const auto& entry : reporter_->instances()) instances.push_back(entry.first);
  for (const InstanceId id : instances) reporter_->report_to(id, node_.membership(id), *outlet_);
  const std::optional<DelayReport> report = reporter_->on_tick(SteadyClock::now());
  if (!report) return;
  const SharedBytes value = encode(*report);
  for (const InstanceId id : instances) {
    const RequestId unanswered{std::exchange(next_request_, (next_request_ + 1) & request_id_mask)};
    step(Request{id, unanswered, port_delay, value});
  }
  settle();
}

void Driver::arm() {
  std::optional<SteadyClock::time_point> next = timers_.next();
  for (const auto other : {timeouts_.next(), deadlines_.next()}) {
    if (other && (!next || *other < *next)) next = other;
  }
  // Waking up too early once is cheaper than moving the system's timer each time.
  if (!next || (armed_ && *armed_ <= *next)) return;
  armed_ = next;
  loop_timer_.start_at(*next);
}

}  // namespace parley
