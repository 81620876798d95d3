// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/scan_follower.h"

#include <thread>

#include "apps/parley/migration/source_history.h"
#include "apps/parley/progress_line.h"
#include "apps/text/quantity.h"

namespace parley::migration {
namespace {

constexpr Duration scan_pause = 200ms;
constexpr Duration scan_failure_pause = 1s;
constexpr int scan_failures_max = 30;

class ScanFollower {
 public:
  ScanFollower(const RedisAddress& address, ClusterCopy& copy, FollowConsole& console)
      : source_(address), copy_(copy), console_(console) {}

  int run() {
    for (std::size_t shard = 0; shard < source_.size(); ++shard) {
      if (is_replica_server(source_[shard].require({"INFO"})))
        source_[shard].fail(
            ErrorCode::Configuration,
            "it is a replica, whose keys may be stale; pass the address of its primary");
    }
    write_counts_ = source_.write_counts();
    if (const int exit = import_all(); exit != exit_code::ok) return exit;
    console_.begin();
    for (changed_at_ = FollowClock::now();;) {
      source_.reconnect();
      const bool may_end = FollowClock::now() - changed_at_ >= console_.idle_time();
      if (const std::optional<int> exit = may_end ? try_to_end() : follow_changes()) return *exit;
    }
  }

 private:
  int read_all() {
    ProgressLine progress{"reading the keys"};
    int exit = copy_.copy_libraries(source_);
    std::uint64_t count = 0;
    for (const std::int64_t database : source_.databases()) {
      source_.select(database);
      for (std::size_t shard = 0; shard < source_.size() && exit == exit_code::ok; ++shard) {
        scan_keys(source_[shard], [&](const Words& names) {
          std::vector<DatabaseKey> keys;
          for (const std::string& name : names) keys.emplace_back(database, name);
          exit = copy_.copy_keys(source_, keys);
          progress.update("read " + quantity(count += keys.size(), "key"));
          return exit == exit_code::ok && source_.status();
        });
      }
    }
    source_.verify();
    return exit;
  }

  int import_all() {
    if (const int exit = read_all(); exit != exit_code::ok) return exit;
    if (const Status read = source_.status(); !read)
      return fail({read.error().code, read.error().message + "; nothing was imported"});
    std::uint64_t count = 0;
    for (const auto& [database, size] : copy_.mirror().databases()) count += size;
    return copy_.import_mirror(quantity(count, "key") + " of " +
                               quantity(source_.size(), "server"));
  }

  /// Whether the source has counted a write since the last call.
  bool was_written() {
    const std::string counts = source_.write_counts();
    if (!source_.status() || std::exchange(write_counts_, counts) == counts) return false;
    counts_writes_ = true;
    changed_at_ = FollowClock::now();
    copied_ = {};
    return true;
  }

  // These return the exit code once the follow has ended.
  std::optional<int> follow_changes() {
    comparer_.watch().collect();
    const bool has_worked = comparer_.compare_some();
    was_written();
    const std::vector<DatabaseKey> keys = comparer_.take_outdated();
    if (!keys.empty() && !counts_writes_) changed_at_ = FollowClock::now();
    console_.show_progress("lag " + quantity(keys.size(), "key"), comparer_);
    const std::optional<int> exit = copy(keys, false);
    if (!has_worked) std::this_thread::sleep_for(scan_pause);
    return exit;
  }

  std::optional<int> try_to_end() {
    if (was_written()) return std::nullopt;
    console_.say("comparing both sides");
    Result<DataComparison> compared = comparer_.finish();
    const bool is_quiet = !was_written();
    if (!compared) return on_failure(compared.error());
    if (const Status read = source_.status(); !read) return on_failure(read.error());
    if (is_quiet) compared->give_up_if_same(copied_);
    if (is_quiet && !compared->needs_copies()) return console_.report(compared);
    if (!counts_writes_) changed_at_ = FollowClock::now();
    std::vector<DatabaseKey> keys;
    keys.reserve(compared->outdated.size());
    for (const auto& [key, fingerprint] : compared->outdated) keys.push_back(key);
    const std::optional<int> exit = copy(keys, compared->has_outdated_libraries);
    if (source_.status()) copied_ = *std::move(compared);
    return exit;
  }

  std::optional<int> copy(std::span<const DatabaseKey> keys, bool with_libraries) {
    int exit = copy_.copy_keys(source_, keys);
    if (exit == exit_code::ok && with_libraries) exit = copy_.copy_libraries(source_);
    if (exit != exit_code::ok) return exit;
    if (const Status read = source_.status(); !read) return on_failure(read.error());
    failures_ = 0;
    return std::nullopt;
  }

  std::optional<int> on_failure(const Error& error) {
    if (error.code != ErrorCode::Unavailable || ++failures_ == scan_failures_max)
      return report_lost_source(error.message);
    console_.say(error.message + "; connecting again");
    console_.show_obstacle("the source cannot be followed; wait until it answers again");
    std::this_thread::sleep_for(scan_failure_pause);
    return std::nullopt;
  }

  SourceServers source_;
  ClusterCopy& copy_;
  FollowConsole& console_;
  DataComparer comparer_{source_, copy_, false};
  std::string write_counts_;
  bool counts_writes_ = false;  ///< Until it has, any outdated key may mean a new write.
  FollowClock::time_point changed_at_;
  DataComparison copied_;
  int failures_ = 0;  ///< In a row.
};

}  // namespace

int follow_by_scanning(const RedisAddress& address, ClusterCopy& copy, FollowConsole& console) {
  return ScanFollower{address, copy, console}.run();
}

}  // namespace parley::migration
