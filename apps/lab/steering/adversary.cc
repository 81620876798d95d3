// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/steering/adversary.h"

#include <algorithm>
#include <utility>

namespace parley::steering {

Position::Position(Context& context)
    : execution(context), isolated(context.nodes - context.setting.checked.members()) {
  for (const ProgramInput& input : context.setting.inputs) {
    if (input.instance != context.setting.target.instance) continue;
    context.nodes_of({input.node}).for_each([&](NodeId node) {
      inputs.emplace_back(node, &input);
    });
  }
  context.nodes.for_each([&](NodeId node) {
    for (const TimerId timer : execution.node(node).timers()) {
      if (timer.value < KeyedTimers::first) heartbeats.emplace(node, timer);
    }
  });
}

Adversary::Adversary(Context& context, Position& position)
    : context_(context), position_(position) {
  hears_both_twins_ = one_in(3);
  // Damage shows only once the protocol runs on to a decision, so some adversaries just help it.
  if (position.rounds > 0 && one_in(5)) {
    position.isolated -= context.correct;
    events_ = {{&Adversary::fire_timers, 2},
               {&Adversary::give_inputs, 4},
               {&Adversary::call_object, 4},
               {&Adversary::deliver_late, 1}};
    return;
  }
  is_calm_ = false;
  phases_per_delay_ = std::uint64_t{3} << prng_.below(3);
  statements_per_lie_ = std::uint64_t{3} << (2 * prng_.below(3));
  seconds_votes_ = !one_in(4);
  events_ = {{&Adversary::fire_timers, 20},
             {&Adversary::give_inputs, 6},
             {&Adversary::call_object, 4},
             {&Adversary::deliver_late, 3},
             {&Adversary::invent, one_in(4) ? 40U : 2U},
             {&Adversary::restart, 1}};
}

NodeId Adversary::any_of(const NodeSet& nodes) {
  return nodes.members()[prng_.below(nodes.size())];
}

/// Prefers the sets that matter for quorums: one node, and all but one.
NodeSet Adversary::some_of(const NodeSet& nodes) {
  if (nodes.size() < 2) return nodes;
  const std::uint64_t shape = prng_.below(4);
  if (shape < 2) return {any_of(nodes)};
  if (shape == 2) return nodes - NodeSet{any_of(nodes)};
  NodeSet some;
  nodes.for_each([&](NodeId node) {
    if (one_in(2)) some.insert(node);
  });
  return some;
}

void Adversary::play_round() {
  constexpr int attempts_max = 16;
  ++position_.rounds;
  // What a node forgets matters most in the rare positions from which the search continues.
  if (!is_calm_ && position_.rounds == first_round_ && one_in(5)) restart();
  const std::vector<Message>& messages = execution_.messages();
  for (std::size_t i = 0; i < messages.size(); ++i) {
    if (messages[i].due.empty()) continue;
    if ((messages[i].due & reachable(*messages[i].statement)).empty()) {
      execution_.delay(i, context_.nodes);
    } else if (!is_calm_ && one_in(12)) {
      break;
    } else {
      return play_phase(messages[i].statement->record.type);
    }
  }
  if (!is_calm_ && one_in(3)) partition();
  for (int i = 0; i < attempts_max; ++i) {
    if (cause_event()) return;
  }
}

/// Twins are always on different sides. Up to half of the correct nodes join the isolated ones.
void Adversary::partition() {
  NodeSet& isolated = position_.isolated;
  isolated -= context_.correct;
  if (one_in(4)) isolated = context_.nodes_of(context_.faulty) - isolated;
  if (one_in(3)) return;
  const std::size_t most = std::max<std::size_t>(1, context_.correct.size() / 2);
  for (std::uint64_t count = 1 + prng_.below(most); count > 0; --count) {
    isolated.insert(any_of(context_.correct - isolated));
  }
}

NodeSet Adversary::reachable(const Statement& statement) const {
  if (!statement.sender || context_.clients.contains(*statement.sender)) return context_.nodes;
  if (hears_both_twins_ && context_.faulty.contains(statement.issuer)) return context_.nodes;
  const NodeSet& isolated = position_.isolated;
  return isolated.contains(*statement.sender) ? isolated | context_.clients
                                              : context_.nodes - isolated;
}

/// In random order. What the partition stops is delayed.
std::vector<std::size_t> Adversary::due_messages(StatementType type) {
  std::vector<std::size_t> due;
  for (std::size_t i = 0; i < execution_.messages().size(); ++i) {
    const Message& message = execution_.messages()[i];
    if (message.due.empty() || message.statement->record.type != type) continue;
    execution_.delay(i, context_.nodes - reachable(*message.statement));
    if (message.due.empty()) continue;
    due.push_back(i);
    std::swap(due.back(), due[prng_.below(due.size())]);
  }
  return due;
}

void Adversary::play_phase(StatementType type) {
  add_lies(due_messages(type));
  const std::vector<std::size_t> phase = due_messages(type);
  NodeSet receivers;
  PrincipalSet issuers;
  for (const std::size_t number : phase) {
    receivers |= execution_.messages()[number].due;
    issuers.insert(execution_.messages()[number].statement->issuer);
  }
  // The statements of `slow` issuers do not reach the nodes that are `left_out`.
  NodeSet left_out;
  if (one_in(phases_per_delay_ * (context_.forms_quorums[type.value] ? 1 : 2))) {
    left_out = receivers.size() < 2 || one_in(5) ? receivers : receivers - some_of(receivers);
  }
  const PrincipalSet slow = one_in(3) ? some_of(issuers) : issuers;
  for (const std::size_t number : phase) {
    const Message& message = execution_.messages()[number];
    if (slow.contains(message.statement->issuer)) execution_.delay(number, left_out);
    execution_.perform({Action::Kind::Deliver, message.due, number});
  }
}

void Adversary::add_lies(const std::vector<std::size_t>& phase) {
  for (const std::size_t number : phase) {
    const Message message = execution_.messages()[number];
    const Statement& original = *message.statement;
    if (context_.faulty.contains(original.issuer)) {
      // A position is often kept because it offers this opportunity.
      const bool is_first = !is_calm_ && position_.rounds == first_round_ && !one_in(4);
      if (!original.sender || !(is_first || one_in(statements_per_lie_))) continue;
      std::optional<Statement> lie = forger_.vary(original);
      if (!lie) continue;
      const NodeSet deceived = one_in(3) ? some_of(message.due) : context_.nodes;
      execution_.delay(number, deceived);
      execution_.delay(execution_.publish(*std::move(lie)), context_.nodes - deceived);
    } else if (seconds_votes_ && context_.forms_quorums[original.record.type.value]) {
      context_.faulty.for_each([&](PrincipalId member) {
        std::optional<Statement> vote = forger_.second(original, member);
        if (!vote) return;
        vote->verifiers &= reachable(original) | context_.faulty;
        execution_.publish(*std::move(vote));
      });
    }
  }
}

bool Adversary::cause_event() {
  std::uint64_t total = 0;
  for (const auto& [event, weight] : events_) total += weight;
  std::uint64_t lot = prng_.below(total);
  for (const auto& [event, weight] : events_) {
    if (lot < weight) return (this->*event)();
    lot -= weight;
  }
  return false;
}

bool Adversary::give_inputs() {
  auto& inputs = position_.inputs;
  if (inputs.empty()) return false;
  for (std::size_t i = 1; i < inputs.size(); ++i) std::swap(inputs[i], inputs[prng_.below(i + 1)]);
  const PortId port = inputs.back().second->port;
  NodeSet waiting = one_in(2) ? context_.nodes : NodeSet{inputs.back().first};
  for (std::size_t i = inputs.size(); i-- > 0;) {
    const auto [node, input] = inputs[i];
    if (input->port != port || !waiting.contains(node)) continue;
    waiting.erase(node);
    ++context_.inputs_offered;
    inputs.erase(inputs.begin() + static_cast<std::ptrdiff_t>(i));
    execution_.perform({Action::Kind::Input, {node}, port.value, input->arguments});
  }
  return true;
}

/// Gives a client the input call(id, time, methods), which every Byzantine backend declares.
bool Adversary::call_object() {
  if (context_.clients.empty()) return false;
  const NodeId client = any_of(context_.clients);
  const std::vector<mommie::Signature>& ports = context_.setting.checked.role(client).inputs;
  const auto port = std::ranges::find(ports, "call", &mommie::Signature::name) - ports.begin();
  const std::uint64_t id = ++position_.calls;
  const SharedBytes arguments = written([&](Writer& out) {
    out.varint(id);
    out.varint(0);
    out.varint(1);
    out.text("m" + std::to_string(id));
  });
  execution_.perform({Action::Kind::Input, {client}, static_cast<std::size_t>(port), arguments});
  return true;
}

/// Fires one timer at several nodes of a role. Timers that restart themselves are chosen less
/// often, because they are always available and mostly repair what the adversary has done.
bool Adversary::fire_timers() {
  using Running = std::map<NodeId, TimerId>;
  std::map<std::pair<std::string_view, std::uint32_t>, Running> by_kind;
  context_.nodes.for_each([&](NodeId node) {
    const std::string& role = context_.setting.checked.role(context_.identities[node.value]).name;
    for (const TimerId timer : execution_.node(node).timers()) {
      Running& running = by_kind[{role, std::min(timer.value, KeyedTimers::first)}];
      if (!running.contains(node) || !one_in(4)) running[node] = timer;
    }
  });
  const Running* chosen = nullptr;
  std::uint64_t total = 4;  // The weight of firing none.
  for (const auto& [kind, running] : by_kind) {
    const std::pair<NodeId, TimerId> first = *running.begin();
    const std::uint64_t weight = position_.heartbeats.contains(first) ? 1
                                 : position_.retries.contains(first)
                                     ? 8
                                     : 8 * std::min<std::size_t>(running.size(), 4);
    total += weight;
    if (prng_.below(total) < weight) chosen = &running;
  }
  if (chosen == nullptr) return false;
  NodeSet nodes;
  for (const auto& [node, timer] : *chosen) nodes.insert(node);
  if (one_in(3)) nodes = some_of(nodes);
  for (const auto& [node, timer] : *chosen) {
    if (!nodes.contains(node)) continue;
    execution_.perform({Action::Kind::Timeout, {node}, timer.value});
    if (std::ranges::contains(execution_.node(node).timers(), timer)) {
      position_.retries.emplace(node, timer);
    } else {
      position_.retries.erase({node, timer});
      position_.heartbeats.erase({node, timer});
    }
  }
  return true;
}

/// Picks a delayed message, and delivers those with its record, those of its type, or all later
/// ones.
bool Adversary::deliver_late() {
  std::vector<std::size_t> held;
  for (std::size_t i = 0; i < execution_.messages().size(); ++i) {
    if (!(execution_.messages()[i].held & context_.setting.checked.members()).empty())
      held.push_back(i);
  }
  if (held.empty()) return false;
  const std::size_t picked =
      held[held.size() - 1 -
           prng_.below(one_in(2) ? held.size() : std::min<std::size_t>(held.size(), 8))];
  const Message example = execution_.messages()[picked];
  const NodeSet receivers = one_in(2) ? context_.nodes - position_.isolated : some_of(example.held);
  const std::uint64_t scope = prng_.below(3);
  for (const std::size_t number : held) {
    const Message& message = execution_.messages()[number];
    const bool is_wanted = scope == 0 ? message.statement->has_record_of(*example.statement)
                           : scope == 1
                               ? message.statement->record.type == example.statement->record.type
                               : number >= picked;
    if (is_wanted) execution_.perform({Action::Kind::Deliver, message.held & receivers, number});
  }
  return true;
}

bool Adversary::invent() {
  if (execution_.messages().empty() && !one_in(4)) return false;
  const NodeId victim = any_of(one_in(8) ? context_.correct | context_.clients : context_.correct);
  std::optional<Statement> lie = forger_.invent(any_of(context_.faulty), victim);
  if (!lie) return true;
  const std::size_t number = execution_.publish(*std::move(lie));
  if (one_in(3)) execution_.delay(number, context_.correct - NodeSet{victim});
  execution_.perform({Action::Kind::Deliver, execution_.messages()[number].due, number});
  return true;
}

bool Adversary::restart() {
  const NodeSet nodes = context_.setting.crashable & context_.correct;
  if (nodes.empty() || execution_.actions().empty()) return false;
  execution_.perform({Action::Kind::Restart, one_in(3) ? some_of(nodes) : nodes});
  return true;
}

}  // namespace parley::steering
