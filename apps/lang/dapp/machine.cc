// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/dapp/machine.h"

#include <algorithm>
#include <utility>

#include "apps/lang/dapp/notes.h"
#include "core/base/digest.h"
#include "core/base/overloaded.h"
#include "core/objects/diversion.h"

namespace parley::dapp {
namespace {

constexpr std::uint32_t call_number_max = (std::uint32_t{1} << 30) - 1;
constexpr std::uint32_t wait_doublings_max = 6;
constexpr Duration first_wait = 1ms;
constexpr Duration forward_timeout = 500ms;
constexpr Duration forwarded_push_timeout = 2s;

// The low bits of a pull's ticket name its object, so that a late answer's branch can be freed.
constexpr unsigned ticket_object_bits = 13;
constexpr std::uint64_t ticket_serials = (std::uint64_t{1} << 33) - 1;

CallResult result_with_reason(CallResultKind kind, std::string_view reason) {
  return {kind, to_bytes(reason)};
}

Reply reply_with(RequestId request, const CallResult& result) {
  return {request, SharedBytes{encode_result(result)}};
}

/// All DApps of a node together stay below the kernel's limit.
std::uint32_t burst_of(const Deployment& deployment) {
  return std::max(limits::local_steps_max / 2 / static_cast<std::uint32_t>(deployment.dapps.size()),
                  std::uint32_t{1});
}

}  // namespace

DAppMachine::DAppMachine(const Code& code, const Deployment& deployment, const DAppEntry& entry,
                         PrincipalId self)
    : code_(&code),
      self_(self),
      takes_calls_(entry.hosts.contains(self)),
      calls_max_(entry.calls_max),
      parts_(self, entry.wires, burst_of(deployment)) {
  for (const Wire& wire : entry.wires) {
    const ObjectEntry& object = *deployment.object(wire.to);
    if (object.object_id() != wire.to) {
      parts_.set_origin(wire.to, object.object_id());
      parts_.set_serving(object.object_id(), wire.to);
    }
    if (wire.port != port_pull) continue;
    std::vector<PrincipalId>& hosts = searches_[wired_object(wire.from)].hosts;
    hosts = object.membership.order;
    object.standby.for_each([&](PrincipalId node) { hosts.push_back(node); });
    std::erase(hosts, self);
  }
}

void DAppMachine::step(const Input& input, Effects& effects) {
  if (!std::holds_alternative<Answered>(input)) parts_.begin_burst();
  std::visit(
      overloaded{
          [&](const Start&) { effects.push_back(Draw{std::uint64_t{1} << 62}); },
          [&](const Drawn& drawn) { parts_.start(drawn.value); },
          [&](const Submit& submit) { on_submit(submit, effects); },
          [&](const Answered& given) { on_answer(parts_.on_answered(given, effects), effects); },
          [&](const Deliver& given) { on_answer(parts_.on_deliver(given, effects), effects); },
          [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
          [](const MembershipChanged&) {},
      },
      input);
}

void DAppMachine::on_part_route(const Submit& submit, Effects& effects) {
  effects.push_back(Reply{submit.request, {}});
  const std::optional<PartRoute> route = PartRoute::decode(submit.value);
  if (!route) return effects.push_back(Note{&notes::malformed, {self_.value}});
  parts_.set_serving(route->object, route->serving);
  for (auto& [object, search] : searches_) {
    if (parts_.origin_of(object) == route->object)
      search = {(route->hosts - PrincipalSet{self_}).members()};
  }
}

void DAppMachine::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_part_route) return on_part_route(submit, effects);
  const auto refuse = [&](CallResultKind kind, std::string_view reason) {
    effects.push_back(reply_with(submit.request, result_with_reason(kind, reason)));
  };
  std::optional<Call> call = submit.port == port_call ? decode_call(submit.value) : std::nullopt;
  std::optional<ado::DecodedCall> decoded =
      call ? code_->codec().decode_call(call->method) : std::nullopt;
  if (!call || !decoded) {
    effects.push_back(Note{&notes::malformed, {self_.value}});
    return refuse(CallResultKind::NotSupported, "the request is not a call of a procedure");
  }
  if (!takes_calls_) {
    return refuse(CallResultKind::NotSupported, "this node does not host all parts of the DApp");
  }
  if (call->id && !code_->why_no_id(decoded->index).empty()) {
    return refuse(CallResultKind::IdUnsupported, code_->why_no_id(decoded->index));
  }
  const auto busy = callers_.find(std::string{text_of(decoded->values.front().bytes())});
  if (busy != callers_.end()) {
    RunningCall& running = calls_.at(busy->second);
    if (call->id && call->id == running.call.id && call->method == running.call.method) {
      return take_over(running, submit.request, call->timeout, effects);
    }
  }
  if (busy != callers_.end() || calls_.size() >= calls_max_) {
    effects.push_back(Note{&notes::rejected, {decoded->index}});
    return refuse(CallResultKind::NotApplied,
                  busy != callers_.end() ? "the caller's previous procedure is still running"
                                         : "too many procedures are running; see calls_max");
  }
  start_call(submit.request, *std::move(call), *std::move(decoded), effects);
}

