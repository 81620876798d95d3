// SPDX-License-Identifier: Apache-2.0
//
// Runs the cluster scenarios (apps/lab/matrix) on one backend for `parley plugins validate`. Each
// scenario has a child process and a temporary directory of its own, so a backend that crashes or
// hangs costs one cell.
#pragma once

#include <chrono>
#include <filesystem>

#include "apps/lab/matrix/scenarios.h"

namespace parley::matrix {

inline constexpr const char* every_scenario = "all";

struct SuiteOptions {
  std::string cluster{};  ///< "simulated", "processes", or empty if the user named none.
  Words scenarios{};      ///< Empty: all.
  Words settings{};       ///< Of the backend, as lines of TOML.
  std::uint64_t seed = 1;
  unsigned jobs = 1;
  bool keeps_failures = false;
};

/// In the order of `scenarios()`. It is empty if the suite did not run.
using Cells = std::vector<Cell>;

inline bool is_source(const std::filesystem::path& file) {
  return file.extension() == ".mommie";
}

/// The error says why the file cannot be the backend of a key-value store.
Result<Cells> run_suite(const std::filesystem::path& file, const SuiteOptions& options,
                        std::chrono::seconds time_limit);

/// The child's part: runs the first of the scenarios in `directory`, and leaves its cell there.
int run_in_child(const std::filesystem::path& file, const SuiteOptions& options,
                 const std::filesystem::path& directory);

}  // namespace parley::matrix
