// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/key_content.h"

#include <fmt/format.h>

#include <cstdlib>
#include <deque>

#include "apps/parley/objects/rdb_converter.h"

namespace parley::migration {
namespace {

constexpr std::int64_t content_page = 200;
constexpr std::int64_t deadline_slack_ms = 2'000;

/// Halves the page of LRANGE or XRANGE, whose elements may be large. False if it cannot.
bool halve_page(Words& words) {
  if (words[0] != "LRANGE" && words[0] != "XRANGE") return false;
  const std::int64_t base = words[0] == "LRANGE" ? leading_number(words[2]) - 1 : 0;
  const std::int64_t count = leading_number(words.back()) - base;
  words.back() = std::to_string(base + count / 2);
  return count > 1;
}

/// Keeps the requests for many keys in one pipeline. A reply may cause further requests.
class ContentReader {
 public:
  explicit ContentReader(CommandPipeline& server) : server_(server) {}

  void ask(KeyContent& content, Words words) {
    server_.send(words);
    asked_.emplace_back(&content, std::move(words));
  }

  void finish() {
    for (; !asked_.empty(); asked_.pop_front()) {
      auto& [content, words] = asked_.front();
      const CommandReply reply = server_.read_reply();
      if (!is_error_reply(reply)) {
        on_reply(*content, words, reply);
      } else if (reply_string(reply).starts_with("ERR reply exceeds") && halve_page(words)) {
        ask(*content, words);
      } else if (words[0] != "HPEXPIRETIME" || !reply_string(reply).starts_with("ERR unknown")) {
        content->error = words[0] + ": " + reply_string(reply);
      }
    }
  }

 private:
  void on_reply(KeyContent& content, Words& words, const CommandReply& reply) {
    const std::string name = words[0];
    const std::span<const CommandReply> items = reply_items(reply);
    if (name == "TYPE") return on_type(content, words[1], reply_string(reply));
    if (name == "GET") return on_string(content, reply_string(reply));
    if (name == "XINFO") return on_stream_facts(content, words, reply);
    if (name == "XRANGE" || name == "XPENDING") return on_stream_page(content, words, items);
    if (name.ends_with("SCAN") && items.size() == 2) return on_scan(content, words, items);
    if (name == "LRANGE") return on_list_page(content, words, items);
    if (name == "HPEXPIRETIME") {
      constexpr std::size_t first_field = 4;
      for (std::size_t i = 0; i < items.size() && first_field + i < words.size(); ++i) {
        const std::string deadline = reply_string(items[i]);
        const std::string& field = words[first_field + i];
        if (deadline == "-2") {
          content.elements.erase('v' + field);
        } else if (deadline != "-1") {
          content.elements['d' + field] = deadline;
        }
      }
      return;
    }
    content.deadline = KeyDeadline::of(reply, name != "PTTL");
  }

  void on_type(KeyContent& content, const std::string& key, const std::string& type) {
    const std::string page = std::to_string(content_page);
    content.type = type;
    if (type == "string") ask(content, {"GET", key});
    if (type == "list") ask(content, {"LRANGE", key, "0", std::to_string(content_page - 1)});
    if (type == "set") ask(content, {"SSCAN", key, "0", "COUNT", page});
    if (type == "hash") ask(content, {"HSCAN", key, "0", "COUNT", page});
    if (type == "zset") ask(content, {"ZSCAN", key, "0", "COUNT", page});
    if (type != "stream") return;
    ask(content, {"XRANGE", key, "-", "+", "COUNT", page});
    ask(content, {"XINFO", "STREAM", key});
    ask(content, {"XINFO", "GROUPS", key});
  }

  /// A HyperLogLog caches its count in the second half of its header, and reads may update that.
  static void on_string(KeyContent& content, std::string value) {
    constexpr std::size_t cache_size = 8;
    if (value.starts_with("HYLL") && value.size() >= 2 * cache_size)
      std::fill_n(&value[cache_size], cache_size, '\0');
    content.elements["v"] = std::move(value);
  }

  void on_list_page(KeyContent& content, const Words& words, std::span<const CommandReply> items) {
    std::int64_t index = leading_number(words[2]);
    const std::int64_t page = leading_number(words[3]) - index + 1;
    for (const CommandReply& item : items)
      content.elements['v' + std::to_string(index++)] = reply_string(item);
    if (std::ssize(items) < page) return;
    ask(content, {"LRANGE", words[1], std::to_string(index), std::to_string(index + page - 1)});
  }

