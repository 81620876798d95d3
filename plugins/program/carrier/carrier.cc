// SPDX-License-Identifier: Apache-2.0
#include "plugins/program/carrier/carrier.h"

#include <utility>

#include "core/base/overloaded.h"
#include "plugins/program/carrier/notes.h"

namespace parley::carrier {
namespace {

/// Fires when the node has taken in all inputs that arrived together, so that they share frames.
constexpr TimerId timer_flush{1};
constexpr TimerId timer_tick{2};

void answer(RequestId request, InputAnswer kind, std::string_view reason, Effects& effects) {
  effects.push_back(Reply{request, written([&](Writer& out) {
                            out.u8(static_cast<std::uint8_t>(kind));
                            out.raw(view_of(reason));
                          })});
}

/// Calls `use` with the decoded message. False: the record is malformed.
template <Message T, class Use>
bool with(const Deliver& deliver, Use&& use) {
  std::optional<T> message = decode<T>(deliver.record);
  if (message) use(std::move(*message));
  return message.has_value();
}

}  // namespace

Carrier::Carrier(Options options)
    : options_(std::move(options)), donor_(options_.transfer), fetcher_(options_.transfer) {}

void Carrier::step(const Input& input, Effects& effects) {
  std::visit(overloaded{
                 [&](const Start& start) { on_start(start); },
                 [&](const Deliver& deliver) {
                   if (on_deliver(deliver, effects)) return;
                   effects.push_back(Note{&notes::malformed, {deliver.issuer.value}});
                 },
                 [&](const Submit& submit) { on_submit(submit, effects); },
                 [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
                 [&](const MembershipChanged& changed) { set_members(*changed.membership); },
                 [](const auto&) {},
             },
             input);
  set_timers(!std::holds_alternative<TimerFired>(input), effects);
}

void Carrier::set_members(const Membership& membership) {
  options_.members = membership.members;
  senders_ = membership.members | membership.learners;
}

void Carrier::on_start(const Start& start) {
  if (start.membership != nullptr) set_members(*start.membership);
  outbox_.recover(start.recovered, options_.self, streams_[options_.self]);
  recovered_ = outbox_.last();
  accept(options_.self);
}

void Carrier::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_tick) {
    tick_is_set_ = false;
    tick(effects);
  } else {
    flush_is_set_ = false;
  }
  flush(effects);
}

void Carrier::flush(Effects& effects) {
  if (!has_begun_) return;
  start_sends(effects);
  relay_.flush(streams_, effects);
  emit_set(Out::Received, std::exchange(unreported_, {}), effects);
  if (!is_ordered_) return deliver_unordered(effects);
  log_.advance(streams_, effects);
  record_generation(effects);
  report_done(effects);
}

void Carrier::tick(Effects& effects) {
  relay_.tick(streams_, effects);
  donor_.tick(effects);
  catch_up(effects);
  if (!recovered_) outbox_.trim(streams_[options_.self], effects);
}

void Carrier::set_timers(bool flushes, Effects& effects) {
  if (flushes) {
    if (!std::exchange(flush_is_set_, true)) effects.push_back(SetTimer{timer_flush, {}, {}});
    return;
  }
  if (tick_is_set_) return;
  tick_is_set_ = !relay_.is_idle() || !donor_.is_idle() || !fetcher_.is_idle() ||
                 (!recovered_ && !outbox_.is_trimmed(streams_[options_.self])) ||
                 log_.is_behind(streams_);
  if (tick_is_set_) effects.push_back(SetTimer{timer_tick, tick_period, tick_period});
}

void Carrier::on_submit(const Submit& submit, Effects& effects) {
  const In input{submit.port.value};
  Reader in{submit.value};
  std::string fault = "the arguments are malformed";
  if (input == In::Send) {
    const ByteView content = in.bytes();
    if (in.finished()) return on_send(submit.request, content, effects);
  } else if (input == In::State || input == In::StatePart) {
    const std::uint64_t position = in.varint();
    const ByteView content = in.bytes();
    if (in.finished()) fault = donor_.on_state(position, content, input == In::State);
  } else if (on_hierarchy(input, in, effects)) {
    fault.clear();
  }
  answer(submit.request, fault.empty() ? InputAnswer::Taken : InputAnswer::Malformed, fault,
         effects);
}

