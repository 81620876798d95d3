// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/etcd/grpc_call.h"

#include <utility>

namespace parley::etcd_lab {
namespace {

enum FrameType : std::uint8_t { data = 0, headers = 1, reset = 3, settings = 4, window_update = 8 };
constexpr std::uint8_t end_stream = 1;
constexpr std::uint8_t end_headers = 4;
constexpr std::size_t frame_head_size = 9;
constexpr std::size_t message_head_size = 5;

std::string big_endian(std::size_t number, std::size_t size) {
  std::string bytes(size, '\0');
  for (; size > 0; number >>= 8) bytes[--size] = static_cast<char>(number);
  return bytes;
}

std::size_t from_big_endian(std::string_view bytes) {
  std::size_t number = 0;
  for (const std::uint8_t byte : view_of(bytes)) number = number << 8 | byte;
  return number;
}

std::string literal_header(std::string_view name, std::string_view value) {
  return (big_endian(name.size(), 2).append(name) + big_endian(value.size(), 1)).append(value);
}

}  // namespace

std::shared_ptr<GrpcCall> GrpcCall::open(SimulatedFrontend& frontend, std::string_view method,
                                         std::uint32_t window, Receive receive) {
  auto call = std::make_shared<GrpcCall>();
  call->receive_ = std::move(receive);
  call->client_ = frontend.connect(
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
      {[call](std::string_view bytes) { call->on_bytes(bytes); }, [call] { call->end(); }});
  call->send_frame(settings, 0, 0, big_endian(4, 2) + big_endian(window, 4));
  call->send_frame(window_update, 0, 0, big_endian(std::size_t{1} << 30, 4));
  // The authority is that of etcd's Go client.
  call->send_frame(headers, end_headers, 1,
                   literal_header(":method", "POST") + literal_header(":scheme", "http") +
                       literal_header(":path", "/etcdserverpb." + std::string{method}) +
                       literal_header(":authority", "http://127.0.0.1:2379") +
                       literal_header("content-type", "application/grpc"));
  return call;
}

void GrpcCall::send_frame(std::uint8_t type, std::uint8_t flags, std::uint8_t stream,
                          std::string_view body) {
  std::string frame = big_endian(body.size(), 3) + big_endian(type, 1) + big_endian(flags, 1);
  if (const auto client = client_.lock())
    client->write((frame + big_endian(stream, 4)).append(body));
}

void GrpcCall::send(const Proto& message, bool is_last) {
  send_frame(
      data, is_last ? end_stream : 0, 1,
      big_endian(message.bytes().size(), message_head_size).append(text_of(message.bytes())));
}

void GrpcCall::grant_window() {
  if (ungranted_ > 0) send_frame(window_update, 0, 1, big_endian(std::exchange(ungranted_, 0), 4));
}

void GrpcCall::on_bytes(std::string_view bytes) {
  frames_ += bytes;
  while (receive_ && frames_.size() >= frame_head_size) {
    const std::size_t size = from_big_endian(frames_.substr(0, 3));
    if (frames_.size() < frame_head_size + size) return;
    const auto type = static_cast<std::uint8_t>(frames_[3]);
    const bool ends = type == reset || (type <= headers && (frames_[4] & end_stream) != 0);
    if (type == data) {
      data_.append(frames_, frame_head_size, size);
      ungranted_ += static_cast<std::uint32_t>(size);
    }
    frames_.erase(0, frame_head_size + size);
    while (data_.size() >= message_head_size) {
      const std::size_t length = from_big_endian(data_.substr(1, 4));
      if (data_.size() < message_head_size + length) break;
      receive_(Fields{data_.substr(message_head_size, length)});
      data_.erase(0, message_head_size + length);
    }
    if (ends) close();
  }
}

void GrpcCall::end() {
  if (receive_) std::exchange(receive_, nullptr)(std::nullopt);
}

void GrpcCall::close() {
  end();
  if (const auto client = client_.lock()) client->leave();
}

}  // namespace parley::etcd_lab
