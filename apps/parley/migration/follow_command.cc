// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/follow_command.h"

#include <csignal>

#include "apps/host/deployment/secret_file.h"
#include "apps/parley/migration/cluster_copy.h"
#include "apps/parley/migration/data_comparison.h"
#include "apps/parley/objects/call_command.h"
#include "apps/service/resp_settings.h"
#include "apps/text/quantity.h"
#include "apps/text/units.h"

namespace parley::migration {
namespace {

using FollowClock = std::chrono::steady_clock;
constexpr Duration lag_report_interval = 1s;
/// After a signal: how long the source must have had no write, or how long it may be unreachable.
constexpr Duration finish_idle_time = 1s;
constexpr Duration finish_outage_max = 10s;

constinit std::atomic<bool> is_finish_requested{false};

/// A second signal ends the process.
void request_finish(int number) {
  is_finish_requested = true;
  static_cast<void>(std::signal(number, SIG_DFL));
}

class ServerFollower {
 public:
  ServerFollower(Served& served, const RedisAddress& source, const client::Options& cluster,
                 bool replace)
      : source_(source),
        cluster_(cluster),
        copy_(served, cluster, replace),
        link_(source, converted_size_max()) {}

  int run(Duration idle_time) {
    for (;;) {
      if (std::optional<ReplicationEvent> event = link_.next()) {
        if (const int exit = on_event(*std::move(event)); exit != exit_code::ok) return exit;
      }
      const FollowClock::time_point now = FollowClock::now();
      if (std::exchange(changes_, copy_.changes()) != copy_.changes()) {
        changed_at_ = now;
        if (std::exchange(compared_, std::nullopt))
          say("the source was written to during the comparison, which will be repeated");
      }
      if (!copy_.has_snapshot()) continue;
      if (now >= measured_at_ + lag_report_interval) measure_lag();
      if (is_finish_requested && now > answered_at_ + finish_outage_max)
        return fail(exit_code::unavailable,
                    "the source cannot be followed, so the cluster may lack its last writes");
      if (!source_offset_ || copy_.offset() < *source_offset_) continue;
      if (compared_) return conclude(*compared_);
      if (now - changed_at_ >= (is_finish_requested ? finish_idle_time : idle_time)) compare();
    }
  }

 private:
  void say(const std::string& line) {
    if (std::exchange(last_line_, line) != line) fmt::print(stderr, "{}\n", line);
  }

  int on_event(ReplicationEvent event) {
    using Kind = ReplicationEvent::Kind;
    const Kind kind = event.kind;
    if (kind == Kind::Refused) return fail(exit_code::configuration, event.bytes);
    if (kind == Kind::Broken) say(event.bytes + "; connecting again");
    if (kind == Kind::Resumed) say("resumed without a new snapshot");
    if (kind != Kind::Writes) source_offset_.reset();
    history_ = kind == Kind::Broken ? "" : event.history;
    if (kind == Kind::Broken || kind == Kind::Resumed) return exit_code::ok;
    const bool is_first = !copy_.has_snapshot();
    const int exit = kind == Kind::Writes ? copy_.apply_writes(event.bytes)
                                          : copy_.load_snapshot(std::move(event));
    if (exit != exit_code::ok) return exit;
    link_.acknowledge(copy_.offset());
    if (is_first) {
      for (const int number : {SIGINT, SIGTERM})
        static_cast<void>(std::signal(number, request_finish));
      say("following; to finish, stop the source's clients and press Ctrl-C");
    }
    return exit_code::ok;
  }

  void measure_lag() {
    source_offset_.reset();
    if (history_.empty()) return;
    if (!control_ || !control_->status()) control_.emplace(source_);
    const CommandReply info = control_->require({"INFO", "replication"});
    measured_at_ = FollowClock::now();
    if (info_field(info, "master_replid") != history_) return;
    answered_at_ = measured_at_;
    source_offset_ =
        static_cast<std::uint64_t>(leading_number(info_field(info, "master_repl_offset")));
    say(fmt::format(
        "lag {}, {} copied{}",
        quantity(*source_offset_ - std::min(*source_offset_, copy_.offset()), "byte"),
        quantity(changes_ - 1, "write"),
        is_finish_requested ? "; waiting for the writes to stop (Ctrl-C again aborts)" : ""));
  }

