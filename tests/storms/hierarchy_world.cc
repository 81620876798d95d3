// SPDX-License-Identifier: Apache-2.0
#include "tests/storms/hierarchy_world.h"

#include <algorithm>

#include "oracle/hierarchy/state_loss.h"

namespace parley {
namespace {

constexpr std::uint64_t settling_step = 100;  ///< Between two looks at whether it is settled.

checks::ProtocolChecks checks_in_use(const Protocols& protocols, const HierarchyOptions& options) {
  return options.checks.empty() ? checks::of_protocols(protocols) : options.checks;
}

std::uint32_t capabilities_for(const checks::ProtocolChecks& all) {
  const auto stalls = [](const auto& checks) { return checks != nullptr && checks->stalls; };
  return std::ranges::any_of(all, stalls) ? oracle::capability_stalls : 0;
}

MapChange join_with_store(std::uint32_t node, std::uint64_t life) {
  return {.kind = MapChangeKind::Join,
          .component = PrincipalId{node},
          .life = life,
          .epoch = oracle::store_is_intact};
}

}  // namespace

/// What happens to one node.
class HierarchyWorld::Surface final : public StackEffects,
                                      public Application,
                                      public ProgramInputs {
 public:
  Surface(HierarchyWorld& world, std::uint32_t node) : world_(world), node_(node) {
    world.acting_ = node;
  }

  Application& application(std::size_t protocol) override {
    protocol_ = protocol;
    return *this;
  }
  void send(PrincipalId to, std::uint32_t level, ByteView token) override {
    world_.send(node_, to.value, level, SharedBytes{token});
  }
  void promote(const Entity& entity, EntityId member) override {
    const MapChange change{.kind = MapChangeKind::Promote,
                           .entity = entity.id,
                           .member = member,
                           .epoch = entity.epoch};
    world_.later(world_.options_.oracle_delay_max,
                 [&world = world_, change] { world.change({change}); });
  }
  void note(const NoteDeclaration& note, const Entity&, std::uint64_t) override {
    ++world_.notes_[&note];
  }
  void state_lost(std::uint64_t generation, bool /*followed_another*/) override {
    if (world_.options_.hides_state_loss) return;
    world_.trial_.on_state_lost(node_, generation);
    Component* application = world_.nodes_[node_].application.get();
    if (application == nullptr) return;
    const SharedBytes value = written([&](Writer& out) { out.varint(generation); });
    application->upcall(loss_upcall_name(port_state_lost), value, *this);
  }

  void call(std::uint16_t method, ByteView arguments) override {
    tell(port_of(method, false), arguments);
  }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    if (set.empty()) return;
    Bytes numbers;
    Writer writer{numbers};
    set.write(writer);
    tell(port_of(method, true), numbers);
  }
  bool ask(std::uint16_t method, ByteView arguments) override {
    Component* application = world_.nodes_[node_].application.get();
    const PortId port = port_of(method, false);
    const std::string& name = world_.ports_.outputs[port.value].name;
    const bool answer = application != nullptr && application->call(name, arguments) == Bytes{1};
    world_.trial_.on_asked(node_, port, arguments, answer);
    return answer;
  }

  void submit(std::string_view input, ByteView arguments) override {
    const MethodPorts& inputs = world_.ports_.inputs;
    const auto port = std::find_if(inputs.begin(), inputs.end(),
                                   [&](const MethodPort& one) { return one.name == input; });
    if (port == inputs.end()) return;
    const PortId number{static_cast<std::uint16_t>(port - inputs.begin())};
    world_.later(1, [&world = world_, node = node_, number, given = to_bytes(arguments)] {
      world.give(node, number, given);
    });
  }

 private:
  PortId port_of(std::uint16_t method, bool each) const {
    return AgentPorts::port_of(world_.ports_.outputs, protocol_, method, each);
  }
  void tell(PortId port, ByteView arguments) {
    world_.trial_.on_output(node_, port, arguments);
    world_.calls_.on_output(node_, world_.ports_.outputs[port.value], arguments);
    Component* application = world_.nodes_[node_].application.get();
    if (application == nullptr) return;
    application->upcall(world_.ports_.outputs[port.value].name, arguments, *this);
  }

  HierarchyWorld& world_;
  std::uint32_t node_;
  std::size_t protocol_ = 0;
};

HierarchyWorld::HierarchyWorld(const Protocols& protocols, const TopologyFactory& topology,
                               const Config& config, const HierarchyOptions& options)
    : options_(options),
      random_(options.seed),
      map_({.fanout = options.fanout,
            .components = options.nodes,
            .capabilities = capabilities_for(checks_in_use(protocols, options))}),
      ports_(protocols),
      plan_{.protocols = protocols,
            .topology = &topology,
            .config = &config,
            .period = std::chrono::milliseconds{options.period},
            .token_bytes_max = options.token_bytes_max},
      nodes_(options.nodes),
      trial_(protocols, checks_in_use(protocols, options), stage(), options.seed) {}

