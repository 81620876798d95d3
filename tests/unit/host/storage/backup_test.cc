// SPDX-License-Identifier: Apache-2.0
//
// The recorder in virtual time, with real files.
#include <gmock/gmock.h>
#include <unistd.h>

#include <fstream>

#include "apps/control/backup/backup_clusters.h"
#include "apps/control/backup/backup_replay.h"
#include "apps/control/backup/series_writer.h"
#include "apps/host/backup/backup_time.h"
#include "apps/host/os/durable_file.h"
#include "apps/host/storage/local_files.h"
#include "apps/service/handover/methods.h"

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

struct FixedArchive final : DeploymentArchive {
  void follow(const Tables& /*tables*/) override {}
  std::optional<std::string> pack_if_changed(std::uint64_t& version) override {
    return std::exchange(version, 1) == 1 ? std::nullopt : std::optional<std::string>{"files"};
  }
};

BackupOrigin origin_of(std::uint64_t cluster, std::uint64_t writer) {
  return {"test", {}, {{{InstanceId{1}, cluster}}, writer}, InstanceId{1}, cluster, true, true};
}

std::string content_of(const std::filesystem::path& file) {
  return *local_file(file).read();
}

class BackupTest : public ::testing::Test {
 protected:
  BackupTest() { begin(); }
  ~BackupTest() override { std::filesystem::remove_all(root_); }