  void on_scan(KeyContent& content, Words& words, std::span<const CommandReply> reply) {
    const std::span<const CommandReply> items = reply_items(reply[1]);
    const std::size_t step = content.type == "set" ? 1 : 2;
    Words deadlines{"HPEXPIRETIME", words[1], "FIELDS", std::to_string(items.size() / step)};
    for (std::size_t i = 0; i + step <= items.size(); i += step) {
      std::string value = step == 1 ? "" : reply_string(items[i + 1]);
      // Servers print scores with different precisions, and some keep the sign of zero.
      if (content.type == "zset")
        value = fmt::format("{}", std::strtod(value.c_str(), nullptr) + 0.0);
      content.elements['v' + deadlines.emplace_back(reply_string(items[i]))] = std::move(value);
    }
    if (content.type == "hash" && !items.empty()) ask(content, std::move(deadlines));
    words[2] = reply_string(reply[0]);
    if (words[2] != "0") ask(content, words);
  }

  void on_stream_facts(KeyContent& content, const Words& words, const CommandReply& reply) {
    if (words[1] == "STREAM") {
      content.elements["l"] = reply_field(reply, "last-generated-id");
      return;
    }
    for (const CommandReply& group : reply_items(reply)) {
      const std::string name = reply_field(group, "name");
      content.elements['g' + name] = reply_field(group, "last-delivered-id");
      ask(content, {"XPENDING", words[2], name, "-", "+", std::to_string(content_page)});
    }
  }

  /// An entry is its ID and its fields. A pending entry begins with its ID and its consumer.
  void on_stream_page(KeyContent& content, Words& words, std::span<const CommandReply> items) {
    const bool is_pending = words[0] == "XPENDING";
    std::string id;
    for (const CommandReply& item : items) {
      const std::span<const CommandReply> parts = reply_items(item);
      if (parts.size() < 2) continue;
      id = reply_string(parts[0]);
      content.elements[is_pending ? fmt::format("p{} {}", id, words[2]) : 'v' + id] =
          text_of(encode_command_reply(parts[1]));
    }
    if (std::ssize(items) < leading_number(words.back())) return;
    words[is_pending ? 3 : 2] = stream_id_after(id);
    ask(content, words);
  }

  CommandPipeline& server_;
  std::deque<std::pair<KeyContent*, Words>> asked_;
};

}  // namespace

StreamId stream_id_of(const std::string& text) {
  return {std::strtoull(text.c_str(), nullptr, 10),
          std::strtoull(text.substr(text.find('-') + 1).c_str(), nullptr, 10)};
}

std::string stream_id_after(const std::string& id) {
  const auto [ms, sequence] = stream_id_of(id);
  if (sequence < UINT64_MAX) return fmt::format("{}-{}", ms, sequence + 1);
  return ms == UINT64_MAX ? id : fmt::format("{}-0", ms + 1);
}

KeyDeadline KeyDeadline::of(const CommandReply& reply, bool is_exact) {
  const std::int64_t ms = leading_number(reply_string(reply));
  if (is_exact || ms < 0) return {ms};
  const auto now_ms = static_cast<std::int64_t>(system_time_ms());
  return {now_ms + std::min(ms, INT64_MAX - now_ms), false};
}

bool KeyDeadline::operator==(const KeyDeadline& other) const {
  if ((is_exact && other.is_exact) || ms < 0 || other.ms < 0) return ms == other.ms;
  return std::abs(ms - other.ms) <= deadline_slack_ms;
}

bool KeyContent::is_expiring() const {
  const std::int64_t soon_ms = static_cast<std::int64_t>(system_time_ms()) + deadline_slack_ms;
  return (deadline.ms >= 0 && deadline.ms < soon_ms) ||
         std::ranges::any_of(elements, [&](const auto& element) {
           return element.first.starts_with('d') && leading_number(element.second) < soon_ms;
         });
}

std::size_t KeyContent::fingerprint() const {
  const std::hash<std::string> hash;
  std::size_t sum = hash(type) + static_cast<std::size_t>(deadline.ms);
  for (const auto& [name, value] : elements) sum = (sum * 31 + hash(name)) * 31 + hash(value);
  return sum;
}

std::string reply_field(const CommandReply& pairs, std::string_view name) {
  const std::span<const CommandReply> items = reply_items(pairs);
  for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
    if (reply_string(items[i]) == name) return reply_string(items[i + 1]);
  }
  return {};
}

std::vector<KeyContent> read_key_contents(CommandPipeline& server, const Words& keys,
                                          bool exact_deadlines) {
  std::vector<KeyContent> contents(keys.size());
  ContentReader reader{server};
  for (std::size_t i = 0; i < keys.size(); ++i) {
    reader.ask(contents[i], {"TYPE", keys[i]});
    reader.ask(contents[i], {KeyDeadline::command(exact_deadlines), keys[i]});
  }
  reader.finish();
  for (KeyContent& content : contents) {
    // A paused server keeps a hash whose fields have all expired.
    if (content.type == "hash" && content.elements.empty() && content.error.empty())
      content = {.type = "none", .deadline = {-2}};
  }
  return contents;
}

}  // namespace parley::migration
