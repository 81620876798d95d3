// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/user_import.h"

#include <iterator>
#include <sstream>

#include "apps/parley/migration/redis_mirror.h"

namespace parley::migration {
namespace {

/// `words` are a line of ACL LIST. Returns why the user was left out, or nothing.
std::string import_user(Words words, const client::Options& cluster) {
  if (!cluster.password.empty() && std::ranges::count(words, std::string_view{"nopass"}) > 0)
    return "it has no password, and the cluster requires one";
  const std::string name = words[1];
  words.front() = "SETUSER";
  words.insert(words.begin(), "ACL");
  std::string why;
  for (const std::string& place : cluster.nodes) {
    RedisConnection node{{.place = place, .password = cluster.password, .tls = cluster.tls}};
    if (!reply_items(node.require({"ACL", "GETUSER", name})).empty())
      return "the cluster already has a user of that name";
    node.require(words);
    if (node.status()) return {};
    why = node.status().error().message;
  }
  return why;
}

}  // namespace

void import_users(const RedisAddress& source, const client::Options& cluster) {
  RedisConnection server{source};
  const CommandReply lines = server.require({"ACL", "LIST"});
  if (!server.status())
    fmt::print(stderr, "warning: no users were copied: {}\n", server.status().error().message);
  for (const CommandReply& line : reply_items(lines)) {
    std::istringstream text{reply_string(line)};
    const Words words{std::istream_iterator<std::string>{text},
                      std::istream_iterator<std::string>{}};
    if (words.size() < 2 || words[1] == "default") continue;
    if (const std::string why = import_user(words, cluster); !why.empty()) {
      fmt::print(stderr, "warning: the user {} was not copied: {}\n", quoted_word(words[1]), why);
    } else {
      fmt::print(stderr, "copied the user {}\n", quoted_word(words[1]));
    }
  }
}

}  // namespace parley::migration
