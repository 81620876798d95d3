// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/log_entry.h"

#include <gtest/gtest.h>

#include "plugins/kit/backend/log_records.h"
#include "tests/fixtures/streamed_records.h"

namespace parley::log_entry_test {
namespace {

TEST(LogEntryTest, AStreamYieldsTheMachinesRecordsAndResumesTheSamePublications) {
  constexpr InstanceId instance{1};
  Publication publication;
  publication.statement = {.instance = instance,
                           .type = StatementType{1},
                           .issuer = PrincipalId{0},
                           .verifiers = {PrincipalId{1}},
                           .auditors = {},
                           .record = SharedBytes{view_of("statement")}};
  publication.durable = true;
  const PublicationKey ended{instance, PublicationId{1}};
  const PublicationKey open{instance, PublicationId{2}};
  Recovered stored;
  const LogHead begins{{}, {{ended, &publication}, {open, &publication}}};
  stored.records.push_back({LogIndex{1}, to_bytes(wrap(begins, view_of("one")).view())});
  const LogHead ends{{ended.id}, {}};
  stored.records.push_back({LogIndex{2}, to_bytes(wrap(ends, view_of("two")).view())});

  for (const bool streamed : {false, true}) {
    const Unwrapped own =
        unwrap(streamed ? testing::as_stream(stored) : stored, instance, PrincipalId{0}, 2);
    EXPECT_EQ(own.recovered.records.empty(), streamed);
    EXPECT_EQ(last_of(own.recovered), LogIndex{2});
    EXPECT_EQ(own.publications.size(), 1u);
    EXPECT_TRUE(own.publications.contains(open));
    std::string seen;
    RecoveredRecords records{own.recovered};
    while (const auto record = records.next()) {
      seen += std::to_string(record->index.value) + std::string{text_of(record->bytes)};
    }
    EXPECT_EQ(seen, "1one2two");
  }
}

}  // namespace
}  // namespace parley::log_entry_test
