// SPDX-License-Identifier: Apache-2.0
//
// An object that prepares each method as a leader does. A follower that starts from a snapshot, and
// so has no cache and rebuilds every index, must give the same result and reach the same state. A
// method that counts as a read must change nothing.
#pragma once

#include <gtest/gtest.h>

#include "plugins/object/kv/kv.h"
#include "plugins/object/kv/words.h"
#include "tests/support/object_methods.h"

namespace parley::kv {

class ReplicaPair final : public Object {
 public:
  explicit ReplicaPair(std::uint32_t version) { leader.set_cluster_version(version); }

  Bytes apply(ByteView method) override {
    const Bytes before = support::snapshot_of(leader);
    KeyValues follower = leader;
    EXPECT_TRUE(follower.restore(before));
    const Prepared prepared = leader.prepare(method, method_size_max, cache_);
    EXPECT_TRUE(follower.apply(prepared.method.value_or(to_bytes(method))) == prepared.result);
    const Bytes after = support::snapshot_of(leader);
    EXPECT_TRUE(support::snapshot_of(follower) == after);
    EXPECT_TRUE(!reads_only(method) || after == before);
    return prepared.result;
  }
  void snapshot(Bytes& out) const override { leader.snapshot(out); }
  bool restore(ByteView bytes) override { return leader.restore(bytes); }
  std::unique_ptr<Object> clone() const override { return leader.clone(); }
  bool reads_only(ByteView method) const override { return leader.reads_only(method); }
  std::optional<Bytes> parse_method(std::string_view text) const override {
    return leader.parse_method(text);
  }
  std::string describe(ByteView result) const override { return leader.describe(result); }

  /// The reply as redis-cli prints it.
  std::string say(std::string_view line) {
    return describe(
        apply(encode_command({now_ms | stamp_deferrable_bit, split_words(line).value()})));
  }

  KeyValues leader;
  std::uint64_t now_ms = 1'000;

 private:
  PreparationCache cache_;
};

}  // namespace parley::kv
