// SPDX-License-Identifier: Apache-2.0
#include "apps/host/backup/backup_time.h"

#include <algorithm>
#include <ctime>

#include "apps/text/units.h"

namespace parley {
namespace {

/// Takes a leading ".DIGITS" from the text, and returns its milliseconds.
std::int64_t take_time_fraction(std::string_view& text) {
  if (!text.starts_with('.') && !text.starts_with(',')) return 0;
  text.remove_prefix(1);
  std::int64_t fraction = 0;
  for (std::int64_t unit = 100; !text.empty() && text[0] >= '0' && text[0] <= '9'; unit /= 10) {
    fraction += unit * (text[0] - '0');
    text.remove_prefix(1);
  }
  return fraction;
}

/// 0 if the text is malformed.
std::int64_t parse_rfc3339_ms(const std::string& text) {
  std::tm date{};
  const char* end = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &date);
  if (end == nullptr) end = ::strptime(text.c_str(), "%Y-%m-%d %H:%M:%S", &date);
  if (end == nullptr) return 0;
  std::string_view rest{end};
  const std::int64_t fraction = take_time_fraction(rest);
  const std::string offset{rest};
  std::tm zone{};
  end = ::strptime(offset.c_str(), "%z", &zone);
  const int day = date.tm_mday;
  const std::int64_t seconds = ::timegm(&date) - zone.tm_gmtoff;
  return end == nullptr || *end != '\0' || date.tm_mday != day ? 0 : seconds * 1'000 + fraction;
}

}  // namespace

std::optional<std::uint64_t> parse_backup_time(const std::string& text, std::uint64_t now_ms) {
  constexpr std::string_view ago = " ago";
  std::int64_t time_ms = 0;
  if (text.starts_with('@')) {
    time_ms = parse_duration(text.substr(1) + 's').value_or(Duration{}) / 1ms;
  } else if (!text.ends_with(ago)) {
    time_ms = parse_rfc3339_ms(text);
  } else if (const auto span = parse_duration(text.substr(0, text.size() - ago.size()))) {
    time_ms = static_cast<std::int64_t>(now_ms) - *span / 1ms;
  }
  if (time_ms <= 0) return std::nullopt;
  return static_cast<std::uint64_t>(time_ms);
}

}  // namespace parley
