// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/trial.h"

#include <algorithm>

namespace parley {
namespace {

constexpr std::uint64_t last_numbers = 3;  ///< That come up when nothing is hurt any more.

const ProtocolMethod& method_of(const Protocol& protocol, const MethodPort& port, bool is_input) {
  return (is_input ? protocol.callbacks() : protocol.upcalls())[port.method];
}

}  // namespace

Trial::Trial(const Protocols& protocols, TrialStage stage, std::uint64_t seed)
    : protocols_(protocols),
      ports_(protocols),
      stage_(std::move(stage)),
      members_(stage_.members.members()),
      components_(members_.back().value + 1),
      prng_(seed) {
  for (const auto& protocol : protocols) {
    plays_.push_back({practice_of(*protocol), Chronicle{components_}});
  }
}

bool Trial::has_claims() const {
  return std::all_of(plays_.begin(), plays_.end(),
                     [](const Play& play) { return play.practice != nullptr; });
}

void Trial::act() {
  for (std::size_t protocol = 0; protocol < plays_.size(); ++protocol) act(protocol);
}

void Trial::act(std::size_t protocol) {
  Play& play = plays_[protocol];
  if (play.practice == nullptr || play.practice->habits.empty()) return;
  come_up(play, play.numbers + 1);
  const IntegerSet number = IntegerSet::of(play.numbers, play.numbers);
  const PrincipalId one = members_[prng_.below(members_.size())];
  for (const Habit& habit : play.practice->habits) {
    for (const PrincipalId member : members_) {
      const bool is_meant = habit.reach == Habit::Reach::Everybody || member == one ||
                            (habit.reach == Habit::Reach::Some && prng_.below(2) == 0);
      if (is_meant) follow(protocol, habit, member.value, number);
    }
  }
}

/// Effect: whoever counts now has to do with the numbers up to this one that are new.
void Trial::come_up(Play& play, std::uint64_t last) {
  if (last <= play.numbers) return;
  const IntegerSet news = IntegerSet::of(play.numbers + 1, last);
  play.numbers = last;
  const HierarchyStanding now = standing();
  for (const PrincipalId member : members_) {
    if (!now.is_full_for_good(member.value)) continue;
    // Until it hears of the present root, it or another one may hear what a lost one decides alone.
    if (!now.has_first_root() && !now.follows_root(member.value)) continue;
    play.past.involve(member.value, news, now.renewals(member.value));
  }
}

void Trial::follow(std::size_t protocol, const Habit& habit, std::uint32_t component,
                   const IntegerSet& numbers) {
  const std::int64_t period = stage_.period.count();
  const std::int64_t earliest = period * habit.after;
  give(protocol, habit.callback, component, numbers,
       Duration{prng_.between(earliest, 2 * (earliest + period))});
}

void Trial::give(std::size_t protocol, std::string_view callback, std::uint32_t component,
                 const IntegerSet& numbers, Duration after) {
  const std::span<const ProtocolMethod> callbacks = protocols_[protocol]->callbacks();
  const auto found =
      std::find_if(callbacks.begin(), callbacks.end(),
                   [&](const ProtocolMethod& method) { return method.name == callback; });
  if (found == callbacks.end()) return;
  const auto method = static_cast<std::uint16_t>(found - callbacks.begin());
  Bytes arguments;
  Writer writer{arguments};
  numbers.write(writer);
  stage_.give(component, AgentPorts::port_of(ports_.inputs, protocol, method, true),
              std::move(arguments), after);
}

/// Whoever is new hears of everything again that all hear of.
void Trial::on_begun(std::uint32_t component) {
  expects_ = false;  // What only this component had is gone.
  notified_.erase(component);
  for (std::size_t protocol = 0; protocol < plays_.size(); ++protocol) {
    Play& play = plays_[protocol];
    play.past.begin_life(component);
    if (play.practice == nullptr || play.numbers == 0) continue;
    for (const Reaction& reaction : play.practice->reactions) {
      const IntegerSet& sent = play.sent[component];
      if (!reaction.elsewhere || sent.empty()) continue;
      give(protocol, reaction.callback, component, sent, stage_.period);
    }
    for (const Habit& habit : play.practice->habits) {
      if (habit.reach != Habit::Reach::Everybody) continue;
      const std::uint64_t some = prng_.below(play.numbers + 1);
      follow(protocol, habit, component, IntegerSet::of(1, some));
      follow(protocol, habit, component, IntegerSet::of(some + 1, play.numbers));
    }
  }
}

void Trial::on_excluded(std::uint32_t component) {
  for (Play& play : plays_) play.past.begin_membership(component);
  expects_ = false;  // It may miss what comes up meanwhile.
}

PortCall Trial::read(const MethodPort& port, bool is_input, std::uint32_t component,
                     ByteView arguments) {
  const ProtocolMethod& method = method_of(*protocols_[port.protocol], port, is_input);
  PortCall said{.component = component, .method = method.name};
  Reader in{arguments};
  if (port.each) {
    said.numbers = IntegerSet::read(in);
    return said;
  }
  if (!method.parameters.empty()) said.numbers.insert(in.varint());
  if (method.parameters.size() > 1) said.second = in.varint();
  return said;
}

void Trial::on_offered(std::uint32_t component, PortId port, ByteView arguments) {
  const MethodPort& method = ports_.inputs[port.value];
  plays_[method.protocol].past.offer(read(method, true, component, arguments));
}

void Trial::on_input(std::uint32_t component, PortId port, ByteView arguments) {
  const MethodPort& method = ports_.inputs[port.value];
  const PortCall said = read(method, true, component, arguments);
  Play& play = plays_[method.protocol];
  const bool is_habit =
      play.practice != nullptr &&
      std::any_of(play.practice->habits.begin(), play.practice->habits.end(),
                  [&](const Habit& habit) { return habit.callback == said.method; });
  if (is_habit && !said.numbers.empty()) come_up(play, said.numbers.ranges().back().last);
  say(method.protocol, said, false);
}

void Trial::on_output(std::uint32_t component, PortId port, ByteView arguments) {
  const MethodPort& method = ports_.outputs[port.value];
  const PortCall said = read(method, false, component, arguments);
  say(method.protocol, said, true);
  react(method.protocol, said);
}

void Trial::on_asked(std::uint32_t component, PortId port, ByteView arguments, bool answer) {
  const MethodPort& method = ports_.outputs[port.value];
  PortCall said = read(method, false, component, arguments);
  if (!answer) said.method = said_no;
  say(method.protocol, said, false);
}

void Trial::say(std::size_t protocol, const PortCall& said, bool is_upcall) {
  Play& play = plays_[protocol];
  const bool is_current = follows_latest_root(said.component);
  if (is_upcall && stage_.checks_loss_notices && !violation_) check_loss_notice(said);
  if (is_upcall && play.practice != nullptr && !violation_) {
    const HierarchyStanding now = standing();
    for (const Claim& claim : play.practice->claims) {
      if (claim.about != said.method) continue;
      const std::string fault = claim.fault({play.past, now, said, play.memories[&claim]});
      if (fault.empty()) continue;
      violation_ =
          Violation{claim.name, "component " + std::to_string(said.component) + ", " +
                                    std::string{said.method} + '(' + to_text(said.numbers) +
                                    "): " + fault + "; preceding events:" + play.past.tail()};
      break;
    }
  }
  play.past.add(said, is_current);
}

/// No upcall follows from a new root before the application knows that the old one was lost.
void Trial::check_loss_notice(const PortCall& said) {
  const Stack* stack = stage_.stacks(said.component);
  const std::uint64_t generation = stack == nullptr ? 0 : stack->incarnation();
  if (generation <= 1 || notified_[said.component] >= generation) return;
  violation_ =
      Violation{"loss_reported", "component " + std::to_string(said.component) + ", " +
                                     std::string{said.method} + '(' + to_text(said.numbers) +
                                     "): expected a notice of generation " +
                                     std::to_string(generation) + " first, found none"};
}

bool Trial::follows_latest_root(std::uint32_t component) {
  const Stack* stack = stage_.stacks(component);
  const std::uint64_t incarnation = stack == nullptr ? 0 : stack->incarnation();
  if (incarnation > incarnation_) {
    incarnation_ = incarnation;
    for (Play& play : plays_) play.past.begin_root();
  }
  return incarnation == incarnation_;
}

void Trial::react(std::size_t protocol, const PortCall& said) {
  const Practice* practice = plays_[protocol].practice;
  if (practice == nullptr) return;
  for (const Reaction& reaction : practice->reactions) {
    if (reaction.upcall != said.method) continue;
    const std::uint32_t where =
        reaction.elsewhere ? static_cast<std::uint32_t>(said.second) : said.component;
    if (reaction.elsewhere) plays_[protocol].sent[where].insert(said.numbers);
    const IntegerSet numbers = reaction.state.empty()
                                   ? said.numbers
                                   : taken_over(plays_[protocol], reaction.state, said.numbers);
    give(protocol, reaction.callback, where, numbers,
         Duration{prng_.between(0, stage_.period.count())});
  }
}

/// The number of the state that is asked for, or somebody's later one. It comes even if all who had
/// it are dead, as from a backup.
IntegerSet Trial::taken_over(const Play& play, std::string_view state, const IntegerSet& asked) {
  const PrincipalId other = members_[prng_.below(members_.size())];
  const std::uint64_t own =
      stage_.stacks(other.value) == nullptr ? 0 : play.past.last(other.value, state);
  const std::uint64_t number = std::max(asked.ranges().back().last, own);
  return IntegerSet::of(number, number);
}

bool Trial::has_begun(const Play& play, std::uint32_t component) {
  return play.practice == nullptr || play.practice->begins.empty() ||
         !play.past.had_as_member(component, play.practice->begins).empty();
}

bool Trial::lacks_outcome(const Play& play, std::uint32_t component) const {
  if (play.practice == nullptr) return false;
  IntegerSet had;
  for (const std::string_view upcall : play.practice->upcalls) {
    had.insert(play.past.had(component, upcall));
  }
  return play.practice->outcome == AwaitedCalls::Any ? had.empty() : !play.expected.subset_of(had);
}

bool Trial::is_settled() {
  const HierarchyStanding now = standing();
  const bool are_there = std::all_of(members_.begin(), members_.end(), [&](PrincipalId member) {
    return !now.is_up(member.value) ||
           (now.is_full(member.value) &&
            std::all_of(plays_.begin(), plays_.end(),
                        [&](const Play& play) { return has_begun(play, member.value); }));
  });
  if (!are_there) return false;
  if (!std::exchange(expects_, true)) {
    for (std::uint64_t i = 0; i < last_numbers; ++i) act();
    for (Play& play : plays_) {
      std::uint64_t last = play.numbers;
      if (play.practice != nullptr && play.practice->outcome == AwaitedCalls::Counting) {
        for (const PrincipalId member : members_) {
          const std::uint64_t latest = play.past.last(member.value, play.practice->upcalls[0]);
          last = std::max(last, latest + last_numbers);
        }
      }
      if (last != 0) play.expected = IntegerSet::of(last - last_numbers + 1, last);
      if (play.practice == nullptr || play.practice->survives.empty()) continue;
      for (const PrincipalId member : members_) {
        if (!now.is_up(member.value)) continue;
        play.expected.insert(play.past.had(member.value, play.practice->survives));
      }
    }
    return false;
  }
  return unsettled().empty();
}

std::uint64_t Trial::backlog() const {
  std::uint64_t most = 0;
  for (const Play& play : plays_) {
    const bool counts =
        play.practice != nullptr && play.practice->outcome == AwaitedCalls::Counting;
    if (!expects_ || !counts) continue;
    const std::uint64_t end = play.expected.ranges().back().last;
    for (const PrincipalId member : members_) {
      const std::uint64_t last = play.past.last(member.value, play.practice->upcalls[0]);
      if (stage_.stacks(member.value) != nullptr && last < end) most = std::max(most, end - last);
    }
  }
  return most;
}

std::string Trial::unsettled() const {
  const HierarchyStanding now = standing();
  std::string missing;
  for (const PrincipalId member : members_) {
    const std::uint32_t component = member.value;
    if (!now.is_up(component)) continue;
    if (!now.is_full(component)) {
      missing += " component " + std::to_string(component) + " is not a full member";
      continue;
    }
    for (std::size_t protocol = 0; protocol < plays_.size(); ++protocol) {
      if (!lacks_outcome(plays_[protocol], component)) continue;
      missing += " component " + std::to_string(component) + " has received no outcome for " +
                 to_text(plays_[protocol].expected);
    }
  }
  return missing;
}

}  // namespace parley
