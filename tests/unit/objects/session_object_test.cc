// SPDX-License-Identifier: Apache-2.0
#include "core/objects/session_object.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/digest.h"
#include "tests/fixtures/counter_object.h"

namespace parley {
namespace {

using testing::CounterObject;

std::unique_ptr<SessionObject> counter() {
  return std::make_unique<SessionObject>(std::make_unique<CounterObject>());
}

Bytes snapshot_of(const Object& object) {
  Bytes bytes;
  object.snapshot(bytes);
  return bytes;
}

/// The inner result of a memoised method; nullopt: it was not applied.
std::optional<std::string> apply(SessionObject& object, SessionId session, std::uint64_t sequence,
                                 std::uint64_t answered_below = 0) {
  const Bytes result =
      object.apply(memoised_method(session, sequence, answered_below, view_of("add")));
  const std::optional<MemoResult> memo = decode_memo_result(result);
  if (!memo || memo->kind == MemoKind::Forgotten) return std::nullopt;
  return std::string{text_of(memo->value)};
}

TEST(SessionObjectTest, AMethodTriedAgainIsAppliedOnce) {
  const auto object = counter();
  EXPECT_EQ(apply(*object, 1, 1), "1");
  EXPECT_EQ(apply(*object, 1, 2), "2");
  EXPECT_EQ(apply(*object, 1, 1), "1") << "the answer of its first time";
  EXPECT_EQ(apply(*object, 2, 1), "3") << "sessions are apart";
}

TEST(SessionObjectTest, ResultsAreDroppedOnceTheirCallerSaidSo) {
  const auto object = counter();
  apply(*object, 1, 1);
  apply(*object, 1, 2);
  const std::size_t before = snapshot_of(*object).size();
  EXPECT_EQ(apply(*object, 1, 3, 3), "3");
  EXPECT_LT(snapshot_of(*object).size(), before);
  EXPECT_FALSE(apply(*object, 1, 1)) << "an attempt that comes too late is not applied";
  EXPECT_EQ(apply(*object, 1, 4), "4");
}

TEST(SessionObjectTest, SessionsAreNumberedOnce) {
  const auto object = counter();
  EXPECT_EQ(decode_session(object->apply(open_session_method())), 1u);
  EXPECT_EQ(decode_session(object->apply(open_session_method())), 2u);
}

TEST(SessionObjectTest, TheSessionUnusedLongestIsForgottenAndStaysSo) {
  const auto object = counter();
  for (SessionId id = 1; id <= SessionObject::sessions_max; ++id) apply(*object, id, 1);
  apply(*object, 1, 2);
  apply(*object, SessionObject::sessions_max + 1, 1);
  EXPECT_TRUE(apply(*object, 1, 3));
  EXPECT_FALSE(apply(*object, 2, 1)) << "it might be a method that was applied before";
}

/// Becomes what it is told first; its state is the word alone.
class Register final : public Object {
 public:
  Bytes apply(ByteView method) override {
    if (value_.empty()) value_ = to_bytes(method);
    return value_;
  }
  void snapshot(Bytes& out) const override { Writer{out}.raw(value_); }
  bool restore(ByteView snapshot) override { return value_ = to_bytes(snapshot), true; }
  std::unique_ptr<Object> clone() const override { return std::make_unique<Register>(*this); }
  std::optional<Bytes> parse_method(std::string_view) const override { return std::nullopt; }
  std::string describe(ByteView result) const override { return std::string{text_of(result)}; }

