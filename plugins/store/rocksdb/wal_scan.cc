// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/wal_scan.h"

#include <algorithm>
#include <array>
#include <vector>

#include "core/base/codec.h"
#include "plugins/store/disk/file.h"
#include "plugins/store/disk/torn_write.h"

namespace parley::rocksdb {
namespace {

constexpr std::size_t block_size = 32'768;
constexpr std::size_t header_size = 7;  // Checksum, length, type.
constexpr std::uint8_t type_full = 1;
constexpr std::uint8_t type_first = 2;
constexpr std::uint8_t type_middle = 3;
constexpr std::uint8_t type_last = 4;

constexpr std::uint8_t batch_log_data = 3;
constexpr std::size_t batch_header_size = 12;  // Sequence, count.
constexpr std::size_t watermark_size = 8;

/// Table k has the CRC of each byte when k zero bytes follow it.
using CrcTables = std::array<std::array<std::uint32_t, 256>, 8>;

consteval CrcTables make_crc_tables() {
  CrcTables tables{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82F63B78u : 0u);
      table[i] = crc;
    }
  }
  return tables;
}

/// CRC-32C, rotated and offset as the log format stores it.
std::uint32_t masked_crc(ByteView bytes) {
  static constexpr CrcTables tables = make_crc_tables();
  std::uint32_t crc = 0xFFFFFFFF;
  for (; bytes.size() >= 8; bytes = bytes.subspan(8)) {
    const std::uint64_t before = std::exchange(crc, 0);
#pragma GCC unroll 8
    for (std::size_t i = 0; i < 8; ++i)
      crc ^= tables[7 - i][(bytes[i] ^ (before >> (8 * i))) & 0xFF];
  }
  for (const std::uint8_t byte : bytes) crc = (crc >> 8) ^ tables[0][(crc ^ byte) & 0xFF];
  crc = ~crc;
  return ((crc >> 15) | (crc << 17)) + 0xA282EAD8;
}

/// A piece of a batch that lies within one block.
struct Fragment {
  std::uint8_t type = 0;
  ByteView payload{};
};

/// The intact fragment at the start of `rest`, which ends with its block.
std::optional<Fragment> fragment_at(ByteView rest) {
  if (rest.size() < header_size) return std::nullopt;
  Reader header{rest.first(header_size)};
  const std::uint32_t crc = header.u32();
  const std::size_t length = header.u16();
  const std::uint8_t type = header.u8();
  if (type < type_full || type > type_last || length > rest.size() - header_size) {
    return std::nullopt;
  }
  if (masked_crc(rest.subspan(header_size - 1, length + 1)) != crc) return std::nullopt;
  return Fragment{type, rest.subspan(header_size, length)};
}

/// Whether the fragment is intact apart from one bit of its length.
bool has_flipped_length(ByteView rest, std::uint32_t crc, std::size_t length) {
  for (int bit = 0; bit < 16; ++bit) {
    const std::size_t other = length ^ (std::size_t{1} << bit);
    if (header_size + other <= rest.size() &&
        masked_crc(rest.subspan(header_size - 1, other + 1)) == crc)
      return true;
  }
  return false;
}

/// Whether no interrupted write explains the bad fragment at this place in the block.
bool was_written_whole(ByteView block, std::size_t at) {
  const ByteView rest = block.subspan(at);
  const std::size_t arrived = disk::arrived_size(rest, at);
  if (arrived < header_size) return false;
  Reader header{rest};
  const std::uint32_t crc = header.u32();
  const std::size_t length = header.u16();
  const std::uint8_t type = header.u8();
  if (has_flipped_length(rest, crc, length)) return true;
  // RocksDB writes no such header. The bytes matter only if they have room for a batch.
  if (type < type_full || type > type_last || at + header_size + length > block_size)
    return arrived >= header_size + batch_header_size;
  // The header and the payload may have been written by two system calls.
  return arrived >= header_size + length &&
         disk::arrived_size(rest.subspan(header_size), at + header_size) >= length;
}

/// Walks one file: intact fragments, and what lies between them.
class WalReader {
 public:
  WalReader(const std::filesystem::path& file, WalScan& scan) : file_(file), scan_(scan) {
    scan_.batches_end = 0;
  }

  /// Takes the next block of the file. Only the last one may be short.
  void read_block(ByteView block) {
    const auto last =
        std::find_if(block.rbegin(), block.rend(), [](std::uint8_t byte) { return byte != 0; });
    const auto written = static_cast<std::size_t>(block.rend() - last);
    // Zeros are reserved space only if they reach to the end of the file.
    if (written > 0 && after_zeros_) damaged();
    for (std::size_t at = 0; at < block.size() && block_size - at >= header_size;) {
      if (const std::optional<Fragment> fragment = fragment_at(block.subspan(at))) {
        at += header_size + fragment->payload.size();
        take(*fragment, block_offset_ + at);
        scan_.intact_end = intact_end_ = block_offset_ + at;
      } else if (at >= written) {
        after_zeros_ = true;
        break;
      } else {
        damaged(!in_damage_ && was_written_whole(block, at));
        ++at;  // The length may be what is damaged: look everywhere.
      }
    }
    block_offset_ += block.size();
  }

