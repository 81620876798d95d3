// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/layout.h"

#include <algorithm>
#include <span>

namespace parley {
namespace {

/// Calls `visit` for each run of neighbours for which `belongs` holds.
template <class Belongs, class Visit>
void for_each_run(std::vector<FormattedLine>& lines, Belongs&& belongs, Visit&& visit) {
  for (std::size_t begin = 0; begin < lines.size();) {
    std::size_t end = begin;
    while (end < lines.size() && belongs(lines[end]) && (end == begin || !lines[end].gap)) ++end;
    if (end > begin) visit(std::span{lines}.subspan(begin, end - begin));
    begin = std::max(end, begin + 1);
  }
}

std::size_t width(const FormattedLine& line) {
  return line.indent + columns(line.text);
}

void align_cells(std::span<FormattedLine> run, std::size_t cell) {
  std::size_t place = 0;
  for (const FormattedLine& line : run) {
    if (cell < line.cells.size()) place = std::max(place, line.cells[cell]);
  }
  const auto missing = [&](const FormattedLine& line) {
    return cell < line.cells.size() ? place - line.cells[cell] : 0;
  };
  const bool fits = std::all_of(run.begin(), run.end(), [&](const FormattedLine& line) {
    return width(line) + missing(line) <= format_columns_max;
  });
  if (!fits) return;
  for (FormattedLine& line : run) {
    const std::size_t spaces = missing(line);
    if (spaces == 0) continue;
    line.text.insert(line.cells[cell], spaces, ' ');
    for (std::size_t i = cell; i < line.cells.size(); ++i) line.cells[i] += spaces;
  }
}

void align_comments(std::span<FormattedLine> run) {
  std::size_t place = 0;
  std::size_t longest = 0;
  for (const FormattedLine& line : run) {
    place = std::max(place, width(line));
    longest = std::max(longest, columns(line.comment));
  }
  if (place + 2 + longest > format_columns_max) return;
  for (FormattedLine& line : run) line.text.append(place - width(line), ' ');
}

}  // namespace

std::size_t columns(std::string_view text) {
  return static_cast<std::size_t>(
      std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xC0) != 0x80; }));
}

std::string text_of(std::vector<FormattedLine> lines) {
  for_each_run(
      lines, [](const FormattedLine& line) { return !line.cells.empty(); },
      [](std::span<FormattedLine> run) {
        align_cells(run, 0);
        align_cells(run, 1);
      });
  for_each_run(
      lines, [](const FormattedLine& line) { return !line.comment.empty(); }, align_comments);
  std::string text;
  for (const FormattedLine& line : lines) {
    if (line.gap) text += '\n';
    text += std::string(line.indent, ' ') + line.text;
    if (!line.comment.empty()) text += "  " + line.comment;
    text += '\n';
  }
  return text;
}

}  // namespace parley
