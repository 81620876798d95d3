// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/history/record_parser.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/text/text.h"

namespace parley::history {
namespace {

/// The limit for values that are skipped. It bounds the recursion.
constexpr std::size_t skipped_nesting_max = 100;

constexpr std::string_view expected_event = "an object: {\"process\": ...";
constexpr std::string_view expected_value = "null, true, false, an integer, a string or a list";

/// A recursive descent over the record. After the first fault every function returns at once.
class RecordParser {
 public:
  explicit RecordParser(const RecordText& record)
      : rest_(record.text), place_(record.begin), edn_(record.syntax != Syntax::Json) {}

  ParsedRecord parse_map() {
    std::vector<RecordMember> members;
    if (edn_ && next() == '#' && rest_.contains('{')) take_token();
    skip_blanks();
    if (expect('{', expected_event)) parse_members(0, members);
    if (fault_) return *std::move(fault_);
    return members;
  }

  ParsedRecord parse_columns() {
    refuse(std::string{expected_event});
    RecordFault no_event = *std::exchange(fault_, std::nullopt);
    skip_log_prefix();
    std::vector<RecordMember> members;
    for (const char* name : {"process", "type", "f"}) {
      skip_blanks();
      if (!members.empty() && next() != ':') return no_event;
      members.push_back(parse_member_value(name, here(), 0));
    }
    // The other types are followed by an error message in no particular syntax.
    const Value& type = members[1].value;
    if (type == Value{Scalar{std::string{"invoke"}}} || type == Value{Scalar{std::string{"ok"}}}) {
      skip_blanks();
      members.push_back(parse_member_value("value", here(), 0));
    }
    if (fault_) return *std::move(fault_);
    return members;
  }

 private:
  /// Jepsen logs each event as "INFO  jepsen.util - 3 :ok :read nil".
  void skip_log_prefix() {
    for (const std::string_view logger : {"jepsen.util - ", "jepsen.util: "}) {
      const std::size_t at = rest_.find(logger);
      if (at != std::string_view::npos && at < rest_.find('\t')) return advance(at + logger.size());
    }
  }

  /// Parses the rest of an object after its opening brace.
  void parse_members(std::size_t depth, std::vector<RecordMember>& members) {
    skip_blanks();
    if (take('}')) return;
    while (!fault_) {
      skip_blanks();
      Field name_at = here();
      if (!edn_ && next() != '"') return refuse("a name in quotes");
      const Value name = parse_value(depth);
      close(name_at);
      skip_blanks();
      if (!edn_ && !expect(':', "':' after the name")) return;
      skip_blanks();
      const auto* text =
          name.scalar() == nullptr ? nullptr : std::get_if<std::string>(name.scalar());
      members.push_back(parse_member_value(text == nullptr ? "" : *text, name_at, depth));
      skip_blanks();
      if (fault_ || take('}')) return;
      if (!edn_ && !expect(',', "',' or '}'")) return;
    }
  }

  RecordMember parse_member_value(std::string name, Field name_at, std::size_t depth) {
    RecordMember member{std::move(name), name_at, {}, here(), std::nullopt};
    unsupported_.reset();
    member.value = parse_value(depth);
    close(member.value_at);
    member.unsupported = std::exchange(unsupported_, std::nullopt);
    return member;
  }

  Value parse_value(std::size_t depth) {
    if (depth > skipped_nesting_max) {
      refuse("values nested at most " + std::to_string(skipped_nesting_max) + " deep");
    }
    if (fault_) return {};
    if (next() == '"') return Scalar{parse_text()};
    if (next() == '[') return parse_list(depth, ']');
    if (edn_ && next() == '(') return parse_list(depth, ')');
    if (next() == '{') return skip_map(depth);
    if (edn_ && next() == '#' && !rest_.starts_with("##")) return parse_tagged(depth);
    return parse_token();
  }

  Value parse_list(std::size_t depth, char end) {
    std::vector<Value> list;
    if (depth >= nesting_max) {
      mark_unsupported(fault_here("lists nested at most " + std::to_string(nesting_max) + " deep"));
    }
    advance(1);
    skip_blanks();
    if (take(end)) return list;
    while (!fault_) {
      skip_blanks();
      list.push_back(parse_value(depth + 1));
      skip_blanks();
      if (fault_ || take(end)) break;
      if (!edn_ && !expect(',', "',' or ']'")) break;
    }
    return list;
  }

