// SPDX-License-Identifier: Apache-2.0
//
// Runs a process with a wrong wall clock, through libfaketime.
#pragma once

#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

namespace parley {

/// Returns the path of libfaketime, or an empty string if it is not installed.
inline std::string faketime_library() {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{"/usr/lib", ignored}) {
    const std::filesystem::path library = entry.path() / "faketime/libfaketimeMT.so.1";
    if (std::filesystem::exists(library, ignored)) return library;
  }
  return {};
}

/// Returns the environment for such a process. `settings` select the clock, as "FAKETIME=+1d" does.
inline std::vector<std::string> faketime_environment(std::vector<std::string> settings) {
  // jemalloc and libfaketime deadlock at the start, so the C library's allocator is loaded first.
  settings.push_back("LD_PRELOAD=" + faketime_library() + ":libstdc++.so.6:libc.so.6");
  settings.emplace_back("FAKETIME_DONT_FAKE_MONOTONIC=1");
  settings.emplace_back("NO_FAKE_STAT=1");
  return settings;
}

}  // namespace parley