PrincipalSet HierarchyWorld::everybody() const {
  PrincipalSet members;
  for (std::uint32_t node = 0; node < options_.nodes; ++node) members.insert(PrincipalId{node});
  return members;
}

TrialStage HierarchyWorld::stage() {
  std::vector<std::string> names(options_.nodes);
  for (std::uint32_t node = 0; node < options_.nodes; ++node)
    names[node] = 'c' + std::to_string(node);
  return {.members = everybody(),
          .names = std::move(names),
          .period = std::chrono::milliseconds{options_.period},
          .stacks = stacks(),
          .oracle = [this](EntityId entity) { return map_.entity(entity); },
          .give =
              [this](std::uint32_t node, PortId port, const Bytes& arguments, Duration after) {
                const auto delay =
                    std::chrono::duration_cast<std::chrono::milliseconds>(after).count();
                at(now_ + static_cast<std::uint64_t>(delay),
                   [this, node, port, arguments, boots = nodes_[node].boots] {
                     if (nodes_[node].boots == boots) give(node, port, arguments);
                   });
              },
          .checks_loss_notices = true};
}

void HierarchyWorld::begin() {
  std::vector<MapChange> joins;
  for (std::uint32_t node = 0; node < options_.nodes; ++node) joins.push_back(start(node));
  change(joins);
}

void HierarchyWorld::run_until(std::uint64_t time) {
  while (!events_.empty() && events_.front().time <= time) step();
  now_ = std::max(now_, time);
}

bool HierarchyWorld::settle(std::uint64_t time_max) {
  trial_.unsettle();
  std::vector<std::uint32_t> running;
  for (std::uint32_t node = 0; node < options_.nodes; ++node) {
    if (is_up(node)) running.push_back(node);
  }
  std::uint64_t lag_min = calls_.lag(running);
  for (std::uint64_t end = now_ + time_max; now_ < end && !trial_.violation();) {
    if (trial_.is_settled()) return true;
    const std::uint64_t backlog = trial_.backlog();
    run_until(now_ + settling_step);
    const std::uint64_t left = trial_.backlog();
    // The others may need many steps to reach the few outputs that one component had alone.
    const std::uint64_t lag = calls_.lag(running);
    if (left != 0 && (left < backlog || lag < lag_min)) end = now_ + time_max;
    lag_min = std::min(lag_min, lag);
  }
  return false;
}

void HierarchyWorld::step() {
  std::pop_heap(events_.begin(), events_.end());
  const Event event = events_.back();
  events_.pop_back();
  now_ = event.time;
  ++steps_;
  const std::function<void()> act = std::move(acts_[event.act]);
  free_acts_.push_back(event.act);
  act();
  if (crash_after_ == 0 || steps_ < crash_after_ || !is_up(acting_)) return;
  crash_after_ = 0;
  crash(acting_);
}

void HierarchyWorld::crash_in_step(std::uint64_t step, std::uint32_t sends) {
  crash_after_ = step;
  sends_left_ = sends;
}

void HierarchyWorld::crash(std::uint32_t node) {
  if (!is_up(node)) return;
  nodes_[node].kept.clear();
  nodes_[node].stack->keep(nodes_[node].kept);
  nodes_[node].stack.reset();
  nodes_[node].application.reset();
  ++crashes_;
  later(options_.oracle_delay_max, [this, node, life = nodes_[node].life] {
    if (nodes_[node].life != life) return;  // It is back, and has said so itself.
    change({{.kind = MapChangeKind::Leave, .component = PrincipalId{node}}});
  });
}

void HierarchyWorld::suspect_falsely(std::uint32_t node) {
  change({{.kind = MapChangeKind::Leave, .component = PrincipalId{node}}});
}

void HierarchyWorld::join(std::uint32_t node) {
  if (is_up(node)) return;
  const MapChange join = start(node);
  later(options_.oracle_delay_max, [this, join] { change({join}); });
}

void HierarchyWorld::at(std::uint64_t time, std::function<void()> act) {
  if (free_acts_.empty()) {
    free_acts_.push_back(acts_.size());
    acts_.emplace_back();
  }
  const std::size_t place = free_acts_.back();
  free_acts_.pop_back();
  acts_[place] = std::move(act);
  events_.push_back({time, ++events_count_, place});
  std::push_heap(events_.begin(), events_.end());
}

void HierarchyWorld::later(std::uint64_t delay_max, std::function<void()> act) {
  at(now_ + 1 + random_.below(delay_max), std::move(act));
}

MapChange HierarchyWorld::start(std::uint32_t index) {
  Node& node = nodes_[index];
  const PrincipalId self{index};
  node.stack = std::make_unique<Stack>(plan_, self);
  node.stack->recover(node.kept);
  if (options_.application != nullptr) {
    node.application = options_.application->create(self, *plan_.config);
  }
  ++node.boots;
  ++node.life;
  if (options_.heartbeat != 0) {
    node.detours.emplace(self, everybody());
    beat(index, node.boots);
  }
  trial_.on_begun(index);
  calls_.on_started(index);
  Surface surface{*this, index};
  node.stack->start(surface);
  tick(index, node.life, random_.below(options_.period));
  return join_with_store(index, node.life);
}

