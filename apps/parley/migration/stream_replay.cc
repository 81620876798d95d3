// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/stream_replay.h"

#include "apps/parley/migration/source_history.h"
#include "apps/parley/progress_line.h"

namespace parley::migration {
namespace {

/// A server that is itself a replica cannot add a SELECT to the stream, so the header names the
/// database, as an integer of one byte.
std::int64_t stream_database_of(std::string_view rdb_file) {
  constexpr std::string_view field = "\xFA\x0Erepl-stream-db\xC0";
  const std::string_view header = rdb_file.substr(0, 256);
  const std::size_t at = header.find(field);
  return at == std::string_view::npos ? 0 : Reader{view_of(header.substr(at + field.size()))}.u8();
}

}  // namespace

int StreamReplay::load_snapshot(ReplicationEvent snapshot) {
  copy_.mirror().run({0, {"flushall"}});
  const Result<std::string> summary = with_progress(
      "reading the snapshot", [&] { return copy_.mirror().load(view_of(snapshot.bytes)); });
  if (!summary)
    return fail({summary.error().code, "the source's snapshot: " + summary.error().message});
  stream_.emplace(stream_database_of(snapshot.bytes));
  snapshot_offset_ = snapshot.offset;
  std::string{}.swap(snapshot.bytes);
  outdated_.clear();
  ahead_.clear();
  changed_.add_all();
  copy_.large_keys().clear();
  copy_.large_keys().on_offset(offset());
  ++changes_;
  return copy_.import_mirror("snapshot of the source: " + *summary);
}

int StreamReplay::apply_writes(std::string_view bytes) {
  stream_->receive(view_of(bytes));
  for (std::vector<RedisWrite> writes = stream_->next(); !writes.empty();
       writes = stream_->next()) {
    if (offset() > ahead_offset_) ahead_.clear();
    for (const RedisWrite& write : writes) replay(write);
    if (const int exit = copy_.batch().is_full() ? copy_.send_batch() : exit_code::ok;
        exit != exit_code::ok)
      return exit;
  }
  copy_.large_keys().on_offset(offset());
  if (stream_->fault().empty()) return copy_.send_batch();
  return fail(exit_code::bad_source,
              "a write of the source cannot be read: " + quoted_word(stream_->fault()));
}

void StreamReplay::replay(const RedisWrite& write) {
  const auto is_out_of_step = [&](const DatabaseKey& key) {
    return outdated_.contains(key) || ahead_.contains(key);
  };
  std::vector<DatabaseKey> keys = keys_of(write);
  for (const auto& [database, name] : keys) changed_.add(name);
  copy_.large_keys().on_write(write, keys, offset());
  const bool skips = std::ranges::any_of(keys, is_out_of_step);
  if (skips || !copy_.mirror().is_expiry(write)) ++changes_;
  if (!skips && copy_.batch().add(write)) return;
  // This guess at the key of an unknown command may be wrong, which the comparison makes up for.
  if (keys.empty()) changed_.add_all();
  if (keys.empty() && write.words.size() > 1) keys.emplace_back(write.database, write.words[1]);
  outdated_.insert(keys.begin(), keys.end());
  for (const DatabaseKey& key : keys) copy_.large_keys().on_skipped(key);
  if (!skips && reported_commands_.insert(write.words[0]).second)
    fmt::print(stderr, "a write with {} cannot be replayed, so its keys are copied instead\n",
               quoted_word(write.words[0]));
}

std::vector<DatabaseKey> StreamReplay::keys_of(const RedisWrite& write) {
  std::vector<DatabaseKey> keys;
  for (std::string& key : copy_.mirror().keys_of(write))
    keys.emplace_back(write.database, std::move(key));
  return keys;
}

int StreamReplay::copy_outdated(SourceServers& source) {
  const int exit = copy_.copy_keys(source, std::vector(outdated_.begin(), outdated_.end()));
  const CommandReply info = source[0].require({"INFO", "replication"});
  if (!source.status()) return exit;
  ahead_offset_ = StreamPosition::of(info).offset;
  ahead_.merge(std::exchange(outdated_, {}));
  return exit;
}

}  // namespace parley::migration
