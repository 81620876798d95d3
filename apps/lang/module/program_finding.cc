// SPDX-License-Identifier: Apache-2.0
//
// What a node did otherwise than its program, in the program's words.
#include <algorithm>

#include "apps/lang/module/program_watch.h"
#include "apps/lang/mommie/encode.h"
#include "core/base/digest.h"
#include "core/base/overloaded.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr const char* otherwise =
    "the program that ran differs from this source, or its trace was modified";

const Note* note_of(const Effect& effect) {
  return std::get_if<Note>(&effect);
}

std::string digest_words(std::uint64_t digest) {
  Bytes bytes;
  Writer{bytes}.u64(digest);
  return to_hex(bytes);
}

}  // namespace

std::optional<std::uint16_t> ProgramWatch::transition_of(std::string_view note) const {
  const std::vector<TransitionShape>& all = watch_.machine().role().shape().transitions;
  const auto found = std::find_if(all.begin(), all.end(), [&](const TransitionShape& one) {
    return one.fired != nullptr && note == one.fired->name;
  });
  if (found == all.end()) return std::nullopt;
  return static_cast<std::uint16_t>(found - all.begin());
}

std::optional<ProgramFinding> ProgramWatch::compare_variables(const Role& running) const {
  const auto encoded = [](const Role& role) {
    Bytes bytes;
    StateWriter out{bytes};
    role.encode(out);
    return bytes;
  };
  const Bytes found = encoded(running);
  const Bytes expected = encoded(watch_.machine().role());
  if (found == expected) return std::nullopt;
  Reader theirs{found};
  Reader ours{expected};
  for (const mommie::Variable& variable : declared().variables) {
    const mommie::Value has = mommie::decode(program(), variable.type, theirs);
    const mommie::Value should = mommie::decode(program(), variable.type, ours);
    if (theirs.ok() && has == should) continue;
    return ProgramFinding{.what = "its variable " + variable.name + " has a different value",
                          .place = place_of(variable.span),
                          .expected = mommie::words_of(vocabulary(), variable.type, should),
                          .found = theirs.ok() ? mommie::words_of(vocabulary(), variable.type, has)
                                               : "no valid value",
                          .help = otherwise};
  }
  return ProgramFinding{.what = "it has more variables than its source", .help = otherwise};
}

ProgramFinding ProgramWatch::explain(const Divergence& divergence) const {
  const auto& [due, found] = divergence;
  if (found != nullptr) {
    if (const auto fired = transition_of(found->name)) return explain_firing(*fired, divergence);
  }
  const std::string expected =
      due == nullptr ? "nothing"
                     : words_of(note_of(*due)->declaration->name, note_of(*due)->detail);
  const std::string instead = found == nullptr ? "nothing" : printable(found->name);
  if (due != nullptr) {
    if (const auto missing = transition_of(note_of(*due)->declaration->name)) {
      ProgramFinding finding = about(*missing, "did not fire");
      finding.expected = expected;
      finding.found = instead;
      return finding;
    }
  }
  return {.what = "it emitted a different note than its source does",
          .expected = expected,
          .found = instead,
          .help = otherwise};
}

