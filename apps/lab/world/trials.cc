// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/trials.h"

#include <utility>

namespace parley {
namespace {

constexpr std::uint32_t ticks_between_looks = 100;
/// In the lower half of its requests; other halves mean callers, processes and inputs.
constexpr std::uint64_t trial_request = 0xFFFF'FFFD;

}  // namespace

Trials::Trials(World& world, const Tables& tables, std::uint64_t seed)
    : world_(world),
      prng_(seed ^ 0x747269616C),
      programs_(tables,
                {.machine = [this](PrincipalId node,
                                   InstanceId instance) { return world_.machine(node, instance); },
                 .give = [this](PrincipalId node, InstanceId instance, PortId port,
                                const Bytes& arguments,
                                Duration after) { give(node, instance, port, arguments, after); }},
                prng_.next()) {}

void Trials::give(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
                  Duration after) {
  if (world_.machine(node, instance) == nullptr) return;
  const RequestId request{(++given_count_ << 32) | trial_request};
  given_.emplace(request, Given{port, arguments});
  world_.submit(node, instance, request, port, SharedBytes{arguments}, after);
}

void Trials::begin(std::uint32_t times, Duration until, Duration tick) {
  if (programs_.empty()) return;
  look_every_ = tick * std::int64_t{ticks_between_looks};
  for (std::uint32_t i = 0; i < times; ++i) {
    set_alarm(Duration{prng_.between(0, until.count())}, What::Act);
  }
  set_alarm(until + look_every_, What::Look);
}

void Trials::add_tallies(const std::string& why_off, std::vector<CheckTally>& tallies) const {
  for (CheckTally& tally : programs_.tallies()) {
    if (!why_off.empty() && tally.kind == CheckKind::Invariant) {
      tally = {
          .kind = tally.kind, .instance = tally.instance, .name = tally.name, .why_not = why_off};
    }
    tallies.push_back(std::move(tally));
  }
}

void Trials::set_alarm(Duration at, What what) {
  const Alarm alarm{.owner = Alarm::Owner::Trials, .what = static_cast<std::uint8_t>(what)};
  world_.alarm(at, alarm.token());
}

void Trials::settle_again() {
  if (std::exchange(are_settled_, false)) set_alarm(world_.now() + look_every_, What::Look);
}

void Trials::on_alarm(const Alarm& alarm) {
  if (static_cast<What>(alarm.what) == What::Act) return programs_.act();
  are_settled_ = programs_.are_settled();
  if (!are_settled_) set_alarm(world_.now() + look_every_, What::Look);
}

void Trials::on_released(PrincipalId node, const NodeOutput& output) {
  // An input is heard before what it led to.
  for (const NodeOutput::Replied& reply : output.replies) {
    const auto given = given_.extract(reply.request);
    if (given.empty()) continue;
    const Given& input = given.mapped();
    const bool is_taken = !reply.value.empty() && ByteView{reply.value}.front() ==
                                                      static_cast<std::uint8_t>(InputAnswer::Taken);
    programs_.on_input(node, reply.instance, input.port, input.arguments, is_taken);
  }
  programs_.on_outputs(node, output);
}

}  // namespace parley