void Carrier::on_send(RequestId request, ByteView content, Effects& effects) {
  if (content.size() > message_size_max) {
    return answer(request, InputAnswer::Malformed,
                  "expected a message of at most " + std::to_string(message_size_max) +
                      " bytes, found " + std::to_string(content.size()),
                  effects);
  }
  if (streams_[options_.self].open_bytes() + waiting_bytes_ + cost_of(content) > options_.window) {
    effects.push_back(Note{&notes::refused});
    return answer(request, InputAnswer::Refused,
                  "the message was not sent, because the send window is full of messages that "
                  "some members do not have yet; try again later",
                  effects);
  }
  waiting_.push_back({request, SharedBytes{content}});
  waiting_bytes_ += cost_of(content);
}

/// Numbers the waiting messages. None is numbered before the member has joined, because only the
/// group can tell it that its store has lost messages.
void Carrier::start_sends(Effects& effects) {
  if (standing_ == Standing::Joining) return;
  Stream& own = streams_[options_.self];
  if (const std::uint64_t used = std::max(known_own_, own.accepted());
      recovered_ && used > *recovered_) {
    if (own.cleaned() < used) return;
    // An unreachable member may hold further messages, but no more than fit into one window.
    own.clean(used + options_.window / message_overhead);
    own.drop_early();
    if (!is_ordered_) own.set_delivered(own.cleaned());
    emit_set(Out::Released, prefixes(streams_, &Stream::cleaned), effects);
    effects.push_back(Note{&notes::renumbered, {own.cleaned() + 1}});
  }
  if (std::exchange(recovered_, std::nullopt)) outbox_.trim(own, effects);
  for (WaitingSend& waiting : std::exchange(waiting_, {})) {
    const std::uint64_t sequence = own.accepted() + 1;
    if (sequence > sequence_max) {
      answer(waiting.request, InputAnswer::Malformed, "no sequence numbers are left", effects);
      continue;
    }
    // Durable before it is relayed: otherwise a restart could use the number for another message.
    outbox_.add(sequence, waiting.content, effects);
    own.add(sequence, {std::move(waiting.content), options_.self}, SIZE_MAX);
    accept(options_.self);
    effects.push_back(Note{&notes::sent, {sequence}});
    answer(waiting.request, InputAnswer::Taken, {}, effects);
  }
  waiting_bytes_ = 0;
}

void Carrier::deliver_unordered(Effects& effects) {
  for (auto& [sender, stream] : streams_) {
    if (standing_ == Standing::Joining) {
      if (stream.delivered() < stream.cleaned()) stream.set_delivered(stream.cleaned());
      continue;
    }
    while (stream.delivered() < stream.accepted()) {
      const std::uint64_t first = stream.delivered() + 1;
      const auto next = stream.held().lower_bound(first);
      if (next != stream.held().end() && next->first == first) {
        deliver({sender, first, first}, stream, effects);
        continue;
      }
      const std::uint64_t last =
          std::min(stream.accepted(), next == stream.held().end() ? sequence_max : next->first - 1);
      effects.push_back(Note{&notes::missed, {sender.value, last - first + 1}});
      emit(Out::Missed, effects, [&, from = sender](Writer& out) {
        for (const std::uint64_t value : {std::uint64_t{from.value}, first, last})
          out.varint(value);
      });
      stream.set_delivered(last);
    }
  }
}

bool Carrier::on_hierarchy(In input, Reader& in, Effects& effects) {
  if (input == In::Begin) {
    const bool is_ordered = in.flag();
    if (in.finished()) on_begin(is_ordered, effects);
  } else if (input == In::Member) {
    const bool counts = in.flag();
    const IntegerSet known = IntegerSet::read(in);
    if (in.finished()) on_member(counts, known, effects);
  } else if (input == In::Neighbours || input == In::Cleanup) {
    const IntegerSet set = IntegerSet::read(in);
    if (in.finished()) input == In::Cleanup ? on_cleanup(set) : on_neighbours(set);
  } else if (input == In::Forward) {
    const std::uint64_t number = in.varint();
    const PrincipalId to{static_cast<std::uint32_t>(in.varint())};
    if (!in.finished() || !senders_.contains(to)) return false;
    if (to != options_.self) relay_.on_forward(number, to);
  } else {
    return on_ordering(input, in, effects);
  }
  return in.finished();
}

