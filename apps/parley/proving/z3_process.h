// SPDX-License-Identifier: Apache-2.0
//
// Keeps one Z3 process for all queries of a proof, because starting one takes longer than most
// queries do. Each script runs in a scope of its own. After an error or a timeout that scope may
// still be open, so the next script gets a new process.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "core/base/result.h"

namespace parley {

inline constexpr const char* time_limit_reason = "--time-limit was reached";

class Z3Process {
 public:
  /// The time limit is for all scripts together.
  Z3Process(std::string program, std::chrono::seconds time_limit)
      : program_(std::move(program)), time_limit_(time_limit) {}
  Z3Process(const Z3Process&) = delete;
  Z3Process& operator=(const Z3Process&) = delete;
  ~Z3Process() { stop(); }

  /// Returns the output for the script, or as much as there is at its time limit. If the solver
  /// dies, a new one gets the script once more.
  Result<std::string> run(const std::string& script);
  std::chrono::steady_clock::time_point deadline() const { return deadline_; }

 private:
  enum class Reply : std::uint8_t { Complete, Abandoned, Died };

  bool start();
  /// Returns the status from waitpid.
  int stop();
  Reply exchange(std::string_view input, std::string& output) const;

  std::string program_;
  std::chrono::seconds time_limit_;
  std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + time_limit_;
  pid_t child_ = 0;
  int socket_ = -1;
};

}  // namespace parley
