// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/sealer.h"

#include <algorithm>

#include "core/kernel/node.h"

namespace parley {

Sealer::Sealer(const Tables& tables, PrincipalId self, const Keys& keys)
    : tables_(tables), self_(self) {
  authenticators_.reserve(tables.mechanisms.size());
  for (std::size_t i = 0; i < tables.mechanisms.size(); ++i) {
    const Mechanism& mechanism = tables.mechanisms[i];
    const KeyRing& ring = keys.ring(static_cast<std::uint8_t>(i));
    authenticators_.push_back(mechanism.factory->create(self, ring, mechanism.config));
  }
  for (const Keys::OtherEpoch& other : keys.other_epochs()) {
    const Mechanism& mechanism = tables.mechanisms[other.mechanism];
    other_epochs_.push_back({other.mechanism, SealDomain{tables.deployment.name, other.epoch},
                             mechanism.factory->create(self, *other.ring, mechanism.config)});
  }
}

Sealer::Sealer(const Reload& reload, PrincipalId self)
    : Sealer(*reload.tables, self, *reload.keys) {
  owned_tables_ = reload.tables;
  owned_keys_ = reload.keys;
}

/// Without evidence a statement is as good as the link it came over, and no further.
bool Sealer::can_convince(std::uint8_t mechanism, bool relayed) const {
  return !relayed || !tables_.mechanisms[mechanism].needs_private_link();
}

std::optional<std::uint8_t> Sealer::first_try(const AuthenticationRoute& route, std::uint8_t hint,
                                              bool relayed) const {
  std::optional<std::uint8_t> first;
  for (const std::uint8_t mechanism : route.accepts) {
    if (can_convince(mechanism, relayed) && (!first || mechanism == hint)) first = mechanism;
  }
  return first;
}

bool Sealer::check(const AuthenticationRoute& route, const Claim& claim, Bytes& scratch) const {
  const std::optional<std::uint8_t> first = first_try(route, claim.hint, claim.relayed);
  if (!first) return false;
  return check_with(*first, claim, scratch) ||
         std::ranges::any_of(route.accepts, [&](std::uint8_t mechanism) {
           return mechanism != *first && can_convince(mechanism, claim.relayed) &&
                  check_with(mechanism, claim, scratch);
         });
}

bool Sealer::check_with(std::uint8_t mechanism, const Claim& claim, Bytes& scratch) const {
  const auto verifies = [&](const Authenticator& authenticator, const SealDomain& domain) {
    domain.message(claim.body, scratch);
    return authenticator.check(claim.issuer, scratch, claim.evidence);
  };
  return verifies(*authenticators_[mechanism], tables_.seal_domain) ||
         std::ranges::any_of(other_epochs_, [&](const OtherEpoch& other) {
           return other.mechanism == mechanism && verifies(*other.authenticator, other.domain);
         });
}

std::optional<std::uint8_t> Sealer::mechanism_for(PrincipalId verifier, InstanceId instance,
                                                  bool auditable) const {
  const AuthenticationRoute* route = tables_.authentication(self_, verifier, instance, auditable);
  if (route == nullptr) return std::nullopt;
  return route->seals;
}

std::optional<SharedBytes> Sealer::seal(std::uint8_t mechanism, ByteView body,
                                        const PrincipalSet& verifiers) const {
  tables_.seal_domain.message(body, message_);
  const std::optional<Bytes> evidence = authenticators_[mechanism]->seal(message_, verifiers);
  if (!evidence) return std::nullopt;
  return SharedBytes{*evidence};
}

}  // namespace parley
