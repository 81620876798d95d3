// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check_tally.h"

#include <algorithm>
#include <array>
#include <utility>

#include "apps/text/quantity.h"

namespace parley {

void add_tally(std::vector<CheckTally>& tallies, CheckTally tally) {
  const auto sum = std::find_if(tallies.begin(), tallies.end(), [&](const CheckTally& other) {
    return other.instance == tally.instance && other.name == tally.name;
  });
  if (sum == tallies.end()) return tallies.push_back(std::move(tally));
  sum->evaluations += tally.evaluations;
  sum->runs_reached += tally.runs_reached;
  sum->excused += tally.excused;
  sum->runs_undecided += tally.runs_undecided;
  for (const auto& [remark, runs] : tally.remarks) sum->remarks[remark] += runs;
}

const char* name_of(CheckKind kind) {
  constexpr std::array names = {"built_in", "invariant", "audit", "sometimes", "leadsto"};
  return names[static_cast<std::size_t>(kind)];
}

std::string title_of(const CheckTally& tally) {
  if (tally.instance.empty()) return tally.name;
  if (tally.name.empty()) return tally.instance;
  constexpr std::array keywords = {"", "INVARIANT ", "AUDIT ", "PROPERTY ", "PROPERTY "};
  return tally.instance + ": " + keywords[static_cast<std::size_t>(tally.kind)] + tally.name;
}

std::string count_text(std::uint64_t count, const std::string& singular) {
  if (singular.ends_with("ry"))
    return quantity(count, singular, singular.substr(0, singular.size() - 1) + "ies");
  const bool takes_es = singular.ends_with('s') || singular.ends_with("sh");
  return quantity(count, singular, takes_es ? singular + "es" : "");
}

}  // namespace parley
