// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/explorer/principal_state.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/kernel/local_request.h"
#include "core/kernel/upcall.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

/// A client has one call outstanding at most, so one number serves all.
constexpr RequestId client_request{1};

auto place_of(InstanceId instance, TimerId timer) {
  return std::tuple{instance, timer};
}

auto first_not_before(std::vector<RunningTimer>& timers, InstanceId instance, TimerId timer) {
  return std::lower_bound(timers.begin(), timers.end(), place_of(instance, timer),
                          [](const RunningTimer& running, const auto& wanted) {
                            return place_of(running.instance, running.timer) < wanted;
                          });
}

}  // namespace

std::uint64_t Choices::choose(std::uint64_t bound) {
  PARLEY_ASSERT(bound > 0);
  if (bound > values_max) cut_short_ = true;
  if (used_ == choices_.size()) choices_.push_back({0, std::min(bound, values_max)});
  return choices_[used_++].value;
}

bool Choices::advance() {
  // What an event draws depends only on what it drew before: an odometer.
  while (!choices_.empty() && choices_.back().value + 1 == choices_.back().bound) {
    choices_.pop_back();
  }
  used_ = 0;
  if (choices_.empty()) return false;
  if (combinations_ == combinations_max) {
    cut_short_ = true;
    return false;
  }
  ++combinations_;
  ++choices_.back().value;
  return true;
}

PrincipalState::PrincipalState(const System& system, const Options& options, PrincipalId self,
                               std::optional<ObjectClient> client)
    : system_(&system), options_(&options), self_(self), client_(std::move(client)) {
  for (const InstanceRoute& route : system.instances) {
    if (!route.hosts.contains(self)) continue;
    hosted_.push_back(Hosted{.route = &route, .membership = route.membership});
  }
}

PrincipalState::PrincipalState(const PrincipalState& other)
    : system_(other.system_),
      options_(other.options_),
      self_(other.self_),
      timers_(other.timers_),
      client_(other.client_),
      unsynced_(other.unsynced_),
      inputs_given_(other.inputs_given_),
      branch_predates_crash_(other.branch_predates_crash_) {
  hosted_.reserve(other.hosted_.size());
  for (const Hosted& from : other.hosted_) {
    hosted_.push_back(Hosted{.route = from.route,
                             .machine = from.machine == nullptr ? nullptr : from.machine->clone(),
                             .membership = from.membership,
                             .decides_next = from.decides_next,
                             .log = from.log,
                             .reports_due = from.reports_due});
    if (from.component != nullptr) copy_component(*from.component, hosted_.back());
  }
}

/// Effect: the copy of a role's machine asks an application of its own.
void PrincipalState::copy_component(const Component& from, Hosted& copy) const {
  copy.component = copy.route->create_component(self_);
  const bool restored = copy.component->restore(from.snapshot());
  PARLEY_ASSERT(restored && "the component does not know its own snapshot");
  dynamic_cast<RoleMachine&>(*copy.machine).attach(copy.component.get());
}

bool PrincipalState::wants_to_call() const {
  return next_input() != nullptr || (client_ && !client_->waiting() && !client_->done());
}

const ObjectClient::Call* PrincipalState::next_input() const {
  const auto all = options_->inputs.find(self_);
  if (all == options_->inputs.end() || inputs_given_ == all->second.size()) return nullptr;
  return &all->second[inputs_given_];
}

const Machine* PrincipalState::machine(InstanceId instance) const {
  for (const Hosted& candidate : hosted_) {
    if (candidate.route->id == instance) return candidate.machine.get();
  }
  return nullptr;
}

void PrincipalState::start(Choices& choices, Performed& done) {
  Run run{choices, done};
  for (Hosted& starting : hosted_) {
    const InstanceRoute& route = *starting.route;
    starting.machine = nullptr;  // It knows the component.
    starting.component = route.create_component ? route.create_component(self_) : nullptr;
    starting.machine = route.create(self_, starting.component.get());
    starting.membership = starting.route->membership;
    starting.decides_next.clear();
    starting.reports_due = 0;
  }
  for (Hosted& starting : hosted_) {
    const Recovered recovered = starting.log.recover();
    step(starting, Start{self_, starting.membership, recovered, true}, run);
  }
  drain_locals(run);
}

