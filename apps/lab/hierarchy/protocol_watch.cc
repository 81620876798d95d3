// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/protocol_watch.h"

#include <algorithm>

namespace parley {
namespace {

constexpr std::size_t preceding_events_max = 24;
/// Up to this size, each call is followed by a look. A larger hierarchy has one look for as many
/// calls as it has components, and in between only the cases that a call changes are evaluated.
constexpr std::size_t small_hierarchy_max = 16;
/// Up to this many obligations are evaluated after each call, and more only at each look.
constexpr std::size_t followed_obligations_max = 64;

}  // namespace

ProtocolWatch::ProtocolWatch(checks::Monitor monitor, std::string prefix)
    : monitor_(std::move(monitor)),
      prefix_(std::move(prefix)),
      calls_(checks().methods.size()),
      excused_(checks().invariants.size()) {}

void ProtocolWatch::on_started(std::uint32_t component) {
  monitor_.on_started(component);
  remember({component, "starts"});
}

void ProtocolWatch::on_excluded(std::uint32_t component) {
  monitor_.on_excluded(component);
  remember({component, "is excluded"});
}

void ProtocolWatch::on_calls(std::vector<checks::Call> calls, const checks::Standing& standing) {
  if (calls.empty() || has_given_up_) return;
  const checks::Outcome outcome = monitor_.on_calls(calls, standing);
  calls_[calls.front().method] += calls.size();
  ++states_;
  for (const std::uint32_t invariant : outcome.excused) ++excused_[invariant];
  report(outcome.violated);
  const std::uint32_t component = calls.front().component;
  remember({.component = component, .calls = std::move(calls)});
  const std::size_t size = monitor_.names().size();
  if (size <= small_hierarchy_max || ++calls_since_look_ >= size) {
    look(standing);
  } else if (obligations_.size() <= followed_obligations_max) {
    close_obligations(standing);
  }
}

void ProtocolWatch::look(const checks::Standing& standing) {
  if (has_given_up_) return;
  calls_since_look_ = 0;
  ++looks_;
  std::vector<checks::Violated> violated = monitor_.check_state(standing);
  for (checks::Violated& one : violated) one.message.insert(0, "with the present members, ");
  report(violated);
  const std::vector<mommie::Property>& properties = checks().program.properties;
  for (std::uint32_t i = 0; i < properties.size(); ++i) {
    if (properties[i].kind != mommie::PropertyKind::Sometimes || reached_.contains(i)) continue;
    if (monitor_.is_reached(i, standing)) reached_.insert(i);
  }
  close_obligations(standing);
}

void ProtocolWatch::open_obligations(const checks::Standing& standing) {
  if (has_given_up_) return;
  ++stable_states_;
  obligations_ = monitor_.obligations(standing, &reached_);
}

void ProtocolWatch::close_obligations(const checks::Standing& standing) {
  std::erase_if(obligations_,
                [&](const checks::Obligation& open) { return monitor_.is_met(open, standing); });
}

void ProtocolWatch::drop_obligations() {
  obligations_.clear();
  monitor_.end_fresh();
}

std::optional<Violation> ProtocolWatch::unmet(const checks::Standing& standing) const {
  if (obligations_count() == 0) return std::nullopt;
  const checks::Obligation& first = obligations_.front();
  return Violation{
      prefix_ + checks().program.properties[first.property].name,
      "after the faults ended, " + monitor_.describe(first, standing) + preceding_events()};
}

void ProtocolWatch::report(const std::vector<checks::Violated>& violated) {
  if (violation_ || violated.empty()) return;
  std::string message = violated.front().message;
  for (std::size_t i = 1; i < violated.size(); ++i) {
    message += "; " + prefix_ + violated[i].invariant + " is violated too: " + violated[i].message;
  }
  violation_ = Violation{prefix_ + violated.front().invariant, message + preceding_events()};
}

void ProtocolWatch::remember(Event event) {
  latest_.push_back(std::move(event));
  if (latest_.size() > preceding_events_max) latest_.pop_front();
}

std::string ProtocolWatch::preceding_events() const {
  const auto text = [&](const checks::Call& call) {
    return checks::call_text(checks(), call, monitor_.names());
  };
  std::string lines = "; preceding events:";
  for (const Event& event : latest_) {
    lines += "\n  " + monitor_.names()[event.component] + ' ';
    lines += event.calls.empty() ? event.what : text(event.calls.front());
    if (event.calls.size() < 2) continue;
    lines += " to " + text(event.calls.back()) + ", " + count_text(event.calls.size(), "call");
  }
  return lines;
}

std::vector<CheckTally> ProtocolWatch::tallies() const {
  std::vector<CheckTally> all;
  for (std::size_t i = 0; i < checks().invariants.size(); ++i) {
    const checks::Invariant& invariant = checks().invariants[i];
    CheckTally tally{.kind = CheckKind::Invariant,
                     .name = prefix_ + invariant.name,
                     .evaluations = invariant.clauses.empty() ? std::max(states_, looks_) : 0,
                     .unit = invariant.clauses.empty() ? "state" : "call",
                     .why_not = "its event never occurred",
                     .excused = excused_[i]};
    for (const checks::Clause& clause : invariant.clauses) {
      tally.evaluations += calls_[clause.method];
    }
    all.push_back(std::move(tally));
  }
  for (std::uint32_t i = 0; i < checks().program.properties.size(); ++i) {
    const mommie::Property& property = checks().program.properties[i];
    const bool leads_to = property.kind == mommie::PropertyKind::LeadsTo;
    CheckTally tally{.kind = leads_to ? CheckKind::LeadsTo : CheckKind::Sometimes,
                     .name = prefix_ + property.name,
                     .evaluations = leads_to ? stable_states_ : looks_,
                     .unit = leads_to ? "stable state" : "state",
                     .why_not = "the hierarchy never became stable",
                     .runs_reached = reached_.contains(i) ? 1U : 0U};
    if (std::ranges::contains(obligations_, i, &checks::Obligation::property)) {
      tally.remarks["the run ended before the consequence held"] = 1;
    }
    all.push_back(std::move(tally));
  }
  for (CheckTally& tally : all) {
    if (!has_given_up_) continue;
    tally.runs_undecided = 1;
    tally.why_not = "a call had more than 1048576 numbers, or a number of more than 63 bits";
    tally.remarks[tally.why_not] = 1;
  }
  return all;
}

}  // namespace parley
