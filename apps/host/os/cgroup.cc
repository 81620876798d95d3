// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/cgroup.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <thread>

namespace parley {
namespace {

/// `read(folder, is_unified)` returns the limit of one group, if it has one.
template <class Read>
std::optional<std::uint64_t> lowest_cgroup_limit(const std::filesystem::path& root,
                                                 const std::string& controller, const Read& read) {
  std::optional<std::uint64_t> lowest;
  std::ifstream groups{root / "proc/self/cgroup"};
  // A line is hierarchy:controllers:path, and names no controller under cgroup v2.
  for (std::string line; std::getline(groups, line);) {
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool unified = controllers.empty();
    if (!unified && !(',' + controllers + ',').contains(',' + controller + ',')) continue;
    const std::filesystem::path mount = root / "sys/fs/cgroup" / controllers;
    // A container sees its own group at the mount point, whatever the path says.
    std::filesystem::path group = std::filesystem::path{line.substr(second + 1)}.relative_path();
    for (;; group = group.parent_path()) {
      if (const std::optional<std::uint64_t> limit = read(mount / group, unified))
        lowest = std::min(lowest.value_or(*limit), *limit);
      if (group.empty()) break;
    }
  }
  return lowest;
}

}  // namespace

std::optional<std::uint64_t> read_cgroup_memory_limit(const std::filesystem::path& root) {
  return lowest_cgroup_limit(root, "memory", [](const std::filesystem::path& group, bool unified) {
    std::ifstream file{group / (unified ? "memory.max" : "memory.limit_in_bytes")};
    std::uint64_t limit = 0;
    return file >> limit ? std::optional{limit} : std::nullopt;
  });
}

/// Without a limit, the quota is "max" under cgroup v2, and -1 under v1.
std::optional<std::uint64_t> read_cgroup_core_limit(const std::filesystem::path& root) {
  return lowest_cgroup_limit(root, "cpu", [](const std::filesystem::path& group, bool unified) {
    std::int64_t quota = 0;
    std::int64_t period = 0;
    if (unified) {
      std::ifstream{group / "cpu.max"} >> quota >> period;
    } else {
      std::ifstream{group / "cpu.cfs_quota_us"} >> quota;
      std::ifstream{group / "cpu.cfs_period_us"} >> period;
    }
    return quota > 0 && period > 0
               ? std::optional{static_cast<std::uint64_t>((quota + period - 1) / period)}
               : std::nullopt;
  });
}

std::size_t usable_cores_count() {
  cpu_set_t cores;
  // The call fails on a machine with more cores than the set has room for.
  const std::size_t allowed = ::sched_getaffinity(0, sizeof cores, &cores) == 0
                                  ? static_cast<std::size_t>(CPU_COUNT(&cores))
                                  : std::thread::hardware_concurrency();
  return std::min<std::uint64_t>(allowed, read_cgroup_core_limit("/").value_or(allowed));
}

}  // namespace parley
