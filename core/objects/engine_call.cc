// SPDX-License-Identifier: Apache-2.0
//
// One call from its first attempt to its answer.
#include <algorithm>

#include "core/api/node_delays.h"
#include "core/base/assert.h"
#include "core/base/digest.h"
#include "core/objects/diversion.h"
#include "core/objects/engine.h"
#include "core/objects/engine_notes.h"
#include "core/objects/method_partition.h"

namespace parley {
namespace {

constexpr std::uint32_t backoff_doublings_max = 4;
constexpr std::uint32_t open_session_ticks = 1'000;

/// Longer with every failure, and different on every node and for every call,
/// or two that preempt each other would go on doing so.
std::uint32_t backoff_ticks(PrincipalId self, std::uint64_t call, std::uint32_t failures) {
  Fingerprint sum;
  sum.add(self.value);
  sum.add(call);
  sum.add(failures);
  const std::uint64_t range = std::uint64_t{1} << std::min(failures, backoff_doublings_max);
  return static_cast<std::uint32_t>(1 + sum.value() % range);
}

/// The object measures the jump to agreed time from this tick, which must stay provisional.
bool ends_provisional_time(const Object& object, ByteView command) {
  const std::uint64_t stamp = Reader{command}.varint();
  if ((stamp & stamp_provisional_bit) == 0) return false;
  const auto* const managed = dynamic_cast<const ManagedObject*>(&object);
  return managed != nullptr && equal(managed->tick_method(stamp), command);
}

}  // namespace

void ObjectEngine::add(ActiveCall call, Effects& effects) {
  const CallId id = next_call_++;
  ActiveCall& added = calls_.emplace(id, std::move(call)).first->second;
  keep_ticking(effects);
  attempt(id, added, effects);
}

/// Effect: one attempt is under way, or the call waits for the session.
void ObjectEngine::attempt(CallId id, ActiveCall& call, Effects& effects) {
  if (call.id && cluster_version() < cluster_version_client_ids)
    return await_version(call, effects);
  if (call.is_upload() && call.session == 0 && !admit_upload(id, call, effects)) return;
  // All attempts of a call are made under one session, which remembers the first.
  if (call.memoised && call.session == 0) {
    if (session_ == 0) {
      call.stage = Stage::Waiting;
      call.wait_ticks = 0;  // Until the session is there.
      return open_session(effects);
    }
    call.session = session_;
  }
  if (!call.stages_piece()) --call.attempts_left;
  call.pushed_before = call.pushed;
  call.owner.reset();
  call.redirected = false;
  refresh_stamp(call, effects);
  if (stands_outside() && !call.asker.member && !reads_locally(call)) {
    return forward(id, call, whom_to_ask(), effects);
  }
  call.stage = Stage::Pulling;
  if (!spec_.partitions) return ask(id, call, port_pull, {});
  const PullCall pull{
      .partition = method_partition(spec_.object, wrapped_method(id, call), replays_old_trace_)
                       .value_or(Bytes{}),
      .moves_owner = false};
  ask(id, call, port_pull, encode_call(pull));
}

void ObjectEngine::refresh_stamp(ActiveCall& call, Effects& effects) {
  if (clock_.stamp() == 0 || call.opens || call.only_reads || call.stages_piece()) return;
  if (!call.is_upload()) {
    const auto command = call.wrapped ? inner_method(call.method) : ByteView{call.method};
    if (command && !ends_provisional_time(*bare_object_, *command))
      clock_.refresh(call.method, command->size());
  } else if (const auto* const managed = dynamic_cast<const ManagedObject*>(bare_object_)) {
    // The timestamp went with the first piece, so the time is logged ahead of the last one.
    add({.asker = {},
         .mode = CallMode::AtMostOnce,
         .attempts_left = 1,
         .ticks_left = forward_ticks,
         .method = managed->tick_method(clock_.stamp()),
         .memoised = false,
         .serves_uploads = true},
        effects);
  }
}

void ObjectEngine::open_session(Effects& effects) {
  if (opening_) return;
  opening_ = true;
  opening_epoch_ = members_->epoch;
  const Bytes announcement = settings_ ? announcement_method() : Bytes{};
  add({.asker = {},
       .mode = CallMode::AtLeastOnce,
       .attempts_left = UINT32_MAX,
       .ticks_left = open_session_ticks,
       .method = announcement,
       .memoised = false,
       .opens = true},
      effects);
}

Bytes ObjectEngine::announcement_method() const {
  // Byzantine replicas announce nothing. The host lists them as absent once they are ready.
  PrincipalSet awaited = members_->members;
  if (offered_version_ > cluster_version_baseline) awaited |= spec_.clients;
  return announce_method({self_, offered_version_, opening_epoch_.value, awaited - absent_});
}

void ObjectEngine::after_pull(CallId id, ActiveCall& call, const Outcome& outcome,
                              Effects& effects) {
  if (outcome.kind == OutcomeKind::Ok) {
    call.stage = Stage::Invoking;
    call.branch = outcome.branch;
    if (!call.is_upload()) refresh_stamp(call, effects);  // The pull may have taken long.
    return ask(id, call, port_invoke,
               encode_call(InvokeCall{outcome.branch, to_bytes(wrapped_method(id, call)), false}));
  }
  const bool elsewhere = outcome.owner && *outcome.owner != self_;
  if (elsewhere) standing_.on_owner(*outcome.owner);
  if (elsewhere && !call.asker.member) return forward(id, call, *outcome.owner, effects);
  // Who was asked by another does not ask a third, but says whom.
  if (elsewhere) call.owner = outcome.owner;
  attempt_failed(id, call, outcome.kind, effects);
}

void ObjectEngine::after_push(CallId id, ActiveCall& call, const Outcome& outcome, ByteView result,
                              Effects& effects) {
  // Only more faulty replicas than the backend tolerates can cause this.
  if (outcome.kind == OutcomeKind::Ok && is_byzantine() && !understands(call, result)) {
    return attempt_failed(id, call, OutcomeKind::Unknown, effects);
  }
  if (outcome.kind == OutcomeKind::Ok) return succeed(id, call, result, effects);
  // A follower took the read and found that its log lags.
  if (outcome.kind == OutcomeKind::Preempted && call.only_reads && direct_ != nullptr) {
    call.pushed = call.pushed_before;
    return after_pull(id, call, outcome, effects);
  }
  if (outcome.kind == OutcomeKind::Stale) call.pushed = call.pushed_before;
  attempt_failed(id, call, outcome.kind, effects);
}

/// `result` is the backend's, here or at the member that the call was sent to.
void ObjectEngine::succeed(CallId id, ActiveCall& call, ByteView result, Effects& effects) {
  if (call.serves_uploads) {
    if (call.opens) upload_session_ = decode_session(result).value_or(0);
    return end(id, {}, effects);
  }
  if (call.opens) {
    std::optional<SessionId> opened = decode_session(result);
    if (const std::optional<AnnouncedSession> announced = decode_announced_session(result)) {
      opened = announced->session;
      require_cluster_version(announced->version, spec_.version_supported);
      settings_->version = std::max(settings_->version, announced->version);
      // The host may have offered another version since the announcement was sent.
      if (call.method == announcement_method()) announced_epoch_ = opening_epoch_;
    }
    PARLEY_ASSERT(opened.has_value() && "our own object opens sessions");
    end(id, {}, effects);
    session_ = *opened;
    effects.push_back(Note{&engine_notes::session_opened, {session_}});
    on_version_learned(effects);
    return resume_waiting(effects);
  }
  if (diversion_of(result) != Diversion::None && supports_ids() && !call.asker.member)
    return divert(id, call, result, effects);
  if (call.id) return end_identified(id, call, result, effects);
  if (!call.memoised) return end(id, CallResultKind::Ok, result, effects);
  const std::optional<MemoResult> memo = decode_memo_result(result);
  PARLEY_ASSERT(memo.has_value() && "our own object memoises");
  if (memo->kind == MemoKind::Forgotten) return session_forgotten(id, call, effects);
  if (memo->kind == MemoKind::Incomplete) return continue_upload(id, call, memo->value, effects);
  const bool kept = memo->kind == MemoKind::Applied;
  end(id, kept ? CallResultKind::Ok : CallResultKind::Unknown, memo->value, effects);
}

/// A call that may be repeated at the successor fails with the Moved result as its value.
void ObjectEngine::divert(CallId id, ActiveCall& call, ByteView result, Effects& effects) {
  const Diversion kind = diversion_of(result);
  if (kind == Diversion::Escaped)
    return end(id, CallResultKind::Ok, result.subspan(diversion_size), effects);
  // The object looks for a remembered result first, so Moved covers all attempts of such a call.
  call.pushed = call.pushed_before && !(kind == Diversion::Moved && call.memoised);
  // Traces of 0.3.0, whose stores offered that version, were recorded without this rule.
  call.was_deferred =
      kind == Diversion::Wait && call.memoised && offered_version_ != cluster_version_waits;
  if (call.pushed && call.attempts_left == 0) return end(id, failure_of(call), effects);
  if (kind == Diversion::Moved) return end(id, failure_of(call).kind, result, effects);
  call.attempts_left = std::max(call.attempts_left, std::uint32_t{1});
  call.stage = Stage::Waiting;
  // Every attempt is logged, so they become rarer during a long pause.
  call.wait_ticks = 1 + std::min(call.failures++ / 8, std::uint32_t{9});
}

void ObjectEngine::session_forgotten(CallId id, ActiveCall& call, Effects& effects) {
  if (call.session == session_) {
    effects.push_back(Note{&engine_notes::session_forgotten, {session_}});
    session_ = 0;
  }
  if (call.session == upload_session_) upload_session_ = 0;
  // This attempt was not applied. One before it may have been, which nothing
  // remembers any more: another could apply the method again. So may a copy of a forward
  // that arrived before its recipient restarted, if the partition was removed since.
  call.pushed =
      call.pushed_before || (spec_.partitions && call.forward != 0 && !replays_old_trace_);
  if (call.pushed || call.was_deferred) return end(id, failure_of(call), effects);
  call.session = 0;
  call.uploaded = 0;
  attempt_failed(id, call, OutcomeKind::Stale, effects);
}

/// Effect: the call waits for its next attempt, or ends.
void ObjectEngine::attempt_failed(CallId id, ActiveCall& call, OutcomeKind why, Effects& effects) {
  if (call.attempts_left == 0) return end(id, failure_of(call), effects);
  effects.push_back(Note{&engine_notes::retried, {id, static_cast<std::uint64_t>(why)}});
  call.stage = Stage::Waiting;
  call.wait_ticks = backoff_ticks(self_, id, call.failures);
  ++call.failures;
}

CallResult ObjectEngine::failure_of(const ActiveCall& call) const {
  if (call.pushed || call.was_deferred) return {CallResultKind::Unknown, {}};
  return {call.id ? CallResultKind::AttemptNotApplied : CallResultKind::NotApplied, {}};
}

void ObjectEngine::on_tick(Effects& effects) {
  ticking_ = false;
  std::vector<CallId> ids;
  ids.reserve(calls_.size());
  for (const auto& [id, call] : calls_) ids.push_back(id);
  for (const CallId id : ids) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) continue;
    ActiveCall& call = found->second;
    if (call.asker.member && call.stage == Stage::Pushing) report_pending(call, effects);
    if (--call.ticks_left == 0) {
      effects.push_back(Note{&engine_notes::timed_out, {id, call.pushed ? 1u : 0u}});
      if (call.stage == Stage::Forwarded && !replays_old_trace_) ask_another_than(*call.owner);
      end(id, failure_of(call), effects);
      continue;
    }
    const bool waits = call.stage == Stage::Waiting || call.stage == Stage::Forwarded;
    if (!waits || call.wait_ticks == 0 || --call.wait_ticks > 0) continue;
    if (call.stage == Stage::Waiting) {
      attempt(id, call, effects);
    } else {
      ask_another_than(*call.owner);
      attempt_failed(id, call, OutcomeKind::Unknown, effects);
    }
  }
  for (auto& [key, held] : held_results_) --held.ticks_left;
  std::erase_if(held_results_, [](const auto& entry) { return entry.second.ticks_left == 0; });
  // Whoever still waits for a session that nobody opens asks for one.
  if (session_ == 0 && !opening_) resume_waiting(effects);
  keep_ticking(effects);
}