  Value skip_map(std::size_t depth) {
    mark_unsupported(fault_here(std::string{expected_value}));
    std::optional<RecordFault> first = std::move(unsupported_);
    std::vector<RecordMember> ignored;
    advance(1);
    parse_members(depth + 1, ignored);
    unsupported_ = std::move(first);
    return {};
  }

  /// Parses an EDN set, or a tagged value such as #uuid "...", whose tag is dropped.
  Value parse_tagged(std::size_t depth) {
    if (rest_.starts_with("#_")) refuse(std::string{expected_value});
    if (rest_.starts_with("#{")) {
      mark_unsupported(fault_here(std::string{expected_value}));
      advance(1);
      return parse_list(depth, '}');
    }
    if (rest_.starts_with("#'")) return parse_token();
    take_token();
    skip_blanks();
    return parse_value(depth + 1);
  }

  /// Parses a number, a literal such as null, or an EDN keyword, symbol or character.
  Value parse_token() {
    const std::string_view token = rest_.substr(0, token_size());
    const std::string_view digits = token.substr(token.starts_with('-') ? 1 : 0);
    const bool is_number = !digits.empty() && digits.front() >= '0' && digits.front() <= '9';
    Value value;
    if (is_number) {
      value = Scalar{integer_of(token)};
    } else if (token == "true" || token == "false") {
      value = Scalar{token == "true"};
    } else if (digits == "NaN" || digits == "Infinity" ||
               (edn_ && (token.starts_with('#') || token.starts_with('\\')))) {
      mark_unsupported(fault_here(std::string{expected_value}));
    } else if (token != (edn_ ? "nil" : "null")) {
      if (!edn_ || token.empty() || !is_printable(token)) refuse(std::string{expected_value});
      value = Scalar{std::string{token.substr(token.starts_with(':') ? 1 : 0)}};
    }
    advance(token.size());
    return value;
  }

  std::int64_t integer_of(std::string_view token) {
    if (edn_ && token.ends_with('N')) token.remove_suffix(1);
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(token.data(), token.data() + token.size(), number);
    const auto size = static_cast<std::size_t>(end - token.data());
    if (error != std::errc{}) {
      mark_unsupported(fault_here("a 64-bit integer", size));
    } else if (size < token.size()) {
      mark_unsupported(
          fault_here("an integer (floating-point numbers cannot be compared reliably)"));
    } else if (token[token.front() == '-' ? 1 : 0] == '0' && size > 1) {
      mark_unsupported(fault_here("an integer without a leading zero"));  // Also -0.
    }
    return number;
  }

  std::size_t token_size() const {
    // An EDN character such as \] may consist of a delimiter.
    const std::size_t first = edn_ && next() == '\\' ? 2 : 0;
    return std::min(rest_.find_first_of(" \t\r\n,;\"{}[]()", first), rest_.size());
  }

  void take_token() { advance(token_size()); }

  std::string parse_text() {
    std::string text;
    take('"');
    while (!fault_) {
      if (rest_.empty()) {
        refuse("'\"' at the end of the string");
      } else if (take('"')) {
        break;
      } else if (rest_.front() == '\\') {
        parse_escape(text);
      } else if (!edn_ && static_cast<unsigned char>(rest_.front()) < 0x20) {
        refuse("control characters as \\u00XX");
      } else if (const std::size_t size = utf8_sequence_size(rest_); size == 0) {
        refuse("UTF-8");
      } else {
        text += rest_.substr(0, size);
        advance(size);
      }
    }
    return text;
  }

  void parse_escape(std::string& text) {
    constexpr std::string_view signs = "\"\\/bfnrt";
    constexpr std::string_view meant = "\"\\/\b\f\n\r\t";
    if (rest_.size() > 1 && rest_[1] == 'u') return parse_code_point(text);
    const std::size_t which = rest_.size() > 1 ? signs.find(rest_[1]) : std::string_view::npos;
    if (which != std::string_view::npos) {
      text += meant[which];
      return advance(2);
    }
    if (!edn_) return refuse(R"(one of \" \\ \/ \b \f \n \r \t \u)", 2);
    text += '\\';  // Clojure prints regular expressions with their own escapes.
    advance(1);
  }

