// SPDX-License-Identifier: Apache-2.0
//
// Disk blocks that a node holds in a file without content, so that no other process can take them.
// The stores and the small files draw on them when the disk is full. Any thread may use it.
#pragma once

#include <atomic>
#include <filesystem>
#include <mutex>

#include "apps/host/os/steady_clock.h"

namespace parley {

class DiskReserve {
 public:
  struct Space {
    std::uint64_t capacity = 0;  ///< 0: the file system does not report it.
    std::uint64_t free = 0;
    std::uint64_t held = 0;
  };

  /// Takes over the reserve of an earlier start, and frees enough of it to open the stores.
  explicit DiskReserve(std::filesystem::path directory);
  ~DiskReserve();

  Space space();
  /// Holds about this many bytes, or as many as the disk has. It may take long.
  void resize(std::uint64_t bytes);
  /// The size that was last asked for.
  std::uint64_t target() const { return target_; }
  /// Frees blocks until the disk has this many free bytes, or the reserve is empty. If it frees
  /// any, the reserve does not grow again for a second, and it returns true.
  bool make_room(std::uint64_t bytes);
  /// Frees at least this many bytes, or all. Returns false if the reserve was empty.
  bool release(std::uint64_t bytes);
  /// Makes room for a small file, if the directory of some reserve contains it. Returns whether
  /// that has freed any blocks.
  static bool make_room_for(const std::filesystem::path& file, std::uint64_t bytes);
  /// For Store::on_shortage. Without blocks to free, it pauses before it asks for another attempt.
  bool on_shortage(std::uint64_t bytes);
  /// From now on a shortage that the reserve cannot cover fails the store.
  void stop_waiting() { may_wait_ = false; }
  /// What a store has waited for in the last second; null if there is nothing.
  const char* awaited() const;
  /// A store does not report shortages, so the reserve must leave as much free as it holds.
  void leave_room() { leaves_room_ = true; }

 private:
  Space measure() const;
  void shrink_to(std::uint64_t bytes);
  bool grow_towards(std::uint64_t bytes);

  const std::filesystem::path directory_;
  std::mutex mutex_;
  int file_ = -1;
  std::uint64_t held_ = 0;
  std::atomic<std::uint64_t> target_ = 0;
  std::atomic<bool> leaves_room_ = false;
  std::atomic<bool> may_wait_ = true;
  std::atomic<SteadyClock::time_point> grows_from_{};
  std::atomic<const char*> awaited_ = nullptr;
  std::atomic<SteadyClock::time_point> waited_at_{};
};

}  // namespace parley