void PrincipalState::deliver(const Message& message, Choices& choices, Performed& done) {
  Run run{choices, done};
  Hosted* target = hosted(message.instance);
  PARLEY_ASSERT(target != nullptr && message.to == self_);
  if (!target->route->hosts.contains(message.from)) return;
  step(*target, message.evidence.deliver(message.from, message.type, message.record), run);
  drain_locals(run);
}

void PrincipalState::fire(InstanceId instance, TimerId timer, Choices& choices, Performed& done) {
  Run run{choices, done};
  Hosted* target = hosted(instance);
  PARLEY_ASSERT(target != nullptr);
  cancel_timer(instance, timer);
  if (timer == timer_durable) report_write(*target);
  step(*target, TimerFired{timer}, run);
  drain_locals(run);
}

void PrincipalState::call(Choices& choices, Performed& done) {
  Run run{choices, done};
  Hosted* target = hosted(options_->object);
  PARLEY_ASSERT(target != nullptr && wants_to_call());
  const ObjectClient::Call* input = next_input();
  if (input != nullptr) ++inputs_given_;
  const ObjectClient::Call next = input != nullptr ? *input : *client_->next();
  done.called = next;
  step(*target, Submit{client_request, next.port, next.value}, run);
  drain_locals(run);
}

void PrincipalState::crash(Choices& choices, Performed& done) {
  timers_.clear();
  if (!unsynced_.empty()) sync(choices.choose(unsynced_.size() + 1));
  done.writes_lost = std::exchange(unsynced_, {}).size();
  if (client_ && client_->waiting()) {
    client_->on_lost();
    judge_client(done);
  }
  branch_predates_crash_ = client_ && !client_->pulling() && !client_->done();
  start(choices, done);
}

PrincipalState::Hosted* PrincipalState::hosted(InstanceId id) {
  for (Hosted& candidate : hosted_) {
    if (candidate.route->id == id) return &candidate;
  }
  return nullptr;
}

void PrincipalState::drain_locals(Run& run) {
  for (std::uint32_t steps = 0; !run.locals.empty(); ++steps) {
    PARLEY_ASSERT(steps < limits::local_steps_max);
    const PendingLocal next = std::move(run.locals.front());
    run.locals.pop_front();
    Hosted* target = hosted(next.to);
    if (target == nullptr) continue;
    if (next.port) {
      step(*target, Submit{next.request, *next.port, next.value}, run);
    } else {
      step(*target, Answered{next.request, next.value}, run);
    }
  }
}

void PrincipalState::step(Hosted& target, const Input& input, Run& run) {
  Effects effects;
  target.machine->step(input, effects);
  // The effects of a step with a choice are withheld until it is made.
  std::size_t first = 0;
  for (std::uint32_t draws = 0;; ++draws) {
    PARLEY_ASSERT(draws < limits::draws_max);
    const auto draw =
        std::find_if(effects.begin() + static_cast<std::ptrdiff_t>(first), effects.end(),
                     [](const Effect& effect) { return std::holds_alternative<Draw>(effect); });
    if (draw == effects.end()) break;
    const std::uint64_t bound = std::get<Draw>(*draw).bound;
    effects.erase(draw);
    first = effects.size();
    target.machine->step(Drawn{run.choices.choose(bound)}, effects);
  }
  write(target, effects);
  for (Effect& effect : effects) perform(target, effect, run);
}

/// A step with a blocking write ends when all writes are durable. Others stay unsynced.
void PrincipalState::write(Hosted& from, const Effects& effects) {
  UnsyncedStep written{from.route->id};
  bool blocks = false;
  for (const Effect& effect : effects) {
    const Persist* persist = std::get_if<Persist>(&effect);
    if (persist == nullptr) continue;
    blocks = blocks || persist->mode == WriteMode::Blocking;
    if (persist->mode == WriteMode::Reported) ++written.reports;
    if (options_->keeps_logs) written.changes.push_back(*persist);
  }
  from.reports_due += written.reports;
  if (written.reports > 0) set_timer(from.route->id, {timer_durable, {}, {}});
  if (!written.changes.empty()) unsynced_.push_back(std::move(written));
  if (blocks) sync(unsynced_.size());
}

