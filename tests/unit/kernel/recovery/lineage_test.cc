// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/recovery/lineage.h"

#include <gtest/gtest.h>

namespace parley::recovery {
namespace {

constexpr InstanceId kv{1};

/// The lineage after confirmed starts with these tokens.
Lineage started(Lineage lineage, std::uint64_t first_token, std::uint64_t count = 1) {
  for (std::uint64_t token = first_token; token < first_token + count; ++token) {
    lineage.add_start(token);
    lineage.confirm();
  }
  return lineage;
}

Lineage restarted(Lineage lineage, std::uint64_t token) {
  lineage.add_start(token);
  return lineage;
}

TEST(LineageTest, ARestartWithAllRecordsIsCurrent) {
  const PeerMemory memory{started({}, 10, 3), {{kv, 40}}};
  EXPECT_EQ(compare(memory, restarted(memory.lineage, 99), {{kv, 40}}), Finding::Current);
  EXPECT_EQ(compare(memory, started(memory.lineage, 100, 500), {{kv, 41}}), Finding::Current);
}

TEST(LineageTest, EmptyOlderAndShorterDirectoriesAreRecognised) {
  const Lineage backup = started({}, 10, 2);
  const PeerMemory memory{started(backup, 20), {{kv, 40}}};
  EXPECT_EQ(compare(memory, restarted({}, 99), {{kv, 0}}), Finding::OtherStore);
  EXPECT_EQ(compare(memory, restarted(backup, 99), {{kv, 50}}), Finding::OlderStart);
  EXPECT_EQ(compare(memory, restarted(memory.lineage, 99), {{kv, 39}}), Finding::ShorterLog);
}

TEST(LineageTest, RestartingABackupOftenWithoutPeersDoesNotHideIt) {
  Lineage backup = started({}, 10, 2);
  Lineage latest = started(backup, 20);
  const PeerMemory memory{latest, {}};
  for (std::uint64_t token = 100; token < 100 + 4 * starts_max; ++token) {
    backup.add_start(token);
    latest.add_start(token);
  }
  EXPECT_EQ(backup.starts.size(), starts_max);
  EXPECT_EQ(compare(memory, backup, {}), Finding::OlderStart);
  EXPECT_EQ(compare(memory, latest, {}), Finding::Current);
}

TEST(LineageTest, ARecoveryMakesUpForEarlierStartsButNotForLaterOnes) {
  const PeerMemory before{started({}, 10, 5), {{kv, 40}}};
  Lineage wiped = restarted({}, 99);
  wiped.supersede(before.lineage.current().number);
  EXPECT_EQ(compare(before, wiped, {{kv, 0}}), Finding::Current);
  const PeerMemory after{started(wiped, 200), {}};
  EXPECT_EQ(compare(after, restarted(wiped, 300), {}), Finding::OlderStart);
}

TEST(LineageTest, ARollbackToBeforeTheLossWasKnownIsRecognised) {
  for (const std::uint64_t unconfirmed_starts : {1, 9}) {
    Lineage unaware;
    for (std::uint64_t start = 0; start < unconfirmed_starts; ++start)
      unaware.add_start(90 + start);
    Lineage recovered = unaware;
    recovered.supersede(3);
    const PeerMemory memory{recovered, {}};
    EXPECT_EQ(compare(memory, restarted(unaware, 200), {{kv, 0}}), Finding::OlderStart);
    EXPECT_EQ(compare(memory, restarted(recovered, 200), {{kv, 0}}), Finding::Current);
  }
}

TEST(LineageTest, ABackupThatOtherPeersConfirmedHasVoted) {
  const Lineage backup = started({}, 10, 2);
  const PeerMemory memory{started(backup, 20), {}};
  EXPECT_FALSE(voted_since_loss(memory, restarted(backup, 99)));
  EXPECT_FALSE(voted_since_loss(memory, restarted({}, 99)));
  EXPECT_TRUE(voted_since_loss(memory, started(backup, 99)));
  EXPECT_TRUE(voted_since_loss(memory, restarted(started({}, 99), 100)));
}

TEST(LineageTest, AVoteBeforeAKnownRecoveryOrAfterALaterOneWasSound) {
  const Lineage backup = started({}, 10);
  Lineage recovered = restarted({}, 50);
  recovered.supersede(backup.current().number);
  const PeerMemory after_recovery{recovered, {}};
  EXPECT_TRUE(vote_was_sound(after_recovery, restarted(backup, 99)));
  EXPECT_FALSE(vote_was_sound(after_recovery, started(backup, 99)));
  const PeerMemory before_recovery{started(backup, 20, 5), {}};
  EXPECT_TRUE(vote_was_sound(before_recovery, started(recovered, 99)));
  EXPECT_FALSE(vote_was_sound(before_recovery, restarted(started(backup, 99), 100)));
}

TEST(LineageTest, ATruncatedOrEmptyAnnouncementIsRefused) {
  const SharedBytes whole = encode(Announcement{started({}, 10, 3), {{kv, 1}}, {{kv, 2}}, true});
  ASSERT_TRUE(decode<Announcement>(whole));
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(decode<Announcement>(whole.view().first(size))) << size;
  }
  EXPECT_FALSE(decode<Announcement>(encode(Announcement{})));
}

}  // namespace
}  // namespace parley::recovery
