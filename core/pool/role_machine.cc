// SPDX-License-Identifier: Apache-2.0
//
// What comes in, and whom it concerns.
#include "core/pool/role_machine.h"

#include "core/api/program.h"
#include "core/base/overloaded.h"
#include "core/pool/notes.h"
#include "core/pool/undefined_note.h"

namespace parley {
std::unique_ptr<Machine> run_role(RoleSpec spec) {
  auto machine = std::make_unique<RoleMachine>(std::move(spec));
  machine->log_results(true);
  return machine;
}

RoleMachine::RoleMachine(RoleSpec spec)
    : tables_(std::make_shared<const RoleTables>(spec.role->shape())),
      role_(std::move(spec.role)),
      component_(spec.component),
      snapshot_after_(spec.snapshot_after),
      issuer_bytes_max_(spec.issuer_bytes_max),
      known_(tables_),
      agenda_(tables_) {}

void RoleMachine::step(const Input& input, Effects& effects) {
  const bool goes_on = std::holds_alternative<Drawn>(input);
  PARLEY_ASSERT(goes_on == drawing_);
  if (!goes_on) {
    firings_ = 0;
    spoke_ = false;
    // Before anything else: outputs of earlier steps have been told when the log that would
    // tell them again goes.
    if (!std::holds_alternative<Start>(input)) compact(effects);
    if (endorsements_.is_collection_due()) endorsements_.collect(*role_, known_, *tables_);
  }
  std::visit(overloaded{
                 [&](const Start& start) { on_start(start, effects); },
                 [&](const Deliver& deliver) { on_deliver(deliver, effects); },
                 [&](const Submit& submit) { on_submit(submit, effects); },
                 [](const Answered&) { PARLEY_ASSERT(false && "this machine asks no instance"); },
                 [&](const TimerFired& fired) { on_timer(fired.timer); },
                 [&](const Drawn& drawn) {
                   drawing_ = false;
                   firing_.answers.choices.push_back(drawn.value);
                   fire(effects);
                 },
                 [&](const MembershipChanged& change) {
                   effects.push_back(
                       Note{&program_notes::membership_fixed, {change.membership->epoch.value}});
                 },
             },
             input);
  settle(effects);
  if (drawing_) return;  // The Draw must remain the last effect.
  if (const std::optional<UndefinedExpression> where = known_.take_undefined()) {
    effects.push_back(undefined_note(undefined_condition_note, *where));
  }
  write_record(effects);
}

void RoleMachine::on_start(const Start& start, Effects& effects) {
  self_ = start.self;
  recover(start.recovered, effects);
  const bool had_lives = last_record_.value > 0;
  passing_publications_ = passing_first + (last_record_.value << 24);
  // Every life begins with a record, so that the next one knows that there was one.
  log_volatile_state();
  raise({.kind = had_lives ? TriggerKind::Recover : TriggerKind::Start}, nullptr);
  for (const std::uint16_t t : tables_->order) {
    if (tables_->shape.transitions[t].trigger != TriggerKind::Condition) continue;
    raise({.kind = TriggerKind::Condition, .port = PortId{t}}, nullptr);
  }
}

void RoleMachine::on_deliver(const Deliver& deliver, Effects& effects) {
  const auto note = [&](const NoteDeclaration& declaration, std::uint64_t more = 0) {
    effects.push_back(Note{&declaration, {deliver.issuer.value, deliver.type.value, more}});
  };
  const std::uint64_t held = known_.bytes_of(deliver.issuer);
  if (held >= issuer_bytes_max_) return note(program_notes::refused, held);
  if ((tables_->is_proved(deliver.type) && deliver.endorsement.empty()) ||
      (tables_->is_carrier(deliver.type) && !take_certificates(deliver, effects))) {
    const bool decodes = role_->decode(deliver.type, deliver.record) != nullptr;
    return note(decodes ? program_notes::unproved : program_notes::malformed);
  }
  const Known::Outcome outcome = learn(deliver.issuer, deliver.type, deliver.record, effects);
  if (outcome == Known::Outcome::Malformed) return note(program_notes::malformed);
  if (outcome == Known::Outcome::Forgotten) return note(program_notes::late);
  if (outcome == Known::Outcome::Unused || !tables_->is_endorsed(deliver.type)) return;
  if (deliver.endorsement.empty()) return;
  endorsements_.add(deliver.type, deliver.record,
                    {deliver.issuer, SharedBytes{deliver.endorsement}});
}

/// Learns the statements that the certificates prove. Returns false, and changes nothing, if some
/// proof in the record lacks its signers.
bool RoleMachine::take_certificates(const Deliver& deliver, Effects& effects) {
  const auto needed =
      needed_certificates(*role_, deliver.type, deliver.record, deliver.certificates);
  if (!needed) return false;
  for (const auto& [certificate, is_proof] : *needed) {
    for (const Endorsement& one : certificate->endorsements) {
      if (!is_proof && !one.audience.contains(self_)) continue;
      // The evidence is kept even if the statement is not: the proof may be passed on.
      endorsements_.add(certificate->type, certificate->record, {one.issuer, one.evidence});
      if (known_.bytes_of(one.issuer) >= issuer_bytes_max_) continue;
      learn(one.issuer, certificate->type, certificate->record, effects);
    }
  }
  return true;
}

Known::Outcome RoleMachine::learn(PrincipalId issuer, StatementType type, ByteView record,
                                  Effects& effects) {
  const Known::Learned learned = known_.learn(*role_, issuer, type, record, changes_);
  if (learned.outcome == Known::Outcome::New) {
    if (!tables_->is_volatile(type)) log_statement(learned.fact);
    follow(changes_, effects);
  }
  return learned.outcome;
}

/// Whether the input may publish, or write what has to last.
bool RoleMachine::is_durable(PortId input) const {
  const std::vector<TransitionShape>& all = tables_->shape.transitions;
  return std::any_of(all.begin(), all.end(), [&](const TransitionShape& transition) {
    return transition.trigger == TriggerKind::Submit && transition.port == input &&
           transition.durable;
  });
}

void RoleMachine::on_submit(const Submit& submit, Effects& effects) {
  SharedRecord arguments = role_->decode_input(submit.port, submit.value);
  if (arguments == nullptr) {
    return refuse(submit, InputAnswer::Malformed, program_notes::input_malformed, effects);
  }
  // What adds nothing is taken all the same: it may be what FORGETs.
  const bool is_full = known_.bytes_of(self_) >= issuer_bytes_max_ && is_durable(submit.port);
  if (events_.size() >= inputs_waiting_max || is_full) {
    return refuse(submit, InputAnswer::Refused, program_notes::input_refused, effects);
  }
  raise({.kind = TriggerKind::Submit,
         .port = submit.port,
         .request = submit.request,
         .arguments = SharedBytes{submit.value}},
        std::move(arguments));
}

Reply RoleMachine::answer(RequestId request, InputAnswer what) {
  const auto byte = static_cast<std::uint8_t>(what);
  return {request, SharedBytes{ByteView{&byte, 1}}};
}

void RoleMachine::refuse(const Submit& submit, InputAnswer reason, const NoteDeclaration& note,
                         Effects& effects) const {
  effects.push_back(Note{&note, {submit.port.value}});
  effects.push_back(answer(submit.request, reason));
}

void RoleMachine::on_timer(TimerId timer) {
  if (timer == timer_continue) return;  // What was left over fires now.
  if (const std::optional<KeyedTimers::Instance> keyed = keyed_timers_.expire(timer)) {
    const auto& [own, key] = *keyed;
    drop_timeout(own, key);
    return raise({.kind = TriggerKind::Timeout, .timer = own, .arguments = key},
                 role_->decode_timer_key(own, key));
  }
  drop_timeout(timer);
  raise({.kind = TriggerKind::Timeout, .timer = timer}, nullptr);
}

/// Effect: transitions may take the event; one that nobody can ever take is none.
void RoleMachine::raise(Event event, SharedRecord arguments) {
  event.match = known_.add_event(self_, std::move(arguments));
  bool concerns = false;
  for (std::uint16_t t = 0; t < tables_->order.size(); ++t) {
    if (!takes(t, event)) continue;
    concerns = true;
    known_.complete_event(*role_, t, event.match, found_);
  }
  for (BindingIds& binding : found_) agenda_.add(std::move(binding));
  found_.clear();
  if (concerns) {
    events_.push_back(std::move(event));
  } else {
    known_.remove_event(event.match);
  }
}

bool RoleMachine::takes(std::uint16_t transition, const Event& event) const {
  const TransitionShape& shape = tables_->shape.transitions[transition];
  if (event.kind == TriggerKind::Condition) return event.port.value == transition;
  return shape.trigger == event.kind && shape.port == event.port && shape.timer == event.timer;
}

/// Effect: a timer that ran out, and whose transition waits, is as if it had not.
void RoleMachine::drop_timeout(TimerId timer, ByteView key) {
  const auto at = std::find_if(events_.begin(), events_.end(), [&](const Event& event) {
    return event.kind == TriggerKind::Timeout && event.timer == timer &&
           equal(event.arguments, key);
  });
  if (at == events_.end()) return;
  known_.remove_event(at->match);
  events_.erase(at);
}

void RoleMachine::withdraw_inputs() {
  std::erase_if(events_, [&](const Event& event) {
    if (event.kind != TriggerKind::Submit) return false;
    known_.remove_event(event.match);
    return true;
  });
}

/// Effect: whatever the changes make possible can fire.
void RoleMachine::follow(Known::Changes& changes, Effects& effects) {
  for (const std::uint16_t pattern : changes.patterns) {
    agenda_.pool_changed(pattern);
    wake_conditions(pattern);
  }
  for (const MatchId match : changes.matches) {
    known_.complete(*role_, match, found_);
    complete_events(match);
    end_publications(match, effects);
  }
  changes.patterns.clear();
  changes.matches.clear();
  for (BindingIds& binding : found_) agenda_.add(std::move(binding));
  found_.clear();
}

/// Effect: finds the bindings of waiting events with this new match.
void RoleMachine::complete_events(MatchId match) {
  for (const std::uint16_t t : tables_->patterns[known_.match(match).pattern].completes) {
    for (const Event& event : events_) {
      if (!takes(t, event)) continue;
      std::vector<BindingIds> all;
      known_.complete_event(*role_, t, event.match, all);
      std::copy_if(all.begin(), all.end(), std::back_inserter(found_), [&](const BindingIds& one) {
        return std::find(one.parts.begin(), one.parts.end(), match) != one.parts.end();
      });
    }
  }
}

/// Effect: publications that waited for this match have made their progress.
void RoleMachine::end_publications(MatchId id, Effects& effects) {
  if (awaited_.empty()) return;
  const HeldMatch& match = known_.match(id);
  const PrincipalId issuer = first_of(match.match.issuers);
  for (const std::uint16_t index : tables_->patterns[match.pattern].indexes) {
    Bytes key;
    role_->index_key(index, issuer, *match.match.record, key);
    const auto ended = awaited_.find({index, std::move(key)});
    if (ended == awaited_.end()) continue;
    for (const PublicationId publication : ended->second) effects.push_back(Progress{publication});
    awaited_.erase(ended);
  }
}

}  // namespace parley
