// SPDX-License-Identifier: Apache-2.0
//
// The recorder in virtual time, with real files.
#include <gmock/gmock.h>
#include <unistd.h>

#include <fstream>

#include "apps/control/backup/backup_replay.h"
#include "apps/host/backup/backup_time.h"
#include "apps/host/storage/local_files.h"

namespace parley::backup_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Its state is the last byte of each method.
struct Letters final : Object {
  Bytes apply(ByteView method) override {
    letters.push_back(method.back());
    return {};
  }
  void snapshot(Bytes& out) const override { Writer{out}.raw(letters); }
  bool restore(ByteView snapshot) override {
    letters = to_bytes(snapshot);
    return true;
  }
  std::unique_ptr<Object> clone() const override { return std::make_unique<Letters>(*this); }
  std::optional<Bytes> parse_method(std::string_view /*words*/) const override { return {}; }
  std::string describe(ByteView /*result*/) const override { return {}; }

  Bytes letters;
};

class BackupTest : public ::testing::Test {
 protected:
  BackupTest() { begin("1"); }
  ~BackupTest() override { std::filesystem::remove_all(root_); }

  void begin(const std::string& name) {
    series_ = root_ / "r1" / name;
    std::filesystem::create_directories(series_);
    const auto store = [this](const BackupChunk& chunk) {
      std::optional<BackupFileWriter>& file = chunk.is_base ? base_ : tail_;
      if (is_stalled_) return false;
      if (!file) file.emplace(local_file(series_), BackupOrigin{"test"}, chunk);
      EXPECT_TRUE(file->append(chunk));
      if (chunk.is_last) file.reset();
      return true;
    };
    recorder_.emplace(BackupRecorder::Parts{[this] { return now_ms_; }, store, true}, replica_);
    poll(now_ms_, now_ms_);
  }
  void poll(std::uint64_t now_ms, std::uint64_t complete_ms) {
    now_ms_ = now_ms;
    recorder_->on_complete_at(complete_ms);
    recorder_->poll(replica_, {.interval = 100ms, .base_every = 10s});
    while (recorder_->is_writing_base()) recorder_->write_base_part();
  }
  void decide(std::uint64_t now_ms, std::uint64_t stamp_ms, std::uint8_t letter) {
    now_ms_ = now_ms;
    const Bytes method = plain_method(written([&](Writer& out) {
      out.varint(stamp_ms);
      out.u8(letter);
    }));
    replica_.apply(method);
    recorder_->on_decide(++position_, method);
  }
  /// Writes base 1, tail 1 with `a`, base 2 and tail 2 with `b`.
  void write_two_bases() {
    decide(2'000, 2'000, 'a');
    poll(3'000, 3'000);
    poll(12'000, 3'000);
    decide(13'000, 13'000, 'b');
    poll(14'000, 14'000);
  }

  std::string restored(std::optional<std::uint64_t> time_ms) const {
    std::vector<BackupSeries> all = find_backup_series(local_file(root_));
    const Result<RestoredState> found = replay_.restore(all, time_ms);
    if (!found) return "refused";
    Bytes letters;
    dynamic_cast<const SessionObject&>(*found->state).inner().snapshot(letters);
    return std::string{text_of(letters)};
  }
  std::vector<std::string> problems() const {
    BackupSeries series = find_backup_series(local_file(root_)).at(0);
    replay_.verify(series);
    return series.problems;
  }
  std::vector<BackupSpan> covered() const {
    return covered_times(find_backup_series(local_file(root_)));
  }

  std::filesystem::path root_ = ::testing::TempDir() + "backup_test." + std::to_string(::getpid());
  std::filesystem::path series_;
  SessionObject initial_{std::make_unique<Letters>()};
  SessionObject replica_{std::make_unique<Letters>()};
  BackupReplay replay_{initial_, {}, true};
  std::uint64_t now_ms_ = 999;
  std::uint64_t position_ = 7;
  bool is_stalled_ = false;
  std::optional<BackupFileWriter> base_;
  std::optional<BackupFileWriter> tail_;
  std::optional<BackupRecorder> recorder_;
};