/// A client has repeated the call, so the new request gets the result.
void DAppMachine::take_over(RunningCall& call, RequestId request, Duration timeout,
                            Effects& effects) {
  effects.push_back(
      reply_with(std::exchange(call.request, request),
                 result_with_reason(CallResultKind::Unknown, "the call was sent again")));
  effects.push_back(SetTimer{deadline_timer(call), timeout, timeout});
}

void DAppMachine::start_call(RequestId request, Call call, ado::DecodedCall decoded,
                             Effects& effects) {
  do {
    last_call_ = last_call_ % call_number_max + 1;
  } while (calls_.contains(last_call_));
  std::string caller{text_of(decoded.values.front().bytes())};
  // With an id, all nodes must use the same CALLER, so only the client can replace it.
  if (!call.id) decoded.values.front() = mommie::Value::text(current_name(caller));
  callers_.emplace(caller, last_call_);
  RunningCall& running = calls_
                             .emplace(last_call_, RunningCall{.number = last_call_,
                                                              .request = request,
                                                              .call = std::move(call),
                                                              .caller = std::move(caller),
                                                              .run = {*code_, decoded.index}})
                             .first->second;
  effects.push_back(SetTimer{deadline_timer(running), running.call.timeout, running.call.timeout});
  proceed(running, running.run.start(decoded.values), effects);
}

std::string DAppMachine::current_name(const std::string& caller) const {
  const auto found = renamed_.find(caller);
  const std::uint64_t number = found == renamed_.end() ? generation_ : found->second;
  return number == 0 ? caller : caller + '~' + std::to_string(number);
}

/// A crashed client of the model never calls again. Under its old name, a caller could use a lock
/// that the stopped procedure took, while a write of that procedure is still on its way.
void DAppMachine::rename_caller(const std::string& caller) {
  renamed_[caller] = ++renames_;
  if (renamed_.size() <= renamed_max) return;
  renamed_.clear();
  generation_ = renames_;
}

void DAppMachine::on_timer(TimerId timer, Effects& effects) {
  if (timer == PartAccess::timer_flush || timer == PartAccess::timer_sweep) {
    return parts_.on_timer(timer, effects);
  }
  const auto found = calls_.find(timer.value / 2);
  if (found == calls_.end()) return;
  RunningCall& call = found->second;
  if (timer == deadline_timer(call)) {
    effects.push_back(Note{&notes::timed_out, {call.run.index()}});
    return stop(call, "it ran out of time at " + call.step().text, effects);
  }
  if (call.stage == Stage::Waiting) return perform(call, effects);
  stop_awaiting(call, effects);
  on_silence(call, effects);
}

void DAppMachine::on_answer(const std::optional<PartAnswer>& answer, Effects& effects) {
  if (!answer) return;
  const auto found = awaited_.find(answer->ticket);
  if (found == awaited_.end()) {
    const InstanceId pulled{
        static_cast<std::uint16_t>(answer->ticket & ((1U << ticket_object_bits) - 1))};
    if (searches_.contains(pulled)) on_late_pull(*answer, pulled, effects);
    return;
  }
  RunningCall& call = calls_.at(found->second);
  if (call.asked != answer->node) return;
  stop_awaiting(call, effects);
  if (call.stage == Stage::Calling) return on_call_result(call, answer->value, effects);
  const std::optional<Outcome> outcome = decode_outcome(answer->value);
  PARLEY_ASSERT(outcome.has_value() && "a backend answers with an Outcome");
  on_outcome(call, *outcome, effects);
}

