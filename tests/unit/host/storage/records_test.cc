// SPDX-License-Identifier: Apache-2.0
//
// Every row of the table of records, on real files.
#include <gtest/gtest.h>

#include <fstream>

#include "apps/control/code/code_record.h"
#include "apps/control/records/record_check.h"
#include "apps/control/records/record_repair.h"
#include "apps/control/revision/revision_file.h"
#include "apps/host/storage/local_record.h"
#include "core/base/digest.h"
#include "tests/support/directories.h"
#include "tests/unit/host/node/host_fixture.h"

namespace parley::records_test {
namespace {

using records::Kind;
using records::Record;
using records::Row;

const ClusterRecord owner{.deployment = "kv",
                          .node = "r1",
                          .principals = "r1",
                          .objects = {{"a", {1, "r1", "kv", "multi_paxos", "journal"}}}};

/// The first of these contents that the row's codec accepts.
std::string sample_for(const Row& row) {
  if (row.is_intact == nullptr) return "content";
  const Bytes length{1, 0, 0, 0, 0, 0, 0, 0};
  std::string slot{text_of(written([&](Writer& out) {
    out.raw(length);
    out.u64(fingerprint(length) ^ 7);
  }))};
  slot.resize(records::receipt_slot_size);
  const SharedBytes no_code = written([](Writer& out) {
    out.text("parley code 1");
    out.bytes({});
    out.u64(fingerprint(ByteView{}));
  });
  const std::vector<std::string> samples{
      encode_cluster_record(owner),
      std::string{text_of(records::sealed(view_of("body")))},
      std::string{text_of(revision::encode_registry_state({}))},
      std::string{text_of(no_code)},
      "made\n",
      "found\n",
      "unbounded\n",
      "00000000000000ab\n",
      "ed25519 1 " + std::to_string(fingerprint(view_of("ed25519 1"))) + '\n',
      slot + slot};
  for (const std::string& sample : samples) {
    if (row.is_intact(view_of(sample))) return sample;
  }
  ADD_FAILURE() << "no sample fits " << row.name;
  return {};
}

class RecordsTest : public ::testing::Test {
 protected:
  struct Case {
    const Record& record;
    const std::string& content;
    const std::vector<FilePath>& hit;
    bool removes;
    bool is_lost() const { return hit.size() == record.copies().size(); }
  };

  /// Calls `check` for each record, with each subset of its copies removed or damaged.
  void for_each_fault(const std::function<void(const Case&, records::Patrol&)>& check) {
    for (const Row& row : records::table()) {
      if (row.is_folder() || (!row.is_watched && row.is_intact == nullptr)) continue;
      const Record record{directory_, row.kind, row.key_name().empty() ? "" : "7"};
      const std::string content = sample_for(row);
      for (unsigned fault = 2; fault < (2U << record.copies().size()); ++fault) {
        const bool removes = fault % 2 == 0;
        if (!removes && row.is_intact == nullptr) continue;
        SCOPED_TRACE(std::string{row.name} + ", fault " + std::to_string(fault));
        ASSERT_TRUE(record.write(view_of(content)));
        records::Patrol patrol{directory_};
        ASSERT_EQ(patrol.pass().warnings.size(), 0U);
        std::vector<FilePath> hit;
        for (std::size_t i = 0; i < record.copies().size(); ++i) {
          if ((fault & (2U << i)) != 0) hit.push_back(record.copies()[i]);
        }
        for (const FilePath& copy : hit) {
          copy.discard();
          if (!removes) std::ofstream{copy.string()} << '?' << content.substr(1);
        }
        check({record, content, hit, removes}, patrol);
        ASSERT_TRUE(record.remove());
      }
    }
  }

  static bool is_whole(const Case& fault) {
    const records::Examination found = records::examine(fault.record);
    return found.content == fault.content && found.faulty.empty();
  }

  bool is_reported(const FilePath& file) const {
    return std::ranges::contains(records::check_records(directory_), file, &records::Finding::file);
  }

