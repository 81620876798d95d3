// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/kv/application.h"

#include <fmt/format.h>

#include <sstream>

#include "core/base/prng.h"

namespace parley::bench {
namespace {

Application with_nodes(Application application, Application::Nodes nodes) {
  application.name += nodes == Application::Nodes::All ? ", on all nodes" : ", at a follower";
  application.nodes = nodes;
  return application;
}

Packet script_setup(const std::string& script) {
  return {{"SCRIPT", "LOAD", script}};
}

Application lock_application() {
  return {.name = "Lock and release",
          .packets = {packet_of("SET lock:$key $value NX PX 10000"),
                      packet_of("EVALSHA $sha 1 lock:$key $value")},
          .setup = script_setup(
              "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0"),
          .keys = 1'000'000};
}

Application limiter_application() {
  return {"Rate limiter", {packet_of("EVALSHA $sha 1 limit:$key 50")}, script_setup(R"(
    local second = tonumber(redis.call('TIME')[1])
    local bucket = redis.call('HMGET', KEYS[1], 'level', 'second')
    local level = math.max(0, (bucket[1] or 0) - (second - (bucket[2] or second)))
    local passes = level < tonumber(ARGV[1]) and 1 or 0
    redis.call('HSET', KEYS[1], 'level', level + passes, 'second', second)
    redis.call('EXPIRE', KEYS[1], 3600)
    return {passes, level})")};
}

Application function_application() {
  std::string library =
      "#!lua name=counters\nlocal function add(key, n) return redis.call('INCRBY', key, n) end\n";
  for (int i = 0; i < 100; ++i)
    library += fmt::format(
        "redis.register_function('add{0}', function(keys) return add(keys[1], {0}) end)\n", i);
  return {"FCALL, 100 functions",
          {packet_of("FCALL add1 1 count:$key")},
          {{"FUNCTION", "LOAD", "REPLACE", library}}};
}

// A worker adds a job for each one that it takes, so all but this many workers are blocked.
constexpr std::size_t circulating_jobs = 16;

Application list_application(std::size_t workers) {
  Packet setup = packet_of("DEL jobs");
  setup.insert(setup.end(), circulating_jobs, {"LPUSH", "jobs", "first"});
  return {fmt::format("List queue, {} workers", workers),
          {packet_of("BRPOP jobs 0"), packet_of("LPUSH jobs $value")},
          setup,
          workers};
}

Application stream_application() {
  Packet setup = packet_of("DEL events; XGROUP CREATE events workers 0 MKSTREAM");
  setup.insert(setup.end(), circulating_jobs, {"XADD", "events", "*", "job", "first"});
  return {"Stream group, 200 workers",
          {packet_of("XREADGROUP GROUP workers worker COUNT 1 BLOCK 0 STREAMS events >"),
           packet_of("XACK events workers $id; XADD events MAXLEN ~ 10000 * job $value")},
          setup,
          200};
}

Application large_value_application(bool writes) {
  const std::string value = random_letters(std::size_t{16} << 10);
  Application application{
      .name = writes ? "SET, 16 KB" : "GET, 16 KB",
      .packets = {packet_of(writes ? "SET large:$key " + value : "GET large:$key")},
      .clients = 16,
      .keys = 500,
      .is_durable = writes};
  for (std::uint64_t i = 0; i < application.keys && !writes; ++i)
    application.setup.push_back({"SET", "large:" + key_name(i), value});
  return application;
}

Application patterns_application() {
  Packet patterns = packet_of("PSUBSCRIBE");
  for (int i = 0; i < 500; ++i) patterns.front().push_back(fmt::format("room:{}:*", i));
  return {.name = "PUBLISH, 500 other patterns",
          .packets = {packet_of("PUBLISH news $value")},
          .clients = 16,
          .pipeline = 16,
          .is_durable = false,
          .subscriptions = patterns};
}

}  // namespace

Packet packet_of(const std::string& text) {
  Packet packet;
  std::istringstream commands{text};
  for (std::string command; std::getline(commands, command, ';');) {
    std::istringstream words{command};
    packet.emplace_back();
    for (std::string word; words >> word;) packet.back().push_back(word);
  }
  return packet;
}

/// Like the scripts of queue libraries, it defines many functions and calls few.
Application job_script_application() {
  std::string script;
  for (int i = 0; i < 40; ++i)
    script += fmt::format(
        "local function has{0}(key) return redis.call('HEXISTS', key, {0}) == 1 end\n", i);
  script += R"(
    if has1('queue:settings') then return 0 end
    local id, options = redis.call('INCR', 'queue:last'), cjson.decode(ARGV[2])
    redis.call('HSET', KEYS[1], 'data', cjson.encode({id = id, text = ARGV[1]}),
               'options', cmsgpack.pack(options))
    redis.call('ZADD', 'queue:due', id + options.delay, KEYS[1])
    redis.call('LPUSH', 'queue:recent', id)
    redis.call('LTRIM', 'queue:recent', 0, 999)
    redis.call('XADD', 'queue:log', 'MAXLEN', '~', 1000, '*', 'added', id)
    return id)";
  return {"Job script",
          {packet_of(R"(EVALSHA $sha 1 job:$key $value {"delay":5,"tags":["a","b"]})")},
          script_setup(script)};
}

std::string random_letters(std::size_t size) {
  Prng random{1};
  std::string letters(size, ' ');
  for (char& letter : letters) letter = static_cast<char>('a' + random.below(26));
  return letters;
}

std::vector<Application> applications() {
  using enum Application::Nodes;
  const Application set{"SET", {packet_of("SET $key $value")}};
  const Application get{.name = "GET", .packets = {packet_of("GET $key")}, .is_durable = false};
  const Packet transaction =
      packet_of("MULTI; HINCRBY user:$key seen 1; EXPIRE user:$key 3600; ZINCRBY top 1 $key; EXEC");
  return {
      set,
      lock_application(),
      limiter_application(),
      job_script_application(),
      function_application(),
      list_application(200),
      with_nodes(list_application(200), All),
      list_application(2'000),
      stream_application(),
      {.name = "Expiring sessions",
       .packets = {packet_of("SET session:$key $value PX 200; GETEX session:$key PX 300")},
       .keys = 1'000'000},
      {"Transaction", {transaction}},
      {.name = "Transaction, pipelined", .packets = {transaction}, .clients = 16, .pipeline = 16},
      {.name = "Three GETs and a SET, pipelined",
       .packets = {packet_of("GET $key; GET $key; GET $key; SET $key $value")},
       .pipeline = 4},
      large_value_application(true),
      large_value_application(false),
      {.name = "PUBLISH, 100 subscribers",
       .packets = {packet_of("PUBLISH news $value")},
       .clients = 100,
       .is_durable = false,
       .subscriptions = packet_of("SUBSCRIBE news")},
      patterns_application(),
      with_nodes(set, Follower),
      with_nodes(get, Follower),
      with_nodes(limiter_application(), Follower)};
}

}  // namespace parley::bench