bool Carrier::on_ordering(In input, Reader& in, Effects& effects) {
  if (input == In::Order) {
    const Batch batch = read_message<Batch>(in);
    if (!in.finished() || !has_known_senders(batch.messages)) return false;
    log_.on_decided(batch);
  } else if (input == In::Apply) {
    const IntegerSet numbers = IntegerSet::read(in);
    if (!in.finished() || numbers.empty()) return false;
    log_.on_ready(numbers.ranges().back().last);
  } else if (input == In::Fetch || input == In::Generation) {
    const std::uint64_t number = in.varint();
    if (!in.finished()) return false;
    input == In::Fetch ? log_.on_fetch(number) : on_generation(number, effects);
  } else {
    return false;
  }
  return true;
}

void Carrier::on_begin(bool is_ordered, Effects& effects) {
  has_begun_ = true;
  is_ordered_ = is_ordered;
  const IntegerSet cleaned = prefixes(streams_, &Stream::cleaned);
  emit_set(Out::Released, cleaned, effects);
  unreported_ = prefixes(streams_, &Stream::accepted) - cleaned;
}

void Carrier::on_member(bool counts, const IntegerSet& known, Effects& effects) {
  if (counts == (standing_ == Standing::Member)) return;
  if (standing_ == Standing::Joining && !is_ordered_) deliver_unordered(effects);
  standing_ = counts ? Standing::Member : Standing::Excluded;
  emit(counts ? Out::Joined : Out::Excluded, effects);
  if (!counts) return;
  for_each_run(known, [&](const Run& run) {
    if (run.sender == options_.self) known_own_ = std::max(known_own_, run.last);
  });
}

void Carrier::on_neighbours(const IntegerSet& addresses) {
  PrincipalSet neighbours;
  senders_.for_each([&](PrincipalId member) {
    // A set of addresses holds each principal's id plus one.
    if (member != options_.self && addresses.contains(member.value + 1)) neighbours.insert(member);
  });
  relay_.set_neighbours(std::move(neighbours));
}

void Carrier::on_cleanup(const IntegerSet& numbers) {
  for_each_run(numbers, [&](const Run& run) {
    if (!senders_.contains(run.sender)) return;
    streams_[run.sender].clean(run.last);
    accept(run.sender);
  });
}

/// The hierarchy lost its state. Members may have applied different numbers of batches, and none
/// knows which are complete, so all of them start again from the initial state.
void Carrier::on_generation(std::uint64_t generation, Effects& effects) {
  if (!is_ordered_ || generation == 0) return;
  emit(Out::Renew, effects);
  done_.clear();
  const std::uint64_t position = initial_position(generation);
  if (in_same_generation(position, log_.position())) return log_.report(effects);
  // The hierarchy names its generation at every start of this node. That is a loss only for an
  // application that has taken part in another one, in this process or before a restart.
  record_generation(effects);
  // Release 0.4.0 has stored messages without their generation, which may thus be another one.
  const bool has_taken_part = outbox_.generation() != 0 || outbox_.last() != 0;
  const bool is_loss = has_taken_part && outbox_.generation() != generation;
  donor_.forget();
  fetcher_.stop();
  log_.restore(position, {}, streams_, effects);
  if (is_loss) emit_number(Out::Reset, generation, effects);
}

/// A later step than that of the `reset` records its generation, so a crash in between repeats the
/// output instead of losing it.
void Carrier::record_generation(Effects& effects) {
  const std::uint64_t generation = generation_of(log_.position());
  if (standing_ != Standing::Joining || log_.position() != initial_position(generation))
    outbox_.set_generation(generation, effects);
}

void Carrier::report_done(Effects& effects) {
  const IntegerSet* limit = donor_.done_limit();
  IntegerSet done = limit != nullptr ? *limit : prefixes(streams_, &Stream::delivered);
  if (done.subset_of(done_)) return;
  done_ = std::move(done);
  emit_set(Out::Done, done_, effects);
}

bool Carrier::on_deliver(const Deliver& deliver, Effects& effects) {
  const PrincipalId from = deliver.issuer;
  if (from == options_.self || !senders_.contains(from)) return false;
  switch (deliver.type.value) {
    case Payloads::type.value:
      return with<Payloads>(deliver, [&](Payloads all) { on_payloads(from, std::move(all)); });
    case Offer::type.value:
      return with<Offer>(
          deliver, [&](const Offer& offer) { relay_.on_offer(from, offer, streams_, effects); });
    case Want::type.value:
      return with<Want>(deliver,
                        [&](const Want& want) { Relay::on_want(from, want, streams_, effects); });
    case Behind::type.value:
      return with<Behind>(deliver, [&](const Behind& behind) {
        donor_.on_behind(from, behind, log_, streams_, effects);
      });
    case Batches::type.value:
      return with<Batches>(deliver, [&](const Batches& all) { on_batches(from, all); });
    case Preparing::type.value:
      return with<Preparing>(deliver, [&](const Preparing&) { fetcher_.on_preparing(from); });
    case StatePart::type.value:
      return with<StatePart>(deliver,
                             [&](const StatePart& part) { on_state_part(from, part, effects); });
    case Hold::type.value:
      return with<Hold>(deliver, [&](const Hold& hold) { donor_.on_hold(from, hold); });
    default:
      return false;
  }
}

