// SPDX-License-Identifier: Apache-2.0
//
// LCS, the longest common subsequence of two strings, by dynamic programming.
#include <algorithm>
#include <string>
#include <vector>

#include "plugins/object/kv/commands.h"

namespace parley::kv {
namespace {

/// The shorter string then has fewer than 65,536 bytes, so a length fits in a cell.
constexpr std::size_t lcs_cells_max = std::size_t{32} << 20;
constexpr std::size_t lcs_cells_per_look = 64;

/// Consecutive bytes of the subsequence, by their first position in each string.
struct CommonRun {
  std::size_t left;
  std::size_t right;
  std::size_t length;
};

/// The last run first.
std::vector<CommonRun> common_runs(std::string_view left, std::string_view right) {
  const std::size_t columns = right.size() + 1;
  std::vector<std::uint16_t> cells((left.size() + 1) * columns);
  const auto cell = [&](std::size_t i, std::size_t j) -> auto& {
    return cells[i * columns + j];
  };
  for (std::size_t i = 1; i <= left.size(); ++i) {
    for (std::size_t j = 1; j <= right.size(); ++j) {
      cell(i, j) = left[i - 1] == right[j - 1] ? static_cast<std::uint16_t>(cell(i - 1, j - 1) + 1)
                                               : std::max(cell(i - 1, j), cell(i, j - 1));
    }
  }
  std::vector<CommonRun> runs;
  for (std::size_t i = left.size(), j = right.size(); i > 0 && j > 0;) {
    if (left[i - 1] != right[j - 1]) {
      cell(i - 1, j) > cell(i, j - 1) ? --i : --j;
      continue;
    }
    if (runs.empty() || runs.back().left != i || runs.back().right != j) runs.push_back({i, j, 0});
    runs.back() = {--i, --j, runs.back().length + 1};
  }
  return runs;
}

CommandReply run_positions(const CommonRun& run, bool with_length) {
  CommandReply::Array match;
  for (const std::size_t first : {run.left, run.right}) {
    match.push_back(
        {CommandReply::Array{number_reply(first), number_reply(first + run.length - 1)}});
  }
  if (with_length) match.push_back(number_reply(run.length));
  return {std::move(match)};
}

}  // namespace

CommandReply run_lcs(Call& call) {
  const Entry* const first = call.keys.find(call.words[1]);
  const Entry* const second = call.keys.find(call.words[2]);
  if (holds_collection(first) || holds_collection(second)) {
    return error("The specified keys must contain string values");
  }
  bool wants_length = false;
  bool wants_positions = false;
  bool with_lengths = false;
  std::int64_t length_min = 0;
  for (std::size_t i = 3; i < call.words.size(); ++i) {
    if (is_word(call.words[i], "minmatchlen") && i + 1 < call.words.size()) {
      const std::optional<std::int64_t> length = parse_integer(call.words[++i]);
      if (!length) return not_an_integer();
      length_min = *length;
      continue;
    }
    bool* const option = is_word(call.words[i], "len")            ? &wants_length
                         : is_word(call.words[i], "idx")          ? &wants_positions
                         : is_word(call.words[i], "withmatchlen") ? &with_lengths
                                                                  : nullptr;
    if (option == nullptr) return syntax_error();
    *option = true;
  }
  if (wants_length && wants_positions) {
    return error("If you want both the length and indexes, please just use IDX.");
  }
  const std::size_t cells = (string_of(first).size() + 1) * (string_of(second).size() + 1);
  if (cells > lcs_cells_max) return error("the strings are too long for LCS");
  if (!call.keys.may_search()) return search_too_long();
  call.moment.looked_at += cells / lcs_cells_per_look;
  // A match has up to eight items, and the reply copies them.
  const std::size_t matches_max = std::min(string_of(first).size(), string_of(second).size());
  if (!call.meter.hold(2 * cells + string_of(first).size() + string_of(second).size() +
                       cost::growing(8 * cost::reply_item) * matches_max) ||
      !call.meter.spend(cost::of_parsing(cells)))
    return {};
  const std::string left = string_of(first).copy();
  std::string common;
  CommandReply::Array matches;
  for (const CommonRun& run : common_runs(left, string_of(second).copy())) {
    common.insert(0, left.substr(run.left, run.length));
    if (static_cast<std::int64_t>(run.length) < length_min) continue;
    matches.push_back(run_positions(run, with_lengths));
  }
  if (wants_length) return number_reply(common.size());
  if (!call.take_room(common.size() + 64 * matches.size())) return call.no_room();
  if (!wants_positions) return text_reply(common);
  return {CommandReply::Map{{text_reply("matches"), {std::move(matches)}},
                            {text_reply("len"), number_reply(common.size())}}};
}

}  // namespace parley::kv
