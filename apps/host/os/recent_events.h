// SPDX-License-Identifier: Apache-2.0
//
// The latest log messages of this process, kept in memory for the dashboard. Each source has its
// own bounded ring, so a node that floods the log does not displace the events of another node.
// Any caller of the HTTP listener can read them: they must contain no secret and no stored data.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/text/recent_event.h"

namespace parley {

inline constexpr std::size_t recent_events_max = 50;
inline constexpr std::size_t event_text_size_max = 400;

/// Keeps the first line of `message`, shortened if necessary. Any thread.
void record_event(std::string_view source, std::string_view level, std::string_view message);

/// The latest `recent_events_max` events of the wanted sources, oldest first. Any thread.
std::vector<RecentEvent> recent_events(const std::function<bool(std::string_view source)>& wanted);

}  // namespace parley
