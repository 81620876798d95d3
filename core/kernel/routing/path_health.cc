// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/routing/path_health.h"

#include <algorithm>

namespace parley::routing {
namespace {

constexpr Duration health_tick = 250ms;
constexpr std::uint32_t detour_ticks_max = 64;

}  // namespace

PrincipalSet reached_without(const Disseminator& plugin, const RelayedStatement& statement,
                             const PrincipalSet& failed) {
  PrincipalSet reached{statement.issuer};
  for (std::vector<PrincipalId> open{statement.issuer}; !open.empty();) {
    const PrincipalSet next = plugin.next_hops(statement, open.back()) - reached;
    open.pop_back();
    (next - failed).for_each([&](PrincipalId node) { open.push_back(node); });
    reached |= next;
  }
  reached.erase(statement.issuer);
  return reached;
}

PrincipalSet PathHealth::cut_off(const Disseminator& plugin, const RelayedStatement& statement) {
  watched_ |= statement.verifiers;
  recent_ |= statement.verifiers;
  tick_.start(health_tick);
  const PrincipalSet failed = avoided();
  if (failed.empty()) return {};
  const PrincipalSet served = (reached_without(plugin, statement, failed) - detoured_) |
                              plugin.next_hops(statement, statement.issuer);
  return (reached_without(plugin, statement, {}) & statement.verifiers) - served;
}

void PathHealth::on_missed(const PrincipalSet& peers) {
  (peers - avoided()).for_each([&](PrincipalId peer) {
    Backoff& backoff = backoffs_[peer];
    backoff.ticks_left = backoff.ticks;
    backoff.ticks = std::min(2 * backoff.ticks, detour_ticks_max);
    silent_.insert(peer);
    detoured_.insert(peer);
    tick_.start(health_tick);
  });
}

void PathHealth::on_heard(PrincipalId peer) {
  expected_.insert(peer);
  for (PrincipalSet* set : {&silent_, &watched_, &recent_, &overdue_}) set->erase(peer);
}

void PathHealth::on_acknowledged(PrincipalId peer) {
  if (!detoured_.contains(peer)) backoffs_.erase(peer);
}

void PathHealth::on_timer(std::uint64_t timer) {
  if (!tick_.expires(timer)) return;
  silent_ |= recent_ & overdue_ & expected_;
  overdue_ |= recent_;
  recent_.clear();
  for (const PrincipalId peer : detoured_.members()) {
    if (--backoffs_.at(peer).ticks_left == 0) detoured_.erase(peer);
  }
  if (!detoured_.empty()) tick_.start(health_tick);
}

}  // namespace parley::routing