  TemporaryDirectory folder_;
  FilePath directory_ = local_file(folder_.path());
};

TEST_F(RecordsTest, AReaderTellsAValueFromAbsenceAndDamage) {
  for_each_fault([](const Case& fault, records::Patrol&) {
    const records::Read<std::string> found = fault.record.read();
    if (!fault.is_lost()) {
      EXPECT_EQ(std::get<std::string>(found), fault.content);
    } else {
      EXPECT_EQ(std::holds_alternative<records::Missing>(found), fault.removes);
      EXPECT_EQ(std::holds_alternative<records::Damaged>(found), !fault.removes);
    }
  });
}

TEST_F(RecordsTest, TheCheckNamesEachDamagedCopyAndEachMissingFirstCopy) {
  for_each_fault([&](const Case& fault, records::Patrol&) {
    for (const FilePath& copy : fault.record.copies()) {
      const Row& row = fault.record.row();
      const bool is_first = copy == fault.record.path();
      const bool is_missed = fault.is_lost() ? is_first && row.kind == Kind::Cluster
                                             : is_first || row.spare == records::Spare::Always;
      EXPECT_EQ(is_reported(copy),
                std::ranges::contains(fault.hit, copy) && (!fault.removes || is_missed));
    }
  });
}

TEST_F(RecordsTest, AStartRewritesACopyAndRemovesOnlyWhatItCanDoWithout) {
  for_each_fault([&](const Case& fault, records::Patrol&) {
    const Row& row = fault.record.row();
    const std::size_t warnings = records::repair_at_start(directory_).size();
    EXPECT_EQ(is_whole(fault), !fault.is_lost());
    if (fault.removes) return;
    EXPECT_EQ(warnings, fault.is_lost() && row.on_damage == records::OnDamage::Refuse ? 0U : 1U);
    EXPECT_EQ(fault.record.exists(), !fault.is_lost() || row.on_damage != records::OnDamage::Drop);
  });
}

TEST_F(RecordsTest, ARunningNodeRestoresEveryCopyInItsSecondPass) {
  for_each_fault([](const Case& fault, records::Patrol& patrol) {
    EXPECT_FALSE(patrol.pass().has_repaired);
    EXPECT_EQ(patrol.pass().warnings.size(), fault.record.row().is_watched ? 1U : 0U);
    EXPECT_EQ(is_whole(fault), fault.record.row().is_watched);
  });
}

TEST_F(RecordsTest, ARepairUndoesNeitherALaterWriteNorARemoval) {
  const Record document{directory_, Kind::KeptDocument};
  const Record marker{directory_, Kind::Frozen, "a"};
  ASSERT_TRUE(document.write(view_of("old")) && marker.write({}));
  records::Patrol patrol{directory_};
  patrol.pass();
  ASSERT_TRUE(document.write(view_of("new")) && marker.remove());
  std::ofstream{document.path().string()} << "old";
  EXPECT_TRUE(is_reported(document.path()));
  patrol.pass();
  patrol.pass();
  EXPECT_EQ(document.find(), "new");
  EXPECT_FALSE(marker.exists());
}

TEST_F(RecordsTest, ARevisionThatHasExistedIsNeverTakenForNone) {
  EXPECT_FALSE(revision::find_lost_revision(directory_));
  ASSERT_TRUE(revision::write_revision_file(directory_, {.promised = {1, 2}}));
  const Record state{directory_, Kind::Revision};
  ASSERT_TRUE(state.remove());
  EXPECT_FALSE(revision::read_revision_file(directory_));
  EXPECT_TRUE(is_reported(state.path()));
}

TEST_F(RecordsTest, ADeletedObjectLeavesNoRecordToItsNamesake) {
  ASSERT_TRUE(claim_directory(folder_.path(), owner));
  std::vector<Record> left;
  for (const Row& row : records::table()) {
    if (row.key_name() != "OBJECT") continue;
    ASSERT_TRUE(left.emplace_back(directory_, row.kind, "a").write({}));
  }
  ClusterRecord next = owner;
  next.objects["a"].instance = 2;
  next.deleted = {InstanceId{1}};
  ASSERT_TRUE(claim_directory(folder_.path(), next));
  EXPECT_TRUE(std::ranges::none_of(left, &Record::exists));
  ASSERT_TRUE(left.front().write({}) && claim_directory(folder_.path(), next));
  EXPECT_TRUE(left.front().exists());
}

TEST(RecordTableTest, EachNameLeadsToItsOwnRow) {
  for (const Row& row : records::table()) {
    const std::string name =
        row.name_for(row.key_name().empty() ? "" : "7") + (row.is_folder() ? "/" : "");
    EXPECT_EQ(records::match(name).value().kind, row.kind) << name;
    const std::string entry = name.substr(0, std::min(name.find('/'), name.size() - 1) + 1);
    EXPECT_EQ(records::outlives_recovery(entry), row.outlives_recovery) << name;
  }
  EXPECT_EQ(records::match("diverged.settings").value().kind, Kind::Divergence);
  EXPECT_EQ(records::match("saved.frozen").value().kind, Kind::Frozen);
  EXPECT_FALSE(records::match("revision.new"));
}

TEST(RecordTableTest, TheManualListsEveryRow) {
  std::string table = "|---|---|---|---|\n";
  for (const Row& row : records::table()) {
    table += "| `" + std::string{row.name} + '`' +
             (row.spare == records::Spare::None ? "" : ", with a spare") + " | " +
             std::string{row.holds} + " | " + std::string{row.if_absent} + " | " +
             std::string{row.if_damaged} + (row.if_damaged.empty() ? "|\n" : " |\n");
  }
  const std::string page = *local_file(source_root() + "/docs/operating/formats.md").read();
  EXPECT_NE(page.find(table + '\n'), std::string::npos) << "expected this table:\n" << table;
}

}  // namespace
}  // namespace parley::records_test
