// SPDX-License-Identifier: Apache-2.0
//
// HTTP/2 on nghttp2. The library's callbacks only record events, which the handler gets after the
// library has returned. The handler can then neither reenter it nor throw through its C code.
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <list>
#include <map>
#include <vector>

#include "core/base/bytes.h"
#include "plugins/frontend/etcd/http.h"

namespace parley::etcd {
namespace {

constexpr std::uint32_t concurrent_streams_max = 16'384;
/// A request of the largest size needs no update of a window.
constexpr std::uint32_t stream_window = std::uint32_t{2} << 20;
constexpr std::int32_t connection_window = std::int32_t{8} << 20;
/// About what the library, this file and the frontend keep for an open stream.
constexpr std::size_t stream_charge = 1'024;
constexpr std::size_t path_size_max = 256;

nghttp2_nv field_of(Text name, Text value) {
  // The library copies both texts, and does not change them.
  const auto bytes = [](Text text) { return const_cast<std::uint8_t*>(view_of(text).data()); };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

class Http2 final : public HttpServer {
 public:
  explicit Http2(HttpHandler& handler) : handler_(handler) {}
  ~Http2() override { nghttp2_session_del(session_); }
  Http2(const Http2&) = delete;

  bool open();
  std::size_t receive(Text bytes) override;
  void send_head(StreamId id, int status, std::span<const Header> headers, bool has_body) override;
  void send_body(StreamId id, std::string bytes) override;
  void send_end(StreamId id, std::span<const Header> trailers) override;
  void stop() override {
    nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                          nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                          nullptr, 0);
  }
  void take_output(std::string& out, std::size_t size) override;
  bool is_over() const override {
    return has_failed_ ||
           (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0);
  }
  std::size_t backlog(StreamId id) const override {
    const auto found = streams_.find(id);
    return found == streams_.end() ? 0 : found->second.backlog;
  }
  std::size_t ended_backlog() const override { return ended_backlog_; }
  std::size_t buffered_bytes() const override { return backlog_ + streams_.size() * stream_charge; }

 private:
  struct Stream {
    std::list<std::string> parts{};
    std::size_t taken = 0;  ///< Of the first part.
    std::size_t backlog = 0;
    std::vector<std::pair<std::string, std::string>> trailers{};
    bool has_ended = false;
    bool has_streamed = false;  ///< A part was taken before it had ended.
    bool is_deferred = false;   ///< The library waits to be told of more.
  };
  struct Event {
    enum Kind : std::uint8_t { Head, Body, BodyEnded, Closed } kind;
    StreamId stream;
    Text bytes{};  ///< In the input that is being received.
    RequestHead head{};
  };

  static Http2& self(void* user) { return *static_cast<Http2*>(user); }
  static void set_callbacks(nghttp2_session_callbacks* callbacks);
  Stream* find(StreamId id) {
    const auto found = streams_.find(id);
    return found == streams_.end() ? nullptr : &found->second;
  }
  void on_header(Text name, Text value);
  void on_frame(const nghttp2_frame& frame);
  void on_sent(const nghttp2_frame& frame);
  void on_stream_closed(StreamId id);
  ssize_t read_body(StreamId id, std::span<std::uint8_t> room, std::uint32_t& flags);
  void release(Stream& stream, std::size_t bytes);
  void resume(StreamId id, Stream& stream);
  void deliver_events();

  HttpHandler& handler_;
  nghttp2_session* session_ = nullptr;
  std::map<StreamId, Stream> streams_;
  RequestHead head_;  ///< The headers of two streams never interleave.
  std::vector<Event> events_;
  std::size_t backlog_ = 0;
  std::size_t ended_backlog_ = 0;
  bool has_failed_ = false;
};

void Http2::set_callbacks(nghttp2_session_callbacks* callbacks) {
  using Session = nghttp2_session*;
  using Frame = const nghttp2_frame*;
  using Data = const std::uint8_t*;
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks,
                                                          [](Session, Frame, void* user) {
                                                            self(user).head_ = {};
                                                            return 0;
                                                          });
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks, [](Session, Frame, Data name, std::size_t name_size, Data value,
                    std::size_t value_size, std::uint8_t, void* user) {
        self(user).on_header(text_of({name, name_size}), text_of({value, value_size}));
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks, [](Session, std::uint8_t, StreamId id, Data data, std::size_t size, void* user) {
        self(user).events_.push_back({Event::Body, id, text_of({data, size})});
        return 0;
      });
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks,
                                                       [](Session, Frame frame, void* user) {
                                                         self(user).on_frame(*frame);
                                                         return 0;
                                                       });
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks,
                                                       [](Session, Frame frame, void* user) {
                                                         self(user).on_sent(*frame);
                                                         return 0;
                                                       });
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](Session, StreamId id, std::uint32_t, void* user) {
        self(user).on_stream_closed(id);
        return 0;
      });
}

