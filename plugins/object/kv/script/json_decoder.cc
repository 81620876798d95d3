// SPDX-License-Identifier: Apache-2.0
//
// `cjson.decode`. It accepts what Redis accepts, and its errors name the same tokens and positions.
#include <strings.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <optional>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

void add_utf8(TextBuffer& out, std::uint32_t code) {
  const auto add = [&](std::uint32_t byte) { out.add(static_cast<char>(byte)); };
  if (code < 0x80) return add(code);
  const unsigned tail = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  add((0xFF80u >> tail) | (code >> (6 * tail)));
  for (unsigned left = tail; left > 0; --left) add(0x80 | ((code >> (6 * (left - 1))) & 0x3F));
}

class JsonDecoder {
 public:
  /// A zero byte follows the text.
  JsonDecoder(lua_State* lua, std::string_view text, const JsonOptions& options)
      : lua_(lua), text_(text), options_(options) {}

  void push_document() {
    next_token();
    push_value(0);
    if (next_token() != Token::End) refuse("the end");
  }

 private:
  /// The first six are in the order of `punctuation`.
  enum class Token : std::uint8_t {
    ObjectBegin,
    ObjectEnd,
    ArrayBegin,
    ArrayEnd,
    Colon,
    Comma,
    Text,
    Scalar,
    End,
    Invalid
  };
  static constexpr std::string_view punctuation = "{}[]:,";

  /// Reads a token. If it is a string or another scalar, its value is pushed.
  Token next_token();
  Token found(Token token, const char* name) {
    name_ = name;
    return token_ = token;
  }
  Token invalid(const char* reason) {
    token_start_ = at_;
    return found(Token::Invalid, reason);
  }
  Token read_number();
  Token read_text();
  std::optional<std::uint32_t> code_unit_at(std::size_t at) const;
  bool read_code_point(TextBuffer& out);
  void push_value(int depth);
  void push_array(int depth);
  void push_object(int depth);
  [[noreturn]] void refuse(const std::string& expected) const {
    raise_error(lua_, "Expected " + expected + " but found " + name_ + " at character " +
                          std::to_string(token_start_ + 1));
  }
  char peek(std::size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }
  bool take(std::string_view word) {
    const bool is_next = text_.substr(at_).starts_with(word);
    if (is_next) at_ += word.size();
    return is_next;
  }

  lua_State* lua_;
  std::string_view text_;
  JsonOptions options_;
  std::size_t at_ = 0;
  Token token_ = Token::End;
  std::size_t token_start_ = 0;
  const char* name_ = "";
};

JsonDecoder::Token JsonDecoder::next_token() {
  static constexpr const char* names[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN",
                                          "T_ARR_END",   "T_COLON",   "T_COMMA"};
  charge(lua_, 4);
  while (peek() == ' ' || peek() == '\n' || peek() == '\t' || peek() == '\r') ++at_;
  token_start_ = at_;
  const char c = peek();
  if (c == '\0') return found(Token::End, "T_END");
  if (c == '"') return read_text();
  if (const std::size_t index = punctuation.find(c); index != std::string_view::npos) {
    ++at_;
    return found(static_cast<Token>(index), names[index]);
  }
  if (take("true") || take("false")) {
    lua_pushboolean(lua_, c == 't' ? 1 : 0);
    return found(Token::Scalar, "T_BOOLEAN");
  }
  if (take("null")) {
    lua_pushlightuserdata(lua_, nullptr);
    return found(Token::Scalar, "T_NULL");
  }
  return read_number();
}

JsonDecoder::Token JsonDecoder::read_number() {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const char* const start = text_.data() + at_;
  const char* const digits = start + (*start == '-' ? 1 : 0);
  const bool standard = is_digit(*start) || *start == '-';
  const bool extended = *start == '+' || strncasecmp(digits, "inf", 3) == 0 ||
                        strncasecmp(digits, "nan", 3) == 0 ||
                        (digits[0] == '0' && (is_digit(digits[1]) || (digits[1] | 0x20) == 'x'));
  if (extended ? options_.decodes_invalid_numbers == 0 : !standard) {
    return invalid(standard ? "invalid number" : "invalid token");
  }
  charge(lua_, 12);
  char* end = nullptr;
  const double number = std::strtod(start, &end);
  if (end == start) return invalid("invalid number");
  at_ += static_cast<std::size_t>(end - start);
  lua_pushnumber(lua_, number);
  return found(Token::Scalar, "T_NUMBER");
}

