// SPDX-License-Identifier: Apache-2.0
//
// What `parley verify trace` does once its command line is read.
#pragma once

#include <string>
#include <vector>

namespace parley {

struct VerifyTracesRequest {
  std::vector<std::string> files{};
  std::vector<std::string> programs{};  ///< FILE, or NAME=FILE: sources to hold traces against.
  bool invariants = false;  ///< They must be checked completely, or the result is undecided.
  bool skips_invariants = false;
  bool trusts_logs = false;
  bool json = false;
};

/// Returns the exit code.
int verify_traces(const VerifyTracesRequest& request);

}  // namespace parley
