// SPDX-License-Identifier: Apache-2.0
//
// Positions on the Earth, their distances, and the scores under which a sorted set holds them.
// Replicas must agree to the last bit, and the C library's trigonometry differs between systems. So
// this code uses only operations that IEEE 754 rounds exactly, and is built without fused
// multiply-add. Changing the order of its operations needs a new cluster version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace parley::kv::geo {

inline constexpr double longitude_max = 180;
inline constexpr double latitude_max = 85.05112878;  ///< The edge of the Web Mercator map.

/// In degrees, within these limits.
struct Position {
  double longitude = 0;
  double latitude = 0;

  /// The centre of the score's cell. Every score gives a valid position.
  static Position of_score(double score);
  /// Interleaves 26 bits of each coordinate, as Redis does.
  double score() const;
  /// The standard geohash, with 11 characters.
  std::string geohash() const;
};

/// In metres, along a great circle.
double distance_between(Position from, Position to);

/// The scores from `first` up to, but not including, `end`.
struct ScoreRange {
  double first;
  double end;
};

/// A circle, or a box whose width is measured at the latitude of each position.
struct Area {
  Position centre{};
  bool is_box = false;
  double half_width_m = 0;  ///< For a circle, both are the radius.
  double half_height_m = 0;

  /// The distance from the centre, or nullopt if the position is outside.
  std::optional<double> distance_within(Position position) const;
  /// A few disjoint ranges, in ascending order, that include every position of the area.
  std::vector<ScoreRange> cover() const;
};

}  // namespace parley::kv::geo
