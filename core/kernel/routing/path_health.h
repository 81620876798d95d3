// SPDX-License-Identifier: Apache-2.0
//
// The peers of one instance that relay paths should avoid. It judges by the instance's own traffic
// and sends nothing. A wrong suspicion costs direct messages, and never a lost one.
//
// A peer that missed a relayed message is either dead, or behind a dead relay or a cut link. It is
// avoided until it has been heard from, which excludes the first cause. It is also avoided for a
// time that doubles with each miss in a row, because only another attempt can exclude the others.
#pragma once

#include <map>

#include "core/kernel/routing/router_timer.h"

namespace parley::routing {

/// The nodes that get the statement if those in `failed` forward nothing.
PrincipalSet reached_without(const Disseminator& plugin, const RelayedStatement& statement,
                             const PrincipalSet& failed);

class PathHealth {
 public:
  PathHealth(RouterOutlet& outlet, InstanceId instance) : tick_(outlet, instance) {}

  PrincipalSet avoided() const { return silent_ | detoured_; }
  /// As Router::cut_off. It also watches whether the verifiers stay silent from now on.
  PrincipalSet cut_off(const Disseminator& plugin, const RelayedStatement& statement);

  void on_missed(const PrincipalSet& peers);
  /// A publication made no progress, so even a verifier that never answered may be the cause.
  void on_stalled() { expected_ |= watched_; }
  void on_heard(PrincipalId peer);
  void on_acknowledged(PrincipalId peer);
  void on_timer(std::uint64_t timer);

 private:
  struct Backoff {
    std::uint32_t ticks = 1;  ///< Of the next detour.
    std::uint32_t ticks_left = 0;
  };

  RouterTimer tick_;
  PrincipalSet silent_;
  PrincipalSet detoured_;
  std::map<PrincipalId, Backoff> backoffs_;
  // A publication with an UNTIL is not acknowledged, so only silence shows that a relay is dead.
  PrincipalSet expected_;  ///< Their silence counts. Some protocols never answer the issuer.
  PrincipalSet watched_;   ///< They have not been heard from since a publication for them.
  PrincipalSet recent_;    ///< Those of `watched_` with a publication in this tick.
  PrincipalSet overdue_;   ///< Those of `watched_` with one in an earlier tick.
};

}  // namespace parley::routing
