// SPDX-License-Identifier: Apache-2.0
//
// The fields of INFO that monitoring tools read.
#include <gmock/gmock.h>

#include "apps/kv/port_activity.h"
#include "tests/unit/kv/session_node.h"

namespace parley::resp::info_test {
namespace {

class InfoTest : public test::SessionNode {
 protected:
  explicit InfoTest(std::uint32_t version = kv::version_with_eviction) : SessionNode(version) {}

  std::string field(const std::string& name) {
    const std::string text = say(0, "INFO");
    const std::size_t at = text.find(' ' + name + ':');
    if (at == std::string::npos) return "absent";
    const std::size_t first = at + name.size() + 2;
    return text.substr(first, text.find(' ', first) - first);
  }
};

TEST_F(InfoTest, AStoreWithoutCachesCountsEachKeyOfEachReadOnce) {
  say(0, "MSET a 1 b 2; SADD s x; HSET h f v; RPUSH l 1 2; SET w_1 5; SET gone 1 PX 1");
  clock_ms += 10;
  say(0, "SET later 1");
  const std::pair<const char*, const char*> rows[] = {
      {"GET a", "1 0"},
      {"GET none", "0 1"},
      {"GET gone", "0 1"},
      {"GET s", "1 0"},
      {"MGET a none b a", "3 1"},
      {"EXISTS a none none", "1 2"},
      {"HGET h none", "1 0"},
      {"SINTER none s", "1 1"},
      {"SUNION a s none", "2 1"},
      {"SORT_RO l BY w_*", "1 0"},
      {"SET a 2; INCR b; DEL none", "0 0"},
      {"DBSIZE; KEYS *; WATCH a; UNWATCH", "0 0"},
      {"MULTI; GET a; SET c 1; GET none; EXEC", "1 1"},
      {"SELECT 3; GET a; SELECT 0", "0 1"},
  };
  for (const auto& [commands, counts] : rows) {
    say(0, "CONFIG RESETSTAT");
    say(0, commands);
    EXPECT_EQ(field("keyspace_hits") + ' ' + field("keyspace_misses"), counts) << commands;
  }
}

class EarlierInfoTest : public InfoTest {
 protected:
  EarlierInfoTest() : InfoTest(4) {}
};

TEST_F(EarlierInfoTest, HitsAreAbsentWhileTheReplicaCannotReportThem) {
  say(0, "GET a");
  EXPECT_EQ(field("keyspace_hits"), "absent");
}

TEST_F(InfoTest, ThePeakOfMemoryOutlastsTheDataAndAReset) {
  activity.observe_memory(3 << 20);
  say(0, "CONFIG RESETSTAT");
  EXPECT_EQ(field("used_memory_peak"), "3145728");
  EXPECT_EQ(field("used_memory_peak_human"), "3.00M");
}

TEST_F(InfoTest, RatesCoverTheLatestSamples) {
  EXPECT_EQ(field("instantaneous_ops_per_sec"), "0");
  std::uint64_t commands = 0;
  const auto run = [&](int samples, std::uint64_t commands_each) {
    for (int i = 0; i < samples; ++i) {
      activity.traffic.input_bytes += 512 * commands_each;
      activity.sample(now += 200ms, commands += commands_each);
    }
  };
  run(20, 10);
  EXPECT_EQ(field("instantaneous_ops_per_sec"), "50");
  EXPECT_EQ(field("instantaneous_input_kbps"), "25.00");
  run(4, 0);
  EXPECT_EQ(field("instantaneous_ops_per_sec"), "25");
  EXPECT_EQ(field("total_net_input_bytes"), "102400");
  say(0, "CONFIG RESETSTAT");
  run(2, 0);
  EXPECT_EQ(field("instantaneous_input_kbps"), "0.00");
  EXPECT_EQ(field("total_net_input_bytes"), "0");
}

}  // namespace
}  // namespace parley::resp::info_test
