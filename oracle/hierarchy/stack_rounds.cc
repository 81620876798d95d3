// SPDX-License-Identifier: Apache-2.0
//
// What a member says and learns in a round, and what its leader makes of it.
//
//   announcement = flags:u8 [incarnation:varint] [promoted seats:varint] [values:rest]
#include <algorithm>
#include <bit>
#include <functional>

#include "oracle/hierarchy/notes.h"
#include "oracle/hierarchy/own_seat.h"

namespace parley {
namespace {

constexpr std::uint8_t flag_current = 1;   ///< Computed from all full members, in this epoch.
constexpr std::uint8_t flag_asks = 2;      ///< The leader is new: what do members remember?
constexpr std::uint8_t flag_promoted = 4;  ///< There are seats.
constexpr std::uint8_t flag_renewed = 8;   ///< There is an incarnation. Else it is the first.
constexpr int place_shift = 4;             ///< The bits above are its Place.

Seats seat_bit_of(std::uint32_t seat) {
  return Seats{1} << seat;
}

/// A group that is faster than who joins it could be followed for ever. So after a while it stands
/// still for some rounds; and ever more rarely, since some never catch up.
bool stands_still(std::uint32_t pursuit) {
  constexpr std::uint32_t rounds = 16;
  const std::uint32_t since = pursuit - std::bit_floor(pursuit);
  return pursuit >= 2 * rounds && since < rounds;
}

}  // namespace

/// Appends what `write` makes of each agent. What a range takes, from a bit to twenty bytes, is
/// known only afterwards; so what is too long is written again with shorter sets. The rest of them
/// follows when their beginnings are done with. Returns whether no set was truncated.
template <class Write>
bool Stack::write_what_fits(const Actor& actor, Bytes& out, Write&& write) const {
  constexpr std::size_t bytes_of_range = 3;  // As a rule.
  constexpr std::size_t ranges_min = 8;      // Below that it is not the sets that are long.
  const std::size_t room = plan_->token_bytes_max / 2;
  const std::size_t before = out.size();
  const auto fits = [&] {
    out.resize(before);
    Writer writer{out};
    for (const auto& agent : actor.agents) write(*agent, writer);
    return out.size() - before <= room;
  };
  const auto cut_sets = [&](std::size_t ranges) {
    for (const auto& agent : actor.agents) agent->cut_sets(static_cast<std::uint32_t>(ranges));
  };
  // A range and the gap behind it take at least two bits, and a set that repeats another one takes
  // three bytes. So many bytes therefore reach neither the limit of a set nor that of a record.
  constexpr std::size_t bytes_within_limits = 400;
  if (fits() && out.size() - before <= bytes_within_limits) return true;
  const Bytes whole = to_bytes(ByteView{out}.subspan(before));
  std::size_t ranges = whole.size() <= room
                           ? set_ranges_max
                           : std::clamp<std::size_t>(room / bytes_of_range, 1, set_ranges_max);
  for (cut_sets(ranges); !fits() && ranges / 2 >= ranges_min;) cut_sets(ranges /= 2);
  cut_sets(Surroundings{}.ranges_max);
  return equal(whole, ByteView{out}.subspan(before));
}

void Stack::contribute(std::uint32_t level, Bytes& out, StackEffects& effects) {
  Actor& actor = actors_[level];
  Writer writer{out};
  const Member& own = actor.member;
  // What it learnt a moment ago goes with this: no other round is needed for it.
  if (own.seat != 0) actor.has_news = false;
  // No leader waits for candidates: the one before may have gone on without what this one learnt.
  const bool remembers = own.is_asked && own.is_full && own.learnt.epoch != Epoch{};
  // Who followed another root, and came back before it heard of this one, may say what is void.
  const bool was_there = own.is_full && !actor.was_away;
  const bool is_known = was_there || actor.place != Place::Unknown || actor.incarnation == 0;
  const bool has_values = actor.has_values && !is_void_ && is_known;
  const bool counts = own.is_full && has_values;
  writer.varint((counts ? 1U : 4U) + (remembers ? 2U : 0U));
  if (remembers) write_memory(writer, {actor.incarnation, own.learnt, own.announcement});
  const auto say = [&](bool full, Bytes& values) {
    const auto write = [&](Agent& agent, Writer& to) { agent.contribute(full, to); };
    if (write_what_fits(actor, values, write)) return;
    effects.note(properties_notes::cut, *actor.above, own.learnt.round);
  };
  if (counts) return say(true, out);
  Bytes follows;
  Bytes joins;
  say(false, follows);
  say(true, joins);
  const bool caught_up =
      own.is_current && has_values && std::ranges::all_of(actor.agents, &Agent::caught_up);
  write_candidate(writer, {.seat = own.seat,
                           .caught_up = caught_up,
                           .has_values = has_values,
                           .follows = follows,
                           .joins = joins});
}

void Stack::announce(std::uint32_t level, Version round, Bytes& out, StackEffects& effects) {
  Actor& entity = actors_[level + 1];
  const Office& office = entity.office;
  const std::size_t before = out.size();
  Writer writer{out};
  entity.office.announced = round.round;
  writer.u8(static_cast<std::uint8_t>(
      (office.has_computed ? flag_current : 0) | (office.asks ? flag_asks : 0) |
      (office.promoted != 0 ? flag_promoted : 0) | (entity.incarnation > 1 ? flag_renewed : 0) |
      static_cast<int>(place_of(level + 1)) << place_shift));
  if (entity.incarnation > 1) writer.varint(entity.incarnation);
  if (office.promoted != 0) writer.varint(office.promoted);
  if (!office.asks && !write_what_fits(entity, out, std::mem_fn(&Agent::announce))) {
    effects.note(properties_notes::cut, *actors_[level].above, round.round);
  }
  // Its own member hears of it before anybody else can (§3.6, write-ahead).
  learn(level, round, ByteView{out}.subspan(before), effects);
}

/// Of whom it acts for on that level.
Stack::Place Stack::place_of(std::size_t level) const {
  const bool is_root = level > 0 && actors_[level - 1].above->is_root();
  return is_root ? Place::Inside : actors_[level].place;
}

/// Effect: who was a candidate once stays one who came later, as long as that root lasts.
void Stack::take_place(Actor& actor, Place above) {
  if (above != Place::Unknown) actor.was_away = false;
  if (actor.place == Place::Outside) return;
  actor.place = above == Place::Inside && !actor.member.is_full ? Place::Outside : above;
}

/// Effect: the component follows that root once it takes over what it says, unless it still knows
/// what was before, and others went on without it. That holds even if it was among those who began
/// anew: nothing tells whether they had heard all that it knows by the time it was excluded.
void Stack::follow(std::uint64_t incarnation, bool takes_over) {
  const Place place = place_of(0);
  const bool knows_another = outlived_root_ || (follows_ != 0 && follows_ != incarnation);
  is_void_ = is_void_ || (place == Place::Outside && knows_another);
  if (is_void_ || !takes_over || place == Place::Unknown) return;
  follows_ = incarnation;
  outlived_root_ = knows_another;
}

void Stack::learn(std::uint32_t level, Version round, ByteView announcement,
                  StackEffects& effects) {
  Actor& actor = actors_[level];
  Reader in{announcement};
  const std::uint8_t flags = in.u8();
  const std::uint64_t incarnation = (flags & flag_renewed) != 0 ? in.varint() : 1;
  const Seats promoted = (flags & flag_promoted) != 0 ? in.varint() : 0;
  const int place = flags >> place_shift;
  if (!in.ok() || place > static_cast<int>(Place::Inside)) {
    return effects.note(properties_notes::malformed, *actor.above, round.round);
  }
  Member& own = actor.member;
  if (!own.is_full && (promoted & seat_bit_of(own.seat)) != 0) become_full(level, effects);
  own.is_asked = (flags & flag_asks) != 0;
  own.is_current = (flags & flag_current) != 0;
  // Who asks may not know the latest root yet, and then names the first one.
  const bool knows_root = !own.is_asked || incarnation > 1 || place != 0;
  if (incarnation < actor.incarnation || !knows_root) return;
  if (level == 0 && incarnation > std::max<std::uint64_t>(actor.incarnation, 1)) {
    effects.state_lost(incarnation, follows_ != 0);
  }
  // What it says next it says to this root: nothing may be of what an earlier one made of it.
  if (incarnation > actor.incarnation) begin_anew(level, incarnation, effects);
  take_place(actor, static_cast<Place>(place));
  if (level == 0) follow(incarnation, !own.is_asked);
  if (own.is_asked || is_void_) return;
  const ByteView values = in.rest();
  // Its own members have waited for this since the configuration before.
  if (level > 0 && own.learnt.epoch != round.epoch) actors_[level - 1].is_late = true;
  own.learnt = round;
  own.announcement.assign(values.begin(), values.end());
  Reader reader{values};
  for_each_agent(actor, effects, [&](Agent& agent, Application& application) {
    agent.learn(round, reader, application);
  });
  if (!reader.finished()) effects.note(properties_notes::malformed, *actor.above, round.round);
  observe(level);
}

void Stack::finish(std::uint32_t level, Version round, Seats contributors, ByteView aggregate,
                   StackEffects& effects) {
  Actor& entity = actors_[level + 1];
  Office& office = entity.office;
  const Entity& where = *actors_[level].above;
  if (round.round <= office.last_void) return;
  const auto said = read_contribution(aggregate);
  if (!said) return effects.note(properties_notes::malformed, where, round.round);
  Seats silent = 0;
  said->for_each_candidate([&](const Candidate& one) {
    if (!one.has_values) silent |= seat_bit_of(one.seat);
  });
  const Seats heard = contributors & office.full & ~silent;
  const bool is_whole = heard == office.full;
  if (is_whole) office.waited = 0;
  if (office.asks) {
    // Any full member may be the one that knows most.
    if (!is_whole) return;
    restore(entity, said->memory, effects);
    effects.note(properties_notes::restored, where, said->memory.version.epoch.value);
  }
  effects.note(properties_notes::round, where, static_cast<std::uint64_t>(std::popcount(heard)));
  const Round summary{.version = round,
                      .members = static_cast<std::uint32_t>(std::popcount(office.full)),
                      .contributors = static_cast<std::uint32_t>(std::popcount(heard))};
  if (said->candidates == 0) {
    office.promoted &= ~contributors;  // They say it themselves.
    office.pursuit = 0;
    take(level, summary, said->values, effects);
  } else {
    finish_with_candidates(level, summary, *said, is_whole, effects);
  }
  entity.has_values = entity.has_values || is_whole;
  if (is_whole && !std::exchange(office.has_computed, true)) {
    // Its members, and the entity above, have waited likewise.
    actors_[level].is_late = true;
    entity.is_late = true;
  }
  observe(level + 1);
}

/// Effect: the agents of a new leader go on from the latest announcement that a full member learnt,
/// if there is one and it is not void. What they learnt themselves meanwhile is later.
void Stack::restore(Actor& entity, const Memory& memory, StackEffects& effects) {
  entity.office.asks = false;
  if (memory.version.epoch == Epoch{} || memory.incarnation < entity.incarnation) return;
  const bool has_learnt = entity.incarnation == memory.incarnation;
  entity.incarnation = memory.incarnation;
  Reader in{memory.announcement};
  for (const auto& agent : entity.agents) agent->restore(in);
  if (!has_learnt || entity.member.learnt.epoch == Epoch{}) return;
  Reader learnt{entity.member.announcement};
  for_each_agent(entity, effects, [&](Agent& agent, Application& application) {
    agent.learn(entity.member.learnt, learnt, application);
  });
}

void Stack::take(std::uint32_t level, const Round& round, ByteView values, StackEffects& effects) {
  const std::vector<std::unique_ptr<Agent>>& agents = actors_[level + 1].agents;
  Reader in{values};
  for (std::size_t protocol = 0; protocol < agents.size(); ++protocol) {
    if (agents[protocol]->take(round, in, effects.application(protocol))) continue;
    const Entity& where = *actors_[level].above;
    if (!in.ok()) return effects.note(properties_notes::malformed, where, round.version.round);
    effects.note(properties_notes::refused, where, protocol);
  }
}

/// Effect: candidates that have caught up become full, if all protocols take the fold with them
/// (§3.8, J1). It is computed from all full members, and so were the announcements that the
/// candidates compared themselves with.
void Stack::finish_with_candidates(std::uint32_t level, const Round& round,
                                   const Contribution& said, bool is_whole, StackEffects& effects) {
  Office& office = actors_[level + 1].office;
  Seats ready = 0;
  said.for_each_candidate([&](const Candidate& one) {
    if (one.caught_up) ready |= seat_bit_of(one.seat);
  });
  const std::size_t members = actors_[level].above->members.size();
  ready &= ~office.full & (~Seats{0} >> (fanout_max - members));  // There are no others.
  if (is_whole && office.has_computed && ready != 0) {
    if (admit(level, ready, round, said, effects)) return;
    // One of them may hold the others up; each has its turn.
    const auto turn = static_cast<int>(round.version.round % 64);
    const Seats from_turn = std::rotr(ready, turn);
    const Seats one = std::rotl(from_turn & (~from_turn + 1), turn);
    if (one != ready && admit(level, one, round, said, effects)) return;
  }
  // Not with agents that have computed nothing: the entity above would measure candidates by that.
  if (stands_still(++office.pursuit) && office.has_computed) {
    return effects.note(properties_notes::waits, *actors_[level].above, office.pursuit);
  }
  Bytes values;
  fold_in(said, office.full, values);
  if (!values.empty()) take(level, round, values, effects);
}

/// Whether all protocols took the fold with these members; else nothing has changed.
bool Stack::admit(std::uint32_t level, Seats joining, Round round, const Contribution& said,
                  StackEffects& effects) {
  Actor& entity = actors_[level + 1];
  const auto more = static_cast<std::uint32_t>(std::popcount(joining));
  round.members += more;
  round.contributors += more;
  Bytes values;
  fold_in(said, entity.office.full | joining, values);
  Reader in{values};
  std::vector<std::unique_ptr<Agent>> agents;
  for (std::size_t i = 0; i < entity.agents.size(); ++i) {
    agents.push_back(entity.agents[i]->clone());
    if (!agents.back()->take(round, in, effects.application(i))) return false;
  }
  entity.agents = std::move(agents);
  entity.office.full |= joining;
  entity.office.promoted |= joining;
  entity.office.pursuit = 0;
  const Entity& where = *actors_[level].above;
  for (std::uint32_t seat = 0; seat < where.members.size(); ++seat) {
    if ((joining & seat_bit_of(seat)) == 0) continue;
    effects.note(properties_notes::promoted, where, where.members[seat].id.value);
    effects.promote(where, where.members[seat].id);
  }
  return true;
}

/// Appends the values of all who were heard: of candidates in the form that they are due.
void Stack::fold_in(const Contribution& said, Seats full, Bytes& out) const {
  bool is_first = !said.has_values;
  Bytes scratch;
  out.assign(said.values.begin(), said.values.end());
  said.for_each_candidate([&](const Candidate& one) {
    if (!one.has_values) return;
    const ByteView values = (full & seat_bit_of(one.seat)) != 0 ? one.joins : one.follows;
    if (std::exchange(is_first, false)) return out.assign(values.begin(), values.end());
    scratch.clear();
    fold_values(plan_->protocols, out, values, scratch);
    out.swap(scratch);
  });
}

}  // namespace parley
