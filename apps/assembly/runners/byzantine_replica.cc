// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/byzantine_replica.h"

#include <algorithm>
#include <iterator>

#include "apps/assembly/runners/role_consensus.h"
#include "apps/assembly/runners/runner_notes.h"
#include "core/base/limits.h"
#include "core/objects/engine.h"
#include "plugins/kit/backend/branches.h"

namespace parley {

bool ByzantineReplica::ExecutedIds::add(std::uint64_t id) {
  if (id < below || !above.insert(id).second) return false;
  if (above.size() > executed_ids_max) below = above.extract(above.begin()).value() + 1;
  return true;
}

Bytes ByzantineReplica::Head::encode() const {
  Bytes bytes;
  Writer out{bytes};
  out.varint(slots);
  out.varint(methods);
  out.varint(clients.size());
  for (const auto& [client, ids] : clients) {
    out.varint(client.value);
    out.varint(ids.below);
    out.varint(ids.above.size());
    for (const std::uint64_t id : ids.above) out.varint(id - ids.below);
  }
  return bytes;
}

std::optional<ByzantineReplica::Head> ByzantineReplica::Head::decode(ByteView bytes) {
  Reader in{bytes};
  Head head{in.varint(), in.varint()};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::uint64_t client = in.varint();
    if (client >= limits::principals_count_max) return std::nullopt;
    ExecutedIds& ids = head.clients[PrincipalId{static_cast<std::uint32_t>(client)}];
    ids.below = in.varint();
    for (std::uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
      ids.above.insert(ids.below + in.varint());
    }
  }
  return in.finished(std::move(head));
}

Bytes ByzantineReplica::Executor::call(std::string_view function, ByteView arguments) {
  return function == "execute" ? replica_.execute(arguments) : Bytes{};
}

Bytes ByzantineReplica::snapshot_head() const {
  Bytes bytes;
  Writer out{bytes};
  out.bytes(state_.head.encode());
  out.flag(state_.in_slot);
  state_.marks.write(out);
  out.varint(state_.view);
  out.varint(state_.leader ? std::uint64_t{state_.leader->value} + 1 : 0);
  return bytes;
}

Bytes ByzantineReplica::Executor::snapshot() const {
  Bytes bytes = replica_.snapshot_head();
  replica_.state_.object->snapshot(bytes);
  return bytes;
}

bool ByzantineReplica::Executor::restore(ByteView snapshot) {
  State& state = replica_.state_;
  Reader in{snapshot};
  std::optional<Head> head = Head::decode(in.bytes());
  const bool in_slot = in.flag();
  const TransferMarks marks = TransferMarks::read(in);
  const std::uint64_t view = in.varint();
  const std::uint64_t leader = in.varint();
  if (!head || !in.ok() || !state.object->restore(in.rest())) return false;
  state = {std::move(state.object), *std::move(head), in_slot, marks, view};
  if (leader > 0) state.leader = PrincipalId{static_cast<std::uint32_t>(leader - 1)};
  replica_.events_.skip_to(state.head.methods);
  return true;
}

ByzantineReplica::ByzantineReplica(std::unique_ptr<Role> role, const BackendSpec& spec,
                                   std::uint64_t snapshot_after)
    : ReplicaRunner(
          std::make_unique<RoleConsensus>(RoleSpec{
              .role = std::move(role), .hash = spec.hash, .snapshot_after = snapshot_after}),
          spec, faulty_max(spec.members.size()) + 1),
      self_(spec.self),
      clients_(spec.clients),
      ports_{.clock = find_role_port(spec.role_inputs, "clock"),
             .executed = find_role_port(spec.role_outputs, "executed"),
             .checkpoint = find_role_port(spec.role_outputs, "checkpoint"),
             .view = find_role_port(spec.role_outputs, "view")},
      state_{OwnObject{spec.initial}},
      held_(spec.hash) {
  machine().attach(&executor_);
}

ByzantineReplica::ByzantineReplica(const ByzantineReplica& other)
    : ReplicaRunner(other),
      ObservableBackend(other),
      self_(other.self_),
      clients_(other.clients_),
      ports_(other.ports_),
      state_(other.state_),
      held_(other.held_),
      events_(other.events_),
      repeats_(other.repeats_),
      view_change_(other.view_change_),
      slots_since_start_(other.slots_since_start_) {
  machine().attach(&executor_);
}

