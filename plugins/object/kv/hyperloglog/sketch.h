// SPDX-License-Identifier: Apache-2.0
//
// A HyperLogLog with Redis's hash function and encodings, so that values move between the two. It
// is a string: `HYLL`, the encoding, three unused bytes, a cached count, and 16,384 registers. The
// dense encoding packs them in six bits each, and the sparse one holds runs of equal registers.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace parley::kv::hyperloglog {

inline constexpr std::size_t registers_count = 16'384;
inline constexpr std::size_t header_size = 16;
inline constexpr std::size_t dense_size = header_size + registers_count * 6 / 8;
inline constexpr std::size_t sparse_size_max =
    3'000;  ///< Redis's default for hll-sparse-max-bytes.

/// What an element contributes: a lower bound for one register.
struct Observation {
  std::size_t index;
  std::uint8_t rank;

  static Observation of(std::string_view element);
};

/// Whether the string has the header of a sketch, and the right size if it is dense.
bool is_sketch(std::string_view text);
/// Precondition: is_sketch.
bool is_dense(std::string_view text);
/// Raises a register of a dense sketch without decoding the others. Returns whether it changed.
bool observe_dense(std::string& text, Observation observation);
/// The same for a sparse sketch. A changed text is what
/// Sketch::encode would return. The result is nullopt, and the text is unchanged, if only a Sketch
/// can tell that: the text is corrupt, has other runs than `encode` writes, or has to become dense.
std::optional<bool> observe_sparse(std::string& text, Observation observation);

/// The decoded registers.
class Sketch {
 public:
  /// Forms the union with an encoded sketch. Returns false if that is corrupt.
  /// Precondition: is_sketch.
  [[nodiscard]] bool merge(std::string_view text);
  /// Returns whether the register changed.
  bool observe(Observation observation);
  std::int64_t estimate() const;
  /// Sparse while that is short and no dense sketch was merged. The cached count is marked stale.
  std::string encode() const;

 private:
  bool append_runs(std::string& text) const;

  std::array<std::uint8_t, registers_count> registers_{};
  bool is_dense_ = false;
};

}  // namespace parley::kv::hyperloglog
