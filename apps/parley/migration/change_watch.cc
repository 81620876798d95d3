// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/change_watch.h"

namespace parley::migration {
namespace {

constexpr Duration watch_retry_pause = 5s;

/// Makes the server broadcast the names of changed keys to `listener`, which may be `tracker`.
Status begin_tracking(RedisConnection& tracker, RedisConnection& listener) {
  const std::string id = reply_string(listener.require({"CLIENT", "ID"}));
  if (!listener.status()) return listener.status();
  tracker.require({"CLIENT", "TRACKING", "ON", "REDIRECT", id, "BCAST"});
  listener.require({"SUBSCRIBE", "__redis__:invalidate"});
  return tracker.status() ? listener.status() : tracker.status();
}

/// Reads the reports that precede the answer to a PING.
void read_until_pong(RedisConnection& listener, ChangedKeys& changed) {
  listener.send({"PING"});
  while (listener.status()) {
    const CommandReply reply = listener.read_reply();
    if (is_error_reply(reply)) return listener.fail_with_reply("PING", reply_string(reply));
    const std::span<const CommandReply> parts = reply_items(reply);
    if (parts.size() != 3) return;
    if (reply_items(parts[2]).empty()) changed.add_all();
    for (const CommandReply& key : reply_items(parts[2])) changed.add(reply_string(key));
  }
}

bool may_change_groups(const std::string& command) {
  const std::string_view name = std::string_view{command}.substr(0, command.find('|'));
  constexpr std::array<std::string_view, 9> others{
      "xadd", "xdel", "xinfo", "xlen", "xpending", "xrange", "xread", "xrevrange", "xtrim"};
  return name.starts_with('x') && !std::ranges::contains(others, name);
}

}  // namespace

ChangeWatch::UnreportedWrites ChangeWatch::unreported_writes_of(RedisConnection& server) {
  UnreportedWrites found;
  for (const auto& [name, counts] : command_statistics_of(server)) {
    if (name == "info") found.info_calls = leading_number(counts.substr(counts.find('=') + 1));
    if (name == "swapdb" || name.starts_with("flush") || name == "config|resetstat")
      found.of_databases.append(name).append(counts);
    if (may_change_groups(name)) found.of_groups.append(name).append(counts);
  }
  return found;
}

void ChangeWatch::collect() {
  if (status_) {
    status_ = read_reports();
    if (status_) return find_unreported_writes();
    if (!tracker_->status()) prefer_next_node(cluster_);
    changed_.add_all();
  }
  if (FollowClock::now() >= opens_at_ && source_.status()) {
    status_ = open_source();
    if (status_) status_ = open_cluster();
    if (status_) status_ = read_reports();
    opens_at_ = FollowClock::now() + (status_ ? Duration{} : watch_retry_pause);
  }
  if (!status_) {
    listeners_.clear();
    tracker_.reset();
    return;
  }
  changed_.add_all();
  streams_.clear();
}

void ChangeWatch::on_stream(const std::string& name) {
  if (!has_stream_) streams_.insert(name);
}

Status ChangeWatch::open_source() {
  listeners_.clear();
  unreported_.clear();
  for (std::size_t shard = 0; shard < source_.size(); ++shard) {
    // Two connections might reach different servers behind one address.
    RedisConnection& server =
        *listeners_.emplace_back(std::make_unique<RedisConnection>(source_.address_of(shard)));
    if (Status begun = begin_tracking(server, server); !begun) return begun;
    if (unreported_.emplace_back(unreported_writes_of(source_[shard])).info_calls == 0)
      server.fail(ErrorCode::Configuration, "it has no INFO commandstats");
    if (!server.status()) return server.status();
  }
  return {};
}

Status ChangeWatch::open_cluster() {
  Status begun = Error{ErrorCode::Unavailable, "no node has a Redis port"};
  for (const RedisAddress& node : addresses_of_nodes(cluster_)) {
    auto listener = std::make_unique<RedisConnection>(node);
    tracker_ = std::make_unique<RedisConnection>(node);
    begun = begin_tracking(*tracker_, *listener);
    if (begun) {
      listeners_.push_back(std::move(listener));
      break;
    }
    prefer_next_node(cluster_);
  }
  return begun;
}

Status ChangeWatch::read_reports() {
  // A node answers the read of a tracking client only after it has reported all earlier changes.
  tracker_->require({"DBSIZE"});
  if (!tracker_->status()) return tracker_->status();
  for (const std::unique_ptr<RedisConnection>& listener : listeners_) {
    // Redis reports at the end of a turn of its event loop, which may follow the first answer.
    for (int turn = 0; turn < 2; ++turn) read_until_pong(*listener, changed_);
    if (!listener->status()) return listener->status();
  }
  return {};
}

void ChangeWatch::find_unreported_writes() {
  for (std::size_t shard = 0; shard < source_.size(); ++shard) {
    const UnreportedWrites now = unreported_writes_of(source_[shard]);
    if (!source_[shard].status()) continue;
    const UnreportedWrites before = std::exchange(unreported_[shard], now);
    if (now.info_calls <= before.info_calls || now.of_databases != before.of_databases)
      changed_.add_all();
    if (now.of_groups == before.of_groups) continue;
    for (const std::string& name : std::exchange(streams_, {})) changed_.add(name);
  }
}

}  // namespace parley::migration
