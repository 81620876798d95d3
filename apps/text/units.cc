// SPDX-License-Identifier: Apache-2.0
#include "apps/text/units.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <span>

namespace parley {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};

constexpr Unit duration_units[] = {
    {"h", 3'600'000'000'000}, {"m", 60'000'000'000}, {"s", 1'000'000'000},
    {"ms", 1'000'000},        {"us", 1'000},         {"ns", 1},
};
// Sizes are printed in the first unit that divides them, and "B" divides all.
constexpr Unit size_units[] = {{"GiB", std::int64_t{1} << 30},
                               {"MiB", std::int64_t{1} << 20},
                               {"KiB", 1024},
                               {"B", 1},
                               {"TiB", std::int64_t{1} << 40},
                               {"TB", 1'000'000'000'000},
                               {"GB", 1'000'000'000},
                               {"MB", 1'000'000},
                               {"KB", 1'000}};
constexpr Unit drift_units[] = {{"ppm", 1}};

bool equal_ignoring_case(std::string_view left, std::string_view right) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : int{c}; };
  return std::ranges::equal(left, right, {}, lower, lower);
}

std::string_view take_digits(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

std::optional<std::int64_t> scaled(std::string_view whole, std::string_view fraction,
                                   std::int64_t factor) {
  std::int64_t number = 0;
  if (std::from_chars(whole.data(), whole.data() + whole.size(), number).ec != std::errc{}) {
    return std::nullopt;
  }
  std::int64_t part = 0;
  for (auto digit = fraction.rbegin(); digit != fraction.rend(); ++digit) {
    part = (part + (*digit - '0') * factor) / 10;
  }
  if (number > (std::numeric_limits<std::int64_t>::max() - part) / factor) return std::nullopt;
  // Zero often turns a setting off, so a small positive quantity must not be rounded to it.
  const bool vanishes =
      number == 0 && part == 0 && fraction.find_first_not_of('0') != std::string_view::npos;
  return vanishes ? std::nullopt : std::optional{number * factor + part};
}

std::optional<std::int64_t> parse(std::string_view text, std::span<const Unit> units) {
  const std::string_view whole = take_digits(text);
  std::string_view fraction;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    fraction = take_digits(text);
    if (fraction.empty()) return std::nullopt;
  }
  if (text.starts_with(' ')) text.remove_prefix(1);
  for (const Unit& unit : units) {
    if (equal_ignoring_case(unit.name, text)) return scaled(whole, fraction, unit.factor);
  }
  return std::nullopt;
}

std::string print(std::int64_t value, std::span<const Unit> units) {
  for (const Unit& unit : units) {
    if (value != 0 && value % unit.factor == 0) {
      return std::to_string(value / unit.factor) + std::string{unit.name};
    }
  }
  return std::to_string(value) + std::string{units.back().name};
}

}  // namespace

std::optional<Duration> parse_duration(std::string_view text) {
  const std::optional<std::int64_t> count = parse(text, duration_units);
  if (!count) return std::nullopt;
  return Duration{*count};
}

std::optional<std::int64_t> parse_size(std::string_view text) {
  return parse(text, size_units);
}

std::optional<std::int64_t> parse_drift(std::string_view text) {
  return parse(text, drift_units);
}

std::string duration_text(Duration duration) {
  return duration.count() == 0 ? "0s" : print(duration.count(), duration_units);
}

std::string size_text(std::int64_t bytes) {
  return bytes == 0 ? "0B" : print(bytes, size_units);
}

}  // namespace parley
