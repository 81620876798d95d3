// SPDX-License-Identifier: Apache-2.0
//
// What agents make of what they heard: values of other entities by their keys, aggregates under
// their attributes, and [delay].
#pragma once

#include <vector>

#include "plugins/kit/agent/agent_records.h"

namespace parley {

/// The key of a property without indexes.
struct NoKey {};

/// The value under the key; null: there is none.
template <class Entries, class Key>
auto* find_entry(Entries& entries, const Key& key) {
  if constexpr (std::is_same_v<Key, NoKey>) {
    return entries.has_value() ? &*entries : nullptr;
  } else {
    const auto found = entries.find(key);
    return found == entries.end() ? nullptr : &found->second;
  }
}

/// The same of a set; empty where there is none.
template <class Entries, class Key>
IntegerSet set_of(const Entries& entries, const Key& key) {
  const auto* found = find_entry(entries, key);
  return found == nullptr ? IntegerSet{} : *set_in(*found);
}

template <class Entries, class Key = NoKey>
const auto* find_entry_of(EntityId member, const ByMember<Entries>& all, const Key& key = {}) {
  const auto found = all.members.find(member);
  return found == all.members.end() ? nullptr : find_entry(found->second, key);
}

/// peers(fold).X: of all members but `self`.
template <Fold fold, class T, class Entries, class Key = NoKey>
std::optional<T> fold_others(EntityId self, const ByMember<Entries>& all, const Key& key = {}) {
  std::optional<T> result;
  for (const auto& [member, entries] : all.members) {
    const T* value = member == self ? nullptr : find_entry(entries, key);
    if (value == nullptr) continue;
    if (result) {
      fold_value(fold, *result, *value);
    } else {
      result = *value;
    }
  }
  return result;
}

// [mono] of all entries.

template <class T>
bool all_keep(Mono mono, const std::optional<T>& before, const std::optional<T>& after) {
  return !before || !after || keeps(mono, *before, *after);
}
template <class Key, class T>
bool all_keep(Mono mono, const std::map<Key, T>& before, const std::map<Key, T>& after) {
  return std::all_of(after.begin(), after.end(), [&](const auto& entry) {
    const auto old = before.find(entry.first);
    return old == before.end() || keeps(mono, old->second, entry.second);
  });
}

/// Whether an entity may take over what its members said. `counts`: enough of them did.
template <class Part>
bool may_take(Mono mono, const typename Part::Entries& held, const Part& said, bool counts) {
  return !counts || said.state != SaidState::Some || all_keep(mono, held, said.entries);
}
/// Effect: `held` is what was heard. Whether that is news.
template <class Entries>
bool hear(Entries& held, const Entries& heard) {
  if (held == heard) return false;
  held = heard;
  return true;
}
template <class Part>
bool take_over(typename Part::Entries& held, const Part& said, bool counts) {
  return counts && said.state == SaidState::Some && hear(held, said.entries);
}

// [quorum(majority)] of ∩, min and ∧: the best value that more than half of the full members
// support (hierarchical quorums, Properties Framework §2).

/// How many are more than half.
constexpr std::size_t majority_of(std::size_t members) {
  return members / 2 + 1;
}

/// Of sets: each element that so many of them have.
inline std::optional<IntegerSet> supported(std::vector<IntegerSet> sets, std::size_t enough) {
  if (sets.size() < enough) return std::nullopt;
  // An element is in it when it is in the intersection of some `enough` of the sets: count how
  // many have each stretch between two borders.
  std::map<std::uint64_t, std::int64_t> borders;
  std::uint64_t covered = IntegerSet::everything;
  for (const IntegerSet& set : sets) {
    covered = std::min(covered, set.covered());
    for (const IntegerSet::Range& range : set.ranges()) {
      ++borders[range.first];
      if (range.last != IntegerSet::everything) --borders[range.last + 1];
    }
  }
  IntegerSet result;
  std::int64_t have = 0;
  for (auto border = borders.begin(); border != borders.end(); ++border) {
    have += border->second;
    const auto next = std::next(border);
    const std::uint64_t last = next == borders.end() ? IntegerSet::everything : next->first - 1;
    if (have >= static_cast<std::int64_t>(enough)) result.insert({border->first, last});
  }
  result.limit(covered);
  return result;
}
/// Of numbers and truths: the greatest that so many reach.
template <class T>
std::optional<T> supported(std::vector<T> values, std::size_t enough) {
  if (values.size() < enough) return std::nullopt;
  std::sort(values.begin(), values.end(), [](const T& a, const T& b) { return b < a; });
  return values[enough - 1];
}

/// What members said, as one value each: `choose` makes one of all that there are, or none.
template <class T, class Choose>
void choose_entries(const ByMember<std::optional<T>>& all, std::optional<T>& chosen,
                    Choose&& choose) {
  std::vector<T> values;
  for (const auto& [member, own] : all.members) values.push_back(*own);
  if (!values.empty()) chosen = choose(std::move(values));
}
template <class Key, class T, class Choose>
void choose_entries(const ByMember<std::map<Key, T>>& all, std::map<Key, T>& chosen,
                    Choose&& choose) {
  std::map<Key, std::vector<T>> values;
  for (const auto& [member, own] : all.members) {
    for (const auto& [key, value] : own) values[key].push_back(value);
  }
  for (auto& [key, list] : values) {
    if (std::optional<T> value = choose(std::move(list))) chosen.emplace(key, *std::move(value));
  }
}

template <class Entries, bool all>
Said<Entries> most_support(const Said<ByMember<Entries>, Fold::None, all>& said,
                           std::size_t members) {
  Said<Entries> result{.state = said.state};
  choose_entries(said.entries, result.entries,
                 [&](auto values) { return supported(std::move(values), majority_of(members)); });
  return result;
}
/// children(first).X: of the lowest member that has one.
template <class Entries, bool all>
Said<Entries> first_of(const Said<ByMember<Entries>, Fold::None, all>& said) {
  Said<Entries> result{.state = said.state};
  choose_entries(said.entries, result.entries,
                 [](const auto& values) { return std::optional{values.front()}; });
  return result;
}

// [delay]

/// In ticks. One of `rounds` and `time` is zero.
constexpr std::uint64_t ticks_of(std::uint32_t rounds, Duration time, Duration period) {
  if (time.count() <= 0) return rounds;
  const auto tick = std::max<std::int64_t>(1, period.count());
  return static_cast<std::uint64_t>((time.count() + tick - 1) / tick);
}

/// A value as it is seen through [delay]. Of a set: each element is seen once it has been in the
/// set for so long, and is gone when it goes. Other values: the last that stayed for so long.
template <class T>
class Delayed {
 public:
  /// Effect: `now` is what the value is at this tick.
  std::optional<T> see(const std::optional<T>& now, std::uint64_t tick, std::uint64_t wait);

