// SPDX-License-Identifier: Apache-2.0
//
// Workloads on data of the sizes that applications have. Small collections are packed and large
// ones are trees, so a benchmark with one or two elements misses the cost of both.
#include <fmt/format.h>

#include <array>

#include "tests/bench/kv/application.h"

namespace parley::bench {
namespace {

struct CollectionSize {
  std::size_t elements;
  std::uint64_t keys;
};
constexpr std::array<CollectionSize, 3> collection_sizes{{{5, 2'000}, {25, 2'000}, {1'000, 50}}};
constexpr std::uint64_t ranked_players = 100'000;
constexpr std::uint64_t backlog_jobs = 20'000;
constexpr std::uint64_t feed_keys = 500;
constexpr std::size_t page_items = 100;
constexpr std::uint64_t document_keys = 100;
constexpr std::size_t document_size = 100'000;
constexpr std::size_t elements_per_command = 1'000;

/// Appends commands that begin with `start` and together hold the words of all elements.
template <class Element>
void add_elements(Packet& data, const std::vector<std::string>& start, std::uint64_t count,
                  const Element& words_of) {
  for (std::uint64_t i = 0; i < count; ++i) {
    if (i % elements_per_command == 0) data.push_back(start);
    for (std::string& word : words_of(i)) data.back().push_back(std::move(word));
  }
}

std::vector<std::string> member_words(std::uint64_t i) {
  return {key_name(i)};
}
std::vector<std::string> field_words(std::uint64_t i) {
  return {key_name(i), fmt::format("value{:07}", i)};
}
std::vector<std::string> scored_words(std::uint64_t i) {
  return {std::to_string(1'700'000'000 + i * 37 % 10'007), key_name(i)};
}
std::vector<std::string> job_words(std::uint64_t i) {
  return {fmt::format("{:0{}}", i, value_size)};
}

Application reader(std::string name, const std::string& commands, std::uint64_t keys,
                   std::size_t pipeline = 1) {
  return {.name = std::move(name),
          .packets = {packet_of(commands)},
          .pipeline = pipeline,
          .keys = keys,
          .is_durable = false};
}

Application writer(std::string name, const std::string& commands, std::uint64_t keys,
                   std::size_t pipeline = 1) {
  Application application = reader(std::move(name), commands, keys, pipeline);
  application.is_durable = true;
  return application;
}

Application with_clients(Application application, std::size_t clients) {
  application.clients = clients;
  return application;
}

void add_collection_workloads(std::vector<Application>& all, const CollectionSize& size) {
  const auto name = [&](const char* what) { return fmt::format("{}, {}", what, size.elements); };
  const std::string key = fmt::format("{}:$key", size.elements);
  const std::string element = key_name(size.elements / 2);
  const std::string hash = "hash" + key + ' ' + element;
  all.push_back(reader(name("HGETALL"), "HGETALL hash" + key, size.keys));
  // Two values alternate, so that each command changes the hash.
  all.push_back(writer(name("Two HSETs, pipelined"),
                       "HSET " + hash + " online; HSET " + hash + " offline", size.keys, 8));
  all.push_back(
      reader(name("SISMEMBER, pipelined"), "SISMEMBER set" + key + ' ' + element, size.keys, 16));
  all.push_back(
      reader(name("ZSCORE, pipelined"), "ZSCORE zset" + key + ' ' + element, size.keys, 16));
}

}  // namespace

Packet realistic_data() {
  Packet data;
  for (const CollectionSize& size : collection_sizes) {
    for (std::uint64_t i = 0; i < size.keys; ++i) {
      const std::string key = fmt::format("{}:{}", size.elements, key_name(i));
      add_elements(data, {"HSET", "hash" + key}, size.elements, field_words);
      add_elements(data, {"SADD", "set" + key}, size.elements, member_words);
      add_elements(data, {"ZADD", "zset" + key}, size.elements, scored_words);
    }
  }
  for (std::uint64_t i = 0; i < feed_keys; ++i) {
    add_elements(data, {"RPUSH", "feed:" + key_name(i)}, page_items, member_words);
    add_elements(data, {"MSET"}, page_items, [i](std::uint64_t item) {
      return std::vector{fmt::format("item{}:{}", item, key_name(i)), job_words(item).front()};
    });
  }
  const std::string document = random_letters(document_size);
  for (std::uint64_t i = 0; i < document_keys; ++i)
    data.push_back({"SET", "document:" + key_name(i), document});
  add_elements(data, {"ZADD", "ranking"}, ranked_players, scored_words);
  add_elements(data, {"LPUSH", "backlog"}, backlog_jobs, job_words);
  data.push_back({"XGROUP", "CREATE", "stream", "workers", "0", "MKSTREAM"});
  for (std::uint64_t i = 0; i < backlog_jobs; ++i)
    data.push_back({"XADD", "stream", "*", "job", job_words(i).front()});
  return data;
}

std::vector<Application> realistic_applications() {
  std::vector<Application> all;
  for (const CollectionSize& size : collection_sizes) add_collection_workloads(all, size);
  std::string mget = "MGET";
  for (std::size_t item = 0; item < page_items; ++item) mget += fmt::format(" item{}:$key", item);
  Application reading_script = reader("Script that only reads", "EVALSHA $sha 1 $key", 10'000);
  reading_script.setup = {{"SCRIPT", "LOAD", "return redis.call('GET', KEYS[1])"}};
  const std::string set_document = "SET document:$key " + random_letters(document_size);
  all.insert(
      all.end(),
      {reader("LRANGE, 100", "LRANGE feed:$key 0 99", feed_keys),
       reader("MGET, 100", mget, feed_keys),
       reader("Top 100 of 100,000", "ZREVRANGE ranking 0 99 WITHSCORES", 1),
       writer("Leaderboard of 100,000",
              "ZINCRBY ranking 3 $key; ZREVRANK ranking $key; ZREVRANGE ranking 0 9 WITHSCORES",
              ranked_players),
       with_clients(reader("GET, 100 KB", "GET document:$key", document_keys), 16),
       with_clients(writer("SET, 100 KB", set_document, document_keys), 16),
       writer("PFADD, pipelined", "PFADD visitors $key", 1'000'000'000, 16),
       writer("Two SETBITs, pipelined", "SETBIT bits:$key 1000 1; SETBIT bits:$key 1000 0", 10'000,
              8),
       {"List with a backlog", {packet_of("LPUSH backlog $value"), packet_of("BRPOP backlog 0")}},
       {"Stream with a backlog",
        {packet_of("XADD stream * job $value"),
         packet_of("XREADGROUP GROUP workers worker COUNT 1 BLOCK 0 STREAMS stream >"),
         packet_of("XACK stream workers $id; XDEL stream $id")}},
       writer("Empty poll", "RPOP idle", 1),
       reading_script,
       job_script_application(),
       with_clients(writer("SET, one pipeline of 2,000", "SET $key $value", 10'000, 2'000), 1)});
  return all;
}

}  // namespace parley::bench