TEST_F(BackupTest, TimestampsDecideEvenIfTheReplicaAppliesTheWritesLate) {
  decide(8'000, 2'000, 'a');
  decide(8'000, 3'000, 'b');
  decide(8'000, 2'500, 'c');
  poll(9'000, 8'500);
  const std::map<std::uint64_t, std::string> states{
      {999, "refused"}, {1'000, ""},    {2'000, ""},    {2'001, "a"},
      {3'000, "a"},     {3'001, "abc"}, {8'500, "abc"}, {8'501, "refused"}};
  for (const auto& [time_ms, state] : states) EXPECT_EQ(restored(time_ms), state) << time_ms;
  EXPECT_EQ(restored(std::nullopt), "abc");
}

TEST_F(BackupTest, OnlyWritesMakeABaseUrgent) {
  decide(2'000, 2'000, 'a');
  poll(3'000, 3'000);
  now_ms_ = 12'000;
  recorder_->poll(replica_, {.interval = 100ms, .base_every = 10s});
  ASSERT_TRUE(recorder_->is_writing_base());
  EXPECT_FALSE(recorder_->base_lags());
  decide(12'001, 12'001, 'b');
  EXPECT_TRUE(recorder_->base_lags());
}

TEST_F(BackupTest, ALateWriteWithoutATimestampLeavesAGap) {
  decide(1'500, 0, 'a');
  recorder_->on_complete_at(2'000);
  decide(8'000, 0, 'b');
  poll(9'000, 9'000);
  EXPECT_THAT(covered(), ElementsAre(BackupSpan{1'000, 2'000}, BackupSpan{8'001, 9'000}));
  EXPECT_EQ(restored(2'000), "a");
  EXPECT_EQ(restored(5'000), "refused");
  EXPECT_EQ(restored(8'001), "ab");
}

TEST_F(BackupTest, ASeriesCoversNothingAfterItHasMissedAWrite) {
  const std::function<void()> breaks[] = {[&] { recorder_->on_restore(); }, [&] { ++position_; },
                                          [&] { is_stalled_ = true; }, [&] { poll(1, 0); }};
  for (std::uint64_t start_ms = 10'000; const auto& happen : breaks) {
    now_ms_ = start_ms;
    begin(std::to_string(start_ms));
    decide(start_ms + 100, start_ms + 100, 'a');
    poll(start_ms + 200, start_ms + 200);
    happen();
    decide(start_ms + 300, start_ms + 300, 'b');
    poll(start_ms + 400, start_ms + 400);
    is_stalled_ = false;
    poll(start_ms + 600, start_ms + 600);
    EXPECT_NE(recorder_->ended_because(), "");
    EXPECT_EQ(covered().back(), (BackupSpan{start_ms + 1, start_ms + 200}));
    start_ms += 10'000;
  }
}

TEST_F(BackupTest, EveryFlippedByteAndEveryTruncationIsFound) {
  write_two_bases();
  ASSERT_THAT(problems(), ElementsAre());
  for (const bool is_base : {true, false}) {
    const std::filesystem::path file = backup_file_path(local_file(series_), is_base, 2).string();
    std::string intact(std::filesystem::file_size(file), '\0');
    std::ifstream{file}.read(intact.data(), std::ssize(intact));
    for (std::size_t at = 0; at < intact.size(); ++at) {
      std::string flipped = intact;
      flipped[at] ^= 1;
      for (const std::string& damaged : {flipped, intact.substr(0, at), intact}) {
        std::filesystem::remove(file);
        std::ofstream{file} << damaged;
        if (damaged == intact) continue;
        ASSERT_THAT(problems(), ElementsAre(HasSubstr(file.string()))) << at;
        ASSERT_EQ(restored(14'000), is_base ? "ab" : "refused") << "the earlier base still serves";
      }
    }
  }
}

TEST_F(BackupTest, AMissingOrRenamedTailIsReported) {
  write_two_bases();
  std::filesystem::rename(backup_file_path(local_file(series_), false, 1).string(),
                          backup_file_path(local_file(series_), false, 3).string());
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("is missing"), HasSubstr("another name")));
  EXPECT_THAT(covered(), ElementsAre(BackupSpan{12'001, 14'000}));
}

TEST_F(BackupTest, VerifyFindsABaseThatTheTailsDoNotLeadTo) {
  replica_.apply(plain_method(view_of("x")));
  write_two_bases();
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("differs")));
}

TEST_F(BackupTest, OtherCodeDoesNotReplayASeries) {
  write_two_bases();
  std::vector<BackupSeries> all = find_backup_series(local_file(root_));
  EXPECT_EQ((BackupReplay{initial_, {"other"}, true}.restore(all, 2'000).error().code),
            ErrorCode::Configuration);
}

TEST_F(BackupTest, RetentionKeepsWhatTheCutoffNeeds) {
  write_two_bases();
  begin("2");
  poll(15'000, 15'000);
  prune_backups(local_file(series_), "another deployment", 99'000);
  const std::map<std::uint64_t, std::uint64_t> kept{
      {12'000, 1'000}, {12'001, 12'001}, {14'000, 12'001}, {99'000, 14'001}};
  for (const auto& [cutoff_ms, from_ms] : kept) {
    prune_backups(local_file(series_), "test", cutoff_ms);
    EXPECT_THAT(covered(), ElementsAre(BackupSpan{from_ms, 15'000})) << cutoff_ms;
  }
  EXPECT_FALSE(std::filesystem::exists(root_ / "r1" / "1"));
}

TEST_F(BackupTest, ABaseOfALaggingReplicaDoesNotReplaceTheLastOneThatCanBeRestored) {
  write_two_bases();
  begin("2");
  decide(15'000, 14'000, 'c');
  poll(16'000, 14'000);
  prune_backups(local_file(series_), "test", 99'000);
  EXPECT_EQ(restored(std::nullopt), "ab");
}

TEST(BackupTimeTest, ATimeNeedsItsZone) {
  constexpr std::uint64_t moment_ms = 1'772'373'909'250;
  EXPECT_EQ(backup_time_text(moment_ms), "2026-03-01T14:05:09.250Z");
  for (const char* text : {"2026-03-01T14:05:09.25Z", "2026-03-01 15:35:09,250999+01:30",
                           "@1772373909.250123456", "1m ago"}) {
    EXPECT_EQ(parse_backup_time(text, moment_ms + 60'000), moment_ms) << text;
  }
  for (const char* text : {"", "2026-03-01T14:05:09", "2026-02-30T14:05:09Z", "@x", "5 ago"})
    EXPECT_EQ(parse_backup_time(text, moment_ms), std::nullopt) << text;
}

}  // namespace parley::backup_test
