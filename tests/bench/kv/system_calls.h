// SPDX-License-Identifier: Apache-2.0
//
// Counts the system calls of a process with the kernel's tracepoint raw_syscalls:sys_enter. Unlike
// strace, that hardly slows the process down, and so does not change the size of its batches. It
// needs root, and tracefs at /sys/kernel/tracing.
#pragma once

#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

namespace parley::bench {

class SystemCallCounter {
 public:
  explicit SystemCallCounter(pid_t process) {
    perf_event_attr event{};
    event.type = PERF_TYPE_TRACEPOINT;
    event.size = sizeof(event);
    event.inherit = 1;
    if (!(std::ifstream{"/sys/kernel/tracing/events/raw_syscalls/sys_enter/id"} >> event.config)) {
      return;
    }
    std::error_code error;
    const std::string threads = "/proc/" + std::to_string(process) + "/task";
    for (const auto& thread : std::filesystem::directory_iterator{threads, error}) {
      const pid_t id = std::stoi(thread.path().filename().string());
      const long fd = ::syscall(SYS_perf_event_open, &event, id, -1, -1, PERF_FLAG_FD_CLOEXEC);
      if (fd >= 0) counters_.push_back(static_cast<int>(fd));
    }
  }
  ~SystemCallCounter() {
    for (const int fd : counters_) ::close(fd);
  }
  SystemCallCounter(const SystemCallCounter&) = delete;
  SystemCallCounter& operator=(const SystemCallCounter&) = delete;

  /// Since the construction, in all threads. Nullopt: the kernel does not allow counting.
  std::optional<double> count() const {
    if (counters_.empty()) return std::nullopt;
    double sum = 0;
    for (const int fd : counters_) {
      std::uint64_t calls = 0;
      if (::read(fd, &calls, sizeof(calls)) != sizeof(calls)) return std::nullopt;
      sum += static_cast<double>(calls);
    }
    return sum;
  }

 private:
  std::vector<int> counters_;
};

}  // namespace parley::bench
