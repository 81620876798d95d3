// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/allocator.h"

#include <jemalloc/jemalloc.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "apps/host/os/heap.h"
#include "apps/host/os/heap_mapper.h"

// A build with sanitizers has no jemalloc.
#pragma weak mallctl

/// The options of jemalloc, which it reads at the first allocation.
extern "C" {
[[gnu::visibility("default")]] const char* malloc_conf = nullptr;
}

// One arena that gives back what it has freed. Slabs get four pages where jemalloc would use one or
// two, so that there are fewer holes.
#define PARLEY_LIMITED_HEAP                                                              \
  "narenas:1,oversize_threshold:0,retain:false,dss:disabled,slab_sizes:32-32:4|64-64:4|" \
  "128-128:4|256-256:4|512-512:4|1024-1024:4|2048-2048:4|4096-4096:4|8192-8192:4"

namespace parley {
namespace {

rlim_t heap_address_limit() {
  rlimit space{RLIM_INFINITY, RLIM_INFINITY};
  rlimit data = space;
  ::getrlimit(RLIMIT_AS, &space);
  ::getrlimit(RLIMIT_DATA, &data);
  return std::min(space.rlim_cur, data.rlim_cur);
}

/// A small heap caches no free pages, because a stack or a plugin may need their room at any time.
void choose_allocator_options(int /*argc*/, char** /*argv*/, char** /*environment*/) {
  constexpr rlim_t small_heap_max = rlim_t{2} << 30;
  const rlim_t limit = heap_address_limit();
  if (limit == RLIM_INFINITY) return;
  malloc_conf =
      limit > small_heap_max ? PARLEY_LIMITED_HEAP : PARLEY_LIMITED_HEAP ",dirty_decay_ms:0";
}

// Runs before the constructors of shared libraries, which allocate.
[[gnu::used, gnu::section(".preinit_array")]] auto* before_any_allocation =
    &choose_allocator_options;

/// The hooks of jemalloc take no context, and it calls them until the process has ended.
struct LimitedHeap {
  HeapMapper::Limits limits;
  std::optional<HeapMapper> mapper;
  extent_hooks_t* default_hooks = nullptr;
  extent_hooks_t hooks{};
} limited_heap;

void* map_extent(extent_hooks_t* /*hooks*/, void* address, std::size_t bytes, std::size_t alignment,
                 bool* is_zeroed, bool* is_committed, unsigned arena) {
  if (address != nullptr) return nullptr;  // jemalloc then moves the allocation that should grow.
  if (alignment > static_cast<std::size_t>(::sysconf(_SC_PAGESIZE))) {
    extent_hooks_t* const usual = limited_heap.default_hooks;
    return usual->alloc(usual, address, bytes, alignment, is_zeroed, is_committed, arena);
  }
  void* const pages = limited_heap.mapper->map(bytes);
  if (pages != nullptr) *is_zeroed = *is_committed = true;
  return pages;
}

/// True makes jemalloc drop the content of the pages, and retain them for later allocations.
bool unmap_extent(extent_hooks_t* /*hooks*/, void* pages, std::size_t bytes, bool /*is_committed*/,
                  unsigned /*arena*/) {
  return !limited_heap.mapper->try_unmap(pages, bytes);
}

void start_heap_mapper() {
  limited_heap.mapper.emplace(limited_heap.limits, release_free_memory);
}

}  // namespace

void map_limited_heap() {
  constexpr const char* name = "arena.0.extent_hooks";
  const rlim_t limit = heap_address_limit();
  std::size_t size = sizeof(void*);
  if (limit == RLIM_INFINITY || mallctl == nullptr ||
      mallctl(name, static_cast<void*>(&limited_heap.default_hooks), &size, nullptr, 0) != 0)
    return;
  limited_heap.limits = {.address_space = limit, .mappings = read_mappings_limit()};
  start_heap_mapper();
  // Another thread may hold the mapper's lock at a fork.
  ::pthread_atfork(nullptr, nullptr, start_heap_mapper);
  extent_hooks_t* hooks = &limited_heap.hooks;
  *hooks = *limited_heap.default_hooks;
  hooks->alloc = map_extent;
  hooks->dalloc = unmap_extent;
  hooks->decommit = nullptr;  // It would split a mapping too.
  mallctl(name, nullptr, nullptr, static_cast<void*>(&hooks), size);
}

}  // namespace parley