/// A forwarded call waits for about ten syncs if all disks are as slow as this node's. One slow
/// sync must not delay a later failover by as much.
void ObjectEngine::on_own_delay(const Submit& submit) {
  const std::optional<DelayReport> report = decode<DelayReport>(submit.value);
  if (!report) return;
  const auto ticks = static_cast<std::uint32_t>(10 * report->sync / tick);
  disk_ticks_ = report->sustained ? ticks : std::min(ticks, std::uint32_t{forward_ticks});
}

/// The leader may be busy with the very call that was forwarded to it, such as a long read.
void ObjectEngine::on_peer_delay(const Deliver& deliver) {
  const std::optional<DelayReport> report = decode<DelayReport>(deliver.record);
  if (!report || report->busy < DelayReport::period || report->sustained ||
      report->busy > NodeDelays::allowance_max) {
    return;
  }
  extend_forwards(deliver.issuer, 0);
}

/// Effect: calls that wait for the session make their attempt, in their order.
void ObjectEngine::resume_waiting(Effects& effects) {
  std::vector<CallId> ids;
  for (const auto& [id, call] : calls_) {
    if (call.stage == Stage::Waiting && call.wait_ticks == 0) ids.push_back(id);
  }
  for (const CallId id : ids) {
    if (const auto found = calls_.find(id); found != calls_.end()) {
      attempt(id, found->second, effects);
    }
  }
}

