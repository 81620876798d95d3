// SPDX-License-Identifier: Apache-2.0
//
// Both durable stores under damage to every file: flipped bits, zeroed blocks, truncation and
// removal. A store that inspect calls intact must hold every synced record, one with a torn tail
// all but the last append, and a damaged one must be refused.
#include <gtest/gtest.h>

#include <functional>

#include "core/api/store_damage.h"
#include "core/base/prng.h"
#include "plugins/store/journal/journal.h"
#include "plugins/store/rocksdb/rocksdb.h"
#include "tests/unit/plugins/store/durable_store_fixture.h"

namespace parley::damage_test {
namespace {

namespace fs = std::filesystem;
using Condition = StoreReport::Condition;

constexpr InstanceId busy{1};
constexpr InstanceId idle{2};
constexpr std::int64_t segment_size = 64 << 10;

std::string content_of(const fs::path& file) {
  std::ifstream in{file, std::ios::binary};
  std::string content(fs::file_size(file), '\0');
  in.read(content.data(), std::ssize(content));
  return content;
}

template <class Factory>
class DamageTest : public DurableStoreTest<Factory> {
 protected:
  using Base = DurableStoreTest<Factory>;
  static constexpr bool is_journal = std::is_same_v<Factory, journal::Factory>;

  static Config config() { return Config{{{"segment_size", segment_size}}}; }
  static StoreReport inspect(const fs::path& directory) {
    const Result<StoreReport> report = Factory{}.inspect(directory, config());
    EXPECT_TRUE(report.ok()) << report.error().message;
    return report ? *report : StoreReport{};
  }
  static Bytes record(std::size_t number, std::size_t size) {
    return Bytes(size + number % 7, static_cast<std::uint8_t>(number % 250 + 1));
  }

  /// Writes and syncs records one by one, after a snapshot of another instance. `killed`: the
  /// files are kept as they were while the store was open.
  void fill(std::size_t count, std::size_t size, bool killed = false) {
    count_ = count;
    size_ = size;
    auto store = Base::open(this->directory_, segment_size).value();
    ASSERT_TRUE(store->recover(busy).ok() && store->recover(idle).ok());
    for (std::size_t i = 0; i <= count; ++i) {
      const StoreChange change =
          i == 0 ? StoreChange{idle, {Snapshot{LogIndex{4}, {SharedBytes{record(0, 9)}}}}}
                 : StoreChange{busy, {Append{SharedBytes{record(i, size)}}}};
      ASSERT_TRUE(store->append({&change, 1}).ok() && store->sync().ok());
    }
    if (killed) this->directory_ = this->image();
    store.reset();
    ASSERT_EQ(inspect(this->directory_).condition, Condition::Intact);
  }

  /// How many records a store holds, all as they were written.
  std::size_t records_of(Store& store) const {
    const Recovered log = store.recover_as_stream(busy).value();
    std::size_t count = 0;
    const auto cursor = log.stream->open();
    while (const auto next = cursor->next()) {
      EXPECT_EQ(next->index.value, ++count);
      EXPECT_EQ(to_bytes(next->bytes), record(count, size_));
    }
    EXPECT_EQ(log.stream->last().value, count);
    return count;
  }

  /// Damages one file of a copy, and checks that the report is true of what the copy holds.
  Condition check(const fs::path& file, const std::function<void(const fs::path&)>& damage) {
    const fs::path copy = this->image();
    damage(copy / file.filename());
    const StoreReport report = inspect(copy);
    SCOPED_TRACE(file.filename().string() + ": " + report.detail);
    const bool damaged = report.condition == Condition::Damaged;
    auto store = Base::open(copy, segment_size);
    // Only inspect reads the parts of a table that hold no rows.
    if (!damaged || file.extension() != ".sst") {
      EXPECT_EQ(store.ok(), !damaged);
    }
    if (damaged && !store) store = Factory{}.open_damaged(copy, config());
    EXPECT_TRUE(store.ok()) << store.error().message;
    if (store) {
      const std::size_t kept = records_of(**store);
      if (!damaged || only_last_append_damaged(report)) {
        EXPECT_GE(kept, damaged ? count_ - 1 : count_);
        EXPECT_EQ((*store)->recover(idle)->snapshot_chunks, std::vector<Bytes>{record(0, 9)});
        store->reset();
        EXPECT_EQ(inspect(copy).condition, Condition::Intact);
      }
      store->reset();
    }
    fs::remove_all(copy);
    return report.condition;
  }

