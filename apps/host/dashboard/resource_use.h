// SPDX-License-Identifier: Apache-2.0
//
// Reads how much memory and disk a node uses. It makes a bounded number of system calls and opens
// none of the node's files. A figure that cannot be read is 0.
#pragma once

#include <atomic>
#include <filesystem>
#include <memory>

#include "apps/control/status/status.h"
#include "apps/host/os/spooler.h"

namespace parley::dashboard {

/// Sets the fields for memory.
void read_memory_use(NodeReport& report);

/// Measures a data directory on a thread of its own, because a busy disk may not answer for long.
class DiskUse {
 public:
  /// Begins a measurement, unless one is running.
  void measure(std::filesystem::path data_directory);
  /// Sets the fields for the disk, as they were last measured.
  void add_to(NodeReport& report) const;

 private:
  struct Figures {
    std::atomic<std::uint64_t> data_bytes = 0;
    std::atomic<std::uint64_t> free_bytes = 0;
    std::atomic<std::uint64_t> total_bytes = 0;
  };

  std::shared_ptr<Figures> figures_ = std::make_shared<Figures>();
  Spooler spooler_{"disk use"};
};

}  // namespace parley::dashboard
