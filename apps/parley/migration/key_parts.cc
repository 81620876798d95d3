// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/key_parts.h"

#include <fmt/format.h>

#include <cstdlib>

#include "apps/service/data_commands.h"

namespace parley::migration {
namespace {

constexpr std::int64_t string_block_size = 4'096;

/// A command that changes only the parts that it names, and the outline. Other words that are taken
/// for names cost a read each.
struct NamingWrite {
  std::string_view command;
  std::string_view type;
  std::size_t step = 1;
};
constexpr NamingWrite naming_writes[] = {
    {"hset", "hash", 2},  {"hmset", "hash", 2},   {"hsetnx", "hash", 2}, {"hincrby", "hash", 2},
    {"hdel", "hash"},     {"hpexpireat", "hash"}, {"hpersist", "hash"},  {"hsetex", "hash"},
    {"sadd", "set"},      {"srem", "set"},        {"smove", "set"},      {"zadd", "zset"},
    {"zincrby", "zset"},  {"zrem", "zset"},       {"xadd", "stream"},    {"xdel", "stream"},
    {"xtrim", "stream"},  {"xsetid", "stream"},   {"xgroup", "stream"},  {"xack", "stream"},
    {"xclaim", "stream"}, {"xdelex", "stream"},   {"xackdel", "stream"}};

constexpr std::string_view deadline_writes[] = {"expire", "pexpire", "expireat", "pexpireat",
                                                "persist"};

const char* length_command_of(std::string_view type) {
  if (type == "list") return "LLEN";
  if (type == "set") return "SCARD";
  if (type == "hash") return "HLEN";
  if (type == "zset") return "ZCARD";
  return type == "stream" ? "XLEN" : "STRLEN";
}

void add_part_name(KeyParts& parts, std::string_view type, const std::string& word) {
  if (type != "stream") {
    parts.names.insert(word);
  } else if (word.find_first_not_of("0123456789-") == std::string::npos) {
    const auto [ms, sequence] = stream_id_of(word);
    parts.names.insert(fmt::format("{}-{}", ms, !word.contains('-') ? 0 : sequence));
  }
}

/// The read that lists the members which the write removes; empty for any other write.
Words read_of_removed_members(Words words) {
  constexpr std::string_view removal = "zremrange";
  if (words[0] == "zpopmin" || words[0] == "zpopmax") {
    const std::int64_t count = words.size() > 2 ? leading_number(words[2]) : 1;
    return {words[0] == "zpopmin" ? "zrange" : "zrevrange", words[1], "0",
            std::to_string(std::max<std::int64_t>(count, 1) - 1)};
  }
  if (!words[0].starts_with(removal)) return {};
  words[0] = words[0].ends_with("rank") ? "zrange" : "zrange" + words[0].substr(removal.size());
  return words;
}

void add_string_blocks(KeyParts& parts, std::int64_t begin, std::int64_t end) {
  for (std::int64_t block = begin / string_block_size; block * string_block_size < end; ++block)
    parts.names.insert(std::to_string(block));
}

bool add_written_blocks(KeyParts& parts, const Words& words, std::int64_t length) {
  // The source has accepted the write, so its offsets are within Redis's limit for a string.
  const auto add = [&](std::int64_t at, std::int64_t size) {
    add_string_blocks(parts, std::min(at, length), at + size);
    return true;
  };
  if (words[0] == "append" && words.size() == 3) return add(length, std::ssize(words[2]));
  if (words[0] == "setrange" && words.size() == 4)
    return add(leading_number(words[2]), std::ssize(words[3]));
  if (words[0] == "setbit" && words.size() == 4) return add(leading_number(words[2]) / 8, 1);
  if (words[0] != "bitfield") return false;
  for (std::size_t i = 2; i + 2 < words.size(); ++i) {
    if (!resp::equal_words(words[i], "set") && !resp::equal_words(words[i], "incrby")) continue;
    const std::int64_t width = leading_number(std::string_view{words[i + 1]}.substr(1));
    const std::string_view at = words[i + 2];
    add((at.starts_with('#') ? width * leading_number(at.substr(1)) : leading_number(at)) / 8,
        width / 8 + 2);
  }
  return true;
}

bool add_written_positions(KeyParts& parts, const Words& words, const std::string& key,
                           std::int64_t length) {
  const auto push = [&](bool is_left, std::int64_t count) {
    for (; count > 0; --count, ++length)
      parts.positions.insert(is_left ? --parts.head : parts.head + length);
  };
  const auto pop = [&](bool is_left, std::int64_t count) {
    if (is_left) parts.head += std::min(count, length);
    length -= std::min(count, length);
  };
  const auto index = [&] {
    const std::int64_t given = leading_number(words[2]);
    return std::clamp<std::int64_t>(given < 0 ? given + length : given, 0, length);
  };
  const std::string& name = words[0];
  if (name == "lpush" || name == "lpushx" || name == "rpush" || name == "rpushx") {
    push(name[0] == 'l', std::ssize(words) - 2);
  } else if (name == "lpop" || name == "rpop") {
    pop(name[0] == 'l', words.size() > 2 ? leading_number(words[2]) : 1);
  } else if (name == "lset" && words.size() == 4) {
    parts.positions.insert(parts.head + index());
  } else if (name == "ltrim" && words.size() == 4) {
    pop(true, index());
  } else if ((name == "lmove" && words.size() == 5) || (name == "rpoplpush" && words.size() == 3)) {
    if (words[1] == key) pop(name == "lmove" && resp::equal_words(words[3], "left"), 1);
    if (words[2] == key) push(name != "lmove" || resp::equal_words(words[4], "left"), 1);
  } else {
    return false;
  }
  return true;
}

std::vector<Words> reads_of_part(const std::string& key, const KeyContent& outline,
                                 const std::string& name) {
  if (outline.type == "set") return {Words{"SISMEMBER", key, name}};
  if (outline.type == "zset") return {Words{"ZSCORE", key, name}};
  if (outline.type == "hash")
    return {Words{"HGET", key, name}, Words{"HPEXPIRETIME", key, "FIELDS", "1", name}};
  if (outline.type == "string") {
    const std::int64_t at = leading_number(name) * string_block_size;
    return {Words{"GETRANGE", key, std::to_string(at), std::to_string(at + string_block_size - 1)}};
  }
  std::vector<Words> reads{Words{"XRANGE", key, name, name}};
  for (const auto& [fact, value] : outline.elements) {
    if (fact.starts_with('g')) reads.push_back({"XPENDING", key, fact.substr(1), name, name, "1"});
  }
  return reads;
}

/// Leaves out what read_key_contents leaves out too.
std::optional<std::string> state_in_reply(const std::string& command, const CommandReply& reply) {
  const std::span<const CommandReply> items = reply_items(reply);
  const std::string text = reply_string(reply);
  if (is_error_reply(reply) && (command != "HPEXPIRETIME" || !text.starts_with("ERR unknown")))
    return std::nullopt;
  if (command == "HPEXPIRETIME") {
    const std::string deadline = items.empty() ? "" : reply_string(items[0]);
    return leading_number(deadline) > 0 ? deadline : "";
  }
  if (command == "ZSCORE" && !text.empty())
    return fmt::format("{}", std::strtod(text.c_str(), nullptr) + 0.0);
  const bool is_pending =
      command == "XPENDING" && !items.empty() && reply_items(items[0]).size() > 1;
  return std::string{text_of(encode_command_reply(is_pending ? reply_items(items[0])[1] : reply))};
}

}  // namespace

std::optional<KeyParts> parts_written_by(RedisMirror& mirror, const RedisWrite& write,
                                         const std::string& key, const std::string& type,
                                         std::int64_t head) {
  const Words& words = write.words;
  KeyParts parts{.head = head};
  if (std::ranges::contains(deadline_writes, std::string_view{words[0]})) return parts;
  if (type == "string" || type == "list") {
    const std::int64_t length =
        leading_number(reply_string(mirror.run({write.database, {length_command_of(type), key}})));
    const bool is_known = type == "list" ? add_written_positions(parts, words, key, length)
                                         : add_written_blocks(parts, words, length);
    return is_known ? std::optional{std::move(parts)} : std::nullopt;
  }
  for (const NamingWrite& naming : naming_writes) {
    if (naming.command != words[0] || naming.type != type) continue;
    for (std::size_t i = 2; i < words.size(); i += naming.step)
      add_part_name(parts, type, words[i]);
    return parts;
  }
  Words read = type == "zset" ? read_of_removed_members(words) : Words{};
  if (read.empty()) return std::nullopt;
  const CommandReply removed = mirror.run({write.database, std::move(read)});
  if (is_error_reply(removed)) return std::nullopt;
  for (const CommandReply& member : reply_items(removed)) parts.names.insert(reply_string(member));
  return parts;
}

KeyParts all_parts_of(const KeyContent& outline) {
  KeyParts parts;
  const std::int64_t length = length_in(outline);
  if (outline.type == "string") add_string_blocks(parts, 0, length);
  for (std::int64_t index = 0; outline.type == "list" && index < length; ++index)
    parts.positions.insert(parts.positions.end(), index);
  return parts;
}

std::set<std::string> parts_differing_in(const KeyContent& one, const KeyContent& other) {
  std::vector<std::pair<std::string, std::string>> elements;
  std::ranges::set_symmetric_difference(one.elements, other.elements, std::back_inserter(elements));
  std::set<std::string> names;
  for (const auto& [name, value] : elements) {
    if (name.starts_with('v') || name.starts_with('d')) names.insert(name.substr(1));
    if (name.starts_with('p')) names.insert(name.substr(1, name.find(' ') - 1));
  }
  return names;
}

KeyContent read_outline(CommandPipeline& server, const std::string& key, bool exact_deadlines) {
  KeyContent outline;
  const auto ask = [&](const Words& words) {
    server.send(words);
    CommandReply reply = server.read_reply();
    if (is_error_reply(reply)) outline.error = words[0] + ": " + reply_string(reply);
    return reply;
  };
  outline.type = reply_string(ask({"TYPE", key}));
  outline.deadline =
      KeyDeadline::of(ask({KeyDeadline::command(exact_deadlines), key}), exact_deadlines);
  outline.elements["n"] = reply_string(ask({length_command_of(outline.type), key}));
  if (outline.type != "stream") return outline;
  // A trim names no entry, but it leaves another first one or another length if it differs.
  outline.elements["f"] =
      text_of(encode_command_reply(ask({"XRANGE", key, "-", "+", "COUNT", "1"})));
  outline.elements["l"] = reply_field(ask({"XINFO", "STREAM", key}), "last-generated-id");
  const CommandReply groups = ask({"XINFO", "GROUPS", key});
  for (const CommandReply& group : reply_items(groups)) {
    outline.elements['g' + reply_field(group, "name")] =
        reply_field(group, "last-delivered-id") + ' ' + reply_field(group, "pending");
  }
  return outline;
}

std::int64_t length_in(const KeyContent& outline) {
  return leading_number(outline.elements.at("n"));
}

std::vector<std::optional<std::string>> read_parts(CommandPipeline& server, const std::string& key,
                                                   const KeyContent& outline, const Words& names) {
  std::vector<std::pair<std::size_t, std::string>> asked;
  for (std::size_t i = 0; i < names.size(); ++i) {
    for (const Words& read : reads_of_part(key, outline, names[i])) {
      server.send(read);
      asked.emplace_back(i, read[0]);
    }
  }
  std::vector<std::optional<std::string>> states(names.size(), std::string{});
  for (const auto& [index, command] : asked) {
    const std::optional<std::string> state = state_in_reply(command, server.read_reply());
    std::optional<std::string>& joined = states[index];
    if (!state) joined.reset();
    if (state && joined) joined->append(*state).append(" ");
  }
  return states;
}

}  // namespace parley::migration