void DAppMachine::proceed(RunningCall& call, Yield yield, Effects& effects) {
  const SourcePlace place = yield.where.begin;
  switch (yield.kind) {
    case Yield::Kind::Return:
      return end(call, {CallResultKind::Ok, std::move(yield.bytes)}, effects);
    case Yield::Kind::Refuse:
      return end(call, {.kind = CallResultKind::Refused}, effects);
    case Yield::Kind::Undefined:
      return fail(call, {&notes::undefined, {call.run.index(), place.line, place.column}}, effects);
    case Yield::Kind::StepLimit:
      return fail(call, {&notes::step_limit, {call.run.index(), place.line, place.column}},
                  effects);
    case Yield::Kind::Step:
      break;
  }
  call.at = std::move(yield);
  effects.push_back(
      Note{&notes::step,
           {call.run.index(), call.at.step, call.at.object.value, ++call.steps, call.sequence()},
           call.run.caller().bytes()});
  // A loop polls if it has got the same result again, and sends the same method again.
  const std::uint64_t result = std::exchange(call.last_result, 0);
  const std::uint64_t round = fingerprint(call.at.bytes) ^ result;
  const auto [latest, is_first] = call.sent.try_emplace({call.at.step, call.at.object}, round);
  const bool repeats = !is_first && std::exchange(latest->second, round) == round && result != 0;
  call.looped = call.looped || call.at.looped;
  // A wait between a pull and its push would only make the push fail.
  const bool may_wait = call.branches.empty() || call.at.looped;
  if (call.looped && may_wait && (call.failed || repeats)) return wait(call, effects);
  perform(call, effects);
}

void DAppMachine::wait(RunningCall& call, Effects& effects) {
  const Duration least = first_wait * (1 << std::min(call.waits++, wait_doublings_max));
  call.stage = Stage::Waiting;
  call.failed = false;
  call.looped = false;
  effects.push_back(Note{&notes::waited, {call.run.index()}});
  effects.push_back(SetTimer{step_timer(call), least / 2, least * 3 / 2});
}

void DAppMachine::perform(RunningCall& call, Effects& effects) {
  const ado::StepKind kind = call.step().kind;
  if (kind == ado::StepKind::Pull) {
    close_branch(call, call.at.object, effects);
    call.redirects = 0;
    return pull(call, self_, effects);
  }
  if (kind == ado::StepKind::Invoke) return invoke(call, Stage::Invoking, call.at.bytes, effects);
  if (kind == ado::StepKind::Push) return push(call, effects);
  Call step{.mode = kind == ado::StepKind::ExactlyOnce   ? CallMode::ExactlyOnce
                    : kind == ado::StepKind::AtLeastOnce ? CallMode::AtLeastOnce
                                                         : CallMode::AtMostOnce,
            .timeout = call.call.timeout,
            .method = call.at.bytes,
            .id = call.call.id};
  if (step.id) {
    step.id->step = call.steps;
    // Another version of the code may number its steps differently, and must not continue the call.
    step.id->request ^= code_->code_digest();
  }
  // The first step gives up before the procedure does, so that its NotApplied still counts.
  if (call.steps == 1) step.timeout = std::max(step.timeout * 7 / 8, call_timeout_min);
  ask(call, Stage::Calling, self_, {.port = port_call, .value = encode_call(step)}, effects);
}

void DAppMachine::on_call_result(RunningCall& call, ByteView value, Effects& effects) {
  const std::optional<CallResult> result = decode_result(value);
  PARLEY_ASSERT(result.has_value() && "the object engine answers with a CallResult");
  if (result->kind == CallResultKind::Ok) return resume_with(call, result->value, effects);
  const bool is_unknown =
      result->kind == CallResultKind::Unknown || call.step_in_doubt == call.steps;
  // The step is repeated until the node has named the part's successor.
  if (diversion_of(result->value) == Diversion::Moved) {
    if (is_unknown) call.step_in_doubt = call.steps;
    return wait(call, effects);
  }
  if (call.step().kind == ado::StepKind::AtMostOnce) {
    return resume(call, is_unknown ? ado::AnswerStatus::Unknown : ado::AnswerStatus::NotApplied,
                  effects);
  }
  // The procedure has done nothing else, so this is the result of the whole call.
  if (call.steps == 1 && !is_unknown) return end(call, *result, effects);
  if (result->kind == CallResultKind::NotApplied ||
      result->kind == CallResultKind::AttemptNotApplied) {
    return wait(call, effects);
  }
  if (is_unknown) {
    effects.push_back(Note{&notes::timed_out, {call.run.index()}});
    return stop(call, "the outcome of " + call.step().text + " is unknown", effects);
  }
  stop(call,
       call.step().text + (result->kind == CallResultKind::NotSupported
                               ? " was rejected: " + std::string{text_of(result->value)}
                               : " was rejected because of the call's id"),
       effects);
}

