// SPDX-License-Identifier: Apache-2.0
//
// `parley store verify`: checks the files of a stopped node, and changes none.
#pragma once

#include <filesystem>
#include <vector>

namespace parley {

struct VerifyStoresRequest {
  std::filesystem::path directory;
  std::vector<std::filesystem::path> plugin_directories{};
  bool json = false;
};

/// Prints a line for each store and for each damaged record, and returns the exit code.
int verify_stores(const VerifyStoresRequest& request);

}  // namespace parley
