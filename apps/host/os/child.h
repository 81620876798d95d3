// SPDX-License-Identifier: Apache-2.0
//
// Runs a program as a child under limits of time and memory. The limits hold until the child has
// exited, whatever it does with its output or its signals. The child and its process group have
// been killed when the report is there.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace parley {

struct ChildReport {
  std::string output;
  /// Empty when it exited by itself: "died of SIGABRT", "ran for more than 120 s".
  std::string failure{};
  int exit_status = 0;
};

struct ChildRequest {
  std::string program;  ///< A path, or a name to be found in PATH.
  std::vector<std::string> arguments{};
  std::chrono::seconds time_limit{120};
  bool with_errors = false;        ///< Its stderr is part of the output.
  std::uint64_t memory_limit = 0;  ///< Of the resident bytes of its process group. 0: none.
  /// If set, the child reads this descriptor as its stdin, and inherits no other but the output.
  int input = -1;
};

ChildReport run_child(const ChildRequest& request);

/// For a child that is about to run third-party code. The child is killed when its parent dies.
/// Nothing that it starts can leave its process group, and so escape the limits, unless the system
/// has no seccomp filters.
void confine_to_parent();

/// This executable again.
inline ChildReport run_self(std::vector<std::string> arguments, std::chrono::seconds time_limit) {
  return run_child({"/proc/self/exe", std::move(arguments), time_limit});
}

}  // namespace parley
