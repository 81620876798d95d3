// SPDX-License-Identifier: Apache-2.0
//
// The commands behind AUTH and ACL. State::users maps a name to its record, with the user's id as
// the version of the entry.
#include <algorithm>

#include "plugins/object/kv/server/catalog.h"
#include "plugins/object/kv/server/commands.h"
#include "plugins/object/kv/server/permissions.h"
#include "plugins/object/kv/server/user.h"

namespace parley::kv::server {
namespace {

constexpr std::string_view default_user = "default";
constexpr std::size_t user_name_size_max = 256;
/// Users do not count against the quota, so that a full store can still revoke a password.
constexpr std::uint64_t users_bytes_max = std::uint64_t{4} << 20;

/// Charges for a User with so many bytes of rules, each of which is compared with the earlier ones.
bool may_parse(Call& call, std::size_t size) {
  const std::uint64_t held = call.meter.held();
  const bool has_memory = call.meter.hold(256 * size);
  call.meter.release_to(held);
  return has_memory && call.meter.spend(size + size * size / 512);
}

CommandReply rules_too_long() {
  return error("the rules of a user have at most " + std::to_string(User::record_size_max) +
               " bytes");
}

/// Whether the rules would create a user who can log in and run a command.
bool defines_whole_user(Words rules) {
  const auto has = [&](char prefix, std::string_view lower) {
    return std::ranges::any_of(rules, [&](std::string_view rule) {
      return rule.starts_with(prefix) || is_word(rule, lower);
    });
  };
  return std::ranges::any_of(rules, [](std::string_view rule) { return is_word(rule, "on"); }) &&
         has('#', "nopass") && has('+', "allcommands");
}

CommandReply set_user(Call& call, std::string_view name, Words rules) {
  if (name == default_user) {
    return error(
        "The 'default' user cannot be changed: it has all permissions, and its password is in "
        "[resp] auth_file");
  }
  if (name.empty() || name.size() > user_name_size_max)
    return error("Usernames have 1 to 256 bytes");
  if (std::ranges::any_of(name, [](unsigned char c) { return c <= ' '; })) {
    return error("Usernames can't contain spaces or null characters");
  }
  State& state = call.state;
  const Entry* const entry = state.users.find(0, name);
  const std::string_view before = entry == nullptr ? "" : entry->value();
  std::size_t size = rules.size();
  for (const std::string_view rule : rules) size += rule.size();
  if (size > User::record_size_max) return rules_too_long();
  if (!may_parse(call, size + before.size())) return {};
  User user{before, state.cluster_version};
  const bool has_copies = state.cluster_version >= version_with_copied_users;
  // A script that creates its users after an import does not expect them to exist. Adding its
  // rules to those of the copy would fail, or would leave the user more rights than it asks for.
  if (has_copies && user.is_copy() && defines_whole_user(rules))
    user = User{"", state.cluster_version};
  const bool is_copy = has_copies && !rules.empty() && is_word(rules.back(), User::copy_flag);
  if (is_copy) rules = rules.first(rules.size() - 1);
  if (std::optional<CommandReply> wrong = user.apply_all(rules)) return *std::move(wrong);
  user.set_copy(is_copy);
  const std::string record = user.record();
  if (record.size() > User::record_size_max) return rules_too_long();
  // `off` is one byte longer than `on`.
  if (record.size() > before.size() + 1 && state.users.bytes() + record.size() > users_bytes_max) {
    return error("all users together have at most " + std::to_string(users_bytes_max) +
                 " bytes of rules");
  }
  ++state.version;
  state.users.put(
      0, EntryPointer::make(name, record, entry == nullptr ? state.version : entry->version()));
  state.events.append({ObjectEvent::Kind::UserChanged, 0, name, record, state.version});
  return ok_reply();
}

CommandReply delete_users(State& state, Words names) {
  if (std::ranges::contains(names, default_user))
    return error("The 'default' user cannot be removed");
  std::size_t deleted = 0;
  for (const std::string_view name : names) {
    if (!state.users.erase(0, name)) continue;
    ++deleted;
    state.events.append({ObjectEvent::Kind::UserChanged, 0, name, {}, ++state.version});
  }
  return number_reply(deleted);
}

CommandReply list_users(Call& call, const Tree& users, bool with_rules) {
  CommandReply::Array lines;
  for (Tree::Cursor at = users.begin(); at; at.next()) {
    std::string line{at->key()};
    if (with_rules) {
      if (!may_parse(call, at->value().size())) return {};
      line = std::string{"user "}.append(line).append(" ").append(User{at->value()}.description());
    }
    if (!call.take_room(line.size())) return call.no_room();
    lines.push_back({std::move(line)});
  }
  return {std::move(lines)};
}

std::optional<Denial> metered_denial(Call& call, std::string_view record, Words words) {
  std::uint64_t steps = 0;
  std::optional<Denial> denial = denial_by(record, words, call.keys.database(), steps);
  call.meter.record(steps);
  return denial;
}

CommandReply dry_run(Call& call, const Entry& user, Words words) {
  if (!is_in_catalog(full_name_of(words), call.state.cluster_version))
    return error("Command '" + printable(words[0]) + "' not found");
  const CommandSpec* const spec = find_command(words[0]);
  if (spec != nullptr && !has_arity(*spec, words.size())) return wrong_arity(spec->name);
  const std::optional<Denial> denial = metered_denial(call, user.value(), words);
  if (!denial) return ok_reply();
  const char* const verb = denial->reason == Denial::Reason::Command ? "run" : "access";
  const std::string subject =
      call.moment.like_valkey ? "User " + std::string{user.key()} : "This user";
  if (denial->reason == Denial::Reason::Database)
    return {subject + " has no permissions to access database"};
  return {subject + " has no permissions to " + verb + " the '" + denial->object + "' " +
          std::string{denial->reason_name()}};
}

CommandReply category_reply(Call& call, Words category) {
  constexpr std::size_t commands_max = 512;
  if (!call.take_room(32 * commands_max, 2 * commands_max) || !call.meter.spend(64 * commands_max))
    return call.no_room();
  std::vector<std::string> names{category_names.begin(), category_names.end()};
  if (!category.empty()) {
    const Categories wanted = categories_named(lower_case(printable(category[0])));
    if (wanted == 0) return error("Unknown category '" + printable(category[0]) + "'");
    names = commands_in(wanted);
  }
  CommandReply::Array items(names.size());
  std::ranges::transform(names, items.begin(), text_reply);
  return {std::move(items)};
}

}  // namespace

// PARLEY.AS user origin word+. run_command takes the first such prefix off.
CommandReply run_parley_as(Call& /*call*/) {
  return error("PARLEY.AS calls can not be nested");
}

// PARLEY.ACL SETUSER name rule* | DELUSER name+
CommandReply run_parley_acl(Call& call) {
  if (is_word(call.words[1], "setuser"))
    return set_user(call, call.words[2], call.words.subspan(3));
  return is_word(call.words[1], "deluser") ? delete_users(call.state, call.words.subspan(2))
                                           : syntax_error();
}

// PARLEY.USERS RECORD name
// PARLEY.USERS NOPASS|PASSWORD (USERS | LIST | GETUSER name | DRYRUN name word+)
CommandReply run_parley_users(Call& call) {
  const Words words = call.words.subspan(2);
  Tree users = call.state.users;
  if (is_word(call.words[1], "record")) {
    const Entry* const user = users.find(0, words[0]);
    if (user == nullptr) return {};
    if (!call.take_room(user->value().size(), 4)) return call.no_room();
    return {CommandReply::Array{number_reply(user->version()), number_reply(call.state.version),
                                text_reply(user->value())}};
  }
  users.put(0, EntryPointer::make(default_user, is_word(call.words[1], "nopass")
                                                    ? "on nopass\n~* &* +@all"
                                                    : "on\n~* &* +@all"));
  if (is_word(words[0], "users") || is_word(words[0], "list"))
    return list_users(call, users, is_word(words[0], "list"));
  if (words.size() < 2) return syntax_error();
  const Entry* const user = users.find(0, words[1]);
  if (is_word(words[0], "getuser")) {
    if (user == nullptr || !may_parse(call, user->value().size())) return {};
    return call.take_room(4 * user->value().size())
               ? User{user->value()}.fields(call.moment.like_valkey)
               : call.no_room();
  }
  if (!is_word(words[0], "dryrun") || words.size() < 3) return syntax_error();
  if (user == nullptr) return error("User '" + printable(words[1]) + "' not found");
  return dry_run(call, *user, words.subspan(2));
}

// PARLEY.RULES CAT [category] | HASH password | LOGIN record password | CHECK record word+ |
//              CHANNEL record name | PATTERN record name
// The port runs these on an empty object of its own, so that no password leaves the node.
CommandReply run_parley_rules(Call& call) {
  const std::string_view what = call.words[1];
  const Words words = call.words.subspan(2);
  if (is_word(what, "cat") && words.size() <= 1) return category_reply(call, words);
  if (is_word(what, "hash") && words.size() == 1) return {password_hash(words[0])};
  if (words.size() < 2 || words[0].size() > User::record_size_max) return syntax_error();
  if (is_word(what, "login"))
    return {may_parse(call, words[0].size()) && User{words[0]}.accepts(words[1])};
  if (is_word(what, "channel") || is_word(what, "pattern")) {
    return {permits_subscription(words[0], words[1], is_word(what, "pattern"))};
  }
  if (!is_word(what, "check")) return syntax_error();
  const std::optional<Denial> denial = metered_denial(call, words[0], words.subspan(1));
  if (!denial) return ok_reply();
  return {CommandReply::Array{text_reply(denial->reason_name()), text_reply(denial->object),
                              denial->for_client(call.moment)}};
}

}  // namespace parley::kv::server
