// SPDX-License-Identifier: Apache-2.0
//
// The tables that commands print. In a pipe, each row is one line. On a terminal no line is wider
// than the screen: the table leaves out the columns that it may, then wraps long cells, and at last
// moves its widest columns to a line below each row. Control characters in a cell are replaced.
#pragma once

#include <string>
#include <vector>

#include "apps/text/screen.h"

namespace parley {

struct TableColumn {
  std::string heading{};  ///< A table without any has no line of headings.
  /// What the column is padded to, in a pipe even if a cell is wider. 0: its widest cell.
  std::size_t width = 0;
  bool is_right_aligned = false;
  /// A narrow terminal leaves out the column with the highest figure first. 0: never.
  unsigned dispensability = 0;
};

struct TableRow {
  std::vector<std::string> cells;      ///< The last ones may be missing.
  std::vector<TextTone> tones{};       ///< Of the first cells.
  std::vector<std::string> remarks{};  ///< Indented lines below the row.
};

struct TextTable {
  std::vector<TableColumn> columns;
  std::vector<TableRow> rows{};
  std::size_t indent = 0;
  std::size_t gap = 2;
};

/// Columns that have only a heading.
std::vector<TableColumn> headed_columns(const std::vector<std::string>& headings);

/// Precondition: the table has a column, and no row has more cells than the table has columns.
std::string table_text(const TextTable& table, const Screen& screen);

}  // namespace parley
