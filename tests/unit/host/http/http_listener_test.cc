// SPDX-License-Identifier: Apache-2.0
#include "apps/host/http/http_listener.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "apps/host/os/socket.h"
#include "tests/unit/host/node/host_fixture.h"

namespace parley::http_listener_test {
namespace {

/// One client connection to a listener that echoes each request's body.
class HttpListenerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(listener_.listen("127.0.0.1:0").ok());
    client_ = connect_tcp(*resolve_address(listener_.address(), true)).value();
  }
  void TearDown() override { ::close(client_); }

  void send(std::string_view text) {
    ASSERT_TRUE(host_test::run_until(loop_, [&] { return write_whole(client_, view_of(text)); }));
  }

  /// Reads at least `size` bytes, or until the listener closes the connection.
  std::string receive(std::size_t size) {
    std::string text;
    EXPECT_TRUE(host_test::run_until(loop_, [&] {
      std::array<std::uint8_t, 1024> buffer{};
      const std::ptrdiff_t count = read_some(client_, buffer);
      if (count > 0) text += text_of(ByteView{buffer}.first(static_cast<std::size_t>(count)));
      return count == 0 || text.size() >= size;
    }));
    return text;
  }

 private:
  EventLoop loop_;
  HttpListener listener_{
      loop_, "a", [](const HttpRequest& request, bool, const HttpListener::Respond& respond) {
        respond({.body = request.body});
      }};
  int client_ = -1;
};

TEST_F(HttpListenerTest, SendsContinueBeforeEachExpectedBody) {
  const std::string interim = "HTTP/1.1 100 Continue\r\n\r\n";
  const std::string response = encode_response({.body = "hi"}, true);
  for (int i = 0; i < 2; ++i) {
    send("POST / HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n");
    ASSERT_EQ(receive(interim.size()), interim);
    send("2\r\nhi\r\n0\r\n\r\n");
    ASSERT_EQ(receive(response.size()), response);
  }
}

TEST_F(HttpListenerTest, RefusesAnOversizedBodyInsteadOfSendingContinue) {
  send("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 99999999\r\n\r\n");
  EXPECT_TRUE(receive(std::string::npos).starts_with("HTTP/1.1 413 "));
}

TEST_F(HttpListenerTest, AnswersPipelinedRequestsInOrder) {
  send(
      "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"
      "POST / HTTP/1.1\r\nContent-Length: 1\r\nConnection: close\r\n\r\nb");
  EXPECT_EQ(receive(std::string::npos),
            encode_response({.body = "a"}, true) + encode_response({.body = "b"}, false));
}

TEST_F(HttpListenerTest, AnErrorAfterAHeadRequestKeepsItsBody) {
  send("HEAD / HTTP/1.1\r\n\r\nnonsense\r\n\r\n");
  EXPECT_NE(receive(std::string::npos).find("\r\n\r\nbad request: expected a request line"),
            std::string::npos);
}

TEST_F(HttpListenerTest, AMalformedHeaderIsNamedAsTheCauseButNotQuoted) {
  send("GET / HTTP/1.1\r\nAuthorization Bearer secret\r\n\r\n");
  EXPECT_TRUE(receive(std::string::npos)
                  .ends_with("\r\n\r\nbad request: expected headers of the form 'Name: value'\n"));
}

}  // namespace
}  // namespace parley::http_listener_test
