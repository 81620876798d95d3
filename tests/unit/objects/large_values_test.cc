// SPDX-License-Identifier: Apache-2.0
#include "core/objects/large_values.h"

#include <gtest/gtest.h>

#include "core/objects/session_object.h"
#include "tests/fixtures/sizing_object.h"

namespace parley::large_values_test {
namespace {

using testing::SizingObject;

constexpr PrincipalId uploader{1};
constexpr std::size_t mebibyte = std::size_t{1} << 20;

struct Replica {
  explicit Replica(std::uint32_t version = cluster_version_large_values) {
    object.apply(method_with_settings({version, {QuotaProposal::Kind::Set, 4 * mebibyte}},
                                      open_session_method()));
  }

  static Bytes piece_of(SessionCall call, std::string_view method, std::size_t offset,
                        std::size_t size) {
    return piece_method({.call = call,
                         .node = uploader,
                         .needs_preparing = method.starts_with("script"),
                         .size = method.size(),
                         .offset = offset,
                         .bytes = view_of(method.substr(offset, size))});
  }
  /// Pieces have three bytes.
  std::string piece(SessionCall call, std::string_view method, std::size_t number) {
    return in_words(object.apply(piece_of(call, method, 3 * number, 3)));
  }
  std::string call(SessionCall call, std::string_view method, std::uint64_t answered_below = 0) {
    return in_words(object.apply(
        memoised_method(call.session, call.sequence, answered_below, view_of(method))));
  }
  static std::string in_words(ByteView result) {
    const MemoResult memo = decode_memo_result(result).value();
    if (memo.kind == MemoKind::Forgotten) return "forgotten";
    if (memo.kind == MemoKind::ResultDropped) return "dropped";
    if (memo.kind == MemoKind::Applied) return SizingObject::summary(memo.value);
    return "have " + std::to_string(Reader{memo.value}.varint());
  }
  Bytes snapshot() const {
    Bytes out;
    object.snapshot(out);
    return out;
  }
  std::uint64_t held() const { return object.large_values().bytes(); }

