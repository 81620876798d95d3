// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/source_servers.h"

#include <sstream>

#include "apps/kv/discovery.h"
#include "apps/libraries/client/connection.h"
#include "apps/parley/migration/key_content.h"
#include "apps/parley/migration/source_history.h"

namespace parley::migration {
namespace {

std::unique_ptr<RedisConnection> connect_to_source(const RedisAddress& address) {
  auto server = std::make_unique<RedisConnection>(address);
  // Reading all keys must not change which ones the server evicts. Redis has this from 7.2 on.
  server->send({"CLIENT", "NO-TOUCH", "ON"});
  server->read_reply();
  return server;
}

}  // namespace

Words scan_page(RedisConnection& server, std::string& cursor) {
  const CommandReply reply = server.require({"SCAN", std::exchange(cursor, "0"), "COUNT", "500"});
  const std::span<const CommandReply> parts = reply_items(reply);
  if (parts.size() != 2) {
    server.fail(ErrorCode::Configuration, "its reply to SCAN is malformed");
    return {};
  }
  cursor = reply_string(parts[0]);
  Words keys;
  for (const CommandReply& key : reply_items(parts[1])) keys.push_back(reply_string(key));
  return keys;
}

void scan_keys(RedisConnection& server, const std::function<bool(Words)>& visit) {
  for (std::string cursor = "0"; visit(scan_page(server, cursor)) && cursor != "0";) {
  }
}

std::map<std::string, std::string> command_statistics_of(RedisConnection& server) {
  server.send({"INFO", "commandstats"});
  return command_statistics_in(server.read_reply());
}

std::map<std::string, std::string> command_statistics_in(const CommandReply& info) {
  constexpr std::string_view prefix = "cmdstat_";
  std::istringstream lines{reply_string(info)};
  std::map<std::string, std::string> counts;
  for (std::string line; std::getline(lines, line);) {
    const std::size_t colon = line.find(':');
    if (line.starts_with(prefix) && colon != std::string::npos)
      counts[line.substr(prefix.size(), colon - prefix.size())] = line.substr(colon + 1);
  }
  return counts;
}

std::set<std::string> libraries_in(const CommandReply& function_list) {
  std::set<std::string> sources;
  for (const CommandReply& library : reply_items(function_list))
    sources.insert(reply_field(library, "library_code"));
  return sources;
}

std::set<std::string> libraries_of(RedisConnection& server) {
  server.send({"FUNCTION", "LIST", "WITHCODE"});
  const CommandReply reply = server.read_reply();
  // ERR: the server or the backend has no functions.
  if (is_error_reply(reply) && !reply_string(reply).starts_with("ERR"))
    server.fail_with_reply("FUNCTION", reply_string(reply));
  return libraries_in(reply);
}

SourceServers::SourceServers(const RedisAddress& address) {
  constexpr std::int64_t version_with_deadlines = 7;
  RedisConnection& first = (*this)[add_shard(address)];
  const CommandReply info = first.require({"INFO"});
  has_exact_deadlines_ =
      leading_number(info_field(info, "redis_version")) >= version_with_deadlines;
  if (!info_field(info, "parley_version").empty())
    first.fail(ErrorCode::Configuration, "it is a Parley node; use `parley objects export`");
  if (info_field(info, "cluster_enabled") == "1") find_shards(address);
  for (Shard& shard : shards_) shard.identity = identity_of(shard);
}

std::size_t SourceServers::add_shard(const RedisAddress& address) {
  for (std::size_t shard = 0; shard < size(); ++shard) {
    if (shards_[shard].address.place == address.place) return shard;
  }
  shards_.push_back({address, connect_to_source(address)});
  return size() - 1;
}

/// Each range is its first slot, its last slot, its primary and its replicas.
void SourceServers::find_shards(const RedisAddress& address) {
  const CommandReply ranges = (*this)[0].require({"CLUSTER", "SLOTS"});
  if (!status()) return;
  shards_.clear();
  shard_of_slot_.assign(resp::cluster_slots_count, SIZE_MAX);
  for (const CommandReply& range : reply_items(ranges)) {
    const std::span<const CommandReply> parts = reply_items(range);
    if (parts.size() < 3 || reply_items(parts[2]).size() < 2) continue;
    std::string host = reply_string(reply_items(parts[2])[0]);
    if (host.empty())
      host = client::parse_endpoint(address.place).value_or(client::Endpoint{}).host;
    const std::size_t shard = add_shard(address.at(host, reply_string(reply_items(parts[2])[1])));
    const auto last = static_cast<std::size_t>(leading_number(reply_string(parts[1])));
    for (auto slot = static_cast<std::size_t>(leading_number(reply_string(parts[0])));
         slot <= last && slot < shard_of_slot_.size(); ++slot)
      shard_of_slot_[slot] = shard;
  }
  if (std::ranges::contains(shard_of_slot_, SIZE_MAX))
    (*this)[add_shard(address)].fail(ErrorCode::Configuration,
                                     "some slots of its cluster have no primary");
}

/// The process, its role and its slots.
std::string SourceServers::identity_of(Shard& shard) const {
  const CommandReply info = shard.connection->require({"INFO"});
  if (history_) return StreamPosition::of(info).history;
  std::string identity = info_field(info, "run_id");
  if (!identity.empty()) shard.has_run_id = true;
  identity += info_field(info, "role");
  if (!is_cluster()) return identity;
  std::istringstream lines{reply_string(shard.connection->require({"CLUSTER", "NODES"}))};
  for (std::string line; std::getline(lines, line);) {
    const std::size_t slots = line.rfind("connected");
    if (line.contains(" myself,") && slots != std::string::npos) identity += line.substr(slots);
  }
  return identity;
}

Status SourceServers::status() const {
  for (const Shard& shard : shards_) {
    if (!shard.connection->status()) return shard.connection->status();
  }
  return {};
}

void SourceServers::reconnect() {
  for (Shard& shard : shards_) {
    if (shard.connection->status()) continue;
    shard.connection = connect_to_source(shard.address);
    if (!history_ && !shard.has_run_id)
      shard.connection->fail(
          ErrorCode::BadSource,
          "the connection broke, and the server does not tell whether it has restarted");
  }
  verify();
}

void SourceServers::verify() {
  for (Shard& shard : shards_) {
    if (identity_of(shard) != history_.value_or(shard.identity))
      shard.connection->fail(
          ErrorCode::BadSource,
          "it has restarted, or changed its role or its slots, so it may have lost writes");
  }
}

std::size_t SourceServers::shard_of(std::string_view key) const {
  return is_cluster() ? shard_of_slot_[resp::cluster_slot_of(key)] : 0;
}

void SourceServers::select(std::int64_t database) {
  for (const Shard& shard : shards_)
    shard.connection->require({"SELECT", std::to_string(database)});
}

std::set<std::int64_t> SourceServers::databases() {
  std::set<std::int64_t> used{0};
  for (const Shard& shard : shards_) {
    std::istringstream lines{reply_string(shard.connection->require({"INFO", "keyspace"}))};
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("db")) used.insert(leading_number(line.substr(2)));
    }
  }
  return used;
}

std::set<std::string> SourceServers::libraries() {
  std::set<std::string> sources;
  for (const Shard& shard : shards_) sources.merge(libraries_of(*shard.connection));
  return sources;
}

std::string SourceServers::write_counts() {
  std::string counts;
  for (const Shard& shard : shards_) {
    const CommandReply info = shard.connection->require({"INFO"});
    for (const char* field : {"rdb_changes_since_last_save", "rdb_last_save_time"})
      counts += info_field(info, field) + ' ';
  }
  return counts;
}

}  // namespace parley::migration