/// The value of `\uXXXX`.
std::optional<std::uint32_t> JsonDecoder::code_unit_at(std::size_t at) const {
  if (text_.size() - at < 6 || !text_.substr(at).starts_with("\\u")) return std::nullopt;
  const char* const digits = text_.data() + at + 2;
  std::uint32_t unit = 0;
  if (std::from_chars(digits, digits + 4, unit, 16).ptr != digits + 4) return std::nullopt;
  return unit;
}

bool JsonDecoder::read_code_point(TextBuffer& out) {
  std::optional<std::uint32_t> code = code_unit_at(at_);
  if (!code || (*code & 0xFC00) == 0xDC00) return false;
  if ((*code & 0xFC00) == 0xD800) {
    const std::optional<std::uint32_t> low = code_unit_at(at_ + 6);
    if (!low || (*low & 0xFC00) != 0xDC00) return false;
    code = 0x10000 + ((*code & 0x3FF) << 10) + (*low & 0x3FF);
    at_ += 6;
  }
  at_ += 6;
  add_utf8(out, *code);
  return true;
}

JsonDecoder::Token JsonDecoder::read_text() {
  constexpr std::string_view letters = "\"\\/btnfr";
  constexpr std::string_view meanings = "\"\\/\b\t\n\f\r";
  TextBuffer out{lua_};
  std::string_view plain;
  for (++at_;;) {
    const std::size_t start = at_;
    while (peek() != '"' && peek() != '\\' && peek() != '\0') ++at_;
    plain = text_.substr(start, at_ - start);
    if (peek() == '\0') return invalid("unexpected end of string");
    if (take("\"")) break;
    charge(lua_, 4);
    out.add(plain);
    if (peek(1) == 'u') {
      if (!read_code_point(out)) return invalid("invalid unicode escape code");
      continue;
    }
    const std::size_t index = letters.find(peek(1));
    if (index == std::string_view::npos) return invalid("invalid escape code");
    out.add(meanings[index]);
    at_ += 2;
  }
  const bool had_escapes = !out.view().empty();
  if (had_escapes) out.add(plain);
  push_text(lua_, had_escapes ? out.view() : plain);
  return found(Token::Text, "T_STRING");
}

/// Pushes the value that begins with the present token.
void JsonDecoder::push_value(int depth) {
  if (token_ == Token::Text || token_ == Token::Scalar) return;
  if (token_ != Token::ArrayBegin && token_ != Token::ObjectBegin) refuse("value");
  if (++depth > options_.decode_depth_max || lua_checkstack(lua_, 6) == 0) {
    lua_settop(lua_, 1);
    raise_error(lua_, "Found too many nested data structures (" + std::to_string(depth) +
                          ") at character " + std::to_string(at_));
  }
  lua_newtable(lua_);
  token_ == Token::ArrayBegin ? push_array(depth) : push_object(depth);
}

void JsonDecoder::push_array(int depth) {
  if (next_token() == Token::ArrayEnd) return;
  for (int index = 1;; ++index, next_token()) {
    push_value(depth);
    lua_rawseti(lua_, -2, index);
    if (next_token() == Token::ArrayEnd) return;
    if (token_ != Token::Comma) refuse("comma or array end");
  }
}

void JsonDecoder::push_object(int depth) {
  if (next_token() == Token::ObjectEnd) return;
  for (;; next_token()) {
    if (token_ != Token::Text) refuse("object key string");
    if (next_token() != Token::Colon) refuse("colon");
    next_token();
    push_value(depth);
    lua_rawset(lua_, -3);
    if (next_token() == Token::ObjectEnd) return;
    if (token_ != Token::Comma) refuse("comma or object end");
  }
}

}  // namespace

int decode_json(lua_State* lua, std::string_view text, const JsonOptions& options) {
  if (text.size() >= 2 && (text[0] == '\0' || text[1] == '\0')) {
    raise_error(lua, "JSON parser does not support UTF-16 or UTF-32");
  }
  charge(lua, text.size() / 4);
  JsonDecoder{lua, text, options}.push_document();
  return 1;
}

}  // namespace parley::kv::script
