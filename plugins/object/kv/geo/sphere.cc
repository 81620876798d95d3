// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/geo/sphere.h"

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <numbers>
#include <set>

namespace parley::kv::geo {
namespace {

static_assert(FLT_EVAL_METHOD == 0, "intermediate results must be rounded to double");

using std::numbers::pi;
constexpr double pi_rounding_error = 1.2246467991473532e-16;
constexpr double radians_per_degree = pi / 180;
constexpr double earth_radius_m = 6'372'797.560856;
constexpr int axis_bits = 26;
constexpr double axis_cells = 1 << axis_bits;

/// The Taylor series. Precondition: the angle is in 0..pi.
double sine(double angle) {
  if (angle > pi / 2) angle = pi - angle + pi_rounding_error;
  const double square = angle * angle;
  double tail = 0;
  for (int n = 22; n > 0; n -= 2) tail = (1 - tail) * (square / (n * (n + 1)));
  return angle - angle * tail;
}

double cosine_of_latitude(double degrees) {
  return sine(pi / 2 - std::abs(degrees) * radians_per_degree + pi_rounding_error / 2);
}

/// The Taylor series, which converges quickly up to 1/2. Precondition: the value is not negative.
double arcsine(double value) {
  if (value > 0.5) return pi / 2 - 2 * arcsine(std::sqrt((1 - std::min(value, 1.0)) / 2));
  const double square = value * value;
  double tail = 0;
  for (int n = value < 0.01 ? 7 : 51; n > 0; n -= 2)
    tail = (1 + tail) * (square * (n * n) / ((n + 1) * (n + 2)));
  return value + value * tail;
}

double radians_between(double from_degrees, double to_degrees) {
  return std::abs(to_degrees * radians_per_degree - from_degrees * radians_per_degree);
}

/// The cell on an axis from -limit to limit. As in Redis, the upper limit has a cell of its own.
std::uint64_t cell_of(double degrees, double limit) {
  return static_cast<std::uint64_t>((std::clamp(degrees, -limit, limit) + limit) / (2 * limit) *
                                    axis_cells);
}

double centre_of(std::uint64_t cell, double limit) {
  const auto edge = [&](std::uint64_t number) {
    return static_cast<double>(number) / axis_cells * (2 * limit) - limit;
  };
  return std::min((edge(cell) + edge(cell + 1)) / 2, limit);
}

std::uint64_t interleave(std::uint64_t column, std::uint64_t row) {
  std::uint64_t bits = 0;
  for (int i = axis_bits; i >= 0; --i) bits = bits << 2 | (column >> i & 1) << 1 | (row >> i & 1);
  return bits;
}

std::uint64_t even_bits(std::uint64_t bits) {
  std::uint64_t packed = 0;
  for (int i = 31; i >= 0; --i) packed = packed << 1 | (bits >> 2 * i & 1);
  return packed;
}

/// How many degrees of longitude a distance can span between positions up to this latitude.
double longitude_reach(double distance_m, double latitude) {
  const double half_angle = std::min(distance_m / earth_radius_m, pi) / 2;
  return 2 * arcsine(sine(half_angle) / cosine_of_latitude(std::min(latitude, latitude_max))) /
         radians_per_degree;
}

}  // namespace

Position Position::of_score(double score) {
  const auto bits = static_cast<std::uint64_t>(std::clamp(score, 0.0, 0x1p63));
  return {centre_of(even_bits(bits >> 1), longitude_max), centre_of(even_bits(bits), latitude_max)};
}

double Position::score() const {
  return static_cast<double>(
      interleave(cell_of(longitude, longitude_max), cell_of(latitude, latitude_max)));
}

std::string Position::geohash() const {
  constexpr std::string_view digits = "0123456789bcdefghjkmnpqrstuvwxyz";
  const std::uint64_t bits = interleave(cell_of(longitude, longitude_max), cell_of(latitude, 90));
  std::string text;
  for (int shift = 2 * axis_bits - 5; shift >= 0; shift -= 5) text += digits[bits >> shift & 31];
  return text + '0';
}

// The haversine formula.
double distance_between(Position from, Position to) {
  const double northward = radians_between(from.latitude, to.latitude);
  if (from.longitude == to.longitude) return earth_radius_m * northward;
  const double north = sine(northward / 2);
  const double east = sine(radians_between(from.longitude, to.longitude) / 2);
  const double narrowing = cosine_of_latitude(from.latitude) * cosine_of_latitude(to.latitude);
  return 2 * earth_radius_m * arcsine(std::sqrt(north * north + narrowing * east * east));
}

std::optional<double> Area::distance_within(Position position) const {
  if (distance_between(centre, {centre.longitude, position.latitude}) > half_height_m)
    return std::nullopt;
  if (is_box && distance_between({centre.longitude, position.latitude}, position) > half_width_m)
    return std::nullopt;
  const double distance_m = distance_between(centre, position);
  return is_box || distance_m <= half_width_m ? std::optional{distance_m} : std::nullopt;
}

// Covers the bounding box with aligned squares of cells, each of which is one range of scores.
std::vector<ScoreRange> Area::cover() const {
  constexpr double margin = 1e-5;  // In degrees. It exceeds a cell and all rounding errors.
  constexpr double squares_across_max = 4;
  const double north = std::min(half_height_m / earth_radius_m, pi) / radians_per_degree + margin;
  const double east = longitude_reach(half_width_m, std::abs(centre.latitude) + north) + margin;
  const double cells_across = std::max(east / longitude_max, north / latitude_max) * axis_cells;
  int shift = 1;
  while (std::ldexp(squares_across_max, shift) < cells_across) ++shift;

  const std::uint64_t first_row = cell_of(centre.latitude - north, latitude_max) >> shift;
  const std::uint64_t last_row = cell_of(centre.latitude + north, latitude_max) >> shift;
  std::set<std::uint64_t> squares;
  // The box may cross the antimeridian.
  for (const double middle : {centre.longitude - 360, centre.longitude, centre.longitude + 360}) {
    if (std::abs(middle) - east > longitude_max) continue;
    const std::uint64_t last_column = cell_of(middle + east, longitude_max) >> shift;
    for (std::uint64_t column = cell_of(middle - east, longitude_max) >> shift;
         column <= last_column; ++column) {
      for (std::uint64_t row = first_row; row <= last_row; ++row)
        squares.insert(interleave(column, row));
    }
  }
  std::vector<ScoreRange> ranges;
  ranges.reserve(squares.size());
  for (const std::uint64_t square : squares)
    ranges.push_back(
        {static_cast<double>(square << 2 * shift), static_cast<double>((square + 1) << 2 * shift)});
  return ranges;
}

}  // namespace parley::kv::geo
