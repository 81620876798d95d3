// SPDX-License-Identifier: Apache-2.0
//
// A command costs the same in a store of any size: it copies no path of the keyspace to be able to
// undo itself, and leaves the freeing of what it deletes to the host. Nothing is timed.
#include <gtest/gtest.h>

#include "plugins/object/kv/kv.h"
#include "plugins/object/kv/words.h"
#include "tests/support/object_methods.h"
#include "tests/unit/budget/allocations.h"
#include "tests/unit/budget/command_examples.h"

namespace parley::kv::large_store_test {
namespace {

constexpr std::size_t kibibyte = 1'024;

/// A leader that no clone shares, with a host that frees its garbage on request.
struct Node {
  Node() {
    object.set_memory_quota(std::uint64_t{1} << 30);
    free_garbage();
  }
  std::string run(const std::vector<std::string>& words) {
    const Bytes method = encode_command({1'000 | stamp_deferrable_bit, words});
    return object.describe(object.prepare(method, large_method_size_max, cache).result);
  }
  std::string say(std::string_view line) { return run(split_words(line).value()); }
  /// Calls redis.call with these arguments for each `i` up to the count.
  void fill(std::size_t count, const std::string& arguments) {
    const std::string loop = "for i = 1, " + std::to_string(count) + " do redis.call(";
    EXPECT_EQ(run({"eval", loop + arguments + ") end", "0"}), "(nil)");
  }
  /// Returns the most that one slice has freed.
  std::size_t free_garbage() const {
    std::size_t most = 0;
    for (Bytes cursor; cursor.empty();) {
      const std::size_t before = allocated_now;
      if (!object.defragment(cursor, [](const void*) { return false; })) break;
      most = std::max(most, before - std::min(before, allocated_now));
    }
    return most;
  }

  KeyValues object{State{.cluster_version = version_with_returns}};
  PreparationCache cache;
};

TEST(LargeStoreTest, AWriteAllocatesNoMoreBesideManyKeys) {
  constexpr const char* lines[] = {
      "setbit bits 9 1", "copy k1 k2 replace",
      "eval \"for i = 1, 9 do redis.call('set', 'k' .. i, 'w') end\" 0",
      "parley.exec 0 3 set k1 w 3 eval \"return redis.call('set', 'k2', 'w')\" 0",
      "xreadgroup group g c streams s t > >"};
  for (const char* line : lines) {
    const auto bytes_beside = [&](std::size_t keys) {
      Node node;
      node.fill(keys, "'set', 'k' .. i, 'v'");
      node.say("xgroup create s g $ mkstream");
      node.say("xgroup create t g $ mkstream");
      node.say("parley.wait a:1 60000 0 0 brpop q 0");
      // A buffer that doubles costs only one of the runs, but a copied path costs all of them.
      std::size_t least = SIZE_MAX;
      for (int run = 0; run < 6; ++run) {
        const std::size_t before = allocated_total;
        EXPECT_FALSE(node.say(line).starts_with("(error)")) << line;
        least = std::min(least, allocated_total - before);
      }
      return least;
    };
    // The copy of one leaf would take a kibibyte.
    EXPECT_LT(bytes_beside(5'000), bytes_beside(10) + kibibyte / 2) << line;
  }
}

TEST(LargeStoreTest, DeletedDataIsFreedInSlicesAfterTheCommand) {
  constexpr std::pair<const char*, const char*> rows[] = {
      {"'set', 'k' .. i, string.rep('v', 100)", "flushall"},
      {"'set', 'k' .. i, string.rep('v', 100)", "parley.exec 0 1 flushdb 3 set a b"},
      {"'hset', 'big', i, string.rep('v', 100)", "unlink big"},
      {"'hset', 'big', i, string.rep('v', 100)", "flushdb async"},
      {"'sadd', 'big', string.rep('v', 100) .. i", "set big small"},
      {"'zadd', 'big', i, string.rep('v', 100) .. i", "eval \"redis.call('del', 'big')\" 0"},
      {"'rpush', 'big', string.rep('v', 200)", "pexpireat big 1"},
      {"'xadd', 'big', '*', 'f', string.rep('v', 200)", "del big"},
      {"'append', 'big', string.rep('v', 200)", "del big"}};
  for (const auto& [filling, line] : rows) {
    SCOPED_TRACE(std::string{filling} + " and " + line);
    Node node;
    const std::size_t empty = allocated_now;
    node.fill(20'000, filling);
    node.free_garbage();
    const std::size_t data = allocated_now - empty;
    EXPECT_FALSE(node.say(line).starts_with("(error)"));
    EXPECT_LT(node.object.memory_used(), kibibyte);
    EXPECT_GT(allocated_now - empty, data * 3 / 4);
    EXPECT_LT(node.free_garbage(), data / 4);
    EXPECT_LT(allocated_now - empty, data / 10);
  }
}

TEST(LargeStoreTest, ACloneThatOutlivesADeletionIsFreedInSlicesToo) {
  Node node;
  const std::size_t empty = allocated_now;
  node.fill(20'000, "'set', 'k' .. i, string.rep('v', 100)");
  const std::size_t data = allocated_now - empty;
  std::unique_ptr<Object> clone = node.object.clone();
  node.say("flushall");
  node.free_garbage();
  EXPECT_EQ(clone->describe(clone->apply(encode_command({1'000, {"dbsize"}}))), "(integer) 20000");
  clone.reset();
  node.object.clone().reset();
  EXPECT_GT(allocated_now - empty, data * 3 / 4);
  EXPECT_LT(node.free_garbage(), data / 4);
  EXPECT_LT(allocated_now - empty, data / 10);
}

TEST(LargeStoreTest, NewDataDisplacesGarbage) {
  Node node;
  const std::size_t empty = allocated_now;
  const std::string value(1'000, 'v');
  const auto refill = [&] {
    node.say("flushall");
    for (int i = 0; i < 2'000; ++i) node.run({"hset", "big", std::to_string(i), value});
  };
  refill();
  const std::size_t data = allocated_now - empty;
  for (int round = 0; round < 3; ++round) EXPECT_LT(peak_of(refill), data / 8);
  // These replace the entry, and delete none of its elements.
  for (const char* line : {"expire big 1000", "eval \"redis.call('hset', 'big', 1, 'v')\" 0"}) {
    node.say(line);
    EXPECT_LT(node.free_garbage(), kibibyte) << line;
  }
  EXPECT_EQ(node.say("hlen big"), "(integer) 2000");
}

// Goal: savepoints that nest, and commands on whole databases, restore every key.
TEST(LargeStoreTest, EveryCommandIsUndoneWithItsScript) {
  std::vector<std::string_view> lines{std::begin(examples::constant), std::end(examples::constant)};
  lines.insert(lines.end(), std::begin(examples::linear), std::end(examples::linear));
  const std::string script =
      "redis.call('set', 'k:1', 'first') redis.call('set', 'added', 1) redis.pcall(unpack(ARGV)) "
      "redis.call('set', 'k:2', 'last') redis.pcall(unpack(ARGV)) "
      "redis.call('setrange', 'large', 60000000, 'x')";
  // Packed and unpacked collections.
  for (const std::size_t size : {10U, 40U}) {
    examples::Store store{size};
    const Bytes before = support::snapshot_of(KeyValues{store.state});
    const auto state_after = [&](std::vector<std::string> words, bool in_transaction) {
      Node node;
      EXPECT_TRUE(node.object.restore(before));
      node.object.set_memory_quota(std::uint64_t{1} << 20);
      if (in_transaction)
        words.insert(words.begin(),
                     {"parley.exec", "0", "2", "del", "k:1", std::to_string(words.size())});
      EXPECT_TRUE(node.run(words).starts_with("(error) OOM"));
      return std::pair{support::snapshot_of(node.object), node.object.memory_used()};
    };
    for (const bool in_transaction : {false, true}) {
      const auto expected = state_after(
          {"eval", "redis.call('setrange', 'large', 60000000, 'x')", "0"}, in_transaction);
      for (const std::string_view line : lines) {
        SCOPED_TRACE(line);
        std::vector<std::string> words = store.words_of(line);
        words.insert(words.begin(), {"eval", script, "0"});
        EXPECT_TRUE(state_after(words, in_transaction) == expected);
      }
    }
  }
}

}  // namespace
}  // namespace parley::kv::large_store_test