void PrincipalState::sync(std::size_t steps) {
  const auto end = unsynced_.begin() + static_cast<std::ptrdiff_t>(steps);
  for (auto step = unsynced_.begin(); step != end; ++step) {
    for (const Persist& change : step->changes) hosted(step->instance)->log.apply(change);
  }
  unsynced_.erase(unsynced_.begin(), end);
}

/// Makes the oldest unreported write of the instance durable, with all before it.
void PrincipalState::report_write(Hosted& target) {
  if (target.reports_due == 0) return;
  const InstanceId instance = target.route->id;
  if (--target.reports_due > 0) set_timer(instance, {timer_durable, {}, {}});
  // The steps that stay unsynced may hold only the reports that are still due.
  std::size_t later = 0;
  for (std::size_t steps = unsynced_.size(); steps > 0; --steps) {
    if (unsynced_[steps - 1].instance == instance) later += unsynced_[steps - 1].reports;
    if (later > target.reports_due) return sync(steps);
  }
}

void PrincipalState::perform(Hosted& from, Effect& effect, Run& run) {
  const InstanceId instance = from.route->id;
  std::visit(
      overloaded{
          [&](const Publish& publish) {
            const AssumedEvidence evidence{publish};
            publish.verifiers.for_each([&](PrincipalId to) {
              if (to != self_)
                send(from, {self_, to, instance, publish.type, publish.record, evidence}, run);
            });
          },
          [&](const Progress&) {},  // Spreading again is duplication, not a new message.
          [&](const Send& sent) {
            PARLEY_ASSERT(sent.to != self_);
            send(from, {self_, sent.to, instance, sent.type, sent.record}, run);
          },
          [&](const Local& asked) { local(from, asked, run); },
          [](const Persist&) {},
          [&](const SetTimer& timer) { set_timer(instance, timer); },
          [&](const CancelTimer& timer) { cancel_timer(instance, timer.timer); },
          [&](const ChangeMembership& change) { change_membership(from, change, run); },
          [](const Draw&) { PARLEY_ASSERT(false && "draws were answered before"); },
          [&](const Decide& decided) { decide(from, decided, run); },
          [&](const Output& told) { output(from, told, run); },
          [&](const Reply& replied) { reply(from, replied, run); },
          [&](Note& note) {
            run.done.notes.push_back({instance, std::move(note)});
          },
      },
      effect);
}

void PrincipalState::send(const Hosted& from, Message message, Run& run) {
  // Whoever does not host the instance would only note and drop it.
  if (!from.route->hosts.contains(message.to)) return;
  run.done.sends.push_back(std::move(message));
}

void PrincipalState::local(const Hosted& from, const Local& asked, Run& run) const {
  for (const Wire& wire : from.route->wires) {
    if (wire.from != asked.port) continue;
    run.locals.push_back(
        {wire.to, local_request(from.route->id, asked.request), wire.port, asked.value});
  }
}

/// Effect: the application, if there is one, is told. What it answers comes at once.
void PrincipalState::output(const Hosted& from, const Output& told, Run& run) const {
  if (from.component == nullptr) return;
  const InstanceId instance = from.route->id;
  upcall(*from.component, *from.route->role_of(self_), {instance, told.port, told.value},
         [&](PortId port, ByteView arguments) {
           run.locals.push_back({instance, client_request, port, SharedBytes{arguments}});
         });
}

void PrincipalState::change_membership(Hosted& from, const ChangeMembership& change, Run& run) {
  if (change.membership->epoch <= from.membership->epoch && !run.done.violation) {
    run.done.violation =
        Violation{"epoch_order", from.route->name + ": expected the new membership at " +
                                     system_->name_of(self_) + " to have an epoch after " +
                                     std::to_string(from.membership->epoch.value) + ", found " +
                                     std::to_string(change.membership->epoch.value)};
  }
  from.membership = change.membership;
  run.done.changes.push_back({from.route->id, change.membership});
}

