// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/access/secrets.h"

#include <algorithm>

#include "apps/kv/command_words.h"
#include "apps/service/call_words.h"
#include "apps/service/cluster_versions.h"

namespace parley::resp {
namespace {

/// Redis gives passwords to these commands, and Parley to the internal ones.
constexpr std::string_view password_commands[] = {
    "acl", "auth", "config", "hello", "migrate", "parley.acl", "parley.configure", "parley.rules"};
constexpr std::string_view script_runners[] = {"eval",       "eval_ro", "evalsha",
                                               "evalsha_ro", "fcall",   "fcall_ro"};
/// Of ACL and CONFIG.
constexpr std::string_view passwordless_subcommands[] = {
    "cat",  "deluser", "genpass",   "get",     "getuser", "help",  "list",
    "load", "log",     "resetstat", "rewrite", "save",    "users", "whoami"};

bool is_listed_word(std::span<const std::string_view> list, std::string_view word) {
  return std::ranges::any_of(list, [&](std::string_view each) { return equal_words(each, word); });
}

std::string_view leading_name(std::string_view word) {
  return word.substr(0, word.find_first_of(" \t\r\n=<>#!('\""));
}

bool names_password_command(std::string_view word) {
  constexpr std::size_t name_size_max = 32;
  return is_listed_word(password_commands, leading_name(word.substr(0, name_size_max)));
}

bool calls_password_command(std::string_view script) {
  constexpr std::string_view call = "call(";
  for (std::size_t at = 0; (at = script.find(call, at)) != std::string_view::npos;) {
    at = std::min(script.find_first_not_of(" \t\r\n'\"", at + call.size()), script.size());
    if (names_password_command(script.substr(at))) return true;
  }
  return false;
}

template <class Word>
bool words_may_hold_secret(std::span<const Word> words) {
  const std::string_view name = words[0];
  if (words.size() == 1) return false;
  if (equal_words(name, "ACL") || equal_words(name, "CONFIG"))
    return words.size() > 3 || !is_listed_word(passwordless_subcommands, words[1]);
  if (is_listed_word(script_runners, name)) {
    // A script may run its arguments as a command. They follow the number of keys, and the keys.
    const std::int64_t keys = words.size() > 2 ? integer_of(words[2]).value_or(0) : 0;
    return calls_password_command(words[1]) ||
           (keys >= 0 && keys < std::ssize(words) - 4 &&
            names_password_command(words[static_cast<std::size_t>(keys) + 3]));
  }
  if (equal_words(name, "SENTINEL")) {
    return std::ranges::any_of(
        words, [](std::string_view word) { return lower_case(word).contains("pass"); });
  }
  // Parley's own commands may carry another one at any position.
  constexpr std::string_view own_prefix = "PARLEY.";
  if (!equal_words(name.substr(0, own_prefix.size()), own_prefix))
    return names_password_command(name);
  // A last word that is only a name has no arguments.
  return std::ranges::any_of(words.first(words.size() - 1), names_password_command) ||
         (names_password_command(words.back()) && leading_name(words.back()) != words.back());
}

/// The newest cluster version accepts whatever an earlier one does.
CommandReply reply_of_newest(const Object& empty, const Words& words) {
  const std::unique_ptr<Object> store = empty.clone();
  store->set_cluster_version(cluster_version_supported);
  return decode_command_reply(store->apply(encode_words(unstamped, words)))
      .value_or(CommandReply{});
}

std::optional<CommandReply> refusal_of_user_change(const Object& empty, Words words) {
  // The empty store has no password to remove, so each is added instead, with the same syntax.
  for (std::string& rule : std::span{words}.subspan(std::min<std::size_t>(words.size(), 3))) {
    if (rule.starts_with('!')) rule.front() = '#';
  }
  CommandReply reply = reply_of_newest(empty, words);
  if (error_in(reply).empty()) return std::nullopt;
  return reply;
}

/// Whether a value is accepted depends on the other settings, so only the names are tried.
std::optional<CommandReply> refusal_of_setting_names(const Object& empty, WordViews words) {
  for (std::size_t i = 1; i < words.size(); i += 2) {
    CommandReply reply = reply_of_newest(empty, {std::string{words[0]}, std::string{words[i]}, ""});
    if (error_in(reply).starts_with("ERR Unknown option")) return reply;
  }
  return std::nullopt;
}

}  // namespace

std::string shown_name(std::string_view word) {
  std::string name{leading_name(word)};
  if (name.size() < word.size()) name.append(name.empty() ? "" : " ").append(redacted_word);
  return name;
}

bool may_hold_secret(WordViews words) {
  return words_may_hold_secret(words);
}

bool may_hold_secret(std::span<const std::string> words) {
  return words_may_hold_secret(words);
}

std::optional<CommandReply> refusal_before_call(const Object& empty, const DataCommands& commands,
                                                const CommandInfo* info, WordViews words) {
  std::optional<CommandReply> refusal = commands.refusal(info, words);
  if (refusal || info == nullptr) return refusal;
  if (equal_words(words[0], "PARLEY.ACL"))
    return refusal_of_user_change(empty, Words(words.begin(), words.end()));
  if (equal_words(words[0], "PARLEY.CONFIGURE")) return refusal_of_setting_names(empty, words);
  return std::nullopt;
}

std::optional<CommandReply> refusal_of_carried(const Object& empty, const DataCommands& commands,
                                               std::span<const std::string> words) {
  const std::optional<Words> split = words.size() == 1 ? split_call(words[0]) : std::nullopt;
  if (split) words = *split;
  const std::vector<std::string_view> views{words.begin(), words.end()};
  return refusal_before_call(empty, commands, commands.find(views.front()), views);
}

}  // namespace parley::resp
