// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/agent_machine.h"

#include <bit>
#include <utility>

#include "core/base/overloaded.h"
#include "oracle/hierarchy/map.h"
#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

/// What one component says of the same protocols another one of this number understands. Grows with
/// every change of what tokens hold.
constexpr std::uint64_t token_format = 2;

std::uint64_t mixed_with(std::uint64_t mixed, std::uint64_t next) {
  return (mixed ^ next) * 0x9E3779B97F4A7C15;
}

std::uint32_t digest_of(const HierarchyShape& shape) {
  const SharedBytes bytes = written([&](Writer& out) { detail::write_shape(out, shape); });
  std::uint64_t mixed = 0;
  for (const std::uint8_t byte : bytes.view()) mixed = mixed_with(mixed, byte);
  return static_cast<std::uint32_t>(mixed >> 32);
}

std::uint64_t fingerprint_of(const Protocols& protocols) {
  std::uint64_t mixed = token_format;
  for (const auto& protocol : protocols) mixed = mixed_with(mixed, protocol->fingerprint());
  return mixed;
}

OracleOptions oracle_options(const AgentSpec& spec, const HierarchyShape& shape) {
  return {.instance = spec.topology.instance,
          .shape = shape,
          .self = spec.self,
          .lease = spec.topology.lease,
          .heartbeat = spec.topology.detector.heartbeat};
}

/// In heartbeats. Two can pass between a word and the next greeting.
std::uint32_t silence_min(const DetectorOptions& detector) {
  const auto beats = detector.silence_min / std::max(detector.heartbeat, Duration{1});
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(beats, 3, 1'000'000));
}

/// Whoever is a candidate for so many heartbeats does not catch up: that is said, and again
/// whenever the time has doubled.
constexpr std::uint32_t follows_max = 64;

Send greeting(PrincipalId to, std::uint32_t level, Epoch epoch) {
  return {to, type_greeting, written([&](Writer& out) {
            out.u8(static_cast<std::uint8_t>(level));
            out.varint(epoch.value);
          })};
}

void set_timer(TimerId timer, Duration after, Effects& effects) {
  effects.push_back(SetTimer{timer, after, after});
}

}  // namespace

std::unique_ptr<Machine> run_agents(AgentSpec spec) {
  return std::make_unique<AgentMachine>(std::move(spec));
}

std::unique_ptr<Machine> run_stalling_agents(AgentSpec spec) {
  return std::make_unique<AgentMachine>(std::move(spec), true);
}

AgentMachine::Plan::Plan(AgentSpec given, bool stalls)
    : spec(std::move(given)), ports(spec.protocols) {
  stack = {.protocols = spec.protocols,
           .topology = spec.topology.factory,
           .config = spec.topology.config,
           .period = spec.topology.period,
           .token_bytes_max = 2 * round_values_bytes_max};
  const std::vector<PrincipalId> components = spec.components.members();
  shape = {.fanout = spec.topology.fanout,
           .components = components.empty() ? 1 : components.back().value + 1,
           .protocols = fingerprint_of(spec.protocols),
           .topology = spec.topology.fingerprint,
           .capabilities = spec.component != nullptr ? capability_answers : 0};
  if (stalls) shape.capabilities |= oracle::capability_stalls;
  shape_digest = digest_of(shape);
}

AgentMachine::AgentMachine(AgentSpec spec, bool stalls)
    : plan_(std::make_shared<const Plan>(std::move(spec), stalls)),
      stack_(plan_->stack, plan_->spec.self),
      oracle_(oracle_options(plan_->spec, plan_->shape), plan_->spec.topology.domain),
      neighbours_(silence_min(plan_->spec.topology.detector), plan_->shape.fanout,
                  plan_->spec.components),
      detours_(plan_->spec.self, plan_->spec.components),
      rejoin_(oracle_options(plan_->spec, plan_->shape), plan_->spec.topology.domain),
      removed_(oracle_options(plan_->spec, plan_->shape), plan_->spec.topology.domain),
      progress_(plan_->spec.self, plan_->stack.period, plan_->spec.topology.detector.heartbeat) {}