  SessionObject object{std::make_unique<SizingObject>()};
};

TEST(LargeValuesTest, TheLastPieceAppliesTheMethodOnce) {
  Replica replica;
  const std::string_view method = "add 0 xy";
  EXPECT_EQ(replica.piece({1, 1}, method, 1), "have 0");
  EXPECT_EQ(replica.piece({1, 1}, method, 0), "have 3");
  EXPECT_EQ(replica.piece({1, 1}, method, 2), "have 3");
  EXPECT_EQ(replica.call({2, 1}, "add 0"), "count 1, method 5, padding 0");
  EXPECT_EQ(replica.piece({1, 1}, method, 1), "have 6");
  EXPECT_EQ(replica.piece({1, 1}, method, 0), "have 6");
  for (const std::size_t number : {2U, 2U, 0U}) {
    EXPECT_EQ(replica.piece({1, 1}, method, number), "count 2, method 8, padding 0");
    EXPECT_EQ(replica.held(), 0U);
  }
}

TEST(LargeValuesTest, PiecesMeanNothingBelowVersion4) {
  Replica replica{3};
  const Bytes before = replica.snapshot();
  replica.object.apply(Replica::piece_of({1, 1}, "add 0", 0, 5));
  EXPECT_EQ(replica.snapshot(), before);
}

TEST(LargeValuesTest, AnAbandonedUploadIsFreed) {
  const std::function<void(Replica&)> ways[] = {
      [](Replica& replica) {
        replica.call({1, 2}, "add 0", 2);
      },
      [](Replica& replica) {
        replica.object.apply(piece_method({.call = {1, 1}}));
      },
      [](Replica& replica) {
        replica.object.apply(announce_method({uploader, 4, 1, {uploader}}));
      },
      [](Replica& replica) {
        for (SessionId id = 2; id < 2 + SessionObject::sessions_max; ++id)
          replica.call({id, 1}, "");
      },
  };
  for (const auto& abandon : ways) {
    Replica replica;
    replica.piece({1, 1}, "add 0 xy", 0);
    EXPECT_EQ(replica.held(), 3U);
    abandon(replica);
    EXPECT_EQ(replica.held(), 0U);
  }
}

TEST(LargeValuesTest, AnIdleUploadExpires) {
  LargeValues values;
  values.add_piece({.call = {1, 1}, .size = 2, .bytes = view_of("x")}, 5);
  values.drop_abandoned_uploads(5 + LargeValues::upload_idle_max);
  EXPECT_EQ(values.bytes(), 1U);
  values.drop_abandoned_uploads(6 + LargeValues::upload_idle_max);
  EXPECT_EQ(values.bytes(), 0U);
}

TEST(LargeValuesTest, BeyondTheirBudgetTheUploadThatIsIdleLongestIsDropped) {
  LargeValues values;
  const Bytes bytes(large_method_size_max - 1);
  const auto add = [&](SessionId session, std::uint64_t offset, ByteView piece) {
    return values.add_piece(
        {.call = {session, 1}, .size = large_method_size_max, .offset = offset, .bytes = piece},
        session);
  };
  for (SessionId session = 1; session <= 4; ++session) add(session, 0, bytes);
  add(5, 0, view_of("12345"));
  EXPECT_EQ(values.bytes(), 3 * bytes.size() + 5);
  EXPECT_EQ(add(1, bytes.size(), view_of("x")), 0U);
  EXPECT_EQ(add(2, bytes.size(), view_of("x")), large_method_size_max);
}

TEST(LargeValuesTest, ALargeResultDisplacesNoOtherCall) {
  Replica replica;
  const std::string small = replica.call({1, 1}, "add 0");
  const std::string medium = replica.call({2, 1}, "add 100000");
  EXPECT_EQ(replica.call({3, 1}, "add 5000000"), "count 3, method 11, padding 5000000");
  EXPECT_EQ(replica.call({1, 1}, "add 0"), small);
  EXPECT_EQ(replica.call({2, 1}, "add 100000"), medium);
  EXPECT_EQ(replica.call({3, 1}, "add 5000000"), "dropped");
  EXPECT_EQ(replica.call({3, 2}, "add 0"), "count 4, method 5, padding 0");
}

TEST(LargeValuesTest, ALargeResultIsKeptUntilItIsAnswered) {
  Replica replica;
  const std::string first = replica.call({1, 1}, "add 5000000");
  EXPECT_EQ(replica.call({1, 1}, "add 5000000"), first);
  replica.call({1, 2}, "add 0", 2);
  EXPECT_EQ(replica.held(), 0U);
}

TEST(LargeValuesTest, SnapshotsHoldUploadsAndResultsInBoundedParts) {
  Replica replica;
  replica.piece({1, 1}, "add 0 x", 0);
  replica.piece({1, 1}, "add 0 x", 1);
  const std::string result = replica.call({2, 1}, "add 3000000");
  replica.call({3, 1}, "add 5000000");
  Bytes joined;
  Bytes cursor;
  for (bool more = true; more;) {
    const std::size_t before = joined.size();
    more = replica.object.snapshot_part(cursor, 1'000, joined);
    EXPECT_LE(joined.size() - before, mebibyte);
  }
  ASSERT_TRUE(joined == replica.snapshot());
  Replica restored;
  ASSERT_TRUE(restored.object.restore(joined));
  EXPECT_TRUE(restored.snapshot() == joined);
  EXPECT_EQ(restored.call({2, 1}, "add 3000000"), result);
  EXPECT_EQ(restored.call({3, 1}, "add 5000000"), "dropped");
  EXPECT_EQ(restored.piece({1, 1}, "add 0 x", 2), "count 3, method 7, padding 0");
}

TEST(LargeValuesTest, TruncatedPiecesAndSnapshotsAreRefused) {
  Replica replica;
  const Bytes last = Replica::piece_of({1, 1}, "add 0", 3, 2);
  replica.piece({1, 1}, "add 0", 0);
  const Bytes whole = replica.snapshot();
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(replica.object.restore(ByteView{whole}.first(size))) << size;
  }
  for (std::size_t size = 0; size < last.size(); ++size) {
    replica.object.apply(ByteView{last}.first(size));
  }
  replica.object.apply(
      piece_method({.call = {1, 2}, .size = large_method_size_max + 1, .bytes = view_of("x")}));
  EXPECT_EQ(replica.held(), 4U);
  EXPECT_EQ(replica.call({2, 1}, "add 0"), "count 1, method 5, padding 0");
}

/// Prepares the method on `leader`, and applies what would be logged to `follower`.
std::string prepare_and_follow(Replica& leader, Replica& follower, ByteView method) {
  EXPECT_TRUE(leader.object.needs_preparing(method));
  PreparationCache cache;
  const Prepared prepared = leader.object.prepare(method, large_method_size_max, cache);
  for (const SharedBytes& entry : prepared.leading) {
    EXPECT_LE(entry.size(), logged_method_size_max);
    follower.object.apply(entry);
  }
  EXPECT_LE(prepared.method.value().size(), logged_method_size_max);
  EXPECT_EQ(follower.object.apply(prepared.method.value()), prepared.result);
  EXPECT_TRUE(follower.snapshot() == leader.snapshot());
  return Replica::in_words(prepared.result);
}

TEST(LargeValuesTest, AnUploadedMethodIsPrepared) {
  Replica leader;
  Replica follower;
  const std::string_view method = "script 2500000";
  const Bytes first = Replica::piece_of({1, 1}, method, 0, 9);
  EXPECT_FALSE(leader.object.needs_preparing(first));
  leader.object.apply(first);
  follower.object.apply(first);
  const Bytes last = method_with_settings({4, {QuotaProposal::Kind::Set, mebibyte}},
                                          Replica::piece_of({1, 1}, method, 9, 9));
  EXPECT_EQ(prepare_and_follow(leader, follower, last), "count 1, method 2500000, padding 0");
  EXPECT_EQ(follower.held(), 0U);
}

TEST(LargeValuesTest, ThePiecesThatAFailedLeaderPreparedAreDropped) {
  const Bytes method = memoised_method(1, 1, 0, view_of("script 2500000"));
  Replica leader;
  Replica follower;
  PreparationCache cache;
  const Prepared lost = Replica{}.object.prepare(method, large_method_size_max, cache);
  for (Replica* replica : {&leader, &follower}) replica->object.apply(lost.leading.at(0));
  EXPECT_EQ(prepare_and_follow(leader, follower, method), "count 1, method 2500000, padding 0");
  follower.object.apply(lost.leading.at(0));
  follower.call({2, 1}, "add 0");
  EXPECT_EQ(follower.held(), 0U);
}

}  // namespace
}  // namespace parley::large_values_test
