// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/data_comparison.h"

#include <set>
#include <sstream>
#include <thread>

#include "apps/parley/migration/key_content.h"
#include "apps/parley/migration/redis_mirror.h"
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

std::set<std::string> libraries_of(RedisConnection& server) {
  server.send({"FUNCTION", "LIST", "WITHCODE"});
  const CommandReply reply = server.read_reply();
  // ERR: the server or the backend has no functions.
  if (is_error_reply(reply) && !reply_string(reply).starts_with("ERR"))
    server.fail_with_reply("FUNCTION", reply_string(reply));
  std::set<std::string> sources;
  for (const CommandReply& library : reply_items(reply))
    sources.insert(reply_field(library, "library_code"));
  return sources;
}

class DataComparer {
 public:
  DataComparer(RedisConnection& source, RedisConnection& cluster)
      : source_(source), cluster_(cluster) {}

  Result<DataComparison> run() {
    constexpr std::int64_t version_with_deadlines = 7;
    has_exact_deadlines_ = leading_number(info_field(source_.require({"INFO", "server"}),
                                                     "redis_version")) >= version_with_deadlines;
    for (const std::int64_t database : used_databases()) {
      database_ = database;
      source_.require({"SELECT", std::to_string(database)});
      cluster_.require({"SELECT", std::to_string(database)});
      // The cluster returns each key once, unlike Redis, so its keys are counted.
      scan(cluster_, [&](Words keys) {
        result_.keys += keys.size();
        progress_.update(fmt::format("compared {} keys", result_.keys));
        compare(std::move(keys));
      });
      scan(source_, [&](const Words& keys) { compare(absent_in_cluster(keys)); });
    }
    if (libraries_of(source_) != libraries_of(cluster_))
      result_.differences.emplace_back("the libraries of functions differ");
    if (!source_.status()) return source_.status().error();
    if (!cluster_.status()) return cluster_.status().error();
    return result_;
  }

 private:
  bool goes_on() const {
    return source_.status() && cluster_.status() &&
           result_.differences.size() < DataComparison::differences_max;
  }

  std::set<std::int64_t> used_databases() {
    std::set<std::int64_t> databases;
    std::istringstream lines{reply_string(source_.require({"INFO", "keyspace"}))};
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("db")) databases.insert(leading_number(line.substr(2)));
    }
    constexpr std::int64_t cluster_databases = 16;
    for (std::int64_t database = 0; database < cluster_databases; ++database) {
      cluster_.require({"SELECT", std::to_string(database)});
      if (reply_string(cluster_.require({"DBSIZE"})) != "0") databases.insert(database);
    }
    return databases;
  }

  void scan(RedisConnection& server, const std::function<void(Words)>& visit) const {
    for (std::string cursor; cursor != "0" && goes_on();) {
      const CommandReply reply =
          server.require({"SCAN", cursor.empty() ? "0" : cursor, "COUNT", "500"});
      const std::span<const CommandReply> parts = reply_items(reply);
      if (parts.size() != 2)
        return server.fail(ErrorCode::Configuration, "its reply to SCAN is malformed");
      cursor = reply_string(parts[0]);
      Words keys;
      for (const CommandReply& key : reply_items(parts[1])) keys.push_back(reply_string(key));
      visit(std::move(keys));
    }
  }

  Words absent_in_cluster(const Words& keys) {
    for (const std::string& key : keys) cluster_.send({"EXISTS", key});
    Words absent;
    for (const std::string& key : keys) {
      if (reply_string(cluster_.read_reply()) != "1") absent.push_back(key);
    }
    return absent;
  }

  void compare(Words keys) {
    for (int reading = 1; !keys.empty() && goes_on(); ++reading) {
      if (reading > 1) std::this_thread::sleep_for(key_reading_pause * (1 << (reading - 2)));
      const std::vector<KeyContent> theirs = read_key_contents(source_, keys, has_exact_deadlines_);
      const std::vector<KeyContent> ours = read_key_contents(cluster_, keys, has_exact_deadlines_);
      Words unequal;
      for (std::size_t i = 0; i < keys.size() && goes_on(); ++i) {
        if (theirs[i] == ours[i] && ours[i].error.empty()) continue;
        if (reading < key_readings_max) {
          unequal.push_back(keys[i]);
        } else {
          report(keys[i], theirs[i], ours[i]);
        }
      }
      keys = std::move(unequal);
    }
  }

  void report(const std::string& key, const KeyContent& theirs, const KeyContent& ours) {
    const std::string name = fmt::format("key {} in database {}", quoted_word(key), database_);
    if (!theirs.error.empty()) source_.fail(ErrorCode::Unavailable, name + ": " + theirs.error);
    if (!ours.error.empty()) cluster_.fail(ErrorCode::Unavailable, name + ": " + ours.error);
    result_.differences.push_back(fmt::format("{} {}", name, difference_between(theirs, ours)));
  }

  RedisConnection& source_;
  RedisConnection& cluster_;
  bool has_exact_deadlines_ = false;
  std::int64_t database_ = 0;
  DataComparison result_;
  ProgressLine progress_{"comparing both sides"};
};

}  // namespace

Result<DataComparison> compare_data(RedisConnection& source, RedisConnection& cluster) {
  return DataComparer{source, cluster}.run();
}

}  // namespace parley::migration
