// SPDX-License-Identifier: Apache-2.0
#include "plugins/kit/backend/replicated_log.h"

#include <gtest/gtest.h>

namespace parley::replicated_log_test {
namespace {

LogEntry method(LogicalTime time, std::string_view words) {
  return {time, EntryKind::Method, SharedBytes{view_of(words)}};
}

ReplicatedLog some_log() {
  ReplicatedLog log;
  log.append({3, EntryKind::Barrier, {}});
  log.append(method(3, "a"));
  log.append(method(3, "bc"));
  log.append({7, EntryKind::Barrier, {}});
  return log;
}

TEST(ReplicatedLogTest, EntriesOfOneTimeCountTheirVersions) {
  const ReplicatedLog log = some_log();
  EXPECT_EQ(ReplicatedLog{}.tip(), (Position{0, 0}));
  EXPECT_EQ(log.position_at(3), (Position{3, 3}));
  EXPECT_EQ(log.tip(), (Position{7, 1}));
  EXPECT_EQ(log.bytes_between(1, 3), 3 + 2 * entry_overhead);
}

TEST(ReplicatedLogTest, PlacesOutliveTheEntriesInFrontOfThem) {
  ReplicatedLog log = some_log();
  log.drop_through(2);
  EXPECT_FALSE(log.reaches(1));
  EXPECT_EQ(log.position_at(2), (Position{3, 2}));
  EXPECT_EQ(log.position_at(3), (Position{3, 3}));
  log.truncate(3);
  log.append(method(3, "d"));
  EXPECT_EQ(log.tip(), (Position{3, 3}));
  EXPECT_EQ(log.last(), 3u);
}

TEST(ReplicatedLogTest, WhatBeginsAfterAPlaceKeepsWhatItHadAfterIt) {
  ReplicatedLog log = some_log();
  log.begin_after(2, {3, 2});
  EXPECT_EQ(log.last(), 4u);
  log.begin_after(3, {5, 1});  // Another history had that place.
  EXPECT_EQ(log.base(), 3u);
  EXPECT_EQ(log.last(), 3u);
  EXPECT_EQ(log.tip(), (Position{5, 1}));
}

std::optional<std::vector<LogEntry>> decoded(const std::vector<LogEntry>& entries,
                                             const LogicalTimes& times = {},
                                             EntryKind last = EntryKind::Members) {
  const SharedBytes bytes = written([&](Writer& out) { write_entries(out, entries); });
  Reader in{bytes};
  return in.finished(read_entries(in, times, last));
}

TEST(ReplicatedLogTest, EntriesAreReadAsTheyWereWritten) {
  const ReplicatedLog log = some_log();
  const std::vector<LogEntry> entries = log.entries_between(1, 4);
  ASSERT_EQ(entries.size(), 3u);
  EXPECT_EQ(decoded(entries), entries);
  EXPECT_EQ(decoded({}), std::vector<LogEntry>{});
}

TEST(ReplicatedLogTest, WhatNoMemberWritesIsRefused) {
  EXPECT_FALSE(decoded({method(7, "a"), method(3, "b")})) << "times fall";
  EXPECT_FALSE(decoded({method(0, "a")}));
  EXPECT_FALSE(decoded({method(3, "a")}, LogicalTimes{}.between(4, 9)));
  EXPECT_FALSE(decoded({method(10, "a")}, LogicalTimes{}.between(4, 9)));
  EXPECT_FALSE(decoded({{3, EntryKind::Barrier, SharedBytes{view_of("a")}}}));
  EXPECT_FALSE(decoded({{3, EntryKind::Members, SharedBytes{view_of("a")}}})) << "no members";
  EXPECT_FALSE(decoded({method(3, std::string(method_size_max + 1, 'a'))}));
  Membership members{.epoch = Epoch{2}, .members = {PrincipalId{1}}, .order = {PrincipalId{1}}};
  const LogEntry change{3, EntryKind::Members, SharedBytes{encode_reconfiguration(members)}};
  EXPECT_TRUE(decoded({change}));
  EXPECT_FALSE(decoded({change}, {}, EntryKind::Method)) << "a backend without such entries";
}

TEST(ReplicatedLogTest, ACountBeyondTheBytesIsRefusedAtOnce) {
  const SharedBytes bytes = written([](Writer& out) { out.varint(std::uint64_t{1} << 60); });
  Reader in{bytes};
  EXPECT_TRUE(read_entries(in, {}, EntryKind::Method).empty());
  EXPECT_FALSE(in.ok());
}

}  // namespace
}  // namespace parley::replicated_log_test