/// What the stack does, as effects of this step.
class AgentMachine::Surface final : public StackEffects, public Application {
 public:
  Surface(AgentMachine& machine, Effects& effects) : machine_(machine), effects_(effects) {}

  Application& application(std::size_t protocol) override {
    protocol_ = protocol;
    return *this;
  }
  void send(PrincipalId to, std::uint32_t level, ByteView token) override {
    machine_.neighbours_.told(to);
    const SharedBytes record = written([&](Writer& out) {
      out.u8(static_cast<std::uint8_t>(level));
      if (!machine_.has_oracle()) out.u32(machine_.plan_->shape_digest);
      out.raw(token);
    });
    machine_.pieces_.send(to, static_cast<std::uint8_t>(level), record, machine_.detours_,
                          effects_);
  }
  bool is_silent() const override { return machine_.is_silent(); }
  void promote(const Entity& entity, EntityId member) override {
    if (!machine_.has_oracle()) return;
    machine_.oracle_.report({.kind = MapChangeKind::Promote,
                             .entity = entity.id,
                             .member = member,
                             .epoch = entity.epoch});
  }
  void note(const NoteDeclaration& note, const Entity& entity, std::uint64_t value) override {
    machine_.stalls_.on_note(note, entity.id, value);
    effects_.push_back(Note{&note, {entity.id.value, value}});
  }
  void state_lost(std::uint64_t generation, bool followed_another) override {
    machine_.losses_.on_generation(generation, followed_another, effects_);
  }

  void call(std::uint16_t method, ByteView arguments) override {
    effects_.push_back(Output{port_of(method, false), SharedBytes{arguments}});
  }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    if (set.empty()) return;
    effects_.push_back(
        Output{port_of(method, true), written([&](Writer& out) { set.write(out); })});
  }
  bool ask(std::uint16_t method, ByteView arguments) override {
    Component* component = machine_.plan_->spec.component;
    if (component == nullptr) return false;
    const PortId port = port_of(method, false);
    const std::string& name = machine_.plan_->ports.outputs[port.value].name;
    const bool answer = component->call(name, arguments) == Bytes{1};
    effects_.push_back(
        Note{&properties_notes::asked, {port.value, answer ? 1U : 0U}, SharedBytes{arguments}});
    return answer;
  }
  void refused(std::string_view rule) override {
    effects_.push_back(
        Note{&properties_notes::update_refused, {protocol_}, SharedBytes{view_of(rule)}});
  }

 private:
  PortId port_of(std::uint16_t method, bool each) const {
    return AgentPorts::port_of(machine_.plan_->ports.outputs, protocol_, method, each);
  }

  AgentMachine& machine_;
  Effects& effects_;
  std::size_t protocol_ = 0;
};

