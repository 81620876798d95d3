// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/features.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/held_proofs.h"
#include "apps/lang/mommie/walk.h"

namespace parley::steering {
namespace {

std::uint64_t feature_of(std::uint64_t subject, std::uint64_t value) {
  return Prng{Prng{subject}.next() + value}.next();
}

bool maps_conflict(const mommie::Value& left, const mommie::Value& right) {
  return std::ranges::any_of(left.list(), [&](const mommie::Value& pair) {
    const mommie::Value* other = mommie::at_key(right.list(), pair.list()[0]);
    return other != nullptr && *other != pair.list()[1];
  });
}

}  // namespace

Features::Features(const Context& context) : context_(context), initial_(context.setting.checked) {
  add_variables();
  for (std::size_t type = 0; type < context.forms_quorums.size(); ++type) {
    if (context.forms_quorums[type]) add_ballots(StatementType{static_cast<std::uint16_t>(type)});
  }
}

void Features::add_variables() {
  const mommie::Program& program = context_.setting.checked.program();
  std::set<std::pair<std::uint32_t, std::uint32_t>> in_properties;
  const auto collect = [&](const mommie::Expr& part) {
    if (part.op == mommie::Op::VariableOf) in_properties.emplace(part.role, part.index);
  };
  for (const mommie::Property& property : program.properties) {
    if (property.kind == mommie::PropertyKind::Invariant)
      mommie::for_each_expression(property.parts.front(), collect);
  }
  for (const mommie::Definition& definition : program.definitions)
    mommie::for_each_expression(definition.value, collect);
  for (std::uint32_t role = 0; role < program.roles.size(); ++role) {
    for (std::uint32_t index = 0; index < program.roles[role].variables.size(); ++index) {
      if (!in_properties.contains({role, index})) continue;
      Variable variable{.is_map = program.roles[role].variables[index].type.kind ==
                                  mommie::TypeKind::Map};
      context_.correct.for_each([&](NodeId node) {
        const auto* part = context_.setting.checked.played(node).part(role);
        if (part != nullptr) variable.places.emplace_back(node, part->variables + index);
      });
      if (!variable.places.empty()) variables_.push_back(std::move(variable));
    }
  }
}

/// Numbers usually say what a vote is about, and the other fields what it is for.
void Features::add_ballots(StatementType type) {
  const std::vector<mommie::Slot>& fields =
      context_.setting.target.program.records[type.value].fields;
  std::vector<std::uint32_t> subjects;
  std::vector<std::uint32_t> choices;
  for (std::uint32_t i = 0; i < fields.size(); ++i) {
    if (fields[i].type.kind == mommie::TypeKind::Principal) continue;
    (fields[i].type.kind == mommie::TypeKind::Int ? subjects : choices).push_back(i);
  }
  if (choices.empty() && subjects.size() > 1) {
    choices.push_back(subjects.back());
    subjects.pop_back();
  }
  if (subjects.size() < 2) subjects.push_back(mommie::nowhere);
  const mommie::HeldProofs proofs{context_.setting.target.program};
  for (const std::uint32_t subject : subjects) {
    for (const std::uint32_t choice : choices) {
      if (!proofs.may_hold(fields[choice].type)) ballots_.push_back({type, subject, choice});
    }
  }
}

std::uint64_t Features::thirds(std::size_t nodes) const {
  return (3 * nodes + context_.correct.size() - 1) / context_.correct.size();
}

/// 0: all nodes have the initial value. 1: they agree on another. 2: they differ. 3: they have maps
/// with different values for one key.
std::uint64_t Features::disagreement(const Variable& variable, const ProgramState& state) const {
  std::vector<const mommie::Value*> values;
  for (const auto& [node, position] : variable.places) {
    const mommie::Value& value = state.member(node).variables[position];
    if (std::ranges::any_of(values, [&](const auto* seen) { return *seen == value; })) continue;
    for (const mommie::Value* seen : values) {
      if (variable.is_map && maps_conflict(*seen, value)) return 3;
    }
    values.push_back(&value);
  }
  if (values.size() > 1) return 2;
  const auto& [first, index] = variable.places.front();
  return *values.front() == initial_.member(first).variables[index] ? 0 : 1;
}

/// How many nodes have used each output.
std::uint64_t Features::outputs(const ProgramState& state) const {
  std::map<std::size_t, std::size_t> nodes_by_port;
  context_.correct.for_each([&](NodeId node) {
    const auto& ports = state.member(node).outputs;
    for (std::size_t port = 0; port < ports.size(); ++port)
      nodes_by_port[port] += ports[port].empty() ? 0U : 1U;
  });
  std::uint64_t all = 0;
  for (const auto& [port, nodes] : nodes_by_port) all = feature_of(all, thirds(nodes));
  return all;
}

/// Describes the strongest case in which many nodes voted against an earlier vote: the support of
/// that vote, how far the voting had moved beyond its subject, and whether they then returned to
/// it. 0 if there is none.
std::uint64_t Features::split(const Ballot& ballot, const std::vector<Vote>& votes) const {
  const auto agree = [&](std::size_t a, std::size_t b, std::uint32_t field) {
    return field == mommie::nowhere || votes[a].statement->record.value.list()[field] ==
                                           votes[b].statement->record.value.list()[field];
  };
  // An empty choice is an abstention.
  const auto support = [&](std::size_t vote) {
    const mommie::Value& choice = votes[vote].statement->record.value.list()[ballot.choice];
    const bool abstains = (choice.is_list() || choice.is_bytes()) && mommie::length(choice) == 0;
    return abstains ? 0 : std::min<std::uint64_t>(2, thirds(votes[vote].issuers.size()));
  };
  const auto is_beyond = [&](std::size_t later, std::size_t first) {
    return votes[later].statement->record.value.list()[ballot.subject] >
           votes[first].statement->record.value.list()[ballot.subject];
  };
  std::uint64_t strongest = 0;
  for (std::size_t first = 0; first < votes.size(); ++first) {
    if (support(first) == 0) continue;
    std::uint64_t against = 0;
    std::uint64_t again = 0;
    std::uint64_t beyond = 0;
    std::uint64_t depth = 0;
    for (std::size_t later = first + 1; later < votes.size(); ++later) {
      if (!agree(first, later, ballot.subject)) {
        if (beyond < 2 && support(later) > 1 && is_beyond(later, first)) ++beyond;
      } else if (agree(first, later, ballot.choice)) {
        if (against > 0 && support(later) > 1) again = 1;
      } else if (support(later) > 1) {
        against = 1;
        depth = beyond;
      }
    }
    if (against > 0) strongest = std::max(strongest, (support(first) << 3) | (depth << 1) | again);
  }
  return strongest;
}

std::vector<std::vector<Features::Vote>> Features::votes_in(const Execution& execution) const {
  std::vector<std::vector<Vote>> votes(context_.forms_quorums.size());
  for (const Message& message : execution.messages()) {
    const Statement& statement = *message.statement;
    if (!context_.forms_quorums[statement.record.type.value] ||
        !context_.correct.contains(statement.issuer))
      continue;
    if (context_.clients.includes(statement.verifiers)) continue;
    std::vector<Vote>& of_type = votes[statement.record.type.value];
    const auto same = std::find_if(of_type.rbegin(), of_type.rend(), [&](const Vote& vote) {
      return vote.statement->has_record_of(statement);
    });
    if (same == of_type.rend()) {
      of_type.push_back({&statement, {statement.issuer}});
    } else {
      same->issuers.insert(statement.issuer);
    }
  }
  return votes;
}

/// A leader is recognized by what it alone broadcasts. Each change of the issuer of such a type is
/// a feature, and so is the moment before a new Byzantine issuer is heard.
std::vector<std::uint64_t> Features::leaders(const Execution& execution) const {
  constexpr std::uint64_t changes_max = 4;
  struct Lead {
    std::optional<PrincipalId> issuer;
    std::uint64_t changes = 0;
    bool may_lie = false;
  };
  std::map<std::uint64_t, Lead> leads;
  for (const Message& message : execution.messages()) {
    const Statement& statement = *message.statement;
    const std::uint64_t type = statement.record.type.value;
    if (!is_proposal(context_, statement)) continue;
    Lead& lead = leads[type];
    if (std::exchange(lead.issuer, statement.issuer) == statement.issuer) continue;
    lead.changes = std::min(changes_max, lead.changes + 1);
    lead.may_lie = context_.faulty.contains(statement.issuer) && !message.due.empty();
  }
  std::vector<std::uint64_t> found;
  found.reserve(leads.size());
  for (const auto& [type, lead] : leads)
    found.push_back(feature_of(~type, 2 * lead.changes + (lead.may_lie ? 1U : 0U)));
  return found;
}

std::vector<std::uint64_t> Features::of(const Execution& execution) const {
  std::vector<std::uint64_t> observed;
  if (context_.clients.empty()) observed.push_back(outputs(execution.state()));
  for (std::size_t i = 0; i < variables_.size(); ++i) {
    observed.push_back(feature_of(i, disagreement(variables_[i], execution.state())));
  }
  std::vector<std::uint64_t> situations = leaders(execution);
  if (const std::optional<StatementType> lie = execution.believed_lie()) {
    situations.push_back(feature_of(variables_.size() + ballots_.size(), lie->value));
  }
  const std::vector<std::vector<Vote>> votes = votes_in(execution);
  for (std::size_t i = 0; i < ballots_.size(); ++i) {
    const std::uint64_t conflict = split(ballots_[i], votes[ballots_[i].type.value]);
    if (conflict != 0) situations.push_back(feature_of(variables_.size() + i, conflict));
  }
  std::vector<std::uint64_t> features = observed;
  for (const std::uint64_t situation : situations) {
    features.push_back(situation);
    for (const std::uint64_t other : observed) features.push_back(feature_of(situation, other));
  }
  return features;
}

}  // namespace parley::steering