  void parse_code_point(std::string& text) {
    std::uint32_t point = parse_hex();
    if (fault_) return;
    if (point >= 0xD800 && point < 0xDC00 && rest_.starts_with("\\u")) {
      const std::uint32_t low = parse_hex();
      if (fault_) return;
      if (low < 0xDC00 || low > 0xDFFF) return refuse("the second half of a surrogate pair");
      point = 0x10000 + ((point - 0xD800) << 10) + (low - 0xDC00);
    }
    if (point >= 0xD800 && point < 0xE000) return refuse("both halves of a surrogate pair");
    append_utf8(text, point);
  }

  /// The number of "\uXXXX", which is taken.
  std::uint32_t parse_hex() {
    std::uint32_t number = 0;
    const std::string_view digits = rest_.substr(std::min<std::size_t>(2, rest_.size()), 4);
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
    if (digits.size() < 4 || error != std::errc{} || end != digits.data() + 4) {
      refuse("four hexadecimal digits after \\u", 2);
    } else {
      advance(6);
    }
    return number;
  }

  static void append_utf8(std::string& text, std::uint32_t point) {
    const auto tail = [&](int shift) {
      text += static_cast<char>(0x80 | ((point >> shift) & 0x3F));
    };
    if (point < 0x80) {
      text += static_cast<char>(point);
    } else if (point < 0x800) {
      text += static_cast<char>(0xC0 | (point >> 6));
      tail(0);
    } else if (point < 0x10000) {
      text += static_cast<char>(0xE0 | (point >> 12));
      tail(6), tail(0);
    } else {
      text += static_cast<char>(0xF0 | (point >> 18));
      tail(12), tail(6), tail(0);
    }
  }

  void skip_blanks() {
    while (true) {
      const char sign = next();
      if (sign == ' ' || sign == '\t' || sign == '\r' || sign == '\n' || (edn_ && sign == ',')) {
        advance(1);
      } else if (edn_ && sign == ';') {
        advance(std::min(rest_.find('\n'), rest_.size()));
      } else {
        return;
      }
    }
  }

  char next() const { return rest_.empty() ? '\0' : rest_.front(); }

  bool take(char sign) {
    if (next() != sign) return false;
    advance(1);
    return true;
  }

  bool expect(char sign, std::string_view what) {
    if (fault_ || take(sign)) return !fault_;
    refuse(std::string{what});
    return false;
  }

  void advance(std::size_t bytes) {
    for (const char byte : rest_.substr(0, bytes)) {
      if (byte == '\n') {
        place_ = {place_.line + 1, 1};
      } else if ((static_cast<unsigned char>(byte) & 0xC0) != 0x80) {
        ++place_.column;
      }
    }
    rest_.remove_prefix(bytes);
  }

  Field here() const { return {place_.column, place_.column + 1, place_.line}; }

  /// Extends the field to the current position, if that is on the same line.
  void close(Field& field) const {
    if (field.line == place_.line) field.end = place_.column;
  }

  RecordFault fault_here(const std::string& expected, std::size_t width = 1) const {
    std::string found = "the end of the line";
    if (!rest_.empty()) {
      const std::size_t size = utf8_sequence_size(rest_);
      found =
          size == 0 ? "a byte that is not UTF-8" : "'" + std::string{rest_.substr(0, size)} + "'";
    }
    return {{place_.column, place_.column + static_cast<std::uint32_t>(width), place_.line},
            "expected " + expected + ", found " + found};
  }

  void refuse(const std::string& expected, std::size_t width = 1) {
    if (!fault_) fault_ = fault_here(expected, width);
  }

  void mark_unsupported(RecordFault why) {
    if (!unsupported_) unsupported_ = std::move(why);
  }

  std::string_view rest_;
  SourcePlace place_;
  bool edn_;
  std::optional<RecordFault> fault_;
  std::optional<RecordFault> unsupported_;  ///< The first such value in the current member.
};

}  // namespace

ParsedRecord parse_record(const RecordText& record) {
  RecordParser parser{record};
  return record.syntax == Syntax::Columns ? parser.parse_columns() : parser.parse_map();
}

}  // namespace parley::history
