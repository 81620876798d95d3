// SPDX-License-Identifier: Apache-2.0
//
// The memory quota that one node proposes, from what each host has said that it can hold. The
// smallest replica decides. A node that has not heard from every member may only lower the logged
// quota, because the member that is down may be the smallest.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/api/membership.h"
#include "core/base/duration.h"
#include "core/objects/cluster_settings.h"

namespace parley {

struct QuotaOffer {
  std::uint64_t bytes = 0;
  bool configured = false;  ///< Set in the deployment, not derived from the host's limits.
  Duration sent_at{};       ///< By the host's own clock. It tells a new report from the last one.
};

class QuotaOffers {
 public:
  void set(PrincipalId host, const QuotaOffer& offer) {
    if (std::exchange(offers_[host], offer).sent_at != offer.sent_at) outdated_.erase(host);
  }
  /// After the operator has configured a higher quota, the other hosts count only once they report
  /// again, as after a restart. A member that is down would otherwise keep the old quota in effect.
  void set_own(PrincipalId self, const QuotaOffer& offer) {
    if (std::exchange(offers_[self], offer).bytes >= offer.bytes || !offer.configured) return;
    for (const auto& [host, earlier] : offers_) {
      if (host != self) outdated_.insert(host);
    }
  }
  /// Precondition: it was set.
  const QuotaOffer& of(PrincipalId host) const { return offers_.at(host); }

  QuotaProposal proposal(const Membership& membership) const {
    std::uint64_t lowest = no_memory_quota;
    std::size_t members_heard = 0;
    bool all_configured = true;
    for (const auto& [host, offer] : offers_) {
      if (outdated_.contains(host)) continue;
      const bool is_member = membership.members.contains(host);
      if (!is_member && !membership.learners.contains(host)) continue;
      lowest = std::min(lowest, offer.bytes);
      members_heard += is_member ? 1 : 0;
      all_configured = all_configured && offer.configured;
    }
    if (lowest == no_memory_quota) return {};
    // An operator can raise a configured quota while a member is down.
    const bool complete = members_heard == membership.members.size() || all_configured;
    return {complete ? QuotaProposal::Kind::Set : QuotaProposal::Kind::Lower, lowest};
  }

  /// What a client of a Byzantine backend proposes: its own configured quota, or else the offer
  /// that comes after the f lowest. Among 2f + 1 offers, that one lies between two correct ones.
  QuotaProposal byzantine_proposal(PrincipalId client, const PrincipalSet& members) const {
    if (of(client).configured) return {QuotaProposal::Kind::Set, of(client).bytes};
    std::vector<std::uint64_t> offered;
    for (const auto& [host, offer] : offers_) {
      if (members.contains(host)) offered.push_back(offer.bytes);
    }
    const std::size_t faulty = faulty_max(members.size());
    if (offered.size() <= 2 * faulty) return {};
    std::sort(offered.begin(), offered.end());
    return {QuotaProposal::Kind::Set, offered[faulty]};
  }

 private:
  std::map<PrincipalId, QuotaOffer> offers_;
  PrincipalSet outdated_;
};

}  // namespace parley