void Carrier::on_payloads(PrincipalId from, Payloads payloads) {
  for (Payload& payload : payloads.items) {
    const PrincipalId sender = sender_of(payload.number);
    const std::uint64_t sequence = sequence_of(payload.number);
    if (!senders_.contains(sender)) continue;
    Stream& stream = streams_[sender];
    // Once the node numbers its messages, a later one of its own can only be from a lost store.
    if (sender == options_.self && !recovered_ && sequence > stream.accepted()) continue;
    // The sender may have heard of a cleanup that has not arrived here, so one window is too few.
    if (!stream.add(sequence, {std::move(payload.content), from}, 2 * options_.window)) continue;
    accept(sender);
    if (sequence > stream.accepted()) relay_.on_gap(sender, from);
  }
}

void Carrier::accept(PrincipalId sender) {
  Stream& stream = streams_[sender];
  while (const Stream::Held* message = stream.accept_next()) {
    const std::uint64_t number = message_number(sender, stream.accepted());
    unreported_.insert(number);
    relay_.pass_on(number, *message);
  }
}

void Carrier::on_batches(PrincipalId from, const Batches& batches) {
  if (fetcher_.peer() != from) return;
  for (const Batch& batch : batches.items) {
    if (has_known_senders(batch.messages)) log_.on_decided(batch);
  }
}

void Carrier::on_state_part(PrincipalId from, const StatePart& part, Effects& effects) {
  if (!has_known_senders(part.included)) return;
  const auto state = fetcher_.on_part(from, part, log_.position(), effects);
  if (!state) return;
  effects.push_back(Note{&notes::restored, {from.value, state->position, state->content.size()}});
  emit(Out::Restore, effects, [&](Writer& out) { out.bytes(state->content); });
  log_.restore(state->position, state->included, streams_, effects);
  send(from, Behind{state->position}, effects);
}

void Carrier::catch_up(Effects& effects) {
  const bool is_behind = log_.is_behind(streams_);
  fetcher_.renew_hold(is_behind || standing_ != Standing::Member, effects);
  if (!is_behind) return fetcher_.stop();
  std::vector<PrincipalId> peers = relay_.neighbours().members();
  options_.members.for_each([&](PrincipalId member) {
    if (member != options_.self && !relay_.neighbours().contains(member)) peers.push_back(member);
  });
  if (peers.empty()) return;
  const PrincipalId peer = fetcher_.ask(peers, log_.position(), effects);
  // The hierarchy repairs only messages that it has not cleaned up.
  relay_.request(peer, log_.pending(), streams_, effects);
}

/// Whether the set has at most one range per sender, and all senders are known.
bool Carrier::has_known_senders(const IntegerSet& numbers) const {
  PrincipalSet senders;
  for_each_run(numbers, [&](const Run& run) {
    if (senders_.contains(run.sender)) senders.insert(run.sender);
  });
  return senders.size() == numbers.ranges().size();
}

std::size_t Carrier::held_bytes() const {
  std::size_t bytes = waiting_bytes_;
  for (const auto& [sender, stream] : streams_) bytes += stream.bytes();
  return bytes;
}

void Carrier::encode(StateWriter& out) const {
  out.varint(streams_.size());
  for (const auto& [sender, stream] : streams_) {
    out.principal(sender);
    stream.encode(out);
  }
  outbox_.encode(out);
  relay_.encode(out);
  log_.encode(out);
  donor_.encode(out);
  fetcher_.encode(out);
  out.u8(static_cast<std::uint8_t>(standing_));
  out.varint(recovered_ ? *recovered_ + 1 : 0);
  out.varint(known_own_);
  out.varint(waiting_.size());
  for (const WaitingSend& waiting : waiting_) {
    out.varint(waiting.request.value);
    out.bytes(waiting.content);
  }
  unreported_.write(out);
  done_.write(out);
  for (const bool flag : {has_begun_, is_ordered_, flush_is_set_, tick_is_set_}) out.flag(flag);
}

}  // namespace parley::carrier
