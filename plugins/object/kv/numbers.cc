// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/numbers.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>
#include <vector>

#include "plugins/object/kv/arguments.h"

namespace parley::kv {
namespace {

constexpr std::size_t float_text_max = 5 * 1024 - 1;
constexpr std::int64_t significand_bits = 64;
/// A number is finite below 2 to the first power, and rounds to zero below 2 to the second.
constexpr std::int64_t binary_exponent_max = 16'384;
constexpr std::int64_t binary_exponent_min = -16'446;
constexpr std::int64_t decimal_exponent_max = 5'000;
constexpr std::size_t fraction_digits = 17;

/// A natural number of any size.
class Natural {
 public:
  bool is_zero() const { return limbs_.empty(); }
  std::int64_t bits() const {
    if (is_zero()) return 0;
    return static_cast<std::int64_t>(32 * limbs_.size()) - std::countl_zero(limbs_.back());
  }
  bool is_odd() const { return !is_zero() && (limbs_.front() & 1) != 0; }
  bool is_below(const Natural& other) const {
    if (limbs_.size() != other.limbs_.size()) return limbs_.size() < other.limbs_.size();
    return std::lexicographical_compare(limbs_.rbegin(), limbs_.rend(), other.limbs_.rbegin(),
                                        other.limbs_.rend());
  }

  void multiply_add(std::uint32_t factor, std::uint64_t carry = 0) {
    for (std::uint32_t& limb : limbs_) {
      carry += std::uint64_t{limb} * factor;
      limb = static_cast<std::uint32_t>(carry);
      carry >>= 32;
    }
    if (carry != 0) limbs_.push_back(static_cast<std::uint32_t>(carry));
  }
  /// Returns the remainder.
  std::uint32_t divide(std::uint32_t divisor) {
    std::uint64_t rest = 0;
    for (auto limb = limbs_.rbegin(); limb != limbs_.rend(); ++limb) {
      rest = rest << 32 | *limb;
      *limb = static_cast<std::uint32_t>(rest / divisor);
      rest %= divisor;
    }
    trim();
    return static_cast<std::uint32_t>(rest);
  }
  void shift_left(std::int64_t count) {
    multiply_add(std::uint32_t{1} << (count % 32));
    if (!is_zero()) limbs_.insert(limbs_.begin(), static_cast<std::size_t>(count / 32), 0);
  }
  /// Rounds to the nearest, ties to even. `inexact`: the true number is slightly above this one.
  void shift_right(std::int64_t count, bool inexact) {
    if (count <= 0) return;
    const auto end = limbs_.begin() + std::min((count - 1) / 32, std::ssize(limbs_));
    inexact |= std::any_of(limbs_.begin(), end, [](std::uint32_t limb) { return limb != 0; });
    limbs_.erase(limbs_.begin(), end);
    inexact |= divide(std::uint32_t{1} << ((count - 1) % 32)) != 0;
    if (divide(2) != 0 && (inexact || is_odd())) multiply_add(1, 1);
  }
  /// Precondition: the result is not negative.
  void add(const Natural& other, std::int64_t sign) {
    limbs_.resize(std::max(limbs_.size(), other.limbs_.size()) + 1);
    std::int64_t carry = 0;
    for (std::size_t i = 0; i < limbs_.size(); ++i) {
      carry += limbs_[i] + (i < other.limbs_.size() ? sign * other.limbs_[i] : 0);
      limbs_[i] = static_cast<std::uint32_t>(carry);
      carry >>= 32;
    }
    trim();
  }

 private:
  void trim() {
    while (!limbs_.empty() && limbs_.back() == 0) limbs_.pop_back();
  }

  std::vector<std::uint32_t> limbs_;  ///< The least significant first.
};

/// significand * 2^exponent
struct Extended {
  bool negative = false;
  bool infinite = false;
  Natural significand{};
  std::int64_t exponent = 0;

  void round(bool inexact) {
    const std::int64_t excess = std::max<std::int64_t>(significand.bits() - significand_bits, 0);
    significand.shift_right(excess, inexact);
    exponent += excess;
    infinite = significand.bits() + exponent > binary_exponent_max;
  }

