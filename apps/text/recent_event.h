// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace parley {

/// A line of the log, as the dashboard shows it.
struct RecentEvent {
  std::int64_t time_ms = 0;  ///< The wall clock, since the Unix epoch.
  std::string source{};      ///< A node's name, or a part of the process.
  std::string level{};       ///< "info", "warning" or "error".
  std::string text{};
  friend bool operator==(const RecentEvent&, const RecentEvent&) = default;
};

}  // namespace parley
