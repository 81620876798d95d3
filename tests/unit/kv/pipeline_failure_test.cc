// SPDX-License-Identifier: Apache-2.0
//
// What follows a command that fails because of the cluster.
#include <gmock/gmock.h>

#include "tests/unit/kv/fake_store.h"

namespace parley::resp::pipeline_failure_test {
namespace {

using ::testing::EndsWith;
using ::testing::StartsWith;

class PipelineFailureTest : public ::testing::Test {
 protected:
  test::FakeObject object;
  test::Client client{object};
};

TEST_F(PipelineFailureTest, TheRestOfThePipelineIsRefusedAndTheNextOneRuns) {
  for (const CallResultKind kind : {CallResultKind::NotApplied, CallResultKind::Unknown}) {
    std::string pipeline;
    // This is more than one batch holds.
    for (int i = 0; i < 6'000; ++i) pipeline += "INCR n\r\n";
    client.next = {kind};
    const std::string replies = client.say(pipeline + "PING\r\nMULTI\r\nINCR n\r\nEXEC\r\n");
    EXPECT_EQ(std::ranges::count(replies, '-'), 6'001);
    EXPECT_THAT(replies, EndsWith("+PONG\r\n+OK\r\n+QUEUED\r\n-CLUSTERDOWN an earlier command of "
                                  "this pipeline failed, not applied\r\n"));
    EXPECT_EQ(client.say("GET n\r\n"), "$-1\r\n");
  }
}

TEST_F(PipelineFailureTest, AnOutageClosesTheConnectionWithoutAReplyAndNothingLaterRuns) {
  const std::pair<std::string, std::string> rows[] = {
      {"INCR n\r\n", ""},
      {"GET n\r\n", ""},
      {"WATCH n\r\n", ""},
      {"MULTI\r\nINCR n\r\nEXEC\r\n", "+OK\r\n+QUEUED\r\n"}};
  for (const CallResultKind kind : {CallResultKind::NotApplied, CallResultKind::Unknown}) {
    for (const auto& [failing, replies] : rows) {
      test::Client sender{object};
      sender.next = {kind};
      EXPECT_EQ(sender.say("CLIENT ON-OUTAGE CLOSE\r\n" + failing + "PING\r\nINCR later\r\n"),
                "+OK\r\n" + replies);
      EXPECT_TRUE(sender.session.closing()) << failing;
      EXPECT_EQ(sender.say("GET later\r\n"), "");
    }
  }
  client.next = {CallResultKind::NotApplied};
  EXPECT_THAT(client.say("CLIENT ON-OUTAGE CLOSE\r\nCLIENT ON-OUTAGE ERROR\r\nINCR n\r\n"),
              EndsWith("not applied\r\n"));
  EXPECT_THAT(client.say("CLIENT ON-OUTAGE WAIT\r\n"), StartsWith("-ERR"));
}

TEST_F(PipelineFailureTest, ACommandsOwnErrorStopsNothing) {
  client.next = {CallResultKind::NotSupported};
  EXPECT_THAT(client.say("GET n\r\nPING\r\nSET t x\r\nINCR t\r\nNONE\r\nINCR n\r\n"),
              EndsWith(":1\r\n"));
}

TEST_F(PipelineFailureTest, AClientThatCannotHaveNoticedIsDisconnected) {
  for (const char* pipeline : {"INCR n\r\nINC", "CLIENT REPLY OFF\r\nINCR n\r\n"}) {
    test::Client sender{object};
    sender.next = {CallResultKind::NotApplied};
    sender.say(pipeline);
    EXPECT_TRUE(sender.session.closing()) << pipeline;
  }
  const auto closes = [](const PipelineGuard::Client& sender) {
    PipelineGuard guard;
    guard.on_failure(sender, 5s);
    return guard.on_drained(false);
  };
  EXPECT_TRUE(closes({.has_unread_requests = true, .reads_replies = true, .idle_time = 5s}));
  EXPECT_TRUE(closes({.pipelines = true, .reads_replies = true, .idle_time = 1s}));
  EXPECT_FALSE(closes({.pipelines = true, .reads_replies = true, .idle_time = 5s}));
  EXPECT_FALSE(closes({.reads_replies = true}));
}

TEST_F(PipelineFailureTest, AFailedWatchAbortsOneExec) {
  const std::string transaction = "MULTI\r\nSET k 1\r\nEXEC\r\n";
  test::Client small{object, {}, {.bulk_max = 1'000, .request_max = 8'000}};
  Words too_many{"WATCH"};
  for (int i = 0; i < 100; ++i) too_many.push_back(std::to_string(i));
  small.next = {CallResultKind::Unknown};
  for (const Words& watch : {Words{"WATCH", "k"}, too_many}) {
    EXPECT_THAT(small.say(test::request(watch)), StartsWith("-"));
    EXPECT_THAT(small.say(transaction), ::testing::HasSubstr("-EXECABORT"));
    EXPECT_THAT(small.say(transaction), EndsWith("*1\r\n+OK\r\n"));
  }
  EXPECT_THAT(small.say(test::request(too_many) + "UNWATCH\r\n" + transaction),
              EndsWith("*1\r\n+OK\r\n"));
}

}  // namespace
}  // namespace parley::resp::pipeline_failure_test
