// SPDX-License-Identifier: Apache-2.0
//
// HTTP/1.1 and 1.0, one request at a time. It leaves an incomplete line, and the requests that
// follow an unanswered one, with the node. Anything malformed gets a 400 and ends the connection.
#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "plugins/frontend/etcd/http.h"

namespace parley::etcd {
namespace {

/// Of the headers of a request, and of its trailers.
constexpr std::size_t http1_head_size_max = std::size_t{64} << 10;

std::string in_lower_case(Text text) {
  std::string lower{text};
  for (char& each : lower) each = each >= 'A' && each <= 'Z' ? static_cast<char>(each + 32) : each;
  return lower;
}

Text without_blanks(Text text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t\r") + 1);
}

std::optional<std::uint64_t> parse_size(Text digits, int base) {
  std::uint64_t size = 0;
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), size, base);
  if (error != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
  return size;
}

class Http1 final : public HttpServer {
 public:
  explicit Http1(HttpHandler& handler) : handler_(handler) {}

  std::size_t receive(Text bytes) override;
  void send_head(StreamId id, int status, std::span<const Header> headers, bool has_body) override;
  void send_body(StreamId id, std::string bytes) override;
  void send_end(StreamId id, std::span<const Header> trailers) override;
  void stop() override { exchange_.closes = true; }
  void take_output(std::string& out, std::size_t size) override;
  bool is_over() const override { return stage_ == Stage::Over && buffered_bytes() == 0; }
  std::size_t backlog(StreamId /*id*/) const override { return buffered_bytes(); }
  std::size_t ended_backlog() const override { return buffered_bytes(); }
  std::size_t buffered_bytes() const override { return output_.size() - taken_; }

 private:
  enum class Stage : std::uint8_t {
    RequestLine,
    Headers,
    Content,  ///< The whole body, or one chunk.
    ChunkSize,
    ChunkEnd,
    Trailers,
    Responding,
    Over,
  };
  struct Exchange {
    RequestHead head{};
    std::size_t head_size = 0;
    std::optional<std::uint64_t> content_left{};
    bool is_chunked = false;
    bool expects_continue = false;
    bool is_old = false;  ///< HTTP/1.0, whose clients know no chunks.
    bool closes = false;
    bool sends_chunks = false;
  };

  // These return false if the request is malformed.
  bool take_line(Text line);
  bool take_request_line(Text line);
  bool take_header(Text line);
  bool begin_body();
  void end_body();
  void refuse();

