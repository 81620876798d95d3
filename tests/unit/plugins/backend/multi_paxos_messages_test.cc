// SPDX-License-Identifier: Apache-2.0
//
// What multi_paxos says and keeps, as bytes: whole, cut, extended and absurd.
#include "plugins/backend/multi_paxos/messages.h"

#include <gtest/gtest.h>

#include "core/api/reconfigure.h"

namespace parley::multi_paxos {
namespace {

constexpr Ballot b1 = 1 * owners_max + 1;
constexpr Ballot b2 = 2 * owners_max + 2;

SharedBytes bytes_of(std::string_view text) {
  return SharedBytes{view_of(text)};
}

/// Every prefix and every extension is refused, the whole is what it was.
template <class Message>
void expect_exact(const Message& message) {
  const Bytes whole = to_bytes(encode(message).view());
  const auto decoded = decode<Message>(whole);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(to_bytes(encode(*decoded).view()), whole);
  for (std::size_t length = 0; length < whole.size(); ++length) {
    EXPECT_FALSE(decode<Message>(ByteView{whole}.first(length))) << length;
  }
  Bytes longer = whole;
  longer.push_back(0);
  EXPECT_FALSE(decode<Message>(longer));
}

TEST(MultiPaxosMessagesTest, EveryMessageDecodesToItselfAndNothingElseDoes) {
  expect_exact(AskVote{b2, true, {b1, 7}, {b1}});
  expect_exact(Vote{b1, false});
  expect_exact(Refused{b1, true, b2, 0});
  expect_exact(AcceptEntries{
      b2, 9, 4, b1, 3, {{b1, EntryKind::Method, bytes_of("a")}, {b2, EntryKind::Barrier, {}}}, 1s});
  expect_exact(Accepted{b1, 3, true, 12});
  expect_exact(Committed{b1, 12});
  expect_exact(AskResign{b1, true});
  expect_exact(ResignAnswer{b1, false});
  expect_exact(SendPart{b2, 1, {5, b1, 4, 2, true, bytes_of("abc")}, 1s});
  expect_exact(TookPart{b1, 1, {5, 7, 2}});
  expect_exact(AskReadIndex{9, 3});
  expect_exact(ReadIndex{b1, 9, 3, 12});
}

template <class Message>
bool refused(const Message& message) {
  return !decode<Message>(encode(message));
}

TEST(MultiPaxosMessagesTest, WhatNoCorrectMemberSendsIsRefused) {
  EXPECT_TRUE(refused(Vote{0, false}));
  EXPECT_TRUE(refused(Vote{owners_max - 1, false}));  // Round 0.
  EXPECT_TRUE(refused(Vote{ballot_max + 1, false}));
  EXPECT_TRUE(refused(AskVote{b1, false, {b1, 1}, {}}));  // Its own ballot is in its log.
  EXPECT_TRUE(refused(AskVote{b2, false, {b1, 0}, {}}));
  EXPECT_TRUE(refused(AskVote{b2, false, {}, {b2, b1}}));
  EXPECT_TRUE(refused(AskVote{b2, false, {}, std::vector<Ballot>(resigned_max + 1, b1)}));
  EXPECT_TRUE(refused(AcceptEntries{b2, 0, 0, 0, 0, {}}));   // Rounds count from 1.
  EXPECT_TRUE(refused(AcceptEntries{b2, 1, 1, 0, 0, {}}));   // A place without a time.
  EXPECT_TRUE(refused(AcceptEntries{b1, 1, 1, b2, 0, {}}));  // A log from the future.
  EXPECT_TRUE(refused(AcceptEntries{b1, 1, 0, 0, 0, {{b2, EntryKind::Barrier, {}}}}));
  EXPECT_TRUE(refused(AcceptEntries{b2, 1, 1, b2, 0, {{b1, EntryKind::Barrier, {}}}}));
  EXPECT_TRUE(refused(AcceptEntries{b2, 1, entry_index_max + 1, b1, 0, {}}));
  EXPECT_TRUE(refused(AcceptEntries{b1, 1, 0, 0, 0, {{b1, EntryKind::Barrier, bytes_of("x")}}}));
  EXPECT_TRUE(refused(AcceptEntries{b1, 1, 0, 0, 0, {{b1, EntryKind::Members, bytes_of("x")}}}));
  EXPECT_TRUE(refused(AcceptEntries{b1, 1, 0, 0, 0, {}, silence_max + 1ns}));
  EXPECT_TRUE(refused(SendPart{b2, 1, {5, b1, 0, 0, false, {}}}));
  EXPECT_TRUE(refused(SendPart{b1, 1, {5, b2, 0, 0, false, bytes_of("abc")}}));
  const SharedBytes long_part{Bytes(ImageParts::part_size + 1, 1)};
  EXPECT_TRUE(refused(SendPart{b2, 1, {5, b1, 0, 0, false, long_part}}));
  const SharedBytes large{Bytes(method_size_max + 1, 1)};
  EXPECT_TRUE(refused(AcceptEntries{b1, 1, 0, 0, 0, {{b1, EntryKind::Method, large}}}));
}

TEST(MultiPaxosMessagesTest, ACountThatIsLargerThanTheMessageIsRefusedAtOnce) {
  Bytes bytes;
  Writer out{bytes};
  for (const std::uint64_t field : {b1, std::uint64_t{1}, std::uint64_t{0}, std::uint64_t{0},
                                    std::uint64_t{0}, std::uint64_t{1} << 60}) {
    out.varint(field);
  }
  EXPECT_FALSE(decode<AcceptEntries>(bytes));
}

TEST(MultiPaxosMessagesTest, AReconfigurationNamesEachMemberOnce) {
  Membership membership;
  membership.epoch = Epoch{2};
  membership.members = {PrincipalId{0}, PrincipalId{1}};
  membership.order = {PrincipalId{1}, PrincipalId{0}};
  membership.learners = {PrincipalId{2}};
  const auto decoded = decode_reconfiguration(encode_reconfiguration(membership));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->order, membership.order);
  EXPECT_EQ(decoded->learners, membership.learners);
  Membership twice = membership;
  twice.order = {PrincipalId{1}, PrincipalId{1}};
  EXPECT_FALSE(decode_reconfiguration(encode_reconfiguration(twice)));
  Membership both = membership;
  both.learners = {PrincipalId{1}};
  EXPECT_FALSE(decode_reconfiguration(encode_reconfiguration(both)));
  EXPECT_FALSE(decode_reconfiguration(encode_reconfiguration(Membership{})));
}

TEST(MultiPaxosMessagesTest, BallotsAreUniqueAndTheirOwnersReadable) {
  for (const std::uint32_t owner : {0u, 1u, 65'535u}) {
    Ballot ballot = 0;
    for (int i = 0; i < 5; ++i) {
      const Ballot next = next_ballot(ballot, PrincipalId{owner});
      EXPECT_GT(next, ballot);
      EXPECT_GT(round_of(next), 0u);
      EXPECT_EQ(owner_of(next), PrincipalId{owner});
      ballot = next + 1;
    }
  }
  EXPECT_GT(next_ballot(ballot_max, PrincipalId{3}), ballot_max);
}

}  // namespace
}  // namespace parley::multi_paxos
