// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/sentinel_frontend.h"

#include <gtest/gtest.h>

namespace parley::resp::sentinel_frontend_test {
namespace {

/// One client of a Sentinel port on r1, of three nodes. A second client stays silent.
class SentinelPort final : private FrontendHost {
 public:
  explicit SentinelPort(const std::string& password = "") : password_(password) {
    frontend_->on_open(1);
    frontend_->on_open(2);
  }

  std::string ask(const std::string& line) {
    const std::string request = line + "\r\n";
    for (ByteView rest = view_of(request); !rest.empty() && !is_closed;)
      rest = rest.subspan(frontend_->on_bytes(1, rest));
    return std::exchange(output_, {});
  }
  std::string wait(Duration time) {
    now_ += time;
    frontend_->on_turn();
    return std::exchange(output_, {});
  }

  std::size_t leader = 1;
  std::string unready_because;
  bool is_closed = false;

 private:
  ClusterView view(SentinelSource::Ports ports) const {
    const std::uint16_t port = ports == SentinelSource::Ports::Redis ? 6379 : 26379;
    return {.deployment = "mymaster",
            .nodes = {{"r1", "a", port, true}, {"r2", "b", port, true}, {"r3", "c", port, true}},
            .leader = leader,
            .unready_because = unready_because,
            .members_count = 3};
  }

  void send(ConnectionId, ByteView bytes) override { output_ += text_of(bytes); }
  std::size_t unsent(ConnectionId) override { return 0; }
  void close(ConnectionId) override { is_closed = true; }
  void pause_reading(ConnectionId, bool) override {}
  void call(ByteView, bool, Done) override { ADD_FAILURE() << "a Sentinel called the store"; }
  std::optional<Bytes> read_replica(ByteView) override { return std::nullopt; }
  FrontendStatus status() const override { return {}; }
  Duration now() const override { return now_; }
  void wake_after(Duration) override {}
  void note(const NoteDeclaration&) override {}

  Password password_;
  std::string output_;
  Duration now_{};
  std::unique_ptr<Frontend> frontend_ = make_sentinel(
      *this, {[this](SentinelSource::Ports ports) { return view(ports); }, password_, "1.2.3"});
};

using Dialogue = std::initializer_list<std::pair<const char*, const char*>>;

void expect_replies(SentinelPort& port, Dialogue dialogue) {
  for (const auto& [request, part] : dialogue)
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, part, port.ask(request)) << request;
}

TEST(SentinelFrontendTest, AnswersAsRedisSentinelDoes) {
  SentinelPort port;
  expect_replies(port,
                 {{"SENTINEL get-master-addr-by-name mymaster", "$1\r\nb\r\n$4\r\n6379\r\n"},
                  {"SENTINEL REPLICAS mymaster", "$6\r\nc:6379\r\n"},
                  {"SENTINEL SENTINELS mymaster", "$4\r\nport\r\n$5\r\n26379\r\n"},
                  {"SENTINEL FAILOVER mymaster", "-ERR"},
                  {"ROLE", "*2\r\n$8\r\nsentinel\r\n*1\r\n$8\r\nmymaster\r\n"},
                  {"INFO server", "redis_mode:sentinel\r\n"},
                  {"INFO", "master0:name=mymaster,status=ok,address=b:6379,slaves=2,sentinels=3"},
                  {"AUTH data-password", "-ERR AUTH <password> called without"},
                  {"AUTH default anything", "+OK"},
                  {"CLIENT SETINFO LIB-NAME x", "+OK"},
                  {"GET k", "-ERR unknown command 'GET'"},
                  {"PUBLISH +switch-master x", "-ERR unknown command"},
                  {"HELLO 3", "%6\r\n"}});
  port.unready_because = "no quorum";
  expect_replies(port, {{"SENTINEL get-master-addr-by-name mymaster", "_\r\n"},
                        {"INFO sentinel", "status=odown"},
                        {"*1\r\n$2000", "-ERR Protocol error"}});
  EXPECT_TRUE(port.is_closed);
}

TEST(SentinelFrontendTest, WithAPasswordItTellsAStrangerNothing) {
  SentinelPort port{"secret"};
  expect_replies(port, {{"SENTINEL MASTERS", "-NOAUTH"},
                        {"SUBSCRIBE +switch-master", "-NOAUTH"},
                        {"HELLO 3", "-NOAUTH"},
                        {"HELLO 3 AUTH default wrong", "-WRONGPASS"},
                        {"AUTH other secret", "-WRONGPASS"},
                        {"INFO", "-NOAUTH"},
                        {"AUTH secret", "+OK"},
                        {"PING", "+PONG"}});
}

TEST(SentinelFrontendTest, AnnouncesANewMasterToEarlierSubscribers) {
  SentinelPort port;
  expect_replies(port, {{"SUBSCRIBE +switch-master", ":1\r\n"}, {"ROLE", "-ERR Can't execute"}});
  port.leader = 2;
  EXPECT_EQ(port.wait(200ms), "");
  expect_replies(port, {{"PSUBSCRIBE *", ":2\r\n"}});
  EXPECT_EQ(port.wait(2s),
            "*3\r\n$7\r\nmessage\r\n$14\r\n+switch-master\r\n$22\r\nmymaster b 6379 c 6379\r\n");
  EXPECT_EQ(port.wait(2s), "");
}

}  // namespace
}  // namespace parley::resp::sentinel_frontend_test
