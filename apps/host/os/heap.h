// SPDX-License-Identifier: Apache-2.0
//
// What the allocator of this process holds, and how it gives memory back. The programs link
// jemalloc. With another allocator, as in an application that embeds a node, only
// release_free_memory works.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

namespace parley {

struct HeapUse {
  std::uint64_t allocated = 0;
  std::uint64_t fragmented = 0;  ///< Free space in pages that also hold allocations.
  std::uint64_t releasable = 0;  ///< Free pages that are still resident.
  std::uint64_t retained = 0;    ///< Free address space that stays mapped, without any pages.
};

/// Nullopt without jemalloc.
std::optional<HeapUse> read_heap_use();

/// Returns free pages to the operating system.
void release_free_memory();

using SparseTest = std::function<bool(const void* allocation)>;
/// Calls `move` with a test for allocations in sparsely used pages. Meanwhile, this thread's new
/// allocations fill one page after the other. Without jemalloc the test is always false.
void with_dense_allocation(const std::function<void(const SparseTest&)>& move);

}  // namespace parley
