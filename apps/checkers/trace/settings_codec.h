// SPDX-License-Identifier: Apache-2.0
//
// The forms that the parts of a trace share.
#pragma once

#include <vector>

#include "apps/checkers/trace/config_codec.h"
#include "core/kernel/deployment.h"

namespace parley::trace_forms {

template <class Entry>
void write_list(Writer& out, const std::vector<Entry>& list, const auto& write) {
  out.varint(list.size());
  for (const Entry& entry : list) write(entry);
}

auto read_list(Reader& in, const auto& read) {
  std::vector<decltype(read())> list;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) list.push_back(read());
  return list;
}

inline void write_use(Writer& out, const PluginUse& use) {
  out.text(use.name);
  write_config(out, use.config);
}

inline PluginUse read_use(Reader& in, std::uint32_t principals_count) {
  return {.name = std::string{in.text()}, .config = read_config(in, principals_count)};
}

inline void write_membership(Writer& out, const Membership& membership) {
  out.varint(membership.epoch.value);
  out.principals(membership.members);
  out.principals(membership.learners);
  write_list(out, membership.order, [&](PrincipalId member) { out.varint(member.value); });
}

inline SharedMembership read_membership(Reader& in, std::uint32_t principals_count) {
  Membership membership;
  membership.epoch = Epoch{in.varint()};
  membership.members = in.principals(principals_count);
  membership.learners = in.principals(principals_count);
  membership.order = read_list(in, [&] {
    const std::uint64_t member = in.varint();
    if (member >= principals_count) in.fail();
    return PrincipalId{static_cast<std::uint32_t>(member)};
  });
  return std::make_shared<const Membership>(std::move(membership));
}

}  // namespace parley::trace_forms
