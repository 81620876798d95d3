// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/collections.h"

namespace parley::torture {
namespace {

using Commands = std::vector<RespClient::Words>;

constexpr std::string_view collection_kinds = "HSZCCLQRRX";

constexpr const char* swap_field =
    "if redis.call('hget', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end "
    "redis.call('hset', KEYS[1], ARGV[1], ARGV[3]) return 1";
constexpr const char* swap_member =
    "if redis.call('srem', KEYS[1], ARGV[1]) == 0 then return 0 end "
    "return redis.call('sadd', KEYS[1], ARGV[2])";
/// Loses an increment if it runs on a stale state, and fails if it sees half of another one.
constexpr const char* increment_both =
    "local count = tonumber(redis.call('get', KEYS[1]) or 0) "
    "if count ~= tonumber(redis.call('hget', KEYS[2], KEYS[1]) or 0) then "
    "return redis.error_reply('NOT ATOMIC: the two copies of a counter differ') end "
    "redis.call('set', KEYS[1], count + 1) redis.call('hset', KEYS[2], KEYS[1], count + 1) "
    "return count + 1";
constexpr const char* read_log =
    "local tokens = redis.call('lrange', KEYS[1], 0, -1) "
    "return #tokens > 0 and table.concat(tokens)";
/// Delivers an element twice, or drops one, unless its two commands are one step.
constexpr const char* pop_in_two_steps =
    "local first = redis.call('lindex', KEYS[1], 0) redis.call('ltrim', KEYS[1], 1, -1) "
    "return first";

Commands hash_commands(const Operation& operation) {
  const std::string& field = operation.key;
  if (operation.f == "get") return {{"HGET", "registers", field}};
  if (operation.f == "set") return {{"HSET", "registers", field, operation.argument}};
  if (operation.f == "del") return {{"HDEL", "registers", field}};
  return {{"EVAL", swap_field, "1", "registers", field, operation.expected, operation.argument}};
}

Commands set_commands(const Operation& operation) {
  const std::string& key = operation.key;
  if (operation.f == "get") return {{"SRANDMEMBER", key}};
  if (operation.f == "del") return {{"DEL", key}};
  if (operation.f == "set")
    return {{"MULTI"}, {"DEL", key}, {"SADD", key, operation.argument}, {"EXEC"}};
  return {{"EVAL", swap_member, "1", key, operation.expected, operation.argument}};
}

Commands counter_commands(const Operation& operation) {
  const std::string& key = operation.key;
  if (operation.f == "get" && operation.variant % 2 == 0) return {{"GET", key}};
  if (operation.f == "get") return {{"HGET", "copies", key}};
  if (operation.variant % 3 > 0) return {{"EVAL", increment_both, "2", key, "copies"}};
  return {{"MULTI"}, {"INCR", key}, {"HINCRBY", "copies", key, "1"}, {"EXEC"}};
}

Commands list_queue_commands(const Operation& operation) {
  const std::string& key = operation.key;
  if (operation.f == "enqueue") return {{"RPUSH", key, operation.argument}};
  const bool may_return = has_returning_pops(key);
  switch (operation.variant % 5) {
    case 0:
      if (!may_return) return {{"LMOVE", key, "taken", "LEFT", "RIGHT"}};
      return {{"LPOP", key}};
    case 1:
      return {{"EVAL", pop_in_two_steps, "1", key}};
    default:
      if (!may_return || operation.variant % 5 == 2)
        return {{"BLMOVE", key, "taken", "LEFT", "RIGHT", "0.05"}};
      return {{"BLPOP", "empty", key, "0.05"}};
  }
}

Commands stream_queue_commands(const Operation& operation) {
  const std::string& key = operation.key;
  if (operation.f == "enqueue") return {{"XADD", key, "*", "job", operation.argument}};
  RespClient::Words read = {"XREADGROUP", "GROUP", "workers", "worker", "COUNT", "1"};
  if (operation.variant > 0) read.insert(read.end(), {"BLOCK", "50"});
  read.insert(read.end(), {"STREAMS", key, ">"});
  return {{"XGROUP", "CREATE", key, "workers", "0", "MKSTREAM"}, std::move(read)};
}

}  // namespace

bool is_collection(const std::string& key) {
  return collection_kinds.contains(key.front());
}

bool is_queue(const std::string& key) {
  return key.front() == 'Q' || key.front() == 'X' || has_returning_pops(key);
}

bool has_returning_pops(const std::string& key) {
  return key.front() == 'R';
}

Operation random_collection_operation(Prng& prng, std::string argument, std::int64_t epoch,
                                      const std::map<std::string, std::string>& seen) {
  const char kind = collection_kinds[prng.below(collection_kinds.size())];
  Operation operation;
  operation.key = std::string{kind} + std::to_string(epoch);
  operation.argument = std::move(argument);
  operation.variant = prng.below(30);
  const std::uint64_t choice = prng.below(100);
  if (is_queue(operation.key)) {
    // Slightly more pops than pushes, so that clients often wait.
    operation.f = choice < 47 ? "enqueue" : "dequeue";
  } else if (choice < 35) {
    operation.f = "get";
  } else if (kind == 'Z' || kind == 'C') {
    operation.f = "incr";
  } else if (kind == 'L') {
    operation.f = "append";
    operation.argument += ",";
  } else if (const auto last = seen.find(operation.key); choice < 70 && last != seen.end()) {
    operation.f = "cas";
    operation.expected = last->second;
  } else {
    operation.f = choice < 95 ? "set" : "del";
  }
  return operation;
}

Commands collection_commands(const Operation& operation) {
  const std::string& key = operation.key;
  switch (key.front()) {
    case 'H':
      return hash_commands(operation);
    case 'S':
      return set_commands(operation);
    case 'Z':
      if (operation.f == "get") return {{"ZSCORE", "scores", key}};
      return {{"ZINCRBY", "scores", "1", key}};
    case 'C':
      return counter_commands(operation);
    case 'L':
      if (operation.f == "get") return {{"EVAL_RO", read_log, "1", key}};
      return {
          {"MULTI"}, {"RPUSH", key, operation.argument}, {"EVAL", read_log, "1", key}, {"EXEC"}};
    case 'Q':
    case 'R':
      return list_queue_commands(operation);
    default:
      return stream_queue_commands(operation);
  }
}

}  // namespace parley::torture
