// SPDX-License-Identifier: Apache-2.0
//
// Sets up jemalloc, the allocator of the command. Its options take effect before `main` begins.
#pragma once

namespace parley {

/// Under `ulimit -v` or `ulimit -d`, lets a HeapMapper map the heap. Call it before any thread
/// starts.
void map_limited_heap();

}  // namespace parley