 private:
  Bytes value_;
};

/// Answers with a mebibyte, whatever is asked.
class Talkative final : public Object {
 public:
  Bytes apply(ByteView) override { return Bytes(std::size_t{1} << 20, 'x'); }
  void snapshot(Bytes&) const override {}
  bool restore(ByteView) override { return true; }
  std::unique_ptr<Object> clone() const override { return std::make_unique<Talkative>(); }
  std::optional<Bytes> parse_method(std::string_view) const override { return std::nullopt; }
  std::string describe(ByteView) const override { return {}; }
};

// Rule: what is remembered is bounded by its bytes, and what was forgotten is not
// applied again.
TEST(SessionObjectTest, ResultsAreBoundedByTheirBytes) {
  SessionObject object{std::make_unique<Talkative>()};
  // What holds them takes room as well.
  constexpr std::size_t room = (SessionObject::results_bytes_max >> 20) - 1;
  for (std::uint64_t i = 1; i <= room; ++i) EXPECT_TRUE(apply(object, 1 + i % 2, i));
  EXPECT_TRUE(apply(object, 2, 1)) << "there was room for all so far";
  EXPECT_TRUE(apply(object, 2, room + 1));
  EXPECT_FALSE(apply(object, 1, 2)) << "the session unused longest went";
  for (std::uint64_t i = 2; i <= 2 * room; ++i) EXPECT_TRUE(apply(object, 2, room + i));
  EXPECT_FALSE(apply(object, 2, 1)) << "and then the oldest results of the last one";
  EXPECT_LE(snapshot_of(object).size(), SessionObject::results_bytes_max + 4'096);

  SessionObject copy{std::make_unique<Talkative>()};
  ASSERT_TRUE(copy.restore(snapshot_of(object)));
  EXPECT_TRUE(apply(copy, 2, 9 * room));
  EXPECT_TRUE(apply(object, 2, 9 * room));
  EXPECT_EQ(snapshot_of(copy), snapshot_of(object)) << "a restored one forgets the same";
}

// Each takes a hundred times its size in memory.
TEST(SessionObjectTest, ManySmallResultsAreBoundedToo) {
  const auto object = counter();
  constexpr SessionId sessions = 50;
  for (SessionId id = 1; id <= sessions; ++id) {
    for (std::uint64_t i = 1; i <= SessionObject::results_per_session_max; ++i) {
      apply(*object, id, i);
    }
  }
  EXPECT_FALSE(apply(*object, 1, 1)) << "the session unused longest went";
  EXPECT_TRUE(apply(*object, sessions, 1));
}

TEST(SessionObjectTest, AStateIsToldInTheWordsOfTheObjectInside) {
  const auto object = std::make_unique<SessionObject>(std::make_unique<Register>());
  object->apply(plain_method(view_of("hello")));
  apply(*object, 1, 1);
  EXPECT_EQ(state_in_words(*object, snapshot_of(*object)), "hello");
  EXPECT_EQ(state_in_words(object->inner(), snapshot_of(object->inner())), "hello");
  EXPECT_EQ(state_in_words(*object, {}), "") << "what is no state has no words";
}

TEST(SessionObjectTest, ASnapshotRestoresWhatWasAnswered) {
  const auto object = counter();
  apply(*object, 1, 1);
  object->apply(open_session_method());
  const auto copy = counter();
  ASSERT_TRUE(copy->restore(snapshot_of(*object)));
  EXPECT_EQ(snapshot_of(*copy), snapshot_of(*object));
  EXPECT_EQ(apply(*copy, 1, 1), "1");
  EXPECT_EQ(decode_session(copy->apply(open_session_method())), 2u);
}

TEST(SessionObjectTest, ASnapshotComesInPartsToo) {
  const auto object = counter();
  apply(*object, 1, 1);
  Bytes cursor;
  Bytes parts;
  EXPECT_TRUE(object->snapshot_part(cursor, 1, parts)) << "what was answered comes first";
  EXPECT_FALSE(object->snapshot_part(cursor, 1, parts));
  EXPECT_EQ(parts, snapshot_of(*object));
}

TEST(SessionObjectTest, ACloneIsItsOwn) {
  const auto object = counter();
  apply(*object, 1, 1);
  const std::unique_ptr<Object> clone = object->clone();
  const Bytes kept = snapshot_of(*clone);
  apply(*object, 1, 2);
  EXPECT_EQ(snapshot_of(*clone), kept);
}

TEST(SessionObjectTest, MalformedBytesAreAnsweredAndChangeNothing) {
  const auto object = counter();
  const Bytes before = snapshot_of(*object);
  for (const Bytes& method :
       {Bytes{}, Bytes{5}, Bytes{2}, Bytes{2, 0, 0, 0}, Bytes{2, 0xFF}, Bytes{1, 1}}) {
    object->apply(method);
    EXPECT_FALSE(object->reads_only(method));
  }
  EXPECT_EQ(snapshot_of(*object), before);
  EXPECT_FALSE(object->restore(Bytes{}));
  EXPECT_FALSE(object->restore(Bytes{1, 0, 0, 9, 9}));
  EXPECT_EQ(snapshot_of(*object), before);
}

TEST(SessionObjectTest, ItReadsWhatTheObjectInsideReads) {
  const auto object = counter();
  EXPECT_TRUE(object->reads_only(plain_method(view_of("get"))));
  EXPECT_FALSE(object->reads_only(plain_method(view_of("add"))));
  EXPECT_FALSE(object->reads_only(memoised_method(1, 1, 0, view_of("get"))))
      << "a memo is a change";
  EXPECT_EQ(object->partition(plain_method(view_of("add"))), (Bytes{1, 'k'}));
  EXPECT_EQ(object->partition(memoised_method(1, 1, 0, view_of("add"))), (Bytes{1, 'k'}));
  EXPECT_EQ(object->partition(plain_method(view_of("get"))), std::nullopt);
  EXPECT_EQ(object->partition(open_session_method()), Bytes{0});
}

/// Effect: the object is given the state in two pieces, the first one twice.
UploadAnswer replace(SessionObject& object, std::uint64_t upload, ByteView state,
                     std::uint64_t print) {
  UploadAnswer answer;
  for (const std::size_t offset : {std::size_t{0}, std::size_t{0}, std::size_t{1}}) {
    const ByteView piece = offset == 0 ? state.first(1) : state.subspan(1);
    answer = *decode_upload_answer(object.apply(replace_state_method({.upload = upload,
                                                                      .fingerprint = print,
                                                                      .size = state.size(),
                                                                      .offset = offset,
                                                                      .bytes = piece})));
  }
  return answer;
}

// Goal: a state that was read out of one object becomes another's, sessions left out.
TEST(SessionObjectTest, AStateIsReplacedByPieces) {
  const auto from = counter();
  for (int i = 0; i < 300; ++i) apply(*from, 1, static_cast<std::uint64_t>(i) + 1);
  EXPECT_TRUE(from->reads_only(read_state_method()));
  const Bytes state = from->apply(read_state_method());
  ASSERT_GE(state.size(), 2u);
  const auto to = counter();
  apply(*to, 7, 1);
  EXPECT_EQ(replace(*to, 5, state, fingerprint(state) + 1).kind, UploadAnswer::Kind::Refused);
  EXPECT_EQ(apply(*to, 7, 2), "2") << "a damaged state changes nothing";
  EXPECT_EQ(replace(*to, 6, state, fingerprint(state)).kind, UploadAnswer::Kind::Done);
  EXPECT_EQ(apply(*to, 7, 3), "301");
  EXPECT_EQ(apply(*to, 7, 1), "1") << "its own sessions are remembered";
  EXPECT_EQ(replace(*to, 6, state, fingerprint(state)).kind, UploadAnswer::Kind::Done);
  EXPECT_EQ(apply(*to, 7, 4), "302") << "a piece that comes again undoes nothing";
}

TEST(SessionObjectTest, AnUnfinishedStateSurvivesASnapshot) {
  const auto object = counter();
  const Bytes state = object->apply(read_state_method());
  object->apply(replace_state_method(
      {.upload = 3, .fingerprint = 0, .size = 100, .offset = 0, .bytes = view_of("part")}));
  const auto restored = counter();
  ASSERT_TRUE(restored->restore(snapshot_of(*object)));
  EXPECT_EQ(snapshot_of(*restored), snapshot_of(*object));
  const auto answer = decode_upload_answer(restored->apply(replace_state_method(
      {.upload = 3, .fingerprint = 0, .size = 100, .offset = 4, .bytes = view_of("more")})));
  EXPECT_EQ(answer->have, 8u);
}

}  // namespace
}  // namespace parley