  /// Whether it has anything to remember.
  bool empty() const { return history_.empty() && !ripe_; }
  template <class WriteValue>
  void encode(Writer& out, WriteValue&& write) const {
    out.varint(history_.size());
    for (const Since& since : history_) {
      out.varint(since.tick);
      write(since.value);
    }
    out.flag(ripe_.has_value());
    if (ripe_) write(*ripe_);
  }

 private:
  static constexpr std::uint64_t steps =
      8;  ///< Of the history: a set is late by an eighth at most.

  /// What it has been since that tick; of a set, what has been in it all the time.
  struct Since {
    std::uint64_t tick = 0;
    T value{};
  };
  std::vector<Since> history_{};  ///< Oldest first.
  std::optional<T> ripe_{};       ///< Of other values than sets.
};

// States of delays: each with the indexes that it is for.

template <class T>
void write_delayed(Writer& out, const Delayed<T>& state) {
  out.varint(state.empty() ? 0 : 1);
  if (state.empty()) return;
  state.encode(out, [&](const T& value) { write_agent_value(out, value, SIZE_MAX); });
}
template <class Key, class T>
void write_delayed(Writer& out, const std::map<Key, Delayed<T>>& states) {
  const auto is_known = [](const auto& state) { return !state.second.empty(); };
  out.varint(static_cast<std::uint64_t>(std::count_if(states.begin(), states.end(), is_known)));
  for (const auto& [key, state] : states) {
    if (state.empty()) continue;
    write_key(out, key, SIZE_MAX);
    state.encode(out, [&](const T& value) { write_agent_value(out, value, SIZE_MAX); });
  }
}

template <class T>
std::optional<T> Delayed<T>::see(const std::optional<T>& now, std::uint64_t tick,
                                 std::uint64_t wait) {
  if (!now) {
    *this = {};
    return std::nullopt;
  }
  const IntegerSet* set = set_in(*now);
  if (set != nullptr) {
    // Whoever is absent for a moment begins anew.
    for (Since& since : history_) *set_in(since.value) &= *set;
  } else if (!history_.empty() && !(history_.back().value == *now)) {
    history_.clear();
  }
  const std::uint64_t step = std::max<std::uint64_t>(1, wait / steps);
  if (history_.empty() || (set != nullptr && tick >= history_.back().tick + step)) {
    history_.push_back({tick, *now});
  }
  while (history_.size() > 1 && tick >= history_[1].tick + wait) history_.erase(history_.begin());
  const bool is_ripe = tick >= history_.front().tick + wait;
  if (set == nullptr) {
    if (is_ripe) ripe_ = now;
    return ripe_;
  }
  if (is_ripe) return history_.front().value;
  T nothing = *now;
  *set_in(nothing) = IntegerSet{};
  return nothing;
}

}  // namespace parley
