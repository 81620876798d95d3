// SPDX-License-Identifier: Apache-2.0
//
// The carrier's log in format version 5. Never change these bytes to make the test pass.
#include "plugins/program/carrier/outbox.h"

#include <gtest/gtest.h>

namespace parley::carrier {
namespace {

TEST(OutboxTest, ALogInFormat5IsRecovered) {
  Recovered recovered;
  recovered.snapshot_index = LogIndex{7};
  recovered.snapshot_chunks = {{2, 4}, {1, 5, 'o', 'l', 'd'}, {1, 6, 'a'}};
  recovered.records = {{LogIndex{8}, {1, 7, 'b', 0}}, {LogIndex{9}, {2, 5}}};
  Outbox outbox;
  Stream own;
  outbox.recover(recovered, PrincipalId{0}, own);
  EXPECT_EQ(outbox.last(), 7U);
  EXPECT_EQ(own.cleaned(), 5U);
  EXPECT_EQ(outbox.generation(), 0U);
  ASSERT_EQ(own.held().size(), 2U);
  EXPECT_EQ(to_bytes(own.held().at(6).content), (Bytes{'a'}));
  EXPECT_EQ(to_bytes(own.held().at(7).content), (Bytes{'b', 0}));
}

TEST(OutboxTest, TheGenerationOutlivesCompaction) {
  Outbox outbox;
  Stream own;
  Effects effects;
  outbox.set_generation(6, effects);
  outbox.add(1, Bytes(std::size_t{1} << 20), effects);
  own.clean(1);
  outbox.trim(own, effects);
  const auto& snapshot = std::get<Snapshot>(std::get<Persist>(effects.at(3)).change);
  Recovered recovered;
  recovered.snapshot_chunks = {to_bytes(snapshot.chunks.at(0))};
  EXPECT_EQ(recovered.snapshot_chunks.front(), (Bytes{2, 1, 6}));
  Outbox later;
  later.recover(recovered, PrincipalId{0}, own);
  EXPECT_EQ(later.generation(), 6U);
}

}  // namespace
}  // namespace parley::carrier
