// SPDX-License-Identifier: Apache-2.0
//
// The sizes and delays of a handover. Production uses the defaults. The simulator shrinks them, so
// that a small state takes many steps, and seeds bugs that its checks must find.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/duration.h"

namespace parley {

enum class HandoverMutation : std::uint8_t {
  None,
  WritesWhileSealed,
  ReadsAfterRelease,
  MovedBeforeSessionLookup,
  CopiesAnExport,
  OpensBeforeRelease,
  ReusesCancelledNumber,
  ReplayWithoutPosition,
  ReleasesBeforeLastReplay,
  CancelsAfterRelease,
  LatePieceRestartsUpload,
  TakesSealedAsFinal,
  DropsRequestIds,
  OnlyOneMover,
};

struct HandoverOptions {
  std::size_t part_size = std::size_t{128} << 10;   ///< Of the base.
  std::size_t piece_size = std::size_t{512} << 10;  ///< The most that one method carries.
  /// The source cancels if it has to keep more. A small memory quota lowers this.
  std::uint64_t tail_bytes_max = std::uint64_t{512} << 20;
  Duration watch_interval = 100ms;
  /// For each rank, a mover waits this long for progress before it takes over a sealed source, and
  /// four times as long before the seal.
  Duration takeover_delay = 300ms;
  /// A source is unsealed if its successor makes no progress for this long. Each time doubles it.
  Duration sealed_patience = 1s;
  /// The handover is cancelled after this long without progress, or a sixth if the code changes.
  Duration patience = 60s;
  HandoverMutation mutation = HandoverMutation::None;
};

}  // namespace parley