void AgentMachine::step(const Input& input, Effects& effects) {
  const std::size_t before = effects.size();
  std::visit(overloaded{
                 [&](const Start& start) { on_start(start, effects); },
                 [&](const Deliver& deliver) { on_deliver(deliver, effects); },
                 [&](const Submit& submit) { on_submit(submit, effects); },
                 [&](const Answered& answered) { on_answered(answered, effects); },
                 [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
                 [](const Drawn&) { PARLEY_ASSERT(false && "this machine draws nothing"); },
                 [&](const MembershipChanged& changed) {
                   if (!has_oracle()) return;
                   set_members(*changed.membership);
                   join_if_listed(effects);
                 },
             },
             input);
  const auto is_for_unknown_node = [&](const Effect& effect) {
    const auto* const send = std::get_if<Send>(&effect);
    return send != nullptr && !known_nodes_.contains(send->to);
  };
  const auto first = effects.begin() + static_cast<std::ptrdiff_t>(before);
  effects.erase(std::remove_if(first, effects.end(), is_for_unknown_node), effects.end());
  keep(before, effects);
}

/// The first epoch is that of the deployment file. Later ones come from revisions, and only once
/// every node runs a release whose Oracle can grow a map.
void AgentMachine::set_members(const Membership& membership) {
  if (membership.epoch <= Epoch{1}) return;
  components_ = membership.members;
  known_nodes_ = membership.members | membership.learners;
  removed_.set_removed(membership.learners);
  oracle_.allow_growth();
  neighbours_.add_components(components_);
  detours_.set_components(components_);
  detours_.configure(hosts_in(part_) | rejoin_.awaited());
}

void AgentMachine::join_if_listed(Effects& effects) {
  if (!components_.contains(plan_->spec.self) || std::exchange(has_begun_, true)) return;
  oracle_.begin(effects);
  set_timer(timer_beat, plan_->spec.topology.detector.heartbeat, effects);
}

/// Effect: what is [durable] is in the store before anybody hears what follows from it.
void AgentMachine::keep(std::size_t before, Effects& effects) {
  const bool has_new_life =
      std::exchange(kept_life_, oracle_.stored_life()) != oracle_.stored_life();
  if (!stack_.has_more_to_keep() && !has_new_life) return;
  Bytes now;
  stack_.keep(now);
  // Without an Oracle it matters that the component was here.
  const bool is_news = kept_ ? *kept_ != now : !now.empty() || !has_oracle();
  if (!is_news && !has_new_life) return;
  // One snapshot, which takes the place of the one before.
  Snapshot snapshot{LogIndex{1}, {SharedBytes{now}}};
  if (kept_life_ != 0)
    snapshot.chunks.push_back(written([&](Writer& out) { out.varint(kept_life_); }));
  effects.insert(effects.begin() + static_cast<std::ptrdiff_t>(before),
                 Persist{std::move(snapshot)});
  kept_ = std::move(now);
}

void AgentMachine::on_start(const Start& start, Effects& effects) {
  const std::vector<Bytes>& kept = start.recovered.snapshot_chunks;
  if (!kept.empty()) stack_.recover(kept_.emplace(kept.front()));
  if (kept.size() > 1) kept_life_ = Reader{kept[1]}.varint();
  oracle_.recover(kept_life_);
  const bool was_here = !kept.empty() || !start.recovered.records.empty();
  Surface surface{*this, effects};
  stack_.start(surface);
  if (plan_->spec.component != nullptr) blank_ = plan_->spec.component->snapshot();
  set_timer(timer_tick, plan_->stack.period, effects);
  if (has_oracle()) {
    if (start.membership != nullptr) set_members(*start.membership);
    return join_if_listed(effects);
  }
  if (was_here) return effects.push_back(Note{&properties_notes::stays_out});
  std::vector<MapChange> joins;
  plan_->spec.components.for_each([&](PrincipalId component) {
    joins.push_back({.kind = MapChangeKind::Join, .component = component, .life = 1});
  });
  oracle::Map map{plan_->shape};
  map.apply(joins);
  configure(map.part_of(plan_->spec.self), effects);
  set_timer(timer_beat, plan_->spec.topology.detector.heartbeat, effects);
}

void AgentMachine::on_deliver(const Deliver& deliver, Effects& effects) {
  if (is_gone_) return;
  const std::optional<Detours::Message> message = detours_.receive(deliver, effects);
  // A probe without a report tests a link. Its sender may have no lease or no place.
  if (!message || (message->is_probe && message->record.empty())) return;
  const PrincipalId from = message->from;
  Reader in{message->record};
  // A neighbour that can send but not receive stalls the rounds as a failed one does.
  const bool answers_roll_call = !detours_.is_unreachable(from) && neighbours_.heard(from);
  if (answers_roll_call) return;  // Of an entity that is not ours.
  if (message->is_probe) return progress_.on_report(from, message->record);
  if (message->type == type_greeting) return on_greeting(from, in, effects);
  if (message->type != type_token || is_silent()) return;
  if (!TokenPieces::is_piece_or_receipt(message->record)) {
    on_token(from, message->record, effects);
  } else if (const auto record = pieces_.receive(from, message->record, detours_, effects)) {
    on_token(from, *record, effects);
  }
}

void AgentMachine::on_token(PrincipalId from, ByteView record, Effects& effects) {
  Reader in{record};
  const std::uint8_t level = in.u8();
  if (!in.ok()) return;
  if (!has_oracle() && in.u32() != plan_->shape_digest) {
    return effects.push_back(Note{&properties_notes::stranger, {from.value}});
  }
  Surface surface{*this, effects};
  stack_.on_token(from, level, in.rest(), surface);
}

/// Effect: of two neighbours the one that lags behind hears of it.
void AgentMachine::on_greeting(PrincipalId from, Reader& in, Effects& effects) {
  const std::uint8_t level = in.u8();
  const Epoch epoch{in.varint()};
  if (!in.finished()) return;
  const Epoch own = level < part_.size() ? part_[level]->epoch : Epoch{};
  if (epoch < own) return greet(from, level, effects);
  if (epoch > own && has_begun_ && !delays_rejoin_) oracle_.hurry(level, effects);
}

void AgentMachine::greet(PrincipalId to, std::uint32_t level, Effects& effects) {
  detours_.send(greeting(to, level, part_[level]->epoch), effects);
}

/// Effect: its neighbours know that there is a later configuration: without it.
void AgentMachine::say_goodbye(Effects& effects) {
  for (const Neighbour& one : neighbours_.all()) {
    const Epoch later{part_[one.level]->epoch.value + 1};
    detours_.send(greeting(one.host, one.level, later), effects);
  }
}

void AgentMachine::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_leave) return on_leave(submit.request, effects);
  const MethodPorts& inputs = plan_->ports.inputs;
  bool taken = submit.port.value < inputs.size();
  if (taken) {
    const MethodPort& port = inputs[submit.port.value];
    Surface surface{*this, effects};
    Reader in{submit.value};
    if (!port.each) {
      taken = stack_.input(port.protocol, port.method, submit.value, surface);
    } else if (const IntegerSet set = IntegerSet::read(in); in.finished()) {
      stack_.input_each(port.protocol, port.method, set, surface);
    } else {
      taken = false;
    }
  }
  if (!taken) effects.push_back(Note{&properties_notes::input_refused, {submit.port.value}});
  const auto answer =
      static_cast<std::uint8_t>(taken ? InputAnswer::Taken : InputAnswer::Malformed);
  effects.push_back(Reply{submit.request, SharedBytes{ByteView{&answer, 1}}});
}

