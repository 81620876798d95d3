// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/server/database_rules.h"

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/server/catalog.h"

namespace parley::kv::server {

bool is_database_rule(std::string_view rule) {
  return is_word(rule, "alldbs") || is_word(rule, "resetdbs") || is_word(rule.substr(0, 3), "db=");
}

std::string_view parse_database_rule(std::string_view rule, Databases& permitted) {
  permitted.reset();
  if (rule.empty() || is_word(rule, "alldbs")) permitted.set();
  if (rule.ends_with('=') || rule.ends_with(',')) return "Syntax error";
  for (take_token(rule, '='); !rule.empty();) {
    const std::optional<std::int64_t> number = parse_integer(take_token(rule, ','));
    if (!number) return "Syntax error";
    const auto database = static_cast<std::size_t>(*number);
    if (database >= databases_count) return "The provided database ID is out of range";
    permitted.set(database);
  }
  return {};
}

std::string print_database_rule(Databases permitted) {
  if (permitted.all()) return "alldbs";
  std::string rule;
  for (std::size_t number = 0; number < databases_count; ++number) {
    if (permitted[number]) rule.append(rule.empty() ? "db=" : ",").append(std::to_string(number));
  }
  return rule.empty() ? "resetdbs" : rule;
}

std::string_view database_rule_in(std::string_view rules) {
  // A rule about channels always precedes it, and one about commands follows.
  const std::size_t at = std::min(rules.find(" db="), rules.find(" resetdbs"));
  if (at == std::string_view::npos) return {};
  rules.remove_prefix(at + 1);
  return take_token(rules);
}

Databases databases_named_by(std::string_view name, Words words) {
  Databases named;
  const auto add = [&](std::size_t index) {
    if (index >= words.size()) return;
    const auto number = static_cast<std::size_t>(parse_integer(words[index]).value_or(-1));
    if (number < databases_count) named.set(number);
  };
  if (name == "flushall" || (!name.starts_with("sort") && reads_unnamed_keys(name, words)))
    named.set();
  if (name == "select" || name == "swapdb") add(1);
  if (name == "move" || name == "swapdb") add(2);
  for (std::size_t i = 3; name == "copy" && i < words.size(); ++i) {
    if (is_word(words[i], "db")) add(i + 1);
  }
  if (name == "parley.exec" && words.size() > 1) {
    const Transaction transaction = parse_transaction(words).value_or(Transaction{});
    for (const Transaction::Watched& watched : transaction.watched) named.set(watched.database);
  }
  return named;
}

}  // namespace parley::kv::server
