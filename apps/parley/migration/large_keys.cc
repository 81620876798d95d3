// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/large_keys.h"

namespace parley::migration {
namespace {

/// A smaller key is read whole within a few round trips.
constexpr std::int64_t large_key_size_min = std::int64_t{128} << 10;
constexpr Duration parts_reading_interval = 400ms;
/// A key that must be read whole again and again takes about a tenth of the time at most.
constexpr int pause_per_whole_reading = 10;

std::string version_in(const CommandReply& versions) {
  return reply_items(versions).empty() ? "" : reply_string(reply_items(versions)[0]);
}

CommandReply read_version(ComparedSides sides, const DatabaseKey& key) {
  sides.cluster.send({"PARLEY.VERSION", key.second});
  return sides.cluster.read_reply();
}

}  // namespace

void LargeKeys::Entry::distrust(std::string why) {
  if (key) why_whole = std::move(why);
  key.reset();
}

void LargeKeys::Entry::check_source(const ReplicationAudit& audit) {
  if (!key) return;
  const std::string command =
      audit.doubt_since(sample, key->was_trimmed() ? ReplicationAudit::trimmed_list : key->type());
  if (!command.empty()) distrust("a " + quoted_word(command) + " may not have been replicated");
}

void LargeKeys::Entry::check_cluster(const CommandReply& versions) {
  if (version.empty() || version != version_in(versions)) distrust("it has changed in the cluster");
}

void LargeKeys::on_write(const RedisWrite& write, std::span<const DatabaseKey> keys,
                         std::uint64_t offset) {
  audit_.on_write(write.words[0], offset);
  if (entries_.empty()) return;
  const auto distrust = [&](Entry& entry) {
    entry.distrust(quoted_word(write.words[0]) + " may have changed any part of it");
  };
  // These reach keys that they do not name, or keys of another database.
  if (keys.empty() || write.words[0] == "move" || write.words[0] == "copy") {
    for (auto& [key, entry] : entries_) {
      if (keys.empty() || key.second == keys.back().second) distrust(entry);
    }
  }
  for (const DatabaseKey& key : std::set<DatabaseKey>(keys.begin(), keys.end())) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) continue;
    Entry& entry = found->second;
    entry.has_changed = true;
    if (entry.key && !entry.key->on_write(mirror_, write, offset)) distrust(entry);
    if (entry.key) uncommitted_.insert(key);
  }
}

void LargeKeys::on_skipped(const DatabaseKey& key) {
  uncommitted_.erase(key);
  if (const auto found = entries_.find(key); found != entries_.end())
    found->second.distrust("a write of it cannot be replayed");
}

void LargeKeys::on_offset(std::uint64_t offset) {
  offset_ = offset;
  audit_.on_offset(offset);
}

CommandReply LargeKeys::commit(std::span<const RedisWrite> commands,
                               const WriteBatch::Commit& commit_all) {
  const std::set<DatabaseKey> keys = std::exchange(uncommitted_, {});
  if (keys.empty()) return commit_all(commands);
  std::vector<RedisWrite> reads;
  reads.reserve(keys.size());
  for (const auto& [database, name] : keys) reads.push_back({database, {"parley.version", name}});
  std::vector<RedisWrite> all = reads;
  all.insert(all.end(), commands.begin(), commands.end());
  all.insert(all.end(), reads.begin(), reads.end());
  CommandReply answer = commit_all(all);
  const std::span<const CommandReply> replies = reply_items(answer);
  if (replies.size() != all.size()) return answer;
  std::size_t at = 0;
  for (const DatabaseKey& key : keys) {
    Entry& entry = entries_.at(key);
    entry.check_cluster(replies[at]);
    entry.version = version_in(replies[keys.size() + commands.size() + at++]);
  }
  const std::span<const CommandReply> own = replies.subspan(keys.size(), commands.size());
  return {CommandReply::Array(own.begin(), own.end())};
}

void LargeKeys::clear() {
  entries_.clear();
  uncommitted_.clear();
  audit_ = {};
}

bool LargeKeys::take(const DatabaseKey& key) {
  const CommandReply size = mirror_.run({key.first, {"memory", "usage", key.second}});
  if (leading_number(reply_string(size)) < large_key_size_min) {
    entries_.erase(key);
    return false;
  }
  entries_[key].has_changed = true;
  return true;
}

std::optional<DatabaseKey> LargeKeys::next_due() const {
  const FollowClock::time_point now = FollowClock::now();
  std::optional<std::pair<FollowClock::time_point, DatabaseKey>> first;
  for (const auto& [key, entry] : entries_) {
    if (entry.key && entry.key->has_reading()) {
      if (entry.key->is_reading_passed(offset_)) return key;
      continue;
    }
    const FollowClock::time_point at = entry.key ? entry.reads_at : entry.reads_whole_at;
    if (entry.is_waiting() && at <= now && (!first || at < first->first)) first.emplace(at, key);
  }
  return first ? std::optional{first->second} : std::nullopt;
}

bool LargeKeys::advance(ComparedSides sides, const DatabaseKey& key) {
  if (Entry& entry = entries_.at(key); entry.key && entry.key->has_reading()) {
    if (!entry.key->check_reading()) return entries_.erase(key), false;
    // What has differed in the first reading is decided by the second.
    if (std::exchange(entry.was_checked, true) || !entry.key->has_parts()) entry.is_new = false;
    entry.check_source(audit_);
    return true;
  }
  if (!take(key)) return false;
  Entry& entry = entries_.at(key);
  const FollowClock::time_point began = FollowClock::now();
  entry.has_changed = false;
  entry.reads_at = began + parts_reading_interval;
  const std::uint64_t sample = audit_.take_sample(sides.source);
  audit_.on_offset(offset_);
  const CommandReply version = read_version(sides, key);
  if (entry.key) {
    entry.check_cluster(version);
    if (entry.key) entry.key->read(sides);
    return true;
  }
  entry.sample = sample;
  entry.version = version_in(version);
  entry.key.emplace(sides, key.second);
  entry.reads_whole_at = began + pause_per_whole_reading * (FollowClock::now() - began);
  return true;
}

/// It checks copies, because the source may turn out to have had a write.
bool LargeKeys::is_equal(ComparedSides sides, const DatabaseKey& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return false;
  found->second.has_changed = true;
  Entry entry = found->second;
  ReplicationAudit audit = audit_;
  audit.take_sample(sides.source);
  audit.on_offset(UINT64_MAX);
  entry.check_source(audit);
  entry.check_cluster(read_version(sides, key));
  if (!entry.key || (entry.key->has_reading() && !entry.key->check_reading())) return false;
  entry.key->read(sides);
  return entry.key->check_reading() && !entry.key->has_parts();
}

std::vector<DatabaseKey> LargeKeys::waiting() const {
  std::vector<DatabaseKey> keys;
  for (const auto& [key, entry] : entries_) {
    if (entry.is_waiting()) keys.push_back(key);
  }
  return keys;
}

bool LargeKeys::has_new_key() const {
  return std::ranges::any_of(entries_, [](const auto& each) { return each.second.is_new; });
}

std::optional<std::pair<DatabaseKey, std::string>> LargeKeys::key_to_read_whole() const {
  for (const auto& [key, entry] : entries_) {
    if (!entry.key && !entry.why_whole.empty()) return std::pair{key, entry.why_whole};
  }
  return std::nullopt;
}

}  // namespace parley::migration
