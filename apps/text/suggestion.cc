// SPDX-License-Identifier: Apache-2.0
#include "apps/text/suggestion.h"

#include <algorithm>
#include <vector>

namespace parley {
namespace {

constexpr std::size_t word_size_max = 64;      ///< Longer words are no typing errors.
constexpr std::size_t candidates_max = 4'096;  ///< Among more, nobody means one.
constexpr std::size_t listed_max = 16;
constexpr std::size_t abbreviation_min = 3;

/// CONST for CONSTANT, or Natural for Nat.
bool is_abbreviation(std::string_view left, std::string_view right) {
  return std::min(left.size(), right.size()) >= abbreviation_min &&
         (left.starts_with(right) || right.starts_with(left));
}

}  // namespace

std::size_t edit_distance(std::string_view left, std::string_view right) {
  // Three rows of the usual matrix: an exchange looks two rows back.
  std::vector<std::size_t> before(right.size() + 1);
  std::vector<std::size_t> above(right.size() + 1);
  std::vector<std::size_t> row(right.size() + 1);
  for (std::size_t j = 0; j <= right.size(); ++j) above[j] = j;
  for (std::size_t i = 1; i <= left.size(); ++i) {
    row[0] = i;
    for (std::size_t j = 1; j <= right.size(); ++j) {
      const std::size_t replaced = above[j - 1] + (left[i - 1] == right[j - 1] ? 0 : 1);
      row[j] = std::min({above[j] + 1, row[j - 1] + 1, replaced});
      if (i > 1 && j > 1 && left[i - 1] == right[j - 2] && left[i - 2] == right[j - 1]) {
        row[j] = std::min(row[j], before[j - 2] + 1);
      }
    }
    before.swap(above);
    above.swap(row);
  }
  return above[right.size()];
}

std::string did_you_mean(std::string_view word, std::span<const std::string> candidates) {
  if (word.empty() || word.size() > word_size_max || candidates.size() > candidates_max) return {};
  const std::string* nearest = nullptr;
  std::size_t least = std::max<std::size_t>(1, word.size() / 3) + 1;
  for (const std::string& candidate : candidates) {
    // No fewer edits than letters that one has more than the other.
    const std::size_t longer = std::max(word.size(), candidate.size());
    if (longer - std::min(word.size(), candidate.size()) >= least) continue;
    const std::size_t distance = edit_distance(word, candidate);
    // A short word must keep something of itself.
    if (distance < least && distance < candidate.size()) {
      least = distance;
      nearest = &candidate;
    }
  }
  if (nearest == nullptr) {
    const auto same =
        std::find_if(candidates.begin(), candidates.end(),
                     [&](const auto& candidate) { return is_abbreviation(word, candidate); });
    if (same == candidates.end()) return {};
    nearest = &*same;
  }
  return "did you mean '" + *nearest + "'?";
}

std::string listed(std::span<const std::string> names, std::string_view last) {
  std::string list;
  const std::size_t shown = std::min(names.size(), listed_max);
  for (std::size_t i = 0; i < shown; ++i) {
    if (i > 0) list += i + 1 == names.size() ? ' ' + std::string{last} + ' ' : ", ";
    list += '\'' + names[i] + '\'';
  }
  if (names.size() > shown) list += " and " + std::to_string(names.size() - shown) + " more";
  return list;
}

}  // namespace parley
