// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/arguments.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <tuple>
#include <utility>

#include "plugins/object/kv/numbers.h"

namespace parley::kv {
namespace {

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

/// Compares eight characters at once. Each sum sets the top bit of a byte from some character on.
bool has_eight_of(const char* word, const char* lower_word) {
  constexpr std::uint64_t each = 0x0101'0101'0101'0101;
  std::uint64_t text = 0;
  std::uint64_t wanted = 0;
  std::memcpy(&text, word, sizeof text);
  std::memcpy(&wanted, lower_word, sizeof wanted);
  const std::uint64_t low = text & (each * 0x7F);
  const std::uint64_t capitals =
      (low + each * (0x80 - 'A')) & ~(low + each * (0x7F - 'Z')) & ~text & (each * 0x80);
  return (text | capitals >> 2) == wanted;
}

// Parts of a pattern that are no character.
constexpr std::uint32_t any_character = 256;
constexpr std::uint32_t any_text = 257;
constexpr std::uint32_t first_set = 258;

unsigned char take_code(std::string_view& pattern) {
  const auto first = static_cast<unsigned char>(pattern.front());
  pattern.remove_prefix(1);
  return first;
}

/// Reads one `[...]`, from behind the bracket. Effect: `pattern` starts behind it.
/// One that is not closed ends with the pattern.
std::bitset<256> take_set(std::string_view& pattern) {
  std::bitset<256> set;
  const bool negated = pattern.starts_with('^');
  if (negated) take_code(pattern);
  while (!pattern.empty()) {
    unsigned char low = take_code(pattern);
    if (low == ']') break;
    unsigned char high = low;
    if (low == '\\' && !pattern.empty()) {
      low = high = take_code(pattern);
    } else if (pattern.size() >= 2 && pattern.front() == '-') {
      take_code(pattern);
      high = take_code(pattern);
    }
    if (low > high) std::swap(low, high);
    const auto others = static_cast<std::size_t>(255 - (high - low));
    set |= std::bitset<256>{}.set() >> others << low;
  }
  return negated ? ~set : set;
}

}  // namespace

std::string lower_case(std::string_view word) {
  std::string result{word};
  std::transform(result.begin(), result.end(), result.begin(), lower);
  return result;
}

bool is_word(std::string_view word, std::string_view lower_word) {
  if (word.size() != lower_word.size()) return false;
  // Each command of a user is compared with several prefixes, which all begin with "parley.".
  std::size_t at = 0;
  for (; at + 8 <= word.size(); at += 8) {
    if (!has_eight_of(&word[at], &lower_word[at])) return false;
  }
  for (; at < word.size(); ++at) {
    if (lower(word[at]) != lower_word[at]) return false;
  }
  return true;
}

std::optional<std::int64_t> parse_integer(std::string_view word) {
  constexpr std::size_t size_max = 20;
  if (word.size() > size_max) return std::nullopt;
  // A batch has such a count before each command.
  if (word.size() == 1 && word[0] >= '0' && word[0] <= '9') return word[0] - '0';
  const std::string_view digits = word.substr(word.starts_with('-') ? 1 : 0);
  if (digits.starts_with('0') && word != "0") return std::nullopt;
  std::int64_t number = 0;
  const char* const last = word.data() + word.size();
  const auto [end, failure] = std::from_chars(word.data(), last, number);
  if (failure != std::errc{} || end != last) return std::nullopt;
  return number;
}

std::optional<CommandReply> check_timeout(std::string_view word, std::int64_t now_ms) {
  const std::optional<double> seconds = parse_double(word);
  if (!seconds) return error("timeout is not a float or out of range");
  if (*seconds * 1000 >= 0x1p63) return error("timeout is out of range");
  if (*seconds * 1000 <= -1) return error("timeout is negative");
  if (static_cast<std::int64_t>(*seconds * 1000) > INT64_MAX - now_ms) {
    return error("timeout is out of range");
  }
  return std::nullopt;
}

Glob::Glob(std::string_view pattern, std::size_t& looks_again) : looks_again_(looks_again) {
  while (!pattern.empty()) {
    const unsigned char first = take_code(pattern);
    if (first == '*') {
      // Several say no more than one.
      if (parts_.empty() || parts_.back() != any_text) parts_.push_back(any_text);
    } else if (first == '?') {
      parts_.push_back(any_character);
    } else if (first == '[') {
      parts_.push_back(first_set + static_cast<std::uint32_t>(sets_.size()));
      sets_.push_back(take_set(pattern));
    } else {
      parts_.push_back(first == '\\' && !pattern.empty() ? take_code(pattern) : first);
    }
  }
}

bool Glob::fits(std::uint32_t part, char c) const {
  const auto code = static_cast<unsigned char>(c);
  if (part < any_character) return part == code;
  return part == any_character || sets_[part - first_set].test(code);
}

bool Glob::matches(std::string_view text) {
  std::size_t part = 0;
  std::size_t at = 0;
  std::size_t seen = 0;  // Characters of the text that were looked at.
  // Only the last star passed can have taken too little: those before it left a
  // match of their parts that is as early as can be. Where it ends, in both.
  std::optional<std::pair<std::size_t, std::size_t>> star;
  while (looks_again_ < looks_again_max) {
    if (part < parts_.size() && parts_[part] == any_text) {
      if (++part == parts_.size()) return true;
      star = {part, at};
      continue;
    }
    if (part == parts_.size() && at == text.size()) return true;
    if (part < parts_.size() && at < text.size()) {
      looks_again_ += at < seen ? 1 : 0;
      seen = std::max(seen, at + 1);
      if (fits(parts_[part], text[at])) {
        ++part;
        ++at;
        continue;
      }
    }
    if (!star || star->second == text.size()) return false;
    ++star->second;
    std::tie(part, at) = *star;
  }
  return false;
}

CommandReply ok_reply() {
  return {CommandReply::Status{"OK"}};
}

CommandReply number_reply(std::size_t number) {
  return {static_cast<std::int64_t>(number)};
}

CommandReply text_reply(std::string_view text) {
  return {std::string{text}};
}

CommandReply score_reply(double score) {
  return {score, CommandReply::Shape::Score};
}

CommandReply null_array_reply() {
  return {CommandReply::Nil{}, CommandReply::Shape::NullArray};
}

CommandReply help_lines(const std::vector<const char*>& lines) {
  CommandReply::Array reply;
  for (const char* const line : lines) reply.push_back({CommandReply::Status{line}});
  return {std::move(reply)};
}

bool is_failure(const CommandReply& reply) {
  return std::holds_alternative<CommandReply::Failure>(reply.value);
}

std::string printable(std::string_view word) {
  constexpr std::size_t size_max = 128;
  std::string text{word.substr(0, size_max)};
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c == '\r' || c == '\n' || c == 0; }, ' ');
  return text;
}

