// SPDX-License-Identifier: Apache-2.0
#include "core/base/bytes.h"

#include <gtest/gtest.h>

#include <thread>

#include "core/base/codec.h"

namespace parley {
namespace {

TEST(SharedBytesTest, HoldsACopyOfItsSource) {
  Bytes source{1, 2, 3};
  const SharedBytes shared{ByteView(source)};
  source[0] = 9;
  EXPECT_TRUE(equal(shared, Bytes{1, 2, 3}));
  EXPECT_EQ(shared.size(), 3u);
}

// Goal: a record is encoded once; after that only pointers move.
TEST(SharedBytesTest, OnlyTheSoleOwnerGivesUpItsMemory) {
  const struct {
    std::string head;
    std::size_t from, size;
    bool is_shared, is_reused;
  } rows[] = {{"ab", 2, 98, false, true}, {"a", 2, 98, false, true},   {"abc", 2, 98, false, false},
              {"ab", 2, 98, true, false}, {"ab", 2, 97, false, false}, {"ab", 99, 1, false, false}};
  const std::string text(100, 'x');
  for (const auto& row : rows) {
    SharedBytes donor{view_of(text)};
    const SharedBytes other = row.is_shared ? donor : SharedBytes{};
    const ByteView tail = donor.view().subspan(row.from, row.size);
    const SharedBytes joined{view_of(row.head), tail, donor};
    EXPECT_EQ(text_of(joined), row.head + std::string(row.size, 'x'));
    EXPECT_EQ(&joined.view().back() == &tail.back(), row.is_reused);
    EXPECT_EQ(text_of(donor), row.is_reused ? "" : text);
  }
}

TEST(SharedBytesTest, GatheredFieldsHaveTheSameEncodingAndOutliveTheirSource) {
  const auto write = [](Writer& out) {
    for (const std::size_t size : {0U, 255U, 256U, 1U, 70'000U, 256U}) {
      out.varint(out.size());
      out.bytes(SharedBytes{Bytes(size, static_cast<std::uint8_t>(out.size()))});
    }
  };
  Bytes copied;
  Writer out{copied};
  write(out);
  EXPECT_TRUE(equal(written(write), copied));
}

TEST(SharedBytesTest, CopiesPointToTheSameBytes) {
  const SharedBytes original{view_of("record")};
  const SharedBytes copy = original;
  EXPECT_EQ(copy.view().data(), original.view().data());
}

TEST(SharedBytesTest, OutlivesTheOwnerItWasCopiedFrom) {
  SharedBytes copy;
  {
    const SharedBytes original{view_of("record")};
    copy = original;
  }
  EXPECT_EQ(text_of(copy), "record");
}

TEST(SharedBytesTest, AMovedFromOwnerIsEmpty) {
  SharedBytes original{view_of("record")};
  const SharedBytes moved = std::move(original);
  EXPECT_TRUE(original.empty());  // NOLINT: what is left is the point.
  EXPECT_EQ(text_of(moved), "record");
}

TEST(SharedBytesTest, AssignsToItself) {
  SharedBytes bytes{view_of("record")};
  const SharedBytes& same = bytes;
  bytes = same;
  EXPECT_EQ(text_of(bytes), "record");
}

TEST(SharedBytesTest, NoBytesNeedNoAllocation) {
  const SharedBytes none{ByteView{}};
  EXPECT_TRUE(none.empty());
  EXPECT_EQ(none.view().data(), nullptr);
  EXPECT_EQ(none, SharedBytes{});
}

TEST(SharedBytesTest, ComparesByContent) {
  const SharedBytes a{view_of("a")};
  const SharedBytes another_a{view_of("a")};
  const SharedBytes ab{view_of("ab")};
  const SharedBytes b{view_of("b")};
  EXPECT_EQ(a, another_a);
  EXPECT_NE(a, ab);
  EXPECT_LT(a, ab);
  EXPECT_LT(ab, b);
  EXPECT_LT(SharedBytes{}, a);
}

TEST(SharedBytesTest, OwnersMayLiveOnDifferentThreads) {
  const SharedBytes original{view_of("record")};
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([copy = original] {
      for (int round = 0; round < 1000; ++round) {
        const SharedBytes another = copy;
        ASSERT_EQ(text_of(another), "record");
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(text_of(original), "record");
}

TEST(BytesTest, TextAndBytesAreTwoViewsOfTheSame) {
  EXPECT_EQ(text_of(view_of("text")), "text");
  EXPECT_EQ(to_bytes("ab"), (Bytes{'a', 'b'}));
  EXPECT_TRUE(equal(view_of(""), {}));
  EXPECT_FALSE(equal(view_of("a"), view_of("b")));
  EXPECT_FALSE(equal(view_of("a"), view_of("aa")));
}

}  // namespace
}  // namespace parley