  /// The files that hold data. RocksDB writes the others anew when they are missing.
  std::vector<fs::path> files() const {
    std::vector<fs::path> all = disk::list_files(this->directory_).value();
    std::erase_if(all, [](const fs::path& file) {
      const std::string name = file.filename();
      return name == "LOCK" || name == "IDENTITY" || name.starts_with("OPTIONS");
    });
    return all;
  }
  static bool is_log(const fs::path& file) {
    return file.extension() == ".journal" || file.extension() == ".log";
  }
  /// The size without the zeros that are reserved at the end.
  static std::size_t used_size(const fs::path& file) {
    return content_of(file).find_last_not_of('\0') + 1;
  }

  /// Applies `damage` at every offset of every file, and only inspects the result.
  void inspect_everywhere(const std::function<void(std::string&, std::size_t)>& damage) {
    for (const fs::path& file : files()) {
      const std::string original = content_of(file);
      const std::size_t used = used_size(file);
      for (std::size_t at = 0; at < used; at += is_log(file) ? 1 : 5) {
        std::string content = original;
        damage(content, at);
        Base::overwrite(file, 0, content.substr(0, used));
        fs::resize_file(file, content.size());
        const bool in_end_marker = file.extension() == ".journal" && at + 8 >= used;
        const Condition least =
            in_end_marker || file.filename() == "synced" ? Condition::TornTail : Condition::Damaged;
        EXPECT_GE(inspect(this->directory_).condition, least) << file << " at " << at;
      }
      Base::overwrite(file, 0, original);
    }
  }

