// SPDX-License-Identifier: Apache-2.0
//
// The part of an RDB file that is in memory while the file is read from a stream. The window begins
// at the current record, and grows if that record does not fit. It also computes the checksum.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/api/part_reader.h"
#include "plugins/object/kv/rdb/format.h"
#include "plugins/object/kv/rdb/input.h"

namespace parley::kv::rdb {

class FileWindow {
 public:
  /// `next` outlives the window.
  explicit FileWindow(const NextPart& next) : next_(next) { grow(); }

  /// Valid until the window grows.
  ByteView bytes() const { return ByteView{buffer_}.subspan(begin_, end_ - begin_); }
  /// Of the window in the file.
  std::uint64_t offset() const { return dropped_ + begin_; }
  /// Precondition: the window has this many bytes.
  void advance(std::size_t size) { begin_ += size; }

  /// At least doubles the window, as far as the file allows. False: it has reached the end before.
  bool grow() {
    if (has_ended_) return false;
    checksum_ = checksum_so_far();
    buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(begin_));
    dropped_ += std::exchange(begin_, 0);
    const std::size_t wanted = 2 * (buffer_.size() + transfer_mark_size);
    while (buffer_.size() < wanted && !has_ended_) {
      const ByteView part = next_();
      has_ended_ = part.empty();
      buffer_.insert(buffer_.end(), part.begin(), part.end());
    }
    end_ = buffer_.size() - (!has_ended_ || ends_with_mark() ? transfer_mark_size : 0);
    return true;
  }

  /// Whether the window begins with the checksum of all before it, or with the zeros for none.
  bool is_at_checksum() const {
    Input in{bytes()};
    const std::uint64_t stated = in.little_endian(checksum_size);
    return in.ok() && (stated == 0 || stated == checksum_so_far());
  }
  /// Skips the rest of the file, and returns whether it ends with its checksum.
  bool ends_with_checksum() {
    do {
      advance(bytes().size() - std::min(bytes().size(), checksum_size));
    } while (grow());
    return is_at_checksum();
  }

 private:
  /// `redis-cli --rdb -` cannot remove the mark that ends a transfer from its output.
  static constexpr std::size_t transfer_mark_size = 40;

  bool ends_with_mark() const {
    return buffer_.size() >= transfer_mark_size &&
           text_of(ByteView{buffer_}.last(transfer_mark_size))
                   .find_first_not_of("0123456789abcdef") == std::string_view::npos;
  }
  std::uint64_t checksum_so_far() const {
    return crc64(checksum_, ByteView{buffer_}.first(begin_));
  }

  const NextPart& next_;
  Bytes buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;  ///< The bytes after it may be the mark of a transfer.
  bool has_ended_ = false;
  std::uint64_t dropped_ = 0;   ///< The bytes before the buffer,
  std::uint64_t checksum_ = 0;  ///< and their checksum.
};

}  // namespace parley::kv::rdb