  HttpHandler& handler_;
  Stage stage_ = Stage::RequestLine;
  StreamId stream_ = 1;
  Exchange exchange_;
  std::string output_;
  std::size_t taken_ = 0;
};

std::size_t Http1::receive(Text bytes) {
  if (stage_ == Stage::Over) return bytes.size();
  // A client that does not read its responses gets no further ones.
  if (stage_ == Stage::Responding ||
      (stage_ == Stage::RequestLine && buffered_bytes() > http1_head_size_max))
    return 0;
  if (stage_ == Stage::Content) {
    const Text part =
        bytes.substr(0, std::min<std::uint64_t>(bytes.size(), *exchange_.content_left));
    *exchange_.content_left -= part.size();
    handler_.on_body(stream_, part);
    if (stage_ != Stage::Content || exchange_.content_left > 0) return part.size();
    stage_ = Stage::ChunkEnd;
    if (!exchange_.is_chunked) end_body();
    return part.size();
  }
  const std::size_t room = http1_head_size_max - exchange_.head_size;
  const std::size_t end = bytes.substr(0, room).find('\n');
  if (end == Text::npos && bytes.size() < room) return 0;
  if (end != Text::npos && stage_ != Stage::ChunkSize && stage_ != Stage::ChunkEnd)
    exchange_.head_size += end + 1;
  if (end == Text::npos || !take_line(without_blanks(bytes.substr(0, end)))) refuse();
  return end == Text::npos ? bytes.size() : end + 1;
}

bool Http1::take_line(Text line) {
  switch (stage_) {
    case Stage::RequestLine:
      return line.empty() || take_request_line(line);
    case Stage::Headers:
      return line.empty() ? begin_body() : take_header(line);
    case Stage::ChunkSize:
      exchange_.content_left = parse_size(without_blanks(line.substr(0, line.find(';'))), 16);
      stage_ = exchange_.content_left > 0 ? Stage::Content : Stage::Trailers;
      return exchange_.content_left.has_value();
    case Stage::ChunkEnd:
      stage_ = Stage::ChunkSize;
      return line.empty();
    default:
      if (line.empty()) end_body();
      return true;
  }
}

bool Http1::take_request_line(Text line) {
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  if (first == last || !line.substr(last).starts_with(" HTTP/1.")) return false;
  exchange_.head.method = line.substr(0, first);
  exchange_.head.path = line.substr(first + 1, last - first - 1);
  exchange_.is_old = line.ends_with("1.0");
  exchange_.closes = exchange_.closes || exchange_.is_old;
  stage_ = Stage::Headers;
  return true;
}

bool Http1::take_header(Text line) {
  const std::size_t colon = line.find(':');
  if (colon == Text::npos) return false;
  const std::string name = in_lower_case(line.substr(0, colon));
  const std::string value = in_lower_case(without_blanks(line.substr(colon + 1)));
  exchange_.head.take_header(name, value);
  if (name == "connection" && value.contains("close")) exchange_.closes = true;
  if (name == "expect") exchange_.expects_continue = value == "100-continue";
  if (name != "content-length" && name != "transfer-encoding") return true;
  // A proxy might find the end of a request with two lengths in another place.
  if (exchange_.is_chunked || exchange_.content_left) return false;
  exchange_.is_chunked = name == "transfer-encoding";
  if (exchange_.is_chunked) return value == "chunked";
  exchange_.content_left = parse_size(value, 10);
  return exchange_.content_left.has_value();
}

bool Http1::begin_body() {
  const bool has_body = exchange_.is_chunked || exchange_.content_left > 0;
  stage_ = exchange_.is_chunked ? Stage::ChunkSize : has_body ? Stage::Content : Stage::Responding;
  if (has_body && exchange_.expects_continue) output_ += "HTTP/1.1 100 Continue\r\n\r\n";
  const StreamId id = stream_;
  handler_.on_head(id, RequestHead{exchange_.head});
  if (!has_body) handler_.on_body_ended(id);
  return true;
}

void Http1::end_body() {
  stage_ = Stage::Responding;
  handler_.on_body_ended(stream_);
}

void Http1::refuse() {
  stage_ = Stage::Over;
  output_ += "HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
  handler_.on_closed(stream_);
}

void Http1::send_head(StreamId id, int status, std::span<const Header> headers, bool has_body) {
  if (id != stream_ || stage_ == Stage::Over) return;
  // The rest of an unfinished request would look like the next one.
  exchange_.closes = exchange_.closes || stage_ != Stage::Responding;
  exchange_.sends_chunks = has_body && !exchange_.is_old &&
                           !std::ranges::contains(headers, "content-length", &Header::name);
  output_.append("HTTP/1.1 ").append(std::to_string(status));
  output_ += status == 200 ? " OK\r\n" : " Error\r\n";
  for (const Header& each : headers)
    output_.append(each.name).append(": ").append(each.value).append("\r\n");
  if (exchange_.closes) output_ += "connection: close\r\n";
  if (exchange_.sends_chunks) output_ += "transfer-encoding: chunked\r\n";
  output_ += has_body ? "\r\n" : "content-length: 0\r\n\r\n";
  if (!has_body) send_end(id, {});
}

void Http1::send_body(StreamId id, std::string bytes) {
  if (id != stream_ || stage_ == Stage::Over || bytes.empty()) return;
  if (exchange_.sends_chunks) {
    std::array<char, 16> digits{};
    output_.append(digits.begin(),
                   std::to_chars(digits.begin(), digits.end(), bytes.size(), 16).ptr);
    output_ += "\r\n";
  }
  output_ += bytes;
  if (exchange_.sends_chunks) output_ += "\r\n";
}

void Http1::send_end(StreamId id, std::span<const Header> /*trailers*/) {
  if (id != stream_ || stage_ == Stage::Over) return;
  if (exchange_.sends_chunks) output_ += "0\r\n\r\n";
  stage_ = exchange_.closes ? Stage::Over : Stage::RequestLine;
  exchange_ = {};
  stream_ = stream_ == INT32_MAX ? 1 : stream_ + 1;
  handler_.on_closed(id);
}

void Http1::take_output(std::string& out, std::size_t size) {
  const Text part = Text{output_}.substr(taken_, size);
  out += part;
  taken_ += part.size();
  if (taken_ >= buffered_bytes()) output_.substr(std::exchange(taken_, 0)).swap(output_);
}

}  // namespace

std::unique_ptr<HttpServer> make_http1(HttpHandler& handler) {
  return std::make_unique<Http1>(handler);
}

}  // namespace parley::etcd
