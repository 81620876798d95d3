// SPDX-License-Identifier: Apache-2.0
//
// Servers that are started, killed and started again. All of them, and the data
// folder, are gone when the benchmark ends, also when a signal ends it.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/support/child.h"

namespace parley::bench {

/// Effect: from here on SIGINT and SIGTERM end every child, remove `directory` and
/// end the program. Call once, before any thread or child is started.
void clean_up_on_signals(std::filesystem::path directory);

class Child {
 public:
  Child() = default;
  /// Output is appended to `log`. A program that is not there ends with status 127.
  Child(const std::vector<std::string>& command, const std::filesystem::path& log,
        const std::vector<std::string>& environment = {});
  ~Child();
  Child(Child&& other) noexcept = default;
  Child& operator=(Child&& other) noexcept = default;

  /// Effect: SIGKILL, and the process is gone when this returns.
  void kill();
  bool running();
  pid_t pid() const { return child_.process(); }

 private:
  support::Child child_;
};

struct Memory {
  double resident = 0;   ///< Bytes.
  double anonymous = 0;  ///< Bytes of it that are of no file.
};
Memory memory_of(pid_t pid);

/// Seconds that the process has used.
struct ProcessorTime {
  double user = 0;
  double system = 0;

  ProcessorTime& operator+=(const ProcessorTime& other) {
    user += other.user;
    system += other.system;
    return *this;
  }
  friend ProcessorTime operator-(const ProcessorTime& left, const ProcessorTime& right) {
    return {left.user - right.user, left.system - right.system};
  }
};
ProcessorTime processor_time(pid_t pid);

inline double processor_seconds(pid_t pid) {
  const ProcessorTime time = processor_time(pid);
  return time.user + time.system;
}

/// Bytes of all files below; what disappears meanwhile is not counted.
std::uint64_t size_below(const std::filesystem::path& directory);

}  // namespace parley::bench
