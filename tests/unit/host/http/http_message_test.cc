// SPDX-License-Identifier: Apache-2.0
#include "apps/host/http/http_message.h"

#include <gtest/gtest.h>

#include "apps/host/http/http_parser.h"

namespace parley {
namespace {

std::optional<HttpRequest> parsed(std::string_view text) {
  HttpParser parser;
  parser.received(text);
  return parser.next();
}

int refusal_of(std::string_view text) {
  HttpParser parser;
  parser.received(text);
  EXPECT_FALSE(parser.next().has_value());
  return parser.bad();
}

TEST(HttpParserTest, ReadsMethodPathAndBody) {
  const auto request = parsed(
      "POST /objects/kv/invoke?x=1 HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nput hello");
  ASSERT_TRUE(request.has_value());
  EXPECT_EQ(request->method, "POST");
  EXPECT_EQ(request->path, "/objects/kv/invoke");
  EXPECT_EQ(request->query, "x=1");
  EXPECT_EQ(request->body, "put hello");
  EXPECT_TRUE(request->keep_alive);
}

TEST(HttpParserTest, FindsRequestsHoweverTheBytesAreCut) {
  const std::string text = "POST /a HTTP/1.1\r\nContent-Length: 2\r\n\r\nhiGET /b HTTP/1.1\r\n\r\n";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    HttpParser parser;
    std::vector<std::string> paths;
    for (const std::string& part : {text.substr(0, cut), text.substr(cut)}) {
      parser.received(part);
      while (const auto request = parser.next()) paths.push_back(request->path);
    }
    EXPECT_EQ(paths, (std::vector<std::string>{"/a", "/b"})) << "cut at " << cut;
  }
}

TEST(HttpParserTest, KnowsWhenTheConnectionEnds) {
  EXPECT_FALSE(parsed("GET / HTTP/1.1\r\nConnection: close\r\n\r\n")->keep_alive);
  EXPECT_FALSE(parsed("GET / HTTP/1.0\r\n\r\n")->keep_alive);
  EXPECT_TRUE(parsed("GET / HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n")->keep_alive);
}

TEST(HttpParserTest, SaysWhomTheCallerMeansAndWhetherAPageAsks) {
  const auto direct = parsed("GET / HTTP/1.1\r\nhost: localhost:1\r\n\r\n");
  EXPECT_EQ(direct->host, "localhost:1");
  EXPECT_FALSE(direct->origin);
  EXPECT_TRUE(parsed("GET / HTTP/1.1\r\nORIGIN: null\r\n\r\n")->origin);
}

// Names that a web page's owner chooses must not pass for this machine.
TEST(NamesLoopbackTest, OnlyThisMachinesOwnNamesDo) {
  for (const char* own :
       {"localhost", "LocalHost:9401", "127.0.0.1", "127.1.2.3:80", "[::1]", "[::1]:9401"}) {
    EXPECT_TRUE(names_loopback(own)) << own;
  }
  for (const char* other : {"", "evil.example", "localhost.evil.example", "127.0.0.1.evil.example",
                            "128.0.0.1", "[::2]", "::1", "localhost:evil", "127.0.0.1:80:80"}) {
    EXPECT_FALSE(names_loopback(other)) << other;
  }
}

TEST(HttpParserTest, RefusesWhatIsMalformed) {
  EXPECT_EQ(refusal_of("\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of("GET\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of("GET / SPDY/3\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of("GET / HTTP/2.0\r\n\r\n"), 505);
  EXPECT_EQ(refusal_of("G@T / HTTP/1.1\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of("GET nowhere HTTP/1.1\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of("GET / HTTP/1.1\r\nno colon\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of("GET / HTTP/1.1\r\nA : b\r\n\r\n"), 400);
}

// Bodies whose length two readers could understand differently smuggle requests.
TEST(HttpParserTest, RefusesBodiesOfDoubtfulLength) {
  const std::string head = "POST / HTTP/1.1\r\n";
  EXPECT_EQ(refusal_of(head + "Content-Length: -1\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of(head + "Content-Length: 1x\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of(head + "Content-Length: 1\r\nContent-Length: 1\r\n\r\na"), 400);
  EXPECT_EQ(refusal_of(head + "Content-Length: 1, 1\r\n\r\na"), 400);
  const std::string chunked = "Transfer-Encoding: chunked\r\n";
  EXPECT_EQ(refusal_of(head + chunked + "Content-Length: 1\r\n\r\n"), 400);
  EXPECT_EQ(refusal_of(head + "Content-Length: 1\r\n" + chunked + "\r\n"), 400);
  EXPECT_EQ(refusal_of(head + chunked + chunked + "\r\n"), 400);
  EXPECT_EQ(refusal_of("POST / HTTP/1.0\r\n" + chunked + "\r\n"), 400);
  EXPECT_EQ(refusal_of(head + "Transfer-Encoding: gzip\r\n\r\n"), 501);
  EXPECT_EQ(refusal_of(head + "Transfer-Encoding: gzip, chunked\r\n\r\n"), 501);
}

TEST(HttpParserTest, BoundsHeadAndBody) {
  EXPECT_EQ(refusal_of("GET /" + std::string(http_head_size_max, 'a')), 431);
  EXPECT_EQ(refusal_of("POST / HTTP/1.1\r\nContent-Length: " +
                       std::to_string(http_body_size_max + 1) + "\r\n\r\n"),
            413);
  EXPECT_EQ(refusal_of("POST / HTTP/1.1\r\nContent-Length: 99999999999999999999999\r\n\r\n"), 413);
}

TEST(HttpParserTest, TheHeadLimitCountsAllLinesHoweverTheyArrive) {
  HttpParser parser;
  std::size_t size = 0;
  for (std::string_view line = "GET / HTTP/1.1\r\n"; parser.bad() == 0; line = "A: b\r\n") {
    ASSERT_LE(size, http_head_size_max);
    size += line.size();
    parser.received(line);
    ASSERT_FALSE(parser.next());
  }
  EXPECT_EQ(parser.bad(), 431);
}

TEST(HttpParserTest, AcceptsAHeadAndABodyAtTheirLimits) {
  std::string head =
      "POST / HTTP/1.1\r\nContent-Length: " + std::to_string(http_body_size_max) + "\r\nA: ";
  head.resize(http_head_size_max, 'a');
  const auto request = parsed(head + "\r\n\r\n" + std::string(http_body_size_max, 'b'));
  ASSERT_TRUE(request);
  EXPECT_EQ(request->body.size(), http_body_size_max);
  EXPECT_EQ(refusal_of(head + "a\r\n\r\n"), 431);
}

std::string chunked_post(const std::string& chunks) {
  return "POST /a HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n" + chunks;
}

TEST(HttpParserTest, DecodesPipelinedChunkedBodiesInReadsOfAnySize) {
  const std::string text = chunked_post("0\r\n\r\n") +
                           chunked_post("3;x=y\r\nput\r\nA\r\n 123456789\r\n0\r\nA: b\r\n\r\n") +
                           chunked_post("1\r\nz\r\n0\r\n\r\n");
  for (std::size_t step = 1; step <= text.size(); ++step) {
    HttpParser parser;
    std::vector<std::string> bodies;
    for (std::size_t at = 0; at < text.size(); at += step) {
      parser.received(text.substr(at, step));
      while (const auto request = parser.next()) bodies.push_back(request->body);
    }
    EXPECT_EQ(bodies, (std::vector<std::string>{"", "put 123456789", "z"})) << "step " << step;
  }
}

TEST(HttpParserTest, TrailersDoNotCountAsHeaders) {
  const auto request =
      parsed(chunked_post("0\r\nHost: localhost\r\nAuthorization: a\r\nConnection: close\r\n\r\n"));
  ASSERT_TRUE(request);
  EXPECT_EQ(request->host, "");
  EXPECT_EQ(request->authorization, "");
  EXPECT_TRUE(request->keep_alive);
}

TEST(HttpParserTest, RefusesMalformedChunks) {
  EXPECT_EQ(refusal_of(chunked_post("x\r\na\r\n0\r\n\r\n")), 400);
  EXPECT_EQ(refusal_of(chunked_post("1\r\nab\r\n0\r\n\r\n")), 400);
  EXPECT_EQ(refusal_of(chunked_post("10000000000000001\r\na\r\n0\r\n\r\n")), 400);
}

TEST(HttpParserTest, BoundsChunkedBodiesWithoutWaitingForTheirEnd) {
  static_assert(http_body_size_max == 0x100000);
  EXPECT_EQ(refusal_of(chunked_post("100001\r\n")), 413);
  EXPECT_EQ(refusal_of(chunked_post("1\r\na\r\n100000\r\n")), 413);
  const std::string filler(http_head_size_max, 'a');
  EXPECT_EQ(refusal_of(chunked_post("1;" + filler)), 431);
  EXPECT_EQ(refusal_of(chunked_post("0\r\nA: " + filler)), 431);
  const std::string padded_chunk = "1;" + filler.substr(100) + "\r\na\r\n";
  std::string chunks;
  while (chunks.size() <= http_encoded_body_size_max + filler.size()) chunks += padded_chunk;
  EXPECT_EQ(refusal_of(chunked_post(chunks)), 413);
}

TEST(HttpParserTest, ContinueIsDueOnlyWhileAnAcceptableBodyIsOutstanding) {
  const auto is_due = [](const std::string& version, const std::string& rest) {
    HttpParser parser;
    parser.received("POST / HTTP/" + version + "\r\nExpect: 100-Continue\r\n" + rest);
    static_cast<void>(parser.next());
    const bool due = parser.take_continue();
    EXPECT_FALSE(parser.take_continue());
    return due;
  };
  EXPECT_TRUE(is_due("1.1", "Content-Length: 2\r\n\r\n"));
  EXPECT_TRUE(is_due("1.1", "Transfer-Encoding: chunked\r\n\r\n"));
  EXPECT_FALSE(is_due("1.1", "Content-Length: 2\r\n"));
  EXPECT_FALSE(is_due("1.1", "Content-Length: 2\r\n\r\nhi"));
  EXPECT_FALSE(is_due("1.1", "Content-Length: 99999999\r\n\r\n"));
  EXPECT_FALSE(is_due("1.0", "Content-Length: 2\r\n\r\n"));
}

}  // namespace
}  // namespace parley
