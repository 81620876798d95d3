// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/heap_mapper.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <thread>

namespace parley {
namespace {

/// The cache saves a page fault for each page of a buffer, but must not make the heap grow by more
/// than this fraction of the limit.
constexpr std::size_t cache_growth_divisor = 64;
/// Holes of this size return the most, so they may use a further part of the mappings.
constexpr std::size_t large_hole_bytes = std::size_t{1} << 20;
constexpr std::chrono::milliseconds other_release_wait{100};

class KeptErrno {
 public:
  KeptErrno() = default;
  KeptErrno(const KeptErrno&) = delete;
  KeptErrno& operator=(const KeptErrno&) = delete;
  ~KeptErrno() { errno = value_; }

 private:
  int value_ = errno;
};

/// Unmapping pages between two mapped ones splits a mapping, and unmapping lone pages ends one.
int holes_added_by_unmapping(void* pages, std::size_t bytes) {
  const auto is_mapped = [](char* page) {
    unsigned char is_resident = 0;
    return ::mincore(page, 1, &is_resident) == 0 ? 1 : 0;
  };
  char* const first = static_cast<char*>(pages);
  return is_mapped(first - ::sysconf(_SC_PAGESIZE)) + is_mapped(first + bytes) - 1;
}

}  // namespace

HeapMapper::HeapMapper(const Limits& limits, ReleaseCache release_cache)
    : limits_(limits), release_cache_(release_cache) {}

void* HeapMapper::map(std::size_t bytes) {
  const KeptErrno kept;
  if (is_release_due(bytes)) release_cache_();
  void* pages = try_map(bytes);
  while (pages == nullptr) {
    const std::uint64_t before = unmaps_count();
    release_cache_();
    // A release returns at once while another thread is at it.
    if (unmaps_count() == before) std::this_thread::sleep_for(other_release_wait);
    if (unmaps_count() == before) return try_map(bytes);
    pages = try_map(bytes);
  }
  return pages;
}

bool HeapMapper::try_unmap(void* pages, std::size_t bytes) {
  const KeptErrno kept;
  const std::lock_guard lock{mutex_};
  const int added = holes_added_by_unmapping(pages, bytes);
  // The last eighth is for stacks, plugins and the allocator's own tables.
  const std::int64_t holes_max = limits_.mappings * (bytes >= large_hole_bytes ? 7 : 6) / 8;
  if ((added > 0 && holes_count_ >= holes_max) || ::munmap(pages, bytes) != 0) return false;
  holes_count_ += added;
  grown_bytes_ -= std::min(grown_bytes_, bytes);
  ++unmaps_count_;
  return true;
}

bool HeapMapper::is_release_due(std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  if (grown_bytes_ + bytes <= limits_.address_space / cache_growth_divisor) return false;
  grown_bytes_ = 0;
  return true;
}

void* HeapMapper::try_map(std::size_t bytes) {
  const std::lock_guard lock{mutex_};
  void* const pages = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (pages == MAP_FAILED) return nullptr;
  holes_count_ -= holes_added_by_unmapping(pages, bytes);
  grown_bytes_ += bytes;
  return pages;
}

std::uint64_t HeapMapper::unmaps_count() {
  const std::lock_guard lock{mutex_};
  return unmaps_count_;
}

std::int64_t read_mappings_limit() {
  constexpr std::int64_t kernel_default = 65530;
  std::int64_t limit = 0;
  std::ifstream{"/proc/sys/vm/max_map_count"} >> limit;
  return limit > 0 ? limit : kernel_default;
}

}  // namespace parley
