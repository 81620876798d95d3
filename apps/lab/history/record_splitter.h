// SPDX-License-Identifier: Apache-2.0
//
// Splits the text of a history into records, one for each event, as the text arrives in pieces.
// A record is a JSON object or an EDN map, which may span lines, or else one line. The records
// may be enclosed in one array or list. Only brackets, strings and comments are recognized here;
// record_parser.h checks the syntax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "apps/text/diagnostics.h"

namespace parley::history {

/// The limit for one record, and for the blanks and comments between two records.
inline constexpr std::size_t line_size_max = std::size_t{1} << 20;

enum class Syntax : std::uint8_t {
  Json,
  Edn,
  Columns,  ///< A line of Jepsen's history.txt: process, type, f and value, each in EDN.
};

struct RecordText {
  std::string_view text;
  SourcePlace begin;
  Syntax syntax;
};

class RecordSplitter {
 public:
  /// The text of a record is valid only during the call.
  using Consumer = std::function<void(const RecordText&)>;

  RecordSplitter(Diagnostics& faults, Consumer consumer)
      : faults_(faults), consumer_(std::move(consumer)) {}

  void feed(std::string_view text);
  void finish();

  /// Ignores the rest of the text.
  void stop() { stopped_ = true; }
  bool stopped() const { return stopped_; }

 private:
  enum class State : std::uint8_t { Between, Line, Map };

  bool skips_byte_order_mark(char byte);
  void take_between(char byte);
  void take_in_map(char byte);
  void begin_record(char byte);
  void end_record();
  void refuse(std::string_view code, SourcePlace at, std::string message);

  Diagnostics& faults_;
  Consumer consumer_;
  bool stopped_ = false;
  std::size_t offset_ = 0;
  std::size_t mark_bytes_ = 0;  ///< Bytes of a byte order mark that were skipped.
  SourcePlace place_{1, 1};
  bool may_open_list_ = true;
  char list_end_ = 0;  ///< The bracket that closes the enclosing list, or 0 outside of one.

  // The current record, or the gap before the next one.
  State state_ = State::Between;
  SourcePlace begin_{1, 1};
  std::size_t size_ = 0;
  std::string record_;
  Syntax syntax_ = Syntax::Json;
  bool syntax_known_ = false;
  std::size_t depth_ = 0;
  bool in_string_ = false;
  bool in_comment_ = false;
  bool escaped_ = false;
};

}  // namespace parley::history
