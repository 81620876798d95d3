// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/ado/property_watch.h"

#include <algorithm>

#include "apps/lang/dapp/notes.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/walk.h"
#include "core/api/call.h"
#include "core/objects/session_object.h"

namespace parley {

std::vector<CheckTally> unevaluated_properties(const AdoTarget& target,
                                               const std::string& why_not) {
  std::vector<CheckTally> tallies;
  tallies.reserve(target.view->properties.size());
  for (const ado::Property& property : target.view->properties) {
    const bool is_invariant = property.kind == mommie::PropertyKind::Invariant;
    tallies.push_back({.kind = is_invariant ? CheckKind::Invariant : CheckKind::Sometimes,
                       .instance = target.name,
                       .name = property.name,
                       .why_not = why_not});
  }
  return tallies;
}

AdoPropertyWatch::AdoPropertyWatch(const Tables& tables, const AdoTarget& target)
    : target_(target),
      view_(*target.view),
      role_(target.module->program.roles[view_.view_role]),
      tallies_(unevaluated_properties(target, "no call reached an object")) {
  for (const std::vector<InstanceId>& objects : target.objects) {
    for (const InstanceId id : objects) {
      const auto position =
          static_cast<std::size_t>(tables.deployment.object(id) - tables.deployment.objects.data());
      replicas_[id] = {ado_definition_of(tables, position), tables.objects[position]->clone()};
    }
  }
  for (const ado::Property& property : view_.properties) {
    bool uses_positions = false;
    mommie::for_each_expression(
        role_.definitions[property.definition].value, [&](const mommie::Expr& part) {
          if (part.op == mommie::Op::Variable && part.index >= view_.parts.size()) {
            uses_positions = true;
          }
        });
    uses_positions_.push_back(uses_positions);
  }
}

std::optional<Violation> AdoPropertyWatch::on_durable(const NodeOutput& output) {
  bool has_changed = false;
  // An output does not order its notes and decisions. With the notes first, a step is at worst
  // taken for one that may have committed.
  for (const NodeOutput::Noted& noted : output.notes) {
    if (noted.instance == target_.instance && on_note(noted.note)) has_changed = true;
  }
  for (const NodeOutput::Decided& decided : output.decides) {
    if (on_decided(decided)) has_changed = true;
  }
  return has_changed && !has_gap_ ? evaluate() : std::nullopt;
}

bool AdoPropertyWatch::on_note(const Note& note) {
  const bool is_step = note.declaration == &dapp::notes::step;
  if (!is_step && note.declaration != &dapp::notes::ended) return false;
  Position& client = clients_[std::string{text_of(note.detail)}];
  const std::uint64_t sequence = note.values[is_step ? 4 : 2];
  if (sequence != 0 && (sequence <= client.finished || sequence < client.sequence)) return false;
  if (sequence != client.sequence) {
    client = {.sequence = sequence, .finished = std::max(client.finished, client.sequence)};
  }
  if (is_step) {
    if (sequence != 0 && note.values[3] <= client.number) return false;
    client.step = &view_.procedures[note.values[0]].steps[note.values[1]];
    client.object = InstanceId{static_cast<std::uint16_t>(note.values[2])};
    client.number = note.values[3];
    client.may_have_passed = false;
    return true;
  }
  // A stopped client stays where it is, like a crashed one. So does a client whose call may still
  // run on another node.
  const auto kind = static_cast<CallResultKind>(note.values[1]);
  const bool has_returned = kind == CallResultKind::Ok || kind == CallResultKind::Refused;
  if (!has_returned && (kind == CallResultKind::Unknown || sequence != 0)) return false;
  client = {.sequence = sequence, .finished = std::max(client.finished, sequence)};
  return true;
}

bool AdoPropertyWatch::on_decided(const NodeOutput::Decided& decided) {
  const auto found = replicas_.find(decided.instance);
  if (found == replicas_.end() || decided.position <= found->second.position) return false;
  Replica& replica = found->second;
  if (decided.position != ++replica.position && !std::exchange(has_gap_, true)) {
    for (CheckTally& tally : tallies_) {
      tally.why_not = "the backend did not report every committed method";
      tally.remarks[tally.why_not] = 1;
    }
  }
  replica.object->apply(decided.value);
  replica.state.reset();
  for (auto& [caller, client] : clients_) {
    if (client.step == nullptr || client.object != decided.instance) continue;
    // Every method has its CALLER among its bytes.
    if (text_of(decided.value).contains(caller)) {
      client.may_have_passed = true;
    }
  }
  return true;
}

const mommie::Value& AdoPropertyWatch::state_of(InstanceId object) {
  Replica& replica = replicas_.at(object);
  if (replica.state) return *replica.state;
  Bytes snapshot;
  dynamic_cast<const SessionObject&>(*replica.object).inner().snapshot(snapshot);
  Reader in{ByteView{snapshot}.subspan(replica.definition->snapshot_header().size())};
  const mommie::Program& program = replica.definition->module().program;
  mommie::Value::List fields;
  for (const mommie::Variable& variable :
       program.roles[replica.definition->type().role].variables) {
    fields.push_back(mommie::decode(program, variable.type, in));
  }
  PARLEY_ASSERT(in.finished());
  return replica.state.emplace(std::move(fields));
}

std::vector<mommie::Value> AdoPropertyWatch::view_variables() {
  std::vector<mommie::Value> variables;
  for (std::size_t part = 0; part < view_.parts.size(); ++part) {
    mommie::Value::List states;
    for (const InstanceId object : target_.objects[part]) states.push_back(state_of(object));
    variables.push_back(view_.parts[part].is_list ? mommie::Value{states} : states.front());
  }
  std::vector<mommie::Value::List> sets(view_.labels.size() + 1);  // The last one is IDLE.
  for (const auto& [caller, client] : clients_) {
    const mommie::Value name = mommie::Value::text(caller);
    if (client.step == nullptr) {
      sets.back().push_back(name);
      continue;
    }
    for (const std::uint32_t label : client.step->labels) sets[label].push_back(name);
  }
  for (mommie::Value::List& set : sets) variables.push_back(mommie::Value::set(std::move(set)));
  return variables;
}

std::optional<Violation> AdoPropertyWatch::evaluate() {
  const bool knows_positions = std::ranges::none_of(
      clients_, [](const auto& client) { return client.second.may_have_passed; });
  std::vector<mommie::Value> variables = view_variables();
  mommie::Evaluator evaluator{target_.module->program, *target_.constants};
  evaluator.become(PrincipalId{}, &variables);
  for (std::size_t i = 0; i < view_.properties.size(); ++i) {
    CheckTally& tally = tallies_[i];
    if (uses_positions_[i] && !knows_positions) {
      tally.remarks["skipped while a client's step had committed but not returned"] = 1;
      continue;
    }
    const mommie::Definition& definition = role_.definitions[view_.properties[i].definition];
    evaluator.enter(definition.frame);
    const bool holds = evaluator.holds(definition.value);
    const bool is_undefined = evaluator.take_undefined();
    ++tally.evaluations;
    if (tally.kind == CheckKind::Sometimes && holds) tally.runs_reached = 1;
    if (!is_undefined && (holds || tally.kind == CheckKind::Sometimes)) continue;
    return Violation{tally.name, title_of(tally) +
                                     (is_undefined ? " is undefined" : " does not hold") +
                                     " in the committed state " + describe(variables)};
  }
  return std::nullopt;
}

std::string AdoPropertyWatch::describe(const std::vector<mommie::Value>& variables) const {
  std::string text;
  for (std::size_t i = 0; i < variables.size(); ++i) {
    const std::size_t label = i - view_.parts.size();
    if (i >= view_.parts.size() && target_.code == nullptr) break;
    if (i > 0) text += ", ";
    text += i < view_.parts.size()        ? view_.parts[i].name
            : label < view_.labels.size() ? "AT " + view_.labels[label]
                                          : "IDLE";
    text.append(" = ").append(target_.codec->describe_value(role_.variables[i].type, variables[i]));
  }
  return text;
}

}  // namespace parley
