// SPDX-License-Identifier: Apache-2.0
//
// The figures of INFO that need a history: the bytes that a node has exchanged with its clients,
// its recent rates, and the peak of the used memory. The host samples them on a timer, so that a
// request costs only an addition. Pure.
#pragma once

#include <cstdint>
#include <deque>

#include "core/base/duration.h"

namespace parley::resp {

class PortActivity {
 public:
  /// Without the overhead of TLS, as in Redis.
  struct Traffic {
    std::uint64_t input_bytes = 0;
    std::uint64_t output_bytes = 0;
  };
  /// Per second.
  struct Rates {
    double commands = 0;
    double input_bytes = 0;
    double output_bytes = 0;
  };

  /// Precondition: `now` and `commands_total` never go back.
  void sample(Duration now, std::uint64_t commands_total);
  /// The mean between the oldest sample that is kept and the latest one.
  Rates rates() const;
  /// Returns the highest value that it has been given.
  std::uint64_t observe_memory(std::uint64_t used);
  /// For CONFIG RESETSTAT, which keeps the peak in Redis too.
  void reset();

  Traffic traffic;

 private:
  struct Sample {
    Duration at{};
    std::uint64_t commands = 0;
    Traffic traffic{};
  };

  std::deque<Sample> samples_;
  std::uint64_t memory_peak_ = 0;
};

}  // namespace parley::resp