/// Goes on after a step that has no result.
void DAppMachine::resume(RunningCall& call, ado::AnswerStatus status, Effects& effects) {
  call.failed = call.failed || status != ado::AnswerStatus::Ok;
  proceed(call, call.run.resume(call.at.step, status, std::nullopt), effects);
}

void DAppMachine::resume_with(RunningCall& call, ByteView result, Effects& effects) {
  const ado::Step& step = call.step();
  const std::optional<ado::DecodedResult> decoded =
      code_->codec_of_part(step.part).decode_result(result);
  if (!decoded || decoded->index != step.method) {
    effects.push_back(Note{&notes::malformed, {self_.value}});
    return stop(call, "the object did not understand " + step.text, effects);
  }
  if (decoded->is_undefined) {
    const SourcePlace place = step.span.begin;
    return fail(call, {&notes::undefined, {call.run.index(), place.line, place.column, 1}},
                effects);
  }
  if (decoded->value) call.last_result = fingerprint(result);
  proceed(call, call.run.resume(call.at.step, ado::AnswerStatus::Ok, decoded->value), effects);
}

void DAppMachine::fail(RunningCall& call, const Note& error, Effects& effects) {
  effects.push_back(error);
  stop(call, code_->describe_error(error), effects);
}

void DAppMachine::stop(RunningCall& call, const std::string& reason, Effects& effects) {
  if (!call.call.id) rename_caller(call.caller);
  end(call, result_with_reason(CallResultKind::Unknown, "the procedure was stopped: " + reason),
      effects);
}

void DAppMachine::end(RunningCall& call, const CallResult& result, Effects& effects) {
  // A push that is in progress ends its branch.
  if (call.stage == Stage::Pushing && call.ticket != 0) call.branches.erase(call.at.object);
  while (!call.branches.empty()) close_branch(call, call.branches.begin()->first, effects);
  awaited_.erase(call.ticket);
  effects.push_back(CancelTimer{deadline_timer(call)});
  effects.push_back(CancelTimer{step_timer(call)});
  effects.push_back(
      Note{&notes::ended,
           {call.run.index(), static_cast<std::uint64_t>(result.kind), call.sequence()},
           call.run.caller().bytes()});
  effects.push_back(reply_with(call.request, result));
  callers_.erase(call.caller);
  calls_.erase(CallNumber{call.number});
}

void DAppMachine::ask(RunningCall& call, Stage stage, PrincipalId node, PartRequest request,
                      Effects& effects) {
  request.object = call.at.object;
  request.ticket = (requests_++ % ticket_serials + 1) << ticket_object_bits |
                   (stage == Stage::Pulling ? request.object.value : 0U);
  call.stage = stage;
  call.ticket = request.ticket;
  call.asked = node;
  awaited_[request.ticket] = call.number;
  parts_.ask(node, request, effects);
  if (node == self_) return;
  const Duration timeout = stage == Stage::Pushing ? forwarded_push_timeout : forward_timeout;
  effects.push_back(SetTimer{step_timer(call), timeout, timeout});
}

void DAppMachine::stop_awaiting(RunningCall& call, Effects& effects) {
  awaited_.erase(std::exchange(call.ticket, 0));
  if (call.asked != self_) effects.push_back(CancelTimer{step_timer(call)});
}

void DAppMachine::encode(StateWriter& out) const {
  const auto numbers = [&](std::initializer_list<std::uint64_t> list) {
    for (const std::uint64_t number : list) out.varint(number);
  };
  parts_.encode(out);
  numbers({last_call_, requests_, renames_, generation_, renamed_.size(), calls_.size()});
  for (const auto& [caller, number] : renamed_) {
    out.text(caller);
    out.varint(number);
  }
  for (const auto& [object, search] : searches_) {
    out.varint(search.next);
    out.principals(search.silent ? PrincipalSet{*search.silent} : PrincipalSet{});
  }
  for (const auto& [number, call] : calls_) {
    numbers({number, call.request.value, call.at.step, call.at.object.value, call.steps,
             static_cast<std::uint64_t>(call.stage), call.ticket, call.redirects, call.failed,
             call.looped, call.waits, call.last_result, call.branches.size(), call.sent.size()});
    out.principal(call.asked);
    out.bytes(encode_call(call.call));
    out.bytes(call.at.bytes);
    call.run.encode(out);
    for (const auto& [object, branch] : call.branches) {
      numbers({object.value, branch.id, branch.requests, branch.writes});
      out.principal(branch.node);
      out.bytes(branch.last_result);
    }
    for (const auto& [key, method] : call.sent) numbers({key.first, key.second.value, method});
  }
}

}  // namespace parley::dapp
