// SPDX-License-Identifier: Apache-2.0
//
// Reading the words of the commands that the port answers itself, and the errors that all of these
// commands share. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "apps/kv/reply_encoder.h"
#include "apps/service/data_commands.h"

namespace parley::resp {

/// As strictly as Redis reads one.
std::optional<std::int64_t> integer_of(std::string_view word);
/// Whether the text matches a glob pattern with `*`, `?`, `[a-c]`, `[^a]` and `\` escapes. It takes
/// time proportional to the product of their sizes at most.
bool matches(std::string_view pattern, std::string_view text);
/// The same, but it subtracts its work from `steps_left`, and returns false once that is negative.
bool matches(std::string_view pattern, std::string_view text, std::int64_t& steps_left);

/// The start of a client's word, to be repeated in an error.
std::string quoted_word(std::string_view word);
CommandReply not_an_integer();
inline CommandReply bulk_reply(std::string text) {
  return {std::move(text)};
}

/// What stands before the items of a message: a push in RESP3, and an array in RESP2.
void append_push_header(std::string& out, std::size_t count, Protocol protocol);

struct Subcommand {
  std::string_view name;  ///< In lower case.
  std::int64_t arity;     ///< With the command and its own name; negative: at least so many.
};
/// The reply to HELP, to a subcommand that is not in the table, or to the wrong number of words.
/// Precondition: there are two words or more.
std::optional<CommandReply> check_subcommand(const Words& words, std::span<const Subcommand> table);

}  // namespace parley::resp
