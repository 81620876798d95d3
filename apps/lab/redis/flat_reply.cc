// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/redis/flat_reply.h"

#include "apps/kv/command_words.h"
#include "apps/kv/reply_encoder.h"

namespace parley::resp {

std::string encode_pipeline(const std::vector<Words>& commands) {
  std::string bytes;
  for (const Words& words : commands) {
    append_array_header(bytes, words.size());
    for (const std::string& word : words) append_reply(bytes, {word}, Protocol::Resp2);
  }
  return bytes;
}

std::optional<FlatReply> take_flat_reply(std::string_view& bytes) {
  FlatReply reply;
  std::string_view rest = bytes;
  for (std::int64_t missing = 1; missing > 0; --missing) {
    const std::size_t end = rest.find("\r\n", 1);
    if (end == std::string_view::npos) return std::nullopt;
    const char type = rest.front();
    const std::string_view line = rest.substr(1, end - 1);
    rest.remove_prefix(end + 2);
    const std::int64_t size = type == '*' || type == '$' ? integer_of(line).value_or(0) : 0;
    if (reply.type == 0) reply.type = size < 0 ? '_' : type;
    if (size < 0) continue;
    if (type == '*') {
      missing += size;
    } else if (type == '$') {
      const auto length = static_cast<std::size_t>(size);
      if (rest.size() < length + 2) return std::nullopt;
      reply.texts.emplace_back(rest.substr(0, length));
      rest.remove_prefix(length + 2);
    } else {
      reply.texts.emplace_back(line);
    }
  }
  bytes = rest;
  return reply;
}

}  // namespace parley::resp
