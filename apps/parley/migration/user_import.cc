// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/user_import.h"

#include <iterator>
#include <sstream>

#include "apps/kv/access/inert_rules.h"
#include "apps/parley/migration/key_content.h"
#include "core/text/text.h"

namespace parley::migration {
namespace {

/// The flag of a user that nobody has changed since it was copied.
constexpr std::string_view copied_user_flag = "copied";

/// The rules of each user in a reply to ACL LIST.
std::map<std::string, Words> users_in(const CommandReply& lines) {
  std::map<std::string, Words> users;
  for (const CommandReply& line : reply_items(lines)) {
    std::istringstream text{reply_string(line)};
    const Words words{std::istream_iterator<std::string>{text},
                      std::istream_iterator<std::string>{}};
    if (words.size() >= 2) users[words[1]] = {words.begin() + 2, words.end()};
  }
  return users;
}

bool has_rule(const Words& rules, std::string_view rule) {
  return std::ranges::contains(rules, rule);
}

}  // namespace

/// Servers write equal rules in different ways, so an empty store of this process rewrites them.
std::map<std::string, UserImport::SourceUser> UserImport::convert(
    const std::map<std::string, Words>& listed) const {
  RedisMirror store{served_};
  std::map<std::string, SourceUser> users;
  for (const auto& [name, rules] : listed) {
    if (name == "default") continue;
    SourceUser& user = users[name] = {rules};
    RedisWrite write{0, {"parley.acl", "setuser", name}};
    for (const std::string& rule : rules)
      write.words.push_back(resp::without_inert_rules(rule, true));
    if (const CommandReply reply = store.run(write); is_error_reply(reply))
      user.obstacle = printable(reply_string(reply));
    if (!cluster_.password.empty() && has_rule(rules, "nopass"))
      user.obstacle = "it has no password, and the cluster requires one";
  }
  for (auto& [name, rules] : users_in(store.run({0, {"parley.users", "nopass", "list"}}))) {
    if (name != "default") users[name].stored_rules = std::move(rules);
  }
  return users;
}

/// In the cluster, this user is always enabled and may do everything.
std::string UserImport::difference_of_default(const Words& rules) const {
  if (has_rule(rules, "off")) return "is disabled only at the source";
  if (has_rule(rules, "nopass") != cluster_.password.empty()) {
    return cluster_.password.empty()
               ? "has a password only at the source; set auth_file in [resp]"
               : "has a password only in the cluster; give it to the applications";
  }
  const std::string hash =
      reply_string(RedisMirror{served_}.run({0, {"parley.rules", "hash", cluster_.password}}));
  if (!cluster_.password.empty() && !has_rule(rules, '#' + hash))
    return "has another password in the cluster; give it to the applications";
  const bool is_limited = !has_rule(rules, "~*") || !has_rule(rules, "+@all") ||
                          has_rule(rules, "resetchannels") ||
                          std::ranges::any_of(rules, [](const std::string& rule) {
                            return rule.starts_with('-') || rule.starts_with("db=");
                          });
  return is_limited ? "has all permissions only in the cluster" : "";
}

bool UserImport::is_copy(RedisConnection& node, const std::string& name, const Words& rules) const {
  // Below cluster version 7 there is no flag.
  if (const auto copied = copied_.find(name); copied != copied_.end() && copied->second == rules)
    return true;
  const CommandReply fields = node.require({"ACL", "GETUSER", name});
  const std::span<const CommandReply> items = reply_items(fields);
  return items.size() >= 2 && std::ranges::any_of(reply_items(items[1]), [](const auto& flag) {
           return reply_string(flag) == copied_user_flag;
         });
}

/// Returns why the cluster has refused the user, or nothing.
std::string UserImport::copy(RedisConnection& node, const std::string& name,
                             const SourceUser& user) {
  Words words{"ACL", "SETUSER", name, "reset"};
  words.insert(words.end(), user.rules.begin(), user.rules.end());
  words.emplace_back(copied_user_flag);
  node.send(words);
  CommandReply reply = node.read_reply();
  if (is_error_reply(reply)) {
    words.pop_back();
    node.send(words);
    reply = node.read_reply();
  }
  if (!node.status()) return node.status().error().message;
  if (is_error_reply(reply)) return printable(reply_string(reply));
  copied_[name] = user.stored_rules;
  fmt::print(stderr, "copied the user {}\n", quoted_word(name));
  return {};
}

std::vector<std::string> UserImport::reconcile(bool may_change) {
  RedisConnection server{source_};
  const std::map<std::string, Words> listed = users_in(server.require({"ACL", "LIST"}));
  const std::unique_ptr<RedisConnection> node = connect_to_cluster(cluster_);
  const std::map<std::string, Words> ours = users_in(node->require({"ACL", "LIST"}));
  if (const Status read = server.status() ? node->status() : server.status(); !read)
    return {"the users can be neither copied nor compared: " + read.error().message};
  std::vector<std::string> differences;
  const auto name_user = [&](const std::string& name, const std::string& difference) {
    if (!difference.empty())
      differences.push_back(fmt::format("the user {} {}", quoted_word(name), difference));
  };
  if (const auto found = listed.find("default"); found != listed.end())
    name_user("default", difference_of_default(found->second));
  for (const auto& [name, user] : convert(listed)) {
    const auto own = ours.find(name);
    if (own != ours.end() && own->second == user.stored_rules) {
      if (is_copy(*node, name, own->second)) copied_[name] = own->second;
    } else if (own != ours.end() && !is_copy(*node, name, own->second)) {
      name_user(name, "has other rules or passwords in the cluster, which keeps its own");
    } else if (own == ours.end() && copied_.contains(name)) {
      name_user(name, "was deleted in the cluster");
    } else {
      const std::string why =
          user.obstacle.empty() && may_change ? copy(*node, name, user) : user.obstacle;
      if (!why.empty()) name_user(name, "cannot be copied: " + why);
    }
  }
  for (const auto& [name, rules] : ours) {
    if (listed.contains(name) || name == "default") continue;
    // The copy of an earlier follow may have come from another source.
    if (may_change && copied_.contains(name) && is_copy(*node, name, rules)) {
      node->require({"ACL", "DELUSER", name});
      if (node->status()) fmt::print(stderr, "deleted the user {}\n", quoted_word(name));
    } else {
      name_user(name, "exists only in the cluster");
    }
  }
  if (!node->status())
    differences.push_back("some users could not be compared: " + node->status().error().message);
  return differences;
}

}  // namespace parley::migration
