// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/program/property_monitor.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/walk.h"
#include "core/pool/undefined_note.h"

namespace parley {
namespace {

constexpr std::size_t steps_shown_max = 10;
constexpr StateParts whole_state = ~StateParts{0};

std::string declaration_of(const CheckedProperty& checked) {
  const char* keyword = checked.kind == CheckKind::Invariant ? "INVARIANT "
                        : checked.kind == CheckKind::Audit   ? "AUDIT "
                                                             : "PROPERTY ";
  return keyword + checked.property.name;
}

}  // namespace

PropertyFailure undefined_failure(const CheckedProgram& program, PrincipalId node,
                                  const Note& note) {
  const UndefinedExpression where = undefined_expression_of(note);
  const mommie::Transition& transition = program.role(node).transitions[where.transition];
  const std::string part = note.declaration == &undefined_condition_note ? "the condition of " : "";
  return {.name = transition.name,
          .place = program.place_of(transition.span),
          .what = part + "TRANSITION " + transition.name + " evaluates an undefined expression" +
                  (where.line == 0 ? "" : " in line " + std::to_string(where.line)) + " at " +
                  program.principals()[node.value]};
}

PropertyMonitor::PropertyMonitor(const CheckedProgram& program, const Selection& selection)
    : program_(program),
      state_(program, selection.faulty),
      evaluator_(program.program(), program.constants(), &state_, program.hash()),
      reports_undefined_(selection.undefined) {
  for (const CheckedProperty& checked : program.properties()) {
    const bool is_selected =
        checked.kind == CheckKind::LeadsTo ? selection.liveness : selection.safety;
    watched_.push_back({.checked = &checked, .is_active = is_selected && checked.why_not.empty()});
    if (before_ || !watched_.back().is_active ||
        checked.property.kind != mommie::PropertyKind::Step)
      continue;
    before_.emplace(program, selection.faulty).precede(state_);
  }
  evaluate(whole_state);
}

PropertyMonitor::PropertyMonitor(const PropertyMonitor& other)
    : program_(other.program_),
      state_(other.state_),
      before_(other.before_),
      evaluator_(program_.program(), program_.constants(), &state_, program_.hash()),
      watched_(other.watched_),
      latest_steps_(other.latest_steps_),
      changed_by_faulty_(other.changed_by_faulty_),
      changed_for_steps_(other.changed_for_steps_),
      states_(other.states_),
      failure_(other.failure_),
      reports_undefined_(other.reports_undefined_) {
  if (before_) before_->precede(state_);
}

void PropertyMonitor::on_event(PrincipalId node, const RoleEvent& event) {
  if (!failure_) on_step({node, event}, state_.apply(node, event));
  if (failure_ || !reports_undefined_ || !event.undefined_line) return;
  const mommie::Transition& transition = program_.role(node).transitions[*event.transition];
  const std::uint32_t line = *event.undefined_line;
  fail({.property = {.name = transition.name, .span = transition.span}}, "", 0);
  failure_->what = "TRANSITION " + transition.name + " evaluates an undefined expression" +
                   (line == 0 ? "" : " in line " + std::to_string(line));
}

void PropertyMonitor::on_crash(PrincipalId node) {
  if (!failure_) on_step({node, std::nullopt}, state_.crash(node));
}

void PropertyMonitor::on_faulty_statement(PrincipalId issuer, StatementType type, ByteView record) {
  if (!program_.members().contains(issuer)) return;
  changed_by_faulty_ |= state_.add_faulty_statement(issuer, type, record);
  if (before_) before_->add_faulty_statement(issuer, type, record);
}

void PropertyMonitor::on_step(Step step, StateParts changed) {
  if (latest_steps_.size() == steps_shown_max) latest_steps_.pop_front();
  latest_steps_.push_back(std::move(step));
  changed |= std::exchange(changed_by_faulty_, 0);
  changed_for_steps_ |= changed;
  evaluate(changed);
  if (!before_) return;
  const Step& latest = latest_steps_.back();
  latest.event ? before_->apply(latest.node, *latest.event) : before_->crash(latest.node);
  if (is_in_model(latest)) changed_for_steps_ = changed;
}

void PropertyMonitor::evaluate(StateParts changed) {
  ++states_;
  std::vector<std::string> violated;
  for (Watched& watched : watched_) {
    if (!watched.is_active) continue;
    const CheckKind kind = watched.checked->kind;
    if (kind == CheckKind::LeadsTo) {
      follow_leadsto(watched, changed);
    } else if (watched.checked->property.kind == mommie::PropertyKind::Step) {
      check_step(watched, violated);
    } else if ((watched.condition.reads & changed) == 0) {
      continue;
    } else if (kind != CheckKind::Sometimes) {
      check_invariant(watched, violated);
    } else if (!watched.is_reached) {
      refresh(watched.condition, watched.checked->property, 0);
      watched.is_reached = watched.condition.holds;
    }
  }
  for (std::size_t i = 1; i < violated.size(); ++i) {
    failure_->what += (i == 1 ? "; also violated: " : ", ") + violated[i];
  }
}

bool PropertyMonitor::refresh(Condition& condition, const mommie::Property& property,
                              std::size_t part, const mommie::Value::List& bound) {
  evaluator_.enter(property.frame);
  for (std::size_t i = 0; i < bound.size(); ++i) {
    evaluator_.slot(property.binders[i].slot) = bound[i];
  }
  evaluator_.take_undefined();
  state_.take_reads();
  const bool holds = evaluator_.holds(property.parts[part]);
  const bool is_undefined = evaluator_.take_undefined();
  condition = {holds && !is_undefined, state_.take_reads()};
  return is_undefined;
}

void PropertyMonitor::check_invariant(Watched& watched, std::vector<std::string>& violated) {
  const CheckedProperty& checked = *watched.checked;
  // An AUDIT compares all pairs of statements. It held before this step, so only the statements
  // with the key of a new one can violate it.
  if (checked.audit) state_.show_only(same_key_as_latest(*checked.audit));
  const bool is_undefined = refresh(watched.condition, checked.property, 0);
  report(watched, evaluator_, is_undefined, violated);
  state_.show_only({});
}

void PropertyMonitor::check_step(Watched& watched, std::vector<std::string>& violated) {
  if (!before_ || latest_steps_.empty() || !is_in_model(latest_steps_.back())) return;
  if ((watched.condition.reads & changed_for_steps_) == 0) return;
  const mommie::Property& property = watched.checked->property;
  mommie::Evaluator evaluator{program_.program(), program_.constants(), &*before_, program_.hash()};
  evaluator.enter(property.frame);
  state_.take_reads();
  const bool holds = evaluator.holds(property.parts.front());
  const bool is_undefined = evaluator.take_undefined();
  watched.condition = {holds && !is_undefined, before_->take_reads() | state_.take_reads()};
  report(watched, evaluator, is_undefined, violated);
}

void PropertyMonitor::report(const Watched& watched, const mommie::Evaluator& evaluator,
                             bool is_undefined, std::vector<std::string>& violated) {
  if (watched.condition.holds) return;
  const CheckedProperty& checked = *watched.checked;
  violated.push_back(declaration_of(checked));
  if (failure_) return;
  const std::string at = program_.place_of(evaluator.undefined_at());
  const bool is_of_step = checked.property.kind == mommie::PropertyKind::Step;
  fail(checked,
       is_undefined ? "is undefined, because of the expression at " + at
       : is_of_step ? "does not hold for the last step"
                    : "does not hold",
       watched.condition.reads);
  if (!is_of_step || !before_ || !failure_) return;
  failure_->details =
      "\n  state before the step:" + before_->text(watched.condition.reads) + failure_->details;
}

std::function<bool(const mommie::Value&)> PropertyMonitor::same_key_as_latest(
    const mommie::Audit& audit) const {
  mommie::Value::List latest;
  if (!latest_steps_.empty() && latest_steps_.back().event) {
    const mommie::Type type{.kind = mommie::TypeKind::Record, .index = audit.record};
    for (const RoleEvent::Published& statement : latest_steps_.back().event->published) {
      if (statement.type.value != audit.record) continue;
      Reader in{statement.record};
      latest.push_back(mommie::decode(program_.program(), type, in));
    }
  }
  return [&audit, latest = std::move(latest)](const mommie::Value& record) {
    return std::any_of(latest.begin(), latest.end(), [&](const mommie::Value& other) {
      return std::all_of(audit.key.begin(), audit.key.end(), [&](std::uint32_t field) {
        return field == mommie::nowhere || record.list()[field] == other.list()[field];
      });
    });
  };
}

void PropertyMonitor::follow_leadsto(Watched& watched, StateParts changed) {
  if (changed == 0) return;
  if ((watched.condition.reads & changed) != 0) {
    watched.condition.reads = 0;
    mommie::Value::List bound;
    add_obligations(watched, bound);
  }
  const mommie::Property& property = watched.checked->property;
  for (auto& [bound, obligation] : watched.obligations) {
    if ((obligation.cause.reads & changed) != 0) refresh(obligation.cause, property, 0, bound);
    if ((obligation.consequence.reads & changed) != 0) {
      refresh(obligation.consequence, property, 1, bound);
    }
    watched.is_reached |= obligation.cause.holds;
    if (obligation.consequence.holds) {
      obligation.since.reset();
    } else if (obligation.cause.holds && !obligation.since) {
      obligation.since = states_;
    }
  }
}

/// Adds an obligation for each new combination of values that begins with `bound`.
void PropertyMonitor::add_obligations(Watched& watched, mommie::Value::List& bound) {
  const std::vector<mommie::Binding>& binders = watched.checked->property.binders;
  if (bound.size() == binders.size()) {
    watched.obligations.try_emplace(bound);
    return;
  }
  for (const mommie::Value& value : values_of(watched, binders[bound.size()])) {
    bound.push_back(value);
    add_obligations(watched, bound);
    bound.pop_back();
  }
}

/// A name after AT ranges over the role's members. A name in the arguments of an INPUT or OUTPUT
/// ranges over the values that have occurred there.
mommie::Value::List PropertyMonitor::values_of(Watched& watched, const mommie::Binding& binder) {
  if (!binder.value.empty()) return evaluator_.evaluate_alone(binder.value.front()).list();
  mommie::Value::List found;
  const auto collect = [&](const mommie::Expr& event, std::size_t position) {
    watched.condition.reads |= ProgramState::part_of_port(event.role, event.is_output, event.index);
    program_.members().for_each([&](PrincipalId node) {
      const std::set<mommie::Value>* calls = state_.calls(event, node);
      if (calls == nullptr) return;
      for (const mommie::Value& call : *calls) found.push_back(call.list()[position]);
    });
  };
  mommie::for_each_expression(watched.checked->property.parts[0], [&](const mommie::Expr& event) {
    if (event.op != mommie::Op::Happened) return;
    for (std::size_t i = 1; i < event.operands.size(); ++i) {
      const mommie::Expr& operand = event.operands[i];
      if (operand.op == mommie::Op::Local && operand.index == binder.slot) collect(event, i - 1);
    }
  });
  return mommie::Value::set(std::move(found)).list();
}

bool PropertyMonitor::is_waiting_since(std::uint64_t state) const {
  return std::any_of(watched_.begin(), watched_.end(), [&](const Watched& watched) {
    return std::any_of(
        watched.obligations.begin(), watched.obligations.end(),
        [&](const auto& one) { return one.second.since && *one.second.since <= state; });
  });
}

void PropertyMonitor::give_up_waiting(std::uint64_t state) {
  for (Watched& watched : watched_) {
    for (const auto& [bound, obligation] : watched.obligations) {
      watched.is_undecided |= obligation.since && *obligation.since <= state;
    }
  }
}

void PropertyMonitor::fail_waiting() {
  for (const Watched& watched : watched_) {
    const mommie::Property& property = watched.checked->property;
    for (const auto& [bound, obligation] : watched.obligations) {
      if (failure_ || !obligation.since) continue;
      std::string verdict = "does not hold";
      for (std::size_t i = 0; i < bound.size(); ++i) {
        const mommie::Slot& slot = property.frame[property.binders[i].slot];
        verdict += (i == 0 ? " for " : ", ") + slot.name + " = " +
                   mommie::words_of(program_.vocabulary(), slot.type, bound[i]);
      }
      verdict += ": its cause occurred, but the run became quiet without its consequence";
      fail(*watched.checked, verdict, obligation.cause.reads | obligation.consequence.reads);
    }
  }
}

void PropertyMonitor::fail(const CheckedProperty& checked, const std::string& verdict,
                           StateParts reads) {
  std::string details = latest_steps_.empty() ? "\n  initial state:" : "\n  state:";
  details += state_.text(reads);
  if (!latest_steps_.empty()) details += "\n  last steps:";
  for (const Step& step : latest_steps_) details += "\n    " + step_text(step);
  failure_ = {.name = checked.property.name,
              .place = program_.place_of(checked.property.span),
              .what = declaration_of(checked) + ' ' + verdict,
              .details = std::move(details)};
}

std::string PropertyMonitor::step_text(const Step& step) const {
  const std::string& name = program_.principals()[step.node.value];
  if (!step.event) return name + " crashes";
  if (!step.event->transition) return name + " starts";
  const mommie::Role& role = program_.role(step.node);
  const mommie::Transition& transition = role.transitions[*step.event->transition];
  std::string text = name + " fires " + transition.name;
  if (transition.trigger == mommie::TriggerForm::Input) {
    const PortId port{static_cast<std::uint16_t>(transition.event)};
    text += " on INPUT " +
            mommie::words_of(program_.vocabulary(), role.inputs, port, step.event->arguments);
  } else if (transition.trigger == mommie::TriggerForm::Timeout) {
    text += " on TIMEOUT " + role.timers[transition.event];
  }
  return text;
}

std::vector<CheckTally> PropertyMonitor::tallies() const {
  std::vector<CheckTally> all;
  for (const Watched& watched : watched_) {
    const CheckedProperty& checked = *watched.checked;
    all.push_back({.kind = checked.kind,
                   .instance = program_.instance(),
                   .name = checked.property.name,
                   .evaluations = watched.is_active ? states_ : 0,
                   .why_not = checked.why_not,
                   .runs_reached = watched.is_reached ? 1U : 0U,
                   .runs_undecided = watched.is_undecided ? 1U : 0U});
    if ((checked.reads_faulty || checked.audit) && state_.faulty().empty()) {
      all.back().remarks["no member was Byzantine; `parley check` covers that case"] = 1;
    }
  }
  return all;
}

}  // namespace parley