  /// Opens the filled store again, and writes one more record.
  std::unique_ptr<Store> reopen() {
    auto store = Base::open(this->directory_, segment_size).value();
    const StoreChange change{busy, {Append{SharedBytes{record(++count_, size_)}}}};
    EXPECT_TRUE(store->recover(busy).ok() && store->append({&change, 1}).ok() &&
                store->sync().ok());
    return store;
  }
  static std::string find_damage(Store& store) {
    const std::string missing = store.find_missing_file().value();
    return missing.empty() ? store.begin_scrub()([](std::uint64_t) { return true; }) : missing;
  }
  /// Damages the record in every file of a copy that holds it.
  fs::path copy_without(std::size_t number) {
    fs::path copy = this->image();
    for (const fs::path& file : files()) {
      const std::size_t at = content_of(file).find(text_of(record(number, 1'000)));
      if (at != std::string::npos) Base::flip_byte(copy / file.filename(), at + 500);
    }
    return copy;
  }
  /// Syncs two more records at once, and goes on in a copy whose mark, of an earlier boot, does not
  /// know of them. Returns the log as it was before.
  std::string add_unmarked_sync(const Bytes& first, const Bytes& second) {
    const auto store = reopen();
    const std::string mark = content_of(this->directory_ / "synced");
    std::string before = content_of(newest_log());
    for (const Bytes& bytes : {first, second}) {
      const StoreChange change{busy, {Append{SharedBytes{bytes}}}};
      EXPECT_TRUE(store->append({&change, 1}).ok());
    }
    EXPECT_TRUE(store->sync().ok());
    this->directory_ = this->image();
    Base::overwrite(this->directory_ / "synced", 0, mark);
    set_boot(this->directory_, disk::current_boot() + 2);
    return before;
  }
  static void set_boot(const fs::path& directory, std::uint64_t boot) {
    constexpr std::uint64_t format = is_journal ? 3 : 2;
    StoreReport ignored;
    disk::SyncMark mark = disk::read_sync_mark(directory, format, ignored).value().value();
    mark.boot = boot;
    ASSERT_TRUE(disk::SyncMarkFile{}.open(directory, format, mark).ok());
  }
  /// Where the next append goes in a log with this content.
  static std::size_t end_of(const std::string& log) {
    return is_journal ? log.find_last_not_of('\0') + 1 - 8 : log.size();
  }
  static bool has_end(const fs::path& directory) {
    const std::vector<LogRemains> all = Factory{}.read_remains(directory, config());
    return !all.empty() && all.front().has_end;
  }
  fs::path newest_log() const {
    const std::vector<fs::path> all = files();
    return *std::find_if(all.rbegin(), all.rend(), is_log);
  }

  std::size_t count_ = 0;
  std::size_t size_ = 0;
};

using DurableFactories = ::testing::Types<journal::Factory, rocksdb::Factory>;
TYPED_TEST_SUITE(DamageTest, DurableFactories);

TYPED_TEST(DamageTest, AnEmptyDirectoryIsIntactAndStaysEmpty) {
  EXPECT_EQ(this->inspect(this->directory_).condition, Condition::Intact);
  EXPECT_TRUE(fs::is_empty(this->directory_));
}

TYPED_TEST(DamageTest, InspectChangesNothingAndRefusesAnOpenStore) {
  this->fill(30, 5'000);
  const auto listing = [&] {
    std::map<fs::path, std::string> all;
    for (const auto& entry : fs::directory_iterator{this->directory_}) {
      EXPECT_TRUE(entry.is_regular_file());
      all[entry.path()] = content_of(entry.path());
    }
    return all;
  };
  const auto before = listing();
  EXPECT_EQ(this->inspect(this->directory_).files, before.size());
  EXPECT_TRUE(listing() == before);
  const auto store = this->open(this->directory_);
  EXPECT_FALSE(TypeParam{}.inspect(this->directory_, this->config()).ok());
}

TYPED_TEST(DamageTest, AFlippedBitInAnyByteIsFound) {
  this->fill(3, 10);
  this->inspect_everywhere([](std::string& content, std::size_t at) {
    content[at] = static_cast<char>(content[at] ^ (1 << (at % 8)));
  });
}

TYPED_TEST(DamageTest, ATruncationAtAnyByteIsFound) {
  this->fill(3, 10);
  this->inspect_everywhere([](std::string& content, std::size_t at) { content.resize(at); });
}

TYPED_TEST(DamageTest, EveryMissingFileIsDamage) {
  this->fill(50, 5'000);
  EXPECT_GE(this->files().size(), 5u);
  for (const fs::path& file : this->files()) {
    EXPECT_EQ(this->check(file, [](const fs::path& copy) { fs::remove(copy); }), Condition::Damaged)
        << file;
  }
}

TYPED_TEST(DamageTest, NoDamageToAStoreOfManyFilesGoesUnnoticed) {
  this->fill(45, 5'000);
  Prng prng{1};
  for (const fs::path& file : this->files()) {
    const std::size_t used = this->used_size(file);
    if (used == 0) continue;
    for (const std::size_t at : {std::size_t{0}, prng.below(used), used - 9}) {
      const auto flip = [&](const fs::path& copy) { this->flip_byte(copy, at); };
      const auto cut = [&](const fs::path& copy) { fs::resize_file(copy, at); };
      const auto zero = [&](const fs::path& copy) {
        const std::size_t block = at / 4'096 * 4'096;
        this->overwrite(copy, block, std::string(std::min<std::size_t>(4'096, used - block), '\0'));
      };
      // The footer of a table has padding that nothing reads.
      const Condition flipped = this->check(file, flip);
      EXPECT_TRUE(flipped != Condition::Intact || (file.extension() == ".sst" && at + 53 >= used))
          << file << " at " << at;
      EXPECT_EQ(this->check(file, cut), Condition::Damaged) << file << " at " << at;
      EXPECT_EQ(this->check(file, zero), Condition::Damaged) << file << " at " << at;
    }
  }
}

TYPED_TEST(DamageTest, AfterAKillDamageToTheLastAppendIsNotATornTail) {
  this->fill(5, 100, /*killed=*/true);
  for (const fs::path& file : this->files()) {
    if (!this->is_log(file)) continue;
    const std::size_t used = this->used_size(file);
    for (const std::size_t back : {50u, 250u}) {
      const auto flip = [&](const fs::path& copy) {
        this->flip_byte(copy, used - back);
        EXPECT_EQ(only_last_append_damaged(this->inspect(copy.parent_path())), back == 50);
      };
      EXPECT_EQ(this->check(file, flip), Condition::Damaged);
    }
    const auto tear = [&](const fs::path& copy) {
      this->overwrite(copy, this->is_journal ? used - 8 : fs::file_size(copy), "half a record");
    };
    EXPECT_EQ(this->check(file, tear), Condition::TornTail);
  }
}

TYPED_TEST(DamageTest, AfterAPowerFailureAFlippedBitIsDamageAndAMissingSectorIsATornTail) {
  this->fill(4, 3'000);
  const auto store = this->reopen();
  const std::string mark = content_of(this->directory_ / "synced");
  const StoreChange last{busy, {Append{SharedBytes{Bytes(3'000, 'x')}}}};
  ASSERT_TRUE(store->append({&last, 1}).ok() && store->sync().ok());
  const std::size_t sector = (this->used_size(this->newest_log()) - 1'500) / 512 * 512;
  for (const std::string& found : {std::string{"y"}, std::string(512, '\0')}) {
    const fs::path copy = this->image();
    this->overwrite(copy / "synced", 0, mark);
    this->overwrite(copy / this->newest_log().filename(), sector, found);
    EXPECT_EQ(this->inspect(copy).condition,
              found == "y" ? Condition::Damaged : Condition::TornTail);
  }
}

TYPED_TEST(DamageTest, NoChoiceOfSectorsAndNoPrefixOfAnUnsyncedWriteIsDamage) {
  this->fill(2, 100);
  std::string before = this->add_unmarked_sync(Bytes(900, 'x'), Bytes(900, 0));
  const fs::path log = this->newest_log();
  const std::size_t begin = this->end_of(before);
  const std::string after = content_of(log).substr(0, this->used_size(log));
  before.resize(after.size());
  const auto expect_crash = [&](const std::string& content) {
    this->overwrite(log, 0, content);
    const StoreReport report = this->inspect(this->directory_);
    EXPECT_NE(report.condition, Condition::Damaged) << report.detail;
    if (report.torn_file.empty()) return;
    EXPECT_EQ(report.torn_file, log);
    EXPECT_GE(report.torn_offset, begin);
    EXPECT_TRUE(content.starts_with(after.substr(0, report.torn_offset)));
  };
  const std::size_t first = begin / 512;
  const std::size_t sectors = (after.size() - 1) / 512 + 1 - first;
  for (unsigned lost = 0; lost < 1U << sectors; ++lost) {
    std::string content = after;
    for (std::size_t i = 0; i < sectors; ++i) {
      const std::size_t at = (first + i) * 512;
      if ((lost >> i & 1) != 0) content.replace(at, 512, before, at, 512);
    }
    expect_crash(content);
  }
  for (std::size_t end = begin; end < after.size(); end += end < begin + 50 ? 1 : 97)
    expect_crash(after.substr(0, end) + before.substr(end));
}

TYPED_TEST(DamageTest, NoFlippedBitBeyondAStaleMarkPassesForATornTail) {
  this->fill(2, 100);
  const std::size_t begin = this->end_of(this->add_unmarked_sync(Bytes(9, 'x'), Bytes(9, 'y')));
  const fs::path log = this->newest_log();
  const std::string content = content_of(log);
  EXPECT_TRUE(this->has_end(this->directory_));
  for (std::size_t at = begin; at < this->end_of(content); at += at < begin + 8 ? 1 : 7) {
    this->flip_byte(log, at);
    EXPECT_EQ(this->inspect(this->directory_).condition, Condition::Damaged) << at - begin;
    if (at >= content.rfind("yyyyyyyyy")) {
      EXPECT_FALSE(this->has_end(this->directory_)) << at - begin;
    }
    this->flip_byte(log, at);
  }
}

// Goal: the lost slot may have covered the tail, unless one power failure explains both.
TYPED_TEST(DamageTest, ABadSlotOfTheMarkDecidesWhetherABadTailIsTorn) {
  this->fill(3, 100, /*killed=*/true);
  const std::uint64_t now = disk::current_boot();
  constexpr std::size_t in_fields = 20;
  constexpr std::size_t in_zeros = 200;
  const std::tuple<std::uint64_t, std::size_t, Condition> cases[] = {
      {now, in_fields, Condition::Damaged},
      {now + 2, in_fields, Condition::TornTail},
      {now + 2, in_zeros, Condition::Damaged},
      {0, in_zeros, Condition::TornTail}};
  const std::size_t end = this->end_of(content_of(this->newest_log()));
  for (const auto& [boot, offset, expected] : cases) {
    SCOPED_TRACE(::testing::Message() << "boot " << boot << ", byte " << offset);
    const fs::path copy = this->image();
    const fs::path log = copy / this->newest_log().filename();
    this->set_boot(copy, boot);
    this->flip_byte(copy / "synced", offset);
    EXPECT_EQ(this->inspect(copy).condition, Condition::TornTail);
    EXPECT_EQ(this->inspect(copy).torn_file, fs::path{});
    this->overwrite(log, end, "half a record");
    const StoreReport report = this->inspect(copy);
    const bool is_torn = expected == Condition::TornTail;
    EXPECT_EQ(report.condition, expected);
    EXPECT_EQ(report.torn_file, is_torn ? log : fs::path{});
    EXPECT_EQ(report.torn_offset, is_torn ? end : 0);
    EXPECT_EQ(this->has_end(copy), is_torn);
    fs::remove(copy / "synced");
    EXPECT_EQ(this->inspect(copy).condition, Condition::Damaged);
    EXPECT_FALSE(this->has_end(copy));
  }
}

// Goal: the mark of any earlier sync, which a power failure can leave, is not damage.
TYPED_TEST(DamageTest, AStaleMarkIsNotDamage) {
  auto store = this->open(this->directory_).value();
  ASSERT_TRUE(store->recover(busy).ok());
  std::vector<std::string> marks;
  for (std::size_t next = 1; next <= 5;) {
    marks.push_back(content_of(this->directory_ / "synced"));
    ASSERT_TRUE(this->append_next(*store, next).ok() && store->sync().ok());
  }
  store.reset();
  for (const std::string& mark : marks) {
    const fs::path copy = this->image();
    this->overwrite(copy / "synced", 0, mark);
    EXPECT_EQ(this->inspect(copy).condition, Condition::Intact);
    EXPECT_EQ(this->intact_prefix(copy), 5u);
  }
}

TYPED_TEST(DamageTest, APowerFailureLeavesIntactFilesIntactAndShowsAZeroedEnd) {
  this->fill(5, 100, /*killed=*/true);
  make_mark_stale(this->directory_, this->is_journal ? 3 : 2);
  EXPECT_EQ(this->inspect(this->directory_).condition, Condition::Intact);
  const fs::path log = this->newest_log();
  const std::size_t used = this->used_size(log);
  for (std::size_t at = used - 1; at > used - 220; --at) {
    this->overwrite(log, at, std::string(1, '\0'));
    EXPECT_EQ(this->inspect(this->directory_).condition, Condition::TornTail) << at;
  }
}

TYPED_TEST(DamageTest, AnOpenStoreFindsDamageToEachOfItsFiles) {
  this->fill(20, 5'000);
  const auto store = this->reopen();
  for (const fs::path& file : this->files()) {
    const auto is_named = [&] { return this->find_damage(*store).contains(file.native()); };
    ASSERT_EQ(this->find_damage(*store), "");
    const std::size_t used = this->used_size(file);
    for (const std::size_t at : {std::size_t{0}, used / 2, used * 9 / 10}) {
      this->flip_byte(file, at);
      EXPECT_TRUE(is_named()) << file << " at " << at;
      this->flip_byte(file, at);
    }
    if (file == this->newest_log()) continue;
    fs::rename(file, this->scratch_ / "away");
    EXPECT_TRUE(is_named()) << file;
    fs::rename(this->scratch_ / "away", file);
  }
}

TYPED_TEST(DamageTest, AScrubBlamesNoFileThatChangesMeanwhile) {
  this->fill(20, 5'000);
  const auto store = this->reopen();
  const auto write_on = [&](std::uint64_t) {
    const StoreChange changes[] = {{busy, {Append{SharedBytes{Bytes(20'000, 1)}}}},
                                   {busy, {Snapshot{LogIndex{this->count_++}, {}}}}};
    EXPECT_TRUE(store->append(changes).ok() && store->sync().ok());
    EXPECT_EQ(store->find_missing_file().value(), "");
    return true;
  };
  for (int pass = 0; pass < 6; ++pass) EXPECT_EQ(store->begin_scrub()(write_on), "");
}

TYPED_TEST(DamageTest, NoSyncSucceedsOnceTheLogFileIsReplacedByACopy) {
  this->fill(3, 10);
  const auto store = this->reopen();
  fs::rename(this->image() / this->newest_log().filename(), this->newest_log());
  std::size_t next = 1;
  ASSERT_TRUE(this->append_next(*store, next).ok());
  EXPECT_FALSE(store->sync().ok());
  EXPECT_FALSE(store->find_missing_file().ok());
}

TYPED_TEST(DamageTest, TheRemainsLackOnlyTheDamagedRecord) {
  this->fill(36, 5'000);
  for (const std::size_t lost : {3U, 20U, 30U, 36U}) {
    const std::vector<LogRemains> all =
        TypeParam{}.read_remains(this->copy_without(lost), this->config());
    ASSERT_EQ(all.size(), 2U) << lost;
    EXPECT_EQ(all[0].log.records.size(), 35U) << lost;
    for (const Recovered::Record& each : all[0].log.records) {
      EXPECT_TRUE(each.bytes == this->record(each.index.value, 5'000)) << each.index.value;
    }
    // Damage to the last append may have taken a record of any log.
    for (const LogRemains& remains : all) EXPECT_EQ(remains.has_end, lost != 36) << lost;
    EXPECT_EQ(all[1].log.snapshot_chunks, std::vector<Bytes>{this->record(0, 9)});
  }
}

TYPED_TEST(DamageTest, EveryCursorOfAStreamYieldsTheRecords) {
  this->fill(40, 70'000);
  const auto store = this->open(this->directory_).value();
  EXPECT_EQ(this->records_of(*store), 40u);
  EXPECT_EQ(this->records_of(*store), 40u);
  const Recovered log = store->recover_as_stream(idle).value();
  EXPECT_EQ(log.stream->last(), LogIndex{4});
  EXPECT_FALSE(log.stream->open()->next());
}

}  // namespace
}  // namespace parley::damage_test