ProgramFinding ProgramWatch::explain_firing(std::uint16_t transition,
                                            const Divergence& divergence) const {
  const NamedNote& found = *divergence.found;
  const std::optional<FiredDetail> detail = decode_fired_detail(found.detail);
  if (!detail) {
    ProgramFinding finding = about(transition, "fired with a malformed record of the firing");
    finding.expected = "a record of its matches, inputs and effects";
    finding.found = to_hex(found.detail);
    return finding;
  }
  const auto is_this = [&](std::string_view name, ByteView other) {
    const std::optional<FiredDetail> read = decode_fired_detail(other);
    return name == found.name && read && read->clauses == detail->clauses;
  };
  const auto is_due = [&](const Effect& effect) {
    const Note* note = note_of(effect);
    return note != nullptr && is_this(note->declaration->name, note->detail);
  };
  const Effects& effects = watch_.effects();
  const std::string fired = words_of(found.name, found.detail);
  if (divergence.due != nullptr && is_due(*divergence.due)) {
    ProgramFinding finding = about(transition, "did not do what its body specifies");
    finding.expected = deeds_of(*divergence.due);
    finding.found = "other effects, with digest " + digest_words(detail->deeds);
    return finding;
  }
  const std::span<const NamedNote> notes = watch_.notes();
  const bool is_again = std::any_of(notes.data(), &found, [&](const NamedNote& before) {
    return is_this(before.name, before.detail);
  });
  if (!is_again && std::any_of(effects.begin(), effects.end(), is_due)) {
    ProgramFinding finding = about(transition, "fired out of order");
    const Note& due = *note_of(*divergence.due);
    finding.expected = words_of(due.declaration->name, due.detail) + " before it";
    finding.found = fired;
    return finding;
  }
  ProgramFinding finding = about(transition, "");
  finding.found = fired;
  if (is_again) {
    finding.what += "fired twice for the same binding";
    finding.expected = "each binding fires once";
  } else {
    explain_obstacle(transition, *detail, finding);
  }
  return finding;
}

void ProgramWatch::explain_obstacle(std::uint16_t transition, const FiredDetail& detail,
                                    ProgramFinding& finding) const {
  const Obstacle obstacle = watch_.machine().obstacle(transition, detail);
  const RoleShape& shape = watch_.machine().role().shape();
  const auto clause = [&] {
    const std::uint16_t pattern = shape.transitions[transition].patterns[obstacle.clause];
    return program().records[shape.patterns[pattern].type.value].name;
  };
  switch (obstacle.kind) {
    case Obstacle::Kind::NoEvent:
      finding.what += "fired without a trigger";
      finding.expected = "an unconsumed input or timeout that it waits for";
      return;
    case Obstacle::Kind::Unsaid:
      finding.what += "fired on a statement that was never received";
      finding.expected =
          "a statement " + clause() + " that the node has received and not forgotten";
      return;
    case Obstacle::Kind::Unvouched:
      finding.what += "fired on a statement that was not received from all of its named issuers";
      finding.expected = "issuers of " + clause() + " from which the node has received it";
      return;
    case Obstacle::Kind::Unfit:
      finding.what += "fired on statements that do not match its clauses";
      finding.expected = "statements that match its WHEN";
      return;
    case Obstacle::Kind::Fired:
      finding.what += "fired twice for the same binding";
      finding.expected = "each binding fires once";
      return;
    case Obstacle::Kind::Disabled:
      finding.what += "fired although its conditions do not hold";
      finding.expected = "WHERE, UNLESS and its constraints to allow it";
      return;
  }
}

ProgramFinding ProgramWatch::about(std::uint16_t transition, const std::string& what) const {
  const mommie::Transition& declared = this->declared().transitions[transition];
  return {
      .what = declared.name + ' ' + what, .place = place_of(declared.name_span), .help = otherwise};
}

std::string ProgramWatch::words_of(const NodeInput& input) const {
  const std::string others = "an input for another instance";
  return std::visit(overloaded{
                        [](const Boot&) { return std::string{"the start of the node"}; },
                        [&](const Arrived& arrived) {
                          const FrameView& frame = arrived.frame;
                          if (frame.instance != instance_ || frame.type == type_acknowledgement)
                            return others;
                          if (frame.type.value >= type_abridged.value || frame.in_pieces) {
                            return "a bundled or abridged frame of " +
                                   names_of(PrincipalSet{frame.issuer});
                          }
                          return mommie::words_of(vocabulary(), frame.type, frame.record) + " of " +
                                 names_of(PrincipalSet{frame.issuer});
                        },
                        [&](const Request& request) {
                          if (request.instance != instance_) return others;
                          return "INPUT " + mommie::words_of(vocabulary(), declared().inputs,
                                                             request.port, request.value);
                        },
                        [&](const NodeTimerFired& fired) {
                          const bool known = fired.key.instance == instance_ &&
                                             fired.key.owner == TimerKey::Owner::Machine &&
                                             fired.key.timer < declared().timers.size();
                          return known ? "TIMEOUT " + declared().timers[fired.key.timer] : others;
                        },
                        [&](const auto&) { return others; },
                    },
                    input);
}

