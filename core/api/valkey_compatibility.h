// SPDX-License-Identifier: Apache-2.0
//
// What the Redis port and its object share under `[resp] compatibility = "valkey-9"`. The node that
// takes a command marks it with stamp_valkey_bit. The choice is thus in the log, and replicas agree
// whatever their own settings are.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string>

#include "core/api/convertible_object.h"

namespace parley {

/// A flag of Command::stamp_ms. Only an object that lists PARLEY.WAIT is given it.
inline constexpr std::uint64_t stamp_valkey_bit = std::uint64_t{1} << 59;

}  // namespace parley

namespace parley::valkey {

/// Below this cluster version, commands are not marked.
inline constexpr std::uint32_t cluster_version = 6;

inline constexpr const char* version = "9.0.0";
inline constexpr int version_number = 0x090000;
/// Clients of Redis choose their features by this version.
inline constexpr const char* redis_version = "8.0.0";
inline constexpr int redis_version_number = 0x080000;

/// The shortest text that reads back as the number, with an exponent where Valkey writes one.
inline std::string number_text(double number) {
  const auto print = [number](std::chars_format format) {
    std::array<char, 48> digits{};
    return std::string{digits.data(),
                       std::to_chars(digits.begin(), digits.end(), number, format).ptr};
  };
  if (!std::isfinite(number) || (std::abs(number) <= 0x1p62 && number == std::trunc(number)))
    return print(std::chars_format::fixed);
  std::string text = print(std::chars_format::scientific);
  const std::size_t mark = text.find('e');
  const int exponent = std::stoi(text.substr(mark + 1));
  std::string digits = text.substr(0, mark);
  std::erase(digits, '.');
  const auto zeros = exponent + 1 - std::ssize(digits) + (number < 0 ? 1 : 0);
  if (zeros >= 0 && zeros < 8) return digits.append(static_cast<std::size_t>(zeros), '0');
  if (zeros < 0 && (zeros > -7 || std::abs(exponent) < 4)) return print(std::chars_format::fixed);
  if (text[mark + 2] == '0') text.erase(mark + 2, 1);
  return text;
}

/// Why a user may not run a command. `reason` and `object` are as in ACL LOG.
inline std::string denial_text(std::string_view user, std::string_view reason,
                               std::string_view object) {
  if (reason == "database") return "No permissions to access database";
  if (reason != "command") return "No permissions to access a " + std::string{reason};
  return "User " + std::string{user} + " has no permissions to run the '" + std::string{object} +
         "' command";
}

/// What one replica has removed since it was loaded.
struct ExpiredCounts {
  std::uint64_t keys = 0;
  std::uint64_t fields = 0;
};

/// An optional second base class of an Object, which the port finds by dynamic_cast.
class Replica {
 public:
  virtual ExpiredCounts expired_counts() const = 0;
  /// The number of hashes that have a field with a deadline.
  virtual std::uint64_t volatile_hashes_count(std::size_t database) const = 0;
  /// Writes an RDB file that Valkey 9.1 loads.
  virtual std::unique_ptr<ForeignFileWriter> valkey_file_writer() const = 0;
  /// Like foreign_file_writer, but with the listpacks of Redis 8.8 and Valkey 9.1.
  virtual std::unique_ptr<ForeignFileWriter> narrow_file_writer() const = 0;

 protected:
  ~Replica() = default;
};

}  // namespace parley::valkey
