// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/execution.h"

#include <algorithm>
#include <utility>

#include "apps/lab/world/durable_events.h"
#include "apps/lang/mommie/encode.h"
#include "core/api/undefined_expression.h"

namespace parley::steering {
namespace {

/// Machines do not look into evidence. The adversary names only signers that have signed.
constexpr std::string_view ideal_signature = "s";

}  // namespace

Context::Context(const Setting& given)
    : setting(given),
      prng(given.seed),
      faulty(given.faulty & given.checked.members()),
      forms_quorums(given.target.program.records.size()) {
  if (setting.keeps_story) narrator.emplace(setting.checked, setting.target.instance, true);
  const ObjectEntry* object = setting.tables.deployment.object(setting.target.instance);
  if (faulty.empty() || (object != nullptr && !object->is_byzantine())) return;
  if (object != nullptr) clients = object->clients;
  correct = setting.checked.members() - faulty - clients;
  if (correct.empty()) return;
  const InstanceRoute& route = *setting.tables.instance(setting.target.instance);
  for (const PrincipalId member : setting.checked.members().members()) {
    const std::unique_ptr<Machine> deployed = route.create(member, nullptr);
    const Role* role = role_in(deployed.get());
    if (role == nullptr) return;
    for (const PatternShape& pattern : role->shape().patterns) {
      if (pattern.merges) forms_quorums[pattern.type.value] = true;
    }
    initial.try_emplace(
        member,
        RoleSpec{.role = faulty.contains(member) ? role->clone() : record_role(role->clone()),
                 .hash = setting.tables.hash,
                 .snapshot_after = UINT64_MAX});
  }
  for (std::uint32_t i = 0; i < setting.checked.principals().size(); ++i) {
    identities.push_back(PrincipalId{i});
  }
  faulty.for_each([&](PrincipalId member) { identities.push_back(member); });
  nodes = nodes_of(setting.checked.members());
}

NodeSet Context::nodes_of(const PrincipalSet& members) const {
  NodeSet found = members & setting.checked.members();
  for (std::size_t twin = setting.checked.principals().size(); twin < identities.size(); ++twin) {
    if (members.contains(identities[twin])) found.insert(NodeId{static_cast<std::uint32_t>(twin)});
  }
  return found;
}

bool is_proposal(const Context& context, const Statement& statement) {
  return statement.sender && !context.forms_quorums[statement.record.type.value] &&
         !context.clients.contains(statement.issuer) &&
         statement.verifiers.contains(statement.issuer);
}

Execution::Execution(Context& context)
    : context_(context),
      nodes_(context.identities.size()),
      monitor_(context.setting.checked,
               {.liveness = false, .faulty = context.faulty, .undefined = true}) {
  context.nodes.for_each([&](NodeId id) {
    const PrincipalId self = context.identities[id.value];
    nodes_[id.value] =
        std::make_shared<SteeredNode>(context.setting, self, context.initial.at(self));
    Effects effects;
    nodes_[id.value]->start(context.prng, effects);
    take_effects(id, effects);
  });
}

void Execution::perform(const Action& action) {
  if (violation_ || action.nodes.empty()) return;
  actions_.push_back(action);
  believed_lie_.reset();
  action.nodes.for_each([&](NodeId id) { perform_at(id, action); });
}

void Execution::perform_at(NodeId id, const Action& action) {
  std::shared_ptr<SteeredNode>& own = nodes_[id.value];
  if (own.use_count() > 1) own = std::make_shared<SteeredNode>(*own);
  Effects effects;
  switch (action.kind) {
    case Action::Kind::Deliver: {
      Message& message = messages_[action.number];
      message.due.erase(id);
      message.held.erase(id);
      message.received.insert(id);
      const Statement& statement = *message.statement;
      own->step(delivery_of(statement), context_.prng, effects);
      const auto writes = [](const Effect& one) { return std::holds_alternative<Persist>(one); };
      if (!statement.sender && !context_.forms_quorums[statement.record.type.value] &&
          context_.correct.contains(id) && std::ranges::any_of(effects, writes)) {
        believed_lie_ = statement.record.type;
      }
      break;
    }
    case Action::Kind::Input: {
      const PortId port{static_cast<std::uint16_t>(action.number)};
      own->step(Submit{{}, port, action.arguments}, context_.prng, effects);
      break;
    }
    case Action::Kind::Timeout:
      own->step(TimerFired{TimerId{static_cast<std::uint32_t>(action.number)}}, context_.prng,
                effects);
      break;
    case Action::Kind::Restart:
      // The network may repeat what the node has forgotten.
      for (Message& message : messages_) {
        if (message.received.contains(id)) message.held.insert(id);
        message.received.erase(id);
      }
      if (context_.correct.contains(id)) monitor_.on_crash(id);
      if (context_.narrator && context_.correct.contains(id) && !violation_)
        events_.push_back(std::make_shared<const NodeEvent>(NodeEvent{id}));
      own->start(context_.prng, effects);
      break;
  }
  take_effects(id, effects);
}

Deliver Execution::delivery_of(const Statement& statement) const {
  const StatementType type = statement.record.type;
  const bool is_signed = context_.setting.target.program.records[type.value].auditable;
  return {statement.issuer, type, statement.bytes,
          is_signed ? view_of(ideal_signature) : ByteView{}, statement.certificates};
}

bool Execution::provokes(const Statement& statement, SteeredNode& copy) const {
  ++context_.machine_steps;
  Effects effects;
  copy.step(delivery_of(statement), context_.prng, effects);
  return !take_role_events(copy.role()).empty();
}

void Execution::delay(std::size_t message, const NodeSet& nodes) {
  const NodeSet delayed = messages_[message].due & nodes;
  messages_[message].held |= delayed;
  messages_[message].due -= delayed;
}

void Execution::take_effects(NodeId id, Effects& effects) {
  ++context_.machine_steps;
  const PrincipalId self = context_.identities[id.value];
  if (!context_.faulty.contains(self) && !violation_) check(id, effects);
  for (Effect& effect : effects) {
    auto* const made = std::get_if<Publish>(&effect);
    if (made == nullptr) continue;
    const PrincipalSet audience = made->verifiers | made->auditors;
    if (audience == PrincipalSet{self}) continue;
    Reader in{made->record};
    const mommie::Type type{.kind = mommie::TypeKind::Record, .index = made->type.value};
    publish({self,
             id,
             {made->type, mommie::decode(context_.setting.target.program, type, in)},
             made->record,
             made->verifiers,
             audience,
             std::move(made->certificates)});
  }
}

std::size_t Execution::publish(Statement statement) {
  const NodeSet receivers =
      context_.nodes_of(statement.sender ? statement.verifiers - PrincipalSet{statement.issuer}
                                         : statement.verifiers);
  for (std::size_t i = 0; i < messages_.size(); ++i) {
    const Statement& earlier = *messages_[i].statement;
    if (earlier.issuer == statement.issuer && earlier.has_record_of(statement) &&
        earlier.sender == statement.sender && earlier.audience == statement.audience) {
      messages_[i].due |= receivers - messages_[i].received;
      return i;
    }
  }
  if (context_.faulty.contains(statement.issuer)) {
    monitor_.on_faulty_statement(statement.issuer, statement.record.type, statement.bytes);
  }
  for (Certificate& certificate : statement.certificates) sign(certificate);
  messages_.push_back({std::make_shared<const Statement>(std::move(statement)), receivers});
  return messages_.size() - 1;
}

/// Fills in what a kernel would read from the signatures.
void Execution::sign(Certificate& certificate) {
  const bool is_relayed = context_.setting.target.program.records[certificate.type.value].relayed;
  for (Endorsement& one : certificate.endorsements) {
    if (one.evidence.empty()) one.evidence = SharedBytes{view_of(ideal_signature)};
    if (context_.faulty.contains(one.issuer)) {
      monitor_.on_faulty_statement(one.issuer, certificate.type, certificate.record);
    }
    for (std::size_t i = 0; is_relayed && one.audience.empty() && i < messages_.size(); ++i) {
      const Statement& original = *messages_[i].statement;
      if (original.issuer == one.issuer && original.record.type == certificate.type &&
          original.bytes == certificate.record) {
        one.audience = original.audience;
      }
    }
  }
}

void Execution::keep_firings(NodeId id, const Effects& effects) {
  if (!context_.narrator) return;
  std::vector<NodeOutput::Noted> notes;
  for (const Effect& effect : effects) {
    if (const auto* note = std::get_if<Note>(&effect))
      notes.push_back({context_.setting.target.instance, *note});
  }
  for (ProgramNarrator::Firing& firing : context_.narrator->take_firings(node(id).role(), notes))
    events_.push_back(std::make_shared<const NodeEvent>(NodeEvent{id, std::move(firing)}));
}

void Execution::check(NodeId id, const Effects& effects) {
  keep_firings(id, effects);
  const CheckedProgram& program = context_.setting.checked;
  for (const RoleEvent& event : take_role_events(node(id).role())) {
    ++context_.firings;
    monitor_.on_event(id, event);
  }
  check_executed_calls(id);
  if (monitor_.failure()) violation_ = monitor_.failure()->as_violation(program);
  for (const Effect& effect : effects) {
    const auto* note = std::get_if<Note>(&effect);
    if (note == nullptr || note->declaration != &undefined_condition_note) continue;
    violation_ = undefined_failure(program, id, *note).as_violation(program);
  }
}

void Execution::check_executed_calls(NodeId id) {
  const std::vector<CallLog::Entry>& calls = node(id).executed().entries();
  for (std::size_t i = 0; i < calls.size() && !violation_; ++i) {
    if (i == executed_.size()) executed_.emplace_back(id, calls[i].arguments);
    if (executed_[i].second == calls[i].arguments) continue;
    const CheckedProgram& program = context_.setting.checked;
    const auto text = [&](NodeId replica, ByteView arguments) {
      const std::vector<mommie::Signature>& functions = program.role(replica).functions;
      const auto execute = std::ranges::find(functions, "execute", &mommie::Signature::name);
      return mommie::words_of(program.vocabulary(), std::span{execute, 1}, PortId{}, arguments) +
             " at " + program.principals()[replica.value];
    };
    violation_ = {
        "agreement",
        program.instance() +
            ": expected all correct replicas to execute the same calls in the same slots, found " +
            text(executed_[i].first, executed_[i].second) + " and " + text(id, calls[i].arguments)};
  }
}

}  // namespace parley::steering
