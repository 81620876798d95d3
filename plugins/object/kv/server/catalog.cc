// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/server/catalog.h"

#include <algorithm>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/key_positions.h"

namespace parley::kv::server {
namespace {

/// Whether the name is among those of the list, which has spaces between them.
bool is_listed(std::string_view name, std::string_view list) {
  if (name.empty() || name.contains(' ')) return false;
  for (std::size_t at = list.find(name); at != std::string_view::npos;
       at = list.find(name, at + 1)) {
    const std::size_t end = at + name.size();
    if ((at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' ')) return true;
  }
  return false;
}

struct CategoryRow {
  constexpr CategoryRow(std::string_view of, std::string_view listed, std::string_view named,
                        std::uint32_t version = 0)
      : parent(of),
        names(listed),
        categories(categories_named(named) | categories_named("all")),
        since(version) {}

  std::string_view parent;  ///< If it is not empty, the names are its subcommands.
  std::string_view names;
  Categories categories;
  std::uint32_t since;  ///< The cluster version from which rules can name the commands.
};

constexpr std::string_view administration = "admin slow dangerous";

/// What does not follow from the group and the flags of a CommandSpec.
constexpr CategoryRow category_rows[] = {
    {"", "auth echo hello ping quit readonly readwrite reset select", "fast connection"},
    {"", "command wait waitaof parley.status parley.use", "slow connection"},
    {"", "discard multi unwatch watch", "fast transaction"},
    {"", "exec parley.batch parley.db parley.exec parley.tick", "slow transaction"},
    {"", "parley.version parley.watch", "fast transaction"},
    {"", "parley.call", "write slow"},
    {"", "parley.invoke parley.pull parley.push", "write slow dangerous"},
    {"", "parley.read", "read slow blocking", version_with_program_reads},
    {"", "publish spublish", "pubsub fast"},
    {"", "psubscribe punsubscribe ssubscribe subscribe sunsubscribe unsubscribe", "pubsub slow"},
    {"", "monitor replconf sync", administration},
    {"", "role", "admin fast dangerous"},
    {"", "info", "slow dangerous"},
    {"", "time", "fast"},
    {"", "dbsize", "keyspace read fast"},
    {"", "keys", "keyspace read slow dangerous"},
    {"", "flushall flushdb restore", "keyspace write slow dangerous"},
    {"", "swapdb", "keyspace write fast dangerous"},
    {"", "sort", "write set sortedset list slow dangerous"},
    {"", "sort_ro", "read set sortedset list slow dangerous"},
    {"", "pfcount", "read hyperloglog slow"},
    {"", "pfdebug", "write hyperloglog admin slow dangerous"},
    {"", "pfselftest", "hyperloglog admin slow dangerous"},
    {"acl", "cat genpass help whoami", "slow"},
    {"acl", "deluser dryrun getuser list load log save setuser users", administration},
    {"client",
     "caching getname getredir help id info no-touch on-outage reply setinfo setname tracking "
     "trackinginfo",
     "slow connection"},
    {"client", "kill list no-evict pause unblock unpause", "admin slow dangerous connection"},
    {"cluster", "help info keyslot myid nodes shards slots", "slow"},
    {"command", "count docs getkeys getkeysandflags help info list", "slow connection"},
    {"config", "get resetstat rewrite set", administration},
    {"config", "help", "slow"},
    {"function", "delete flush load restore", "write slow scripting"},
    {"function", "dump help kill list stats", "slow scripting"},
    {"latency", "doctor histogram history latest reset", administration},
    {"latency", "help", "slow"},
    {"memory", "usage", "read slow"},
    {"memory", "help", "slow"},
    {"object", "encoding freq idletime refcount", "keyspace read slow"},
    {"object", "help", "keyspace slow"},
    {"pubsub", "channels numpat numsub shardchannels shardnumsub", "pubsub slow"},
    {"pubsub", "help", "slow"},
    {"script", "debug exists flush help kill load", "slow scripting"},
    {"sentinel",
     "ckquorum get-master-addr-by-name help master masters myid replicas sentinels slaves",
     "slow connection"},
    {"slowlog", "get len reset", administration},
    {"slowlog", "help", "slow"},
    {"xgroup", "create createconsumer delconsumer destroy setid", "write stream slow"},
    {"xgroup", "help", "stream slow"},
    {"xinfo", "consumers groups stream", "read stream slow"},
    {"xinfo", "help", "stream slow"},
};

/// Commands of Redis that Parley lacks. Existing rules often forbid them, and must stay valid.
constexpr std::string_view absent_commands =
    "asking bgrewriteaof bgsave debug failover lastsave lolwut migrate module psync replicaof "
    "restore-asking save shutdown slaveof";

Categories categories_of_spec(const CommandSpec& spec) {
  const auto named_if = [&](CommandFlag flag, std::string_view name) {
    return (spec.flags & flag) != 0 ? categories_named(name) : 0;
  };
  const std::string_view group = spec.group == "generic"      ? "keyspace"
                                 : spec.group == "sorted-set" ? "sortedset"
                                                              : spec.group;
  return categories_named(group) | named_if(reads, "read") | named_if(writes, "write") |
         named_if(blocks, "blocking") |
         categories_named((spec.flags & fast) != 0 ? "all fast" : "all slow");
}

struct KeyRow {
  std::string_view names;
  std::string_view first;
  std::string_view others = first;
};

constexpr std::string_view key_is_read = "RO access";
constexpr std::string_view key_is_changed = "RW access update";
constexpr std::string_view key_is_overwritten = "OW update";

/// Any other command reads its keys, and also changes them unless it has the flag `reads`.
constexpr KeyRow key_rows[] = {
    {"mset msetex psetex restore set setex", key_is_overwritten},
    {"exists hexists hlen hstrlen llen memory object scard sismember strlen touch type xlen zcard "
     "parley.version parley.watch",
     "RO"},
    {"msetnx setnx", "OW insert"},
    {"append hsetnx linsert lpush lpushx pfadd rpush rpushx sadd", "RW insert"},
    {"expire expireat geoadd hexpire hexpireat hmset hpersist hpexpire hpexpireat hset hsetex lset "
     "persist pexpire pexpireat setrange xack xadd xgroup xsetid zadd",
     "RW update"},
    {"del unlink", "RM delete"},
    {"hdel lrem ltrim srem xdel xtrim zrem zremrangebylex zremrangebyrank zremrangebyscore",
     "RW delete"},
    {"blmpop blpop brpop bzmpop bzpopmax bzpopmin getdel lmpop lpop rpop spop zmpop zpopmax "
     "zpopmin",
     "RW access delete"},
    {"bitop geosearchstore sdiffstore sinterstore sunionstore zdiffstore zinterstore zrangestore "
     "zunionstore",
     key_is_overwritten, key_is_read},
    {"pfmerge", "RW access insert", key_is_read},
    {"copy georadius georadiusbymember sort", key_is_read, key_is_overwritten},
    {"rename renamenx", "RW access delete", key_is_overwritten},
    {"blmove brpoplpush lmove rpoplpush smove", "RW access delete", "RW insert"},
    {"eval_ro evalsha_ro fcall_ro pfcount", key_is_read},
};

KeyRow key_row_of(const CommandSpec& spec) {
  for (const KeyRow& row : key_rows) {
    if (is_listed(spec.name, row.names)) return row;
  }
  return {{}, (spec.flags & reads) != 0 ? key_is_read : key_is_changed};
}

/// Whether an option of SET reveals the old value.
bool set_compares(Words words) {
  return std::ranges::any_of(words.subspan(3), [](std::string_view word) {
    return is_word(word, "get") || is_word(word.substr(0, 2), "if");
  });
}

/// Whether the second word is always there, and is the command's only key.
bool has_one_key(const CommandSpec& spec) {
  return spec.first_key == 1 && spec.last_key == 1 && spec.key_count_at == 0 &&
         spec.more_keys == nullptr && (spec.arity > 1 || spec.arity < -1);
}

/// Keeps the first key, and adds the last destination that an option names.
void use_key_options(std::string_view name, Words words, std::vector<KeyUse>& uses) {
  uses.resize(1);
  for (std::size_t i = name.starts_with("sort") ? 2 : 5; i + 1 < words.size(); ++i) {
    if (is_word(words[i], "by") || is_word(words[i], "get")) {
      ++i;
    } else if (is_word(words[i], "store") || is_word(words[i], "storedist")) {
      uses.resize(1);
      uses.push_back({words[++i], key_is_overwritten});
    }
  }
}

const CategoryRow* category_row_of(std::string_view name) {
  const std::string_view parent = !name.contains('|') ? "" : take_token(name, '|');
  for (const CategoryRow& row : category_rows) {
    if (row.parent == parent && is_listed(name, row.names)) return &row;
  }
  return nullptr;
}

}  // namespace

bool has_subcommands(std::string_view name) {
  return !name.empty() && std::ranges::contains(category_rows, name, &CategoryRow::parent);
}

std::string full_name_of(Words words) {
  constexpr std::size_t size_max = 64;
  std::string name = lower_case(words[0].substr(0, size_max));
  if (words.size() == 1 || !has_subcommands(name)) return name;
  std::string full = name + '|' + lower_case(words[1].substr(0, size_max));
  if (categories_of(full) == 0) return name;
  return full;
}

Categories categories_of(std::string_view full_name) {
  if (const CategoryRow* const row = category_row_of(full_name)) return row->categories;
  if (has_subcommands(full_name)) return categories_named("all slow");
  const CommandSpec* const spec = find_command(full_name);
  if (spec == nullptr) return is_listed(full_name, absent_commands) ? categories_named("all") : 0;
  return full_name.starts_with("parley.") ? 0 : categories_of_spec(*spec);
}

bool is_in_catalog(std::string_view full_name, std::uint32_t cluster_version) {
  const CategoryRow* const row = category_row_of(full_name);
  return row == nullptr ? categories_of(full_name) != 0 : row->since <= cluster_version;
}

std::vector<std::string> commands_in(Categories categories) {
  std::vector<std::string> names;
  for (const CommandSpec& spec : command_table()) names.emplace_back(spec.name);
  for (const CategoryRow& row : category_rows) {
    const std::string prefix = row.parent.empty() ? "" : names.emplace_back(row.parent) + '|';
    for (std::string_view rest = row.names; !rest.empty();)
      names.emplace_back(prefix).append(take_token(rest));
  }
  std::erase_if(names,
                [&](const std::string& name) { return (categories_of(name) & categories) == 0; });
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

bool has_key_options(std::string_view name) {
  return is_listed(name, "sort sort_ro georadius georadiusbymember");
}

KeyUses::KeyUses(std::string_view name) : spec_(find_command(name)) {
  if (spec_ != nullptr) {
    kind_ = has_key_options(name) ? Kind::WithOptions : Kind::Plain;
    const KeyRow row = key_row_of(*spec_);
    first_ = row.first;
    others_ = row.others;
  } else if (name == "watch") {
    kind_ = Kind::Watch;
    first_ = "RO";
  } else if (name.starts_with("parley.")) {
    kind_ = Kind::ObjectCall;
    first_ = (categories_of(name) & categories_named("read")) != 0 ? key_is_read : key_is_changed;
  }
}

void KeyUses::list(Words words, std::vector<KeyUse>& uses) const {
  uses.clear();
  if (kind_ == Kind::None) return;
  if (spec_ == nullptr) {
    // For a call of another object, the port passes one key that stands for that object.
    for (const std::string_view key : words.subspan(1)) {
      if (kind_ == Kind::Watch || key.starts_with("object:")) uses.push_back({key, first_});
    }
    return;
  }
  if (!has_arity(*spec_, words.size())) return;
  if (spec_->run == run_parley_exec) {
    const Transaction transaction = parse_transaction(words).value_or(Transaction{});
    for (const Transaction::Watched& watched : transaction.watched)
      uses.push_back({watched.key, "RO"});
    return;
  }
  const std::string_view first =
      spec_->name == "set" && set_compares(words) ? key_is_changed : first_;
  if (kind_ == Kind::Plain && has_one_key(*spec_)) return uses.push_back({words[1], first});
  for_each_key(*spec_, words, [&](std::string_view key) {
    uses.push_back({key, uses.empty() ? first : others_});
  });
  if (kind_ == Kind::WithOptions) use_key_options(spec_->name, words, uses);
}

bool reads_unnamed_keys(std::string_view name, Words words) {
  if (name == "sync") return true;
  if (name == "parley.pull") return words.size() > 1 && is_word(words[1], "state");
  if (!name.starts_with("sort")) return false;
  for (std::size_t i = 2; i + 1 < words.size(); ++i) {
    const bool takes_pattern = is_word(words[i], "by") || is_word(words[i], "get");
    if (takes_pattern && words[i + 1].contains('*')) return true;
  }
  return false;
}

Words channels_of(std::string_view name, Words words) {
  if (words.size() > 1 && (name == "publish" || name == "spublish")) return words.subspan(1, 1);
  const bool subscribes = name == "subscribe" || name == "psubscribe" || name == "ssubscribe";
  return subscribes ? words.subspan(1) : Words{};
}

}  // namespace parley::kv::server