  void finish() {
    scan_.ends_in_zeros = after_zeros_;
    if (batch_open_) damaged();
  }

 private:
  void damaged(bool is_whole = false) {
    if (!scan_.damage) scan_.damage = WalDamage{file_, intact_end_, is_whole, scan_.batches_end};
    scan_.ends_in_damage = scan_.ends_in_damage || is_whole;
    in_damage_ = true;
    batch_open_ = false;
    after_zeros_ = false;
  }

  void take(const Fragment& fragment, std::uint64_t end) {
    const bool begins = fragment.type == type_full || fragment.type == type_first;
    // A batch that never ended, or an end without its beginning.
    if (begins == batch_open_) damaged();
    if (begins) note_watermark(fragment.payload);
    if (scan_.on_batch && (begins || batch_open_)) {
      if (begins) batch_.clear();
      batch_.insert(batch_.end(), fragment.payload.begin(), fragment.payload.end());
    }
    if (fragment.type == type_full || (fragment.type == type_last && batch_open_)) {
      if (scan_.on_batch) scan_.on_batch(batch_);
      scan_.batches_end = end;
      scan_.ends_in_damage = in_damage_ = false;
    }
    batch_open_ = fragment.type == type_first || (fragment.type == type_middle && batch_open_);
  }

  /// The watermark is the first entry, so the first fragment has it.
  void note_watermark(ByteView batch) {
    Reader reader{batch};
    reader.raw(batch_header_size);
    if (reader.u8() != batch_log_data || reader.u8() != watermark_size) return;
    const std::uint64_t synced_through = reader.u64();
    if (reader.ok()) scan_.synced_through = std::max(scan_.synced_through, synced_through);
  }

  const std::filesystem::path& file_;
  WalScan& scan_;
  Bytes batch_;
  std::uint64_t block_offset_ = 0;
  std::uint64_t intact_end_ = 0;  ///< Of the last intact fragment.
  bool after_zeros_ = false;
  bool batch_open_ = false;
  bool in_damage_ = false;  ///< There was damage since the last whole batch.
};

}  // namespace

Bytes encode_watermark(std::uint64_t synced_through) {
  Bytes watermark;
  Writer{watermark}.u64(synced_through);
  return watermark;
}

void invalidate_foreign_types(std::span<std::uint8_t> content, std::uint64_t offset) {
  constexpr std::uint8_t type_unknown = 0x7F;
  if (offset % block_size != 0) return;
  for (std::size_t begin = 0; begin < content.size(); begin += block_size) {
    const std::size_t end = std::min(begin + block_size, content.size());
    for (std::size_t at = begin; at + header_size <= end;) {
      Reader header{content.subspan(at, header_size)};
      header.u32();
      at += header_size;
      const std::size_t length = header.u16();
      if (header.u8() > type_last) content[at - 1] = type_unknown;
      at += length;
    }
  }
}

void scan_wal(const std::filesystem::path& file, ByteView content, WalScan& scan) {
  WalReader reader{file, scan};
  for (std::size_t at = 0; at < content.size(); at += block_size) {
    reader.read_block(content.subspan(at, std::min(block_size, content.size() - at)));
  }
  reader.finish();
}

Status scan_wal(const disk::File& file, WalScan& scan,
                const std::function<bool(std::uint64_t)>& pace) {
  Bytes block(block_size);
  WalReader reader{file.path(), scan};
  for (std::uint64_t at = 0;; at += block_size) {
    const Result<std::size_t> count = file.read_at(at, block);
    if (!count) return count.error();
    reader.read_block(ByteView{block}.first(*count));
    if (!pace(*count)) return {};
    if (*count < block_size) break;
  }
  reader.finish();
  return {};
}

std::pair<std::uint64_t, std::uint64_t> sequences_of(ByteView batch) {
  Reader header{batch};
  const std::uint64_t first = header.u64();
  return {first, first + header.u32()};
}

Result<WalScan> scan_wal_files(const std::filesystem::path& directory, WalScan scan) {
  const Result<std::vector<std::filesystem::path>> files = disk::list_files(directory);
  if (!files) return files.error();
  for (const std::filesystem::path& path : *files) {
    if (path.extension() != ".log") continue;
    const Result<disk::File> file = disk::File::open(path, disk::File::Mode::Read);
    if (!file) return file.error();
    if (Status read = scan_wal(*file, scan, [](std::uint64_t) { return true; }); !read)
      return read.error();
  }
  return scan;
}

}  // namespace parley::rocksdb
