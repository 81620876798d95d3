// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/workload.h"

#include <algorithm>

namespace parley {
namespace {

/// Long enough for a value to go up and down a hierarchy without the slow component.
constexpr std::int64_t slow_periods = 16;

Bytes bytes_of_numbers(const IntegerSet& numbers) {
  Bytes arguments;
  Writer out{arguments};
  numbers.write(out);
  return arguments;
}

/// The argument of a call that a NAME_each port can carry; otherwise 0.
std::uint64_t sole_number(const checks::Checks& checks, const checks::Call& call) {
  if (call.arguments.size() != 1 || !checks.methods[call.method].takes_number()) return 0;
  return static_cast<std::uint64_t>(call.arguments.front().number());
}

}  // namespace

bool ProtocolWorkload::gives(const checks::Checks& checks, std::uint32_t method) {
  return std::ranges::contains(checks.feeds, method, &checks::Feed::method) ||
         std::ranges::contains(checks.reactions, method, &checks::Reaction::input);
}

ProtocolWorkload::Input ProtocolWorkload::fed(const checks::Feed& feed, std::uint32_t component,
                                              const IntegerSet& numbers, Prng& prng) const {
  const std::int64_t earliest = period_.count() * feed.after;
  return {component, feed.method, true, bytes_of_numbers(numbers),
          Duration{prng.between(earliest, 2 * (earliest + period_.count()))}};
}

ProtocolWorkload::Inputs ProtocolWorkload::next_number(Prng& prng,
                                                       std::optional<PrincipalId> slow) {
  using Reach = checks::Feed::Reach;
  Inputs inputs;
  if (checks_->feeds.empty()) return inputs;
  ++numbers_;
  const IntegerSet number = IntegerSet::of(numbers_, numbers_);
  const PrincipalId one = members_[prng.below(members_.size())];
  for (const checks::Feed& feed : checks_->feeds) {
    for (const PrincipalId member : members_) {
      const bool is_meant = feed.reach == Reach::All || member == one ||
                            (feed.reach == Reach::Some && prng.below(2) == 0);
      if (!is_meant) continue;
      inputs.push_back(fed(feed, member.value, number, prng));
      if (member == slow) inputs.back().after += period_ * slow_periods;
    }
  }
  return inputs;
}

ProtocolWorkload::Inputs ProtocolWorkload::on_started(std::uint32_t component, Prng& prng) {
  Inputs inputs;
  for (const auto& [method, sent] : sent_[component]) {
    if (!sent.numbers.empty()) {
      inputs.push_back({component, method, true, bytes_of_numbers(sent.numbers), period_});
    }
    for (const Bytes& arguments : sent.others) {
      inputs.push_back({component, method, false, arguments, period_});
    }
  }
  for (const checks::Feed& feed : checks_->feeds) {
    if (numbers_ == 0 || feed.reach != checks::Feed::Reach::All) continue;
    const std::uint64_t some = prng.below(numbers_ + 1);
    inputs.push_back(fed(feed, component, IntegerSet::of(1, some), prng));
    inputs.push_back(fed(feed, component, IntegerSet::of(some + 1, numbers_), prng));
  }
  return inputs;
}

void ProtocolWorkload::on_inputs(std::span<const checks::Call> inputs) {
  if (inputs.empty()) return;
  if (!std::ranges::contains(checks_->feeds, inputs.back().method, &checks::Feed::method)) return;
  numbers_ = std::max(numbers_, sole_number(*checks_, inputs.back()));
}

ProtocolWorkload::Inputs ProtocolWorkload::on_output(const checks::Call& output,
                                                     const checks::Monitor& monitor,
                                                     const checks::Standing& standing, Prng& prng) {
  Inputs inputs;
  for (const checks::Reaction& reaction : checks_->reactions) {
    if (reaction.clause.method != output.method) continue;
    const std::vector<checks::Call> answers = monitor.answers(reaction, output, standing);
    if (answers.empty()) continue;
    const checks::Call& answer = answers[reaction.chooses ? prng.below(answers.size()) : 0];
    inputs.push_back({answer.component, answer.method, false,
                      checks::write_arguments(*checks_, answer),
                      Duration{prng.between(0, period_.count())}, true});
    if (answer.component == output.component) continue;
    Sent& sent = sent_[answer.component][answer.method];
    if (const std::uint64_t number = sole_number(*checks_, answer); number != 0) {
      sent.numbers.insert(number);
    } else if (!std::ranges::contains(sent.others, inputs.back().arguments)) {
      sent.others.push_back(inputs.back().arguments);
    }
  }
  return inputs;
}

}  // namespace parley
