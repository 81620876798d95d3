// SPDX-License-Identifier: Apache-2.0
//
// Splits the bytes of one connection into HTTP/1.x requests, using Boost.Beast's parser.
// Supports pipelining, chunked bodies and `Expect: 100-continue`, and enforces the size limits
// below. It does no I/O and has no timeouts: those belong to the listener.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "apps/host/http/http_message.h"

namespace parley {

/// Limits the request line and headers together. Also limits a chunk's size line and the trailers.
inline constexpr std::size_t http_head_size_max = std::size_t{8} << 10;
inline constexpr std::size_t http_body_size_max = std::size_t{1} << 20;
/// Limits a chunked body including its framing. The largest body fits even in one-byte chunks.
inline constexpr std::size_t http_encoded_body_size_max = 8 * http_body_size_max;

class HttpParser {
 public:
  HttpParser();
  ~HttpParser();

  /// Appends bytes to the input buffer.
  void received(std::string_view bytes) { buffer_ += bytes; }
  /// Returns the next complete request, if any. Returns none once bad() is set.
  std::optional<HttpRequest> next();
  /// The status to send before closing the connection, or 0 if the input is valid so far.
  int bad() const { return bad_; }
  /// Explains the status of bad(). It never quotes the request, which may hold a password.
  std::string cause() const;
  /// Returns true, once per request, if the client is waiting for "100 Continue".
  bool take_continue() { return std::exchange(continue_due_, false); }

 private:
  struct Message;

  /// Both consume what they can of the buffer, and return an error status or 0.
  int read_head();
  int read_body();
  /// Records why the request is malformed, and returns the status 400.
  int malformed(std::string cause);

  std::string buffer_;
  std::unique_ptr<Message> message_;  ///< Set while the body of a request is being read.
  int bad_ = 0;
  std::string malformed_because_;
  bool continue_due_ = false;
};

}  // namespace parley
