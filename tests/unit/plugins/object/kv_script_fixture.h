// SPDX-License-Identifier: Apache-2.0
//
// A leader that prepares each method and a follower that applies what is logged. Both must give the
// same result and reach the same state.
#pragma once

#include "tests/unit/plugins/object/kv_fixture.h"

namespace parley::kv {

class KvScriptTest : public ::testing::Test {
 protected:
  using Line = std::vector<std::string>;

  KvScriptTest() {
    leader.set_cluster_version(version_with_collections);
    follower.set_cluster_version(version_with_collections);
  }

  /// The reply, as redis-cli prints it.
  std::string call(const Line& words) {
    logged = encode_command({now_ms, words});
    Prepared prepared = leader.needs_preparing(logged) ? leader.prepare(logged, size_max, cache)
                                                       : Prepared{.result = leader.apply(logged)};
    if (prepared.method) logged = *prepared.method;
    EXPECT_LE(logged.size(), size_max);
    EXPECT_TRUE(follower.apply(logged) == prepared.result) << words[0];
    EXPECT_TRUE(snapshot_of(follower) == snapshot_of(leader)) << words[0];
    return leader.describe(prepared.result);
  }
  std::string say(std::string_view line) { return call(split_words(line).value_or(Line{})); }
  std::string eval(const std::string& script) { return call({"EVAL", script, "0"}); }
  /// Runs the commands after `head`, which is that of a batch or a transaction.
  std::string together(Line head, const std::vector<Line>& commands) {
    for (const Line& command : commands) {
      head.push_back(std::to_string(command.size()));
      head.insert(head.end(), command.begin(), command.end());
    }
    return call(head);
  }
  void set_quota(std::uint64_t bytes) {
    leader.set_memory_quota(bytes);
    follower.set_memory_quota(bytes);
  }

  KeyValues leader;
  KeyValues follower;
  PreparationCache cache;
  Bytes logged;
  std::size_t size_max = large_method_size_max;
  std::uint64_t now_ms = 1'000'000;
};

#define EXPECT_MENTIONS(reply, part) EXPECT_PRED_FORMAT2(::testing::IsSubstring, part, reply)

}  // namespace parley::kv
