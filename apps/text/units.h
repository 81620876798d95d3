// SPDX-License-Identifier: Apache-2.0
//
// Quantities as people write them: "20ms", "1.5s", "4KiB", "1 MB", "200ppm". The unit is
// required, and its case does not matter. A fraction of the smallest unit is rounded down.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/duration.h"

namespace parley {

/// Units: ns us ms s m h. nullopt: malformed or too large.
std::optional<Duration> parse_duration(std::string_view text);
/// Units: B; KiB MiB GiB TiB, which are powers of 1024; KB MB GB TB, which are powers of 1000.
std::optional<std::int64_t> parse_size(std::string_view text);
/// Unit: ppm.
std::optional<std::int64_t> parse_drift(std::string_view text);

/// The shortest form that parses back to the same value.
std::string duration_text(Duration duration);
std::string size_text(std::int64_t bytes);

}  // namespace parley
