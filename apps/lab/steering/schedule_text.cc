// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/schedule_text.h"

namespace parley::steering {
namespace {

std::string node_names(const Context& context, const NodeSet& nodes) {
  std::string names;
  nodes.for_each([&](NodeId node) {
    const PrincipalId identity = context.identities[node.value];
    names.append(names.empty() ? "" : ", ")
        .append(context.setting.checked.principals()[identity.value]);
    if (identity != node) names += '\'';
  });
  return names;
}

/// Cuts each digest to its first bytes.
std::string with_short_digests(std::string text) {
  constexpr std::string_view opening = "HEX(\"";
  constexpr std::size_t digits = 64;
  constexpr std::size_t kept = 8;
  for (std::size_t at = text.find(opening); at != std::string::npos; at = text.find(opening, at)) {
    at += opening.size();
    if (text.find('"', at) == at + digits) text.replace(at + kept, digits - kept, "...");
  }
  return text;
}

std::string action_text(const Context& context, const Execution& execution, const Action& action) {
  const CheckedProgram& program = context.setting.checked;
  const mommie::Role& role = program.role(context.identities[action.nodes.members().front().value]);
  switch (action.kind) {
    case Action::Kind::Deliver: {
      const Statement& statement = *execution.messages()[action.number].statement;
      return mommie::words_of(program.vocabulary(), statement.record.type, statement.bytes);
    }
    case Action::Kind::Input:
      return "INPUT " + mommie::words_of(program.vocabulary(), role.inputs,
                                         PortId{static_cast<std::uint16_t>(action.number)},
                                         action.arguments);
    case Action::Kind::Timeout:
      return "TIMEOUT " + (action.number < role.timers.size() ? role.timers[action.number]
                                                              : "of a timer with a key");
    case Action::Kind::Restart:
      break;
  }
  return "crash and restart";
}

}  // namespace

std::string schedule_text(const Context& context, const Execution& execution) {
  std::string text =
      "\n  steered schedule (' marks a second twin, and * a statement that was made up):";
  std::string previous;
  for (const Action& action : execution.actions()) {
    const std::string what = with_short_digests(action_text(context, execution, action));
    text += what == previous ? "; " : "\n    " + what + ": ";
    previous = what;
    if (action.kind == Action::Kind::Deliver) {
      const Statement& statement = *execution.messages()[action.number].statement;
      text += node_names(context, {statement.sender.value_or(statement.issuer)});
      text += statement.sender ? " -> " : "* -> ";
    }
    text += node_names(context, action.nodes);
  }
  return text;
}

std::vector<mommie::check::StoryStep> schedule_story(const Context& context,
                                                     const Execution& execution) {
  ProgramNarrator narrator = context.narrator.value();
  for (const Message& message : execution.messages())
    narrator.learn(message.statement->record.type, message.statement->bytes);
  std::vector<mommie::check::StoryStep> steps;
  for (const std::shared_ptr<const NodeEvent>& event : execution.events()) {
    if (!event->firing) {
      steps.push_back({.member = context.setting.checked.principals()[event->node.value],
                       .title = "crashes and restarts",
                       .changes = narrator.crash(event->node)});
    } else if (auto step = narrator.describe(event->node, *event->firing)) {
      steps.push_back(*std::move(step));
    }
  }
  return steps;
}

}  // namespace parley::steering
