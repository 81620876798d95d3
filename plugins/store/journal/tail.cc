// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/tail.h"

#include <algorithm>

#include "core/base/codec.h"
#include "plugins/store/disk/torn_write.h"

namespace parley::journal {
namespace {

bool has_end_marker(FileReader& file, std::uint64_t offset, std::uint64_t marker) {
  return Reader{file.read({offset, end_marker_size})}.u64() == marker;
}

/// Whether the sector in which an append begins still has its earlier content: the previous end
/// marker, or zeros if that had not reached the disk either.
bool lacks_first_sector(FileReader& file, std::uint64_t end, std::uint64_t marker) {
  const ByteView found =
      file.read({end, std::min(end_marker_size, disk::sector_size - end % disk::sector_size)});
  Bytes earlier;
  Writer{earlier}.u64(marker);
  return text_of(earlier).starts_with(text_of(found)) ||
         std::ranges::count(found, 0) == std::ssize(found);
}

/// Where the bytes end that have certainly reached the disk without a gap.
std::uint64_t end_of_arrived(FileReader& file, std::uint64_t from) {
  std::uint64_t end = from;
  for (std::uint64_t at = from;;) {
    const ByteView sector = file.read({at, disk::sector_size - at % disk::sector_size});
    if (const std::size_t size = disk::arrived_size(sector, at); size > 0) end = at + size;
    if (sector.empty() || disk::may_be_torn(sector, at)) return end;
    at += sector.size();
  }
}

}  // namespace

Tail judge_tail(FileReader& file, std::uint64_t end, std::uint64_t next_frame) {
  const FileHead head = file.head().value_or(FileHead{});
  const std::uint64_t marker = end_marker(head.salt, next_frame);
  if (head.format_2
          ? file.only_zeros_from(end)
          : has_end_marker(file, end, marker) && file.only_zeros_from(end + end_marker_size))
    return Tail::Clean;
  if (lacks_first_sector(file, end, marker)) return Tail::Interrupted;
  const std::uint64_t arrived = end_of_arrived(file, end);
  if (arrived < end + frame_head_size) return Tail::Interrupted;
  const std::optional<FrameHead> frame = decode_frame_head(file.read({end, frame_head_size}));
  if (!frame) return Tail::Damaged;
  if (frame->check == check_of(*frame, head))
    return arrived - end - frame_head_size < frame->size ? Tail::Interrupted : Tail::Damaged;
  // Without a size to trust, the append is incomplete only if it breaks off with a sector.
  const bool is_complete =
      arrived % disk::sector_size != 0 ||
      has_end_marker(file, arrived - end_marker_size, end_marker(head.salt, next_frame + 1));
  return is_complete ? Tail::Damaged : Tail::Interrupted;
}

}  // namespace parley::journal
