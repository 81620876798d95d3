// SPDX-License-Identifier: Apache-2.0
//
// [erase] parent.P: every element of P goes to one member. In each round another member is the
// one who may take an element, so two never take it at once, and no matter who can do something
// about it, its turn comes. What was taken is said with the next contribution, and is offered
// again once it has left P and come back; now and then also what is still there, for whoever took
// it may be gone. So it may happen twice, and seldom does.
#pragma once

#include "plugins/kit/agent/agent_flows.h"

namespace parley {

/// At a member: what the entity above offered last, and what was taken of it. `Sets` are the
/// entries of P.
template <class Sets>
struct Offer {
  Sets offered{};
  Sets taken{};
  bool is_new = false;  ///< Nothing was taken since it was heard.
};

/// Who takes.
struct Taker {
  bool is_component = false;
  std::uint64_t round = 0;  ///< In which it was offered.
  std::uint64_t seat = 0;
  std::uint64_t seats = 0;
};

// A property without indexes has one entry, under no key.

template <class T, class Visit>
void for_each_entry(std::optional<T>& entries, Visit&& visit) {
  if (entries) visit(NoKey{}, *entries);
}
template <class T, class Visit>
void for_each_entry(const std::optional<T>& entries, Visit&& visit) {
  if (entries) visit(NoKey{}, *entries);
}
template <class Key, class T, class Visit>
void for_each_entry(std::map<Key, T>& entries, Visit&& visit) {
  for (auto& [key, value] : entries) visit(key, value);
}
template <class Key, class T, class Visit>
void for_each_entry(const std::map<Key, T>& entries, Visit&& visit) {
  for (const auto& [key, value] : entries) visit(key, value);
}

/// Of the entry; an empty one is made where there is none.
template <class T>
IntegerSet& set_at(std::optional<T>& entries, NoKey /*key*/) {
  if (!entries) entries.emplace(IntegerSet{});
  return *set_in(*entries);
}
template <class Key, class T>
IntegerSet& set_at(std::map<Key, T>& entries, const Key& key) {
  return *set_in(entries.try_emplace(key, IntegerSet{}).first->second);
}

/// Those that are the seat's turn in the round.
inline IntegerSet turn_of(const IntegerSet& offered, const Taker& taker) {
  constexpr std::uint64_t taken_at_once_max = 4'096;
  const std::uint64_t seats = taker.seats;
  if (seats < 2) return offered;
  IntegerSet turn;
  std::uint64_t taken = 0;
  for (const IntegerSet::Range& range : offered.ranges()) {
    const std::uint64_t ahead = (taker.seat + seats - (range.first + taker.round) % seats) % seats;
    for (std::uint64_t number = range.first + ahead; number <= range.last; number += seats) {
      if (++taken > taken_at_once_max) return turn;
      turn.insert(number);
    }
  }
  return turn;
}

/// Effect: that is what is offered from now on. Whether anything may follow from it.
template <class Sets>
bool hear_offer(Offer<Sets>& offer, const Sets& offered, bool is_component) {
  offer.is_new = hear(offer.offered, offered);
  // The same offer is another one's turn.
  for_each_entry(offered, [&](const auto& /*key*/, const auto& numbers) {
    if (!set_in(numbers)->empty()) offer.is_new = true;
  });
  if (!is_component) return offer.is_new;
  // The entity knows of what it no longer offers.
  for_each_entry(offer.taken, [&](const auto& key, auto& taken) {
    *set_in(taken) &= set_of(offer.offered, key);
  });
  return offer.is_new;
}

/// Effect: this member's turn is taken. Returns what it has to do. `able` leaves of a set what
/// this member can do something about.
template <class Sets, class Key, class Able>
IntegerSet take_offered(Offer<Sets>& offer, const Key& key, const Taker& taker, Able&& able) {
  const auto* offered = find_entry(offer.offered, key);
  auto* held = taker.is_component ? nullptr : find_entry(offer.taken, key);
  if (held != nullptr) able(*set_in(*held));  // What its members have lost is another one's to do.
  if (offer.is_new && offered != nullptr) {
    IntegerSet turn = turn_of(*set_in(*offered), taker);
    able(turn);
    IntegerSet& taken = set_at(offer.taken, key);
    turn.erase(taken);
    taken.insert(turn);
    if (taker.is_component) return turn;
  }
  // A component does at once what it took; an entity holds it until its members took it.
  return taker.is_component ? IntegerSet{} : set_of(offer.taken, key);
}

/// The entries that have something. No others are said of what a member took, nor offered of a
/// table: members would make one for each, and offer it in turn, down to the components.
template <class Sets>
Sets not_empty(const Sets& sets) {
  Sets some;
  for_each_entry(sets, [&](const auto& key, const auto& set) {
    if (!set_in(set)->empty()) set_at(some, key) = *set_in(set);
  });
  return some;
}

/// Effect: the entity offers no more of `property` what its members took. What has left the
/// property is offered again when it comes back.
template <class Sets>
void note_given(Sets& given, const Sets& receipts, const Sets& property) {
  for_each_entry(receipts,
                 [&](const auto& key, const auto& taken) { set_at(given, key) |= *set_in(taken); });
  for_each_entry(
      given, [&](const auto& key, auto& numbers) { *set_in(numbers) &= set_of(property, key); });
}
constexpr bool is_time_to_forget(std::uint64_t ticks) {
  return ticks % 32 == 0;
}
/// Effect: now and then what members took is offered again, if it is still in the property: whoever
/// took it may have crashed with it.
template <class Sets>
void forget_given(Sets& given, std::uint64_t ticks) {
  if (is_time_to_forget(ticks)) given = Sets{};
}
/// Effect: now and then entries of such a property are gone that have nothing in them: whoever they
/// are for may have crashed. Rules make those again that somebody needs.
template <class Key, class T>
void forget_empty(std::map<Key, T>& property, std::uint64_t ticks) {
  if (!is_time_to_forget(ticks)) return;
  std::erase_if(property, [](const auto& entry) { return set_in(entry.second)->empty(); });
}
/// Effect: what members took is no longer this entity's to do.
template <class Sets>
void hand_over(Offer<Sets>& offer, const Sets& receipts) {
  for_each_entry(receipts, [&](const auto& key, const auto& taken) {
    if (find_entry(offer.taken, key) != nullptr) set_at(offer.taken, key).erase(*set_in(taken));
  });
}

/// What is still offered.
template <class Sets>
Sets not_given(Sets property, const Sets& given) {
  for_each_entry(given, [&](const auto& key, const auto& numbers) {
    if (find_entry(property, key) != nullptr) set_at(property, key).erase(*set_in(numbers));
  });
  return property;
}

}  // namespace parley
