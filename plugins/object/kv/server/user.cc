// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/server/user.h"

#include <botan/hash.h>

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/digest.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/server/catalog.h"
#include "plugins/object/kv/server/patterns.h"

namespace parley::kv::server {
namespace {

constexpr std::string_view bad_rule = "Syntax error";

std::string joined_rules(const std::vector<std::string>& rules) {
  std::string text;
  for (const std::string& rule : rules) text.append(text.empty() ? "" : " ").append(rule);
  return text;
}

}  // namespace

std::string_view Selector::apply(std::string_view rule) {
  constexpr std::pair<std::string_view, std::string_view> aliases[] = {
      {"allkeys", "~*"}, {"allchannels", "&*"}, {"allcommands", "+@all"}, {"nocommands", "-@all"}};
  for (const auto& [alias, meaning] : aliases) {
    if (is_word(rule, alias)) rule = meaning;
  }
  if (rule.empty()) return {};
  // White space separates the parts of a record.
  if (rule.find_first_of(std::string_view{" \t\n\v\f\r\0", 7}) != std::string_view::npos)
    return bad_rule;
  if (rule.size() > stored_pattern_size_max) return "A rule has at most 1024 bytes";
  if (rule[0] == '~' || rule[0] == '%') return add_keys(rule);
  if (rule[0] == '&') return add_channels(rule);
  if (rule[0] == '+' || rule[0] == '-') return add_commands(lower_case(rule));
  if (cluster_version_ >= version_with_valkey_data && is_database_rule(rule))
    return parse_database_rule(rule, databases_);
  if (!is_word(rule, "resetkeys") && !is_word(rule, "resetchannels")) return bad_rule;
  (is_word(rule, "resetkeys") ? keys_ : channels_).clear();
  return {};
}

std::string_view Selector::add_keys(std::string_view rule) {
  const std::size_t tilde = rule.find('~');
  if (tilde == std::string_view::npos) return bad_rule;
  const std::string_view pattern = rule.substr(tilde);
  const std::string letters = tilde == 0 ? "rw" : lower_case(rule.substr(1, tilde - 1));
  if (letters.empty() || letters.find_first_not_of("rw") != std::string::npos) return bad_rule;
  if (rule == "~*") keys_.clear();
  if (keys_.size() == 1 && keys_[0] == "~*") {
    return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not "
           "have any effect. Try 'resetkeys' to start with an empty list of patterns";
  }
  std::string added = !letters.contains('w') ? "%R" : !letters.contains('r') ? "%W" : "";
  added += pattern;
  const auto same = std::ranges::find(
      keys_, pattern, [](std::string_view key) { return key.substr(key.find('~')); });
  if (same == keys_.end()) {
    keys_.push_back(std::move(added));
  } else if (*same != added) {
    *same = pattern;
  }
  if (std::ranges::contains(keys_, std::string_view{"~*"})) keys_.assign(1, "~*");
  return {};
}

std::string_view Selector::add_channels(std::string_view rule) {
  if (rule == "&*") channels_.clear();
  if (channels_.size() == 1 && channels_[0] == "&*") {
    return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does "
           "not have any effect. Try 'resetchannels' to start with an empty list of channels";
  }
  if (!std::ranges::contains(channels_, rule)) channels_.emplace_back(rule);
  return {};
}

std::string_view Selector::add_commands(std::string_view rule) {
  const std::string_view name = rule.substr(1);
  std::string_view argument = name;
  const std::string_view command = take_token(argument, '|');
  // Any other command can be permitted for one first argument, as in +select|0.
  const bool limits_argument = rule[0] == '+' && !argument.empty() && !has_subcommands(command);
  const bool is_known = name.starts_with('@')
                            ? categories_named(name.substr(1)) != 0
                            : is_in_catalog(limits_argument ? command : name, cluster_version_);
  if (!is_known || command.empty()) return "Unknown command or category name in ACL";
  std::erase_if(commands_, [&](std::string_view earlier) {
    earlier.remove_prefix(1);
    return name == "@all" || earlier == name || take_token(earlier, '|') == name;
  });
  commands_.emplace_back(rule);
  return {};
}

std::string Selector::text() const {
  std::vector<std::string> rules = keys_;
  if (channels_.empty() || channels_[0] != "&*") rules.emplace_back("resetchannels");
  rules.insert(rules.end(), channels_.begin(), channels_.end());
  if (!databases_.all()) rules.push_back(print_database_rule(databases_));
  rules.insert(rules.end(), commands_.begin(), commands_.end());
  return joined_rules(rules);
}

CommandReply::Map Selector::fields(bool with_databases) const {
  CommandReply::Map all{{text_reply("commands"), text_reply(joined_rules(commands_))},
                        {text_reply("keys"), text_reply(joined_rules(keys_))},
                        {text_reply("channels"), text_reply(joined_rules(channels_))}};
  if (with_databases || !databases_.all())
    all.emplace_back(text_reply("databases"),
                     text_reply(databases_.none() ? "" : print_database_rule(databases_)));
  return all;
}

User::User(std::string_view record, std::uint32_t cluster_version)
    : cluster_version_(cluster_version) {
  for (int line = 0; line < 2; ++line) {
    for (std::string_view rules = take_token(record, '\n'); !rules.empty();) {
      const std::string_view rule = take_token(rules);
      if (rule == copy_flag) {
        is_copy_ = true;
      } else {
        apply(rule);
      }
    }
  }
  while (!record.empty()) add_selector(take_token(record, '\n'));
}

std::optional<CommandReply> User::apply_all(Words rules) {
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const std::string_view first = rules[i];
    std::string rule{first};
    // A selector may be spread over several words.
    while (rule.starts_with('(') && !rule.ends_with(')')) {
      if (++i == rules.size()) {
        return error("Unmatched parenthesis in acl selector starting at '" + printable(first) +
                     "'.");
      }
      rule.append(" ").append(rules[i]);
    }
    if (const std::string_view wrong = apply(rule); !wrong.empty()) {
      return error("Error in ACL SETUSER modifier '" + printable(rule) +
                   "': " + std::string{wrong});
    }
  }
  return std::nullopt;
}