/// Effect: nobody has to find out that it is gone. It is, once the Oracle says so.
void AgentMachine::on_leave(RequestId request, Effects& effects) {
  const bool is_first = has_begun_ && !leaving_ && !is_gone_;
  if (!is_first) return effects.push_back(Reply{request, SharedBytes{}});
  leaving_ = request;
  oracle_.leave(effects);
}

void AgentMachine::on_answered(const Answered& answered, Effects& effects) {
  if (removed_.on_answer(answered, neighbours_, effects) || rejoin_.on_answer(answered)) return;
  switch (oracle_.on_answer(answered.request, answered.value, effects)) {
    case Oracles::News::None:
      return;
    case Oracles::News::Part:
      return configure(oracle_.part(), effects);
    case Oracles::News::Removed:
      return on_removed(effects);
    case Oracles::News::Forgot:
      return effects.push_back(Note{&properties_notes::forgotten, {oracle_.map()}});
    case Oracles::News::NotAdmitted:
      return effects.push_back(Note{&properties_notes::not_admitted,
                                    {oracle_.map(), static_cast<std::uint64_t>(oracle_.misfit())}});
    case Oracles::News::Left:
      is_gone_ = true;
      say_goodbye(effects);
      configure({}, effects);
      effects.push_back(Reply{*std::exchange(leaving_, {}), SharedBytes{}});
  }
}

