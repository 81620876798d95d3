// SPDX-License-Identifier: Apache-2.0
//
// Tells an interrupted write from a complete one that was damaged later. A store appends only where
// the file reads as zeros, so a sector that a power failure has left unfinished ends in zeros.
#pragma once

#include <algorithm>

#include "core/base/bytes.h"

namespace parley::disk {

inline constexpr std::uint64_t sector_size = 512;

/// Whether an append of these bytes, at this offset of its file, may have been interrupted.
inline bool may_be_torn(ByteView bytes, std::uint64_t offset) {
  constexpr std::size_t zeros_min = 8;
  for (std::size_t end = sector_size - offset % sector_size; end <= bytes.size();
       end += sector_size) {
    const ByteView last = bytes.first(end).last(std::min(end, zeros_min));
    if (std::ranges::count(last, 0) == std::ssize(last)) return true;
  }
  return false;
}

/// How many of these bytes have certainly reached the disk: those up to the last one that is not
/// zero, in the sectors up to the first one that ends in zeros.
inline std::size_t arrived_size(ByteView bytes, std::uint64_t offset) {
  std::size_t arrived = 0;
  for (std::size_t at = 0; at < bytes.size();) {
    const std::size_t size = std::min(sector_size - (offset + at) % sector_size, bytes.size() - at);
    const ByteView sector = bytes.subspan(at, size);
    const std::size_t last = text_of(sector).find_last_not_of('\0');
    if (last != std::string_view::npos) arrived = at + last + 1;
    if (may_be_torn(sector, offset + at)) break;
    at += size;
  }
  return arrived;
}

}  // namespace parley::disk
