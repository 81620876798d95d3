// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/program/program_state.h"

#include <utility>

#include "apps/lang/mommie/encode.h"

namespace parley {
namespace {

// Variables, record types and ports have separate ranges of bits.
StateParts part_of_variable(std::uint32_t role, std::uint32_t index) {
  return StateParts{1} << ((role * 11 + index) % 32);
}
StateParts part_of_record(std::uint32_t record) {
  return StateParts{1} << (32 + record % 16);
}

mommie::Type type_of_record(std::uint32_t record) {
  return {.kind = mommie::TypeKind::Record, .index = record};
}

/// Joins the items, of which a long run may have thousands, and cuts the line at a readable length.
std::string abridged_line(const std::string& title, const std::vector<std::string>& items) {
  constexpr std::size_t line_size_max = 600;
  std::string line;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (line.size() > line_size_max) {
      line += ", and " + std::to_string(items.size() - i) + " more";
      break;
    }
    line += (i == 0 ? "" : ", ") + items[i];
  }
  return items.empty() ? "" : "\n      " + title + ' ' + line;
}

}  // namespace

StateParts ProgramState::part_of_port(std::uint32_t role, bool is_output, std::uint32_t port) {
  return StateParts{1} << ((is_output ? 56 : 48) + (role * 3 + port) % 8);
}

ProgramState::ProgramState(const CheckedProgram& program, PrincipalSet faulty)
    : program_(program),
      members_(program.principals().size()),
      initial_(members_.size()),
      faulty_(std::move(faulty)) {
  mommie::Evaluator evaluator{program.program(), program.constants(), nullptr, program.hash()};
  program.members().for_each([&](PrincipalId node) {
    const mommie::Role& role = program.role(node);
    Member& member = members_[node.value];
    evaluator.become(node, &member.variables);
    for (const mommie::Variable& declared : role.variables) {
      member.variables.push_back(
          evaluator.fitted(declared.type, evaluator.evaluate_alone(declared.first)));
    }
    initial_[node.value] = member.variables;
    member.published.resize(program.program().records.size());
    member.inputs.resize(role.inputs.size());
    member.outputs.resize(role.outputs.size());
  });
}

StateParts ProgramState::apply(PrincipalId node, const RoleEvent& event) {
  const mommie::Role& role = program_.role(node);
  Member& member = members_[node.value];
  member.is_down = false;
  StateParts changed = assign_all(node, event.variables);
  if (!event.transition) return changed;
  const mommie::Transition& transition = role.transitions[*event.transition];
  if (transition.trigger == mommie::TriggerForm::Input) {
    changed |= add_call(node, false, transition.event, event.arguments);
  }
  for (const RoleEvent::Emitted& output : event.outputs) {
    changed |= add_call(node, true, output.port.value, output.arguments);
  }
  for (const RoleEvent::Published& statement : event.published) {
    const std::uint32_t type = statement.type.value;
    Reader bytes{statement.record};
    mommie::Value record = mommie::decode(program_.program(), type_of_record(type), bytes);
    const mommie::Value verifiers = mommie::Value::principals(statement.verifiers);
    if (member.published[type].emplace(std::move(record), verifiers).second) {
      changed |= part_of_record(type);
    }
  }
  return changed;
}

StateParts ProgramState::add_faulty_statement(PrincipalId issuer, StatementType type,
                                              ByteView record) {
  Reader in{record};
  mommie::Value value = mommie::decode(program_.program(), type_of_record(type.value), in);
  const mommie::Value verifiers = mommie::Value::principals(program_.members());
  const bool is_new =
      members_[issuer.value].published[type.value].emplace(std::move(value), verifiers).second;
  return is_new ? part_of_record(type.value) : 0;
}

StateParts ProgramState::crash(PrincipalId node) {
  const std::vector<mommie::Variable>& variables = program_.role(node).variables;
  members_[node.value].is_down = true;
  members_[node.value].encoded = {};
  members_[node.value].sizes.clear();
  StateParts changed = 0;
  for (std::uint32_t i = 0; i < variables.size(); ++i) {
    if (variables[i].is_volatile) changed |= assign(node, i, initial_[node.value][i]);
  }
  return changed;
}

/// A firing changes few variables, and only those are decoded. No encoding of a value is a prefix
/// of another.
StateParts ProgramState::assign_all(PrincipalId node, const SharedBytes& encoded) {
  const std::vector<mommie::Variable>& variables = program_.role(node).variables;
  Member& member = members_[node.value];
  member.sizes.resize(variables.size());
  StateParts changed = 0;
  Reader earlier{member.encoded};
  ByteView rest = encoded.view();
  for (std::uint32_t i = 0; i < variables.size(); ++i) {
    const ByteView old = earlier.raw(member.sizes[i]);
    if (old.empty() || old.size() > rest.size() || !equal(old, rest.first(old.size()))) {
      Reader in{rest};
      changed |= assign(node, i, mommie::decode(program_.program(), variables[i].type, in));
      member.sizes[i] = rest.size() - in.remaining();
    }
    rest = rest.subspan(member.sizes[i]);
  }
  member.encoded = encoded;
  return changed;
}

StateParts ProgramState::assign(PrincipalId node, std::uint32_t index, mommie::Value value) {
  mommie::Value& held = members_[node.value].variables[index];
  if (held == value) return 0;
  held = std::move(value);
  const auto origin = program_.played(node).origin(&mommie::PlayedRoles::Part::variables, index);
  return part_of_variable(origin.role, origin.index);
}

