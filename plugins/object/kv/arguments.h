// SPDX-License-Identifier: Apache-2.0
//
// What the words of a command mean: numbers, options and patterns, as strictly as
// Redis reads them, and the errors that say what was wrong with them.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/command.h"
#include "plugins/object/kv/limits.h"

namespace parley::kv {

using Words = std::span<const std::string_view>;

std::string lower_case(std::string_view word);
/// Whether the words are equal but for the case of letters. `lower` has none above.
bool is_word(std::string_view word, std::string_view lower);

/// The timeout of a blocking command, in seconds: the error if it is invalid, otherwise nullopt.
std::optional<CommandReply> check_timeout(std::string_view word, std::int64_t now_ms);

/// Decimal, with no sign but a minus, no leading zero and nothing else.
std::optional<std::int64_t> parse_integer(std::string_view word);

/// A pattern of `*`, `?`, `[a-z]`, `[^x]` and `\`, read once for many texts. It may have to look
/// at each character of a text as often as it is long itself, and a member that applies a command
/// does nothing else meanwhile: so looking again is counted, and comes to an end.
class Glob {
 public:
  /// `looks_again`: characters that were looked at again so far. Outlives this.
  Glob(std::string_view pattern, std::size_t& looks_again);

  /// False as well once looks_again_max is reached.
  bool matches(std::string_view text);

 private:
  using Characters = std::bitset<256>;
  bool fits(std::uint32_t part, char c) const;

  /// A character's code, or what arguments.cc says of greater numbers.
  std::vector<std::uint32_t> parts_;
  std::vector<Characters> sets_;
  std::size_t& looks_again_;
};

CommandReply ok_reply();
CommandReply number_reply(std::size_t number);
/// A bulk string.
CommandReply text_reply(std::string_view text);
/// A double, as Redis sends the score of a sorted set.
CommandReply score_reply(double score);
CommandReply null_array_reply();
CommandReply help_lines(const std::vector<const char*>& lines);
bool is_failure(const CommandReply& reply);
/// At most 128 bytes of a client's word, without the characters that would end an error's line.
std::string printable(std::string_view word);
/// `ERR text`
CommandReply error(std::string text);
CommandReply syntax_error();
CommandReply not_an_integer();
CommandReply key_too_large();
CommandReply string_too_large();
CommandReply reply_too_large(std::size_t size_max = large_reply_size_max);
CommandReply wrong_arity(std::string_view command);
CommandReply unknown_subcommand(std::string_view command, std::string_view subcommand);
/// The WRONGTYPE error.
CommandReply wrong_type();
CommandReply no_such_key();
CommandReply not_a_float();
CommandReply database_out_of_range();
/// Of a command that goes through the keys.
CommandReply search_too_long();
CommandReply invalid_expire_time(std::string_view command);
/// Of a command that only reads. The Redis port knows its first word.
CommandReply time_not_logged();

}  // namespace parley::kv
