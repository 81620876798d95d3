// SPDX-License-Identifier: Apache-2.0
#include "apps/host/http/http_parser.h"
#include "tests/fuzz/fuzzer.h"

namespace parley::fuzz {
namespace {

/// The requests found in `text` when it arrives `step` bytes at a time, each as one string.
std::vector<std::string> http_requests_in(std::string_view text, std::size_t step) {
  HttpParser parser;
  std::vector<std::string> requests;
  for (std::size_t at = 0; at < text.size() && parser.bad() == 0; at += step) {
    parser.received(text.substr(at, step));
    while (const auto request = parser.next()) {
      requests.push_back(request->method + ' ' + request->path + ' ' + request->body);
    }
  }
  return requests;
}

}  // namespace

/// Property 1: the requests do not depend on how the bytes are split into reads.
int fuzz_http(ByteView bytes) {
  const std::string_view text = text_of(bytes);
  const std::vector<std::string> requests = http_requests_in(text, text.size());
  for (const std::size_t step : {std::size_t{1}, 2 + text.size() % 7}) {
    if (http_requests_in(text, step) != requests) return 1;
  }
  return requests.empty() ? refused : accepted;
}

std::vector<Bytes> http_seeds() {
  return {to_bytes("GET /metrics?a=b HTTP/1.0\r\nHost: localhost\r\nConnection: close\r\n\r\n"),
          to_bytes("POST /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\nhi"
                   "GET /b HTTP/1.1\r\n\r\n"),
          to_bytes("POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
          to_bytes("POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
                   "3;a=\"b\"\r\nput\r\nA\r\n 123456789\r\n0;c\r\nTrailer: d\r\n\r\n"
                   "GET /b HTTP/1.1\r\n\r\n")};
}

}  // namespace parley::fuzz
