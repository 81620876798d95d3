// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/words.h"

#include <charconv>

namespace parley::mvcc {
namespace {

Text take_word(Text& words) {
  const Text word = words.substr(0, words.find(' '));
  words.remove_prefix(std::min(words.size(), word.size() + 1));
  return word;
}

/// Values are mostly binary, and a terminal must not interpret them.
std::string escaped_value(Text value) {
  constexpr Text digits = "0123456789abcdef";
  std::string text;
  for (const char each : value) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte >= ' ' && byte < 0x7F && each != '\\') {
      text += each;
    } else {
      text.append({'\\', 'x', digits[byte >> 4], digits[byte & 15]});
    }
  }
  return text;
}

std::string describe_reply(const Reply& reply) {
  if (reply.code != Code::Ok) return std::string{status_of(reply.code).message};
  if (reply.op != Op::Range) return "revision " + std::to_string(reply.revision);
  const Message response{reply.body, "-t"};
  return response.has(2) ? escaped_value(Message{response.text(2), "----t"}.text(5)) : "(nil)";
}

}  // namespace

std::optional<Bytes> method_of_words(Text words) {
  const Text given = take_word(words);
  const Text name = given == "set" ? "put" : given;
  const Text argument = take_word(words);
  if (argument.empty() || (name != "put" && !words.empty())) return std::nullopt;
  std::string message;
  MessageWriter out{message};
  Op op = Op::Compact;
  if (name == "compact") {
    std::int64_t revision = 0;
    const auto [end, error] =
        std::from_chars(argument.data(), argument.data() + argument.size(), revision);
    if (error != std::errc{} || end != argument.data() + argument.size()) return std::nullopt;
    add_number(out, 1, revision);
  } else if (name == "put" || name == "get" || name == "del") {
    op = name == "put" ? Op::Put : name == "get" ? Op::Range : Op::Delete;
    add_text(out, 1, argument);
    add_text(out, 2, words);
  } else {
    return std::nullopt;
  }
  return encode_method(op != Op::Range, std::array{Request{op, message}});
}

std::string describe_result(ByteView result) {
  const std::optional<Replies> replies = decode_replies(result);
  if (!replies) return "(not understood)";
  if (replies->each.empty()) return "revision " + std::to_string(replies->progress.revision);
  std::string text;
  for (const Reply& reply : replies->each)
    text.append(&reply == replies->each.data() ? "" : "; ").append(describe_reply(reply));
  return text;
}

std::optional<std::string> error_of_result(ByteView result) {
  const Replies replies = decode_replies(result).value_or(Replies{});
  for (const Reply& reply : replies.each) {
    if (reply.code != Code::Ok) return describe_reply(reply);
  }
  return std::nullopt;
}

std::string describe_state(const State& state) {
  return "revision " + std::to_string(state.history.revision()) + ", compacted at " +
         std::to_string(state.history.compacted()) + ", keys " +
         std::to_string(state.history.keys_count()) + ", leases " +
         std::to_string(state.leases.size());
}

}  // namespace parley::mvcc
