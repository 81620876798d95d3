// SPDX-License-Identifier: Apache-2.0
//
// Random commands, transactions and scripts from the templates of command_templates.h. A few of
// them are wrong on purpose: they have a key of another type, or a word too many or too few.
#pragma once

#include <algorithm>
#include <span>
#include <string>

#include "core/base/prng.h"
#include "tests/e2e/kv/command_templates.h"
#include "tests/e2e/kv/same_replies.h"

namespace parley::e2e {

class RandomCommands {
 public:
  /// `focus` gets most of the commands, so that its keys grow. Without it, the commands are those
  /// that every cluster version has.
  RandomCommands(std::uint64_t seed, const templates::Lines* focus, Peer peer = Peer::Redis7)
      : prng_(seed), focus_(focus), peer_(peer) {}

  /// One command, or a transaction.
  std::vector<Request> next() {
    if (prng_.below(200) == 0) return {make(pick(templates::outside_transactions))};
    if (prng_.below(12) > 0) return {command()};
    std::vector<Request> transaction;
    // No stream is watched, because only Parley counts a change of its consumer groups.
    if (prng_.below(2) == 0)
      transaction.push_back(make("WATCH key:b|key:c hash:b|list:b|set:b|zset:b"));
    if (prng_.below(2) == 0) transaction.push_back(command());
    transaction.push_back({"MULTI"});
    for (std::uint64_t left = prng_.below(5); left > 0; --left) {
      const bool blocks = focus_ != nullptr && prng_.below(4) == 0;
      transaction.push_back(blocks ? make(pick(templates::blocking)) : command());
    }
    // Unlike Valkey, Redis 8 runs the transaction after these errors.
    if (peer_ != Peer::Redis8) {
      if (prng_.below(10) == 0) transaction.push_back(expand("MULTI"));
      if (prng_.below(20) == 0) transaction.push_back(expand("WATCH key:b"));
    }
    transaction.push_back(expand("EXEC|EXEC|EXEC|DISCARD"));
    return transaction;
  }

  inline static const std::vector<const templates::Lines*> types = {
      &templates::strings, &templates::bits_and_floats,
      &templates::hashes,  &templates::lists,
      &templates::sets,    &templates::sorted_sets,
      &templates::streams, &templates::sketches_and_places};

 private:
  using Tokens = std::span<const std::string_view>;

  template <class Choice>
  Choice pick(const std::vector<Choice>& choices) {
    return choices[prng_.below(choices.size())];
  }

  Request command() {
    const std::uint64_t choice = prng_.below(100);
    if (choice < 3) return make(pick(templates::connection));
    if (focus_ == nullptr) return make(pick(choice < 35 ? templates::keys : templates::strings));
    if (choice < 4) return expand("SELECT 0|0|1");
    if (choice < 9) return script();
    Request data = make(pick(choice < 14   ? templates::keys
                             : choice < 16 ? templates::databases
                             : choice < 30 ? *pick(types)
                                           : *focus_));
    if (prng_.below(6) > 0 || peer_ != Peer::Redis7 || !has_exact_reply(data.front())) return data;
    // In Redis, PFCOUNT may write its cached count.
    Request wrapped =
        expand(is_one_of(data.front(), " pfcount ") ? "EVAL" : "EVAL|EVAL|EVAL|EVAL_RO");
    wrapped.insert(wrapped.end(), {std::string{pick(templates::wrappers)}, "0"});
    wrapped.insert(wrapped.end(), data.begin(), data.end());
    return wrapped;
  }

  Request script() {
    // The digest is that of "return KEYS".
    if (prng_.below(4) == 0) {
      const std::string digest = "d3ed5fff0309732dcbcea78573fd99627f2feee9";
      return pick<Request>({{"SCRIPT", "LOAD", "return KEYS"},
                            {"SCRIPT", "EXISTS", digest, "none"},
                            {"SCRIPT", "FLUSH"},
                            {"EVALSHA", digest, word("$count"), "key:a", "key:b"},
                            {"EVALSHA_RO", digest, "1", "key:a"}});
    }
    Request words = expand("EVAL|EVAL|EVAL|EVAL_RO 2 $key $key $value $value");
    words.emplace(words.begin() + 1, pick(templates::scripts));
    // Redis 8.8.0 copies a line break into the error of a script, which makes two replies of it.
    if (peer_ == Peer::Redis8 && words[1].contains("error(ARGV[2])"))
      std::erase_if(words.back(), [](char c) { return c == '\r' || c == '\n'; });
    return words;
  }

  static std::vector<std::string_view> split(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    for (std::size_t begin = 0; begin <= text.size();) {
      const std::size_t end = std::min(text.find(separator, begin), text.size());
      parts.push_back(text.substr(begin, end - begin));
      begin = end + 1;
    }
    return parts;
  }

  /// `#` becomes a number that tends to grow, so that collections grow and stream ids advance.
  std::string word(std::string_view token) {
    token = pick(split(token, '|'));
    const bool is_key = std::ranges::contains(typed_keys, token);
    if (is_key && prng_.below(30) == 0) token = "$any";
    const auto symbol = templates::symbols.find(token);
    std::string text{symbol == templates::symbols.end() ? token : pick(symbol->second)};
    if (const std::size_t at = text.find('#'); at != std::string::npos) {
      text.replace(at, 1, std::to_string(++numbers_ / 8 + prng_.below(4)));
    }
    return text;
  }

  void expand(Tokens tokens, Request& out) {
    for (std::size_t at = 0; at < tokens.size(); ++at) {
      if (tokens[at] != "[" && tokens[at] != "{") {
        out.push_back(word(tokens[at]));
        continue;
      }
      std::uint64_t times = tokens[at] == "[" ? prng_.below(2) : 1 + prng_.below(4);
      const std::size_t first = at + 1;
      for (int depth = 1; depth > 0;) {
        ++at;
        if (tokens[at] == "[" || tokens[at] == "{") ++depth;
        if (tokens[at] == "]" || tokens[at] == "}") --depth;
      }
      for (; times > 0; --times) expand(tokens.subspan(first, at - first), out);
    }
  }

  Request expand(std::string_view line) {
    Request words;
    expand(split(line, ' '), words);
    return words;
  }

  Request make(std::string_view line) {
    Request words = expand(line);
    // Newer servers do not sort an empty element as the number 0.
    if (peer_ != Peer::Redis7 && words[0].starts_with("SORT")) words.emplace_back("ALPHA");
    if (peer_ != Peer::Redis7) return words;  // They check their arguments in another order.
    // Without their last word, these would pop a random member or scan only a part.
    if (words[0] == "SPOP" || words[0].ends_with("SCAN")) return words;
    // Parley checks the arguments of a subcommand when it runs, and Redis before it is queued.
    if (is_one_of(words[0], " xgroup xinfo ")) return words;
    if (is_one_of(words[0], " exec discard ")) return words;
    // Redis 7.0 lacks their option WITHSCORE, so it counts their words differently.
    if (is_one_of(words[0], " zrank zrevrank ")) return words;
    const std::uint64_t fault = prng_.below(60);
    if (fault == 0 && words.size() > 1) words.pop_back();
    // A huge timeout overflows in Redis.
    if (fault == 1) words.push_back(word(line.ends_with("$timeout") ? "$index" : "$number"));
    if (fault == 2) words[0] = lowered(words[0]);
    return words;
  }

  inline static const templates::Lines typed_keys = {"$key", "$hash", "$list",
                                                     "$set", "$zset", "$stream"};
  Prng prng_;
  const templates::Lines* focus_;
  Peer peer_;
  std::uint64_t numbers_ = 0;
};

}  // namespace parley::e2e
