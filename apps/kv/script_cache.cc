// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/script_cache.h"

#include "apps/kv/command_words.h"

namespace parley::resp {

CommandReply ScriptCache::answer(const Object& empty, const Words& words) {
  if (words.size() == 3 && equal_words(words[1], "LOAD")) return load(empty, words[2]);
  CommandReply reply = ask(empty, words);
  if (words.size() < 2) return reply;
  if (equal_words(words[1], "FLUSH") && reply == ok_reply()) {
    while (!scripts_.empty()) evict_oldest();
  }
  auto* const found = std::get_if<CommandReply::Array>(&reply.value);
  if (found != nullptr && equal_words(words[1], "EXISTS")) {
    found->clear();
    for (const std::string& sha : std::span{words}.subspan(2))
      found->push_back(number_reply(use(by_sha_, lower_case(sha)) != nullptr ? 1 : 0));
  }
  return reply;
}

std::optional<Words> ScriptCache::resolve(const Object& empty, WordViews words) {
  if (words.size() < 3) return std::nullopt;
  if (equal_words(words[0], "EVAL") || equal_words(words[0], "EVAL_RO")) load(empty, words[1]);
  const bool may_write = equal_words(words[0], "EVALSHA");
  if (!may_write && !equal_words(words[0], "EVALSHA_RO")) return std::nullopt;
  const Script* const script = use(by_sha_, lower_case(words[1]));
  if (script == nullptr) return std::nullopt;
  Words eval{may_write ? "EVAL" : "EVAL_RO", script->text};
  for (const std::string_view word : words.subspan(2)) eval.emplace_back(word);
  return eval;
}

CommandReply ScriptCache::ask(const Object& empty, const Words& words) {
  const std::unique_ptr<Object> copy = empty.clone();
  const Bytes method = encode_words(unstamped, words);
  const std::size_t prepared_size_max = method.size() + 2 * text_size_max;
  const Bytes result = copy->needs_preparing(method)
                           ? copy->preparing()->prepare(method, prepared_size_max, compiler_).result
                           : copy->apply(method);
  return decode_command_reply(result).value_or(failure("ERR the object's answer is malformed"));
}

CommandReply ScriptCache::load(const Object& empty, std::string_view text) {
  if (text.size() > text_size_max) {
    return failure("ERR with this backend, a script may have " + std::to_string(text_size_max) +
                   " bytes, but this one has " + std::to_string(text.size()));
  }
  if (const Script* const known = use(by_text_, text)) return bulk_reply(known->sha);
  CommandReply reply = ask(empty, {"SCRIPT", "LOAD", std::string{text}});
  const auto* const sha = std::get_if<std::string>(&reply.value);
  // Two texts can have the same SHA-1. The first one then keeps the name.
  if (sha == nullptr || by_sha_.contains(*sha)) return reply;
  scripts_.push_front({*sha, std::string{text}});
  by_sha_.emplace(scripts_.front().sha, scripts_.begin());
  by_text_.emplace(scripts_.front().text, scripts_.begin());
  bytes_ += script_overhead + text.size();
  while (bytes_ > bytes_max) evict_oldest();
  return reply;
}

const ScriptCache::Script* ScriptCache::use(const Index& index, std::string_view key) {
  const auto found = index.find(key);
  if (found == index.end()) return nullptr;
  scripts_.splice(scripts_.begin(), scripts_, found->second);
  return &scripts_.front();
}

void ScriptCache::evict_oldest() {
  const Script& oldest = scripts_.back();
  by_sha_.erase(oldest.sha);
  by_text_.erase(oldest.text);
  bytes_ -= script_overhead + oldest.text.size();
  scripts_.pop_back();
}

}  // namespace parley::resp
