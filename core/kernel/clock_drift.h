// SPDX-License-Identifier: Apache-2.0
//
// How far the clocks of a deployment's nodes may drift apart, which leases rest on.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "core/kernel/deployment.h"

namespace parley {

/// Where nobody says. Clocks that keep time drift by a few parts in a million; one that is
/// being corrected runs up to a twelfth fast or slow (chrony's maxslewrate), and another may
/// be corrected the other way at the same time.
inline constexpr std::uint32_t clock_drift_usual_ppm = 200'000;

/// The first rule that covers frames from `from` to `to`; null if there is none.
inline const LinkRule* link_rule(const Deployment& deployment, PrincipalId from, PrincipalId to) {
  for (const LinkRule& rule : deployment.links) {
    if (rule.scope.covers(from, to)) return &rule;
  }
  return nullptr;
}

/// The drift bound of two nodes: the larger one of the rules for the two directions, or the
/// default if no rule covers either. The bound is a property of the pair of clocks.
inline std::uint32_t clock_drift_max_ppm(const Deployment& deployment, PrincipalId first,
                                         PrincipalId second) {
  const LinkRule* there = link_rule(deployment, first, second);
  const LinkRule* back = link_rule(deployment, second, first);
  if (there == nullptr && back == nullptr) return clock_drift_usual_ppm;
  return std::max(there == nullptr ? 0 : there->clock_drift_max_ppm,
                  back == nullptr ? 0 : back->clock_drift_max_ppm);
}

/// The largest bound of any two nodes: a lease does not know over which links its members hear of
/// it.
inline std::uint32_t clock_drift_max_ppm(const Deployment& deployment) {
  if (deployment.principals.size() < 2) return clock_drift_usual_ppm;
  // Two nodes stand for all that are named by the same rules, which keeps large hierarchies cheap.
  std::map<std::vector<bool>, int> alike;
  std::vector<PrincipalId> samples;
  std::uint32_t drift = 0;
  for (std::uint32_t index = 0; index < deployment.principals.size(); ++index) {
    const PrincipalId node{index};
    std::vector<bool> named;
    for (const LinkRule& rule : deployment.links) {
      named.push_back(rule.scope.from.contains(node));
      named.push_back(rule.scope.to.contains(node));
    }
    if (++alike[named] > 2) continue;
    for (const PrincipalId other : samples) {
      drift = std::max(drift, clock_drift_max_ppm(deployment, node, other));
    }
    samples.push_back(node);
  }
  return drift;
}

}  // namespace parley
