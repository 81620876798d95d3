// SPDX-License-Identifier: Apache-2.0
//
// One call of a client, with one request and reply or a stream of each. It sends its replies as
// gRPC or as JSON. It may outlive its stream and its connection, and then sends nothing.
#pragma once

#include <memory>
#include <set>

#include "core/api/frontend.h"
#include "plugins/frontend/etcd/routes.h"

namespace parley::etcd {

/// What all connections of the frontend share.
struct Port {
  FrontendHost& host;
  std::int64_t cluster_id = 0;
  std::int64_t member_id = 0;
  std::uint64_t last_rpc = 0;
  std::set<ConnectionId> changed{};  ///< Their output or their buffers, in this turn.
  bool is_leaderless = false;        ///< For longer than an election takes.

  /// Clients such as Patroni avoid a node whose term is below one that they have seen. A backend's
  /// own term restarts at each handover, and would make them avoid all nodes.
  std::int64_t term() const { return is_leaderless ? 1 : 2; }
};

/// What the calls of one connection share.
struct Channel {
  Port& port;
  ConnectionId id = 0;
  HttpServer* http = nullptr;  ///< Null once the connection has closed.
  std::size_t pending_count =
      0;  ///< Requests that the store has not answered, even cancelled ones.
  std::size_t pending_bytes = 0;
  std::size_t held_bytes = 0;  ///< Of incomplete requests, and of watches.

  void touch() const {
    if (http != nullptr) port.changed.insert(id);
  }
};

/// A stream with so many unsent bytes gets no further events.
inline constexpr std::size_t stream_backlog_max = std::size_t{1} << 20;

inline constexpr int status_invalid_argument = 3;
inline constexpr int status_resource_exhausted = 8;
inline constexpr int status_unimplemented = 12;

class Rpc {
 public:
  /// `route` is null for a call that is about to be refused.
  Rpc(std::shared_ptr<Channel> channel, StreamId stream, const RequestHead& head,
      const Route* route);

  /// Unique within the frontend.
  std::uint64_t id() const { return id_; }
  const Route& route() const { return *route_; }
  bool is_grpc() const { return is_grpc_; }
  bool needs_leader() const { return needs_leader_; }
  bool is_open() const { return is_open_; }
  /// Whether the client has left so many complete replies unread that further ones should wait.
  bool is_congested() const;
  /// The bytes of this call that the client has not taken.
  std::size_t backlog() const { return is_open_ ? channel_->http->backlog(stream_) : 0; }

  /// Counts a request until `release`. False: the connection has too many.
  bool reserve(std::size_t bytes);
  void release(std::size_t bytes);
  /// Charges so many bytes to the connection until the call closes, in place of the last amount.
  void hold(std::size_t bytes);

  /// Sends a response, which gets its header here. It ends a call without a stream.
  void reply(std::int64_t revision, Text response);
  void reply_page(int http_status, std::string json);
  void fail(mvcc::Code code);
  void fail(const mvcc::RpcStatus& status, int http_status = 0);
  /// Ends the stream once the client has ended its own, and all requests are answered.
  void finish_if_answered();
  void on_requests_ended() { has_all_requests_ = true; }
  void on_closed();

 private:
  void begin(Text content_type);
  void end(std::span<const Header> trailers);

  std::shared_ptr<Channel> channel_;
  StreamId stream_;
  std::uint64_t id_;
  const Route* route_;
  std::size_t pending_ = 0;
  std::size_t held_ = 0;
  bool is_grpc_;
  bool needs_leader_;
  bool is_open_ = true;
  bool has_begun_ = false;
  bool has_all_requests_ = false;
};

using SharedRpc = std::shared_ptr<Rpc>;

}  // namespace parley::etcd
