// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/follow_command.h"

#include <fmt/format.h>

#include "apps/host/deployment/secret_file.h"
#include "apps/parley/migration/replica_follower.h"
#include "apps/parley/migration/scan_follower.h"
#include "apps/parley/migration/source_check.h"
#include "apps/parley/migration/source_history.h"
#include "apps/parley/migration/source_settings.h"
#include "apps/parley/migration/user_import.h"
#include "apps/parley/objects/call_command.h"
#include "apps/service/resp_settings.h"
#include "apps/text/units.h"

namespace parley::migration {
namespace {

Result<RedisAddress> source_address(const std::string& url, const FollowOptions& options) {
  Result<RedisAddress> source = parse_redis_url(url);
  if (!source) return source;
  for (const auto& [option, value] : {std::pair{"--source-ca", options.ca_file},
                                      std::pair{"--source-server-name", options.server_name},
                                      std::pair{"--source-cert", options.certificate_file}}) {
    if (!value.empty() && !source->tls)
      return Error{ErrorCode::Configuration, std::string{option} + " needs a rediss:// URL"};
  }
  if (source->tls) source->tls = client::Tls{options.ca_file, options.server_name};
  source->certificate_file = options.certificate_file;
  source->key_file = options.key_file;
  if (!options.password_file.empty()) {
    const Result<std::string> password =
        read_password_file(options.password_file, "--source-password-file");
    if (!password) return password.error();
    // The URL then has only a user.
    if (source->user.empty()) source->user = source->password;
    source->password = *password;
  }
  return source;
}

void warn_of(const std::vector<std::string>& findings) {
  for (const std::string& finding : findings) fmt::print(stderr, "warning: {}\n", finding);
}

/// Why the source cannot be followed as a replica; empty if that is worth trying.
Result<std::string> obstacle_to_replication(SourceServers& source, const RedisAddress& address) {
  const CommandReply info = source[0].require({"INFO"});
  if (const std::string why = staleness_of(info); !why.empty())
    source[0].fail(ErrorCode::Unavailable, why);
  if (const Status reached = source.status(); !reached) return reached.error();
  if (source.is_cluster()) return address.place + " belongs to a Redis Cluster";
  return StreamPosition::of(info).history.empty() ? address.place + " has no replication ID" : "";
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
  const Result<RedisAddress> source = source_address(url, options);
  if (!source) return fail(source.error());
  std::optional<SourceServers> servers{std::in_place, *source};
  Result<std::string> obstacle = obstacle_to_replication(*servers, *source);
  if (!obstacle) return fail(obstacle.error());
  const Result<client::Options> cluster = reach_cluster(served);
  if (!cluster) return fail(cluster.error());
  UserImport users{served, *source, *cluster};
  const auto reconcile = [&](bool may_change) {
    std::vector<std::string> differences = users.reconcile(may_change);
    std::ranges::move(reconcile_settings(served, *source, *cluster, may_change),
                      std::back_inserter(differences));
    return differences;
  };
  warn_of(check_source(served, *servers, *cluster));
  warn_of(reconcile(false));
  servers.reset();  // The followers open their own connections.
  ClusterCopy copy{served, *cluster, replace};
  FollowConsole console{*idle_time, [&] { users.reconcile(true); },
                        [&] { return reconcile(true); }};
  if (obstacle->empty()) {
    console.say("waiting for a snapshot of " + source->place);
    const Result<int> exit = follow_as_replica(*source, copy, console);
    if (exit) return *exit;
    *obstacle = exit.error().message;
  }
  console.say(*obstacle +
              "; copying whole keys instead of replicating. The copy is consistent "
              "only once the source's clients have stopped writing");
  return follow_by_scanning(*source, copy, console);
}

}  // namespace parley::migration
