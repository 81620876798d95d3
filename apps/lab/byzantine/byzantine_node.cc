// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/byzantine/byzantine_node.h"

#include <algorithm>
#include <utility>

#include "apps/lab/byzantine/byzantine_machine.h"
#include "apps/lab/byzantine/third_party.h"

namespace parley {
namespace {

/// The timer on which the node acts without a cause.
constexpr std::uint64_t pulse_timer = 0;
/// No caller has this request.
constexpr RequestId misbehave_request{0xFFFF'FFFF};

TimerKey outer_timer(std::uint64_t number) {
  return {InstanceId{}, TimerKey::Owner::Publication, number};
}

Tables with_byzantine_machines(Tables tables, Coalition& coalition) {
  for (InstanceRoute& route : tables.instances) {
    Coalition::Knowledge* known = coalition.knowledge_of(route.id);
    if (known == nullptr) continue;
    route.create = [create = std::move(route.create), &coalition, known](
                       PrincipalId self, Component* component) -> std::unique_ptr<Machine> {
      return std::make_unique<ByzantineMachine>(create(self, component), self, coalition, *known);
    };
  }
  return tables;
}

}  // namespace

ByzantineNode::ByzantineNode(Coalition& coalition, const Tables& tables, PrincipalId self,
                             const Keys& keys, Chooser& chooser)
    : coalition_(coalition),
      self_(self),
      tables_(with_byzantine_machines(tables, coalition)),
      tampering_(coalition, tables_, self, keys) {
  for (int count = coalition.does(Behaviour::Twins) ? 2 : 1; count > 0; --count) {
    twins_.push_back(std::make_unique<KernelNode>(tables_, self, keys, chooser));
  }
}

const Machine* ByzantineNode::machine(InstanceId instance) const {
  const Machine* outer = twins_.front()->machine(instance);
  const auto* wrapper = dynamic_cast<const ByzantineMachine*>(outer);
  return wrapper == nullptr ? outer : &wrapper->honest();
}

/// A frame between two Byzantine nodes begins with the number of the twins that exchange it.
NodeInput ByzantineNode::admit(PrincipalId from, ByteView bytes) {
  if (coalition_.members().contains(from)) {
    addressed_twin_ = bytes.front() % twins_.size();
    bytes = bytes.subspan(1);
  }
  return twins_.front()->admit(from, bytes);
}

void ByzantineNode::step(const NodeInput& input, NodeOutput& out) {
  out.clear();
  if (const auto* fired = std::get_if<NodeTimerFired>(&input)) {
    // The disk reports a background write under the key of the machine that made it.
    if (fired->key.owner == TimerKey::Owner::Machine) return step_twin(0, input, out);
    return on_timer(fired->key.timer, out);
  }
  if (const auto* reload = std::get_if<Reload>(&input)) {
    Reload wrapped = *reload;
    wrapped.tables =
        std::make_shared<const Tables>(with_byzantine_machines(*reload->tables, coalition_));
    for (std::size_t twin = 0; twin < twins_.size(); ++twin) step_twin(twin, wrapped, out);
    return;
  }
  if (std::holds_alternative<Boot>(input)) set_pulse(out);
  if (const auto* arrived = std::get_if<Arrived>(&input)) tampering_.on_arrived(arrived->frame);
  const std::uint64_t lot = coalition_.prng(Behaviour::Twins).below(4);
  for (std::size_t twin = 0; twin < twins_.size(); ++twin) {
    if (receives(twin, input, lot)) step_twin(twin, input, out);
  }
}

bool ByzantineNode::receives(std::size_t twin, const NodeInput& input, std::uint64_t lot) const {
  if (twins_.size() == 1) return true;
  if (const auto* arrived = std::get_if<Arrived>(&input)) {
    if (coalition_.members().contains(arrived->from)) return twin == addressed_twin_;
    return coalition_.is_connected(twin, arrived->from);
  }
  // Twins of a program diverge when they get different inputs. An object's come from its host.
  const auto* request = std::get_if<Request>(&input);
  const bool is_input =
      request != nullptr && tables_.deployment.object(request->instance) == nullptr;
  return !is_input || lot > 2 || lot % 2 == twin;
}

void ByzantineNode::on_timer(std::uint64_t number, NodeOutput& out) {
  if (number == pulse_timer) return misbehave(out);
  const TwinTimer timer = timers_.at(number);
  timers_.erase(number);
  timer_numbers_.erase(timer);
  step_twin(timer.first, NodeTimerFired{timer.second}, out);
}

void ByzantineNode::misbehave(NodeOutput& out) {
  set_pulse(out);
  const std::size_t twin = coalition_.prng(Behaviour::Invent).below(twins_.size());
  for (const TargetProgram& target : coalition_.setting().targets.programs()) {
    if (machine(target.instance) == nullptr) continue;
    step_twin(twin, Request{target.instance, misbehave_request, port_misbehave, {}}, out);
  }
  tampering_.replay(out.sends);
  if (coalition_.takes_chance(Behaviour::ThirdParty)) {
    forge_as_third_party(coalition_, self_, out.sends);
  }
}

/// The pulse slows down as the run gets older, so that waiting for a deadline stays cheap.
void ByzantineNode::set_pulse(NodeOutput& out) {
  const Duration pause = std::clamp<Duration>(coalition_.setting().now() / 32, 2ms, 500ms);
  out.timers.push_back({outer_timer(pulse_timer), true, pause / 2, pause * 2, {}});
}

void ByzantineNode::step_twin(std::size_t twin, const NodeInput& input, NodeOutput& out) {
  twins_[twin]->step(input, inner_);
  for (NodeOutput::Outgoing& outgoing : inner_.sends) send(twin, std::move(outgoing), out);
  for (const NodeOutput::TimerChange& change : inner_.timers) change_timer(twin, change, out);
  if (twin != 0) return;
  std::ranges::move(inner_.persists, std::back_inserter(out.persists));
  std::ranges::move(inner_.outputs, std::back_inserter(out.outputs));
}

void ByzantineNode::send(std::size_t twin, NodeOutput::Outgoing outgoing, NodeOutput& out) {
  if (coalition_.members().contains(outgoing.to)) {
    outgoing.frame.body = written([&](Writer& body) {
      body.u8(static_cast<std::uint8_t>(twin));
      body.raw(outgoing.frame.body);
    });
  } else {
    if (twins_.size() > 1 && !coalition_.is_connected(twin, outgoing.to)) return;
    if (!tampering_.tamper(outgoing)) return;
    if (twin != 0) coalition_.count(Behaviour::Twins);
  }
  out.sends.push_back(std::move(outgoing));
}

void ByzantineNode::change_timer(std::size_t twin, NodeOutput::TimerChange change,
                                 NodeOutput& out) {
  const TwinTimer timer{twin, change.key};
  auto found = timer_numbers_.find(timer);
  if (found == timer_numbers_.end()) {
    if (!change.set) return;
    found = timer_numbers_.emplace(timer, ++timers_count_).first;
    timers_.emplace(found->second, timer);
  }
  change.key = outer_timer(found->second);
  out.timers.push_back(change);
  if (change.set) return;
  timers_.erase(found->second);
  timer_numbers_.erase(found);
}

}  // namespace parley
