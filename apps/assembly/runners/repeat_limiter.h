// SPDX-License-Identifier: Apache-2.0
//
// Programs send a request or a batch again at fixed intervals to a peer that seems to lack it. A
// peer that is only slow gets slower with each large copy. This drops a large statement that is to
// be transmitted once if the same verifiers have just been sent it, as a network may.
#pragma once

#include <map>

#include "core/api/effects.h"
#include "core/api/state_writer.h"

namespace parley {

class RepeatLimiter {
 public:
  static constexpr std::size_t record_size_min = std::size_t{128} << 10;
  static constexpr std::uint32_t pause_ticks = 10;

  /// Removes the repetitions among the effects from position `first` on.
  void filter(Effects& effects, std::size_t first);
  /// To be called five times per second.
  void on_tick();
  void encode(StateWriter& out) const;

 private:
  std::map<std::uint64_t, std::uint32_t> ticks_left_{};  ///< By fingerprint.
};

}  // namespace parley