CommandReply error(std::string text) {
  return {CommandReply::Failure{"ERR " + std::move(text)}};
}

CommandReply syntax_error() {
  return error("syntax error");
}

CommandReply not_an_integer() {
  return error("value is not an integer or out of range");
}

CommandReply key_too_large() {
  return error("key exceeds maximum allowed size (" + std::to_string(key_size_max) + " bytes)");
}

CommandReply string_too_large() {
  return error("string exceeds maximum allowed size (proto-max-bulk-len)");
}

CommandReply reply_too_large(std::size_t size_max) {
  return error("reply exceeds maximum allowed size (" + std::to_string(size_max) +
               " bytes), ask for less");
}

CommandReply wrong_arity(std::string_view command) {
  return error("wrong number of arguments for '" + std::string{command} + "' command");
}

CommandReply unknown_subcommand(std::string_view command, std::string_view subcommand) {
  return error("unknown subcommand '" + printable(subcommand) + "'. Try " + std::string{command} +
               " HELP.");
}

CommandReply wrong_type() {
  return {
      CommandReply::Failure{"WRONGTYPE Operation against a key holding the wrong kind of value"}};
}

CommandReply no_such_key() {
  return error("no such key");
}

CommandReply not_a_float() {
  return error("value is not a valid float");
}

CommandReply database_out_of_range() {
  return error("DB index is out of range");
}

CommandReply search_too_long() {
  return error("going through the keys takes too long, ask for less at once: see SCAN");
}

CommandReply invalid_expire_time(std::string_view command) {
  return error("invalid expire time in '" + std::string{command} + "' command");
}

CommandReply time_not_logged() {
  return {CommandReply::Failure{
      "TICK a deadline has come that no write has logged: put PARLEY.TICK before the command"}};
}

}  // namespace parley::kv
