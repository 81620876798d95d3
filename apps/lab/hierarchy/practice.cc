// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/practice.h"

#include <algorithm>
#include <array>
#include <initializer_list>

namespace parley {
namespace {

using Names = std::initializer_list<std::string_view>;

IntegerSet had_any(const Chronicle& past, std::uint32_t component, Names methods) {
  IntegerSet all;
  for (const std::string_view method : methods) all.insert(past.had(component, method));
  return all;
}

/// The first full member that `lacks` says something of.
template <class Lacks>
std::string any_full(const Moment& now, Lacks&& lacks) {
  if (!now.standing.follows_root(now.said.component)) return {};
  for (std::uint32_t other = 0; other < now.past.components(); ++other) {
    if (!now.standing.is_up(other)) continue;
    const std::string found = lacks(other);
    if (!found.empty() && now.standing.is_full(other)) {
      return "component " + std::to_string(other) + ' ' + found;
    }
  }
  return {};
}

/// Those of the numbers that the component has to do with, and was told by none of the methods.
IntegerSet missing_at(const Moment& now, std::uint32_t other, Names methods) {
  const IntegerSet& involved = now.past.involved(other, now.standing.renewals(other));
  return (now.said.numbers & involved) - had_any(now.past, other, methods);
}

/// Every full member was told these numbers by one of the methods, if it has counted ever since
/// they came up. Who joins takes over what became of earlier ones.
std::string all_had(const Moment& now, Names methods) {
  return any_full(now, [&](std::uint32_t other) -> std::string {
    const IntegerSet missing = missing_at(now, other, methods);
    return missing.empty() ? std::string{} : "is a full member and lacks " + to_text(missing);
  });
}

/// Nobody had any of these numbers by that method who has counted ever since. Others had to go on
/// without those whose entity had lost all full members, or whose admission was lost with a leader.
std::string nobody_had(const Moment& now, std::string_view method) {
  if (!now.standing.is_full(now.said.component)) return {};
  for (std::uint32_t other = 0; other < now.past.components(); ++other) {
    const IntegerSet both = now.said.numbers & now.past.had_while_counting(other, method);
    if (!both.empty() && now.standing.is_there(other) &&
        now.past.counts(other, now.standing.renewals(other))) {
      return "component " + std::to_string(other) + " had " + std::string{method} + '(' +
             to_text(both) + ')';
    }
  }
  return {};
}

std::string again(const Moment& now) {
  const IntegerSet both = now.said.numbers & now.past.had(now.said.component, now.said.method);
  return both.empty() ? std::string{} : "it already received " + to_text(both) + " earlier";
}

/// Whatever is told was given by somebody.
std::string made_up(const Moment& now, std::string_view callback) {
  const IntegerSet unheard = now.said.numbers - now.past.ever(callback);
  return unheard.empty() ? std::string{} : "no component submitted " + to_text(unheard);
}

// S-CLEAN: what is cleaned up all full members have received, or taken over when they joined.
std::string cleaned_too_early(const Moment& now) {
  return all_had(now, {"Receive", "Cleanup"});
}

/// The same where some messages are none of a component's matter.
std::string cleaned_unknown(const Moment& now) {
  return all_had(now, {"Receive", "Skip", "Cleanup"});
}

/// As many components have had these numbers as are said to, whether they are there or not.
std::string cleaned_for_fewer(const Moment& now) {
  std::uint64_t have = 0;
  for (std::uint32_t other = 0; other < now.past.components(); ++other) {
    const IntegerSet& had = now.past.ever_had(other, "Have");
    if (!had.empty() && had.ranges().back().last >= now.said.numbers.ranges().back().last) ++have;
  }
  return have >= now.said.second ? std::string{}
                                 : "only " + std::to_string(have) + " components have them";
}

// S-FWD: who is to pass a message on has it.
std::string forwards_nothing(const Moment& now) {
  const IntegerSet& received = now.past.had(now.said.component, "Receive");
  const IntegerSet& cleaned = now.past.had(now.said.component, "Cleanup");
  const bool has = now.said.numbers.subset_of(received) && (now.said.numbers & cleaned).empty();
  return has ? std::string{} : "it does not have " + to_text(now.said.numbers);
}

std::string delivers_nothing(const Moment& now) {
  const IntegerSet missing = now.said.numbers - now.past.had(now.said.component, "Receive");
  return missing.empty() ? std::string{} : "it did not receive " + to_text(missing);
}

std::string earlier_view(const Moment& now) {
  const std::uint64_t last = now.past.last(now.said.component, "Install");
  const bool grows = now.said.numbers.ranges().front().first > last;
  return grows ? std::string{} : "it is already in view " + std::to_string(last);
}

/// Who goes from one view to the same next one was delivered the same messages in between.
/// What a component was delivered up to a view is remembered under the view and itself, and what
/// came between two views under both.
std::string other_messages(const Moment& now) {
  const std::uint64_t self = now.said.component;
  const std::uint64_t view = now.said.numbers.ranges().front().first;
  const bool joins = now.past.last(now.said.component, "Join") == view;
  const std::uint64_t before = joins ? 0 : now.past.last(now.said.component, "Install");
  const IntegerSet& all = now.past.had(now.said.component, "Deliver");
  constexpr std::uint64_t of_component = std::uint64_t{1} << 63;
  now.memory[{of_component | view, self}] = all;
  if (before == 0) return {};
  const std::uint64_t root = now.standing.incarnation(now.said.component) << 32;
  const IntegerSet own = all - now.memory[{of_component | before, self}];
  const IntegerSet& others = now.memory.try_emplace({before | root, view}, own).first->second;
  if (own == others) return {};
  return "between views " + std::to_string(before) + " and " + std::to_string(view) +
         " it delivered " + to_text(own) + ", but another component delivered " + to_text(others);
}

/// What one skips nobody applies, and the other way round.
std::string other_sequence(const Moment& now) {
  if (!now.standing.follows_root(now.said.component)) return {};
  const IntegerSet& numbers = now.said.numbers;
  const std::uint64_t last = std::max(now.past.last(now.said.component, "Apply"),
                                      now.past.last(now.said.component, "Restored"));
  if (numbers.ranges().front().first <= last)
    return "it had already applied " + std::to_string(last);
  IntegerSet& skipped = now.memory[{now.standing.incarnation(now.said.component), 0}];
  skipped.insert(IntegerSet::of(last + 1, numbers.ranges().back().last) - numbers);
  const IntegerSet both = skipped & (now.past.under_root("Apply") | numbers);
  return both.empty() ? std::string{}
                      : "some components apply " + to_text(both) + ", and others skip it";
}

// S-PHASE
std::string ahead_of_others(const Moment& now) {
  const std::uint64_t phase = now.said.numbers.ranges().back().last;
  if (phase <= now.past.last(now.said.component, "Phase"))
    return "it has already entered this phase";
  return any_full(now, [&](std::uint32_t other) -> std::string {
    const std::uint64_t last = now.past.last(other, "Phase");
    return last + 1 >= phase ? std::string{}
                             : "is a full member and still in phase " + std::to_string(last);
  });
}

// S-AC1, of full members only: none has done the opposite.
std::string aborted_elsewhere(const Moment& now) {
  return nobody_had(now, "Abort");
}
std::string committed_elsewhere(const Moment& now) {
  return nobody_had(now, "Commit");
}

// S-AC1u: nobody ever has.
std::string ever_aborted(const Moment& now) {
  if (!now.standing.follows_root(now.said.component)) return {};
  const IntegerSet both = now.said.numbers & now.past.under_root("Abort");
  return both.empty() ? std::string{} : "a component aborted " + to_text(both);
}
std::string ever_committed(const Moment& now) {
  if (!now.standing.follows_root(now.said.component)) return {};
  const IntegerSet both = now.said.numbers & now.past.under_root("Commit");
  return both.empty() ? std::string{} : "a component committed " + to_text(both);
}

// S-AC2: whoever counted when the transaction came up, and still does, said yes.
std::string against_a_no(const Moment& now) {
  return any_full(now, [&](std::uint32_t other) -> std::string {
    const IntegerSet refused = missing_at(now, other, {"Ok"});
    return refused.empty() ? std::string{}
                           : "is a full member and did not vote yes on " + to_text(refused);
  });
}

// S-AC4
std::string decided_again(const Moment& now) {
  const IntegerSet both =
      now.said.numbers & had_any(now.past, now.said.component, {"Commit", "Abort"});
  return both.empty() ? std::string{}
                      : "it already received an outcome for " + to_text(both) + " earlier";
}

// S-AC3
std::string aborted_for_nothing(const Moment& now) {
  return made_up(now, said_no);
}

std::string heard_of_nobody(const Moment& now) {
  return made_up(now, "Publish");
}

/// Nobody who has counted since it came up holds what is reclaimed, and all full members said that
/// they never will.
std::string reclaimed_too_early(const Moment& now) {
  for (std::uint32_t other = 0; other < now.past.components(); ++other) {
    if (!now.standing.is_up(other)) continue;
    IntegerSet held = now.said.numbers & now.past.had(other, "Acquire");
    held.erase(now.past.had(other, "Release"));
    held.erase(now.past.had(other, "Reclaim"));  // It joined, and was told that it is gone.
    if (held.empty()) continue;
    held &= now.past.involved(other, now.standing.renewals(other));
    if (!held.empty() && now.standing.is_full(other)) {
      return "component " + std::to_string(other) + " holds " + to_text(held);
    }
  }
  return all_had(now, {"Release", "Reclaim"});
}

/// Requests come one after the other; who joined begins behind the state that it took over.
std::string out_of_order(const Moment& now) {
  const std::uint32_t self = now.said.component;
  const std::uint64_t last =
      std::max(now.past.last(self, "Apply"), now.past.last(self, "Restored"));
  const std::span<const IntegerSet::Range> ranges = now.said.numbers.ranges();
  const bool follows = ranges.size() == 1 && ranges.front().first == last + 1;
  return follows ? std::string{} : "expected request " + std::to_string(last + 1);
}
std::string applied_too_early(const Moment& now) {
  return any_full(now, [&](std::uint32_t other) -> std::string {
    IntegerSet missing = now.said.numbers - now.past.had(other, "Got");
    missing.erase(IntegerSet::of(1, now.past.last(other, "Restored")));
    return missing.empty() ? std::string{}
                           : "is a full member and lacks request " + to_text(missing);
  });
}

std::string two_values(const Moment& now) {
  if (!now.standing.follows_root(now.said.component)) return {};
  const IntegerSet others = now.past.under_root("Decide") - now.said.numbers;
  return others.empty() ? std::string{} : "a component decided " + to_text(others);
}
std::string value_of_nobody(const Moment& now) {
  return made_up(now, "Propose");
}

constexpr std::array cleaning = {
    Claim{"cleaned_once", "Cleanup", again},
    Claim{"received_before_cleaned", "Cleanup", cleaned_too_early},
};
constexpr std::array waiting = {Claim{"had_by_so_many", "Cleanup", cleaned_for_fewer}};
constexpr std::array forwarding = {
    cleaning[0],
    cleaning[1],
    Claim{"forwards_what_it_has", "Forward", forwards_nothing},
};
constexpr std::array delivering = {
    cleaning[0],
    cleaning[1],
    forwarding[2],
    Claim{"delivered_once", "Deliver", again},
    Claim{"delivered_what_came", "Deliver", delivers_nothing},
};
constexpr std::array grouping = {
    cleaning[0],   Claim{"known_before_cleaned", "Cleanup", cleaned_unknown},
    forwarding[2], delivering[3],
    delivering[4],
};
constexpr std::array viewing = {
    cleaning[0],
    cleaning[1],
    forwarding[2],
    delivering[3],
    delivering[4],
    Claim{"views_grow", "Install", earlier_view},
    Claim{"same_messages_in_a_view", "Install", other_messages},
};
constexpr std::array phases = {Claim{"phases_together", "Phase", ahead_of_others}};
constexpr std::array gossip = {
    Claim{"heard_once", "Heard", again},
    Claim{"heard_of_somebody", "Heard", heard_of_nobody},
};
constexpr std::array reclaiming = {
    Claim{"reclaimed_once", "Reclaim", again},
    Claim{"released_before_reclaimed", "Reclaim", reclaimed_too_early},
};
constexpr std::array committing = {
    Claim{"one_outcome", "Commit", aborted_elsewhere},
    Claim{"one_outcome", "Abort", committed_elsewhere},
    Claim{"decided_once", "Commit", decided_again},
    Claim{"decided_once", "Abort", decided_again},
    Claim{"committed_by_all", "Commit", against_a_no},
    Claim{"aborted_by_somebody", "Abort", aborted_for_nothing},
};
constexpr std::array uniform = {
    Claim{"one_outcome_ever", "Commit", ever_aborted},
    Claim{"one_outcome_ever", "Abort", ever_committed},
    committing[2],
    committing[3],
    committing[4],
    committing[5],
};
constexpr std::array certifying = {
    uniform[0],
    uniform[1],
    uniform[2],
    uniform[3],
    uniform[4],
    uniform[5],
    Claim{"same_sequence", "Apply", other_sequence},
};
constexpr std::array ordering = {
    Claim{"in_order", "Apply", out_of_order},
    Claim{"held_by_all", "Apply", applied_too_early},
};
constexpr std::array agreeing = {
    Claim{"one_value", "Decide", two_values},
    Claim{"proposed_by_somebody", "Decide", value_of_nobody},
};

constexpr std::array message = {Habit{"Receive", Habit::Reach::Everybody}};
constexpr std::array prefix = {Habit{"Have", Habit::Reach::Everybody}};
constexpr std::array multicast = {Habit{"Receive", Habit::Reach::Some}};
constexpr std::array multicast_to_some = {
    Habit{"Receive", Habit::Reach::Some},
    Habit{"Skip", Habit::Reach::Some},
};
constexpr std::array publishing = {Habit{"Publish", Habit::Reach::One}};
constexpr std::array holding = {
    Habit{"Acquire", Habit::Reach::Some},
    Habit{"Release", Habit::Reach::Everybody, 8},
};
constexpr std::array request = {Habit{"Got", Habit::Reach::Everybody}};
constexpr std::array proposing = {Habit{"Propose", Habit::Reach::One}};

constexpr std::array passing_on = {Reaction{"Forward", "Receive", true}};
constexpr std::array fetching = {Reaction{"Fetch", "Restored", false, "Apply"}};

constexpr std::array<std::string_view, 1> phase = {"Phase"};
constexpr std::array<std::string_view, 1> cleaned = {"Cleanup"};
constexpr std::array<std::string_view, 1> delivered = {"Deliver"};
constexpr std::array<std::string_view, 1> heard = {"Heard"};
constexpr std::array<std::string_view, 1> reclaimed = {"Reclaim"};
constexpr std::array<std::string_view, 2> decided = {"Commit", "Abort"};
constexpr std::array<std::string_view, 1> applied = {"Apply"};
constexpr std::array<std::string_view, 1> agreed = {"Decide"};

constexpr std::array practices = {
    Practice{"CoordinatedPhases", {}, {}, phases, AwaitedCalls::Counting, phase},
    Practice{"Cleanup", message, {}, cleaning, AwaitedCalls::EachNumber, cleaned, "Receive"},
    Practice{"PatientCleanup", prefix, {}, waiting, AwaitedCalls::Any, cleaned},
    Practice{"Forwarding", multicast, passing_on, forwarding, AwaitedCalls::EachNumber, cleaned,
             "Receive"},
    Practice{"ReliableMulticast", multicast, passing_on, delivering, AwaitedCalls::EachNumber,
             cleaned, "Receive"},
    Practice{"ReliableGroups", multicast_to_some, passing_on, grouping, AwaitedCalls::EachNumber,
             cleaned, "Receive"},
    Practice{"VirtualSynchrony",
             multicast,
             passing_on,
             viewing,
             AwaitedCalls::EachNumber,
             delivered,
             {},
             "Install"},
    Practice{"Gossip", publishing, {}, gossip, AwaitedCalls::EachNumber, heard, "Heard"},
    Practice{
        "ResourceCleanup", holding, {}, reclaiming, AwaitedCalls::EachNumber, reclaimed, "Release"},
    Practice{"TwoPhaseCommit", message, {}, committing, AwaitedCalls::EachNumber, decided},
    Practice{"ThreePhaseCommit", message, {}, uniform, AwaitedCalls::EachNumber, decided},
    Practice{"StateMachine", request, fetching, ordering, AwaitedCalls::EachNumber, applied},
    Practice{"CertifiedTransactions", message, fetching, certifying, AwaitedCalls::EachNumber,
             decided},
    Practice{"Agreement", proposing, {}, agreeing, AwaitedCalls::Any, agreed},
};

bool has_method(std::span<const ProtocolMethod> methods, std::string_view name, bool takes_int) {
  return std::any_of(methods.begin(), methods.end(), [&](const ProtocolMethod& method) {
    const bool fits = !takes_int || (method.parameters.size() == 1 &&
                                     method.parameters[0] == std::string_view{"int"});
    return fits && method.name == name;
  });
}

bool fits(const Practice& practice, const Protocol& protocol) {
  const auto says = [&](const auto& one) {
    return has_method(protocol.callbacks(), one.callback, true);
  };
  const auto hears = [&](std::string_view upcall) {
    return has_method(protocol.upcalls(), upcall, false);
  };
  return std::all_of(practice.habits.begin(), practice.habits.end(), says) &&
         std::all_of(practice.reactions.begin(), practice.reactions.end(), says) &&
         std::all_of(practice.upcalls.begin(), practice.upcalls.end(), hears);
}

}  // namespace

const Practice* practice_of(const Protocol& protocol) {
  const auto found =
      std::find_if(practices.begin(), practices.end(),
                   [&](const Practice& practice) { return practice.protocol == protocol.name(); });
  return found == practices.end() || !fits(*found, protocol) ? nullptr : &*found;
}

}  // namespace parley
