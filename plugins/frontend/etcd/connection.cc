// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/connection.h"

#include <utility>

#include "plugins/frontend/etcd/json.h"

namespace parley::etcd {
namespace {

/// etcd's limit for gRPC, which leaves room above that of a request.
constexpr std::size_t message_size_max = std::size_t{2} << 20;
/// Base64 takes a third more.
constexpr std::size_t json_size_max = std::size_t{3} << 20;
constexpr std::size_t frame_prefix_size = 5;
/// Below the amount at which the node stops reading, so that pings and window updates get through.
constexpr std::size_t unsent_bytes_max = std::size_t{224} << 10;
/// About what a request takes in the queues beside its message.
constexpr std::size_t pending_charge = 256;

void refuse_size(Rpc& rpc, std::size_t size, std::size_t size_max) {
  rpc.fail({status_resource_exhausted, "grpc: received message larger than max (" +
                                           std::to_string(size) + " vs. " +
                                           std::to_string(size_max) + ")"});
}

}  // namespace

Connection::Connection(Port& port, Service& service, ConnectionId id)
    : service_(service), channel_(std::make_shared<Channel>(Channel{port, id})) {}

Connection::~Connection() {
  channel_->http = nullptr;
  while (!calls_.empty()) on_closed(calls_.begin()->first);
}

std::size_t Connection::receive(Text bytes) {
  if (http_ == nullptr) {
    if (bytes.size() < http2_preface.size() && http2_preface.starts_with(bytes)) return 0;
    http_ = bytes.starts_with(http2_preface) ? make_http2(*this) : make_http1(*this);
    channel_->http = http_.get();
  }
  if (http_ == nullptr) {
    channel_->port.host.close(channel_->id);
    return 0;
  }
  channel_->touch();
  const std::size_t taken = http_->receive(bytes);
  has_left_input_ = taken < bytes.size();
  return taken;
}

bool Connection::flush() {
  if (http_ == nullptr) return false;
  FrontendHost& host = channel_->port.host;
  const ConnectionId id = channel_->id;
  const std::size_t room = unsent_bytes_max - std::min(unsent_bytes_max, host.unsent(id));
  const bool has_backlog = http_->buffered_bytes() >= stream_backlog_max;
  std::string output;
  http_->take_output(output, room);
  if (!output.empty()) host.send(id, view_of(output));
  // Otherwise on_drained brings the next flush.
  if (output.size() >= room && host.unsent(id) == 0) channel_->touch();
  if (has_left_input_ && !output.empty()) host.pause_reading(id, false);
  host.set_buffered(id, http_->buffered_bytes() + channel_->held_bytes + channel_->pending_bytes +
                            channel_->pending_count * pending_charge);
  if (http_->is_over()) host.close(id);
  return has_backlog && !output.empty();
}

void Connection::end_streams(mvcc::Code code, bool ends_all) {
  std::vector<SharedRpc> ended;
  for (const auto& [stream, call] : calls_) {
    if (call->rpc->route().is_stream() && (ends_all || call->rpc->needs_leader()))
      ended.push_back(call->rpc);
  }
  for (const SharedRpc& rpc : ended) rpc->fail(code);
}

void Connection::stop() {
  if (http_ == nullptr) return;
  http_->stop();
  channel_->touch();
  end_streams(mvcc::Code::Stopped, true);
}

std::shared_ptr<Connection::Call> Connection::find(StreamId stream) const {
  const auto found = calls_.find(stream);
  return found != calls_.end() && found->second->rpc->is_open() ? found->second : nullptr;
}

void Connection::on_head(StreamId stream, const RequestHead& head) {
  const Route* const route = find_route(head);
  const auto rpc = std::make_shared<Rpc>(channel_, stream, head, route);
  if (route == nullptr) return rpc->fail({status_unimplemented, advice_for(head)});
  if (head.method != (route->is_page() ? "GET" : "POST")) {
    return rpc->fail({status_unimplemented, route->is_page() ? "expected the HTTP method GET"
                                                             : "expected the HTTP method POST"},
                     405);
  }
  calls_[stream] = std::make_shared<Call>(Call{rpc});
  service_.on_opened(*rpc);
}

void Connection::set_input(Call& call, std::string input) {
  channel_->held_bytes = channel_->held_bytes - call.input.size() + input.size();
  call.input.swap(input);
}

void Connection::on_body(StreamId stream, Text bytes) {
  const std::shared_ptr<Call> call = find(stream);
  if (call == nullptr) return;
  if (call->rpc->is_grpc() && call->input.empty()) return take_grpc(*call, bytes);
  call->input += bytes;
  channel_->held_bytes += bytes.size();
  if (call->rpc->is_grpc()) return take_grpc(*call, call->input);
  if (call->input.size() > json_size_max)
    refuse_size(*call->rpc, call->input.size(), json_size_max);
}

/// `bytes` is all input that has not become a message. It may be `call.input`, because HTTP/2
/// closes no stream from within the handler.
void Connection::take_grpc(Call& call, Text bytes) {
  Text rest = bytes;
  while (rest.size() >= frame_prefix_size && call.rpc->is_open()) {
    std::size_t size = 0;
    for (const std::uint8_t byte : view_of(rest.substr(1, 4))) size = size << 8 | byte;
    if (rest.front() != 0) {
      call.rpc->fail({status_unimplemented, "grpc: Parley takes no compressed messages"});
    } else if (size > message_size_max) {
      refuse_size(*call.rpc, size, message_size_max);
    } else if (rest.size() >= frame_prefix_size + size) {
      take_message(call, rest.substr(frame_prefix_size, size));
      rest.remove_prefix(frame_prefix_size + size);
    } else {
      break;
    }
  }
  if (rest.size() != call.input.size()) set_input(call, std::string{rest});
}

void Connection::take_json(Call& call) {
  const auto messages = messages_of_json(call.input, call.rpc->route().request);
  set_input(call, {});
  if (!messages) return call.rpc->fail({status_invalid_argument, messages.error().message});
  if (messages->size() > 1 && !call.rpc->route().is_stream())
    return call.rpc->fail({status_invalid_argument, "expected one JSON object, found several"});
  for (const std::string& message : *messages) take_message(call, message);
}

void Connection::take_message(Call& call, Text message) {
  const bool is_surplus = std::exchange(call.has_message, true) && !call.rpc->route().is_stream();
  if (call.rpc->is_open() && !is_surplus) service_.on_message(call.rpc, message);
}

void Connection::on_body_ended(StreamId stream) {
  const std::shared_ptr<Call> call = find(stream);
  if (call == nullptr) return;
  Rpc& rpc = *call->rpc;
  if (!rpc.is_grpc()) take_json(*call);
  // An error after a whole request would hide that it may have been applied.
  if (rpc.route().is_stream() ? !call->input.empty() : !call->has_message)
    return rpc.fail(mvcc::Code::Malformed);
  // A watch goes on after the client's last request.
  if (rpc.route().handling != Handling::KeepAlive) return;
  rpc.on_requests_ended();
  rpc.finish_if_answered();
}

void Connection::on_closed(StreamId stream) {
  const auto closed = calls_.extract(stream);
  if (closed.empty()) return;
  Call& call = *closed.mapped();
  set_input(call, {});
  call.rpc->on_closed();
  service_.on_closed(*call.rpc);
}

}  // namespace parley::etcd