void ByzantineReplica::step(const Input& input, Effects& effects) {
  const bool starts = std::holds_alternative<Start>(input);
  const std::size_t first = effects.size();
  effects_seen_ = 0;
  if (starts) {
    const auto& start = std::get<Start>(input);
    const std::optional<Recovered> whole = SteppedSnapshot::assemble(start.recovered);
    start_role(start, whole ? *whole : start.recovered, effects);
  } else if (!step_snapshots(input, effects) && !step_transfer(input, effects) &&
             !held_.step(input, effects) && !take_poll(input, effects) &&
             !view_change_.step(input, *this, effects)) {
    const Submit* const submit = std::get_if<Submit>(&input);
    submit == nullptr ? run(input, effects) : on_submit(*submit, effects);
  }
  view_change_.shorten_timers(state_.view, std::span{effects}.subspan(first));
  if (serves_whole_store()) repeats_.filter(effects, first);
  if (starts) slots_since_start_ = 0;
  follow_role(starts, effects);
  std::move(from_execute_.begin(), from_execute_.end(), std::back_inserter(effects));
  from_execute_.clear();
  if (!is_drawing()) events_.answer(state_.head.methods, effects);
}

/// Returns false if the input is not a poll for events.
bool ByzantineReplica::take_poll(const Input& input, Effects& effects) {
  const auto* const deliver = std::get_if<Deliver>(&input);
  if (deliver == nullptr || deliver->type != feed::type_poll) return false;
  const std::optional<feed::Poll> poll = feed::decode_poll(deliver->record);
  if (poll && clients_.contains(deliver->issuer)) {
    events_.take(deliver->issuer, *poll);
  } else {
    effects.push_back(
        Note{&runner_notes::transfer_malformed, {deliver->issuer.value, deliver->type.value}});
  }
  return true;
}

void ByzantineReplica::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_transfer_leadership) {
    const auto transfer = decode<LeadershipTransfer>(submit.value);
    if (transfer && awaits_transfer(*transfer))
      view_change_.announce(state_.view, transfer->candidates | clients_, effects);
    return effects.push_back(answer_to(submit.request, {}));
  }
  if (submit.port != port_host_clock) {
    const OutcomeKind kind = submit.port == port_pull ? OutcomeKind::NoQuorum : OutcomeKind::Stale;
    return effects.push_back(answer_to(submit.request, {.kind = kind}));
  }
  effects.push_back(Reply{submit.request, {}});
  repeats_.on_tick();
  tell(ports_.clock, Reader{submit.value}.varint(), effects);
}

bool ByzantineReplica::hear(const Output& output, Effects& effects) {
  if (output.port != ports_.view) return hear_progress(output) || hear_behind(output);
  Reader in{output.value};
  state_.view = in.varint();
  const PrincipalId leader{static_cast<std::uint32_t>(in.varint())};
  state_.leader = leader;
  effects.push_back(Note{&runner_notes::view, {state_.view, leader.value}});
  return true;
}

/// Takes `executed` and `checkpoint`. Hearing one of them a second time changes nothing.
bool ByzantineReplica::hear_progress(const Output& output) {
  if (output.port != ports_.executed && output.port != ports_.checkpoint) return false;
  const std::uint64_t slot = Reader{output.value}.varint();
  if (slot > state_.head.slots) {
    state_.head.slots = slot;
    state_.in_slot = false;
    ++slots_since_start_;
  }
  if (output.port == ports_.checkpoint && slot == state_.head.slots) {
    if (std::optional<transfer::KeptState> state = current_state()) {
      keep_checkpoint(*std::move(state));
    }
  }
  return true;
}

Bytes ByzantineReplica::execute(ByteView arguments) {
  // One step may execute many slots. A checkpoint between them must not include this call.
  const Effects& before = effects_so_far();
  for (; effects_seen_ < before.size(); ++effects_seen_) {
    if (const Output* output = std::get_if<Output>(&before[effects_seen_])) hear_progress(*output);
  }
  Reader in{arguments};
  const OrderedCall call{in.varint(), PrincipalId{static_cast<std::uint32_t>(in.varint())},
                         in.varint(), in.varint()};
  const ByteView methods = in.rest();
  Bytes results;
  if (call.slot >= state_.head.slots && clients_.contains(call.client) &&
      state_.head.clients[call.client].add(call.id)) {
    state_.in_slot = true;
    Writer out{results};
    out.u64(fingerprint_of_call(call.time, methods));
    Reader list{methods};
    for (std::uint64_t left = list.varint(); left > 0 && list.ok(); --left) {
      apply(call, list.bytes(), out);
    }
    if (serves_whole_store()) results = with_position(call, results);
  } else {
    from_execute_.push_back(Note{&runner_notes::repeated, {call.client.value, call.id}});
  }
  // The role decodes this as a value of type Bytes.
  Bytes value;
  Writer{value}.bytes(results);
  return value;
}