  /// Multiplies by a power of ten.
  void scale(std::int64_t power) {
    bool inexact = false;
    if (power < 0) {
      exponent = 4 * power - significand_bits - 2;
      significand.shift_left(-exponent);
    }
    for (std::int64_t left = std::abs(power); left > 0;) {
      std::uint32_t factor = 1;
      for (; left > 0 && factor < 1'000'000'000; --left) factor *= 10;
      if (power > 0) {
        significand.multiply_add(factor);
      } else {
        inexact |= significand.divide(factor) != 0;
      }
    }
    round(inexact);
  }
};

/// Removes a leading sign. True if it is a minus.
bool take_sign(std::string_view& word) {
  const bool negative = word.starts_with('-');
  if (negative || word.starts_with('+')) word.remove_prefix(1);
  return negative;
}

std::optional<std::int64_t> parse_exponent(std::string_view word) {
  const bool negative = take_sign(word);
  if (word.empty()) return std::nullopt;
  std::int64_t power = 0;
  for (const char c : word) {
    if (c < '0' || c > '9') return std::nullopt;
    power = std::min(power * 10 + (c - '0'), 10 * decimal_exponent_max);
  }
  return negative ? -power : power;
}

std::optional<Extended> parse_extended(std::string_view word) {
  if (word.size() > float_text_max) return std::nullopt;
  Extended number{.negative = take_sign(word)};
  number.infinite = is_word(word, "inf") || is_word(word, "infinity");
  if (number.infinite) return number;
  const std::size_t mark = word.find_first_of("eE");
  const std::optional<std::int64_t> given =
      mark == std::string_view::npos ? 0 : parse_exponent(word.substr(mark + 1));
  word = word.substr(0, mark);
  if (!given || word.empty() || word == ".") return std::nullopt;
  std::int64_t power = *given;
  bool in_fraction = false;
  for (const char c : word) {
    if (c == '.' && !std::exchange(in_fraction, true)) continue;
    if (c < '0' || c > '9') return std::nullopt;
    number.significand.multiply_add(10, static_cast<std::uint64_t>(c - '0'));
    power -= in_fraction ? 1 : 0;
  }
  if (number.significand.is_zero()) return number;
  if (power > decimal_exponent_max || power < -decimal_exponent_max - std::ssize(word)) return {};
  number.scale(power);
  const bool underflows = number.significand.bits() + number.exponent <= binary_exponent_min;
  if (number.infinite || underflows) return std::nullopt;
  return number;
}

Extended sum_of(Extended left, Extended right) {
  const std::int64_t exponent = std::min(left.exponent, right.exponent);
  left.significand.shift_left(left.exponent - exponent);
  right.significand.shift_left(right.exponent - exponent);
  if (left.significand.is_below(right.significand)) std::swap(left, right);
  left.significand.add(right.significand, left.negative == right.negative ? 1 : -1);
  left.exponent = exponent;
  left.round(false);
  return left;
}

std::string format_extended(Extended number) {
  Natural& scaled = number.significand;
  for (std::size_t i = 0; i < fraction_digits; ++i) scaled.multiply_add(10);
  number.exponent >= 0 ? scaled.shift_left(number.exponent)
                       : scaled.shift_right(-number.exponent, false);
  if (scaled.is_zero()) return "0";
  std::string text;
  while (!scaled.is_zero() || text.size() <= fraction_digits) {
    std::uint32_t group = scaled.divide(1'000'000'000);
    for (int i = 0; i < 9; ++i, group /= 10) text += static_cast<char>('0' + group % 10);
  }
  while (text.size() > fraction_digits + 1 && text.back() == '0') text.pop_back();
  text.insert(fraction_digits, 1, '.');
  if (number.negative) text += '-';
  std::ranges::reverse(text);
  text.resize(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text;
}

}  // namespace

std::optional<double> parse_double(std::string_view word) {
  const bool negative = take_sign(word);
  const bool hexadecimal = word.starts_with("0x") || word.starts_with("0X");
  if (hexadecimal) word.remove_prefix(2);
  if (word.starts_with('-')) return std::nullopt;
  double number = 0;
  const auto [end, failure] =
      std::from_chars(word.begin(), word.end(), number,
                      hexadecimal ? std::chars_format::hex : std::chars_format::general);
  if (failure != std::errc{} || end != word.end() || std::isnan(number)) return std::nullopt;
  return negative ? -number : number;
}

std::string format_double(double number) {
  std::array<char, 32> digits{};
  const auto printed = std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                     std::chars_format::general, 17);
  return {digits.data(), printed.ptr};
}

std::size_t float_steps(std::string_view word) {
  if (word.size() > float_text_max) return 0;
  const std::size_t mark = word.find_first_of("eE");
  const std::int64_t power =
      mark == std::string_view::npos ? 0 : parse_exponent(word.substr(mark + 1)).value_or(0);
  const std::size_t digits =
      word.size() + static_cast<std::size_t>(std::min(std::abs(power), 2 * decimal_exponent_max));
  return digits * digits / 256;
}

FloatSum add_floats(std::string_view value, std::string_view increment) {
  std::optional<Extended> left = parse_extended(value);
  std::optional<Extended> right = parse_extended(increment);
  if (!right) return {FloatSum::Status::BadIncrement};
  if (!left) return {FloatSum::Status::BadValue};
  if (left->infinite || right->infinite) return {FloatSum::Status::NotFinite};
  Extended sum = sum_of(*std::move(left), *std::move(right));
  if (sum.infinite) return {FloatSum::Status::NotFinite};
  return {FloatSum::Status::Ok, format_extended(std::move(sum))};
}

}  // namespace parley::kv
