// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/properties/neighbours.h"

#include <algorithm>

namespace parley {

void Neighbours::configure(const HierarchyPart& part, PrincipalId self) {
  std::vector<Neighbour> now;
  for (std::uint32_t level = 0; level < part.size(); ++level) {
    const std::vector<EntityMember>& members = part[level]->members;
    const bool leads = members.front().host == self;
    for (const EntityMember& member : members) {
      if (member.host == self) continue;
      const auto known = std::find_if(all_.begin(), all_.end(), [&](const Neighbour& one) {
        return one.host == member.host && one.level == level;
      });
      now.push_back(known == all_.end() ? Neighbour{.host = member.host, .level = level} : *known);
      if (!leads) break;  // The first member leads.
    }
  }
  all_ = std::move(now);
}

void Neighbours::heard(PrincipalId host) {
  for (Neighbour& one : all_) {
    if (one.host != host || one.silence == 0) continue;
    const std::uint32_t silence = std::min(one.silence, UINT32_MAX / fraction) * fraction;
    one.longest = std::max(silence, one.longest - (one.longest + fraction - 1) / fraction);
    one.silence = 0;
  }
}

void Neighbours::told(PrincipalId host) {
  for (Neighbour& one : all_) {
    if (one.host == host) one.told = true;
  }
}

void Neighbours::forget_silences() {
  for (Neighbour& one : all_) one.silence = 0;
}

void Neighbours::encode(StateWriter& out) const {
  out.varint(all_.size());
  for (const Neighbour& one : all_) {
    out.principal(one.host);
    for (const std::uint32_t number : {one.level, one.silence, one.longest}) out.varint(number);
    out.flag(one.told);
  }
}

}  // namespace parley