  void begin(const std::string& node = "r1") {
    series_ = root_ / node / series_folder_name(now_ms_, 0, origin_.identity.writer);
    writer_.emplace(SeriesWriter::Target{local_file(series_), origin_, 1'000'000s, "", now_ms_,
                                         std::make_shared<FixedArchive>()});
    const auto store = [this](const BackupChunk& chunk) {
      if (!is_stalled_) {
        EXPECT_EQ(writer_->write(chunk).failure, "");
      }
      return !is_stalled_;
    };
    recorder_.emplace(BackupRecorder::Parts{[this] { return now_ms_; }, store, true, position_},
                      replica_);
    poll(now_ms_, now_ms_);
  }
  /// Begins a series at this time, and ends it a second later with the letter.
  void write_series(std::uint64_t now_ms, std::uint8_t letter, const std::string& node = "r1") {
    now_ms_ = now_ms;
    begin(node);
    decide(now_ms + 500, now_ms + 500, letter);
    poll(now_ms + 1'000, now_ms + 1'000);
  }
  void expire(std::uint64_t now_ms, Duration retention, std::uint64_t steady_since_ms = 0) const {
    BackupRetention{{local_file(series_), origin_.identity, retention, steady_since_ms}}.advance(
        now_ms);
  }
  void poll(std::uint64_t now_ms, std::uint64_t complete_ms) {
    now_ms_ = now_ms;
    recorder_->on_committed(position_);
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

  std::vector<BackupCluster> clusters(std::vector<BackupIdentity> own) const {
    return group_by_cluster(find_backup_series(local_file(root_)), own, "test");
  }
  /// The letters, and a question mark if the restore needs the operator's consent.
  std::string restored(std::optional<std::uint64_t> time_ms, const std::string& id = "") const {
    std::vector<BackupCluster> all = clusters({origin_.identity});
    const auto chosen = cluster_to_restore(all, {"test", id, false, 100s}, time_ms);
    if (!chosen) return "choose";
    const Result<RestoredState> found = replay_.restore(all[*chosen].series, time_ms);
    if (!found) return "refused";
    Bytes letters;
    dynamic_cast<const SessionObject&>(*found->state).inner().snapshot(letters);
    return std::string{text_of(letters)} + (found->shortfall.empty() ? "" : "?");
  }
  /// As `verify` finds them.
  std::vector<std::string> problems() const {
    std::vector<BackupSeries> all = clusters({origin_.identity}).front().series;
    std::vector<std::string> found;
    for (BackupSeries& series : all) {
      replay_.verify(series);
      found.insert(found.end(), series.problems.begin(), series.problems.end());
    }
    const auto newest = find_newest_state(all, [](const BackupSeries& /*each*/) { return true; });
    return found.empty() && newest ? shortfall_of(all, *newest).losses : found;
  }
  std::vector<BackupSpan> covered() const {
    return covered_times(clusters({origin_.identity}).front().series);
  }
  std::vector<std::filesystem::path> files() const {
    std::vector<std::filesystem::path> found;
    for (const auto& entry : std::filesystem::recursive_directory_iterator{root_}) {
      if (entry.is_regular_file()) found.push_back(entry.path());
    }
    return found;
  }

  std::filesystem::path root_ = ::testing::TempDir() + "backup_test." + std::to_string(::getpid());
  std::filesystem::path series_;
  SessionObject initial_{std::make_unique<Letters>()};
  SessionObject replica_{std::make_unique<Letters>()};
  BackupReplay replay_{initial_, {}, true};
  std::uint64_t now_ms_ = 999;
  std::uint64_t position_ = 7;
  bool is_stalled_ = false;
  BackupOrigin origin_ = origin_of(0xA, 1);
  std::optional<SeriesWriter> writer_;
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

// Goal: seed 904 of tests/sim/node/plan.toml, in which a replica applied 700 ms of its log at once.
TEST_F(BackupTest, ALateWriteWithoutATimestampKeepsNoAcknowledgedCommandOut) {
  decide(2'700, 1'900, 'a');
  decide(2'700, 0, 'b');
  decide(2'700, 2'000, 'c');
  poll(3'000, 3'000);
  EXPECT_EQ(restored(2'000), "a");
  EXPECT_EQ(restored(2'600), "abc");
  // Its time cannot be corrected once its tail is stored.
  decide(4'700, 0, 'd');
  poll(4'700, 3'000);
  decide(4'700, 4'000, 'e');
  poll(5'000, 5'000);
  EXPECT_EQ(restored(4'600), "refused");
  EXPECT_EQ(restored(4'701), "abcde");
}

// Goal: seed 5 of tests/sim/node/plan.toml with a handover, in which a replica of the old instance
// was cut off. Its log has the commands that it refused, and the successor has the writes.
TEST_F(BackupTest, CommandsAfterAHandoverDoNotProveThatATimeIsComplete) {
  decide(2'000, 2'000, 'a');
  recorder_->on_decide(++position_, encode_handover_method({.step = HandoverStep::Release,
                                                            .successor = InstanceId{2}}));
  decide(5'000, 5'000, 'b');
  poll(6'000, 0);
  EXPECT_THAT(covered(), ElementsAre(BackupSpan{1'000, 2'000}));
}

TEST_F(BackupTest, TheSuccessorDecidesATimeThatBothInstancesClaim) {
  origin_.instance = InstanceId{2};
  write_series(20'000, 'a', "r2");
  origin_.instance = InstanceId{1};
  write_series(20'100, 'x', "r3");
  EXPECT_EQ(restored(20'900), "a");
}

TEST_F(BackupTest, ASeriesCoversNothingAfterItHasMissedAWrite) {
  const std::function<void()> breaks[] = {[&] { recorder_->on_restore(); }, [&] { ++position_; },
                                          [&] { is_stalled_ = true; }, [&] { poll(1, 0); }};
  for (std::uint64_t start_ms = 10'000; const auto& happen : breaks) {
    now_ms_ = start_ms;
    begin();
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

TEST_F(BackupTest, SummariesSaveTheHeadsAndChangeNoAnswer) {
  for (std::uint64_t time_ms = 1'100; time_ms < 24'000; time_ms += 100) {
    // The replica is cut off for a while, and then applies a write that it cannot date.
    if (time_ms == 17'500) decide(time_ms, 0, 'u');
    if (time_ms % 3'000 == 0) decide(time_ms, time_ms, 'a');
    poll(time_ms, time_ms > 12'000 && time_ms < 17'500 ? 12'000 : time_ms);
  }
  const BackupSeries series = find_backup_series(local_file(root_)).at(0);
  const auto is_read = [](const auto& file) { return file.second.is_read; };
  EXPECT_LT(std::ranges::count_if(series.tails, is_read), series.tails.size() / 5);
  EXPECT_EQ(std::ranges::count_if(series.bases, is_read), 0);
  const auto answers = [&] {
    std::vector<std::string> found{restored(std::nullopt)};
    for (std::uint64_t time_ms = 500; time_ms < 25'000; time_ms += 1'234)
      found.push_back(restored(time_ms));
    BackupSeries listed = clusters({}).front().series.at(0);
    listed.read_actions();
    return std::tuple{found, covered(), problems(), listed.bytes};
  };
  std::ofstream{backup_file_path(series.path, false, 30).string(), std::ios::app} << '!';
  std::filesystem::remove(backup_file_path(series.path, false, 80).string());
  auto summarized = answers();
  ++std::get<3>(summarized);  // The appended byte.
  EXPECT_EQ(std::get<1>(summarized).size(), 3U);
  const SeriesFolder folder = *SeriesFolder::list(series.path);
  for (const FileSummary& summary : folder.summaries) summary.path_in(series.path).discard();
  EXPECT_EQ(answers(), summarized);
  EXPECT_FALSE(find_backup_series(local_file(root_)).at(0).tails.at(40).is_read)
      << "it is inferred";
}

TEST_F(BackupTest, ASummaryEndsAtAGap) {
  decide(1'500, 0, 'a');
  poll(2'000, 2'000);
  decide(8'000, 0, 'b');
  poll(9'000, 9'000);
  poll(9'500, 9'500);
  writer_->write(std::nullopt);
  EXPECT_THAT(covered(), ElementsAre(BackupSpan{1'000, 2'000}, BackupSpan{8'001, 9'500}));
  EXPECT_EQ(restored(2'000), "a");
}

TEST_F(BackupTest, ARefusalNamesOnlyTimesThatCanBeRestored) {
  for (std::uint64_t time_ms = 2'000; time_ms < 60'000; time_ms += 1'000) poll(time_ms, time_ms);
  writer_->write(std::nullopt);
  const BackupSeries intact = find_backup_series(local_file(root_)).at(0);
  ASSERT_EQ(intact.bases.size(), 6U);
  std::vector<BackupSpan> spans;
  for (const auto& [number, base] : intact.bases) {
    spans.push_back(base.span);
    if (spans.size() > 1 && spans.size() < intact.bases.size())
      std::ofstream{backup_file_path(intact.path, true, number).string(), std::ios::app} << '!';
  }
  // Without this tail, the first base does not lead past the damaged ones.
  std::ofstream{backup_file_path(intact.path, false, 5).string(), std::ios::app} << '!';
  std::vector<BackupSeries> all{intact};
  const Result<RestoredState> refused = replay_.restore(all, 35'000);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message,
              HasSubstr("later time is " + backup_time_text(spans.back().from_ms)));
  EXPECT_EQ(restored(covered_times(all).front().to_ms), "");
}

TEST_F(BackupTest, AWrongSummaryGivesNoWrongState) {
  write_two_bases();
  const FilePath folder = local_file(series_);
  FileSummary summary = SeriesFolder::list(folder)->summaries.at(1);
  ASSERT_TRUE(summary.is_base && summary.last == 2);
  summary.path_in(folder).discard();
  summary.entry.span = {1'500, 1'500};
  ASSERT_TRUE(summary.path_in(folder).replace({}));
  EXPECT_EQ(restored(1'800), "");
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("differs from its summary")));
}

TEST_F(BackupTest, TheWriterNoticesALostFileAndAsksForABaseIfTheNewestStateNeedsIt) {
  struct Case {
    bool is_base;
    std::uint64_t number;
    bool is_missing;
    std::uint64_t needed_loss;
  };
  const Case cases[] = {{false, 1, true, 0}, {true, 1, true, 0},  {false, 2, true, 2},
                        {true, 1, false, 0}, {true, 2, false, 2}, {false, 2, false, 2}};
  for (const Case& each : cases) {
    std::filesystem::remove_all(root_);
    now_ms_ = 999;
    begin();
    write_two_bases();
    const std::string file =
        backup_file_path(local_file(series_), each.is_base, each.number).string();
    SCOPED_TRACE(file);
    const std::string intact = content_of(file);
    const auto write_tail = [&](std::uint64_t number, std::uint64_t cut_ms) {
      return writer_->write(BackupChunk{false, number, {1'000, cut_ms}, {}, true, {}, cut_ms});
    };
    std::ofstream{file, std::ios::app} << '!';
    if (each.is_missing) std::filesystem::remove(file);
    EXPECT_EQ(write_tail(3, 15'000).read_problem, "") << "no check is due";
    for (const std::uint64_t number : {4U, 5U}) {
      const SeriesWriter::Progress progress = write_tail(number, 700'000);
      EXPECT_THAT(progress.read_problem, HasSubstr(file));
      EXPECT_EQ(progress.needed_loss, each.needed_loss);
    }
    std::ofstream{file} << intact;
    EXPECT_EQ(write_tail(6, 2'000'000).read_problem, "");
  }
}

TEST_F(BackupTest, TheWriterReadsAllThatTheNewestStateNeedsAgainAndAgain) {
  struct Case {
    bool is_base;
    std::uint64_t number;
    std::size_t base_size;
  };
  for (const Case& each : {Case{true, 1, std::size_t{9} << 20}, Case{false, 50, 1}}) {
    std::filesystem::remove_all(root_);
    SeriesWriter writer{{local_file(series_), origin_, 1'000'000s}};
    const Bytes state(each.base_size);
    writer.write(BackupChunk{true, 1, {1'000, 1'000}, state, true, {}, 1'000});
    std::uint64_t number = 0;
    const auto write_until = [&](bool has_problem, std::uint64_t tails_max = 100) {
      SeriesWriter::Progress progress;
      for (const std::uint64_t end = number + tails_max; number < end;) {
        const std::uint64_t cut_ms = 100'000 * ++number;  // Every sixth tail has a check.
        progress = writer.write(BackupChunk{false, number, {1'000, cut_ms}, {}, true, {}, cut_ms});
        if (progress.read_problem.empty() != has_problem) break;
      }
      return progress;
    };
    ASSERT_EQ(write_until(true).read_problem, "");
    const std::string file =
        backup_file_path(local_file(series_), each.is_base, each.number).string();
    const auto flip_bit = [&] {
      std::fstream stream{file, std::ios::in | std::ios::out | std::ios::binary};
      const int byte = stream.seekg(-1, std::ios::end).get();
      stream.seekp(-1, std::ios::end).put(static_cast<char>(byte ^ 1));
    };
    flip_bit();
    const SeriesWriter::Progress progress = write_until(true);
    EXPECT_THAT(progress.read_problem, HasSubstr(file));
    EXPECT_EQ(progress.needed_loss, each.number);
    EXPECT_THAT(write_until(false, 20).read_problem, HasSubstr(file)) << "the warning lasts";
    flip_bit();
    EXPECT_EQ(write_until(false).read_problem, "");
  }
}

TEST_F(BackupTest, TheNextSeriesWarnsOfAMissingBaseUntilItWouldHaveExpired) {
  const FilePath base = backup_file_path(local_file(series_), true, 1);
  base.discard();
  const auto tail = [](std::uint64_t number, std::uint64_t cut_ms) {
    return BackupChunk{false, number, {1'000, cut_ms}, {}, true, {}, cut_ms};
  };
  const SeriesWriter::Progress failed = writer_->write(tail(1, 2'000));
  EXPECT_THAT(failed.failure, HasSubstr("disappeared"));
  SeriesWriter next{{.series = local_file(root_ / "r1" / series_folder_name(3'000, 0, 1)),
                     .origin = origin_,
                     .retention = 1'000'000s,
                     .missing = failed.missing}};
  next.write(BackupChunk{true, 1, {3'000, 3'000}, {}, true, {}, 3'000});
  EXPECT_THAT(next.write(tail(1, 1'000'001'999)).read_problem, HasSubstr(base.string()));
  EXPECT_EQ(next.write(tail(2, 1'000'002'000)).read_problem, "");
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

TEST_F(BackupTest, OnlyADeclarationUnderANewVersionLetsAnotherBuildReplayASeries) {
  const SharedBytes stored = written([](Writer& out) {
    write_code(out, {"tally", "1", "1", {}, "sha256:aa x86_64"});
  });
  Reader in{stored};
  BackupSeries series;
  series.origin.code = read_code(in);
  const auto replays = [&](const char* version, const char* build) {
    return BackupReplay{initial_, {"tally", version, "1", {}, build}, true}.can_replay(series);
  };
  EXPECT_TRUE(replays("1", "sha256:aa x86_64"));
  EXPECT_FALSE(replays("1", "sha256:bb x86_64"));
  EXPECT_TRUE(replays("2", "sha256:bb x86_64"));
  EXPECT_TRUE(replays("1", "sha256:bb aarch64"));
}

TEST_F(BackupTest, AfterTheLossOfAnyFileARestoreIsExactOrBothCommandsNameTheLoss) {
  write_two_bases();
  decide(14'500, 14'500, 'c');
  poll(15'000, 15'000);
  write_series(20'000, 'd');
  decide(21'500, 21'500, 'e');
  poll(22'000, 22'000);
  const std::map<std::optional<std::uint64_t>, std::string> states{
      {1'000, ""},     {3'000, "a"},     {14'000, "ab"},    {15'000, "abc"},
      {20'001, "abc"}, {21'000, "abcd"}, {22'000, "abcde"}, {std::nullopt, "abcde"}};
  ASSERT_THAT(problems(), ElementsAre());
  for (const auto& [time_ms, state] : states) ASSERT_EQ(restored(time_ms), state);
  ASSERT_EQ(files().size(), 16U) << "3 bases, 5 tails, 2 archives, 2 end markers and 4 summaries";
  for (const std::filesystem::path& file : files()) {
    const std::string intact = content_of(file);
    std::vector<std::optional<std::string>> damages{std::nullopt};
    for (const std::size_t at : {std::size_t{0}, intact.size() / 2, intact.size() - 1}) {
      if (intact.empty()) break;
      damages.emplace_back(intact.substr(0, at));
      damages.emplace_back(intact)->at(at) ^= 1;
    }
    for (const std::optional<std::string>& damaged : damages) {
      SCOPED_TRACE(file.string() + (damaged ? " is damaged" : " is removed"));
      std::filesystem::remove(file);
      if (damaged) std::ofstream{file} << *damaged;
      const bool is_marker = intact.empty();
      EXPECT_EQ(::testing::Value(problems(), ::testing::Contains(HasSubstr(file.string()))),
                !is_marker);
      for (const auto& [time_ms, state] : states) {
        const std::string found = restored(time_ms);
        EXPECT_TRUE(found == state || (!is_marker && (found == "refused" || found.ends_with('?'))))
            << found << " in place of " << state;
      }
      std::ofstream{file} << intact;
    }
  }
}

TEST_F(BackupTest, TheLatestStateNeedsConsentIfANewerSeriesNeverGotItsBase) {
  write_two_bases();
  write_series(20'000, 'c');
  std::filesystem::remove_all(series_);
  writer_.emplace(SeriesWriter::Target{local_file(series_), origin_, 1'000'000s});
  writer_->write(BackupChunk{false, 1, {20'001, 21'000}, {}, true, {10, 10}, 21'000});
  EXPECT_EQ(restored(std::nullopt), "ab?");
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("has later writes")));
  EXPECT_THAT(uncovered_times(find_backup_series(local_file(root_))),
              ElementsAre(BackupSpan{14'001, 21'000}));
}

TEST_F(BackupTest, AnotherNodeMakesUpForALostTail) {
  write_two_bases();
  std::filesystem::remove(backup_file_path(local_file(series_), false, 2).string());
  EXPECT_EQ(restored(std::nullopt), "a?");
  write_series(20'000, 'c', "r2");
  EXPECT_EQ(restored(std::nullopt), "abc");
}

TEST_F(BackupTest, TheLogAndNotTheClockDecidesWhatIsLatest) {
  write_series(900'000, 'a', "r2");
  write_series(20'000, 'b');
  EXPECT_EQ(restored(std::nullopt), "ab?") << "old directories would look the same";
  EXPECT_THAT(problems(), ElementsAre());
  origin_.instance = InstanceId{2};
  position_ = 0;
  write_series(1'000'000, 'c');
  EXPECT_EQ(restored(std::nullopt), "abc") << "a handover begins a new log";
}

TEST_F(BackupTest, ALogInMemoryIsOrderedByTime) {
  origin_ = {.deployment = "test", .identity = {.writer = 1}, .instance = InstanceId{1}};
  write_series(20'000, 'a');
  position_ = 0;
  write_series(30'000, 'b');
  EXPECT_EQ(restored(std::nullopt), "ab");
}

TEST_F(BackupTest, ABaseOfANodeWithoutAQuorumCanBeTheLatestState) {
  write_two_bases();
  decide(14'001, 14'001, 'c');
  now_ms_ = 30'000;
  begin();
  EXPECT_THAT(covered(), ElementsAre(BackupSpan{1'000, 14'000}));
  EXPECT_EQ(restored(std::nullopt), "abc");
}

TEST_F(BackupTest, ADrillNeitherChangesNorDeletesTheBackupOfProduction) {
  write_two_bases();
  const std::vector<std::filesystem::path> production = files();
  origin_ = origin_of(0xB, 2);
  write_series(13'000, 'x');
  write_series(20'000, 'y');
  expire(99'000, 1s);
  for (const auto& file : production) EXPECT_TRUE(std::filesystem::exists(file)) << file;
  origin_ = origin_of(0xA, 1);
  EXPECT_EQ(restored(std::nullopt), "ab");
  EXPECT_EQ(restored(21'000), "refused");
}

TEST_F(BackupTest, ANewClusterRestoresALostOneButDoesNotGuess) {
  write_two_bases();
  origin_ = origin_of(0xB, 2);
  EXPECT_EQ(restored(std::nullopt), "choose") << "it has no backup of its own yet";
  write_series(20'000, 'x');
  EXPECT_EQ(restored(3'000), "a");
  EXPECT_EQ(restored(std::nullopt), "choose");
  EXPECT_EQ(restored(std::nullopt, "000000000000000a"), "ab");
  EXPECT_EQ(restored(std::nullopt, "a typo"), "choose");
  poll(200'000, 200'000);
  EXPECT_EQ(restored(std::nullopt), "abx") << "it has run for the whole retention";
  origin_.identity = {};
  EXPECT_EQ(restored(3'000), "choose") << "on a machine without a data directory";
}

TEST_F(BackupTest, NodesWithoutHistoryIdsAreOneClusterUntilANameHasTwoDirectories) {
  std::filesystem::remove_all(root_);
  const auto write_as = [&](std::uint64_t writer, const std::string& node) {
    origin_ = {.deployment = "test", .identity = {.writer = writer}, .is_durable = true};
    write_series(10'000 * writer, 'a', node);
    return clusters({}).size();
  };
  EXPECT_EQ(write_as(1, "r1"), 1U);
  EXPECT_EQ(write_as(2, "r2"), 1U);
  const std::vector<std::filesystem::path> earlier = files();
  EXPECT_EQ(write_as(3, "r1"), 3U);
  expire(99'000, 1s);
  for (const auto& file : earlier) EXPECT_TRUE(std::filesystem::exists(file)) << file;
}

TEST_F(BackupTest, TwoSeriesOfOneNodeAtOneTimeNeedAChoice) {
  write_two_bases();
  write_series(5'000, 'x');
  poll(9'000, 9'000);
  EXPECT_EQ(restored(3'000), "a");
  EXPECT_EQ(restored(8'000), "refused");
}

TEST_F(BackupTest, RetentionKeepsWhatTheCutoffNeeds) {
  write_two_bases();
  const std::filesystem::path first = series_;
  begin();
  poll(15'000, 15'000);
  const std::map<std::uint64_t, std::uint64_t> kept{
      {12'000, 1'000}, {12'001, 12'001}, {14'000, 12'001}, {99'000, 14'001}};
  for (const auto& [cutoff_ms, from_ms] : kept) {
    expire(cutoff_ms + 5'000, 5s);
    EXPECT_THAT(covered(), ElementsAre(BackupSpan{from_ms, 15'000})) << cutoff_ms;
    EXPECT_THAT(problems(), ElementsAre());
  }
  EXPECT_FALSE(std::filesystem::exists(first));
}

// Goal: a bucket deletes in any order and over minutes, and the node may crash in between.
TEST_F(BackupTest, AnAnnouncedDeletionIsNoDamageAndIsFinishedLater) {
  write_two_bases();
  const FilePath first = local_file(series_);
  write_series(20'000, 'c');
  for (const bool is_whole : {false, true}) {
    const FilePath marker = is_whole ? expiry_marker_path(first) : expiry_marker_path(first, 2);
    const std::uint64_t number = is_whole ? 2 : 1;
    ASSERT_TRUE(marker.replace({}));
    backup_file_path(first, true, number).discard();
    EXPECT_THAT(problems(), ElementsAre());
    EXPECT_EQ(restored(3'000), "refused");
    EXPECT_EQ(restored(14'000), is_whole ? "refused" : "ab");
    expire(21'000, 1'000s);
    EXPECT_TRUE(marker.is_missing() && backup_file_path(first, false, number).is_missing());
    EXPECT_EQ(first.is_missing(), is_whole);
    EXPECT_THAT(problems(), ElementsAre());
  }
}

class LegacyBackupTest : public BackupTest {
 protected:
  /// As in the files of release 0.3.0, no head names a cluster, and the folder names no writer.
  FilePath write_legacy(std::uint64_t from_ms, std::uint64_t to_ms, const char* name = "test") {
    const FilePath folder = local_file(root_ / "r1" / (backup_time_text(from_ms) + "-7c1a3855"));
    EXPECT_TRUE(folder.make_directory());
    for (const bool is_base : {true, false}) {
      const BackupSpan span{from_ms, is_base ? from_ms : to_ms};
      const BackupChunk chunk{is_base, 1, span, {}, true, {}, span.to_ms};
      EXPECT_TRUE(BackupFileWriter(folder, {name}, chunk, {}).append(chunk));
    }
    return folder;
  }
  void write_as(std::uint64_t cluster, bool is_first_start, std::uint64_t now_ms) {
    origin_ = origin_of(cluster, cluster);
    origin_.is_first_start = is_first_start;
    write_series(now_ms, 'a');
  }

  static constexpr std::uint64_t upgrade_ms = 100'000'000;
};

TEST_F(LegacyBackupTest, RetentionDeletesOnlyWhatTheNodeWroteBeforeItsUpgrade) {
  struct Case {
    const char* name;
    bool is_deleted = false;
    std::uint64_t ended_ms = upgrade_ms - 5'000;
    std::uint64_t upgraded_ms = upgrade_ms;
    std::uint64_t began_ms = upgrade_ms;  ///< Of the node's earliest remaining series.
    Duration retention = 10s;
    bool is_first_start = false;
    std::optional<bool> is_other_cluster_new{};
    bool is_damaged = false;
  };
  const Case cases[] = {
      {.name = "upgraded", .is_deleted = true},
      {.name = "the first series has expired", .is_deleted = true, .began_ms = 2 * upgrade_ms},
      {.name = "copied since", .is_deleted = true, .upgraded_ms = 2 * upgrade_ms},
      {.name = "beside a drill", .is_deleted = true, .is_other_cluster_new = true},
      {.name = "beside another upgraded cluster", .is_other_cluster_new = false},
      {.name = "within the retention", .retention = 100s},
      {.name = "the only intact backup", .is_damaged = true},
      {.name = "a new directory", .upgraded_ms = 0},
      {.name = "a new store", .is_first_start = true},
      {.name = "of a retired cluster", .ended_ms = 10'000},
      {.name = "continued by another", .ended_ms = upgrade_ms + 5'000, .began_ms = 2 * upgrade_ms}};
  for (const Case& each : cases) {
    SCOPED_TRACE(each.name);
    std::filesystem::remove_all(root_);
    const FilePath earlier = write_legacy(1'000, 2'000);
    const FilePath last = write_legacy(3'000, each.ended_ms);
    const FilePath foreign = write_legacy(4'000, 5'000, "other");
    ASSERT_TRUE((last / "0000000002.base.tmp").replace({}));
    if (each.is_other_cluster_new) write_as(0xB, *each.is_other_cluster_new, upgrade_ms - 2'000);
    write_as(0xA, each.is_first_start, each.began_ms);
    const FilePath active = local_file(series_);
    if (each.is_damaged)
      std::ofstream{backup_file_path(active, true, 1).string(), std::ios::app} << '!';
    BackupRetention{{active, origin_.identity, each.retention, 0, each.upgraded_ms}}.advance(
        each.began_ms + 20'000);
    for (const FilePath& folder : {earlier, last}) {
      EXPECT_EQ(folder.is_missing(), each.is_deleted);
      EXPECT_EQ(backup_file_path(folder, false, 1).is_missing(), each.is_deleted);
    }
    for (const FilePath& folder : {foreign, active})
      EXPECT_TRUE(backup_file_path(folder, false, 1).is_file());
  }
}

TEST_F(LegacyBackupTest, AnAnnouncedDeletionIsFinished) {
  const FilePath folder = write_legacy(100, 200);
  ASSERT_TRUE(expiry_marker_path(folder).replace({}));
  expire(2'000, 1'000s);
  EXPECT_TRUE(folder.is_missing());
}

TEST_F(BackupTest, AClockThatJumpsAheadExpiresNothing) {
  write_two_bases();
  write_series(9'000'000, 'c');
  expire(9'001'000, 10s, 9'000'000);
  EXPECT_EQ(restored(3'000), "a");
  expire(9'010'001, 10s, 9'000'000);
  EXPECT_EQ(restored(3'000), "refused");
}

TEST_F(BackupTest, RetentionKeepsASeriesThatIsFurtherInTheLog) {
  write_two_bases();
  position_ = 1;
  write_series(20'000, 'c');
  expire(99'000, 1s);
  EXPECT_EQ(restored(14'000), "ab");
}

TEST_F(BackupTest, ADamagedBaseReplacesNoEarlierOne) {
  write_two_bases();
  std::ofstream{backup_file_path(local_file(series_), true, 2).string(), std::ios::app} << '!';
  expire(99'000, 1s);
  EXPECT_EQ(restored(std::nullopt), "ab");
}

TEST_F(BackupTest, ASeriesWithADamagedBaseReplacesNoEarlierSeries) {
  write_two_bases();
  write_series(20'000, 'c');
  std::ofstream{backup_file_path(local_file(series_), true, 1).string(), std::ios::app} << '!';
  expire(99'000, 1s);
  EXPECT_EQ(restored(14'000), "ab");
}

TEST_F(BackupTest, ABaseOfALaggingReplicaDoesNotReplaceTheLastOneThatCanBeRestored) {
  write_two_bases();
  begin();
  decide(15'000, 14'000, 'c');
  poll(16'000, 14'000);
  expire(99'000, 1s);
  EXPECT_EQ(restored(14'000), "ab");
}

TEST_F(BackupTest, AnOutputFileKeepsItsLinkAndReportsAFailure) {
  std::filesystem::create_symlink("target", root_ / "link");
  ASSERT_TRUE(write_output_file(root_ / "link", "text"));
  EXPECT_EQ(content_of(root_ / "target"), "text");
  EXPECT_TRUE(write_output_file("/dev/null", "text"));
  EXPECT_THAT(write_output_file("/dev/full", "text").error().message, HasSubstr("No space"));
  EXPECT_FALSE(write_output_file(root_ / "none" / "file", "text"));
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
