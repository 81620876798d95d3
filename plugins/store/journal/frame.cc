// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/frame.h"

#include <algorithm>
#include <array>
#include <bit>

#include "core/base/codec.h"
#include "core/base/digest.h"
#include "plugins/store/disk/checksum.h"

namespace parley::journal {
namespace {

template <std::size_t Count>
std::uint64_t checksum_of_numbers(const std::array<std::uint64_t, Count>& numbers,
                                  std::uint64_t salt) {
  static_assert(std::endian::native == std::endian::little);
  return disk::checksum(std::bit_cast<std::array<std::uint8_t, 8 * Count>>(numbers), salt);
}

}  // namespace

Bytes encode_file_head(std::uint64_t salt) {
  Bytes head;
  Writer out{head};
  out.raw(view_of(format_text));
  out.u64(salt);
  return head;
}

std::optional<FileHead> decode_file_head(ByteView bytes) {
  Reader in{bytes};
  const std::string_view text = text_of(in.raw(format_text.size()));
  const FileHead head{in.u64(), text == format_2_text};
  if (!in.ok() || (text != format_text && !head.format_2)) return std::nullopt;
  return head;
}

Bytes encode_frame_head(const FrameHead& frame) {
  Bytes head;
  head.reserve(frame_head_size);
  Writer out{head};
  out.raw(view_of(frame_mark));
  for (const std::uint64_t number :
       {frame.size, frame.number, frame.synced, frame.check, frame.checksum}) {
    out.u64(number);
  }
  return head;
}

std::optional<FrameHead> decode_frame_head(ByteView bytes) {
  Reader in{bytes};
  if (text_of(in.raw(frame_mark.size())) != frame_mark) return std::nullopt;
  const FrameHead frame{in.u64(), in.u64(), in.u64(), in.u64(), in.u64()};
  return in.ok() ? std::optional{frame} : std::nullopt;
}

std::uint64_t check_of(const FrameHead& frame, const FileHead& file) {
  const std::array numbers{frame.size, frame.number, frame.synced};
  if (!file.format_2) return checksum_of_numbers(numbers, file.salt);
  Fingerprint sum;
  sum.add(file.salt);
  for (const std::uint64_t number : numbers) sum.add(number);
  return sum.value();
}

std::uint64_t end_marker(std::uint64_t salt, std::uint64_t next_number) {
  // No byte is zero, so that zeroing any part of the marker changes it.
  return checksum_of_numbers(std::array{next_number}, salt) | 0x8080808080808080;
}

void seal_frame(Bytes& frame, std::uint64_t salt, std::uint64_t number, std::uint64_t synced) {
  const ByteView payload = ByteView{frame}.subspan(frame_head_size);
  FrameHead head{payload.size(), number, synced};
  head.check = check_of(head, {salt});
  head.checksum = disk::checksum(payload, payload_seed(salt, number));
  const Bytes encoded = encode_frame_head(head);
  std::copy(encoded.begin(), encoded.end(), frame.begin());
}

}  // namespace parley::journal