void PrincipalState::decide(Hosted& from, const Decide& decided, Run& run) {
  const auto [next, is_first] =
      from.decides_next.try_emplace(to_bytes(decided.partition.view()), decided.position);
  if (decided.position < next->second && !run.done.violation) {
    run.done.violation = Violation{
        "decide_order", from.route->name + ": expected " + system_->name_of(self_) +
                            " to decide position " + std::to_string(next->second) +
                            " or a later one next, found " + std::to_string(decided.position)};
  }
  // Whether others have decided what lies between is no matter of this principal alone.
  if (decided.position > next->second) {
    run.done.skipped.push_back({from.route->id, next->first, next->second, decided.position});
  }
  next->second = decided.position + 1;
  run.done.decides.push_back({from.route->id, decided.position, decided.value, decided.partition});
}

void PrincipalState::reply(const Hosted& from, const Reply& replied, Run& run) {
  if (const std::optional<LocalRequest> asked = local_request_of(replied.request)) {
    run.locals.push_back({asked->asker, asked->request, std::nullopt, replied.value});
    return;
  }
  const bool to_client = client_ && client_->waiting() && from.route->id == options_->object &&
                         replied.request == client_request;
  if (to_client) answer_client(replied.value, run.done);
}

void PrincipalState::answer_client(ByteView bytes, Performed& done) {
  client_->on_reply(bytes);
  if (client_->pulling() || client_->done()) branch_predates_crash_ = false;
  done.answered = decode_outcome(bytes);
  judge_client(done);
}

/// Effect: says what a client that is done was told of its method.
void PrincipalState::judge_client(Performed& done) const {
  const std::optional<Outcome> result = client_->result();
  if (!result) return;
  if (result->kind == OutcomeKind::Ok) {
    done.pushed = Performed::Pushed{client_->method(), result->value};
  } else if (!client_->perhaps_pushed()) {
    done.refused = client_->method();
  }
}

void PrincipalState::set_timer(InstanceId instance, const SetTimer& timer) {
  const bool of_no_time = timer.max == Duration{0};
  // A timer that can never fire is not kept, but it still replaces the one that was running.
  if (!options_->keeps_timers && !of_no_time) return cancel_timer(instance, timer.timer);
  const auto at = first_not_before(timers_, instance, timer.timer);
  const RunningTimer running{instance, timer.timer, timer.lease, of_no_time};
  if (at != timers_.end() && at->instance == instance && at->timer == timer.timer) {
    *at = running;
  } else {
    timers_.insert(at, running);
  }
}

void PrincipalState::cancel_timer(InstanceId instance, TimerId timer) {
  const auto at = first_not_before(timers_, instance, timer);
  if (at != timers_.end() && at->instance == instance && at->timer == timer) timers_.erase(at);
}

void PrincipalState::encode(Bytes& out, const Renaming* renaming) const {
  StateWriter writer{out, renaming};
  writer.principal(self_);
  for (const Hosted& each : hosted_) encode_hosted(each, writer, renaming);
  writer.varint(timers_.size());
  for (const RunningTimer& timer : timers_) {
    writer.varint(timer.instance.value);
    writer.varint(timer.timer.value);
    writer.u8(static_cast<std::uint8_t>(timer.lease.side));
    writer.varint(timer.lease.lease);
    writer.u8(timer.of_no_time ? 1 : 0);
  }
  writer.varint(unsynced_.size());
  for (const UnsyncedStep& step : unsynced_) step.encode(writer);
  writer.varint(inputs_given_);
  writer.u8(client_ ? 1 : 0);
  if (!client_) return;
  client_->encode(writer);
  writer.u8(client_->ended_push_may_commit() ? 1 : 0);  // Decides what its end will claim.
  writer.flag(branch_predates_crash_);
}

void PrincipalState::encode_hosted(const Hosted& each, StateWriter& out,
                                   const Renaming* renaming) const {
  Bytes machine;
  StateWriter machine_writer{machine, renaming};
  each.machine->encode(machine_writer);
  out.bytes(machine);
  // The members it started with are the same in every state.
  const bool changed = each.membership != each.route->membership;
  out.u8(changed ? 1 : 0);
  if (changed) {
    out.varint(each.membership->epoch.value);
    out.principals(each.membership->members);
    out.principals(each.membership->learners);
    for (const PrincipalId member : each.membership->order) out.principal(member);
  }
  out.varint(each.decides_next.size());
  for (const auto& [partition, next] : each.decides_next) {
    out.bytes(partition);
    out.varint(next);
  }
  out.varint(each.reports_due);
  if (options_->keeps_logs) each.log.encode(out);
}

}  // namespace parley
