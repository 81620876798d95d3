// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/traces/run_state.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/encode.h"

namespace parley {

using mommie::Type;
using mommie::TypeKind;
using mommie::Value;

RunState::RunState(const ProgramWatch& any)
    : program_(any.program()),
      constants_(mommie::constants_of(program_, any.constants())),
      published_(program_.records.size()),
      evaluator_(program_, constants_, this) {
  for (const mommie::Property& property : program_.properties) {
    if (property.kind == mommie::PropertyKind::Invariant) invariants_.push_back(&property);
  }
  for (const mommie::Role& role : program_.roles) {
    everybody_ |= evaluator_.evaluate_alone(role.members).as_principals();
  }
}

bool RunState::on_step(const ProgramWatch& member, const NodeInput& input) {
  const Request* request = std::get_if<Request>(&input);
  if (request != nullptr && request->instance == member.instance()) {
    asked_[{member.self(), request->request}] = {request->port, to_bytes(request->value)};
  }
  for (const Effect& effect : member.watch().effects()) {
    if (const Publish* said = std::get_if<Publish>(&effect)) {
      Reader in{said->record};
      const Type type{.kind = TypeKind::Record, .index = said->type.value};
      published_[said->type.value][mommie::decode(program_, type, in)].insert(member.self());
    } else if (const Output* told = std::get_if<Output>(&effect)) {
      add_event(member, true, told->port, told->value);
    } else if (const Reply* reply = std::get_if<Reply>(&effect)) {
      const auto asked = asked_.extract({member.self(), reply->request});
      if (asked.empty() ||
          !equal(reply->value, RoleMachine::answer({}, InputAnswer::Taken).value)) {
        continue;
      }
      add_event(member, false, asked.mapped().first, asked.mapped().second);
    }
  }
  const bool begins = members_.count(member.self()) == 0;
  if (!begins && member.watch().notes().empty()) return false;
  read_variables(member);
  return true;
}

void RunState::read_variables(const ProgramWatch& member) {
  Bytes state;
  StateWriter out{state};
  member.watch().machine().role().encode(out);
  Reader in{state};
  Member& now = members_[member.self()];
  now = {member.role(), {}};
  for (const mommie::Variable& variable : member.declared().variables) {
    now.variables.push_back(mommie::decode(program_, variable.type, in));
  }
}

void RunState::add_event(const ProgramWatch& member, bool is_output, PortId port, ByteView values) {
  const mommie::Role& role = member.declared();
  const auto& parameters = (is_output ? role.outputs : role.inputs)[port.value].parameters;
  if (auto list = mommie::decode_values(program_, parameters, values)) {
    happened_[{member.self(), member.role(), is_output, port.value}].insert(*std::move(list));
  }
}

const mommie::Property* RunState::violated() {
  if (members_.size() < everybody_.size()) return nullptr;
  for (const mommie::Property* invariant : invariants_) {
    evaluator_.enter(invariant->frame);
    evaluator_.take_undefined();
    const bool holds = evaluator_.holds(invariant->parts.front());
    if (!evaluator_.take_undefined() && !holds) return invariant;
  }
  return nullptr;
}

std::vector<mommie::Said> RunState::said(std::uint32_t record) const {
  std::vector<mommie::Said> list;
  for (const auto& [value, issuers] : published_[record]) list.push_back({value, issuers});
  return list;
}

Value RunState::variable(std::uint32_t role, std::uint32_t index, PrincipalId who) const {
  const auto found = members_.find(who);
  if (found != members_.end() && found->second.role == role) return found->second.variables[index];
  return mommie::least_value(program_, program_.roles[role].variables[index].type);
}

bool RunState::happened(const mommie::Expr& event, PrincipalId who,
                        const Value::List& values) const {
  const auto found = happened_.find({who, event.role, event.is_output, event.index});
  if (found == happened_.end()) return false;
  return values.empty() || found->second.count(values) > 0;
}

}  // namespace parley
