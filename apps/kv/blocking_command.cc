// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/blocking_command.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

using BlockingKind = BlockingForm::Kind;
using BlockingWords = std::span<const std::string_view>;

/// A hundred years. A longer timeout would overflow a Duration.
constexpr std::int64_t blocking_ms_max = std::int64_t{100} * 365 * 86'400'000;

Duration blocking_milliseconds(std::int64_t count) {
  return std::chrono::milliseconds{std::min(count, blocking_ms_max)};
}

std::optional<Duration> blocking_seconds(std::string_view word) {
  constexpr std::size_t number_size_max = 5 << 10;
  if (word.empty() || word.size() > number_size_max) return std::nullopt;
  const std::string text{word};
  char* end = nullptr;
  const double count = std::ceil(std::strtod(text.c_str(), &end) * 1000);
  if (end != text.c_str() + text.size() || !(count >= 0)) return std::nullopt;
  return blocking_milliseconds(
      static_cast<std::int64_t>(std::min(count, static_cast<double>(blocking_ms_max))));
}

/// The timeout is the last word, and the keys follow the name.
std::optional<BlockingForm> pop_form(BlockingWords words, BlockingKind kind, std::size_t keys) {
  const std::optional<Duration> timeout = blocking_seconds(words.back());
  if (!timeout) return std::nullopt;
  return BlockingForm{.kind = kind, .timeout = *timeout, .first_key = 1, .keys_count = keys};
}

/// BLMPOP timeout count key ... option ...
std::optional<BlockingForm> counted_pop_form(BlockingWords words, BlockingKind kind) {
  const std::optional<Duration> timeout = blocking_seconds(words[1]);
  const std::int64_t keys = integer_of(words[2]).value_or(0);
  if (!timeout || keys < 1 || static_cast<std::size_t>(keys) > words.size() - 3) {
    return std::nullopt;
  }
  return BlockingForm{.kind = kind,
                      .timeout = *timeout,
                      .first_key = 3,
                      .keys_count = static_cast<std::size_t>(keys),
                      .count_at = 2};
}

/// XREAD option ... STREAMS key ... id ...
std::optional<BlockingForm> stream_read_form(BlockingWords words, BlockingKind kind) {
  BlockingForm form{.kind = kind};
  std::int64_t timeout_ms = -1;
  std::size_t at = 1;
  for (; at + 1 < words.size() && !equal_words(words[at], "STREAMS"); ++at) {
    if (equal_words(words[at], "BLOCK")) {
      timeout_ms = integer_of(words[++at]).value_or(-1);
    } else if (equal_words(words[at], "COUNT")) {
      ++at;
    } else if (equal_words(words[at], "GROUP")) {
      form.group_at = at + 1;
      at += 2;
    }
  }
  if (timeout_ms < 0 || at + 1 >= words.size() || (words.size() - at) % 2 == 0) return std::nullopt;
  form.timeout = blocking_milliseconds(timeout_ms);
  form.first_key = at + 1;
  form.keys_count = (words.size() - at) / 2;
  return form;
}

}  // namespace

std::optional<BlockingForm> blocking_form(BlockingWords words) {
  if (words.size() < 3) return std::nullopt;
  const auto is = [&](std::string_view name) { return equal_words(words[0], name); };
  const std::size_t between = words.size() - 2;
  if (is("BLPOP") || is("BRPOP")) return pop_form(words, BlockingKind::List, between);
  if (is("BLMOVE") || is("BRPOPLPUSH")) return pop_form(words, BlockingKind::List, 1);
  if (is("BZPOPMIN") || is("BZPOPMAX")) return pop_form(words, BlockingKind::SortedSet, between);
  if (is("BLMPOP")) return counted_pop_form(words, BlockingKind::List);
  if (is("BZMPOP")) return counted_pop_form(words, BlockingKind::SortedSet);
  if (is("XREAD")) return stream_read_form(words, BlockingKind::Stream);
  if (is("XREADGROUP")) return stream_read_form(words, BlockingKind::ConsumerGroup);
  return std::nullopt;
}

std::string_view BlockingCommand::key_type() const {
  if (form.kind == BlockingKind::List) return "list";
  return form.kind == BlockingKind::SortedSet ? "zset" : "stream";
}

std::vector<std::size_t> BlockingCommand::keys_of_its_type(
    std::span<const CommandReply> types) const {
  const CommandReply wanted{CommandReply::Status{std::string{key_type()}}};
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < types.size(); ++i) {
    if (types[i] == wanted) found.push_back(i);
  }
  return found;
}

std::string BlockingCommand::pool() const {
  return form.group_at == 0 ? std::string{key_type()} : "group " + words[form.group_at];
}

bool BlockingCommand::needs_last_ids() const {
  return !consumes() && std::ranges::contains(std::span{words}.last(form.keys_count), "$");
}

void BlockingCommand::set_last_ids(const Words& ids) {
  const std::span<std::string> given = std::span{words}.last(form.keys_count);
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (given[i] == "$") given[i] = ids[i];
  }
}

Words BlockingCommand::words_for(std::span<const std::size_t> kept) const {
  const std::span<const std::string> before = std::span{words}.first(form.first_key);
  const std::span<const std::string> after =
      std::span{words}.subspan(form.first_key + form.keys_count);
  Words narrowed{before.begin(), before.end()};
  if (form.count_at > 0) narrowed[form.count_at] = std::to_string(kept.size());
  for (const std::size_t index : kept) narrowed.push_back(keys()[index]);
  if (key_type() == "stream") {
    for (const std::size_t index : kept) narrowed.push_back(after[index]);
  } else {
    narrowed.insert(narrowed.end(), after.begin(), after.end());
  }
  return narrowed;
}

}  // namespace parley::resp