  /// The result counts once the stream up to this moment has turned out to hold no write.
  void compare() {
    say("comparing both sides");
    for (const std::string& node : cluster_.nodes) {
      RedisConnection source{source_};
      RedisConnection cluster{{.place = node, .password = cluster_.password, .tls = cluster_.tls}};
      compared_ = compare_data(source, cluster);
      if (*compared_) break;
    }
    measure_lag();
  }

  static int conclude(const Result<DataComparison>& compared) {
    if (!compared)
      return fail(exit_code::undecided,
                  "the data was copied, but could not be compared: " + compared.error().message);
    for (const std::string& difference : compared->differences) fmt::print("{}\n", difference);
    if (!compared->differences.empty())
      return fail(exit_code::check_failed,
                  "the source and the cluster differ; the first differences are listed");
    fmt::print("the source and the cluster are equal: {}\n", quantity(compared->keys, "key"));
    return exit_code::ok;
  }

  RedisAddress source_;
  client::Options cluster_;
  ClusterCopy copy_;
  ReplicationLink link_;
  std::optional<RedisConnection> control_;
  std::string history_;  ///< Empty while the link is broken.
  std::optional<std::uint64_t> source_offset_;
  std::uint64_t changes_ = 0;
  FollowClock::time_point changed_at_;
  FollowClock::time_point measured_at_;
  FollowClock::time_point answered_at_;
  std::optional<Result<DataComparison>> compared_;
  std::string last_line_;
};

Result<RedisAddress> reach_source(const std::string& url, const FollowOptions& options) {
  Result<RedisAddress> source = parse_redis_url(url);
  if (!source) return source;
  if (!options.ca_file.empty() && !source->tls)
    return Error{ErrorCode::Configuration, "--source-ca needs a rediss:// URL"};
  if (source->tls) source->tls->ca_file = options.ca_file;
  if (!options.password_file.empty()) {
    const Result<std::string> password =
        read_password_file(options.password_file, "--source-password-file");
    if (!password) return password.error();
    // The URL then has only a user.
    if (source->user.empty()) source->user = source->password;
    source->password = *password;
  }
  RedisConnection server{*source};
  const CommandReply info = server.require({"INFO"});
  if (info_field(info, "cluster_enabled") == "1")
    server.fail(ErrorCode::Configuration,
                "it is in cluster mode, so it may have only a part of the data");
  if (info_field(info, "master_replid").empty())
    server.fail(ErrorCode::Configuration,
                "it has no replication ID; expected Redis 4 or later, or Valkey");
  if (!server.status()) return server.status().error();
  return source;
}

/// Makes a call that changes nothing, so that a mistake shows before any data is replaced.
Result<client::Options> reach_cluster(const Served& served) {
  const std::string& name = served.object().name;
  if (const Result<RdbConverter> converter = served.rdb_converter(); !converter)
    return converter.error();
  if (resp_of(served.deployment()).object != name || served.has_partitions()) {
    return Error{ErrorCode::Configuration,
                 "--follow needs the object of [resp], on a backend with a single log"};
  }
  CallRequest request;
  request.name = name;
  Result<client::Options> options = call_options(served.deployment(), request);
  if (!options) return options;
  const CallReply reply =
      client::Client{*options}.call({.target = name, .method = "DBSIZE", .without_id = true});
  if (reply.ok()) return options;
  return Error{ErrorCode::Unavailable, "--follow needs a running cluster: " + reply.error};
}

}  // namespace

int follow_server(const ObjectRequest& request, const std::string& url,
                  const FollowOptions& options, bool replace) {
  const std::optional<Duration> idle_time =
      options.until_idle.empty() ? Duration::max() : parse_duration(options.until_idle);
  if (!idle_time)
    return fail(exit_code::usage, "--until-idle: expected a duration such as 10s, found '" +
                                      options.until_idle + "'");
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const Result<RedisAddress> source = reach_source(url, options);
  if (!source) return fail(source.error());
  const Result<client::Options> cluster = reach_cluster(served);
  if (!cluster) return fail(cluster.error());
  fmt::print(stderr, "waiting for a snapshot of {}\n", source->place);
  return ServerFollower{served, *source, *cluster, replace}.run(*idle_time);
}

}  // namespace parley::migration