/// Below this version, results must equal those of release 0.2.0.
bool ByzantineReplica::serves_whole_store() const {
  const auto* const sessions = dynamic_cast<const SessionObject*>(&*state_.object);
  return sessions != nullptr && sessions->settings().version() >= cluster_version_waits;
}

Bytes ByzantineReplica::with_position(const OrderedCall& call, ByteView results) {
  Reader in{results};
  Bytes framed;
  Writer out{framed};
  out.u64(in.u64());
  const bool is_large = in.remaining() > inline_answers_size_max;
  out.u8(static_cast<std::uint8_t>(is_large ? ResultsForm::Held : ResultsForm::Inline));
  out.varint(state_.head.methods);
  if (is_large) {
    out.raw(held_.hold(call.client, call.id, in.rest(), from_execute_));
  } else {
    out.raw(in.rest());
  }
  return framed;
}

Bytes ByzantineReplica::apply_and_publish(ByteView method) {
  const EventSource* const source = feed::source_in(*state_.object);
  const EventCursor before = source == nullptr ? EventCursor{} : source->events_end();
  Bytes result = state_.object->apply(method);
  from_execute_.push_back(Decide{++state_.head.methods, SharedBytes{method}});
  // The opening of a successor may replace the object, whose earlier events are not new.
  if (source != nullptr && source == feed::source_in(*state_.object))
    events_.record(state_.head.methods, *source, before);
  return result;
}

void ByzantineReplica::apply(const OrderedCall& call, ByteView method, Writer& results) {
  const auto answer = [&](MethodStatus status, ByteView value = {}) {
    results.u8(static_cast<std::uint8_t>(status));
    results.bytes(value);
  };
  const auto leave_to_client = [&] {
    answer(MethodStatus::Fetch, written([&](Writer& out) { out.varint(call.slot + 1); }));
  };
  if (results.size() >= call_results_size_wanted) return answer(MethodStatus::Deferred);
  if (const auto* sessions = dynamic_cast<const SessionObject*>(&*state_.object)) {
    if (sessions->stamp_of(method) > call.time) {
      from_execute_.push_back(Note{&runner_notes::stamp_refused, {call.client.value, call.id}});
      return answer(MethodStatus::Refused);
    }
    const ByteView bare = without_settings(method);
    if (bare.size() == 1 && equal(bare, read_state_method())) return leave_to_client();
  }
  const Bytes result = apply_and_publish(method);
  if (result.size() <= method_result_size_max || serves_whole_store()) {
    return answer(MethodStatus::Applied, result);
  }
  state_.object->reads_only(method) ? leave_to_client() : answer(MethodStatus::TooLarge);
}

std::optional<transfer::KeptState> ByzantineReplica::current_state() const {
  if (state_.in_slot) return std::nullopt;
  return transfer::KeptState{state_.head.slots, state_.head.encode(), state_.object};
}

bool ByzantineReplica::install(transfer::FetchedState& state, Effects& /*effects*/) {
  OwnObject object = state_.object;
  const std::optional<Bytes> bytes = state.restore(*object);
  std::optional<Head> head = bytes ? Head::decode(*bytes) : std::nullopt;
  if (!head || head->slots != state.slot) return false;
  state_.object = std::move(object);
  state_.head = *std::move(head);
  state_.in_slot = false;
  events_.skip_to(state_.head.methods);
  keep_checkpoint({state.slot, state_.head.encode(), state_.object});
  return true;
}

bool ByzantineReplica::awaits_transfer(const LeadershipTransfer& transfer) const {
  return transfer.is_stopping && are_members_current() && state_.leader == self_ &&
         !view_change_.has_announced(state_.view);
}

ReplicaStatus ByzantineReplica::replica_status() const {
  const bool leads = state_.leader == self_;
  return {.leads = leads,
          .follows = leads ? std::nullopt : state_.leader,
          .term = state_.view,
          .committed = state_.head.slots,
          .last = state_.head.slots,
          .round = slots_since_start_,
          .round_confirmed = slots_since_start_};
}

void ByzantineReplica::encode(StateWriter& out) const {
  consensus().encode(out);
  encode_transfer(out);
  if (!serves_whole_store()) return;
  repeats_.encode(out);
  held_.encode(out);
  events_.encode(out);
  encode_snapshots(out);
  view_change_.encode(out);
}

}  // namespace parley
