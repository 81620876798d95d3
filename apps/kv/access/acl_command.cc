// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/access/acl_command.h"

#include "apps/kv/access/inert_rules.h"
#include "apps/kv/access/secrets.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr Subcommand acl_commands[] = {
    {"cat", -2}, {"deluser", -3}, {"dryrun", -4}, {"genpass", -2}, {"getuser", 3}, {"list", 2},
    {"load", 2}, {"log", -2},     {"save", 2},    {"setuser", -3}, {"users", 2},   {"whoami", 2}};

CommandReply generate_password(SessionHost& host, const Words& words) {
  if (words.size() > 3) return failure("ERR wrong number of arguments for 'acl|genpass' command");
  const std::optional<std::int64_t> bits = words.size() == 2 ? 256 : integer_of(words[2]);
  if (!bits) return not_an_integer();
  if (*bits < 1 || *bits > 4'096) {
    return failure(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive "
        "number up to 4096");
  }
  std::string digits;
  while (4 * std::ssize(digits) < *bits) {
    const std::optional<std::uint64_t> number = host.draw_secret();
    if (!number) return failure("ERR this node has no source of entropy");
    digits += "0123456789abcdef"[*number % 16];
  }
  return bulk_reply(std::move(digits));
}

Words with_hashed_passwords(const PortFacts& facts, Words words, std::uint32_t cluster_version) {
  for (std::string& rule : std::span{words}.subspan(3)) {
    if (!rule.starts_with('>') && !rule.starts_with('<')) {
      rule = without_inert_rules(rule, cluster_version >= valkey::cluster_version);
      continue;
    }
    const CommandReply hash = facts.commands.ask_empty({"PARLEY.RULES", "HASH", rule.substr(1)});
    rule = std::string(1, rule[0] == '>' ? '#' : '!').append(text_in(hash));
  }
  return words;
}

/// The store's command for ACL SETUSER or DELUSER.
Words acl_change_of(const PortFacts& facts, Words words, std::uint32_t cluster_version) {
  words.front() = "PARLEY.ACL";
  if (equal_words(words[1], "DELUSER")) return words;
  return with_hashed_passwords(facts, std::move(words), cluster_version);
}

/// No rule looks beyond the subcommand of a command that is unknown or takes a password.
void redact_dry_run(const PortFacts& facts, std::span<std::string> tried) {
  const OwnCommand* const own = find_own_command(tried[0]);
  if (own != nullptr ? !may_hold_secret(tried) : facts.commands.find(tried[0]) != nullptr) return;
  const std::size_t names = own != nullptr && has_subcommands(own->id) ? 2 : 1;
  for (std::size_t i = 0; i < tried.size(); ++i)
    tried[i] = i < names ? shown_name(tried[i]) : std::string{redacted_word};
}

}  // namespace

std::size_t position_of_called_name(const PortFacts& facts, std::string_view second) {
  const bool is_name = facts.served.contains(second) || facts.programs.contains(second);
  return second == "ID" || (equal_words(second, "ID") && !is_name) ? 4 : 1;
}

Words words_for_rules(const PortFacts& facts, const OwnCommand& command, WordViews words,
                      std::string_view used) {
  using Id = OwnCommandId;
  std::string_view object = used;
  if (command.id == Id::Call && words.size() > 1) {
    object = words[std::min(position_of_called_name(facts, words[1]), words.size() - 1)];
  } else if (command.id == Id::Read && words.size() > 1) {
    object = words[1];
  } else if (command.id != Id::Pull && command.id != Id::Invoke && command.id != Id::Push) {
    return {};
  }
  if (object != facts.object_name) return {std::string{command.name}, key_of_object(object)};
  // The store checks the command that such a call carries.
  const WordViews head = words.first(std::min<std::size_t>(words.size(), 2));
  return {head.begin(), head.end()};
}

Words acl_query(const PortFacts& facts, const Words& words, std::uint32_t cluster_version) {
  if (check_subcommand(words, acl_commands)) return {};
  const std::string name = lower_case(words[1]);
  Words query = words;
  constexpr std::size_t tried_at = 3;
  const OwnCommand* const tried = name == "dryrun" ? find_own_command(words[tried_at]) : nullptr;
  if (tried != nullptr) {
    const std::vector<std::string_view> views{words.begin() + tried_at, words.end()};
    const Words checked = words_for_rules(facts, *tried, views, facts.object_name);
    if (!checked.empty()) query.resize(tried_at);
    query.insert(query.end(), checked.begin(), checked.end());
  }
  if (name == "dryrun") redact_dry_run(facts, std::span{query}.subspan(tried_at));
  if (name == "list" || name == "users" || name == "getuser" || name == "dryrun") {
    query.front() = facts.password.empty() ? "NOPASS" : "PASSWORD";
    query.insert(query.begin(), "PARLEY.USERS");
    return query;
  }
  if (name != "setuser" && name != "deluser") return {};
  query = acl_change_of(facts, words, cluster_version);
  return refusal_of_carried(facts.object, facts.commands, query) ? Words{} : query;
}

CommandReply answer_acl(const PortFacts& facts, SessionHost& host, const Login& login,
                        const Consultation& asked) {
  const Words& words = asked.words;
  if (auto refusal = check_subcommand(words, acl_commands)) return *std::move(refusal);
  if (asked.stored) return *asked.stored;
  const std::string name = lower_case(words[1]);
  if (name == "whoami") return bulk_reply(login.name());
  if (name == "log") return host.denials.answer(words, host.steady_time());
  if (name == "genpass") return generate_password(host, words);
  // Every change of a user is durable already.
  if (name == "save") return ok_reply();
  if (name == "load")
    return failure("ERR there is no ACL file: the users are in the replicated store");
  if ((name == "setuser" || name == "deluser") && facts.has_shared_state()) {
    const Words change = acl_change_of(facts, words, host.cluster_version());
    if (auto refusal = refusal_of_carried(facts.object, facts.commands, change))
      return *std::move(refusal);
  }
  if (name == "setuser" || name == "deluser" || facts.commands.find("parley.users") == nullptr) {
    return failure("ERR users need " + std::string{shared_state_needs});
  }
  if (name != "cat")
    return facts.commands.ask_empty(acl_query(facts, words, host.cluster_version()));
  Words question = words;
  question.front() = "PARLEY.RULES";
  return facts.commands.ask_empty(question);
}

std::string_view user_named_by(const Words& words) {
  if (equal_words(words[0], "AUTH"))
    return words.size() == 3 ? std::string_view{words[1]} : default_user;
  for (std::size_t i = 2; i + 2 < words.size(); i += 2) {
    if (equal_words(words[i], "AUTH")) return words[i + 1];
  }
  return default_user;
}

bool needs_current_rules(OwnCommandId command, WordViews words) {
  using Id = OwnCommandId;
  for (const Id harmless :
       {Id::Ping, Id::Echo, Id::Select, Id::Multi, Id::Exec, Id::Discard, Id::Watch, Id::Unwatch,
        Id::Info, Id::Role, Id::Sentinel, Id::Cluster, Id::Status, Id::Unsubscribe,
        Id::PatternUnsubscribe, Id::ShardUnsubscribe}) {
    if (command == harmless) return false;
  }
  return command != Id::Client || words.size() < 2 || !equal_words(words[1], "CACHING");
}

}  // namespace parley::resp
