// SPDX-License-Identifier: Apache-2.0
#include "apps/text/text_table.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// A narrower column would break figures from their units.
constexpr std::size_t wrapped_column_width_min = 20;
constexpr std::size_t remark_indent = 4;

struct PlacedColumn {
  std::size_t index = 0;
  std::size_t content_width = 0;
  std::size_t width_min = 0;  ///< To which its cells may be wrapped.
  std::size_t width = 0;
};

std::size_t widest_word(std::string_view text) {
  std::size_t widest = 0;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    widest = std::max(widest, display_width(text.substr(0, end)));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return widest;
}

class TableLayout {
 public:
  TableLayout(const TextTable& table, const Screen& screen) : table_(table), screen_(screen) {
    for (const TableColumn& column : table.columns) {
      headings_.cells.push_back(column.heading);
      headings_.tones.push_back(TextTone::Strong);
      shown_.push_back(measured(shown_.size()));
    }
    if (screen.is_terminal()) fit();
  }

  std::string text() const {
    const bool has_headings = !std::ranges::all_of(headings_.cells, &std::string::empty);
    std::string text = has_headings ? columns_text(headings_) : "";
    for (const TableRow& row : table_.rows) {
      PARLEY_ASSERT(row.cells.size() <= table_.columns.size());
      text += columns_text(row) + remark_text(moved_cells(row));
      for (const std::string& remark : row.remarks) text += remark_text(printable(remark));
    }
    return text;
  }

 private:
  static std::string cell_of(const TableRow& row, std::size_t index) {
    return index < row.cells.size() ? printable(row.cells[index]) : "";
  }

  PlacedColumn measured(std::size_t index) const {
    PlacedColumn placed{.index = index};
    const auto measure = [&](const std::string& cell) {
      placed.content_width = std::max(placed.content_width, display_width(cell));
      placed.width_min = std::max(placed.width_min, widest_word(cell));
    };
    measure(cell_of(headings_, index));
    for (const TableRow& row : table_.rows) measure(cell_of(row, index));
    placed.width_min =
        std::min(placed.content_width, std::max(placed.width_min, wrapped_column_width_min));
    const std::size_t stated = table_.columns[index].width;
    placed.width =
        stated > 0 && !screen_.is_terminal() ? stated : std::max(stated, placed.content_width);
    return placed;
  }

  bool fits(std::size_t PlacedColumn::*width) const {
    std::size_t total = indent_ + table_.gap * (shown_.size() - 1);
    for (const PlacedColumn& column : shown_) total += column.*width;
    return total <= screen_.columns;
  }

  void fit() {
    if (fits(&PlacedColumn::width)) return;
    indent_ = indent_within(table_.indent);
    for (PlacedColumn& column : shown_) column.width = column.content_width;
    while (!fits(&PlacedColumn::width) && leave_out_one()) {
    }
    while (!fits(&PlacedColumn::width_min) && shown_.size() > 1) {
      // The first column names the row, so it stays.
      const auto widest = std::ranges::max_element(shown_.begin() + 1, shown_.end(), {},
                                                   &PlacedColumn::content_width);
      moved_.push_back(widest->index);
      shown_.erase(widest);
    }
    std::ranges::sort(moved_);
    if (!fits(&PlacedColumn::width_min)) shown_.front().width_min = 1;
    const auto slack = [](const PlacedColumn& column) { return column.width - column.width_min; };
    while (!fits(&PlacedColumn::width)) --std::ranges::max_element(shown_, {}, slack)->width;
  }

  bool leave_out_one() {
    const auto dispensability = [&](const PlacedColumn& column) {
      return table_.columns[column.index].dispensability;
    };
    const auto first = std::ranges::max_element(shown_, {}, dispensability);
    if (dispensability(*first) == 0 || shown_.size() == 1) return false;
    shown_.erase(first);
    return true;
  }

  std::size_t indent_within(std::size_t indent) const {
    return screen_.is_terminal() ? std::min(indent, screen_.columns / 4) : indent;
  }

  std::vector<std::string> lines_of(const std::string& text, std::size_t width) const {
    return screen_.is_terminal() ? wrapped_lines(text, width) : std::vector{text};
  }

  std::string columns_text(const TableRow& row) const {
    std::vector<std::vector<std::string>> cells;
    std::size_t height = 0;
    for (const PlacedColumn& column : shown_) {
      cells.push_back(lines_of(cell_of(row, column.index), column.width));
      height = std::max(height, cells.back().size());
    }
    std::string text;
    for (std::size_t line = 0; line < height; ++line) {
      std::string shown(indent_, ' ');
      for (std::size_t i = 0; i < shown_.size(); ++i)
        shown += padded(line < cells[i].size() ? cells[i][line] : "", row, shown_[i]);
      text += shown.erase(shown.find_last_not_of(' ') + 1) + '\n';
    }
    return text;
  }

  /// With the gap to the next column.
  std::string padded(const std::string& part, const TableRow& row,
                     const PlacedColumn& column) const {
    const TextTone tone =
        column.index < row.tones.size() ? row.tones[column.index] : TextTone::Plain;
    std::string text = painted(part, tone, screen_);
    const std::size_t padding = column.width - std::min(column.width, display_width(part));
    text.insert(table_.columns[column.index].is_right_aligned ? 0 : text.size(), padding, ' ');
    return text.append(table_.gap, ' ');
  }

  std::string moved_cells(const TableRow& row) const {
    std::string text;
    for (const std::size_t index : moved_) {
      const std::string cell = cell_of(row, index);
      if (cell.empty() || cell == "-") continue;
      const std::string heading = cell_of(headings_, index);
      text.append(text.empty() ? "" : "; ").append(heading).append(heading.empty() ? "" : ": ");
      text += cell;
    }
    return text;
  }

  std::string remark_text(const std::string& remark) const {
    if (remark.empty()) return {};
    const std::size_t indent = indent_within(table_.indent + remark_indent);
    std::string text;
    for (const std::string& line : lines_of(remark, std::max(screen_.columns, indent) - indent))
      text.append(indent, ' ').append(line) += '\n';
    return text;
  }

  const TextTable& table_;
  Screen screen_;
  std::size_t indent_ = table_.indent;
  TableRow headings_{};
  std::vector<PlacedColumn> shown_;
  std::vector<std::size_t> moved_;  ///< The columns whose cells stand below their row.
};

}  // namespace

std::vector<TableColumn> headed_columns(const std::vector<std::string>& headings) {
  std::vector<TableColumn> columns;
  columns.reserve(headings.size());
  for (const std::string& heading : headings) columns.push_back({heading});
  return columns;
}

std::string table_text(const TextTable& table, const Screen& screen) {
  PARLEY_ASSERT(!table.columns.empty());
  return TableLayout{table, screen}.text();
}

}  // namespace parley
