// SPDX-License-Identifier: Apache-2.0
//
// A sequence of bytes that grows at its end and shrinks at its front. Backends clone their state
// for every branch, so a copy shares all full chunks and costs at most one chunk.
#pragma once

#include <memory>
#include <vector>

#include "core/base/bytes.h"

namespace parley {

class ChunkedBytes {
 public:
  static constexpr std::size_t chunk_size = std::size_t{32} << 10;

  std::uint64_t size() const { return full_count() * chunk_size + open_.size() - skipped_; }
  void append(ByteView bytes);
  /// Precondition: there are that many bytes.
  void drop_front(std::uint64_t count);
  /// The bytes from the offset to the end of their chunk; empty at the end.
  ByteView run_at(std::uint64_t offset) const;
  /// Appends at most `count` bytes from the offset on.
  void copy_to(Bytes& out, std::uint64_t offset, std::uint64_t count) const;

 private:
  std::size_t full_count() const { return full_ == nullptr ? 0 : full_->size(); }
  std::vector<SharedBytes>& writable_chunks();

  std::shared_ptr<std::vector<SharedBytes>> full_;
  Bytes open_;
  std::size_t skipped_ = 0;  ///< Dropped bytes of the first chunk.
};

}  // namespace parley
