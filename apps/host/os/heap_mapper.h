// SPDX-License-Identifier: Apache-2.0
//
// Maps and unmaps the pages of a heap whose address space is limited. Free pages that stay mapped
// count against the limit, and deleting scattered keys leaves them in gaps that no larger
// allocation fits. So the allocator gives them back, and the mapper keeps the resulting holes below
// the kernel's limit on the number of mappings.
//
// The allocator calls it from any thread, so it allocates nothing and leaves errno alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>

namespace parley {

class HeapMapper {
 public:
  struct Limits {
    std::size_t address_space = 0;
    std::int64_t mappings = 0;
  };
  /// Makes the allocator pass the free pages that it caches to `try_unmap`.
  using ReleaseCache = void (*)();

  HeapMapper(const Limits& limits, ReleaseCache release_cache);

  /// Null if the limit leaves no room even without the cache.
  void* map(std::size_t bytes);
  /// False: the pages stay mapped, because there are too many holes already.
  bool try_unmap(void* pages, std::size_t bytes);

 private:
  bool is_release_due(std::size_t bytes);
  void* try_map(std::size_t bytes);
  std::uint64_t unmaps_count();

  Limits limits_;
  ReleaseCache release_cache_;
  std::mutex mutex_;  ///< Also covers the system calls, which must see steady neighbours.
  std::int64_t holes_count_ = 0;
  std::size_t grown_bytes_ = 0;  ///< Since the cache was last released.
  std::uint64_t unmaps_count_ = 0;
};

/// vm.max_map_count.
std::int64_t read_mappings_limit();

}  // namespace parley
