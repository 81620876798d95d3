// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/rocksdb/remains.h"

#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "plugins/store/disk/sync_mark.h"
#include "plugins/store/rocksdb/layout.h"
#include "plugins/store/rocksdb/wal_scan.h"

namespace parley::rocksdb {
namespace {

/// Adds 2^bit to a key as a big-endian number; nullopt on overflow.
std::optional<std::string> key_plus(std::string key, std::size_t bit) {
  unsigned carry = 1U << (bit % 8);
  for (std::size_t byte = bit / 8; byte < key.size() && carry != 0; ++byte) {
    char& digit = key[key.size() - 1 - byte];
    carry += static_cast<std::uint8_t>(digit);
    digit = static_cast<char>(carry);
    carry >>= 8;
  }
  return carry == 0 ? std::optional{std::move(key)} : std::nullopt;
}

std::unique_ptr<engine::Iterator> seek_row(engine::DB& db, const std::string& key) {
  std::unique_ptr<engine::Iterator> row{db.NewIterator({})};
  row->Seek(key);
  return row;
}

/// The first key after `key` at which a seek succeeds again, by an exponential search.
std::optional<std::string> key_after_damage(engine::DB& db, std::string key) {
  key.resize(key_size);
  const auto fails = [&](const std::optional<std::string>& at) {
    return at && !seek_row(db, *at)->status().ok();
  };
  std::size_t bit = 0;
  while (fails(key_plus(key, bit))) ++bit;
  while (bit-- > 0) {
    if (const auto further = key_plus(key, bit); fails(further)) key = *further;
  }
  return key_plus(key, 0);
}

class RemainingRows final : public engine::WriteBatch::Handler {
 public:
  void read_tables(engine::DB& db) {
    for (std::optional<std::string> from = ""; from; from = key_after_damage(db, *from)) {
      const std::unique_ptr<engine::Iterator> row = seek_row(db, *from);
      for (; row->Valid(); row->Next()) {
        from = row->key().ToString();
        keep(*from, row->value());
      }
      if (row->status().ok()) return;
    }
  }

  /// Repeating a batch that RocksDB has recovered does no harm, since all later ones follow.
  void read_batch(ByteView batch) {
    const auto [first, end] = sequences_of(batch);
    if (first == end) return;
    if (first != next_sequence_) appended_.clear();
    in_order_ = in_order_ && first >= next_sequence_ &&
                engine::WriteBatch{std::string{text_of(batch)}}.Iterate(this).ok();
    next_sequence_ = end;
  }

  engine::Status PutCF(std::uint32_t, const engine::Slice& key,
                       const engine::Slice& value) override {
    const std::string name = key.ToString();
    keep(name, value);
    if (name.size() == key_size && static_cast<Part>(name[2]) == Part::Record)
      appended_.insert(instance_of(name));
    return {};
  }
  engine::Status DeleteRangeCF(std::uint32_t, const engine::Slice& first,
                               const engine::Slice& end) override {
    if (first.compare(end) < 0)
      rows_.erase(rows_.lower_bound(first.ToString()), rows_.lower_bound(end.ToString()));
    return {};
  }

  std::vector<LogRemains> finish(const disk::SyncMark& mark, const WalScan& wal) {
    if (!in_order_) return {};
    const std::optional<Summary> summary = decode_summary(rows_[summary_key]);
    std::erase_if(rows_, [](const auto& row) { return row.first.size() != key_size; });
    std::vector<LogRemains> all;
    std::uint64_t digest = 0;
    while (!rows_.empty()) {
      LogRemains& remains = all.emplace_back(LogRemains{instance_of(rows_.begin()->first)});
      digest += digest_of(remains.instance, take_log(remains));
    }
    // A node takes a log with an end for one that lacks at most an append that was never synced.
    if (!summary || summary->sequence < std::max(mark.synced, wal.synced_through) ||
        mark.has_lost_successor || wal.ends_in_damage)
      return all;
    for (LogRemains& remains : all)
      remains.has_end = summary->digest == digest || appended_.contains(remains.instance);
    return all;
  }

 private:
  void keep(const std::string& key, const engine::Slice& value) {
    if (const auto content = open_value(key, view(value))) rows_[key] = to_bytes(*content);
  }

  /// Moves the rows of the first instance to `remains`.
  Log take_log(LogRemains& remains) {
    Log found;
    std::vector<Bytes> chunks;
    while (!rows_.empty() && instance_of(rows_.begin()->first) == remains.instance) {
      auto row = rows_.extract(rows_.begin());
      const auto part = static_cast<Part>(row.key()[2]);
      const std::uint64_t number = number_of(row.key());
      if (part == Part::Head) {
        found.head = decode_head(row.mapped()).value_or(Head{});
        found.last = found.head.trimmed;
      } else if (part == Part::Chunk && number < found.head.chunks_count) {
        chunks.push_back(std::move(row.mapped()));
      } else if (part == Part::Record && number > found.last) {
        found.last = number;
        remains.log.records.push_back({LogIndex{number}, std::move(row.mapped())});
      }
    }
    if (chunks.size() == found.head.chunks_count) {
      remains.log.snapshot_index = LogIndex{found.head.snapshot_index};
      remains.log.snapshot_chunks = std::move(chunks);
    }
    return found;
  }

  std::map<std::string, Bytes> rows_;
  std::set<InstanceId> appended_;  ///< Those with a record after the last missing batch.
  std::uint64_t next_sequence_ = 0;
  bool in_order_ = true;
};

}  // namespace

std::vector<LogRemains> remains_of(const std::filesystem::path& directory,
                                   const engine::Options& options) {
  StoreReport ignored;
  const auto mark = disk::read_sync_mark(directory, current_format, ignored);
  const Result<std::vector<std::filesystem::path>> files = disk::list_files(directory);
  if (!mark || !*mark || !files) return {};
  const auto is_newest_log = [&](const std::filesystem::path& file) {
    return file.extension() == ".log" &&
           std::strtoull(file.filename().c_str(), nullptr, 10) >= (*mark)->newest_file;
  };
  if (std::ranges::none_of(*files, is_newest_log)) return {};
  const Database opened = open_database(options, directory, /*read_only=*/true);
  if (!opened.db) return {};
  RemainingRows rows;
  rows.read_tables(*opened.db);
  const auto on_batch = [&](ByteView batch) { rows.read_batch(batch); };
  const Result<WalScan> wal = scan_wal_files(directory, {.on_batch = on_batch});
  if (!wal) return {};
  return rows.finish(**mark, *wal);
}

}  // namespace parley::rocksdb