void AgentMachine::on_removed(Effects& effects) {
  effects.push_back(Note{&properties_notes::removed, {oracle_.map()}});
  was_excluded_ = true;
  PrincipalSet unreachable;
  for (const Neighbour& one : neighbours_.all()) {
    if (detours_.is_unreachable(one.host)) unreachable.insert(one.host);
  }
  rejoin_.begin(unreachable);
  delays_rejoin_ = !rejoin_.awaited().empty();
  configure({}, effects);
  if (!delays_rejoin_) return oracle_.begin(effects);
  oracle_.pause();
  effects.push_back(Note{&properties_notes::cut_off, {rejoin_.awaited().members().front().value}});
}

void AgentMachine::delay_rejoin(Effects& effects) {
  rejoin_.beat(detours_, effects);
  if (!rejoin_.awaited().empty()) return;
  delays_rejoin_ = false;
  oracle_.begin(effects);
}

void AgentMachine::configure(const HierarchyPart& part, Effects& effects) {
  const bool is_same =
      std::equal(part.begin(), part.end(), part_.begin(), part_.end(),
                 [](const SharedEntity& a, const SharedEntity& b) { return *a == *b; });
  if (is_same) return;
  const std::uint64_t epoch = part.empty() ? 0 : part.front()->epoch.value;
  effects.push_back(Note{&properties_notes::configured, {oracle_.map(), part.size(), epoch}});
  losses_.configure(part_, part, plan_->spec.self, effects);
  part_ = part;
  detours_.configure(hosts_in(part) | rejoin_.awaited());
  pieces_.configure(hosts_in(part));
  progress_.configure(part);
  follows_.resize(part.size());
  neighbours_.configure(part, plan_->spec.self);
  Surface surface{*this, effects};
  stack_.configure(part, surface);
  // They may not know yet.
  for (const Neighbour& one : neighbours_.all()) greet(one.host, one.level, effects);
}

void AgentMachine::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_tick) return on_tick(effects);
  if (timer == timer_beat) return on_beat(effects);
  if (!oracle_.on_timer(timer) || part_.empty()) return;
  neighbours_.forget_silences();  // Their leases may have ended a moment earlier.
  effects.push_back(Note{&properties_notes::silent, {oracle_.map()}});
}

/// Effect: the component is a new one, and joins.
void AgentMachine::begin_anew(Effects& effects) {
  effects.push_back(Note{&properties_notes::anew, {oracle_.map()}});
  if (plan_->spec.component != nullptr) plan_->spec.component->restore(blank_);
  stack_ = Stack{plan_->stack, plan_->spec.self};
  if (kept_) stack_.recover(*kept_);
  part_.clear();
  follows_.clear();
  neighbours_.configure(part_, plan_->spec.self);
  pieces_.configure({});
  progress_.configure(part_);
  Surface surface{*this, effects};
  stack_.start(surface);
  oracle_.begin(effects);
}

void AgentMachine::on_tick(Effects& effects) {
  set_timer(timer_tick, plan_->stack.period, effects);
  stalls_.tick();
  if (stack_.is_void() && !leaving_ && !is_gone_ && !delays_rejoin_) return begin_anew(effects);
  if (is_silent()) return;
  pieces_.tick(detours_, effects);
  Surface surface{*this, effects};
  stack_.tick(surface);
  progress_.tick(stack_);
}

void AgentMachine::on_beat(Effects& effects) {
  if (is_gone_) return;
  set_timer(timer_beat, plan_->spec.topology.detector.heartbeat, effects);
  if (!has_oracle()) {
    const auto nothing = [](const Neighbour&) {};  // Static members cannot be excluded.
    neighbours_.beat(nothing, nothing);
  } else if (!is_silent()) {
    watch_neighbours(effects);
    removed_.beat(neighbours_, effects);
    note_laggards(effects);
  }
  progress_.beat(neighbours_, detours_);
  if (has_oracle()) delays_rejoin_ && !leaving_ ? delay_rejoin(effects) : oracle_.beat(effects);
  detours_.beat(
      [&](PrincipalId peer) { return is_silent() ? Bytes{} : progress_.report_for(peer); },
      effects);
}

