// SPDX-License-Identifier: Apache-2.0
//
// The server's side of one HTTP connection, in either version. It turns bytes into requests and
// responses into bytes, and knows nothing of gRPC or etcd. A response to a stream that has closed
// is ignored.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace parley::etcd {

using Text = std::string_view;
using StreamId = std::int32_t;

/// The headers that the frontend looks at.
struct RequestHead {
  std::string method{};
  std::string path{};
  bool is_grpc = false;
  bool needs_leader = false;

  /// `name` is in lower case.
  void take_header(Text name, Text value) {
    if (name == "hasleader" || name == "grpc-metadata-hasleader") needs_leader = value == "true";
  }
};

struct Header {
  Text name;
  Text value;
};

/// Its functions may send responses.
class HttpHandler {
 public:
  virtual void on_head(StreamId stream, const RequestHead& head) = 0;
  virtual void on_body(StreamId stream, Text bytes) = 0;
  virtual void on_body_ended(StreamId stream) = 0;
  /// The client has reset the stream, or its response is complete.
  virtual void on_closed(StreamId stream) = 0;

 protected:
  ~HttpHandler() = default;
};

class HttpServer {
 public:
  virtual ~HttpServer() = default;
  /// Returns how many bytes it has taken.
  virtual std::size_t receive(Text bytes) = 0;

  /// Without a header `content-length`, the body may have any number of parts.
  virtual void send_head(StreamId stream, int status, std::span<const Header> headers,
                         bool has_body) = 0;
  virtual void send_body(StreamId stream, std::string bytes) = 0;
  /// Only HTTP/2 sends the trailers.
  virtual void send_end(StreamId stream, std::span<const Header> trailers) = 0;
  /// Asks the client to send no further requests.
  virtual void stop() = 0;

  /// Appends what can be sent, until `out` has about `size` bytes.
  virtual void take_output(std::string& out, std::size_t size) = 0;
  /// Whether the connection must be closed after the output that has been taken.
  virtual bool is_over() const = 0;
  /// The bytes of responses that have not been taken: of one stream, and of those that were
  /// complete before any of them was taken.
  virtual std::size_t backlog(StreamId stream) const = 0;
  virtual std::size_t ended_backlog() const = 0;
  virtual std::size_t buffered_bytes() const = 0;
};

inline constexpr Text http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// The handler outlives the server.
std::unique_ptr<HttpServer> make_http1(HttpHandler& handler);
/// Null if there is no memory for it.
std::unique_ptr<HttpServer> make_http2(HttpHandler& handler);

}  // namespace parley::etcd
