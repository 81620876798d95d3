// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/rpc.h"

#include <utility>

#include "plugins/frontend/etcd/json.h"
#include "plugins/frontend/etcd/notes.h"

namespace parley::etcd {
namespace {

constexpr std::size_t pending_count_max = 16'384;
constexpr std::size_t pending_bytes_max = std::size_t{64} << 20;
constexpr std::size_t congestion_bytes = 2 * stream_backlog_max;
constexpr std::size_t grpc_prefix_size = 5;
constexpr Text grpc_type = "application/grpc";
constexpr Text json_type = "application/json";

int http_status_of(int grpc_code) {
  switch (grpc_code) {
    case 5:
      return 404;
    case status_resource_exhausted:
      return 429;
    case status_unimplemented:
      return 501;
    case 13:
      return 500;
    case 14:
      return 503;
    default:
      return 400;
  }
}

/// It has the fields of the gateways of etcd 3.4 and of 3.6.
std::string error_json(const mvcc::RpcStatus& status, int http_status, bool is_in_stream) {
  const std::string code = std::to_string(status.code);
  std::string json = "{\"error\":";
  if (is_in_stream) {
    json += "{\"grpc_code\":" + code + ",\"http_code\":" + std::to_string(http_status);
  } else {
    append_json_string(json, status.message);
  }
  json += ",\"code\":" + code + ",\"message\":";
  append_json_string(json, status.message);
  return json + (is_in_stream ? "}}\n" : "}");
}

}  // namespace

Rpc::Rpc(std::shared_ptr<Channel> channel, StreamId stream, const RequestHead& head,
         const Route* route)
    : channel_(std::move(channel)),
      stream_(stream),
      id_(++channel_->port.last_rpc),
      route_(route),
      is_grpc_(head.is_grpc),
      needs_leader_(head.needs_leader) {}

bool Rpc::is_congested() const {
  // A renewal has a small reply, and must not wait.
  return is_open_ && route_->handling == Handling::Store &&
         channel_->http->ended_backlog() > congestion_bytes;
}

bool Rpc::reserve(std::size_t bytes) {
  if (channel_->pending_count >= pending_count_max || channel_->pending_bytes >= pending_bytes_max)
    return false;
  ++pending_;
  ++channel_->pending_count;
  channel_->pending_bytes += bytes;
  channel_->touch();
  return true;
}

void Rpc::release(std::size_t bytes) {
  --pending_;
  --channel_->pending_count;
  channel_->pending_bytes -= bytes;
  channel_->touch();
}

void Rpc::hold(std::size_t bytes) {
  if (!is_open_ || bytes == held_) return;
  channel_->held_bytes = channel_->held_bytes - std::exchange(held_, bytes) + bytes;
  channel_->touch();
}

void Rpc::on_closed() {
  hold(0);
  is_open_ = false;
}

void Rpc::begin(Text content_type) {
  channel_->touch();
  if (!std::exchange(has_begun_, true))
    channel_->http->send_head(stream_, 200, std::array{Header{"content-type", content_type}}, true);
}

void Rpc::end(std::span<const Header> trailers) {
  on_closed();
  channel_->touch();
  channel_->http->send_end(stream_, is_grpc_ ? trailers : std::span<const Header>{});
}

void Rpc::reply(std::int64_t revision, Text response) {
  if (!is_open_) return;
  const Port& port = channel_->port;
  std::string message;
  message.reserve(response.size() + 64);
  message.resize(grpc_prefix_size);
  mvcc::MessageWriter{message}.add_message(
      1, mvcc::numbers_message(1, {port.cluster_id, port.member_id, revision, port.term()}));
  message += response;
  if (is_grpc_) {
    const std::size_t size = message.size() - grpc_prefix_size;
    for (std::size_t i = 0; i < 4; ++i) message[4 - i] = static_cast<char>(size >> (8 * i));
  } else {
    std::string json = route_->is_stream() ? "{\"result\":" : "";
    append_json(json, Text{message}.substr(grpc_prefix_size), route_->response);
    if (!route_->is_stream()) return reply_page(200, std::move(json));
    message = std::move(json) + "}\n";
  }
  begin(is_grpc_ ? grpc_type : json_type);
  channel_->http->send_body(stream_, std::move(message));
  if (!route_->is_stream()) end(std::array{Header{"grpc-status", "0"}});
}

void Rpc::reply_page(int http_status, std::string json) {
  if (!is_open_) return;
  const std::string size = std::to_string(json.size());
  channel_->http->send_head(
      stream_, http_status,
      std::array{Header{"content-type", json_type}, Header{"content-length", size}}, true);
  channel_->http->send_body(stream_, std::move(json));
  end({});
}

void Rpc::fail(mvcc::Code code) {
  using mvcc::Code;
  if (!is_open_) return;
  if (code == Code::NoSpace) channel_->port.host.note(notes::space_exceeded);
  if (code == Code::TimedOut || code == Code::NoLeader)
    channel_->port.host.note(notes::unavailable);
  fail(mvcc::status_of(code));
}

void Rpc::fail(const mvcc::RpcStatus& status, int http_status) {
  if (!is_open_) return;
  if (status.code == status_unimplemented) channel_->port.host.note(notes::unimplemented);
  if (http_status == 0) http_status = http_status_of(status.code);
  const std::string code = std::to_string(status.code);
  // The messages have no character that gRPC would escape.
  const std::array<Header, 3> headers{
      {{"content-type", grpc_type}, {"grpc-status", code}, {"grpc-message", status.message}}};
  if (has_begun_) {
    if (!is_grpc_) channel_->http->send_body(stream_, error_json(status, http_status, true));
    return end(std::span{headers}.subspan(1));
  }
  if (!is_grpc_) {
    const bool is_stream = route_ != nullptr && route_->is_stream();
    return reply_page(http_status, error_json(status, http_status, is_stream));
  }
  on_closed();
  channel_->touch();
  channel_->http->send_head(stream_, 200, headers, false);
}

void Rpc::finish_if_answered() {
  if (!is_open_ || !has_all_requests_ || pending_ > 0) return;
  begin(is_grpc_ ? grpc_type : json_type);
  end(std::array{Header{"grpc-status", "0"}});
}

}  // namespace parley::etcd
