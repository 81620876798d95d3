// SPDX-License-Identifier: Apache-2.0
//
// What goes past the engine, and what it asks the backend.
#include "core/objects/engine.h"

#include <algorithm>
#include <utility>

#include "core/api/checkpoint.h"
#include "core/api/node_delays.h"
#include "core/api/reconfigure.h"
#include "core/api/versioned_object.h"
#include "core/base/assert.h"
#include "core/objects/branch_ports.h"
#include "core/objects/diversion.h"
#include "core/objects/engine_notes.h"
#include "core/objects/method_partition.h"

namespace parley {
namespace {

// A request of the engine: its bit, 16 bits that tell attempts apart, the call.
constexpr unsigned call_bits = 46;
constexpr std::uint64_t no_call = 0;  ///< What the engine asks on its own.
constexpr std::uint64_t life_numbers = std::uint64_t{1} << 62;

RequestId request_of(std::uint64_t call, std::uint32_t stage_number) {
  PARLEY_ASSERT(call >> call_bits == 0);
  return RequestId{engine_request_bit | (std::uint64_t{stage_number} & 0xFFFF) << call_bits | call};
}

std::uint64_t call_of(RequestId request) {
  return request.value & ((std::uint64_t{1} << call_bits) - 1);
}

/// Whether engines exchange statements of this type about forwarded calls.
bool is_about_forward(StatementType type) {
  return type == type_forward || type == type_forward_answer || type == type_result_part ||
         type == type_fetch_part || type == type_forward_pending;
}

void write_optional_principal(StateWriter& out, std::optional<PrincipalId> principal) {
  out.flag(principal.has_value());
  if (principal) out.principal(*principal);
}

std::uint32_t ticks_of(Duration timeout) {
  return static_cast<std::uint32_t>((timeout + ObjectEngine::tick - 1ns) / ObjectEngine::tick);
}

}  // namespace

void ObjectEngine::step(const Input& input, Effects& effects) {
  if (const Start* start = std::get_if<Start>(&input)) {
    self_ = start->self;
    replays_old_trace_ = start->replays_old_trace;
    members_ = start->membership;
    const Recovered& log = start->recovered;
    const LogIndex last = log.stream != nullptr ? log.stream->last() : log.snapshot_index;
    started_with_data_ = last.value > 0 || !log.records.empty();
    if (caretaker_) caretaker_->begin(effects);
  }
  if (const Submit* submit = std::get_if<Submit>(&input)) {
    PARLEY_ASSERT((submit->request.value & engine_request_bit) == 0);
    on_submit(*submit, effects);
    return drain(effects);
  }
  if (const Drawn* drawn = std::get_if<Drawn>(&input)) {
    drawing_ = false;
    if (early_) {
      begin_life(*drawn, effects);
      return drain(effects);
    }
  }
  if (const Deliver* deliver = std::get_if<Deliver>(&input)) {
    const bool forwards = is_about_forward(deliver->type);
    if (is_byzantine()) ++message_counts_[deliver->issuer];
    if (forwards && is_byzantine()) {
      return effects.push_back(Note{&engine_notes::malformed, {deliver->issuer.value}});
    }
    if (deliver->type == type_delay) on_peer_delay(*deliver);
    if (deliver->type == type_host_report) return on_report(*deliver, effects);
    if (deliver->type == type_forward) on_forward(*deliver, effects);
    if (deliver->type == type_forward_answer) on_forward_answer(*deliver, effects);
    if (deliver->type == type_result_part) on_result_part(*deliver, effects);
    if (deliver->type == type_fetch_part) on_fetch_part(*deliver, effects);
    if (deliver->type == type_forward_pending) on_forward_pending(*deliver, effects);
    if (forwards) return drain(effects);
  }
  if (const TimerFired* fired = std::get_if<TimerFired>(&input)) {
    if (fired->timer == timer_engine_tick) {
      on_tick(effects);
      return drain(effects);
    }
    if (fired->timer == Caretaker::timer) {
      return caretaker_->look(members_->members.contains(self_), effects);
    }
  }
  // Who has a caretaker asks nobody else who the members are.
  if (const Answered* answered = std::get_if<Answered>(&input); answered && caretaker_) {
    caretaker_->on_answer(answered->value, effects);
    propose_members();
    return drain(effects);
  }
  pass(input, effects);
  drain(effects);
}

void ObjectEngine::on_submit(Submit submit, Effects& effects) {
  if (submit.port == port_call || submit.port == port_engine_unwrapped ||
      submit.port == port_engine_named)
    return on_call(submit, effects);
  Bytes shifted;
  if (spec_.branch_offset != 0 && names_branch(submit.port)) {
    Reader in{submit.value};
    Writer{shifted}.varint(in.varint() - spec_.branch_offset);
    Writer{shifted}.raw(in.rest());
    submit.value = shifted;
  }
  if (pushes_.answers(submit, effects)) return;
  if (submit.port == port_invoke) return on_invoke(submit, effects);
  if (submit.port == port_engine_settings) return on_settings(submit, effects);
  if (submit.port == port_host_reports) return on_reports(submit, effects);
  if (submit.port == port_engine_hosts) return on_hosts(submit, effects);
  if (submit.port == port_engine_mark || submit.port == port_engine_freeze) {
    return on_mark(submit, effects);
  }
  if (submit.port == port_engine_time) {
    clock_.set(Reader{submit.value}.varint());
    return effects.push_back(Reply{submit.request, {}});
  }
  if (submit.port == port_checkpoint && !dynamic_cast<CheckpointBackend*>(backend_.get())) {
    return effects.push_back(CheckpointResult{}.reply_to(submit.request));
  }
  if (submit.port == port_delay) on_own_delay(submit);
  pass(submit, effects);
}

void ObjectEngine::pass(const Input& input, Effects& effects) {
  backend_->step(input, from_backend_);
  sort_out(from_backend_, effects);
  from_backend_.clear();
}

/// Effect: the backend has heard everything the engine has to say, unless it
/// draws: then the rest follows its Drawn.
void ObjectEngine::drain(Effects& effects) {
  while (!queue_.empty() && !drawing_) {
    Queued next = std::move(queue_.front());
    queue_.pop_front();
    if (next.port == port_pull && next.value.empty()) {
      if (call_directly(next.request, effects)) continue;
      // Callers are at all nodes: the owner is not to run after each of them.
      next.value = encode_call(PullCall{.moves_owner = false});
    }
    pass(Submit{next.request, next.port, next.value}, effects);
  }
}

/// Whether this node's replica answers the read although it does not lead. After a failed attempt
/// the read is forwarded instead.
bool ObjectEngine::reads_locally(const ActiveCall& call) const {
  return call.only_reads && !call.asker.member && call.failures == 0 && direct_ != nullptr &&
         direct_->takes_follower_reads() && allows_large_values();
}

/// Gives the backend the whole call in place of its pull. False: the backend has to be pulled.
bool ObjectEngine::call_directly(RequestId request, Effects& effects) {
  const CallId id = call_of(request);
  const auto found = direct_ == nullptr ? calls_.end() : calls_.find(id);
  if (found == calls_.end()) return false;
  ActiveCall& call = found->second;
  const bool leads = direct_->takes_calls();
  if (!leads && !reads_locally(call)) return false;
  call.stage = Stage::Pushing;
  call.pushed = call.pushed || !call.stages_piece();
  direct_->step_call({.request = request,
                      .method = wrapped_method(id, call),
                      .only_reads = call.only_reads,
                      .skips_uncommitted = call.only_reads && allows_large_values(),
                      .life = leads ? 0 : life_,
                      .follows_progress = !call.only_reads && follows_progress()},
                     from_backend_);
  sort_out(from_backend_, effects);
  from_backend_.clear();
  return true;
}

void ObjectEngine::sort_out(Effects& from_backend, Effects& effects) {
  for (Effect& effect : from_backend) {
    Reply* reply = std::get_if<Reply>(&effect);
    if (reply != nullptr && text_of(reply->value).ends_with(frozen_result) &&
        decode_outcome(reply->value).value_or(Outcome{}).value.size() == frozen_result.size()) {
      // No read is skipped, so its result is a client's own value.
      const auto call = calls_.find(call_of(reply->request));
      if ((reply->request.value & engine_request_bit) == 0 || call == calls_.end() ||
          !call->second.only_reads)
        reply->value = SharedBytes{encode_outcome({.kind = OutcomeKind::Unknown})};
    }
    if (reply != nullptr && (reply->request.value & engine_request_bit) != 0) {
      SharedBytes* const outer = std::exchange(outcome_, &reply->value);
      on_outcome(reply->request, reply->value, effects);
      outcome_ = outer;
      continue;
    }
    if (reply != nullptr) pushes_.on_reply(*reply, supports_ids(), spec_.branch_offset);
    if (const Note* note = std::get_if<Note>(&effect)) standing_.on_note(self_, *note);
    if (const Decide* decide = std::get_if<Decide>(&effect); decide && marks() != nullptr) {
      marks()->on_decide(decide->position, decide->value);
    }
    if (const ChangeMembership* change = std::get_if<ChangeMembership>(&effect)) {
      members_ = change->membership;
      asked_.reset();
    }
    drawing_ = drawing_ || std::holds_alternative<Draw>(effect);
    effects.push_back(std::move(effect));
  }
}

void ObjectEngine::ask(CallId id, ActiveCall& call, PortId port, Bytes value) {
  ++call.stage_number;
  Queued next{request_of(id, call.stage_number), port, std::move(value)};
  // A branch is over once another's push has moved the log: so a call that has one is
  // brought to its end before the next pulls.
  if (port == port_pull) {
    queue_.push_back(std::move(next));
  } else {
    queue_.push_front(std::move(next));
  }
}

/// Effect: the backend is asked for other members, if the caretaker wants them. Unless this
/// node leads that comes to nothing, and is asked again with the next answer of the Oracle.
void ObjectEngine::propose_members() {
  const std::optional<Membership> next = caretaker_->wanted(*members_, self_);
  if (!next) return;
  queue_.push_back({request_of(no_call, 0), port_reconfigure, encode_reconfiguration(*next)});
}

void ObjectEngine::on_proposed(const Outcome& outcome, Effects& effects) {
  if (outcome.kind != OutcomeKind::Ok) return;
  effects.push_back(
      Note{&engine_notes::members_replaced, {members_->epoch.value, members_->members.size()}});
  propose_members();
}

void ObjectEngine::on_outcome(RequestId request, ByteView value, Effects& effects) {
  Reader in{value};
  const Outcome outcome = read_outcome_head(in);
  const ByteView result = in.bytes();
  PARLEY_ASSERT(in.finished() && "a backend answers with an Outcome");
  const CallId id = call_of(request);
  if (id == no_call) return on_proposed(outcome, effects);
  const auto found = calls_.find(id);
  if (found == calls_.end() || request_of(id, found->second.stage_number) != request) {
    effects.push_back(Note{&engine_notes::late, {self_.value}});
    return;
  }
  ActiveCall& call = found->second;
  switch (call.stage) {
    case Stage::Pulling:
      return after_pull(id, call, outcome, effects);
    case Stage::Invoking:
      // The backend gives a reason if the partition cannot hold the new state.
      if (spec_.partitions && outcome.kind == OutcomeKind::Stale && !result.empty() && !call.pushed)
        return end(id, CallResultKind::NotSupported, result, effects);
      if (outcome.kind != OutcomeKind::Ok) return attempt_failed(id, call, outcome.kind, effects);
      call.stage = Stage::Pushing;
      call.pushed = call.pushed || !call.stages_piece();
      return ask(id, call, port_push, encode_call(PushCall{call.branch}));
    case Stage::Pushing:
      return after_push(id, call, outcome, result, effects);
    case Stage::Waiting:
    case Stage::Forwarded:
      break;
  }
  PARLEY_ASSERT(false && "a call that waits has asked nothing");
}

/// The Submit is taken up again by begin_life.
void ObjectEngine::draw_life(const Submit& submit, Effects& effects) {
  early_ = EarlyCall{submit.request, submit.port, to_bytes(submit.value)};
  drawing_ = true;
  effects.push_back(Draw{life_numbers});
}

void ObjectEngine::begin_life(const Drawn& drawn, Effects& effects) {
  life_ = drawn.value + 1;
  const EarlyCall first = *std::exchange(early_, std::nullopt);
  on_submit(Submit{first.request, first.port, first.value}, effects);
}

const Object* ObjectEngine::without_sessions(const Object& object) {
  const auto* const sessions = dynamic_cast<const SessionObject*>(&object);
  return sessions == nullptr ? &object : &sessions->inner();
}

std::optional<CallResult> ObjectEngine::refusal_of(const Call& call, Effects& effects) const {
  const auto refusal = [](CallResultKind kind, std::string_view why = {}) {
    return CallResult{kind, to_bytes(why)};
  };
  if (std::optional<CallResult> refused = call.id ? refusal_of_id(call) : std::nullopt) {
    return refused;
  }
  if (!takes_calls()) {
    return refusal(CallResultKind::NotSupported,
                   "a replica of a Byzantine backend takes no calls; call one of the object's "
                   "`clients`");
  }
  if (call.method.size() > call_method_size_max) {
    const std::size_t limit = allows_large_values() ? large_method_size_max : call_method_size_max;
    if (call.method.size() > limit) {
      effects.push_back(Note{&engine_notes::too_large, {call.method.size()}});
      return refusal(CallResultKind::NotSupported,
                     "a method of " + std::to_string(call.method.size()) +
                         " bytes exceeds the limit of " + std::to_string(limit) +
                         " bytes for one replicated method");
    }
    // Every replica holds a method several times before the object can refuse it. After version
    // 5, the Redis port considers the stored data instead, because it knows the node's memory.
    const auto used = cluster_version() == cluster_version_waits ? memory_used().value_or(0) : 0;
    const auto unused = memory_quota() - std::min(memory_quota(), used);
    const auto budget =
        std::max({unused, transit_bytes(memory_quota()), large_method_size_max / 8});
    if (!call.id && call.method.size() > budget && cluster_version() >= cluster_version_waits) {
      effects.push_back(Note{&engine_notes::too_large, {call.method.size()}});
      return refusal(CallResultKind::NotSupported,
                     "OOM a request of " + std::to_string(call.method.size()) +
                         " bytes exceeds the memory quota. Nothing was applied");
    }
  }
  if (calls_.size() >= calls_max) {
    effects.push_back(Note{&engine_notes::busy, {calls_.size()}});
    return refusal(call.id ? CallResultKind::AttemptNotApplied : CallResultKind::NotApplied,
                   "too many calls are pending");
  }
  if (spec_.partitions &&
      !method_partition(spec_.object, spec_.memoises ? plain_method(call.method) : call.method,
                        replays_old_trace_)) {
    const char* const why = "it keeps one register for each key, so a command must name one key";
    // Traces of release 0.2.0 have no reason here.
    return refusal(CallResultKind::NotSupported,
                   offered_version_ > cluster_version_baseline ? why : "");
  }
  return std::nullopt;
}

void ObjectEngine::on_call(const Submit& submit, Effects& effects) {
  if (life_ == 0) return draw_life(submit, effects);
  const auto refuse = [&](const CallResult& result) {
    effects.push_back(Reply{submit.request, SharedBytes{encode_result(result)}});
  };
  std::optional<Call> call = decode_call(submit.value);
  if (!call) {
    effects.push_back(Note{&engine_notes::malformed, {self_.value}});
    return refuse({.kind = CallResultKind::NotSupported});
  }
  const bool wrapped = submit.port == port_engine_unwrapped;
  // Other instances call directly, so no host has adapted their methods during an upgrade.
  // Only traces of earlier releases offer a version between the two.
  const bool has_current_host = settings_ && (offered_version_ == cluster_version_baseline ||
                                              offered_version_ > cluster_version_waits);
  if (!wrapped && has_current_host && cluster_version() < cluster_version_supported) {
    const auto* const object = dynamic_cast<const VersionedObject*>(bare_object_);
    if (auto adapted =
            object ? object->adapted_to(call->method, cluster_version()) : std::nullopt) {
      call->method = *std::move(adapted);
      // Other hosts learn that the version has risen only by announcing theirs again.
      if (!members_->members.contains(self_)) announced_epoch_.reset();
    }
  }
  if (const std::optional<CallResult> refusal = refusal_of(*call, effects)) return refuse(*refusal);
  // Pieces belong to a session, so a large method is logged and memoised in every mode.
  const bool uploads = call->method.size() > call_method_size_max;
  const bool once = spec_.memoises && call->mode == CallMode::ExactlyOnce && !call->id;
  const bool named = submit.port == port_engine_named;
  const bool only_reads = (once || direct_ != nullptr) && !uploads && !named && !call->id &&
                          (wrapped ? &spec_.object : bare_object_)->reads_only(call->method);
  // Reads are idempotent, so they need no memory of them.
  const bool memoised = uploads || named || (once && !only_reads);
  add({.asker = {.request = submit.request, .wants_name = named},
       .mode = call->mode,
       .attempts_left = call->mode == CallMode::Retry        ? call->attempts
                        : call->mode == CallMode::AtMostOnce ? 1
                                                             : UINT32_MAX,
       .ticks_left = ticks_of(call->timeout),
       .method = std::move(call->method),
       .memoised = memoised,
       .wrapped = wrapped,
       .id = call->id ? std::make_shared<const ClientCallId>(*std::move(call->id)) : nullptr,
       .only_reads = only_reads},
      effects);
}

bool ObjectEngine::understands(const ActiveCall& call, ByteView result) const {
  if (call.opens && !call.method.empty()) {
    const std::optional<AnnouncedSession> announced = decode_announced_session(result);
    return announced && (!is_byzantine() || announced->version <= spec_.version_supported);
  }
  if (call.opens) return decode_session(result).has_value();
  if (supports_ids() && diversion_of(result) >= Diversion::Wait) return true;
  if (call.id) return decode_identified_result(result).has_value();
  return !call.memoised || decode_memo_result(result).has_value();
}

void ObjectEngine::end(CallId id, CallResultKind kind, ByteView value, Effects& effects) {
  const auto ended = calls_.extract(id);
  const ActiveCall& call = ended.mapped();
  if (call.serves_uploads) return;
  if (call.opens) {
    opening_ = false;
    return;
  }
  if (call.asker.member) {
    effects.push_back(Note{&engine_notes::served, {call.asker.member->value}});
    return answer_forward(call.asker, kind, value, call.owner, effects);
  }
  const auto write_kind = [&](Writer& out) {
    out.u8(static_cast<std::uint8_t>(kind));
    if (!call.asker.wants_name || kind != CallResultKind::Ok) return;
    out.varint(call.session);
    out.varint(id);
  };
  effects.push_back(Reply{call.asker.request, written_before(value, write_kind, outcome_)});
  if (call.is_upload() && call.session != 0 && kind != CallResultKind::Ok) {
    cancel_upload({call.session, id}, effects);
  }
}

std::unique_ptr<Machine> ObjectEngine::clone() const {
  auto copy = std::make_unique<ObjectEngine>(spec_, backend_->clone());
  copy->caretaker_ = caretaker_;
  copy->pushes_ = pushes_;
  copy->clock_ = clock_;
  copy->self_ = self_;
  copy->members_ = members_;
  copy->asked_ = asked_;
  copy->session_ = session_;
  copy->upload_session_ = upload_session_;
  copy->held_results_ = held_results_;
  copy->absent_ = absent_;
  copy->opening_ = opening_;
  copy->settings_ = settings_;
  copy->offered_version_ = offered_version_;
  copy->version_checks_ = version_checks_;
  copy->opening_epoch_ = opening_epoch_;
  copy->announced_epoch_ = announced_epoch_;
  copy->reports_ = reports_;
  copy->ticking_ = ticking_;
  copy->disk_ticks_ = disk_ticks_;
  copy->next_call_ = next_call_;
  copy->calls_ = calls_;
  copy->queue_ = queue_;
  copy->life_ = life_;
  copy->forwards_ = forwards_;
  copy->taken_ = taken_;
  copy->early_ = early_;
  copy->drawing_ = drawing_;
  copy->standing_ = standing_;
  return copy;
}

SharedBytes ObjectEngine::rename(StatementType type, const SharedBytes& record,
                                 const Renaming& renaming) const {
  if (is_about_forward(type) || type == type_host_report) return record;
  return backend_->rename(type, record, renaming);
}

void ObjectEngine::encode_call_state(StateWriter& out, const ActiveCall& call) {
  write_optional_principal(out, call.asker.member);
  for (const std::uint64_t number : {call.asker.forward.life, call.asker.forward.number,
                                     call.asker.forward.call, call.asker.request.value}) {
    out.varint(number);
  }
  out.u8(static_cast<std::uint8_t>(static_cast<int>(call.mode) | (call.asker.wants_name ? 8 : 0)));
  out.u8(static_cast<std::uint8_t>(static_cast<int>(call.stage) | (call.was_deferred ? 128 : 0)));
  const bool large = call.serves_uploads || call.uploaded > 0 || !call.fetched.empty();
  out.u8(static_cast<std::uint8_t>((call.memoised ? 1 : 0) | (call.opens ? 2 : 0) |
                                   (call.wrapped ? 4 : 0) | (call.pushed ? 8 : 0) |
                                   (call.pushed_before ? 16 : 0) | (call.redirected ? 32 : 0) |
                                   (call.id ? 64 : 0) | (large ? 128 : 0)));
  if (large) {
    out.flag(call.serves_uploads);
    out.varint(call.uploaded);
    out.bytes(call.fetched);
  }
  if (call.id) out.bytes(identified_method(*call.id, call.method));
  for (const std::uint32_t number :
       {call.attempts_left, call.ticks_left, call.wait_ticks, call.failures, call.stage_number}) {
    out.varint(number);
  }
  out.varint(call.forward);
  write_optional_principal(out, call.owner);
  out.varint(call.session);
  out.varint(call.branch);
  out.bytes(call.method);
}

void ObjectEngine::encode(StateWriter& out) const {
  PARLEY_ASSERT(queue_.empty() && "a step ends with nothing left to say");
  out.principals(members_->members);
  out.principals(spec_.hosts);
  write_optional_principal(out, asked_);
  out.varint(session_);
  const bool offers = offered_version_ > cluster_version_baseline || version_checks_ > 0;
  const bool large = upload_session_ != 0 || !held_results_.empty() || !absent_.empty();
  out.u8(static_cast<std::uint8_t>((opening_ ? 1 : 0) | (ticking_ ? 2 : 0) | (settings_ ? 4 : 0) |
                                   (offers ? 8 : 0) | (large ? 16 : 0) |
                                   (clock_.stamp() > 0 ? 32 : 0)));
  if (clock_.stamp() > 0) out.varint(clock_.stamp());
  if (large) {
    out.principals(absent_);
    out.varint(upload_session_);
    out.varint(held_results_.size());
    for (const auto& [key, held] : held_results_) {
      out.principal(key.first);
      out.bytes(written([&id = key.second](Writer& inside) { id.write(inside); }));
      out.bytes(held.value);
      out.varint(held.ticks_left);
    }
  }
  if (offers) {
    out.varint(offered_version_);
    out.varint(version_checks_);
  }
  if (settings_) {
    out.bytes(written([&](Writer& inside) { write_change(inside, *settings_); }));
    out.varint(opening_epoch_.value);
    out.varint(announced_epoch_ ? announced_epoch_->value + 1 : 0);
  }
  out.varint(next_call_);
  out.varint(disk_ticks_);
  out.varint(life_);
  out.varint(forwards_);
  out.varint(taken_.size());
  for (const auto& [member, lives] : taken_) {
    out.principal(member);
    for (const Taken& taken : lives) {
      out.varint(taken.life);
      out.varint(taken.highest);
      out.varint(taken.before);
    }
  }
  out.varint(calls_.size());
  for (const auto& [id, call] : calls_) {
    out.varint(id);
    encode_call_state(out, call);
  }
  if (caretaker_) caretaker_->encode(out);
  backend_->encode(out);
}

}  // namespace parley
