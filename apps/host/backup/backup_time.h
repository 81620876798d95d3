// SPDX-License-Identifier: Apache-2.0
//
// Times of a backup as text, in milliseconds since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace parley {

/// Reads RFC 3339, "@SECONDS" since 1970, or "DURATION ago". A date needs its zone, because a wrong
/// guess would restore another hour.
std::optional<std::uint64_t> parse_backup_time(const std::string& text, std::uint64_t now_ms);

}  // namespace parley
