// SPDX-License-Identifier: Apache-2.0
//
// Token rounds on any topology. A leader may announce at any time. A follower may learn any
// announcement that is not older than its last one, and from then on every value that it has is a
// contribution in flight. The leader may aggregate one contribution each of any followers.
#include <bit>

#include "apps/lab/hierarchy_check/model.h"

namespace parley::hierarchy_check {
namespace {

bool changes_nothing(const Effect& effect, Number before) {
  return effect.state == before && effect.calls == 0 && effect.voided == 0 &&
         effect.promotions.empty();
}

}  // namespace

std::uint32_t Model::turns(const Seating& seating) const {
  const std::size_t members = components_.configuration(seating.configuration).members.size();
  return erases_ ? static_cast<std::uint32_t>(members) : 1;
}

void Model::announce(const State& state, std::uint32_t component, std::uint32_t level,
                     const Visit& visit) {
  const Number before = state.components[component].state;
  const Seating& seating = components_[before].seatings[level];
  const Channel* channel = state.channel(seating.configuration);
  const bool is_open = channel != nullptr && channel->voided < channel->announcements.size();
  // Positions in a replaced configuration are fixed (configure), so none can be freed.
  const bool is_full = channel != nullptr && channel->announcements.size() >= components_max &&
                       !oracles_[state.oracle].is_current(seating.configuration);
  for (std::uint32_t turn = 0; turn < turns(seating); ++turn) {
    for (const Effect& effect : components_.run(before, {Command::Kind::Announce, level, turn})) {
      const bool repeats = is_open && channel->announcements.ends_with(effect.announcement);
      if (repeats && changes_nothing(effect, before)) continue;
      if (!repeats && is_full) {
        has_overflowed_ = true;
        continue;
      }
      const auto add = [&](State& next, const Effect& made) {
        if (!repeats) add_announcement(next, seating.configuration, made.announcement);
      };
      apply(state, {Step::Kind::Announce, component, level, turn}, effect, visit, std::cref(add));
    }
  }
}

void Model::add_announcement(State& next, Number configuration, Number announcement) {
  if (next.channel(configuration) == nullptr) {
    const std::size_t members = components_.configuration(configuration).members.size();
    next.channels.insert(
        std::ranges::lower_bound(next.channels, configuration, {}, &Channel::configuration),
        Channel{.configuration = configuration, .members = static_cast<std::uint32_t>(members)});
  }
  Channel& channel = *next.channel(configuration);
  // Old announcements are lost, except for the last one of each follower.
  const bool may_drop = oracles_[next.oracle].is_current(configuration);
  for (std::uint32_t position = 0; may_drop && position < channel.announcements.size() &&
                                   channel.announcements.size() >= test_.backlog;) {
    if (std::ranges::find(channel.learnt, position + 1) != channel.learnt.end()) {
      ++position;
      continue;
    }
    channel.erase_announcements(position, 1);
    has_overflowed_ = true;
  }
  channel.announcements.push(announcement);
}

void Model::learn(const State& state, std::uint32_t component, const Visit& visit) {
  const Number before = state.components[component].state;
  const Seating& seating = components_[before].seatings.back();
  const auto level = static_cast<std::uint32_t>(components_[before].seatings.size() - 1);
  const Channel* channel = state.channel(seating.configuration);
  if (channel == nullptr) return;
  const std::uint32_t learnt = channel->learnt[seating.seat];
  const std::uint32_t latest = channel->announcements.size();
  for (std::uint32_t position = latest; position >= std::max(learnt, 1U); --position) {
    for (std::uint32_t turn = 0; turn < turns(seating); ++turn) {
      const Command command{Command::Kind::Learn, level, turn,
                            channel->announcements[position - 1]};
      for (const Effect& effect : components_.run(before, command)) {
        if (position == learnt && changes_nothing(effect, before)) continue;
        Step step{Step::Kind::Learn, component, level, turn};
        step.is_fair = position > learnt || position == latest;
        step.outdated = position < latest ? 1 : 0;
        apply(state, step, effect, visit,
              [&seating, position](State& next, const Effect& /*effect*/) {
                next.channel(seating.configuration)->learnt[seating.seat] = position;
              });
      }
    }
  }
}

void Model::finish(const State& state, std::uint32_t component, std::uint32_t level,
                   const Visit& visit) {
  const Number before = state.components[component].state;
  const Number configuration = components_[before].seatings[level].configuration;
  const Channel* channel = state.channel(configuration);
  if (channel == nullptr || channel->voided == channel->announcements.size()) return;
  const auto write_key = [&](Writer& out) {
    out.varint(before);
    out.varint(level);
    for (std::uint32_t seat = 1; seat < channel->members; ++seat) {
      channel->contributions[seat].write(out);
    }
  };
  const auto compute = [&] { return finishes_of(before, level, *channel); };
  for (const Finish& one : finishes_[finishes_.number(write_key, compute)]) {
    const Step step{Step::Kind::Finish, component,  level,       one.turn,
                    one.is_fair,        one.absent, one.outdated};
    apply(state, step, *one.effect, visit,
          [&one, configuration](State& next, const Effect& /*effect*/) {
            Channel& changed = *next.channel(configuration);
            for (std::uint32_t seat = 1; seat < changed.members; ++seat) {
              changed.contributions[seat].erase(0, one.skipped[seat]);
            }
          });
  }
}

std::vector<Model::Finish> Model::finishes_of(Number leader, std::uint32_t level,
                                              const Channel& channel) {
  const Seats full = components_[leader].stack->full_members(level + 1);
  const bool takes_turns = channel.members > static_cast<std::uint32_t>(std::popcount(full)) + 1;
  std::vector<Finish> all;
  // By seat, the position of the contribution; one past the end stands for none.
  std::vector<std::uint32_t> chosen(channel.members);
  for (std::uint32_t carry = 0; carry < channel.members;) {
    Finish finish{.is_fair = true};
    std::vector<Number> contributions(channel.members, no_number);
    for (std::uint32_t seat = 1; seat < channel.members; ++seat) {
      const Backlog& backlog = channel.contributions[seat];
      if (chosen[seat] == backlog.size()) {
        finish.absent |= Seats{1} << seat;
        continue;
      }
      contributions[seat] = backlog[chosen[seat]];
      finish.skipped[seat] = chosen[seat];
      if (chosen[seat] + 1 < backlog.size()) finish.outdated |= Seats{1} << seat;
    }
    finish.is_fair = finish.absent == 0 && finish.outdated == 0;
    for (; finish.turn < (takes_turns ? channel.members : 1); ++finish.turn) {
      const Command command{Command::Kind::Finish, level, finish.turn, 0, contributions};
      finish.effect = &components_.run(leader, command).front();  // Only components are asked.
      if (!changes_nothing(*finish.effect, leader)) add_finish(all, finish);
    }
    for (carry = 1; carry < channel.members; ++carry) {
      if (++chosen[carry] <= channel.contributions[carry].size()) break;
      chosen[carry] = 0;
    }
  }
  return all;
}

/// Of two ways with the same effect, the one that leaves more contributions in flight can do
/// everything that the other can. Only that one is kept, and it inherits the other's fairness.
void Model::add_finish(std::vector<Finish>& all, Finish finish) {
  const auto covers = [](const Finish& one, const Finish& other) {
    return *one.effect == *other.effect &&
           std::ranges::equal(one.skipped, other.skipped, std::less_equal{}) &&
           (one.absent == 0 || other.absent != 0) &&
           (one.turn == other.turn || !one.is_fair || !other.is_fair);
  };
  const auto inherit = [](Finish& heir, const Finish& dropped) {
    if (!dropped.is_fair) return;
    heir.is_fair = true;
    heir.turn = dropped.turn;
  };
  for (Finish& known : all) {
    if (covers(known, finish)) return inherit(known, finish);
  }
  std::erase_if(all, [&](const Finish& known) {
    if (!covers(finish, known)) return false;
    inherit(finish, known);
    return true;
  });
  all.push_back(finish);
}

void Model::update_channels(State& next) {
  for (std::size_t i = next.channels.size(); i-- > 0;) {
    if (update_channel(next, next.channels[i])) continue;
    next.channels.erase(next.channels.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

/// Adds the followers' new contributions, and drops the tokens that no component can receive any
/// more. Returns whether any component can still use the channel.
bool Model::update_channel(const State& next, Channel& channel) {
  const Entity& entity = components_.configuration(channel.configuration);
  const std::uint32_t level = oracle::level_of(entity.id);
  const bool is_current = oracles_[next.oracle].is_current(channel.configuration);
  const auto host = [&](std::uint32_t seat) -> const ComponentState& {
    return local(next, entity.members[seat].host.value);
  };
  const auto is_seated = [&](const ComponentState& one) {
    return level < one.seatings.size() &&
           one.seatings[level].configuration == channel.configuration;
  };
  const bool has_leader = is_seated(host(0));
  bool is_used = has_leader;
  std::uint32_t oldest = channel.announcements.size();
  for (std::uint32_t seat = 1; seat < channel.members; ++seat) {
    const ComponentState& follower = host(seat);
    Backlog& backlog = channel.contributions[seat];
    if (!has_leader) backlog.clear();
    if (!is_seated(follower)) channel.learnt[seat] = 0;
    if (!is_seated(follower) && !(is_current && follower.is_up())) continue;
    is_used = true;
    oldest = std::min(oldest, channel.learnt[seat]);
    const bool answers = has_leader && channel.learnt[seat] > channel.voided;
    if (!answers || backlog.ends_with(follower.contribution)) continue;
    if (backlog.size() == test_.backlog) {
      backlog.erase(0);
      has_overflowed_ = true;
    }
    backlog.push(follower.contribution);
  }
  if (is_current && oldest > 1) channel.erase_announcements(0, oldest - 1);
  return is_used;
}

}  // namespace parley::hierarchy_check
