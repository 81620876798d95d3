// SPDX-License-Identifier: Apache-2.0
//
// The frames that one connection has taken and not yet delivered. It delivers them unless it
// breaks, so a retransmission would only delay the frames behind it. The host's TCP links and the
// simulated networks drop such copies, whether the kernel or a protocol has sent them.
//
// A position is any number that grows along the connection, such as a count of bytes.
#pragma once

#include <cstdint>
#include <deque>
#include <unordered_map>

#include "core/kernel/frame.h"

namespace parley {

class FramesInTransit {
 public:
  /// A connection takes so many bytes of copies, because equal heartbeats must keep their rhythm on
  /// a link with a long delay.
  static constexpr std::size_t copies_size_max = 1'024;

  /// The bytes of the recorded frames.
  std::size_t size() const { return size_; }
  /// Records that everything up to the position has reached the peer.
  void advance(std::uint64_t position);
  /// Whether to drop the frame. Its evidence is ignored, since a seal may be randomized. So is its
  /// publication id, since a program may retransmit by publishing a statement again.
  bool is_needless(const Frame& frame) const;
  /// Records a frame that the connection has taken, and that ends at the position.
  void add(const Frame& frame, std::uint64_t end);

 private:
  struct Entry {
    SharedBytes body;
    std::uint64_t end;
    bool is_copy;
  };
  /// Hashes and compares bodies without their publication ids.
  struct SameStatement {
    std::size_t operator()(const SharedBytes& body) const;
    bool operator()(const SharedBytes& one, const SharedBytes& other) const;
  };

  std::deque<Entry> entries_;
  std::unordered_map<SharedBytes, std::size_t, SameStatement, SameStatement> counts_;
  std::size_t size_ = 0;
  std::size_t copies_size_ = 0;
};

}  // namespace parley
