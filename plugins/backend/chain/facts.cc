// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/chain/facts.h"

#include "core/api/reconfigure.h"
#include "core/base/limits.h"

namespace parley::chain {

Bytes encode_facts(const Facts& facts) {
  Bytes bytes;
  Writer out{bytes};
  out.varint(facts.life);
  out.varint(facts.epoch.completed);
  out.principals(facts.epoch.eligible);
  out.bytes(encode_reconfiguration(facts.epoch.membership));
  if (facts.epoch.early) out.flag(true);
  return bytes;
}

std::optional<Facts> decode_facts(ByteView bytes) {
  Reader in{bytes};
  Facts facts;
  facts.life = in.varint();
  facts.epoch.completed = in.varint();
  facts.epoch.eligible = in.principals(static_cast<std::uint32_t>(limits::principals_count_max));
  std::optional<Membership> membership = decode_reconfiguration(in.bytes());
  if (!membership) return std::nullopt;
  facts.epoch.membership = *std::move(membership);
  facts.epoch.early = in.remaining() > 0;
  if (facts.epoch.early && !in.flag()) in.fail();
  return in.finished(std::move(facts));
}

}  // namespace parley::chain
