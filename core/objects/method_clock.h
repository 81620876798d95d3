// SPDX-License-Identifier: Apache-2.0
//
// Keeps the timestamps of commands current while they wait, are retried or travel to the leader. A
// key's lifetime counts from its command's timestamp, so a stale one would shorten it. The engine
// has no clock: the host of an object that takes commands reports the time a few times per second.
#pragma once

#include "core/api/managed_object.h"

namespace parley {

/// The flags of a stamp that its caller chooses. The object defines the meaning of the lower one.
inline constexpr std::uint64_t stamp_caller_bits = stamp_deferrable_bit | stamp_deferrable_bit >> 1;

class MethodClock {
 public:
  /// 0 until the host has reported a time.
  std::uint64_t stamp() const { return stamp_; }
  void set(std::uint64_t stamp) { stamp_ = stamp; }

  /// Moves an earlier timestamp forward. The Command is the last `size` bytes of `method`.
  void refresh(Bytes& method, std::size_t size) const {
    Reader in{ByteView{method}.last(size)};
    const std::uint64_t given = in.varint();
    if (!in.ok() || given == 0 || !supersedes(given & ~stamp_caller_bits)) return;
    Bytes fresh = to_bytes(ByteView{method}.first(method.size() - size));
    Writer out{fresh};
    out.varint(stamp_ | (given & stamp_caller_bits));
    out.raw(in.rest());
    method = std::move(fresh);
  }

 private:
  bool supersedes(std::uint64_t given) const {
    if (((given ^ stamp_) & stamp_provisional_bit) == 0) return stamp_ > given;
    return stamp_ != 0 && (given & stamp_provisional_bit) != 0;
  }

  std::uint64_t stamp_ = 0;
};

}  // namespace parley
