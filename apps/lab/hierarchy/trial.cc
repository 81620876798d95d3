// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/trial.h"

#include <algorithm>

namespace parley {
namespace {

constexpr std::uint64_t fresh_numbers = 3;
/// Once before the fresh numbers, and three times after them, because a consequence can be the
/// cause of a further obligation. A protocol that counts forever never runs out of obligations.
constexpr std::uint32_t openings_max = 4;
/// Evaluating all state invariants at each promotion would be too slow in a larger hierarchy.
constexpr std::size_t watched_promotions_max = 64;

}  // namespace

Trial::Trial(const Protocols& protocols, const checks::ProtocolChecks& checks, TrialStage stage,
             std::uint64_t seed)
    : protocols_(protocols),
      ports_(protocols),
      stage_(std::move(stage)),
      members_(stage_.members.members()),
      components_(members_.back().value + 1),
      prng_(seed),
      plays_(protocols.size()) {
  for (std::size_t i = 0; i < std::min(checks.size(), protocols.size()); ++i) {
    if (checks[i] == nullptr) continue;
    const std::string prefix = protocols.size() > 1 ? std::string{protocols[i]->name()} + '.' : "";
    plays_[i] = Play{{checks::Monitor{checks[i], stage_.members, stage_.names}, prefix},
                     {checks[i], members_, stage_.period}};
  }
}

void Trial::act() {
  const bool is_uneven = stage_.has_slow_inputs && prng_.below(2) == 0;
  issue_number(is_uneven ? draw_slow() : std::nullopt);
}

std::optional<PrincipalId> Trial::draw_slow() {
  if (!stage_.has_slow_inputs) return std::nullopt;
  return members_[prng_.below(members_.size())];
}

void Trial::issue_number(std::optional<PrincipalId> slow) {
  for (std::size_t protocol = 0; protocol < plays_.size(); ++protocol) {
    if (plays_[protocol]) give(protocol, plays_[protocol]->workload.next_number(prng_, slow));
  }
}

void Trial::give(std::size_t protocol, ProtocolWorkload::Inputs inputs) {
  if (!stage_.give) return;
  for (ProtocolWorkload::Input& input : inputs) {
    const std::string& name = plays_[protocol]->watch.checks().methods[input.method].name;
    const auto found = std::ranges::find_if(ports_.inputs, [&](const MethodPort& port) {
      return port.protocol == protocol && port.each == input.each && port.declared->name == name;
    });
    if (found == ports_.inputs.end()) continue;
    const PortId port{static_cast<std::uint16_t>(found - ports_.inputs.begin())};
    if (stage_.stacks(input.component) != nullptr) {
      offers_[input.component].push_back({port, input.arguments, !input.is_answer});
    }
    stage_.give(input.component, port, std::move(input.arguments), input.after);
  }
}

void Trial::on_offered(std::uint32_t component, PortId port, ByteView arguments) {
  if (stage_.stacks(component) == nullptr) return;
  offers_[component].push_back({port, to_bytes(arguments)});
}

void Trial::drop_offers(std::uint32_t component) {
  const auto offers = offers_.extract(component);
  if (offers.empty() || !stage_.may_miss_inputs) return;
  for (const Offer& offer : offers.mapped()) {
    const MethodPort& port = ports_.inputs[offer.port.value];
    for (const checks::Call& call : read(port, component, offer.arguments)) {
      plays_[port.protocol]->watch.monitor().on_unacknowledged(call);
    }
  }
}

bool Trial::awaits_inputs() const {
  return std::ranges::any_of(offers_, [&](const auto& entry) {
    return stage_.stacks(entry.first) != nullptr &&
           std::ranges::any_of(entry.second, &Offer::is_awaited);
  });
}

void Trial::on_begun(std::uint32_t component) {
  unsettle();  // What only this component had is gone.
  notified_.erase(component);
  drop_offers(component);
  for (std::size_t protocol = 0; protocol < plays_.size(); ++protocol) {
    if (!plays_[protocol]) continue;
    plays_[protocol]->watch.on_started(component);
    give(protocol, plays_[protocol]->workload.on_started(component, prng_));
  }
}

void Trial::on_excluded(std::uint32_t component) {
  unsettle();  // It may miss what comes up meanwhile.
  for (std::optional<Play>& play : plays_) {
    if (play) play->watch.on_excluded(component);
  }
}

void Trial::on_promoted() {
  // A domain that was taken for dead may have missed something, and its components are not told.
  unsettle();
  if (members_.size() <= watched_promotions_max) look(standing());
}

/// Returns no calls if the checks do not know the method.
std::vector<checks::Call> Trial::read(const MethodPort& port, std::uint32_t component,
                                      ByteView arguments) {
  std::optional<Play>& play = plays_[port.protocol];
  if (!play) return {};
  const std::uint32_t method = play->watch.checks().method(port.declared->name);
  if (method == checks::nowhere) return {};
  auto calls = checks::read_calls(play->watch.checks(), component, method, port.each, arguments);
  if (calls) return *std::move(calls);
  play->watch.give_up();
  return {};
}

void Trial::observe(std::size_t protocol, std::vector<checks::Call> calls,
                    const HierarchyStanding& now) {
  if (calls.empty()) return;
  ProtocolWatch& watch = plays_[protocol]->watch;
  watch.on_calls(std::move(calls), now);
  if (!violation_) violation_ = watch.violation();
}

void Trial::look(const HierarchyStanding& now) {
  for (std::optional<Play>& play : plays_) {
    if (!play) continue;
    play->watch.look(now);
    if (!violation_) violation_ = play->watch.violation();
  }
}

void Trial::on_input(std::uint32_t component, PortId port, ByteView arguments, bool is_taken) {
  if (const auto offers = offers_.find(component); offers != offers_.end()) {
    const auto answered = std::ranges::find_if(offers->second, [&](const Offer& offer) {
      return offer.port == port && std::ranges::equal(offer.arguments, arguments);
    });
    if (answered != offers->second.end()) offers->second.erase(answered);
    if (offers->second.empty()) offers_.erase(offers);
  }
  if (!is_taken || port.value >= ports_.inputs.size()) return;
  const MethodPort& method = ports_.inputs[port.value];
  std::vector<checks::Call> calls = read(method, component, arguments);
  if (!calls.empty()) plays_[method.protocol]->workload.on_inputs(calls);
  observe(method.protocol, std::move(calls), standing());
}

void Trial::on_output(std::uint32_t component, PortId port, ByteView arguments) {
  const MethodPort& method = ports_.outputs[port.value];
  if (stage_.checks_loss_notices && !violation_) check_loss_notice(component, method);
  std::vector<checks::Call> calls = read(method, component, arguments);
  const HierarchyStanding now = standing();
  for (const checks::Call& call : calls) {
    Play& play = *plays_[method.protocol];
    give(method.protocol, play.workload.on_output(call, play.watch.monitor(), now, prng_));
  }
  observe(method.protocol, std::move(calls), now);
}

void Trial::on_asked(std::uint32_t component, PortId port, ByteView arguments, bool answer) {
  const MethodPort& method = ports_.outputs[port.value];
  std::vector<checks::Call> calls = read(method, component, arguments);
  for (checks::Call& call : calls) call.refused = !answer;
  observe(method.protocol, std::move(calls), standing());
}

/// No upcall follows from a new root before the application knows that the old one was lost.
void Trial::check_loss_notice(std::uint32_t component, const MethodPort& port) {
  const std::uint64_t generation = standing().generation(component);
  if (generation <= 1 || notified_[component] >= generation) return;
  violation_ = Violation{"loss_reported", port.name + " of " + stage_.names[component] +
                                              ": expected a notice of generation " +
                                              std::to_string(generation) + " first, found none"};
}

bool Trial::is_stable(const HierarchyStanding& now) const {
  return std::ranges::all_of(members_, [&](PrincipalId member) {
    return !now.is_up(member.value) || now.is_full(member.value);
  });
}

void Trial::unsettle() {
  openings_ = 0;
  has_fresh_numbers_ = false;
  for (std::optional<Play>& play : plays_) {
    if (play) play->watch.drop_obligations();
  }
}

bool Trial::is_settled() {
  const HierarchyStanding now = standing();
  look(now);
  if (!is_stable(now)) {
    unsettle();
    return false;
  }
  if (backlog() > 0 || awaits_inputs()) return false;
  if (openings_ == openings_max) return true;
  if (openings_ > 0 && !std::exchange(has_fresh_numbers_, true)) {
    for (std::optional<Play>& play : plays_) {
      if (play) play->watch.monitor().begin_fresh();
    }
    const std::optional<PrincipalId> slow = draw_slow();
    for (std::uint64_t i = 0; i < fresh_numbers; ++i) issue_number(slow);
    return false;
  }
  ++openings_;
  for (std::optional<Play>& play : plays_) {
    if (play) play->watch.open_obligations(now);
  }
  return false;
}

std::uint64_t Trial::backlog() const {
  std::uint64_t count = 0;
  for (const std::optional<Play>& play : plays_)
    count += play ? play->watch.obligations_count() : 0;
  return count;
}

std::optional<Violation> Trial::unmet() const {
  for (const std::optional<Play>& play : plays_) {
    if (play && play->watch.obligations_count() > 0) return play->watch.unmet(standing());
  }
  return std::nullopt;
}

std::string Trial::unsettled() const {
  const HierarchyStanding now = standing();
  std::string missing;
  for (const PrincipalId member : members_) {
    if (!now.is_up(member.value) || now.is_full(member.value)) continue;
    missing += ' ' + stage_.names[member.value] + " is not a full member";
  }
  if (const std::optional<Violation> open = unmet()) missing += " PROPERTY " + open->message;
  return missing;
}

std::vector<CheckTally> Trial::tallies() const {
  std::vector<CheckTally> all;
  for (std::size_t i = 0; i < plays_.size(); ++i) {
    if (plays_[i] && plays_[i]->watch.checks().claims_anything()) {
      std::ranges::move(plays_[i]->watch.tallies(), std::back_inserter(all));
      continue;
    }
    const std::string name = protocols_[i]->name();
    all.push_back({.name = plays_.size() > 1 ? name : "",
                   .why_not = "protocol " + name +
                              " has no INVARIANT or PROPERTY, so nothing about its outputs was "
                              "checked"});
  }
  return all;
}

}  // namespace parley
