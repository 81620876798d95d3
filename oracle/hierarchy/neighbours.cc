// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/neighbours.h"

#include <algorithm>
#include <utility>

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
      now.push_back(known == all_.end() ? successor(member, level) : *known);
      if (!leads) break;  // The first member leads.
    }
  }
  all_ = std::move(now);
}

/// Who acts for the member from now on.
Neighbour Neighbours::successor(const EntityMember& member, std::uint32_t level) const {
  Neighbour next{.host = member.host, .level = level, .member = member.id};
  const auto before = std::ranges::find(all_, member.id, &Neighbour::member);
  if (before == all_.end() || before->silence < 2) return next;
  next.silent_hosts = before->silent_hosts + 1;
  if (next.silent_hosts < 2) return next;
  std::uint32_t width = 1;  // Of the largest entity around the host that can be called.
  for (std::uint32_t i = 0; i < level && width * fanout_ <= called_max; ++i) width *= fanout_;
  const std::uint32_t first = next.host.value / width * width;
  for (PrincipalId one{first}; one.value < first + width; ++one.value) {
    if (one != next.host && components_.contains(one)) next.absent.insert(one);
  }
  return next;
}

bool Neighbours::heard(PrincipalId host) {
  bool was_called = false;
  for (Neighbour& one : all_) {
    if (one.silent_hosts > 0 && one.absent.contains(host)) {
      one.absent.erase(host);
      was_called = true;
    }
    if (one.host != host) continue;
    if (std::exchange(one.silent_hosts, 0) > 0) one.absent = {};  // It sees to its members itself.
    if (one.silence == 0) continue;
    const std::uint32_t silence = std::min(one.silence, UINT32_MAX / fraction) * fraction;
    one.longest = std::max(silence, one.longest - (one.longest + fraction - 1) / fraction);
    one.silence = 0;
  }
  return was_called;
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
    out.varint(one.silent_hosts);
    out.principals(one.absent);
  }
}

}  // namespace parley