/// A component that reaches no other one is probably the one at fault. It waits until its
/// neighbours have had the time to exclude it, or it would exclude them one after the other. A
/// candidate waits twice as long, so that a full member wins if both are isolated.
bool AgentMachine::may_suspect() const {
  const std::uint32_t isolated = detours_.isolated_for();
  const bool is_full = progress_.counts_from(0);
  const bool is_tie = is_full && components_.size() == 2;
  if (isolated < Detours::unreachable_after || is_tie) return true;
  const TopologyUse& use = plan_->spec.topology;
  const std::int64_t between_questions =
      use.lease / 3 / std::max(use.detector.heartbeat, Duration{1});
  const std::int64_t head_start =
      between_questions + Detours::unreachable_after + 2 * std::int64_t{silence_min(use.detector)};
  return isolated >= (is_full ? head_start : 2 * head_start);
}

void AgentMachine::watch_neighbours(Effects& effects) {
  neighbours_.beat(
      [&](const Neighbour& one) { greet(one.host, one.level, effects); },
      [&](const Neighbour& one) {
        if (!may_suspect()) return;
        effects.push_back(Note{&properties_notes::suspected, {one.host.value, one.silence}});
        const auto suspect = [&](PrincipalId component) {
          oracle_.report({.kind = MapChangeKind::Suspect,
                          .component = component,
                          .entity = part_[one.level]->id,
                          .epoch = part_[one.level]->epoch});
        };
        suspect(one.host);
        one.absent.for_each(suspect);
      });
  // Whoever has a place knows a later epoch than this, and says so.
  for (const Neighbour& one : neighbours_.all()) {
    one.absent.for_each([&](PrincipalId other) { effects.push_back(greeting(other, 0, Epoch{})); });
  }
}

/// Effect: a condition that does not come to hold is heard of.
void AgentMachine::note_laggards(Effects& effects) {
  for (std::size_t level = 0; level < part_.size(); ++level) {
    std::uint32_t& follows = follows_[level];
    follows = stack_.is_full(level) ? 0 : follows + 1;
    if (follows < follows_max || !std::has_single_bit(follows)) continue;
    std::size_t protocol = 0;
    const std::size_t last = plan_->spec.protocols.size() - 1;
    while (protocol < last && stack_.agent(level, protocol).caught_up()) ++protocol;
    effects.push_back(Note{&properties_notes::lags, {part_[level]->id.value, protocol, follows}});
  }
}

ComponentHealth AgentMachine::health() const {
  if (leaving_ || is_gone_) return ComponentHealth::Leaving;
  if (part_.empty()) {
    if (!has_oracle()) return ComponentHealth::StaysOut;
    if (delays_rejoin_) return ComponentHealth::CutOff;
    if (oracle_.misfit() != Misfit::None) return ComponentHealth::NotAdmitted;
    return was_excluded_ ? ComponentHealth::Excluded : ComponentHealth::Joining;
  }
  if (is_silent()) return ComponentHealth::NoOracle;
  if (removed_.is_awaited(neighbours_)) return ComponentHealth::AwaitsRemoved;
  if (progress_.is_stalled()) return ComponentHealth::Stalled;
  if (stack_.incarnation() == 0 || stack_.is_void()) return ComponentHealth::Joining;
  if (!progress_.counts_from(1)) return ComponentHealth::GroupIsCandidate;
  return progress_.counts_from(0) ? ComponentHealth::Ready : ComponentHealth::Candidate;
}

void AgentMachine::encode(StateWriter& out) const {
  stack_.encode(out);
  if (has_oracle()) oracle_.encode(out);
  neighbours_.encode(out);
  for (const std::uint32_t follows : follows_) out.varint(follows);
  out.varint(leaving_ ? leaving_->value + 1 : 0);
  out.flag(is_gone_);
  detours_.encode(out);
  rejoin_.encode(out);
  removed_.encode(out);
  progress_.encode(out);
  losses_.encode(out);
  out.flag(was_excluded_);
  out.flag(delays_rejoin_);
  pieces_.encode(out);
  stalls_.encode(out);
}

}  // namespace parley