bool Http2::open() {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* options = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0) {
    set_callbacks(callbacks);
    // etcd's Go client sends a URL as :authority, which the library would reject.
    nghttp2_option_set_no_http_messaging(options, 1);
    // Clients end their watches by resets. The Connection bounds its pending requests instead.
    nghttp2_option_set_stream_reset_rate_limit(options, UINT64_MAX / 2, 0);
#if NGHTTP2_VERSION_NUM >= 0x014300
    nghttp2_option_set_glitch_rate_limit(options, UINT64_MAX / 2, 0);
#endif
    nghttp2_option_set_no_closed_streams(options, 1);
    if (nghttp2_session_server_new2(&session_, callbacks, this, options) != 0) session_ = nullptr;
  }
  nghttp2_option_del(options);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 2> settings{
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, concurrent_streams_max},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window}}};
  return session_ != nullptr &&
         nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) ==
             0 &&
         nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, connection_window) ==
             0;
}

void Http2::on_header(Text name, Text value) {
  if (name == ":method") head_.method = value.substr(0, path_size_max);
  if (name == ":path") head_.path = value.substr(0, path_size_max);
  if (name == "content-type") head_.is_grpc = value.starts_with("application/grpc");
  head_.take_header(name, value);
}

void Http2::on_frame(const nghttp2_frame& frame) {
  const StreamId id = frame.hd.stream_id;
  if (frame.hd.type != NGHTTP2_HEADERS && frame.hd.type != NGHTTP2_DATA) return;
  if (frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST) {
    streams_.try_emplace(id);
    events_.push_back({Event::Head, id, {}, std::exchange(head_, {})});
  }
  if ((frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) events_.push_back({Event::BodyEnded, id});
}

/// A stream whose response is complete would otherwise stay open until the client has finished.
void Http2::on_sent(const nghttp2_frame& frame) {
  const bool ends = (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
                    (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  if (ends && nghttp2_session_get_stream_remote_close(session_, frame.hd.stream_id) == 0)
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, frame.hd.stream_id, NGHTTP2_NO_ERROR);
}

void Http2::on_stream_closed(StreamId id) {
  if (Stream* const stream = find(id)) release(*stream, stream->backlog);
  streams_.erase(id);
  events_.push_back({Event::Closed, id});
}

void Http2::release(Stream& stream, std::size_t bytes) {
  stream.backlog -= bytes;
  backlog_ -= bytes;
  if (stream.has_ended && !stream.has_streamed) ended_backlog_ -= bytes;
}

void Http2::deliver_events() {
  for (const Event& event : std::exchange(events_, {})) {
    if (event.kind == Event::Head) handler_.on_head(event.stream, event.head);
    if (event.kind == Event::Body) handler_.on_body(event.stream, event.bytes);
    if (event.kind == Event::BodyEnded) handler_.on_body_ended(event.stream);
    if (event.kind == Event::Closed) handler_.on_closed(event.stream);
  }
}

std::size_t Http2::receive(Text bytes) {
  has_failed_ =
      has_failed_ || nghttp2_session_mem_recv(session_, view_of(bytes).data(), bytes.size()) < 0;
  deliver_events();
  return bytes.size();
}

void Http2::send_head(StreamId id, int status, std::span<const Header> headers, bool has_body) {
  if (find(id) == nullptr) return;
  const std::string digits = std::to_string(status);
  std::vector<nghttp2_nv> fields;
  fields.reserve(1 + headers.size());
  fields.push_back(field_of(":status", digits));
  for (const Header& header : headers) fields.push_back(field_of(header.name, header.value));
  const nghttp2_data_provider body{
      .source = {},
      .read_callback = [](nghttp2_session*, StreamId stream, std::uint8_t* room, std::size_t size,
                          std::uint32_t* flags, nghttp2_data_source*, void* user) {
        return self(user).read_body(stream, {room, size}, *flags);
      }};
  const int error = nghttp2_submit_response(session_, id, fields.data(), fields.size(),
                                            has_body ? &body : nullptr);
  has_failed_ = has_failed_ || nghttp2_is_fatal(error) != 0;
}

void Http2::resume(StreamId id, Stream& stream) {
  if (!std::exchange(stream.is_deferred, false)) return;
  has_failed_ = has_failed_ || nghttp2_is_fatal(nghttp2_session_resume_data(session_, id)) != 0;
}

void Http2::send_body(StreamId id, std::string bytes) {
  Stream* const stream = find(id);
  if (stream == nullptr || bytes.empty()) return;
  stream->backlog += bytes.size();
  backlog_ += bytes.size();
  stream->parts.push_back(std::move(bytes));
  resume(id, *stream);
}

void Http2::send_end(StreamId id, std::span<const Header> trailers) {
  Stream* const stream = find(id);
  if (stream == nullptr) return;
  stream->has_ended = true;
  if (!stream->has_streamed) ended_backlog_ += stream->backlog;
  for (const Header& each : trailers) stream->trailers.emplace_back(each.name, each.value);
  resume(id, *stream);
}

ssize_t Http2::read_body(StreamId id, std::span<std::uint8_t> room, std::uint32_t& flags) {
  Stream* const stream = find(id);
  if (stream == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  stream->has_streamed = stream->has_streamed || !stream->has_ended;
  std::size_t size = 0;
  while (size < room.size() && !stream->parts.empty()) {
    const Text piece = Text{stream->parts.front()}.substr(stream->taken, room.size() - size);
    std::ranges::copy(view_of(piece), room.subspan(size).begin());
    size += piece.size();
    stream->taken += piece.size();
    if (stream->taken < stream->parts.front().size()) break;
    stream->parts.pop_front();
    stream->taken = 0;
  }
  release(*stream, size);
  if (stream->backlog == 0 && stream->has_ended) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    if (stream->trailers.empty()) return static_cast<ssize_t>(size);
    flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    std::vector<nghttp2_nv> fields;
    fields.reserve(stream->trailers.size());
    for (const auto& [name, value] : stream->trailers) fields.push_back(field_of(name, value));
    if (nghttp2_submit_trailer(session_, id, fields.data(), fields.size()) != 0)
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  } else if (size == 0) {
    stream->is_deferred = true;
    return NGHTTP2_ERR_DEFERRED;
  }
  return static_cast<ssize_t>(size);
}

void Http2::take_output(std::string& out, std::size_t size) {
  while (!has_failed_ && out.size() < size) {
    const std::uint8_t* data = nullptr;
    const ssize_t taken = nghttp2_session_mem_send(session_, &data);
    has_failed_ = taken < 0;
    if (taken <= 0) break;
    out += text_of({data, static_cast<std::size_t>(taken)});
  }
  deliver_events();
}

}  // namespace

std::unique_ptr<HttpServer> make_http2(HttpHandler& handler) {
  auto server = std::make_unique<Http2>(handler);
  return server->open() ? std::move(server) : nullptr;
}

}  // namespace parley::etcd