/// `Repeat on Initial("x") of n1`
std::string ProgramWatch::words_of(std::string_view note, ByteView bytes) const {
  const std::optional<std::uint16_t> number = transition_of(note);
  const std::optional<FiredDetail> detail = decode_fired_detail(bytes);
  if (!number || !detail) return printable(note);
  const RoleShape& shape = watch_.machine().role().shape();
  const TransitionShape& transition = shape.transitions[*number];
  std::string words = transition.name;
  const std::size_t events = transition.trigger == TriggerKind::Statements ? 0 : 1;
  for (std::size_t i = events; i < detail->clauses.size() && i < transition.patterns.size(); ++i) {
    const StatementType type = shape.patterns[transition.patterns[i]].type;
    words += (i == events ? " on " : " and ") + words_of(detail->clauses[i], type);
  }
  return words;
}

std::string ProgramWatch::words_of(const FiredDetail::Clause& clause, StatementType type) const {
  const Fact* fact = watch_.machine().fact_of(type, clause.record);
  const std::string statement = fact == nullptr ? program().records[type.value].name +
                                                      " of digest " + digest_words(clause.record)
                                                : mommie::words_of(vocabulary(), type, fact->bytes);
  return statement + " of " + names_of(clause.issuers);
}

/// The engine gives each instance of a keyed timer a number of its own.
std::string ProgramWatch::timer_name(TimerId timer) const {
  const std::vector<std::string>& timers = declared().timers;
  return timer.value < timers.size() ? timers[timer.value] : "a timer with a key";
}

std::string ProgramWatch::names_of(const PrincipalSet& principals) const {
  std::string names;
  principals.for_each([&](PrincipalId one) {
    names += (names.empty() ? "" : ", ") + (one.value < principals_.size()
                                                ? printable(principals_[one.value])
                                                : '#' + std::to_string(one.value));
  });
  return principals.size() == 1 ? names : '{' + names + '}';
}

/// What the body did. The engine puts a firing's note behind its outputs and timers, and before
/// its statements.
std::string ProgramWatch::deeds_of(const Effect& firing) const {
  std::string words;
  const auto add = [&](const Effect& effect) {
    const std::string deed = std::visit(
        overloaded{
            [&](const Publish& said) {
              PrincipalSet to = said.verifiers;
              return "PUBLISH " + mommie::words_of(vocabulary(), said.type, said.record) + " to " +
                     names_of(to |= said.auditors);
            },
            [&](const Output& told) {
              return "OUTPUT " +
                     mommie::words_of(vocabulary(), declared().outputs, told.port, told.value);
            },
            [&](const SetTimer& timer) { return "START " + timer_name(timer.timer); },
            [&](const CancelTimer& timer) { return "STOP " + timer_name(timer.timer); },
            [](const auto&) { return std::string{}; },
        },
        effect);
    if (!deed.empty()) words += (words.empty() ? "" : "; ") + deed;
  };
  const auto is_of_body = [](const Effect& effect) {
    return std::holds_alternative<Output>(effect) || std::holds_alternative<SetTimer>(effect) ||
           std::holds_alternative<CancelTimer>(effect);
  };
  const auto is_after_it = [](const Effect& effect) {
    return std::holds_alternative<Publish>(effect) || std::holds_alternative<Progress>(effect);
  };
  const Effects& effects = watch_.effects();
  const Effect* first = &firing;
  while (first != effects.data() && is_of_body(*(first - 1))) --first;
  for (; first != &firing; ++first) add(*first);
  const Effect* const end = effects.data() + effects.size();
  for (const Effect* next = &firing + 1; next != end && is_after_it(*next); ++next) add(*next);
  return words.empty() ? "no visible effect" : words;
}

}  // namespace parley
