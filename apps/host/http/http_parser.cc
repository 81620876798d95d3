// SPDX-License-Identifier: Apache-2.0
#include "apps/host/http/http_parser.h"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <limits>

namespace parley {
namespace {

namespace http = boost::beast::http;
using BeastParser = http::request_parser<http::string_body>;
using BeastRequest = BeastParser::value_type;

constexpr std::string_view end_of_head = "\r\n\r\n";
constexpr std::string_view shortest_last_chunk = "0\r\n\r\n";

/// Passes `input` to the parser and removes from it what the parser consumed.
boost::beast::error_code feed(BeastParser& parser, std::string_view& input) {
  boost::beast::error_code error;
  input.remove_prefix(parser.put(boost::asio::buffer(input.data(), input.size()), error));
  return error;
}

bool is_decimal(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// Beast reports a malformed and an unsupported version with one error, and likewise a malformed
/// and an overflowing length. `rest` starts at the rejected line, which distinguishes them.
int status_of_head_error(const boost::beast::error_code& error, std::string_view rest) {
  const std::string_view line = rest.substr(0, rest.find("\r\n"));
  const std::string_view last_word = line.substr(line.find_last_of(" \t:") + 1);
  if (error == http::error::bad_version && last_word.starts_with("HTTP/")) return 505;
  if (error == http::error::bad_content_length && is_decimal(last_word) &&
      last_word.size() > std::numeric_limits<std::uint64_t>::digits10) {
    return 413;
  }
  return error == http::error::body_limit ? 413 : 400;
}

/// Names the part of the head that Beast rejected.
std::string cause_of_head_error(const boost::beast::error_code& error) {
  if (error == http::error::bad_field || error == http::error::bad_value ||
      error == http::error::bad_obs_fold) {
    return "expected headers of the form 'Name: value'";
  }
  if (error == http::error::bad_content_length || error == http::error::bad_transfer_encoding) {
    return "expected either one Content-Length with a decimal number, or one Transfer-Encoding";
  }
  if (error == http::error::bad_line_ending) return "expected lines that end with CRLF";
  return "expected a request line such as 'GET /readyz HTTP/1.1' (" + error.message() + ")";
}

/// Finds heads that Beast accepts but whose body a proxy might delimit differently, which would
/// allow request smuggling (RFC 9112 §6.1, §6.3).
bool has_ambiguous_length(const BeastRequest& head) {
  const std::size_t lengths = head.count(http::field::content_length);
  return lengths > 1 || (lengths == 1 && !is_decimal(head[http::field::content_length]));
}

HttpRequest request_of(const BeastParser& parser) {
  const BeastRequest& head = parser.get();
  const std::string_view target = head.target();
  const std::size_t mark = target.find('?');
  HttpRequest request;
  request.method = head.method_string();
  request.path = target.substr(0, mark);
  if (mark != std::string_view::npos) request.query = target.substr(mark + 1);
  request.keep_alive = parser.keep_alive();
  request.host = head[http::field::host];
  request.origin = head.count(http::field::origin) > 0;
  request.authorization = head[http::field::authorization];
  return request;
}

}  // namespace

struct HttpParser::Message {
  BeastParser parser;
  /// Filled in before the body is read, because Beast merges trailers into the headers.
  HttpRequest request;
  std::size_t encoded_body_size = 0;
};

HttpParser::HttpParser() = default;
HttpParser::~HttpParser() = default;

std::optional<HttpRequest> HttpParser::next() {
  if (bad_ == 0 && !message_) bad_ = read_head();
  if (bad_ == 0 && message_) bad_ = read_body();
  if (bad_ != 0 || !message_ || !message_->parser.is_done()) return std::nullopt;
  const std::unique_ptr<Message> message = std::move(message_);
  continue_due_ = false;
  message->request.body = std::move(message->parser.get().body());
  return std::move(message->request);
}

std::string HttpParser::cause() const {
  switch (bad_) {
    case 413:
      return "the body exceeds the limit of " + std::to_string(http_body_size_max) + " bytes";
    case 431:
      return "the headers, or a chunk's size line, exceed the limit of " +
             std::to_string(http_head_size_max) + " bytes";
    case 501:
      return "the only supported Transfer-Encoding is chunked";
    case 505:
      return "the supported versions are HTTP/1.0 and HTTP/1.1";
    default:
      return malformed_because_;
  }
}

int HttpParser::malformed(std::string cause) {
  malformed_because_ = std::move(cause);
  return 400;
}

int HttpParser::read_head() {
  // Beast applies its header limit to each call, not to the total, so it gets the head at once.
  const std::size_t end = buffer_.find(end_of_head);
  if (end == std::string::npos) return buffer_.size() > http_head_size_max ? 431 : 0;
  if (end > http_head_size_max) return 431;
  const std::size_t size = end + end_of_head.size();
  auto message = std::make_unique<Message>();
  BeastParser& parser = message->parser;
  parser.header_limit(static_cast<std::uint32_t>(size));
  parser.body_limit(http_body_size_max);
  std::string_view input{buffer_.data(), size};
  if (const auto error = feed(parser, input)) {
    const int status = status_of_head_error(error, input);
    return status == 400 ? malformed(cause_of_head_error(error)) : status;
  }
  const BeastRequest& head = parser.get();
  if (!head.target().starts_with('/')) return malformed("expected a path that starts with '/'");
  if (has_ambiguous_length(head)) {
    return malformed("expected at most one Content-Length, with a decimal number");
  }
  if (head.count(http::field::transfer_encoding) > 0) {
    if (!boost::beast::iequals(head[http::field::transfer_encoding], "chunked")) return 501;
    if (head.version() < 11) return malformed("a chunked body requires HTTP/1.1");
  }
  // RFC 9110 §10.1.1: the expectation is ignored in an HTTP/1.0 request.
  continue_due_ =
      head.version() >= 11 && boost::beast::iequals(head[http::field::expect], "100-continue");
  message->request = request_of(parser);
  message_ = std::move(message);
  buffer_.erase(0, size);
  return 0;
}

int HttpParser::read_body() {
  BeastParser& parser = message_->parser;
  // Beast 1.81 fails an assertion if it is given only four bytes of the last chunk. The rest of a
  // chunked body is never shorter than that chunk, so waiting for more cannot stall a request.
  const std::size_t size_min = parser.chunked() ? shortest_last_chunk.size() : 1;
  std::size_t consumed = 0;
  while (!parser.is_done() && buffer_.size() - consumed >= size_min) {
    // Beast does not limit size lines and trailers. One that overflows this window is too long.
    std::string_view window = std::string_view{buffer_}.substr(consumed, http_head_size_max);
    const std::size_t offered = window.size();
    const auto error = feed(parser, window);
    consumed += offered - window.size();
    if (error == http::error::need_more) {
      if (offered == http_head_size_max) return 431;
      break;
    }
    if (error == http::error::body_limit) return 413;
    if (error) return malformed("the chunked body is malformed (" + error.message() + ")");
  }
  buffer_.erase(0, consumed);
  message_->encoded_body_size += consumed;
  return message_->encoded_body_size > http_encoded_body_size_max ? 413 : 0;
}

}  // namespace parley
