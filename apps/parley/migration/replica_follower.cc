// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/replica_follower.h"

#include "apps/parley/migration/source_history.h"
#include "apps/parley/migration/stream_replay.h"
#include "apps/text/quantity.h"

namespace parley::migration {
namespace {

constexpr Duration lag_report_interval = 1s;
constexpr Duration primary_check_interval = 5s;
/// How long the source may be a stale replica, or be unreachable after a signal.
constexpr Duration replica_outage_max = 10s;
/// Copies of keys take about a tenth of the time at most, because DUMP blocks the source.
constexpr int pause_per_copy_time = 10;

class ReplicaFollower {
 public:
  ReplicaFollower(const RedisAddress& address, ClusterCopy& copy, FollowConsole& console)
      : address_(address),
        source_(address),
        copy_(copy),
        console_(console),
        link_(address, converted_size_max()) {}

  Result<int> run() {
    for (;;) {
      if (std::optional<ReplicationEvent> event = link_.next(!is_comparing_ || !is_level())) {
        if (event->kind == ReplicationEvent::Kind::Refused && !replay_.has_snapshot())
          return Error{ErrorCode::Configuration, event->bytes};
        if (const int exit = on_event(*std::move(event)); exit != exit_code::ok) return exit;
      }
      if (const std::optional<int> exit = replay_.has_snapshot() ? advance() : std::nullopt)
        return *exit;
    }
  }

 private:
  /// Whether the cluster has all that the source had when its offset was last measured.
  bool is_level() const { return source_offset_ && replay_.offset() >= *source_offset_; }

  int on_event(ReplicationEvent event) {
    using Kind = ReplicationEvent::Kind;
    const Kind kind = event.kind;
    if (kind == Kind::Refused) return fail(exit_code::configuration, event.bytes);
    if (kind == Kind::Diverged) return report_lost_source(event.bytes);
    if (kind == Kind::Writes) return replay_.apply_writes(event.bytes);
    source_offset_.reset();
    compared_.reset();
    is_linked_ = kind != Kind::Broken;
    source_.expect_history(event.history);
    if (kind != Kind::Snapshot) {
      console_.say(is_linked_ ? "resumed without a new snapshot"
                              : event.bytes + "; connecting again");
      return exit_code::ok;
    }
    const bool is_first = !replay_.has_snapshot();
    const int exit = replay_.load_snapshot(std::move(event));
    if (exit == exit_code::ok && is_first) console_.begin();
    return exit;
  }

  /// Returns the exit code once the follow has ended.
  std::optional<int> advance() {
    const FollowClock::time_point now = FollowClock::now();
    if (std::exchange(changes_, replay_.changes()) != replay_.changes()) {
      changed_at_ = now;
      repaired_ = {};
      if (std::exchange(compared_, std::nullopt))
        console_.say("the source was written to during the comparison, which will be repeated");
    }
    if (now >= measured_at_ + lag_report_interval) measure_lag();
    if (failing_since_ && measured_at_ > *failing_since_ + replica_outage_max) {
      if (!staleness_.empty()) return report_lost_source(address_.place + ": " + staleness_);
      if (FollowConsole::is_finishing()) return report_lost_source("the source cannot be followed");
    }
    if (!is_level()) return std::nullopt;
    is_comparing_ = false;
    const bool has_outdated = replay_.outdated_count() > 0;
    if (has_outdated && now >= copies_at_) return copy_outdated();
    if (!has_outdated && compared_) return conclude(*std::exchange(compared_, std::nullopt));
    if (has_outdated || now - changed_at_ < console_.idle_time()) {
      compare_ahead();
      return std::nullopt;
    }
    console_.say("comparing both sides");
    compared_ = comparer_.finish();
    measure_lag();
    return std::nullopt;
  }

  /// The offset is measured after each slice. Once the cluster is level with it, a key that was
  /// outdated in that slice and has had no write since cannot be explained by the lag.
  void compare_ahead() {
    for (const DatabaseKey& key : comparer_.take_outdated()) replay_.mark_outdated(key);
    is_comparing_ = comparer_.compare_some();
    if (is_comparing_) measure_lag();
  }

