// SPDX-License-Identifier: Apache-2.0
//
// The format of a journal file. Frames are numbered through all files, one for each append.
// Each names the last frame that was synced before it.
//
//   file  = head frame... end zeros
//   head  = "parley journal 3" salt:u64
//   frame = "jrnl" size:u64 number:u64 synced:u64 check:u64 checksum:u64 payload
//   end   = u64, a checksum of the next frame's number; the next append overwrites it
//
// `check` covers the three numbers and `checksum` the payload. The salt is random and seeds both,
// so that nothing a client stores can pass for a frame. The end marker distinguishes the end of
// the log from a zeroed or cut frame. Format 2, which 0.1.0 wrote, is only read: it has no end
// marker, and uses Fingerprint in place of XXH3.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/bytes.h"

namespace parley::journal {

inline constexpr std::uint64_t current_format = 3;
inline constexpr std::string_view format_text = "parley journal 3";
inline constexpr std::string_view format_2_text = "parley journal 2";
inline constexpr std::string_view frame_mark = "jrnl";
inline constexpr std::size_t file_head_size = format_text.size() + 8;
inline constexpr std::size_t frame_head_size = 4 + 5 * 8;
inline constexpr std::size_t end_marker_size = 8;

struct FileHead {
  std::uint64_t salt = 0;
  bool format_2 = false;
};

struct FrameHead {
  std::uint64_t size = 0;  ///< Of the payload.
  std::uint64_t number = 0;
  std::uint64_t synced = 0;  ///< The last frame that was durable before this one.
  std::uint64_t check = 0;
  std::uint64_t checksum = 0;
};

Bytes encode_file_head(std::uint64_t salt);
/// nullopt: the bytes do not begin with a head of either format.
std::optional<FileHead> decode_file_head(ByteView bytes);

Bytes encode_frame_head(const FrameHead& frame);
/// Does not verify the checks. nullopt: the bytes do not begin with the frame mark.
std::optional<FrameHead> decode_frame_head(ByteView bytes);
/// What `check` must be.
std::uint64_t check_of(const FrameHead& frame, const FileHead& file);
/// The seed of the checksum of a frame's payload.
inline std::uint64_t payload_seed(std::uint64_t salt, std::uint64_t number) {
  return salt + number;
}
std::uint64_t end_marker(std::uint64_t salt, std::uint64_t next_number);

/// Fills in the head of a frame whose payload follows frame_head_size reserved bytes.
void seal_frame(Bytes& frame, std::uint64_t salt, std::uint64_t number, std::uint64_t synced);

}  // namespace parley::journal
