// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/slow_log.h"

#include <utility>

#include "apps/kv/access/secrets.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr Subcommand slow_log_commands[] = {{"get", -2}, {"len", 2}, {"reset", 2}};

CommandReply slow_entry_reply(const SlowLog::Entry& entry) {
  CommandReply::Array words;
  for (const std::string& word : entry.words) words.push_back({word});
  return {CommandReply::Array{number_reply(entry.id),
                              number_reply(entry.unix_seconds),
                              {entry.amount},
                              {std::move(words)},
                              {entry.address},
                              {entry.name}}};
}

template <class Word>
Words logged_excerpt(std::span<const Word> words) {
  constexpr std::size_t words_max = 32;
  constexpr std::size_t word_size_max = 128;
  const bool is_secret = may_hold_secret(words);
  Words kept;
  for (const std::string_view word : words) {
    if (kept.size() + 1 == words_max && words.size() > words_max) {
      kept.push_back("... (" + std::to_string(words.size() - kept.size()) + " more arguments)");
      break;
    }
    if (is_secret && !kept.empty()) {
      kept.emplace_back(redacted_word);
      continue;
    }
    kept.emplace_back(word.substr(0, word_size_max));
    if (word.size() <= word_size_max) continue;
    kept.back() += "... (" + std::to_string(word.size() - word_size_max) + " more bytes)";
  }
  return kept;
}

}  // namespace

bool SlowLog::has_secret(std::span<const std::string> words) {
  return may_hold_secret(words);
}

Words SlowLog::excerpt_of(std::span<const std::string> words) {
  return logged_excerpt(words);
}

Words SlowLog::excerpt_of(WordViews words) {
  return logged_excerpt(words);
}

void SlowLog::add(Entry entry) {
  entry.id = next_id_++;
  entries_.push_front(std::move(entry));
  trim();
}

void SlowLog::trim() {
  while (std::ssize(entries_) > length) entries_.pop_back();
}

CommandReply SlowLog::answer(const Words& words) {
  if (auto refusal = check_subcommand(words, slow_log_commands)) return *std::move(refusal);
  trim();
  if (equal_words(words[1], "LEN")) return number_reply(entries_.size());
  if (equal_words(words[1], "RESET")) return entries_.clear(), ok_reply();
  if (words.size() > 3) return failure("ERR wrong number of arguments for 'slowlog|get' command");
  const std::int64_t count = words.size() == 2 ? 10 : integer_of(words[2]).value_or(-2);
  if (count < -1) return failure("ERR count should be greater than or equal to -1");
  CommandReply::Array found;
  for (const Entry& entry : entries_) {
    if (std::ssize(found) == count) break;
    found.push_back(slow_entry_reply(entry));
  }
  return {std::move(found)};
}

}  // namespace parley::resp
