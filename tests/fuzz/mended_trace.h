// SPDX-License-Identifier: Apache-2.0
//
// Mutants of traces would all end at their first wrong checksum.
#pragma once

#include <algorithm>

#include "core/base/codec.h"
#include "core/base/digest.h"

namespace parley::fuzz {

/// The trace with the lengths and checksums that its parts should have, as
/// apps/checkers/trace/trace.h says, so that whatever else is wrong is looked at.
inline Bytes mended_trace(ByteView trace) {
  constexpr std::size_t before_parts = 9;
  constexpr std::size_t part_head = 12;
  Bytes mended = to_bytes(trace.first(std::min(before_parts, trace.size())));
  Reader in{trace.subspan(mended.size())};
  Writer out{mended};
  while (in.remaining() >= part_head) {
    const std::uint32_t said = in.u32();
    in.u64();
    const ByteView payload = in.raw(std::min<std::size_t>(said, in.remaining()));
    const auto length = static_cast<std::uint32_t>(payload.size());
    Fingerprint sum;
    sum.add(length);
    sum.add(payload);
    out.u32(length);
    out.u64(sum.value());
    out.raw(payload);
  }
  return mended;
}

}  // namespace parley::fuzz