/// The method as the backend takes it.
SharedBytes ObjectEngine::wrapped_method(CallId id, const ActiveCall& call) const {
  if (call.opens && call.method.empty()) return SharedBytes{open_session_method()};
  if (call.wrapped || call.opens || !spec_.memoises) return SharedBytes{call.method};
  if (call.id) return SharedBytes{with_settings(identified_method(*call.id, call.method))};
  if (call.is_upload()) return next_piece(id, call);
  // Every wrapper is a prefix, so the method is copied only once.
  return {with_settings(call.memoised ? memoised_method(call.session, id, answered_below(call), {})
                                      : plain_method({})),
          call.method};
}

/// No attempt of a call below it will follow in the call's session: it is the oldest
/// one that is under way there, or has no session yet and may join.
std::uint64_t ObjectEngine::answered_below(const ActiveCall& call) const {
  const auto oldest = std::find_if(calls_.begin(), calls_.end(), [&](const auto& entry) {
    const ActiveCall& other = entry.second;
    return other.memoised && other.is_upload() == call.is_upload() &&
           (other.session == call.session || other.session == 0);
  });
  return oldest == calls_.end() ? next_call_ : oldest->first;
}

void ObjectEngine::keep_ticking(Effects& effects) {
  if (ticking_ || (calls_.empty() && held_results_.empty())) return;
  ticking_ = true;
  effects.push_back(SetTimer{timer_engine_tick, tick, tick, {}});
}

}  // namespace parley
