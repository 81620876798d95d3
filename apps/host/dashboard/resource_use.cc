// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/resource_use.h"

#include <algorithm>

#include "apps/host/os/memory_limits.h"
#include "apps/host/os/metrics.h"

namespace parley::dashboard {
namespace {

constexpr std::size_t counted_files_max = 4'096;

std::uint64_t directory_size(const std::filesystem::path& directory) {
  std::uint64_t bytes = 0;
  std::size_t files = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at{directory, error}, end; !error && at != end;
       at.increment(error)) {
    if (++files > counted_files_max) return 0;
    std::error_code no_file;  // A directory, or a file that the store has just deleted.
    const std::uintmax_t size = at->file_size(no_file);
    if (!no_file) bytes += size;
  }
  return bytes;
}

}  // namespace

void read_memory_use(NodeReport& report) {
  static const MemoryLimits limits = read_memory_limits();
  report.memory_limit_bytes = std::min(limits.physical, limits.cgroup.value_or(limits.physical));
  report.memory_resident_bytes = resident_memory_bytes();
}

void DiskUse::measure(std::filesystem::path data_directory) {
  if (spooler_.queued_bytes() > 0) return;
  spooler_.add(0, [figures = figures_, directory = std::move(data_directory)] {
    figures->data_bytes = directory_size(directory);
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(directory, error);
    figures->free_bytes = error ? 0 : space.available;
    figures->total_bytes = error ? 0 : space.capacity;
  });
}

void DiskUse::add_to(NodeReport& report) const {
  report.data_bytes = figures_->data_bytes;
  report.disk_free_bytes = figures_->free_bytes;
  report.disk_total_bytes = figures_->total_bytes;
}

}  // namespace parley::dashboard
