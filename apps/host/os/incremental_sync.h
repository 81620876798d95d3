// SPDX-License-Identifier: Apache-2.0
//
// Syncs a large file while it is being written. One long sync at its end would delay the syncs of a
// store on the same disk, and with them the clients' writes.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstddef>

namespace parley {

class IncrementalSync {
 public:
  /// Call it after each write. Returns false, with `errno` set, if a sync has failed. A pipe or a
  /// device that cannot be synced is no failure.
  [[nodiscard]] bool on_written(int fd, std::size_t size) {
    unsynced_ += size;
    if (unsynced_ < unsynced_max) return true;
    unsynced_ = 0;
    return ::fdatasync(fd) == 0 || errno == EINVAL;
  }

 private:
  static constexpr std::size_t unsynced_max = std::size_t{1} << 20;

  std::size_t unsynced_ = 0;
};

}  // namespace parley
