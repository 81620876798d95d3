// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/scan_follower.h"

#include <thread>

#include "apps/parley/migration/source_history.h"
#include "apps/parley/progress_line.h"
#include "apps/text/quantity.h"

namespace parley::migration {
namespace {

constexpr Duration scan_pause = 1s;
constexpr int failed_passes_max = 30;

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
      std::this_thread::sleep_for(scan_pause);
      if (const std::optional<int> exit = run_pass()) return *exit;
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

  /// Returns the exit code once the follow has ended.
  std::optional<int> run_pass() {
    const bool may_end = FollowClock::now() - changed_at_ >= console_.idle_time();
    source_.reconnect();
    Result<DataComparison> compared = copy_.compare_with(source_);
    const std::string counts = source_.write_counts();
    if (!compared) return on_failure(compared.error());
    const bool was_written = std::exchange(write_counts_, counts) != counts;
    if (!was_written && may_end) compared->give_up_if_same(copied_);
    if (may_end && !was_written && !compared->needs_copies()) return report_comparison(compared);
    if (was_written || (compared->needs_copies() && compared->outdated != copied_.outdated))
      changed_at_ = FollowClock::now();
    console_.show_progress(fmt::format("lag {}, {} compared",
                                       quantity(compared->outdated.size(), "key"),
                                       quantity(compared->keys, "key")));
    return copy_outdated(*std::move(compared));
  }

  std::optional<int> copy_outdated(DataComparison compared) {
    std::vector<DatabaseKey> keys;
    keys.reserve(compared.outdated.size());
    for (const auto& [key, fingerprint] : compared.outdated) keys.push_back(key);
    int exit = copy_.copy_keys(source_, keys);
    if (exit == exit_code::ok && compared.has_outdated_libraries)
      exit = copy_.copy_libraries(source_);
    if (exit != exit_code::ok) return exit;
    if (const Status read = source_.status(); !read) return on_failure(read.error());
    failed_passes_ = 0;
    copied_ = std::move(compared);
    return std::nullopt;
  }

  std::optional<int> on_failure(const Error& error) {
    if (error.code != ErrorCode::Unavailable || ++failed_passes_ == failed_passes_max)
      return report_lost_source(error.message);
    console_.say(error.message + "; connecting again");
    return std::nullopt;
  }

  SourceServers source_;
  ClusterCopy& copy_;
  FollowConsole& console_;
  std::string write_counts_;
  FollowClock::time_point changed_at_;
  DataComparison copied_;
  int failed_passes_ = 0;
};

}  // namespace

int follow_by_scanning(const RedisAddress& address, ClusterCopy& copy, FollowConsole& console) {
  return ScanFollower{address, copy, console}.run();
}

}  // namespace parley::migration
