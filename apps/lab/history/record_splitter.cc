// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/history/record_splitter.h"

#include <utility>

#include "apps/lab/history/history.h"

namespace parley::history {
namespace {

constexpr std::string_view blank_bytes = " \t\r\n";

bool is_blank(char byte) {
  return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

}  // namespace

void RecordSplitter::feed(std::string_view text) {
  for (const char byte : text) {
    if (stopped_) return;
    if (skips_byte_order_mark(byte)) continue;
    if (++size_ > line_size_max && (state_ != State::Line || byte != '\n')) {
      return refuse(code::limit, begin_,
                    std::string{state_ == State::Map ? "expected an event" : "expected a line"} +
                        " of at most " + std::to_string(line_size_max) +
                        " bytes, found a longer one");
    }
    if (state_ == State::Between) {
      take_between(byte);
    } else if (state_ == State::Map) {
      take_in_map(byte);
    } else if (byte == '\n') {
      end_record();
    } else {
      record_ += byte;
    }
    if (byte == '\n') {
      place_ = {place_.line + 1, 1};
    } else if ((static_cast<unsigned char>(byte) & 0xC0) != 0x80) {
      ++place_.column;
    }
  }
}

void RecordSplitter::finish() {
  if (!stopped_ && state_ != State::Between) end_record();
  if (stopped_ || list_end_ == 0) return;
  refuse(
      code::syntax, place_,
      std::string{"expected '"} + list_end_ + "' after the last event, found the end of the file");
}

bool RecordSplitter::skips_byte_order_mark(char byte) {
  constexpr std::string_view mark = "\xEF\xBB\xBF";
  const std::size_t offset = offset_++;
  if (offset == 0 && (byte == '\xFF' || byte == '\xFE')) {
    refuse(code::syntax, place_, "expected UTF-8, found UTF-16; save the file as UTF-8");
    return true;
  }
  if (offset != mark_bytes_ || offset >= mark.size() || byte != mark[offset]) return false;
  ++mark_bytes_;
  return true;
}

void RecordSplitter::take_between(char byte) {
  if (in_comment_ || byte == ';') {
    in_comment_ = byte != '\n';
    return;
  }
  if (is_blank(byte) || byte == ',') return;
  if (std::exchange(may_open_list_, false) && (byte == '[' || byte == '(')) {
    list_end_ = byte == '[' ? ']' : ')';
  } else if (list_end_ != 0 && byte == list_end_) {
    list_end_ = 0;
  } else {
    begin_record(byte);
  }
}

void RecordSplitter::begin_record(char byte) {
  // Newer versions of Jepsen tag each map: #jepsen.history.Op{...}.
  state_ = byte == '{' || byte == '#' ? State::Map : State::Line;
  syntax_ = byte == '{' ? Syntax::Json : byte == '#' ? Syntax::Edn : Syntax::Columns;
  syntax_known_ = byte != '{';
  depth_ = byte == '{' ? 1 : 0;
  begin_ = place_;
  size_ = 1;
  record_.assign(1, byte);
}

void RecordSplitter::take_in_map(char byte) {
  if (!syntax_known_ && !is_blank(byte)) {
    syntax_known_ = true;
    if (byte == ':' || byte == ';') syntax_ = Syntax::Edn;
  }
  const bool is_json = syntax_ == Syntax::Json;
  // A damaged line of JSON must not swallow the lines after it.
  if (is_json && byte == '{' && place_.column == 1 && list_end_ == 0 && depth_ == 1) {
    end_record();
    return begin_record(byte);
  }
  if (byte == '\n' && (depth_ == 0 || (is_json && in_string_))) return end_record();
  record_ += byte;
  if (std::exchange(escaped_, false)) return;
  if (in_comment_ || (byte == ';' && !is_json && !in_string_)) {
    in_comment_ = byte != '\n';
  } else if (byte == '\\') {
    escaped_ = true;
  } else if (byte == '"') {
    in_string_ = !in_string_;
  } else if (!in_string_ && byte == '{') {
    ++depth_;
  } else if (!in_string_ && byte == '}' && depth_ > 0) {
    --depth_;
    if (depth_ == 0) end_record();
  }
}

void RecordSplitter::end_record() {
  const std::string_view text{record_.data(), record_.find_last_not_of(blank_bytes) + 1};
  consumer_({text, begin_, syntax_});
  state_ = State::Between;
  begin_ = place_;
  size_ = 0;
  in_string_ = in_comment_ = escaped_ = false;
}

void RecordSplitter::refuse(std::string_view code, SourcePlace at, std::string message) {
  faults_.error(code, {0, at, {at.line, at.column + 1}}, std::move(message));
  stopped_ = true;
}

}  // namespace parley::history