std::string_view User::apply(std::string_view rule) {
  if (rule.starts_with('#') || rule.starts_with('!')) return change_password(rule);
  if (rule.starts_with('(')) return add_selector(rule.substr(1, rule.size() - 2));
  if (is_word(rule, "on") || is_word(rule, "off")) {
    is_enabled_ = is_word(rule, "on");
  } else if (is_word(rule, "nopass") || is_word(rule, "resetpass")) {
    takes_any_password_ = is_word(rule, "nopass");
    hashes_.clear();
  } else if (is_word(rule, "reset")) {
    *this = User{"", cluster_version_};
  } else if (is_word(rule, "clearselectors")) {
    selectors_.erase(selectors_.begin() + 1, selectors_.end());
  } else if (!is_word(rule, "sanitize-payload") && !is_word(rule, "skip-sanitize-payload")) {
    // Those two have no effect, because RESTORE checks every payload.
    return selectors_.front().apply(rule);
  }
  return {};
}

std::string_view User::change_password(std::string_view rule) {
  const std::string_view hash = rule.substr(1);
  if (hash.size() != 64 || hash.find_first_not_of("0123456789abcdef") != std::string_view::npos) {
    return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
           "characters";
  }
  if (rule[0] == '!') {
    return std::erase(hashes_, hash) > 0
               ? ""
               : "The password you are trying to remove from the user does not exist";
  }
  if (!std::ranges::contains(hashes_, hash)) hashes_.emplace_back(hash);
  takes_any_password_ = false;
  return {};
}

std::string_view User::add_selector(std::string_view rules) {
  Selector& selector = selectors_.emplace_back(cluster_version_);
  std::string_view wrong;
  while (!rules.empty() && wrong.empty()) wrong = selector.apply(take_token(rules));
  return wrong;
}

bool User::accepts(std::string_view password) const {
  const std::string given = password_hash(password);
  bool is_known = takes_any_password_;
  for (const std::string& hash : hashes_) {
    // The time must not depend on where the hashes differ.
    int difference = 0;
    for (std::size_t i = 0; i < hash.size(); ++i) difference |= hash[i] ^ given[i];
    is_known |= difference == 0;
  }
  return is_enabled_ && is_known;
}

std::string User::login_text() const {
  std::string text = is_enabled_ ? "on" : "off";
  if (takes_any_password_) text += " nopass";
  for (const std::string& hash : hashes_) text.append(" #").append(hash);
  return text;
}

std::string User::record() const {
  std::string text = login_text();
  if (is_copy_) text.append(" ").append(copy_flag);
  for (const Selector& selector : selectors_) text.append("\n").append(selector.text());
  return text;
}

std::string User::description() const {
  std::string text = login_text().append(" ").append(selectors_.front().text());
  for (const Selector& selector : std::span{selectors_}.subspan(1))
    text.append(" (").append(selector.text()).append(")");
  return text;
}

CommandReply User::fields(bool with_databases) const {
  CommandReply::Array flags{text_reply(is_enabled_ ? "on" : "off")};
  if (takes_any_password_) flags.push_back(text_reply("nopass"));
  if (is_copy_) flags.push_back(text_reply(copy_flag));
  CommandReply::Array hashes(hashes_.size());
  std::ranges::transform(hashes_, hashes.begin(), text_reply);
  CommandReply::Array selectors;
  for (const Selector& selector : std::span{selectors_}.subspan(1))
    selectors.push_back({selector.fields(with_databases)});
  CommandReply::Map all;
  all.emplace_back(text_reply("flags"), CommandReply{std::move(flags), CommandReply::Shape::Set});
  all.emplace_back(text_reply("passwords"), CommandReply{std::move(hashes)});
  for (auto& field : selectors_.front().fields(with_databases)) all.push_back(std::move(field));
  all.emplace_back(text_reply("selectors"), CommandReply{std::move(selectors)});
  return {std::move(all)};
}

std::string password_hash(std::string_view password) {
  const std::unique_ptr<Botan::HashFunction> hash = Botan::HashFunction::create("SHA-256");
  PARLEY_ASSERT(hash != nullptr);
  hash->update(view_of(password).data(), password.size());
  std::array<std::uint8_t, 32> digest{};
  hash->final(digest.data());
  return to_hex(digest);
}

}  // namespace parley::kv::server
