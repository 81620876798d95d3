// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/server/permissions.h"

#include <utility>

#include "plugins/object/kv/server/catalog.h"
#include "plugins/object/kv/server/database_rules.h"
#include "plugins/object/kv/server/patterns.h"

namespace parley::kv::server {
namespace {

/// A command, with all that the selectors ask about it.
struct AccessRequest {
  Words words;
  std::size_t database;
  std::string full_name = full_name_of(words);
  std::string name = full_name.substr(0, full_name.find('|'));
  Categories categories = categories_of(full_name);
  std::vector<KeyUse> keys = key_uses_of(name, words);
};

bool permits_databases(std::string_view rules, const AccessRequest& request) {
  Databases permitted;
  parse_database_rule(database_rule_in(rules), permitted);
  if (permitted.all()) return true;
  Databases used = databases_named_by(request.name, request.words);
  const bool uses_data =
      !request.keys.empty() || (request.categories & categories_named("keyspace read write")) != 0;
  if (uses_data && request.name != "swapdb") used.set(request.database);
  return (used & ~permitted).none();
}

std::string valkey_denial(const Denial& denial, std::string_view user) {
  take_token(user, ':');
  return valkey::denial_text(printable(user), denial.reason_name(), denial.object);
}

bool permits_command(std::string_view rules, const AccessRequest& request) {
  bool permits = false;
  while (!rules.empty()) {
    const std::string_view rule = take_token(rules);
    if (!rule.starts_with('+') && !rule.starts_with('-')) continue;
    std::string_view argument = rule.substr(1);
    const std::string_view name = take_token(argument, '|');
    const bool has_argument =
        argument.empty() || (request.words.size() > 1 && is_word(request.words[1], argument));
    const bool applies = name.starts_with('@')
                             ? (categories_named(name.substr(1)) & request.categories) != 0
                             : name == request.name && has_argument;
    if (applies) permits = rule[0] == '+';
  }
  return permits;
}

/// With `is_literal`, the rule must name the same pattern or `*`.
bool covers(std::string_view pattern, std::string_view text, bool is_literal,
            std::uint64_t& steps) {
  if (pattern == "*") return true;
  return is_literal ? pattern == text : matches_pattern(pattern, text, steps);
}

bool permits_key(std::string_view rules, const KeyUse& use, bool is_literal, std::uint64_t& steps) {
  while ((rules.starts_with('~') || rules.starts_with('%')) && ++steps <= matching_steps_max) {
    std::string_view pattern = take_token(rules);
    const std::string_view limit = take_token(pattern, '~');
    if ((limit == "%R" && use.needs_write()) || (limit == "%W" && use.needs_read())) continue;
    if (covers(pattern, use.key, is_literal, steps)) return true;
  }
  return false;
}

bool permits_channel(std::string_view rules, std::string_view name, bool is_pattern,
                     std::uint64_t& steps) {
  while (!rules.empty() && ++steps <= matching_steps_max) {
    const std::string_view rule = take_token(rules);
    if (rule.starts_with('&') && covers(rule.substr(1), name, is_pattern, steps)) return true;
  }
  return false;
}

std::optional<Denial> selector_denial(std::string_view rules, const AccessRequest& request,
                                      std::uint64_t& steps) {
  using Reason = Denial::Reason;
  if (!permits_databases(rules, request))
    return Denial{Reason::Database, printable(request.full_name)};
  if (!permits_command(rules, request))
    return Denial{Reason::Command, printable(request.full_name)};
  for (const KeyUse& use : request.keys) {
    if (!permits_key(rules, use, false, steps)) return Denial{Reason::Key, printable(use.key)};
  }
  if (reads_unnamed_keys(request.name, request.words) &&
      !permits_key(rules, {"*", "RO access"}, true, steps)) {
    return Denial{Reason::Key, "*"};
  }
  for (const std::string_view channel : channels_of(request.name, request.words)) {
    if (!permits_channel(rules, channel, request.name == "psubscribe", steps))
      return Denial{Reason::Channel, printable(channel)};
  }
  return std::nullopt;
}

}  // namespace

std::string_view Denial::reason_name() const {
  if (reason == Reason::Database) return "database";
  return reason == Reason::Command ? "command" : reason == Reason::Key ? "key" : "channel";
}

CommandReply Denial::for_client(const Moment& moment) const {
  if (moment.like_valkey || reason == Reason::Database)
    return {CommandReply::Failure{"NOPERM " + valkey_denial(*this, moment.user)}};
  const std::string action =
      reason == Reason::Command
          ? "run the '" + object + "' command"
          : "access one of the " + std::string{reason_name()} + "s used as arguments";
  return {CommandReply::Failure{"NOPERM this user has no permissions to " + action}};
}

CommandReply Denial::for_script(const Moment& moment) const {
  if (moment.like_valkey || reason == Reason::Database)
    return error("ACL failure in script: " + valkey_denial(*this, moment.user));
  const std::string action =
      reason == Reason::Command ? "run this command or subcommand"
      : reason == Reason::Key ? "access at least one of the keys mentioned in the command arguments"
                              : "publish to the channel mentioned in the command";
  return error("The user executing the script can't " + action);
}

std::optional<Denial> denial_by(std::string_view record, Words words, std::size_t database,
                                std::uint64_t& steps) {
  const AccessRequest request{words, database};
  const auto least =
      database_rule_in(record).empty() ? Denial::Reason::Command : Denial::Reason::Database;
  std::optional<Denial> reported = Denial{least, printable(request.full_name)};
  std::uint64_t own_steps = cost::of_parsing(record.size());
  for (take_token(record, '\n'); !record.empty() && reported;) {
    std::optional<Denial> denial = selector_denial(take_token(record, '\n'), request, own_steps);
    if (!denial || denial->reason > reported->reason) reported = std::move(denial);
  }
  steps += own_steps;
  return reported;
}

std::optional<Denial> denial_of(const Call& call, Words words, std::size_t database,
                                std::uint64_t& steps) {
  std::string_view name = call.moment.user;
  if (name.empty()) return std::nullopt;
  // The id tells a deleted user from a later one with the same name.
  const std::int64_t id = parse_integer(take_token(name, ':')).value_or(-1);
  const Entry* const user = call.state.users.find(0, name);
  const bool exists = user != nullptr && std::cmp_equal(user->version(), id);
  return denial_by(exists ? user->value() : "", words, database, steps);
}

bool permits_subscription(std::string_view record, std::string_view name, bool is_pattern) {
  std::uint64_t steps = 0;
  for (take_token(record, '\n'); !record.empty();) {
    if (permits_channel(take_token(record, '\n'), name, is_pattern, steps)) return true;
  }
  return false;
}

}  // namespace parley::kv::server