StateParts ProgramState::add_call(PrincipalId node, bool is_output, std::uint32_t port,
                                  ByteView arguments) {
  const mommie::Role& role = program_.role(node);
  const mommie::Signature& signature = (is_output ? role.outputs : role.inputs)[port];
  auto values = mommie::decode_values(program_.program(), signature.parameters, arguments);
  if (!values) return 0;  // A BODY CPP may emit any bytes.
  Member& member = members_[node.value];
  const bool is_new = (is_output ? member.outputs : member.inputs)[port].emplace(*values).second;
  return is_new ? part_of_own_port(node, is_output, port) : 0;
}

const mommie::PlayedRoles::Part* ProgramState::role_part(PrincipalId who,
                                                         std::uint32_t role) const {
  return program_.members().contains(who) ? program_.played(who).part(role) : nullptr;
}

StateParts ProgramState::part_of_own_port(PrincipalId node, bool is_output,
                                          std::uint32_t port) const {
  using Part = mommie::PlayedRoles::Part;
  const auto origin =
      program_.played(node).origin(is_output ? &Part::outputs : &Part::inputs, port);
  return part_of_port(origin.role, is_output, origin.index);
}

const std::set<mommie::Value>* ProgramState::calls(const mommie::Expr& event,
                                                   PrincipalId who) const {
  const mommie::PlayedRoles::Part* part = role_part(who, event.role);
  if (part == nullptr) return nullptr;
  const Member& member = members_[who.value];
  return event.is_output ? &member.outputs[part->outputs + event.index]
                         : &member.inputs[part->inputs + event.index];
}

std::vector<mommie::Said> ProgramState::published(std::uint32_t record, const PrincipalSet& issuers,
                                                  const PrincipalSet& verifiers) const {
  reads_ |= part_of_record(record);
  std::map<mommie::Value, PrincipalSet> merged;
  (issuers & program_.members()).for_each([&](PrincipalId issuer) {
    for (const auto& [value, to] : members_[issuer.value].published[record]) {
      if (is_visible_ && !is_visible_(value)) continue;
      if (verifiers.empty() || to.as_principals().includes(verifiers)) merged[value].insert(issuer);
    }
  });
  std::vector<mommie::Said> list;
  list.reserve(merged.size());
  for (auto& [value, from] : merged) list.push_back({value, std::move(from)});
  return list;
}

std::vector<mommie::Said> ProgramState::said(std::uint32_t record) const {
  return published(record, program_.members(), {});
}

std::vector<mommie::Said> ProgramState::said_for(const mommie::Pattern& pattern,
                                                 mommie::Evaluator& evaluator) const {
  const PrincipalSet issuers = evaluator.evaluate(pattern.issuers).as_principals();
  const PrincipalSet verifiers =
      pattern.verifiers ? evaluator.evaluate(*pattern.verifiers).as_principals() : PrincipalSet{};
  return published(pattern.record, issuers, verifiers);
}

mommie::Value ProgramState::variable(std::uint32_t role, std::uint32_t index,
                                     PrincipalId who) const {
  reads_ |= part_of_variable(role, index);
  const mommie::PlayedRoles::Part* part = role_part(who, role);
  return part == nullptr ? mommie::Value{} : members_[who.value].variables[part->variables + index];
}

bool ProgramState::happened(const mommie::Expr& event, PrincipalId who,
                            const mommie::Value::List& values) const {
  reads_ |= part_of_port(event.role, event.is_output, event.index);
  const std::set<mommie::Value>* made = calls(event, who);
  if (made == nullptr) return false;
  return values.empty() ? !made->empty() : made->contains(mommie::Value{values});
}

mommie::Value ProgramState::external(std::uint32_t /*role*/, std::uint32_t /*function*/,
                                     const mommie::Value::List& /*arguments*/) {
  PARLEY_ASSERT(false && "a property that calls an EXTERNAL function is never evaluated");
  return {};
}

std::uint64_t ProgramState::choose(std::uint64_t /*bound*/) {
  PARLEY_ASSERT(false && "CHOOSE occurs only in bodies");
  return 0;
}

std::string ProgramState::text(StateParts parts) const {
  std::string lines;
  program_.members().for_each([&](PrincipalId node) {
    const mommie::Role& role = program_.role(node);
    const Member& member = members_[node.value];
    lines += "\n    " + role.name + '[' + program_.principals()[node.value] + ']';
    lines += member.is_down ? " (down)" : "";
    for (std::size_t i = 0; i < role.variables.size(); ++i) {
      lines += (i == 0 ? ": " : ", ") + role.variables[i].name + " = " +
               mommie::words_of(program_.vocabulary(), role.variables[i].type, member.variables[i]);
    }
    lines += history_text(node, parts);
  });
  return lines;
}

std::string ProgramState::history_text(PrincipalId node, StateParts parts) const {
  const Member& member = members_[node.value];
  const mommie::Role& role = program_.role(node);
  std::vector<std::string> statements;
  for (std::uint32_t type = 0; type < member.published.size(); ++type) {
    if ((parts & part_of_record(type)) == 0) continue;
    for (const auto& [record, verifiers] : member.published[type]) {
      if (is_visible_ && !is_visible_(record)) continue;
      statements.push_back(mommie::words_of(program_.vocabulary(), type_of_record(type), record));
    }
  }
  std::string lines = abridged_line("PUBLISHED", statements);
  for (const bool is_output : {false, true}) {
    const std::vector<mommie::Signature>& ports = is_output ? role.outputs : role.inputs;
    std::vector<std::string> made;
    for (std::uint32_t port = 0; port < ports.size(); ++port) {
      if ((parts & part_of_own_port(node, is_output, port)) == 0) continue;
      for (const mommie::Value& call : (is_output ? member.outputs : member.inputs)[port]) {
        made.push_back(mommie::words_of(program_.vocabulary(), ports[port], call.list()));
      }
    }
    lines += abridged_line(is_output ? "OUTPUT" : "INPUT", made);
  }
  return lines;
}

}  // namespace parley