  void measure_lag() {
    source_offset_.reset();
    source_.reconnect();
    const CommandReply info = source_[0].require({"INFO", "replication"});
    measured_at_ = FollowClock::now();
    staleness_ = staleness_of(info);
    if (!is_linked_ || !source_.status() || !staleness_.empty()) {
      failing_since_ = failing_since_.value_or(measured_at_);
      if (!staleness_.empty()) console_.say(address_.place + ": " + staleness_);
      console_.show_obstacle("the source cannot be followed; wait until it answers again");
      return;
    }
    failing_since_.reset();
    source_offset_ = StreamPosition::of(info).offset;
    if (compared_ || measured_at_ >= asks_primary_at_) {
      const Result<std::uint64_t> offset = offset_of_primary(address_, info);
      primary_status_ = offset ? Status{} : offset.error();
      if (offset && compared_) source_offset_ = *offset;
      asks_primary_at_ = measured_at_ + primary_check_interval +
                         pause_per_copy_time * (FollowClock::now() - measured_at_);
    }
    comparer_.watch().collect();
    const std::size_t outdated = replay_.outdated_count();
    console_.show_progress(
        fmt::format("lag {}{}, {} copied", outdated == 0 ? "" : quantity(outdated, "key") + " and ",
                    quantity(*source_offset_ - std::min(*source_offset_, replay_.offset()), "byte"),
                    quantity(changes_ - 1, "write")),
        comparer_,
        primary_status_
            ? ""
            : "the source is a replica whose primary cannot confirm that it is current (" +
                  primary_status_.error().message + "); follow the primary instead");
  }

  std::optional<int> copy_outdated() {
    const FollowClock::time_point began = FollowClock::now();
    if (const int exit = replay_.copy_outdated(source_); exit != exit_code::ok) return exit;
    if (const Status read = source_.status();
        !read && read.error().code == ErrorCode::Configuration)
      return fail(read.error());
    copies_at_ = began + lag_report_interval + pause_per_copy_time * (FollowClock::now() - began);
    compared_.reset();
    measure_lag();
    return std::nullopt;
  }

  /// Some writes succeed with another result, for example if it depends on the server's hash order.
  std::optional<int> conclude(Result<DataComparison> compared) {
    if (compared) compared->give_up_if_same(repaired_);
    if (compared && compared->needs_copies()) {
      repaired_ = *std::move(compared);
      console_.say("some writes had another result here; copying " +
                   quantity(repaired_.outdated.size(), "key"));
      for (const auto& [key, fingerprint] : repaired_.outdated) replay_.mark_outdated(key);
      const int exit =
          repaired_.has_outdated_libraries ? copy_.copy_libraries(source_) : exit_code::ok;
      return exit == exit_code::ok ? copy_outdated() : exit;
    }
    if (primary_status_ || !compared || !compared->differences.empty())
      return console_.report(compared);
    return fail(exit_code::undecided,
                "the cluster has the data of the replica, but its primary cannot confirm that this "
                "is current: " +
                    primary_status_.error().message);
  }

  RedisAddress address_;
  SourceServers source_;
  ClusterCopy& copy_;
  FollowConsole& console_;
  DataComparer comparer_{source_, copy_, true};
  StreamReplay replay_{copy_, comparer_.watch().changed()};
  ReplicationLink link_;
  bool is_linked_ = false;
  bool is_comparing_ = false;
  std::string staleness_;
  Status primary_status_;
  std::optional<std::uint64_t> source_offset_;
  std::uint64_t changes_ = 0;
  FollowClock::time_point changed_at_;
  FollowClock::time_point measured_at_;
  FollowClock::time_point copies_at_;
  FollowClock::time_point asks_primary_at_;
  std::optional<FollowClock::time_point> failing_since_;
  std::optional<Result<DataComparison>> compared_;
  DataComparison repaired_;
};

}  // namespace

Result<int> follow_as_replica(const RedisAddress& address, ClusterCopy& copy,
                              FollowConsole& console) {
  return ReplicaFollower{address, copy, console}.run();
}

}  // namespace parley::migration
