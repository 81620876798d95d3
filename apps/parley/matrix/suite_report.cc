// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/suite_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "core/text/text.h"

namespace parley::matrix {
namespace {

std::string_view verdict_of(const Cell& cell) {
  return verdict_names.at(static_cast<std::size_t>(cell.verdict));
}

}  // namespace

bool all_pass(const Cells& cells) {
  return std::ranges::none_of(cells, &Cell::is_fault);
}

void print_cells(const Cells& cells, std::size_t& number) {
  if (cells.empty()) return;
  const std::vector<Scenario> all = scenarios();
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const Cell& cell = cells[i];
    fmt::print("{} {} - scenario {}: {}", cell.is_fault() ? "not ok" : "ok", ++number, all[i].name,
               verdict_of(cell));
    const char* const separator = cell.verdict == Verdict::NotRun ? " # SKIP " : "\n#   ";
    std::istringstream lines{cell.detail};
    for (std::string line; std::getline(lines, line);)
      fmt::print("{}{}", separator, printable(line));
    fmt::print("\n");
  }
  fmt::print("# {} scenarios", cells.size());
  for (const std::string_view name : verdict_names)
    fmt::print(", {}: {}", name, std::ranges::count(cells, name, verdict_of));
  fmt::print("\n");
  static_cast<void>(std::fflush(stdout));
}

void write_cells(JsonWriter& json, const Cells& cells) {
  if (cells.empty()) return;
  const std::vector<Scenario> all = scenarios();
  json.key("scenarios").begin_array();
  for (std::size_t i = 0; i < cells.size(); ++i) {
    json.begin_object().key("name").text(all[i].name).key("verdict").text(verdict_of(cells[i]));
    json.key("detail").text(cells[i].detail).end_object();
  }
  json.end_array();
}

}  // namespace parley::matrix
