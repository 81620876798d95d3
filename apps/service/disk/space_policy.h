// SPDX-License-Identifier: Apache-2.0
//
// Decides, for one node's disk, when to compact and how many bytes of writes to take. The free
// space is divided as follows, and only the surplus is for writes that add data. Pure.
//
//   | the store's working space | the next snapshots | the margin | the surplus |
#pragma once

#include <optional>

#include "core/api/message.h"

namespace parley {

/// What one replica can take.
struct SpaceOffer {
  /// An offer of this size sets no limit, and is not reported.
  static constexpr std::uint64_t ample = std::uint64_t{1} << 30;

  std::uint64_t growth = ample;   ///< Bytes of writes that may add data.
  std::uint64_t cleanup = ample;  ///< Bytes of other writes.
  bool is_freeing = false;        ///< A larger offer may follow soon, so writes should wait.

  bool is_ample() const { return growth >= ample; }
  bool is_full() const { return growth == 0 && !is_freeing; }
  static void fields(auto& message, auto&& field) {
    field(message.growth, as_number);
    field(message.cleanup, as_number);
    field(message.is_freeing, as_flag);
  }
  friend bool operator==(const SpaceOffer&, const SpaceOffer&) = default;
};

class SpacePolicy {
 public:
  static constexpr std::uint64_t working_bytes = std::uint64_t{1} << 20;

  struct Reading {
    std::uint64_t capacity = 0;
    std::uint64_t room = 0;       ///< Free or in the node's reserve, less the writes in progress.
    std::uint64_t snapshots = 0;  ///< What one more snapshot of every log has yet to write.
    std::uint64_t garbage = 0;    ///< The most that those snapshots which fit would free.
    bool is_compacting = false;
  };
  struct Plan {
    SpaceOffer offer{};
    std::uint64_t margin = 0;
    std::uint64_t surplus = 0;
    bool compacts = false;
  };

  Plan update(Duration now, const Reading& reading);

 private:
  bool is_full_ = false;
  std::optional<Duration> short_since_;
  std::optional<Duration> garbage_since_;
  Duration settles_at_{};
};

}  // namespace parley
