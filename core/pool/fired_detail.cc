// SPDX-License-Identifier: Apache-2.0
#include "core/pool/fired_detail.h"

#include "core/base/limits.h"

namespace parley {

void write(Writer& out, const FiredDetail& detail) {
  out.varint(detail.clauses.size());
  for (const FiredDetail::Clause& clause : detail.clauses) {
    out.u64(clause.record);
    out.principals(clause.issuers);
  }
  out.varint(detail.choices.size());
  for (const std::uint64_t choice : detail.choices) out.varint(choice);
  out.varint(detail.externals.size());
  for (const Bytes& answer : detail.externals) out.bytes(answer);
  out.u64(detail.deeds);
}

std::optional<FiredDetail> decode_fired_detail(ByteView bytes) {
  Reader in{bytes};
  FiredDetail detail;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::uint64_t record = in.u64();
    detail.clauses.push_back({record, in.principals(limits::principals_count_max)});
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    detail.choices.push_back(in.varint());
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    detail.externals.push_back(to_bytes(in.bytes()));
  }
  detail.deeds = in.u64();
  return in.finished(std::move(detail));
}

}  // namespace parley
