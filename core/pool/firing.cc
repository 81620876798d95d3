// SPDX-License-Identifier: Apache-2.0
//
// How transitions fire, one after the other, until none is enabled.
#include "core/pool/notes.h"
#include "core/pool/role_machine.h"
#include "core/pool/undefined_note.h"

namespace parley {

void RoleMachine::settle(Effects& effects) {
  while (!drawing_) {
    // A program may go on for ever by itself, but others must have their turn.
    if (firings_ == firings_max) {
      effects.push_back(SetTimer{timer_continue, Duration{0}, Duration{0}});
      return;
    }
    std::optional<BindingIds> next = agenda_.take(*role_, known_);
    if (!next) break;
    if (can_wait(next->transition)) {
      agenda_.add(*std::move(next));
      effects.push_back(SetTimer{timer_continue, Duration{0}, Duration{0}});
      return;
    }
    ++firings_;
    begin(*std::move(next));
    fire(effects);
  }
  if (!drawing_) agenda_.drop_forgotten(known_);
}

/// Whether others need not wait for what this transition writes down: they are told something in
/// this step that a crash may take back, and so can hear it while this node writes.
bool RoleMachine::can_wait(std::uint16_t transition) const {
  const TransitionShape& shape = tables_->shape.transitions[transition];
  return spoke_ && record_.empty() && shape.durable && shape.trigger == TriggerKind::Statements;
}

/// Effect: the binding is the one that fires, and has its event for itself.
void RoleMachine::begin(BindingIds binding) {
  firing_.ids = std::move(binding);
  known_.read(firing_.ids, firing_.binding);
  std::uint64_t newest = 0;
  for (const MatchId part : firing_.ids.parts) newest = std::max(newest, known_.match(part).serial);
  recent_firings_.add({firing_.ids.transition, newest});
  firing_.answers.choices.clear();
  firing_.answers.externals.clear();
  firing_.event = {};
  const TriggerKind trigger = tables_->shape.transitions[firing_.ids.transition].trigger;
  if (trigger != TriggerKind::Submit && trigger != TriggerKind::Timeout) return;
  const auto taken = std::find_if(events_.begin(), events_.end(), [&](const Event& event) {
    return event.match == firing_.ids.parts.front();
  });
  firing_.event = std::move(*taken);
  events_.erase(taken);
  known_.remove_event(firing_.event.match);
}

/// Effect: the body has run, or waits for another choice.
void RoleMachine::fire(Effects& effects) {
  const std::uint16_t transition = firing_.ids.transition;
  const TransitionShape& shape = tables_->shape.transitions[transition];
  if (shape.durable) log_volatile_state();
  deeds_.clear();
  const std::size_t before = effects.size();
  Body body{known_, component_, firing_.answers, deeds_, effects};
  if (!shape.chooses) return conclude(role_->fire(transition, firing_.binding, body), effects);
  OwnRole attempt = role_;
  const std::uint64_t changed = attempt->fire(transition, firing_.binding, body);
  if (deeds_.draws_below > 0) {
    effects.erase(effects.begin() + static_cast<std::ptrdiff_t>(before), effects.end());
    effects.push_back(Draw{deeds_.draws_below});
    drawing_ = true;
    return;
  }
  role_ = std::move(attempt);
  conclude(changed, effects);
}

void RoleMachine::conclude(std::uint64_t changed, Effects& effects) {
  if (tables_->shape.transitions[firing_.ids.transition].durable) {
    log_firing();
  } else if (changed != 0) {
    volatile_logged_ = false;
  }
  note_firing(effects);
  agenda_.state_changed(changed);
  for (const TimerId timer : deeds_.timers) drop_timeout(timer);
  set_keyed_timers(effects);
  renew_conditions(changed);
  perform(nullptr, effects);
  if (firing_.event.kind == TriggerKind::Submit) {
    effects.push_back(answer(firing_.event.request, InputAnswer::Taken));
  }
}

void RoleMachine::set_keyed_timers(Effects& effects) {
  for (const Deeds::KeyedTimer& one : deeds_.keyed_timers) {
    drop_timeout(one.timer, one.key);
    if (one.starts) {
      effects.push_back(SetTimer{keyed_timers_.start({one.timer, one.key}), one.min, one.max});
    } else if (const std::optional<TimerId> id = keyed_timers_.stop({one.timer, one.key})) {
      effects.push_back(CancelTimer{*id});
    }
  }
}

/// A transition on a condition alone may fire again once some variable has changed.
void RoleMachine::renew_conditions(std::uint64_t changed) {
  if (tables_->shape.transitions[firing_.ids.transition].trigger == TriggerKind::Condition) {
    idle_conditions_.push_back(firing_.ids);
  }
  if (changed == 0) return;
  for (BindingIds& binding : idle_conditions_) agenda_.add(std::move(binding));
  idle_conditions_.clear();
}

/// It may also fire again once the matches of a pattern that it reads have changed.
void RoleMachine::wake_conditions(std::uint16_t pattern) {
  std::erase_if(idle_conditions_, [&](const BindingIds& binding) {
    const bool reads =
        std::ranges::count(tables_->patterns[pattern].watchers, binding.transition) > 0;
    if (reads) agenda_.add(binding);
    return reads;
  });
}

/// Effect: what the body published and forgot is so.
void RoleMachine::perform(Replay* replay, Effects& effects) {
  for (NewStatement& statement : deeds_.publications) {
    publish(std::move(statement), replay, effects);
  }
  for (const Deeds::Forget& past : deeds_.forgets) {
    const std::size_t before = known_.size();
    known_.forget(*role_, past.type, past.prefix, past.below);
    // A condition on KNOWN may have changed in either direction.
    for (const std::uint16_t pattern : tables_->patterns_of(past.type)) {
      agenda_.pool_changed(pattern);
      // Conditions whose FORGETs drop nothing would wake each other for ever.
      if (known_.size() < before) wake_conditions(pattern);
    }
  }
}

void RoleMachine::publish(NewStatement statement, Replay* replay, Effects& effects) {
  const bool durable = tables_->shape.transitions[firing_.ids.transition].durable;
  const PublicationId id{durable ? ++publications_ : ++passing_publications_};
  const bool is_own = statement.verifiers.contains(self_);
  const bool awaits = statement.until_index != NewStatement::no_index;
  if (tables_->is_endorsed(statement.type)) {
    endorsements_.add(statement.type, statement.record,
                      {.issuer = self_, .audience = statement.verifiers | statement.auditors});
  }
  std::optional<Certificates> certificates{std::in_place};
  if (replay == nullptr && tables_->is_carrier(statement.type)) {
    certificates = endorsements_.certify(*role_, self_, statement);
  }
  if (!certificates) {
    // The body used an undefined expression in the place of a proof.
    effects.push_back(Note{&program_notes::unproved, {self_.value, statement.type.value}});
  } else if (replay == nullptr) {
    effects.push_back(Publish{.id = id,
                              .verifiers = std::move(statement.verifiers),
                              .auditors = std::move(statement.auditors),
                              .type = statement.type,
                              .record = statement.record,
                              .until_progress = awaits,
                              .durable = durable,
                              .certificates = *std::move(certificates)});
    spoke_ |= !durable;
  }
  if (awaits && known_.holds(statement.until_index, statement.until_key)) {
    effects.push_back(Progress{id});
  } else if (awaits) {
    awaited_[{statement.until_index, std::move(statement.until_key)}].push_back(id);
  }
  if (!is_own) return;
  const Known::Learned learned =
      known_.learn(*role_, self_, statement.type, statement.record, changes_);
  if (durable) number_own(learned.fact, replay);
  follow(changes_, effects);
}

/// Effect: tells which transition fired, for which binding (fired_detail.h).
void RoleMachine::note_firing(Effects& effects) {
  const TransitionShape& shape = tables_->shape.transitions[firing_.ids.transition];
  if (deeds_.undefined) {
    deeds_.undefined_at.transition = firing_.ids.transition;
    effects.push_back(undefined_note(program_notes::undefined, deeds_.undefined_at));
  }
  if (shape.fired == nullptr) return;
  Note note{shape.fired};
  detail_.clauses.clear();
  for (std::size_t i = 0; i < firing_.binding.size(); ++i) {
    const PrincipalSet& issuers = firing_.binding[i].issuers;
    const bool is_event = i == 0 && shape.trigger != TriggerKind::Statements;
    const HeldMatch* match = is_event ? nullptr : &known_.match(firing_.ids.parts[i]);
    const bool merges = !is_event && tables_->shape.patterns[match->pattern].merges;
    if (i < Note::values_max) {
      note.values[i] = merges ? issuers.size() : first_of(issuers).value;
    }
    const ByteView record = is_event ? firing_.event.arguments : known_.fact(match->fact).bytes;
    detail_.clauses.push_back({fingerprint(record), issuers});
  }
  detail_.choices = firing_.answers.choices;
  detail_.externals = firing_.answers.externals;
  detail_.deeds = deeds_.sum.value();
  encoded_.clear();
  Writer out{encoded_};
  write(out, detail_);
  note.detail = SharedBytes{encoded_};
  effects.push_back(std::move(note));
}

}  // namespace parley
