// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/data_comparison.h"

#include <thread>

#include "apps/parley/progress_line.h"
#include "apps/text/quantity.h"

namespace parley::migration {
namespace {

/// A key may expire between the two reads, and the two clocks may differ by a second.
constexpr int key_readings_max = 8;
constexpr Duration key_reading_pause = 10ms;
constexpr Duration comparison_slice = 100ms;
constexpr Duration comparison_rest = 1s;
constexpr Duration cluster_check_interval = 1s;
/// Keys that expire keep changing after the last write, so there may always be more to compare.
constexpr int final_rounds_max = 3;

std::string_view difference_between(const KeyContent& source, const KeyContent& cluster) {
  if (cluster.type == "none") return "is missing in the cluster";
  if (source.type == "none") return "exists only in the cluster";
  if (source.type != cluster.type) return "has another type";
  return source.deadline != cluster.deadline ? "has another deadline" : "has another value";
}

constexpr const char* libraries_differ = "the libraries of functions differ";

std::string key_description(const DatabaseKey& key) {
  return fmt::format("key {} in database {}", quoted_word(key.second), key.first);
}

Words keys_absent_in(RedisConnection& server, const Words& keys) {
  for (const std::string& key : keys) server.send({"EXISTS", key});
  Words absent;
  for (const std::string& key : keys) {
    if (reply_string(server.read_reply()) != "1") absent.push_back(key);
  }
  return absent;
}

/// With `may_expire`, a difference counts only if an expiry during the reads cannot explain it.
bool is_outdated(const KeyContent& mirrored, const KeyContent& theirs, bool may_expire) {
  if (!theirs.error.empty()) return false;
  if (!may_expire) return mirrored != theirs;
  return theirs.type != "none" && theirs.deadline.ms >= -1 && theirs.deadline != mirrored.deadline;
}

}  // namespace

void DataComparison::give_up_if_same(const DataComparison& previous) {
  if (outdated != previous.outdated || has_outdated_libraries != previous.has_outdated_libraries)
    return;
  if (std::exchange(has_outdated_libraries, false)) differences.emplace_back(libraries_differ);
  for (const auto& [key, fingerprint] : std::exchange(outdated, {})) {
    if (differences.size() < differences_max)
      differences.push_back(key_description(key) + " differs although it was copied");
  }
}

DataComparer::DataComparer(SourceServers& source, ClusterCopy& copy, bool has_stream)
    : source_(source),
      mirror_(copy.mirror()),
      large_(copy.large_keys()),
      nodes_(copy.cluster()),
      has_stream_(has_stream),
      watch_(source, copy.cluster(), has_stream) {}

bool DataComparer::has_compared_all() const {
  return watch_.status() && !watch_.changed().has_all() && scans_.empty() && !has_backlog_;
}

std::string DataComparer::obstacle() const {
  if (!forbidden_.empty())
    return forbidden_.begin()->second + "; let the source's user read all keys";
  return cluster_check_.obstacle(damaged_.empty() ? "" : damaged_.begin()->second);
}

std::string DataComparer::progress() const {
  if (!watch_.status())
    return "the cut-over will read all keys (" + watch_.status().error().message + ")";
  if (watch_.changed().has_all()) return "comparing all keys";
  if (!scans_.empty()) return fmt::format("comparing all keys, {} so far", scanned_);
  std::size_t count = watch_.changed().size() + outdated_.size();
  for (const auto& [database, name] : large_.waiting())
    count += watch_.changed().contains(name) ? 0U : 1U;
  std::string line = quantity(count, "key") + " to compare";
  if (!unequal_.empty()) line += ", " + quantity(unequal_.size(), "key differs", "keys differ");
  if (const auto whole = large_.key_to_read_whole()) {
    line += fmt::format("; a cut-over now would read all of the large {} ({})",
                        key_description(whole->first), whole->second);
  }
  return line;
}

bool DataComparer::goes_on() const {
  return source_.status() && cluster_->status() &&
         (!result_ || result_->differences.size() < DataComparison::differences_max);
}

void DataComparer::connect() {
  // A node may have closed a connection that was idle.
  if (cluster_ != nullptr) cluster_->require({"PING"});
  if (cluster_ != nullptr && cluster_->status()) return;
  if (cluster_ != nullptr) prefer_next_node(nodes_);
  cluster_ = connect_to_cluster(nodes_);
}

void DataComparer::check_cluster() {
  if (FollowClock::now() < checks_at_) return;
  connect();
  cluster_check_.update(*cluster_, mirror_);
  checks_at_ = FollowClock::now() + cluster_check_interval;
}

bool DataComparer::compare_some() {
  check_cluster();
  const FollowClock::time_point began = FollowClock::now();
  // Without reports, a comparison saves nothing later. It then only serves to find what to copy.
  if (began < rests_until_ || (!watch_.status() && has_stream_)) return false;
  if (!watch_.status() && scans_.empty()) watch_.changed().add_all();
  watch_.changed().age();
  if (has_compared_all() && watch_.changed().size() == 0 && !large_.next_due()) return false;
  connect();
  const bool was_ready = has_compared_all();
  bool has_worked = false;
  while (goes_on() && FollowClock::now() < began + comparison_slice && compare_page())
    has_worked = true;
  const FollowClock::time_point now = FollowClock::now();
  if (!goes_on() || (!watch_.status() && scans_.empty())) {
    rests_until_ = now + comparison_rest;
  } else if (was_ready && now > began + comparison_rest) {
    // A large key that keeps changing must leave time for the source and for forwarding writes.
    rests_until_ = now + (now - began);
  }
  return has_worked;
}

std::vector<DatabaseKey> DataComparer::take_outdated() {
  std::vector<DatabaseKey> keys;
  for (const auto& [key, fingerprint] : std::exchange(outdated_, {})) {
    if (watch_.changed().contains(key.second)) continue;
    keys.push_back(key);
    copied_[key] = fingerprint;
  }
  // The copy may fail, or change nothing in the cluster.
  for (const auto& [database, name] : keys) watch_.changed().add(name);
  return keys;
}

Result<DataComparison> DataComparer::finish() {
  for (std::size_t attempt = 0; attempt == 0 || attempt < nodes_.nodes.size(); ++attempt) {
    connect();
    result_.emplace();
    finish_keys();
    compare_libraries();
    for (const auto& [database, count] : cluster_databases()) result_->keys += count;
    source_.verify();
    if (cluster_->status() || !source_.status()) break;
  }
  DataComparison result = *std::exchange(result_, std::nullopt);
  if (const Status read = source_.status(); !read) return read.error();
  if (!cluster_->status()) return cluster_->status().error();
  return result;
}

void DataComparer::finish_keys() {
  ChangedKeys& changed = watch_.changed();
  for (const std::string& name : std::exchange(unequal_, {})) changed.add(name);
  for (const auto& [key, fingerprint] : std::exchange(outdated_, {})) changed.add(key.second);
  for (const auto& [database, name] : large_.waiting()) changed.add(name);
  ProgressLine line{"comparing both sides"};
  for (int round = 0; round < final_rounds_max && unequal_.empty() && goes_on(); ++round) {
    watch_.collect();
    if (!watch_.status()) changed.add_all();
    changed.make_due();
    if (has_compared_all() && changed.size() == 0) return;
    while (goes_on() && compare_page()) line.update(progress());
    if (!watch_.status()) return;
  }
}

/// False: nothing is due.
bool DataComparer::compare_page() {
  if (watch_.changed().take_all()) {
    begin_scans();
  } else if (!scans_.empty()) {
    continue_scan();
  } else {
    // Both take turns, so that neither keeps the other waiting.
    const std::optional<DatabaseKey> large = result_ ? std::nullopt : large_.next_due();
    if (large) advance_large_key(*large);
    const Words names = watch_.changed().take_due();
    if (!names.empty()) compare_names(names);
    if (names.empty() && (result_ || !large_.has_new_key())) has_backlog_ = false;
    return large || !names.empty();
  }
  return true;
}

void DataComparer::advance_large_key(const DatabaseKey& key) {
  select(key.first);
  if (large_.advance({source_[0], *cluster_, source_.has_exact_deadlines()}, key)) return;
  compare_whole({key.second});
  if (!goes_on()) watch_.changed().add(key.second);
}

/// The number of keys of each database that has some.
std::map<std::int64_t, std::uint64_t> DataComparer::cluster_databases() {
  cluster_->require({"SELECT", "0"});
  for (std::int64_t database = 0; database < cluster_databases_count; ++database)
    cluster_->send(RedisWrite{database, {"DBSIZE"}}.addressed());
  std::map<std::int64_t, std::uint64_t> sizes;
  for (std::int64_t database = 0; database < cluster_databases_count; ++database) {
    const CommandReply reply = cluster_->read_reply();
    if (is_error_reply(reply)) cluster_->fail_with_reply("DBSIZE", reply_string(reply));
    if (const std::int64_t count = leading_number(reply_string(reply)); count > 0)
      sizes[database] = static_cast<std::uint64_t>(count);
  }
  return sizes;
}

std::set<std::int64_t> DataComparer::used_databases() {
  std::set<std::int64_t> databases = source_.databases();
  for (const auto& [database, count] : cluster_databases()) databases.insert(database);
  return databases;
}

void DataComparer::select(std::int64_t database) {
  database_ = database;
  source_.select(database);
  cluster_->require({"SELECT", std::to_string(database)});
}

void DataComparer::begin_scans() {
  scans_.clear();
  scanned_ = 0;
  has_backlog_ = true;
  large_.clear();
  unequal_.clear();
  damaged_.clear();
  forbidden_.clear();
  outdated_.clear();
  for (const std::int64_t database : used_databases()) {
    scans_.push_back({database});
    for (std::size_t shard = 0; shard < source_.size(); ++shard)
      scans_.push_back({database, shard});
  }
  if (!goes_on()) watch_.changed().add_all();
}

/// The keys of the cluster are compared, so those of the source only if the cluster lacks them.
void DataComparer::continue_scan() {
  Scan& scan = scans_.front();
  select(scan.database);
  std::string cursor = scan.cursor;
  const Words keys = scan_page(scan.shard ? source_[*scan.shard] : *cluster_, cursor);
  compare_keys(scan.shard ? keys_absent_in(*cluster_, keys) : keys);
  if (!goes_on()) return;
  if (!scan.shard) scanned_ += keys.size();
  scan.cursor = cursor;
  if (cursor == "0") scans_.pop_front();
}

void DataComparer::compare_names(const Words& names) {
  for (const std::string& name : names) unequal_.erase(name);
  std::set<std::int64_t> databases = used_databases();
  // A database that has become empty may have held a key that differed.
  for (const auto* keys : {&damaged_, &forbidden_}) {
    for (auto at = keys->begin(); at != keys->end();
         at = keys->lower_bound({at->first.first + 1, ""}))
      databases.insert(at->first.first);
  }
  for (const std::int64_t database : databases) {
    select(database);
    compare_keys(names);
  }
  if (goes_on()) return;
  for (const std::string& name : names) watch_.changed().add(name);
}

void DataComparer::compare_keys(const Words& keys) {
  Words whole;
  for (const std::string& key : keys) {
    if (!compares_in_parts(key)) whole.push_back(key);
  }
  compare_whole(whole);
}

bool DataComparer::compares_in_parts(const std::string& key) {
  const DatabaseKey named{database_, key};
  if (!has_stream_ || !watch_.status() || damaged_.contains(named) || forbidden_.contains(named))
    return false;
  if (!result_) return large_.take(named);
  return large_.is_equal({source_[0], *cluster_, source_.has_exact_deadlines()}, named);
}

void DataComparer::compare_whole(const Words& keys) {
  std::map<std::size_t, Words> by_shard;
  for (const std::string& key : keys) by_shard[source_.shard_of(key)].push_back(key);
  for (auto& [shard, left] : by_shard) {
    for (int reading = 1; !left.empty() && goes_on(); ++reading) {
      if (reading > 1) std::this_thread::sleep_for(key_reading_pause * (1 << (reading - 2)));
      left = compare_once(source_[shard], left, reading == key_readings_max);
    }
  }
}

/// Returns the keys that must be read again at once.
Words DataComparer::compare_once(RedisConnection& server, const Words& keys, bool is_last) {
  const std::vector<KeyContent> theirs =
      read_key_contents(server, keys, source_.has_exact_deadlines());
  const std::vector<KeyContent> ours = read_key_contents(*cluster_, keys, true);
  Words undecided;
  for (std::size_t i = 0; i < keys.size() && goes_on(); ++i) {
    if (theirs[i].type == "stream") watch_.on_stream(keys[i]);
    if (theirs[i] == ours[i] && ours[i].error.empty()) {
      const DatabaseKey key{database_, keys[i]};
      copied_.erase(key);
      damaged_.erase(key);
      forbidden_.erase(key);
    } else if (!result_) {
      postpone(keys[i], theirs[i], ours[i]);
    } else if (is_outdated(mirrored(keys[i]), theirs[i],
                           !is_last && (theirs[i].is_expiring() || ours[i].is_expiring()))) {
      unequal_.insert(keys[i]);
      result_->outdated[{database_, keys[i]}] = theirs[i].fingerprint();
    } else if (is_last) {
      report(keys[i], theirs[i], ours[i]);
    } else {
      undecided.push_back(keys[i]);
    }
  }
  return undecided;
}

KeyContent DataComparer::mirrored(const std::string& key) {
  MirrorPipeline mirror{mirror_, database_};
  return std::move(read_key_contents(mirror, {key}, true).front());
}

/// While the source is in use, a difference usually means that a write has not arrived yet.
void DataComparer::postpone(const std::string& key, const KeyContent& theirs,
                            const KeyContent& ours) {
  const bool may_expire = theirs.is_expiring() || ours.is_expiring();
  const DatabaseKey named{database_, key};
  const KeyContent sent = mirrored(key);
  damaged_.erase(named);
  forbidden_.erase(named);
  // The cluster has all writes of the mirror, so no lag explains a difference between those two.
  if (sent != ours && sent.error.empty() && ours.error.empty() && !sent.is_expiring() &&
      !ours.is_expiring())
    damaged_[named] = fmt::format("{} {}", key_description(named), difference_between(sent, ours));
  if (theirs.error.contains(": NOPERM"))
    forbidden_[named] = key_description(named) + " cannot be read at the source";
  const auto copied = copied_.find(named);
  const bool was_copied = copied != copied_.end() && copied->second == theirs.fingerprint();
  if (!was_copied && is_outdated(sent, theirs, may_expire)) {
    outdated_[named] = theirs.fingerprint();
  } else if (may_expire || !theirs.error.empty() || !ours.error.empty()) {
    watch_.changed().add(key);
  } else {
    unequal_.insert(key);
  }
}

void DataComparer::report(const std::string& key, const KeyContent& theirs,
                          const KeyContent& ours) {
  unequal_.insert(key);
  const std::string name = key_description({database_, key});
  if (!theirs.error.empty())
    source_[source_.shard_of(key)].fail(ErrorCode::Unavailable, name + ": " + theirs.error);
  if (!ours.error.empty()) cluster_->fail(ErrorCode::Unavailable, name + ": " + ours.error);
  std::string line = fmt::format("{} {}", name, difference_between(theirs, ours));
  if (!std::ranges::contains(result_->differences, line))
    result_->differences.push_back(std::move(line));
}

void DataComparer::compare_libraries() {
  const std::set<std::string> theirs = source_.libraries();
  if (theirs == libraries_of(*cluster_)) return;
  result_->has_outdated_libraries = theirs != mirror_.libraries();
  if (!result_->has_outdated_libraries) result_->differences.emplace_back(libraries_differ);
}

}  // namespace parley::migration
