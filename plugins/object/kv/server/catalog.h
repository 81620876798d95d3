// SPDX-License-Identifier: Apache-2.0
//
// What access control knows about commands: their categories, their subcommands, and how they use
// their keys and channels. It also covers the commands that the Redis port answers itself, because
// one list of rules governs both. Replicas decide by it, so a change needs a new cluster version.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "plugins/object/kv/arguments.h"

namespace parley::kv {
struct CommandSpec;
}

namespace parley::kv::server {

inline constexpr std::array category_names = std::to_array<std::string_view>(
    {"keyspace", "read",   "write",       "set",       "sortedset",  "list",        "hash",
     "string",   "bitmap", "hyperloglog", "geo",       "stream",     "pubsub",      "admin",
     "fast",     "slow",   "blocking",    "dangerous", "connection", "transaction", "scripting"});

/// One bit for each of category_names, and one for `all`.
using Categories = std::uint32_t;

/// Removes and returns the text up to the first separator.
constexpr std::string_view take_token(std::string_view& text, char separator = ' ') {
  const std::string_view token = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), token.size() + 1));
  return token;
}

/// `names` are in lower case, with spaces between them. Unknown ones add nothing.
constexpr Categories categories_named(std::string_view names) {
  Categories categories = 0;
  while (!names.empty()) {
    const std::string_view name = take_token(names);
    if (name == "all") categories |= 1U << category_names.size();
    for (std::size_t i = 0; i < category_names.size(); ++i) {
      if (category_names[i] == name) categories |= 1U << i;
    }
  }
  return categories;
}

/// `command` or `command|subcommand`, in lower case.
std::string full_name_of(Words words);
bool has_subcommands(std::string_view name);
/// 0 for an unknown name, and for a command that only the default user may send.
Categories categories_of(std::string_view full_name);
/// Whether the catalog has the command at that cluster version.
bool is_in_catalog(std::string_view full_name, std::uint32_t cluster_version);
std::vector<std::string> commands_in(Categories categories);

struct KeyUse {
  std::string_view key;
  std::string_view flags;  ///< As COMMAND GETKEYSANDFLAGS names them: "RW access update".

  bool needs_read() const { return flags.contains("access"); }
  bool needs_write() const { return !flags.starts_with("RO"); }
};

/// How one command uses its keys. It looks the command up once.
class KeyUses {
 public:
  /// `name` is that of the first word, in lower case.
  explicit KeyUses(std::string_view name);
  /// Replaces the content of `uses`. The words after the first may be malformed.
  void list(Words words, std::vector<KeyUse>& uses) const;

 private:
  enum class Kind : std::uint8_t { None, Plain, WithOptions, Watch, ObjectCall };

  const CommandSpec* spec_;
  Kind kind_ = Kind::None;
  std::string_view first_;  ///< The flags of the first key,
  std::string_view others_;
};

/// Whether an option of the command may name a key.
bool has_key_options(std::string_view name);
/// Whether the command reads the values of keys that it does not name.
bool reads_unnamed_keys(std::string_view name, Words words);
Words channels_of(std::string_view name, Words words);

}  // namespace parley::kv::server
