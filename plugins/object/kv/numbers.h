// SPDX-License-Identifier: Apache-2.0
//
// Floating-point numbers as Redis reads and prints them. The results depend on neither the locale
// nor the processor, so that all replicas agree.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley::kv {

/// A decimal or hexadecimal number, or an infinity, with an optional sign. Nullopt for NaN, for
/// white space, and for a number that overflows or underflows to zero.
std::optional<double> parse_double(std::string_view word);
/// As printf's %.17g, with `inf` and `-inf`.
std::string format_double(double number);

/// What INCRBYFLOAT and HINCRBYFLOAT compute.
struct FloatSum {
  enum class Status { Ok, BadValue, BadIncrement, NotFinite };
  Status status = Status::Ok;
  std::string text{};  ///< With at most 17 digits after the point, and without an exponent.
};
/// Adds two decimal numbers with a 64-bit significand, as Redis does on x86-64, but in software.
FloatSum add_floats(std::string_view value, std::string_view increment);
/// The work of add_floats for this operand, which is quadratic in its digits and its exponent.
std::size_t float_steps(std::string_view word);

}  // namespace parley::kv
