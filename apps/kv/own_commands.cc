// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/own_commands.h"

#include <algorithm>
#include <map>

#include "apps/kv/command_words.h"
#include "apps/kv/session_host.h"
#include "apps/service/cache_inquiry.h"

namespace parley::resp {
namespace {

using Own = OwnCommandId;
using Array = CommandReply::Array;
using Map = CommandReply::Map;

constexpr OwnCommand table[] = {
    {Own::Acl, "acl", -2, false, true, "Manages users and their permissions.",
     "Users are replicated and durable, and there is no ACL file. The default user cannot be "
     "changed.",
     8},
    {Own::Asking, "asking", 1, false, true, "Follows a redirection of Redis Cluster.",
     "It changes nothing, because every node accepts every command."},
    {Own::Auth, "auth", -2, true, false, "Authenticates the connection.",
     "It is refused inside MULTI."},
    {Own::Client, "client", -2, false, true, "Names and lists connections.",
     "LIST, KILL, UNBLOCK and PAUSE cover the connections of all nodes."},
    {Own::Cluster, "cluster", -2, false, true, "Describes the nodes as a cluster.",
     "One shard has all slots, and no command is redirected. Nothing can be reconfigured. In "
     "standalone mode it is refused, as in Redis."},
    {Own::Command, "command", -1, false, true, "Describes commands.", nullptr, 8},
    {Own::CommandLog, "commandlog", -2, false, true,
     "Lists the slow and the large commands of the node.",
     "Only the default user may run it. The replies of a batch count for its first command."},
    {Own::Config, "config", -2, false, true, "Reads and changes settings.",
     "Most settings come from the deployment. Encoding settings are stored and have no effect.",
     64},
    {Own::Discard, "discard", 1, false, true, "Forgets a transaction."},
    {Own::Echo, "echo", 2, false, true, "Answers its argument."},
    {Own::Exec, "exec", 1, false, true, "Runs a transaction as one method."},
    {Own::Hello, "hello", -1, true, false, "Chooses the protocol's version.",
     "It is refused inside MULTI."},
    {Own::Info, "info", -1, false, true, "Tells about the node.",
     "It has fewer fields, and every node that is ready is a master without replicas."},
    {Own::Latency, "latency", -2, false, true, "Tells how long the commands of the node take.",
     "Durations include replication. The only event is command, and there is no GRAPH."},
    {Own::Monitor, "monitor", 1, false, false, "Shows the commands that the node receives.",
     "It shows neither the commands of other nodes nor those that a script calls."},
    {Own::Multi, "multi", 1, false, true, "Begins a transaction."},
    {Own::Call, "parley.call", -3, false, false, "Calls a served object, DApp or program."},
    {Own::Invoke, "parley.invoke", -2, false, false, "Adds a command to the branch pulled."},
    {Own::Pull, "parley.pull", -1, false, false, "Opens a branch of the object."},
    {Own::Push, "parley.push", 1, false, false, "Commits the branch."},
    {Own::Read, "parley.read", -3, false, false, "Reads the outputs of a served program."},
    {Own::Status, "parley.status", 1, false, true, "Tells about node, object and backend."},
    {Own::Use, "parley.use", 2, false, false, "Chooses the object to pull, invoke and push."},
    {Own::Ping, "ping", -1, false, true, "Answers PONG."},
    {Own::PatternSubscribe, "psubscribe", -2, false, false, "Subscribes to patterns of channels.",
     "It is refused inside MULTI, and a pattern has at most 1,024 bytes."},
    {Own::PubSub, "pubsub", -2, false, true, "Lists and counts subscriptions.", nullptr, 2},
    {Own::PatternUnsubscribe, "punsubscribe", -1, false, false, "Ends subscriptions to patterns.",
     "It is refused inside MULTI."},
    {Own::Quit, "quit", -1, true, true, "Ends the connection."},
    {Own::ReadMode, "readonly", 1, false, true, "Allows reads from a replica.",
     "It changes nothing, because every node accepts every command."},
    {Own::ReadMode, "readwrite", 1, false, true, "Undoes READONLY.",
     "It changes nothing, because every node accepts every command."},
    {Own::ReplConf, "replconf", -1, false, false, "Prepares the connection for SYNC.",
     "It has only the options capa and rdb-only."},
    {Own::Reset, "reset", 1, true, true, "Makes the connection as new."},
    {Own::Role, "role", 1, false, true, "Tells whether the node accepts writes.",
     "Every node that is ready is a master, and any other is a disconnected replica."},
    {Own::Select, "select", 2, false, true, "Chooses the database."},
    {Own::Sentinel, "sentinel", -2, false, true, "Names the leader and the other nodes.",
     "Every node answers it on its Redis port. Only the subcommands for discovery exist."},
    {Own::SlowLog, "slowlog", -2, false, true, "Lists the slow commands of the node.",
     "Durations include replication, and a batch is listed under its first command."},
    {Own::ShardSubscribe, "ssubscribe", -2, false, false, "Subscribes to shard channels.",
     "It is refused inside MULTI."},
    {Own::Subscribe, "subscribe", -2, false, false, "Subscribes to channels.",
     "It is refused inside MULTI."},
    {Own::ShardUnsubscribe, "sunsubscribe", -1, false, false,
     "Ends subscriptions to shard channels.", "It is refused inside MULTI."},
    {Own::Sync, "sync", 1, false, false, "Sends all data as an RDB file.",
     "It serves only redis-cli --rdb. No changes follow the file, so replicas are refused."},
    {Own::Unsubscribe, "unsubscribe", -1, false, false, "Ends subscriptions to channels.",
     "It is refused inside MULTI."},
    {Own::Unwatch, "unwatch", 1, false, true, "Watches no key any more."},
    {Own::Wait, "wait", 3, false, true, "Counts the replicas that have all acknowledged writes.",
     "It answers at once with the size of a majority, minus one."},
    {Own::WaitForSync, "waitaof", 4, false, true,
     "Counts the nodes that have synced all acknowledged writes.",
     "It answers at once, with 1 for the leader and the rest of a majority as replicas."},
    {Own::Watch, "watch", -2, false, false, "Makes EXEC depend on keys being as they are."},
};

/// The ACL categories of each command of the table. They come from the store, because it evaluates
/// the rules of users. There are none for an object without users.
std::vector<Array> own_categories(const PortFacts& facts) {
  std::vector<Array> categories(std::size(table));
  if (!facts.commands.has_actions()) return categories;  // It knows no inquiries.
  Words question{"CATEGORIES"};
  for (const OwnCommand& command : table) question.emplace_back(command.name);
  const CommandReply answer = inquire(facts.object, question);
  if (items_in(answer).size() != categories.size()) return categories;
  for (std::size_t i = 0; i < categories.size(); ++i) {
    const std::span<const CommandReply> listed = items_in(items_in(answer)[i]);
    categories[i].assign(listed.begin(), listed.end());
  }
  return categories;
}

/// As in Redis, these flags agree with the categories.
Array own_flags(const Array& categories) {
  const auto is_in = [&](const char* category) {
    return std::ranges::count(categories, CommandReply{CommandReply::Status{category}}) > 0;
  };
  Array flags;
  if (!is_in("@slow")) flags.push_back({CommandReply::Status{"fast"}});
  if (is_in("@blocking")) flags.push_back({CommandReply::Status{"blocking"}});
  return flags;
}

CommandReply entry_of(const OwnCommand& command, const Array& categories) {
  // Cluster clients choose a node by the shard channels, as if they were keys.
  const std::int64_t first =
      command.id == Own::ShardSubscribe || command.id == Own::ShardUnsubscribe ? 1 : 0;
  return {Array{{std::string{command.name}},
                {command.arity},
                {own_flags(categories)},
                {first},
                {-first},
                {first},
                {categories},
                {Array{}},
                {Array{}},
                {Array{}}}};
}

std::string name_of(const CommandReply& entry) {
  const auto* items = std::get_if<Array>(&entry.value);
  const auto* name = items == nullptr || items->empty()
                         ? nullptr
                         : std::get_if<std::string>(&items->front().value);
  return name == nullptr ? std::string{} : *name;
}

Array all_entries(const PortFacts& facts) {
  const CommandReply answer = facts.commands.ask_empty({"COMMAND"});
  Array entries;
  if (const auto* theirs = std::get_if<Array>(&answer.value)) entries = *theirs;
  // The port's own answer is the one that clients get.
  std::erase_if(entries, [](const CommandReply& entry) {
    return find_own_command(name_of(entry)) != nullptr;
  });
  const std::vector<Array> categories = own_categories(facts);
  for (std::size_t i = 0; i < categories.size(); ++i)
    entries.push_back(entry_of(table[i], categories[i]));
  return entries;
}

CommandReply info_of(const Array& entries, const Words& words) {
  if (words.size() == 2) return {entries};
  std::map<std::string, const CommandReply*> by_name;
  for (const CommandReply& entry : entries) by_name.emplace(lower_case(name_of(entry)), &entry);
  Array found;
  for (std::size_t i = 2; i < words.size(); ++i) {
    const auto entry = by_name.find(lower_case(words[i]));
    found.push_back(entry == by_name.end() ? CommandReply{} : *entry->second);
  }
  return {std::move(found)};
}

CommandReply docs_of(const DataCommands& data, const Words& words) {
  const CommandReply answer = data.ask_empty(words);
  Map docs;
  if (const auto* theirs = std::get_if<Map>(&answer.value)) docs = *theirs;
  std::erase_if(docs, [](const auto& each) {
    const auto* name = std::get_if<std::string>(&each.first.value);
    return name != nullptr && find_own_command(*name) != nullptr;
  });
  for (const OwnCommand& command : table) {
    const bool asked = words.size() == 2 ||
                       std::any_of(words.begin() + 2, words.end(), [&](const std::string& word) {
                         return equal_words(word, command.name);
                       });
    if (!asked) continue;
    Map fields{{{std::string{"summary"}}, {std::string{command.summary}}},
               {{std::string{"group"}}, {std::string{"connection"}}},
               {{std::string{"arity"}}, {command.arity}}};
    if (command.difference != nullptr) {
      fields.push_back({{std::string{"difference"}}, {std::string{command.difference}}});
    }
    docs.push_back({{std::string{command.name}}, {std::move(fields)}});
  }
  return {std::move(docs)};
}

/// COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]
CommandReply list_of(const DataCommands& data, const Array& entries, const Words& words) {
  const std::string filter =
      words.size() == 5 && equal_words(words[2], "FILTERBY") ? lower_case(words[3]) : "";
  if (words.size() > 2 && filter != "module" && filter != "aclcat" && filter != "pattern")
    return failure("ERR syntax error");
  Array names;
  if (filter == "module") return {std::move(names)};
  const bool by_category = filter == "aclcat";
  if (!by_category) {
    for (const CommandReply& entry : entries) names.push_back({name_of(entry)});
  }
  const CommandReply listed =
      data.ask_empty({"PARLEY.RULES", "CAT", by_category ? words[4] : "all"});
  for (const CommandReply& name : items_in(listed)) {
    if (by_category || text_in(name).find('|') != std::string_view::npos) names.push_back(name);
  }
  if (filter != "pattern") return {std::move(names)};
  if (words[4].size() > 1'024) return failure("ERR a pattern has at most 1024 bytes");
  const std::string pattern = lower_case(words[4]);
  std::erase_if(names, [&](const CommandReply& name) { return !matches(pattern, text_in(name)); });
  return {std::move(names)};
}

}  // namespace

std::span<const OwnCommand> own_commands() {
  return table;
}

const OwnCommand* find_own_command(std::string_view name) {
  constexpr std::size_t name_max = 16;
  if (name.size() > name_max) return nullptr;
  const std::string wanted = lower_case(name);
  const auto found = std::lower_bound(
      std::begin(table), std::end(table), wanted,
      [](const OwnCommand& each, const std::string& text) { return each.name < text; });
  return found == std::end(table) || found->name != wanted ? nullptr : found;
}

bool has_subcommands(OwnCommandId command) {
  constexpr Own containers[] = {Own::Acl,      Own::Client,  Own::Cluster,
                                Own::Config,   Own::Latency, Own::PubSub,
                                Own::Sentinel, Own::SlowLog, Own::CommandLog};
  return std::ranges::count(containers, command) > 0;
}

bool is_self_contained(OwnCommandId command) {
  constexpr Own listed[] = {Own::Multi, Own::Discard, Own::Unwatch, Own::Select,
                            Own::Ping,  Own::Echo,    Own::ReadMode};
  return std::ranges::count(listed, command) > 0;
}

std::optional<std::string> check_budget(const OwnCommand& command, const Words& words,
                                        std::size_t request_max) {
  constexpr std::size_t word_charge = 256;
  constexpr std::size_t budget_min = std::size_t{16} << 20;
  const std::size_t budget = std::max(request_max, budget_min);
  std::size_t charge = 0;
  for (const std::string& word : words) charge += command.weight * (word_charge + word.size());
  if (charge <= budget) return std::nullopt;
  return "OOM command exceeds its budget of " + std::to_string(budget) +
         " bytes of temporary memory. Nothing was applied: ask for less at once";
}

CommandReply answer_command(const PortFacts& facts, const Words& words) {
  const DataCommands& data = facts.commands;
  if (words.size() == 1) return {all_entries(facts)};
  const std::string_view what = words[1];
  if (equal_words(what, "DOCS")) return docs_of(data, words);
  const Array entries = all_entries(facts);
  if (equal_words(what, "INFO")) return info_of(entries, words);
  if (equal_words(what, "COUNT") && words.size() == 2) return number_reply(entries.size());
  if (equal_words(what, "LIST")) return list_of(data, entries, words);
  return data.ask_empty(words);
}

}  // namespace parley::resp
