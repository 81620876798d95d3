// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/stall_detector.h"

#include <gtest/gtest.h>

#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

TEST(ProtocolStallTest, OnlyAFaultThatAffectsEveryRoundForTenSecondsIsAStall) {
  using Cause = ProtocolStall::Cause;
  struct Row {
    const NoteDeclaration* note;
    int periods_per_round;
    int spared_every;  ///< Every so many rounds, one lacks the note.
    std::optional<ProtocolStall> stall;
  };
  for (const Row& row :
       {Row{&properties_notes::refused, 1, 999, {{Cause::Regressed, 1}}},
        Row{&properties_notes::refused, 20, 999, {{Cause::Regressed, 1}}},
        Row{&properties_notes::refused, 1, 50, {}},
        Row{&properties_notes::malformed, 1, 999, {{Cause::Malformed}}},
        Row{&properties_notes::cut, 40, 999, {}}, Row{&properties_notes::late, 1, 999, {}}}) {
    StallDetector detector{100ms};
    for (int round = 1; round <= 220 / row.periods_per_round; ++round) {
      detector.on_note(properties_notes::round, EntityId{1}, 3);
      if (round % row.spared_every != 0) detector.on_note(*row.note, EntityId{1}, 1);
      detector.on_note(properties_notes::round, EntityId{2}, 3);
      for (int i = 0; i < row.periods_per_round; ++i) detector.tick();
    }
    EXPECT_EQ(detector.stall(), row.stall) << row.note->name << ' ' << row.periods_per_round;
  }
}

}  // namespace
}  // namespace parley
