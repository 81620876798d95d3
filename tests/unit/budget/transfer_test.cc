// SPDX-License-Identifier: Apache-2.0
//
// What exports, imports and pulled states allocate, and when uploads are dropped.
#include <gtest/gtest.h>

#include "apps/service/transfer/export_parts.h"
#include "apps/service/transfer/upload_sweeper.h"
#include "plugins/object/kv/kv.h"
#include "tests/unit/budget/allocations.h"

namespace parley::kv::transfer_test {
namespace {

constexpr std::size_t piece_size = std::size_t{64} << 10;

std::unique_ptr<SessionObject> store_with(int keys, std::size_t value_size = 1'000,
                                          std::uint64_t quota = std::uint64_t{1} << 30) {
  auto made = std::make_unique<SessionObject>(std::make_unique<KeyValues>());
  made->apply(method_with_settings({cluster_version_supported, {QuotaProposal::Kind::Set, quota}},
                                   open_session_method()));
  for (int i = 0; i < keys; ++i) {
    made->apply(plain_method(
        encode_command({1, {"set", std::to_string(i), std::string(value_size, 'v')}})));
  }
  return made;
}

UploadAnswer::Kind upload(SessionObject& object, ByteView state) {
  StatePiece piece{.upload = 1, .fingerprint = fingerprint(state), .size = state.size()};
  for (;; piece.offset += piece_size) {
    piece.bytes = state.subspan(piece.offset, std::min(piece_size, state.size() - piece.offset));
    const Bytes method = replace_state_method(piece);
    const bool ends = object.replaces_state(method);
    const UploadAnswer::Kind kind = decode_upload_answer(object.apply(method))->kind;
    EXPECT_EQ(ends, kind != UploadAnswer::Kind::More);
    if (kind != UploadAnswer::Kind::More) return kind;
  }
}

TEST(TransferMemoryTest, AnExportAddsLittleAndFreesWhatItHasSent) {
  auto object = store_with(8'000);
  object->apply(*object->parse_method("del 7"));
  const Bytes expected = object->apply(read_state_method());
  Bytes sent;
  sent.reserve(expected.size());
  const std::size_t before = allocated_now;
  ExportParts parts{*object};
  object.reset();
  const std::size_t peak = peak_of([&] {
    while (parts.measure_part()) {
    }
    while (sent.size() < parts.size() / 2) Writer{sent}.raw(parts.next());
    EXPECT_LT(allocated_now, before - expected.size() / 3);
    for (ByteView part = parts.next(); !part.empty(); part = parts.next()) Writer{sent}.raw(part);
  });
  EXPECT_LT(peak, expected.size() / 10);
  EXPECT_EQ(parts.size(), expected.size());
  EXPECT_TRUE(sent == expected);
}

TEST(TransferMemoryTest, AnImportOfAFullQuotaTakesOneCopy) {
  const auto source = store_with(4'000);
  const Bytes state = source->apply(read_state_method());
  const std::uint64_t used = source->managed()->memory_used();
  const auto target = store_with(0, 0, used);
  EXPECT_LT(peak_of([&] { EXPECT_EQ(upload(*target, state), UploadAnswer::Kind::Done); }),
            used * 11 / 10);
  EXPECT_TRUE(target->apply(read_state_method()) == state);
  // The workers' reserve adds a sixteenth.
  EXPECT_EQ(upload(*store_with(0, 0, used / 17 * 16 - 1), state), UploadAnswer::Kind::OverQuota);
}

TEST(TransferMemoryTest, TheFirstPieceShowsThatManySmallKeysExceedTheQuota) {
  const Bytes state = store_with(10'000, 1)->apply(read_state_method());
  KeyValues target;
  target.set_memory_quota(3 * state.size());
  EXPECT_EQ(target.import_sized(single_part(ByteView{state}.first(100)), state.size()),
            ImportResult::OverQuota);
}

TEST(TransferMemoryTest, APullDescribesALargeStateWithoutCopyingIt) {
  const auto object = store_with(20'000, 100);
  Bytes whole;
  object->snapshot(whole);
  Bytes pulled;
  EXPECT_LT(peak_of([&] { object->snapshot_to_describe(pulled); }), whole.size() / 2);
  EXPECT_EQ(object->describe_state(pulled), object->describe_state(whole));
}

TEST(TransferMemoryTest, APullPrintsUpToAThousandKeysAndEightMebibytes) {
  for (const auto& [value_size, printed] : {std::pair{1'000U, 1'000U}, {10'000U, 838U}}) {
    const auto object = store_with(1'001, value_size);
    Bytes pulled;
    object->snapshot_to_describe(pulled);
    EXPECT_EQ(std::ranges::count(object->describe_state(pulled), 'v') / value_size, printed);
  }
}

TEST(TransferMemoryTest, OnlyTheNodeThatAwaitsTheMarkOfAnExportCopiesItsState) {
  const auto marks =
      std::make_shared<StateMarks>(StateMarks{.is_watched = true, .awaited = export_mark_bit | 2});
  const auto object = store_with(1)->reporting_to(marks);
  for (const std::uint64_t id : {1U, 2U}) {
    object->apply(mark_method(export_mark_bit | id));
    marks->on_decide(id, mark_method(export_mark_bit | id));
    EXPECT_EQ(marks->exported != nullptr, id == 2);
    EXPECT_EQ(marks->awaited == 0, id == 2);
    EXPECT_EQ(marks->decided.state, nullptr);
  }
}

TEST(UploadSweeperTest, TheLeaderDropsUploadsThatHaveStopped) {
  struct Row {
    const char* what;
    Duration now;
    bool leads = true;
    bool restarted = false;
    bool advances = false;
    bool keeps_import = true;
    bool keeps_method = true;
  };
  const Row rows[] = {
      {.what = "slow", .now = 59s},
      {.what = "advancing", .now = 61s, .advances = true},
      {.what = "idle", .now = 61s, .keeps_import = false, .keeps_method = false},
      {.what = "idle at a follower", .now = 61s, .leads = false},
      {.what = "the cluster restarts", .now = 1s, .restarted = true, .keeps_import = false},
      {.what = "a follower restarts", .now = 1s, .leads = false, .restarted = true},
  };
  for (const Row& row : rows) {
    const auto marks = std::make_shared<StateMarks>();
    const auto object = store_with(3)->reporting_to(marks);
    const Bytes before = object->apply(read_state_method());
    const auto add_pieces = [&](std::uint64_t offset) {
      object->apply(
          replace_state_method({.upload = 9, .size = 9, .offset = offset, .bytes = view_of("x")}));
      object->apply(
          piece_method({.call = {1, 1}, .size = 9, .offset = offset, .bytes = view_of("x")}));
    };
    UploadSweeper sweeper;
    if (!row.restarted) sweeper.review({});
    add_pieces(0);
    EXPECT_TRUE(
        sweeper.review({.import = marks->upload, .large = &object->large_values()}).empty());
    if (row.advances) add_pieces(1);
    for (const Bytes& method :
         sweeper.review({row.now, row.leads, !row.leads, marks->upload, &object->large_values()})) {
      object->apply(method);
    }
    EXPECT_EQ(marks->upload.have > 0, row.keeps_import) << row.what;
    EXPECT_EQ(object->large_values().bytes() > 0, row.keeps_method) << row.what;
    EXPECT_EQ(object->apply(read_state_method()), before) << row.what;
  }
}

}  // namespace
}  // namespace parley::kv::transfer_test
