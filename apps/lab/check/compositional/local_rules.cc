// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/compositional/local_rules.h"

#include <bit>

namespace parley::mommie::check {

LocalRules::LocalRules(const Instance& instance, ClaimTable& claims, const Numbers& initial)
    : claims_(claims), initial_(initial) {
  // A part that is undefined anywhere ends the search, so the order of the parts does not matter.
  for (const Expr& bound : instance.test->bounds) {
    for (Claim& claim : claims.parts_of(bound, instance.test->frame, true)) {
      bounds_.push_back({std::move(claim), bound.span});
    }
  }
  for (const Property& property : instance.properties) {
    if (property.kind != PropertyKind::Step) continue;
    for (Claim& claim : claims.parts_of(property.parts.front(), property.frame, true)) {
      of_steps_.push_back({std::move(claim), property.span});
    }
  }
}

void LocalRules::refuse(const Rule& rule, const char* reason) {
  if (obstacle_.empty()) obstacle_ = "line " + std::to_string(rule.span.begin.line) + ' ' + reason;
}

Truth LocalRules::evaluate(Rule& rule, const Numbers& before, const Numbers& after) {
  const Truth truth = claims_.holds(rule.claim, before.data(), after.data());
  if (std::popcount(rule.claim.members()) > 1)
    refuse(rule, "relates the states of several members");
  return truth;
}

bool LocalRules::is_beyond(std::uint32_t member, std::uint32_t state) {
  Numbers row = initial_;
  row[member] = state;
  bool is_beyond = false;
  for (Rule& rule : bounds_) {
    const Truth truth = evaluate(rule, row, row);
    if (truth == Truth::Undefined) refuse(rule, "may be undefined");
    is_beyond |= truth != Truth::Yes;
  }
  if (is_beyond) return true;
  for (Rule& rule : of_steps_) {
    if (evaluate(rule, row, row) != Truth::Yes)
      refuse(rule, "may fail for a step of another member");
  }
  return false;
}

bool LocalRules::allows(std::uint32_t member, std::uint32_t before, std::uint32_t after) {
  Numbers from = initial_;
  Numbers to = initial_;
  from[member] = before;
  to[member] = after;
  bool holds = true;
  for (Rule& rule : of_steps_) holds &= evaluate(rule, from, to) == Truth::Yes;
  return holds;
}

}  // namespace parley::mommie::check
