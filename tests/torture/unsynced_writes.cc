// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/unsynced_writes.h"

#include <algorithm>

#include "core/base/codec.h"
#include "plugins/store/disk/sync_mark.h"
#include "plugins/store/disk/torn_write.h"
#include "plugins/store/journal/file_reader.h"
#include "plugins/store/journal/journal.h"
#include "plugins/store/rocksdb/layout.h"
#include "plugins/store/rocksdb/rocksdb.h"
#include "plugins/store/rocksdb/wal_scan.h"

namespace parley::torture {
namespace {

/// The end of a log file, from the last sync on.
struct UnsyncedEnd {
  std::uint64_t offset = 0;
  Bytes synced{};       ///< What the disk had there at that sync. Zeros follow.
  Bytes next_append{};  ///< What the store could have written there next.
};

Result<UnsyncedEnd> end_of_journal(const std::filesystem::path& log, const disk::SyncMark& mark,
                                   std::size_t append_size) {
  Result<journal::FileReader> file = journal::FileReader::open(log);
  if (!file) return file.error();
  UnsyncedEnd end{.offset = journal::file_head_size};
  for (std::uint64_t number = mark.newest_file; number <= mark.synced; ++number) {
    const std::optional<journal::FrameHead> frame = file->frame_at(end.offset);
    if (!frame) return Error{ErrorCode::Io, log.string() + ": a synced frame is not intact"};
    end.offset += journal::frame_head_size + frame->size;
  }
  Writer{end.synced}.u64(journal::end_marker(mark.file_identity, mark.synced + 1));
  end.next_append.assign(journal::frame_head_size + append_size, 'x');
  journal::seal_frame(end.next_append, mark.file_identity, mark.synced + 1, mark.synced);
  return end;
}

Result<UnsyncedEnd> end_of_rocksdb(const disk::File& log, const disk::SyncMark& mark,
                                   std::size_t append_size) {
  constexpr std::size_t wal_block_size = 32'768;
  constexpr std::size_t wal_header_size = 7;
  rocksdb::WalScan scan;
  std::optional<std::uint64_t> unsynced;
  scan.on_batch = [&](ByteView batch) {
    if (!unsynced && rocksdb::sequences_of(batch).first > mark.synced) unsynced = scan.batches_end;
  };
  const Status read = rocksdb::scan_wal(log, scan, [](std::uint64_t) { return true; });
  if (!read) return read.error();
  UnsyncedEnd end{.offset = unsynced.value_or(scan.batches_end)};
  if (end.offset % wal_block_size + wal_header_size + append_size > wal_block_size) return end;
  Writer out{end.next_append};
  out.u32(0xFFFFFFFF);  // Nothing can check the checksum of an incomplete fragment.
  out.u16(static_cast<std::uint16_t>(append_size));
  out.u8(1);  // The fragment is a whole batch.
  end.next_append.resize(wal_header_size + append_size, 'x');
  return end;
}

/// Each sector after the last sync keeps its new content or gets back its old one.
Status lose_sectors(disk::File& log, UnsyncedEnd end, Prng& prng) {
  const Result<Bytes> content = log.read_all();
  if (!content) return content.error();
  Bytes tail = to_bytes(ByteView{*content}.subspan(end.offset));
  tail.resize(text_of(tail).find_last_not_of('\0') + 1);
  const bool interrupts = tail == end.synced && prng.below(3) != 0;
  if (interrupts && !end.next_append.empty()) tail = end.next_append;
  end.synced.resize(tail.size());
  for (std::size_t at = 0, size = 0; at < tail.size(); at += size) {
    size = std::min(disk::sector_size - (end.offset + at) % disk::sector_size, tail.size() - at);
    // The store has not written that append, so it must not find it whole.
    if (prng.below(2) == 0 || (interrupts && at + size == tail.size()))
      std::copy_n(&end.synced[at], size, &tail[at]);
  }
  return log.write_at(end.offset, tail);
}

Status tear_newest_log(const std::filesystem::path& store, bool is_journal, Prng& prng) {
  const std::uint64_t format = is_journal ? journal::current_format : rocksdb::current_format;
  StoreReport ignored;
  const auto found = disk::read_sync_mark(store, format, ignored);
  if (!found) return found.error();
  if (!*found) return {};
  disk::SyncMark mark = **found;
  const Result<std::vector<std::filesystem::path>> files = disk::list_files(store);
  if (!files) return files.error();
  std::filesystem::path newest;
  for (const std::filesystem::path& file : *files) {
    if (file.extension() == (is_journal ? ".journal" : ".log")) newest = file;
  }
  // A store that was opening, closing or changing files had no unsynced append.
  if (mark.boot != disk::current_boot() || newest.empty() ||
      std::stoull(newest.stem()) != mark.newest_file)
    return {};
  Result<disk::File> log = disk::File::open(newest, disk::File::Mode::Write);
  if (!log) return log.error();
  const std::size_t append_size = 600 + prng.below(4'000);
  const Result<UnsyncedEnd> end = is_journal ? end_of_journal(newest, mark, append_size)
                                             : end_of_rocksdb(*log, mark, append_size);
  if (!end) return end.error();
  if (Status lost = lose_sectors(*log, *end, prng); !lost) return lost;
  mark.boot += 2;
  if (prng.below(2) == 0) mark.synced = mark.synced_before;
  return disk::SyncMarkFile{}.open(store, format, mark);
}

}  // namespace

Status lose_unsynced_writes(const std::filesystem::path& store, Prng& prng) {
  const bool is_journal = store.filename() == "journal";
  if (Status torn = tear_newest_log(store, is_journal, prng); !torn) return torn;
  // A node that stays off would recover from its peers later, and so hide a wrong verdict.
  const Config config{{{"segment_size", std::int64_t{64} << 10}}};
  const Result<StoreReport> report = is_journal ? journal::Factory{}.inspect(store, config)
                                                : rocksdb::Factory{}.inspect(store, config);
  if (!report || report->condition != StoreReport::Condition::Damaged) return {};
  return Error{ErrorCode::Io, "a power failure counts as damage: " + report->detail};
}

}  // namespace parley::torture
