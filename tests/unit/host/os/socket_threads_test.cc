// SPDX-License-Identifier: Apache-2.0
//
// What a connection may rely on, whichever thread makes the system calls of its socket.
#include "apps/host/os/socket_threads.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <thread>

#include "apps/host/os/socket.h"
#include "core/base/duration.h"

namespace parley::socket_threads_test {
namespace {

class SocketThreadsTest : public ::testing::Test {
 protected:
  SocketThreadsTest() { threads_.set_count(1); }
  ~SocketThreadsTest() override { ::close(client_); }

  void open() {
    std::array<int, 2> ends{};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    client_ = ends[0];
    socket_ = threads_.open(ends[1], {[this] { loop_.stop(); }, [this] { loop_.stop(); }});
  }
  /// What has reached the client by now.
  std::string received() const {
    std::string text;
    std::array<std::uint8_t, 1 << 16> room{};
    for (std::ptrdiff_t size = 0; (size = read_some(client_, room)) > 0;)
      text += text_of(ByteView{room}.first(static_cast<std::size_t>(size)));
    return text;
  }
  void send(std::string bytes, bool is_urgent = false) { socket_->send(bytes, is_urgent); }

  EventLoop loop_;
  std::size_t spare_ = 0;
  SocketThreads threads_{loop_, [this] { return spare_; }};
  int client_ = -1;
  std::unique_ptr<ClientSocket> socket_;
};

TEST_F(SocketThreadsTest, AThreadReadsOnlyWhatIsAccountedForOrSpare) {
  for (const auto& [spare, taken] : {std::pair{0U, 100U}, {50U, 150U}, {5'000U, 1'000U}}) {
    spare_ = spare;
    socket_.reset();
    ::close(client_);
    threads_.set_count(0);
    threads_.set_count(1);
    open();
    ASSERT_TRUE(write_whole(client_, view_of(std::string(2'000, 'x'))));
    socket_->await_readable({.wanted = 1'000, .assured = 100});
    loop_.run();
    EXPECT_EQ(socket_->received_bytes(), taken);
  }
}

TEST_F(SocketThreadsTest, TheSocketsOfAThreadShareItsSpareBytes) {
  spare_ = 50;
  const auto open_with_input = [this] {
    open();
    EXPECT_TRUE(write_whole(client_, view_of(std::string(2'000, 'x'))));
    socket_->await_readable({.wanted = 1'000, .assured = 100});
  };
  open_with_input();
  const std::unique_ptr<ClientSocket> first = std::move(socket_);
  const int first_client = client_;
  // The thread gets both orders together, and so reads both sockets before it reports.
  open_with_input();
  while (first->received_bytes() == 0 || socket_->received_bytes() == 0) loop_.run();
  EXPECT_EQ(first->received_bytes() + socket_->received_bytes(), 250U);
  ::close(first_client);
}

TEST_F(SocketThreadsTest, InputIsKnownWhileItIsBetweenTheThreads) {
  open();
  socket_->await_readable({8, 8});
  loop_.post([this] { loop_.stop(); });
  loop_.run();
  EXPECT_FALSE(socket_->has_input());
  ASSERT_TRUE(write_whole(client_, view_of("request")));
  while (has_queued_input(socket_->fd())) std::this_thread::yield();
  EXPECT_TRUE(socket_->has_input());
  loop_.run();
  std::array<std::uint8_t, 8> room{};
  EXPECT_EQ(socket_->read(room), 7);
  EXPECT_FALSE(socket_->has_input());
}

TEST_F(SocketThreadsTest, AnUrgentReplyIsWrittenAtOnceButOvertakesNothing) {
  open();
  send("job", true);
  EXPECT_EQ(received(), "job");
  send("first ");
  send("second", true);
  EXPECT_EQ(socket_->unsent_bytes(), 12U);
  socket_->await_writable();
  loop_.run();
  EXPECT_EQ(socket_->unsent_bytes(), 0U);
  EXPECT_EQ(received(), "first second");
}

TEST_F(SocketThreadsTest, UnsentBytesCountUntilTheClientHasTakenThem) {
  open();
  const std::string reply(std::size_t{4} << 20, 'x');
  send(reply);
  std::string got;
  while (socket_->flush() == ClientSocket::Flow::Full) {
    EXPECT_TRUE(socket_->is_full());
    socket_->await_writable();
    LoopTimer reading{loop_, [&] { loop_.stop(); }};
    reading.start_after(1ms);
    loop_.run();
    EXPECT_TRUE(!got.empty() || socket_->unsent_bytes() == reply.size());
    got += received();
  }
  EXPECT_TRUE(got + received() == reply);
}

TEST_F(SocketThreadsTest, RepliesPrecedeTheEndEvenIfTheLoopHasStopped) {
  open();
  send("last");
  socket_.reset();
  threads_.set_count(0);
  EXPECT_EQ(received(), "last");
}

TEST(SocketThreadsCountTest, ItFollowsTheCores) {
  for (const auto& [cores, threads] :
       {std::pair{1U, 0U}, {2U, 0U}, {3U, 1U}, {4U, 1U}, {8U, 3U}, {64U, 4U}})
    EXPECT_EQ(socket_threads_for(cores), threads) << cores;
}

}  // namespace
}  // namespace parley::socket_threads_test
