// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/program_narrator.h"

#include <algorithm>

#include "apps/lang/mommie/encode.h"
#include "apps/text/comma_separated.h"

namespace parley {
namespace {

/// `old -> new`. A log may have thousands of entries, so long values lose the ends that they share.
std::string change_text(const std::string& before, const std::string& after) {
  constexpr std::size_t whole_size_max = 120;
  constexpr std::size_t context_size = 24;
  constexpr std::size_t part_size_max = 400;
  if (std::max(before.size(), after.size()) <= whole_size_max) return before + " -> " + after;
  const auto shared =
      static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  const auto shared_end = static_cast<std::size_t>(
      std::mismatch(before.rbegin(), before.rend(), after.rbegin(), after.rend()).first -
      before.rbegin());
  const std::size_t begin = shared - std::min(shared, context_size);
  const std::size_t cut = std::min(shared_end, std::min(before.size(), after.size()) - shared);
  const auto part_of = [&](const std::string& text) {
    const std::size_t size = std::min(text.size() - cut + context_size - begin, part_size_max);
    return (begin > 0 ? "..." : "") + text.substr(begin, size) +
           (begin + size < text.size() ? "..." : "");
  };
  return part_of(before) + " -> " + part_of(after);
}

}  // namespace

std::vector<ProgramNarrator::Firing> ProgramNarrator::take_firings(
    const Role& role, std::vector<NodeOutput::Noted>& notes) const {
  std::vector<Firing> firings;
  for (RoleEvent& event : is_checked_ ? take_role_events(*role.clone()) : take_role_events(role)) {
    Firing& firing = firings.emplace_back(Firing{std::move(event)});
    if (!firing.event.transition) continue;
    const NoteDeclaration* fired = role.shape().transitions[*firing.event.transition].fired;
    const auto noted = std::ranges::find_if(notes, [&](const NodeOutput::Noted& one) {
      return one.instance == instance_ && one.note.declaration == fired;
    });
    if (noted == notes.end()) continue;
    firing.detail = decode_fired_detail(noted->note.detail).value_or(FiredDetail{});
    notes.erase(noted);
  }
  return firings;
}

void ProgramNarrator::learn(StatementType type, ByteView record) {
  records_.try_emplace({type.value, fingerprint(record)}, record.begin(), record.end());
}

std::optional<mommie::check::StoryStep> ProgramNarrator::describe(PrincipalId node,
                                                                  const Firing& firing) {
  const RoleEvent& event = firing.event;
  const std::vector<mommie::Value> before = state_.member(node).variables;
  state_.apply(node, event);
  mommie::check::StoryStep step{.member = program_.principals()[node.value],
                                .title = "recovers " + program_.instance(),
                                .changes = changes_since(node, before)};
  if (!event.transition) return step.changes.empty() ? std::nullopt : std::optional{step};
  describe_trigger(node, firing, step);
  for (const RoleEvent::Published& statement : event.published) {
    learn(statement.type, statement.record);
    step.said.push_back(
        {.text = mommie::words_of(program_.vocabulary(), statement.type, statement.record),
         .issuers = {step.member},
         .others = names_of(statement.verifiers)});
  }
  for (const RoleEvent::Emitted& output : event.outputs) {
    step.outputs.push_back(mommie::words_of(program_.vocabulary(), program_.role(node).outputs,
                                            output.port, output.arguments));
  }
  if (event.undefined_line)
    step.details.emplace_back("fault", "an expression is undefined or out of range");
  return step;
}

void ProgramNarrator::describe_trigger(PrincipalId node, const Firing& firing,
                                       mommie::check::StoryStep& step) const {
  // A node numbers the transitions of all its roles in one sequence.
  const std::vector<mommie::Role>& roles = program_.program().roles;
  std::size_t number = firing.event.transition.value();
  const mommie::Role& combined = program_.role(node);
  const std::uint32_t event = combined.transitions[number].event;
  auto part = program_.played(node).parts().begin();
  for (; number >= roles[part->role].transitions.size(); ++part)
    number -= roles[part->role].transitions.size();
  const mommie::Transition& transition = roles[part->role].transitions[number];
  step.title = roles[part->role].name + '.' + transition.name;
  step.remark = program_.place_of(transition.span);
  if (transition.trigger == mommie::TriggerForm::Input) {
    step.title += " on " + mommie::words_of(program_.vocabulary(), combined.inputs,
                                            PortId{static_cast<std::uint16_t>(event)},
                                            firing.event.arguments);
  } else if (transition.trigger == mommie::TriggerForm::Timeout) {
    step.title += " on TIMEOUT " + combined.timers[event];
  }
  // An input or a timeout counts as the first clause of the detail.
  const std::vector<FiredDetail::Clause>& matched = firing.detail.clauses;
  if (matched.size() < transition.clauses.size()) return;
  auto match = matched.end() - std::ssize(transition.clauses);
  for (const mommie::Pattern& clause : transition.clauses) {
    step.heard.push_back({matched_text(clause, match->record), names_of(match->issuers)});
    ++match;
  }
}

/// The issuers of a quorum may differ in the fields that the clause calls ANY.
std::string ProgramNarrator::matched_text(const mommie::Pattern& clause,
                                          std::uint64_t digest) const {
  const mommie::Record& declared = program_.program().records[clause.record];
  std::vector<std::string> fields(declared.fields.size(), "ANY");
  // A Byzantine node's statement is unknown if it came inside another one.
  if (const auto found = records_.find({clause.record, digest}); found != records_.end()) {
    Reader in{found->second};
    const mommie::Value record = mommie::decode(
        program_.program(), {.kind = mommie::TypeKind::Record, .index = clause.record}, in);
    for (std::uint32_t i = 0; i < fields.size() && in.finished(); ++i) {
      if (std::ranges::contains(clause.any_fields, i)) continue;
      fields[i] =
          mommie::words_of(program_.vocabulary(), declared.fields[i].type, record.list()[i]);
    }
  }
  return declared.name + '(' + comma_separated(fields) + ')';
}

std::vector<std::string> ProgramNarrator::crash(PrincipalId node) {
  const std::vector<mommie::Value> before = state_.member(node).variables;
  state_.crash(node);
  return changes_since(node, before);
}

std::vector<std::string> ProgramNarrator::changes_since(
    PrincipalId node, const std::vector<mommie::Value>& before) const {
  const std::vector<mommie::Value>& after = state_.member(node).variables;
  std::vector<std::string> changes;
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (before[i] == after[i]) continue;
    const mommie::Variable& variable = program_.role(node).variables[i];
    changes.push_back(
        variable.name + ": " +
        change_text(mommie::words_of(program_.vocabulary(), variable.type, before[i]),
                    mommie::words_of(program_.vocabulary(), variable.type, after[i])));
  }
  return changes;
}

std::vector<std::string> ProgramNarrator::names_of(const PrincipalSet& principals) const {
  std::vector<std::string> names;
  principals.for_each([&](PrincipalId one) {
    // A Byzantine node can make a correct one address a principal that does not exist.
    if (one.value < program_.principals().size()) names.push_back(program_.principals()[one.value]);
  });
  return names;
}

}  // namespace parley
