// SPDX-License-Identifier: Apache-2.0
//
// Where the component stands, and what happens to it.
#include "oracle/hierarchy/stack.h"

#include <algorithm>
#include <array>
#include <bit>

#include "core/base/assert.h"
#include "oracle/hierarchy/notes.h"
#include "oracle/hierarchy/own_seat.h"

namespace parley {
namespace {

std::uint32_t seat_in(const Entity& entity, EntityId member) {
  const auto at = std::find_if(entity.members.begin(), entity.members.end(),
                               [&](const EntityMember& one) { return one.id == member; });
  return static_cast<std::uint32_t>(at - entity.members.begin());
}

Seats full_in(const Entity& entity) {
  Seats full = 0;
  for (std::size_t i = 0; i < entity.members.size(); ++i) {
    if (entity.members[i].full) full |= Seats{1} << i;
  }
  return full;
}

}  // namespace

const Protocol* StackPlan::misfit() const {
  const auto found = std::find_if(protocols.begin(), protocols.end(), [&](const auto& protocol) {
    return topology->folds_repeatedly() && !protocol->folds_repeatedly();
  });
  return found == protocols.end() ? nullptr : found->get();
}

Stack::Stack(const StackPlan& plan, PrincipalId self) : plan_(&plan), self_(self) {
  PARLEY_ASSERT(plan.misfit() == nullptr && "the deployment was not checked");
  actors_.push_back(make_actor(EntityKind::Component));
}

Stack::Stack(const Stack& other)
    : plan_(other.plan_),
      self_(other.self_),
      follows_(other.follows_),
      outlived_root_(other.outlived_root_),
      is_void_(other.is_void_),
      has_changed_(other.has_changed_) {
  for (const Actor& from : other.actors_) {
    Actor& actor = actors_.emplace_back();
    for (const auto& agent : from.agents) actor.agents.push_back(agent->clone());
    actor.above = from.above;
    if (from.topology != nullptr) actor.topology = from.topology->clone();
    actor.member = from.member;
    actor.office = from.office;
    actor.has_values = from.has_values;
    actor.has_news = from.has_news;
    actor.is_late = from.is_late;
    actor.incarnation = from.incarnation;
    actor.place = from.place;
    actor.was_away = from.was_away;
  }
}

Stack::Actor Stack::make_actor(EntityKind kind) const {
  Actor actor{.has_values = kind == EntityKind::Component};
  for (const auto& protocol : plan_->protocols) actor.agents.push_back(protocol->create(kind));
  return actor;
}

// kept = (protocol:text properties:bytes)*    of those that have some
void Stack::keep(Bytes& out) const {
  Writer writer{out};
  Bytes properties;
  Writer own{properties};
  for (std::size_t i = 0; i < plan_->protocols.size(); ++i) {
    properties.clear();
    actors_[0].agents[i]->keep(own);
    if (properties.empty()) continue;
    writer.text(plan_->protocols[i]->name());
    writer.bytes(properties);
  }
}

void Stack::recover(ByteView kept) {
  Reader in{kept};
  while (in.remaining() > 0) {
    const std::string_view name = in.text();
    Reader properties{in.bytes()};
    for (std::size_t i = 0; i < plan_->protocols.size(); ++i) {
      if (plan_->protocols[i]->name() == name) actors_[0].agents[i]->recover(properties);
    }
    PARLEY_ASSERT(in.ok() && properties.ok() && "our own record does not decode");
  }
}

void Stack::start(StackEffects& effects) {
  for_each_agent(actors_[0], effects, [&](Agent& agent, Application& application) {
    // `Self` must be right in `on initialization`, and for inputs that arrive before the join.
    agent.configure({.self = component_entity(self_)}, application);
    agent.start(application);
  });
  observe(0);
}

void Stack::configure(const HierarchyPart& part, StackEffects& effects) {
  EntityId member = component_entity(self_);
  std::uint32_t level = 0;
  std::uint32_t begins = 0;  // A bit for each level.
  for (; level < part.size() && seat_in(*part[level], member) < part[level]->members.size();
       ++level) {
    const SharedEntity& entity = part[level];
    const bool is_new =
        actors_[level].above == nullptr || actors_[level].above->epoch < entity->epoch;
    if (is_new) join(level, entity, member, effects);
    const Member& own = actors_[level].member;
    if (!own.is_full && entity->members[own.seat].full) become_full(level, effects);
    if (own.seat != 0) {
      ++level;
      break;
    }
    if (is_new) begins |= std::uint32_t{1} << level;
    lead(level, *entity, is_new, effects);
    member = entity->id;
  }
  // Of what is above it leads nothing any more; the last one, if it is there, is the root.
  const bool leads_last = level > 0 && actors_[level - 1].member.seat == 0;
  actors_.resize(std::max<std::size_t>(1, level + (leads_last ? 1 : 0)));
  if (level < actors_.size()) leave(actors_[level]);
  // Nobody waits for a period after a new configuration.
  for (std::uint32_t i = 0; i < level; ++i) {
    if ((begins >> i & 1) == 0 || effects.is_silent()) continue;
    OwnSeat seat{*this, i, effects};
    actors_[i].topology->tick(seat, seat);
  }
  settle(effects);
}

/// Effect: takes its seat in a new configuration.
void Stack::join(std::uint32_t level, const SharedEntity& entity, EntityId member,
                 StackEffects& effects) {
  Actor& actor = actors_[level];
  const std::uint32_t seat = seat_in(*entity, member);
  Member own{.seat = seat, .is_full = entity->members[seat].full};
  // What was announced before the entity lost its last full member is void.
  if (actor.member.learnt.epoch >= entity->renewed) {
    own.learnt = actor.member.learnt;
    own.announcement = std::move(actor.member.announcement);
  } else if (actor.incarnation != 0) {
    unlearn(level, entity->epoch, effects);
  }
  actor.member = std::move(own);
  actor.above = entity;
  if (actor.topology == nullptr) actor.topology = plan_->topology->create(*plan_->config);
  actor.topology->configure({.epoch = entity->epoch,
                             .members = static_cast<std::uint32_t>(entity->members.size()),
                             .self = seat});
  inform(level, effects);
}

/// Effect: for the actor's agents the entity above has not spoken yet. As full members they might
/// do what they heard as candidates.
void Stack::unlearn(std::size_t level, Epoch epoch, StackEffects& effects) {
  Bytes nothing;
  Writer out{nothing};
  for (const auto& protocol : plan_->protocols) {
    protocol->create(EntityKind::Inner)->announce(out);
  }
  Reader in{nothing};
  for_each_agent(actors_[level], effects, [&](Agent& agent, Application& application) {
    agent.learn({epoch, 0}, in, application);
  });
}

/// Effect: the actor's agents know where it is. The address of an entity is that of the component
/// that acts for it, which is one below it: so siblings have different ones, and an application can
/// reach whom its protocol names.
void Stack::inform(std::size_t level, StackEffects& effects) {
  const Actor& actor = actors_[level];
  Surroundings surroundings{.self = component_entity(self_), .period = plan_->period};
  std::array<EntityId, fanout_max> siblings;
  if (const Entity* above = actor.above.get(); above != nullptr) {
    std::transform(above->members.begin(), above->members.end(), siblings.begin(),
                   [](const EntityMember& one) { return component_entity(one.host); });
    surroundings.epoch = above->epoch;
    surroundings.view = above->view;
    surroundings.full = actor.member.is_full;
    surroundings.seat = actor.member.seat;
    surroundings.siblings = {siblings.data(), above->members.size()};
  } else {
    const Entity& root = *actors_[level - 1].above;
    surroundings.epoch = root.epoch;
    surroundings.view = root.view;
  }
  for_each_agent(actor, effects, [&](Agent& agent, Application& application) {
    agent.configure(surroundings, application);
  });
  observe(level);
}

/// Effect: acts for the entity above this level as well.
void Stack::lead(std::uint32_t level, const Entity& entity, bool is_new, StackEffects& effects) {
  const bool led_before = level + 1 < actors_.size();
  if (!led_before) {
    actors_.push_back(make_actor(entity.is_root() ? EntityKind::Root : EntityKind::Inner));
    effects.note(properties_notes::leads, entity, entity.epoch.value);
  }
  Actor& actor = actors_[level + 1];
  if (is_new) actor.office = {.asks = actor.office.asks || !led_before};
  actor.office.full |= full_in(entity);
  if (!is_new || !entity.is_root()) return;
  actor.incarnation = entity.renewed.value;
  inform(level + 1, effects);
}

/// Effect: what the root of an earlier incarnation decided is forgotten. Components keep what
/// they are: that much is theirs.
void Stack::begin_anew(std::size_t level, std::uint64_t incarnation, StackEffects& effects) {
  Actor& actor = actors_[level];
  actor.member.learnt = {};
  actor.member.announcement.clear();
  actor.place = Place::Unknown;
  const bool knew_another = std::exchange(actor.incarnation, incarnation) != 0;
  if (level == 0 || !knew_another) return;
  actor.agents = make_actor(EntityKind::Inner).agents;
  actor.has_values = false;
  actor.office.asks = false;
  actor.office.has_computed = false;
  // Its members may still hear of the earlier root in rounds that are under way.
  actor.office.last_void = actor.office.announced;
  inform(level, effects);
}

void Stack::become_full(std::size_t level, StackEffects& effects) {
  actors_[level].member.is_full = true;
  inform(level, effects);
}

void Stack::leave(Actor& actor) {
  actor.above = nullptr;
  actor.topology = nullptr;
  actor.member = {};
  actor.place = Place::Unknown;
  actor.was_away = true;
}

void Stack::tick(StackEffects& effects) {
  for (std::uint32_t level = 0; level < actors_.size(); ++level) {
    for_each_agent(actors_[level], effects,
                   [](Agent& agent, Application& application) { agent.tick(application); });
    observe(level);
    if (level > 0) wait_for_round(level, effects);
    if (actors_[level].topology == nullptr) continue;
    OwnSeat seat{*this, level, effects};
    actors_[level].topology->tick(seat, seat);
  }
  settle(effects);
}

/// Effect: an entity that stands still says so, and again whenever the time has doubled. Only
/// leaders and their members watch each other, while tokens also go from member to member.
void Stack::wait_for_round(std::size_t level, StackEffects& effects) {
  constexpr std::uint32_t periods_min = 64;
  constexpr Duration time_min = 10s;  // Who is dead has been missed by then.
  const std::uint32_t waited = ++actors_[level].office.waited;
  if (waited < periods_min || !std::has_single_bit(waited) || plan_->period * waited < time_min) {
    return;
  }
  effects.note(properties_notes::stuck, *actors_[level - 1].above, waited);
}

void Stack::on_token(PrincipalId from, std::uint32_t level, ByteView token, StackEffects& effects) {
  // Only in another configuration would it come here, or from there.
  if (level >= actors_.size() || actors_[level].above == nullptr) {
    return effects.note(properties_notes::outdated, Entity{}, 0);
  }
  const std::vector<EntityMember>& members = actors_[level].above->members;
  const auto sender = std::find_if(members.begin(), members.end(),
                                   [&](const EntityMember& one) { return one.host == from; });
  if (sender == members.end()) {
    return effects.note(properties_notes::outdated, *actors_[level].above, 0);
  }
  OwnSeat seat{*this, level, effects};
  actors_[level].topology->on_token(static_cast<std::uint32_t>(sender - members.begin()), token,
                                    seat, seat);
  settle(effects);
}

bool Stack::input(std::size_t protocol, std::uint16_t method, ByteView arguments,
                  StackEffects& effects) {
  if (!actors_[0].agents[protocol]->input(method, arguments, effects.application(protocol)))
    return false;
  observe(0);
  settle(effects);
  return true;
}

void Stack::input_each(std::size_t protocol, std::uint16_t method, const IntegerSet& set,
                       StackEffects& effects) {
  actors_[0].agents[protocol]->input_each(method, set, effects.application(protocol));
  observe(0);
  settle(effects);
}

/// Effect: if an actor's agents have news, both those hear of it that it speaks to: the entity
/// above, and its own members, whose leader sits one level below.
void Stack::observe(std::size_t level) {
  const std::vector<std::unique_ptr<Agent>>& agents = actors_[level].agents;
  const bool changed =
      std::any_of(agents.begin(), agents.end(), [](const auto& agent) { return agent->changed(); });
  if (!changed) return;
  actors_[level].has_news = true;
  if (level > 0) {
    actors_[level - 1].has_news = true;
  } else {
    has_changed_ = true;
  }
}

/// Effect: topologies hear of news, on its way up and then down. What comes of that later waits
/// for the next input, since an entity of one member could go on for ever.
void Stack::settle(StackEffects& effects) {
  if (effects.is_silent()) return;
  const auto tell = [&](std::size_t level) {
    Actor& actor = actors_[level];
    const bool has_news = std::exchange(actor.has_news, false);
    const bool is_late = std::exchange(actor.is_late, false);
    if (actor.topology == nullptr || (!has_news && !is_late)) return;
    OwnSeat seat{*this, static_cast<std::uint32_t>(level), effects};
    is_late ? actor.topology->hurry(seat, seat) : actor.topology->on_change(seat, seat);
  };
  for (std::size_t level = 0; level < actors_.size(); ++level) tell(level);
  for (std::size_t level = actors_.size(); level-- > 0;) tell(level);
}

std::uint64_t Stack::renumber_rounds(std::size_t level, std::uint64_t learnt) {
  Actor& actor = actors_[level];
  actor.has_news = false;
  actor.is_late = false;
  actor.office.pursuit = 0;
  actor.office.announced = 1;
  actor.office.last_void = 0;
  Version& version = actor.member.learnt;
  if (actor.above != nullptr && version.epoch == actor.above->epoch) version.round = learnt;
  return version.round;
}

void Stack::encode(StateWriter& out) const {
  out.varint(follows_);
  out.flag(outlived_root_);
  out.flag(is_void_);
  for (const Actor& actor : actors_) {
    for (const auto& agent : actor.agents) agent->encode(out);
    out.flag(actor.has_values);
    out.flag(actor.has_news);
    out.flag(actor.is_late);
    out.varint(actor.incarnation);
    out.u8(static_cast<std::uint8_t>(actor.place));
    out.flag(actor.was_away);
    out.varint(actor.office.full);
    out.varint(actor.office.promoted);
    out.flag(actor.office.asks);
    out.flag(actor.office.has_computed);
    out.varint(actor.office.pursuit);
    out.varint(actor.office.waited);
    out.varint(actor.office.announced);
    out.varint(actor.office.last_void);
    out.flag(actor.above != nullptr);
    if (actor.above == nullptr) continue;
    actor.topology->encode(out);
    out.varint(actor.above->epoch.value);
    out.varint(actor.member.seat);
    out.flag(actor.member.is_full);
    out.flag(actor.member.is_current);
    out.flag(actor.member.is_asked);
    out.varint(actor.member.learnt.epoch.value);
    out.varint(actor.member.learnt.round);
    out.bytes(actor.member.announcement);
  }
}

}  // namespace parley
