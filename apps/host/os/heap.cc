// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/heap.h"

#include <malloc.h>

#include <algorithm>
#include <array>
#include <cstddef>

// These are null unless the program has jemalloc.
extern "C" {
[[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);
[[gnu::weak]] int mallctlnametomib(const char*, std::size_t*, std::size_t*);
[[gnu::weak]] int mallctlbymib(const std::size_t*, std::size_t, void*, std::size_t*, void*,
                               std::size_t);
}

namespace parley {
namespace {

std::size_t heap_statistic(const char* name) {
  std::size_t value = 0;
  std::size_t size = sizeof value;
  mallctl(name, &value, &size, nullptr, 0);
  return value;
}

/// Returns the previous setting.
bool enable_thread_cache(bool enabled) {
  bool before = true;
  std::size_t size = sizeof before;
  mallctl("thread.tcache.enabled", &before, &size, &enabled, sizeof enabled);
  return before;
}

}  // namespace

// In the names of jemalloc, arena 4096 stands for all arenas.

std::optional<HeapUse> read_heap_use() {
  std::uint64_t epoch = 1;
  if (mallctl == nullptr || mallctl("epoch", nullptr, nullptr, &epoch, sizeof epoch) != 0)
    return std::nullopt;
  const std::size_t allocated = heap_statistic("stats.allocated");
  return HeapUse{
      .allocated = allocated,
      .fragmented = std::max(heap_statistic("stats.active"), allocated) - allocated,
      .releasable = heap_statistic("stats.arenas.4096.pdirty") * heap_statistic("arenas.page"),
      .retained = heap_statistic("stats.retained")};
}

void release_free_memory() {
  if (mallctl != nullptr) {
    mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
  } else {
    ::malloc_trim(0);
  }
}

void with_dense_allocation(const std::function<void(const SparseTest&)>& move) {
  std::array<std::size_t, 3> query{};
  std::size_t length = query.size();
  const bool can_query =
      mallctlnametomib != nullptr &&
      mallctlnametomib("experimental.utilization.batch_query", query.data(), &length) == 0;
  if (!can_query) return move([](const void* /*allocation*/) { return false; });
  // The thread's cache would hand out the places that were just vacated.
  const bool had_cache = enable_thread_cache(false);
  move([&](const void* allocation) {
    struct {
      std::size_t free_regions, regions, bytes;
    } slab{};
    std::size_t size = sizeof slab;
    mallctlbymib(query.data(), length, &slab, &size, static_cast<void*>(&allocation),
                 sizeof(void*));
    return slab.free_regions > slab.regions / 16;
  });
  enable_thread_cache(had_cache);
}

}  // namespace parley
