// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/data_comparison.h"

#include <set>
#include <thread>

#include "apps/kv/reply_encoder.h"
#include "apps/parley/migration/key_content.h"
#include "apps/parley/progress_line.h"

namespace parley::migration {
namespace {

/// A key may expire between the two reads, and the two clocks may differ by a second.
constexpr int key_readings_max = 8;
constexpr Duration key_reading_pause = 10ms;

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

/// One database of the mirror, with its replies as a server would send them.
class MirrorPipeline final : public CommandPipeline {
 public:
  MirrorPipeline(RedisMirror& mirror, std::int64_t database)
      : mirror_(mirror), database_(database) {}

  void send(const Words& words) override { sent_.push_back(words); }
  CommandReply read_reply() override {
    std::string encoded;
    resp::append_reply(encoded, mirror_.run({database_, std::move(sent_.front())}),
                       resp::Protocol::Resp2);
    sent_.pop_front();
    std::string_view bytes = encoded;
    return take_reply(bytes);
  }

 private:
  RedisMirror& mirror_;
  std::int64_t database_;
  std::deque<Words> sent_;
};

class DataComparer {
 public:
  DataComparer(SourceServers& source, RedisMirror& mirror, RedisConnection& cluster)
      : source_(source), mirror_(mirror), cluster_(cluster) {}

  Result<DataComparison> run() {
    for (const std::int64_t database : used_databases()) {
      database_ = database;
      source_.select(database);
      cluster_.require({"SELECT", std::to_string(database)});
      compare_database();
    }
    compare_libraries();
    source_.verify();
    if (const Status read = source_.status(); !read) return read.error();
    if (!cluster_.status()) return cluster_.status().error();
    return result_;
  }

 private:
  bool goes_on() const {
    return source_.status() && cluster_.status() &&
           result_.differences.size() < DataComparison::differences_max;
  }

  std::set<std::int64_t> used_databases() {
    std::set<std::int64_t> databases = source_.databases();
    constexpr std::int64_t cluster_databases = 16;
    for (std::int64_t database = 0; database < cluster_databases; ++database) {
      cluster_.require({"SELECT", std::to_string(database)});
      scan_keys(cluster_, [&](const Words& keys) {
        if (!keys.empty()) databases.insert(database);
        return keys.empty();
      });
    }
    return databases;
  }

  void compare_database() {
    // The cluster returns each key once, unlike Redis, so its keys are counted.
    scan_keys(cluster_, [&](const Words& keys) {
      result_.keys += keys.size();
      progress_.update(fmt::format("compared {} keys", result_.keys));
      std::map<std::size_t, Words> by_shard;
      for (const std::string& key : keys) by_shard[source_.shard_of(key)].push_back(key);
      for (auto& [shard, its_keys] : by_shard) compare(source_[shard], std::move(its_keys));
      return goes_on();
    });
    for (std::size_t shard = 0; shard < source_.size(); ++shard) {
      scan_keys(source_[shard], [&](const Words& keys) {
        compare(source_[shard], absent_in_cluster(keys));
        return goes_on();
      });
    }
  }

  void compare_libraries() {
    const std::set<std::string> theirs = source_.libraries();
    if (theirs == libraries_of(cluster_)) return;
    MirrorPipeline mirror{mirror_, 0};
    mirror.send({"FUNCTION", "LIST", "WITHCODE"});
    result_.has_outdated_libraries = theirs != libraries_in(mirror.read_reply());
    if (!result_.has_outdated_libraries) result_.differences.emplace_back(libraries_differ);
  }

  bool is_outdated(const std::string& key, const KeyContent& theirs) {
    MirrorPipeline mirror{mirror_, database_};
    return theirs.error.empty() && read_key_contents(mirror, {key}, true).front() != theirs;
  }

  Words absent_in_cluster(const Words& keys) {
    for (const std::string& key : keys) cluster_.send({"EXISTS", key});
    Words absent;
    for (const std::string& key : keys) {
      if (reply_string(cluster_.read_reply()) != "1") absent.push_back(key);
    }
    return absent;
  }

  void compare(RedisConnection& server, Words keys) {
    for (int reading = 1; !keys.empty() && goes_on(); ++reading) {
      if (reading > 1) std::this_thread::sleep_for(key_reading_pause * (1 << (reading - 2)));
      const std::vector<KeyContent> theirs =
          read_key_contents(server, keys, source_.has_exact_deadlines());
      const std::vector<KeyContent> ours = read_key_contents(cluster_, keys, true);
      Words unequal;
      for (std::size_t i = 0; i < keys.size() && goes_on(); ++i) {
        if (theirs[i] == ours[i] && ours[i].error.empty()) continue;
        const bool is_last = reading == key_readings_max;
        if ((is_last || !(theirs[i].is_expiring() || ours[i].is_expiring())) &&
            is_outdated(keys[i], theirs[i])) {
          result_.outdated[{database_, keys[i]}] = theirs[i].fingerprint();
        } else if (!is_last) {
          unequal.push_back(keys[i]);
        } else {
          report(keys[i], theirs[i], ours[i]);
        }
      }
      keys = std::move(unequal);
    }
  }

  void report(const std::string& key, const KeyContent& theirs, const KeyContent& ours) {
    const std::string name = key_description({database_, key});
    if (!theirs.error.empty())
      source_[source_.shard_of(key)].fail(ErrorCode::Unavailable, name + ": " + theirs.error);
    if (!ours.error.empty()) cluster_.fail(ErrorCode::Unavailable, name + ": " + ours.error);
    result_.differences.push_back(fmt::format("{} {}", name, difference_between(theirs, ours)));
  }

  SourceServers& source_;
  RedisMirror& mirror_;
  RedisConnection& cluster_;
  std::int64_t database_ = 0;
  DataComparison result_;
  ProgressLine progress_{"comparing both sides"};
};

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

Result<DataComparison> compare_data(SourceServers& source, RedisMirror& mirror,
                                    const client::Options& cluster) {
  Result<DataComparison> compared = Error{ErrorCode::Unavailable, "no node has a Redis port"};
  for (const std::string& place : cluster.nodes) {
    RedisConnection node{{.place = place, .password = cluster.password, .tls = cluster.tls}};
    compared = DataComparer{source, mirror, node}.run();
    if (compared || !source.status()) break;
  }
  return compared;
}

}  // namespace parley::migration
