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

void read_resource_use(const std::filesystem::path& data_directory, NodeReport& report) {
  static const MemoryLimits limits = read_memory_limits();
  report.memory_limit_bytes = std::min(limits.physical, limits.cgroup.value_or(limits.physical));
  report.memory_resident_bytes = resident_memory_bytes();
  report.data_bytes = directory_size(data_directory);
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(data_directory, error);
  if (error) return;
  report.disk_free_bytes = space.available;
  report.disk_total_bytes = space.capacity;
}

}  // namespace parley::dashboard