void HierarchyWorld::tick(std::uint32_t node, std::uint64_t life, std::uint64_t delay) {
  at(now_ + delay, [this, node, life] {
    if (!is_up(node) || nodes_[node].life != life) return;
    if (nodes_[node].stack->is_void()) {
      crash(node);
      return join(node);
    }
    tick(node, life, options_.period);
    Surface surface{*this, node};
    nodes_[node].stack->tick(surface);
  });
}

void HierarchyWorld::give(std::uint32_t node, PortId port, ByteView arguments) {
  if (!is_up(node)) return;
  trial_.on_input(node, port, arguments);
  const MethodPort& method = ports_.inputs[port.value];
  Surface surface{*this, node};
  Reader in{arguments};
  if (method.each) {
    nodes_[node].stack->input_each(method.protocol, method.method, IntegerSet::read(in), surface);
  } else {
    nodes_[node].stack->input(method.protocol, method.method, arguments, surface);
  }
}

/// Passes a message over one link, which may lose, repeat or delay it.
template <class Arrive>
void HierarchyWorld::carry(std::uint32_t from, std::uint32_t to, const Arrive& arrive) {
  if (cut_links_.contains({from, to}) || random_.chance(options_.loss_ppm)) return;
  const int times = random_.chance(options_.repeat_ppm) ? 2 : 1;
  for (int i = 0; i < times; ++i) later(options_.delay_max, arrive);
}

void HierarchyWorld::send(std::uint32_t from, std::uint32_t to, std::uint32_t level,
                          const SharedBytes& token) {
  if (crash_after_ != 0 && steps_ >= crash_after_ && sends_left_-- == 0) {
    sends_left_ = 0;
    return;
  }
  ++tokens_;
  token_bytes_ += token.size();
  if (!nodes_[from].detours) {
    return carry(from, to, [this, from, to, level, token] {
      if (!is_up(to)) return;
      Surface surface{*this, to};
      nodes_[to].stack->on_token(PrincipalId{from}, level, token, surface);
    });
  }
  const SharedBytes record = written([&](Writer& out) {
    out.u8(static_cast<std::uint8_t>(level));
    out.raw(token);
  });
  Effects effects;
  nodes_[from].detours->send({PrincipalId{to}, type_token, record}, effects);
  transmit(from, effects);
}

void HierarchyWorld::beat(std::uint32_t node, std::uint64_t boots) {
  at(now_ + options_.heartbeat, [this, node, boots] {
    if (!is_up(node) || nodes_[node].boots != boots) return;
    beat(node, boots);
    Effects effects;
    nodes_[node].detours->beat([](PrincipalId) { return Bytes{}; }, effects);
    transmit(node, effects);
  });
}

void HierarchyWorld::transmit(std::uint32_t from, const Effects& effects) {
  for (const Effect& effect : effects) {
    if (const auto* note = std::get_if<Note>(&effect)) {
      ++notes_[note->declaration];
      continue;
    }
    const Send& sent = std::get<Send>(effect);
    carry(from, sent.to.value, [this, from, sent] { receive(from, sent); });
  }
}

void HierarchyWorld::receive(std::uint32_t from, const Send& sent) {
  const std::uint32_t to = sent.to.value;
  if (!is_up(to)) return;
  Effects effects;
  const auto message =
      nodes_[to].detours->receive({PrincipalId{from}, sent.type, sent.record}, effects);
  transmit(to, effects);
  if (!message || message->type != type_token) return;
  Surface surface{*this, to};
  nodes_[to].stack->on_token(message->from, message->record.front(), message->record.subspan(1),
                             surface);
}

/// Effect: the next map; who is concerned hears of it.
void HierarchyWorld::change(const std::vector<MapChange>& changes) {
  std::set<std::uint32_t> concerned;
  for (const MapChange& change : changes) concerned.insert(change.component.value);
  for (const SharedEntity& entity : map_.apply(changes)) {
    for (const EntityMember& member : entity->members) concerned.insert(member.host.value);
  }
  for (const std::uint32_t node : concerned) {
    later(options_.oracle_delay_max / 2, [this, node] { configure(node); });
  }
}

void HierarchyWorld::configure(std::uint32_t index) {
  // Of an earlier life.
  if (!is_up(index) || map_.life_of(PrincipalId{index}) != nodes_[index].life) return;
  Surface surface{*this, index};
  const HierarchyPart part = map_.part_of(PrincipalId{index});
  if (nodes_[index].detours) nodes_[index].detours->configure(hosts_in(part));
  nodes_[index].stack->configure(part, surface);
  if (!part.empty()) return;
  // It was taken for dead, and joins again; one of its joins may still be on its way.
  trial_.on_excluded(index);
  const MapChange join = join_with_store(index, ++nodes_[index].life);
  tick(index, join.life, random_.below(options_.period));
  later(options_.oracle_delay_max, [this, join] { change({join}); });
}

}  // namespace parley
