// SPDX-License-Identifier: Apache-2.0
//
// Packed collections and sequences: their content, their charges, and their caches.
#include <gtest/gtest.h>

#include <deque>

#include "core/base/prng.h"
#include "plugins/object/kv/sequence.h"
#include "tests/unit/plugins/object/kv_collection_fixture.h"

namespace parley::kv::packing_test {
namespace {

using collection_test::Strings;

void expect_records(const Sequence& sequence, const std::deque<std::string>& model) {
  ASSERT_EQ(sequence.size(), model.size());
  std::uint64_t bytes = 0;
  Sequence::Cursor at = sequence.at(0);
  for (const std::string& record : model) {
    ASSERT_EQ(at->key(), record);
    bytes += record.size();
    at.next();
  }
  EXPECT_FALSE(at);
  EXPECT_EQ(sequence.bytes(), bytes);
  for (std::size_t index = model.size(); index-- > 0;) {
    at.previous();
    ASSERT_EQ(at->key(), model[index]);
  }
}

TEST(SequenceTest, FollowsItsModelAndLeavesCopiesAlone) {
  Prng random{56};
  Sequence sequence;
  std::deque<std::string> model;
  for (const std::uint64_t size_max : {1, 40, 1500, 400, 3}) {
    const Sequence copy = sequence;
    const std::deque<std::string> copied = model;
    for (int step = 0; step < 1500; ++step) {
      const std::array<std::size_t, 3> places{0, model.size(), random.below(model.size() + 1)};
      const std::size_t index = places.at(random.below(places.size()));
      const auto at = model.begin() + static_cast<std::ptrdiff_t>(index);
      if (random.below(8) > 0) {
        sequence.insert(index, *model.emplace(at, random.below(size_max), static_cast<char>(step)));
        continue;
      }
      const std::size_t count =
          std::min<std::size_t>(model.size() - index, step % 50 == 0 ? 200 : 1);
      sequence.erase(index, count);
      model.erase(at, at + static_cast<std::ptrdiff_t>(count));
    }
    expect_records(sequence, model);
    expect_records(copy, copied);
  }
}

TEST(SequenceTest, ASearchFindsEachRankOnThreeLevels) {
  constexpr std::size_t count = 9'000;
  const auto name = [](std::size_t number) { return std::to_string(10'000 + number); };
  Sequence sequence;
  for (std::size_t i = 0; i < count; ++i) sequence.insert(i, name(i), std::string(400, '.'));
  for (std::size_t i = 0; i <= count; i += 3)
    ASSERT_EQ(sequence.partition_point([&](Record each) { return each.key() < name(i); }), i);
  sequence.erase(1, count - 2);
  EXPECT_TRUE(sequence.at(1)->key().starts_with(name(count - 1)));
}

class PackingTest : public collection_test::CollectionTest {
 protected:
  PackingTest() { object.set_cluster_version(version_with_packed_charges); }

  Strings commands_for(const std::string& element) const {
    return {"hset h " + element + " v", "sadd s " + element, "zadd z 1 " + element,
            "rpush l " + element, "xadd x * f " + element};
  }
  void fill(int count) {
    for (int i = 0; i < count; ++i) {
      for (const std::string& command : commands_for(std::to_string(100 + i))) ask(command);
    }
  }
  std::string charges() {
    std::string text;
    for (const std::string key : {"h", "s", "z", "l", "x"}) text += ask("memory usage " + key);
    return text;
  }
};

TEST_F(PackingTest, EachClusterVersionKeepsItsCharges) {
  fill(10);
  EXPECT_EQ(charges(), ":203:183:263:295:641");
  object.set_cluster_version(version_with_budgets);
  EXPECT_EQ(charges(), ":905:895:1535:895:1261");
}

TEST_F(PackingTest, ALongElementStaysWithinTheQuotaAndAFullStoreSortsInPlace) {
  Strings push(50'000, "1");
  push.insert(push.begin(), {"rpush", "l"});
  call(push);
  const std::uint64_t quota = object.memory_used() + 1'020'000;
  object.set_memory_quota(quota);
  EXPECT_EQ(call({"rpush", "l", std::string(1'000'000, 'x')}), number_reply(50'001));
  EXPECT_LE(object.memory_used(), quota);
  EXPECT_EQ(ask("sort l by nosort store l"), ":50001");
}

TEST_F(PackingTest, AFullStoreImportsItsOwnExport) {
  fill(2'000);
  ask("del h s z");
  Bytes exported;
  object.export_snapshot(exported);
  for (const std::uint32_t version : {version_with_budgets, version_with_packed_charges}) {
    State state{.cluster_version = version, .quota = object.memory_used()};
    EXPECT_EQ(read_export(single_part(exported), state, exported.size()),
              state.counts_savings() ? ImportResult::Done : ImportResult::OverQuota);
  }
}

TEST_F(PackingTest, AReplicaWithoutCachesAgreesAroundTheLimitOfPacking) {
  Prng random{57};
  for (int step = 0; step < 2'000 && !HasFailure(); ++step, ++now_ms) {
    const std::string element = std::to_string(random.below(2 * packed_elements_max));
    Strings commands = commands_for(element);
    commands.insert(commands.end(),
                    {"hdel h " + element, "srem s " + element, "zrem z " + element,
                     "hpexpire h 20 fields 1 " + element, "hget h " + element, "hgetall h",
                     "sadd h wrong", "expire s 900", "copy z copy replace", "zpopmin copy",
                     "zunionstore copy 2 s z", "sort s by nosort get h*->1", "dump z", "lpop l",
                     "xtrim x maxlen 9", "pfadd p " + element, "pfcount p"});
    if (step == 0) {
      for (std::size_t i = 0; i < packed_elements_max; ++i)
        for (const std::string& command : commands_for(std::to_string(i))) ask(command);
    }
    const Bytes before = snapshot_of(object);
    KeyValues fresh;
    fresh.set_cluster_version(version_with_packed_charges);
    ASSERT_TRUE(fresh.restore(before));
    ASSERT_EQ(fresh.memory_used(), object.memory_used());
    const std::unique_ptr<Object> clone = step % 2 == 0 ? object.clone() : fresh.clone();
    const std::string& line = commands[random.below(commands.size())];
    const Bytes command = method(split_words(line).value_or(Strings{}));
    EXPECT_EQ(object.apply(command), fresh.apply(command)) << line;
    EXPECT_EQ(snapshot_of(object), snapshot_of(fresh)) << line;
    EXPECT_EQ(snapshot_of(*clone), before) << line;
  }
}

}  // namespace
}  // namespace parley::kv::packing_test
