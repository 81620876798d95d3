// SPDX-License-Identifier: Apache-2.0
//
// Sessions whose calls go through one batcher to the real key-value object.
#include "apps/kv/call_batcher.h"

#include <gtest/gtest.h>

#include "plugins/object/kv/kv.h"
#include "tests/unit/kv/fake_store.h"

namespace parley::resp::call_batcher_test {
namespace {

using test::request;

/// A connection without a socket or budgets.
struct Peer final : CallBatcher::Caller, std::enable_shared_from_this<Peer> {
  Peer(Object& object, CallBatcher& shared) : client(object), batcher(shared) {}

  void send(std::string_view bytes) {
    client.session.receive(view_of(bytes));
    advance();
  }
  void advance() {
    std::optional<Ask> ask = client.session.advance();
    said += std::exchange(client.session.output(), {});
    if (!ask && client.session.pauses()) return advance();
    if (ask) resubmit(*std::move(ask));
  }
  void answer(std::optional<ByteView> value) override {
    client.session.answer(value);
    advance();
  }
  void refuse(std::string_view why) override {
    client.session.refuse(why);
    advance();
  }
  void resubmit(Ask ask) override {
    if (ask.batchable > 0) return batcher.add(weak_from_this(), std::move(ask));
    client.serve(ask);
    advance();
  }

  test::Client client;
  CallBatcher& batcher;
  std::string said;
};

class CallBatcherTest : public ::testing::Test, public CallBatcher::Host {
 protected:
  CallBatcherTest() { object_.set_cluster_version(cluster_version_supported); }

  void call(Bytes value, std::size_t reply_limit, std::function<bool()> /*is_awaited*/,
            ObjectService::Done answer) override {
    if (reply_limit > 0) value = with_reply_limit(value, reply_limit, 0);
    stamp_call(value, parts_of_call(value).timeout, now_ms_);
    calls_.push_back(decode_call(value).value());
    unanswered_.push_back(std::move(answer));
  }
  Duration now() const override { return now_; }
  void wake_after(Duration delay) override { wake_at_ = now_ + delay; }
  void post(std::function<void()> task) override { tasks_.push_back(std::move(task)); }
  void observe_call(Duration /*took*/) override {}
  std::size_t write_batch_bytes_max() const override { return write_batch_bytes_max_; }

  Peer& connect() { return *peers_.emplace_back(std::make_shared<Peer>(object_, batcher_)); }
  Peer& send(std::string_view bytes) {
    Peer& peer = connect();
    peer.send(bytes);
    return peer;
  }
  void end_wake_up() {
    for (const auto& task : std::exchange(tasks_, {})) task();
  }
  void answer_next(CallResultKind kind = CallResultKind::Ok) {
    end_wake_up();
    ASSERT_LT(answered_, calls_.size());
    const std::size_t at = answered_++;
    const Bytes value = kind == CallResultKind::Ok ? object_.apply(calls_[at].method) : Bytes{};
    const SharedBytes result{encode_result({kind, value})};
    const ObjectService::Done done = std::exchange(unanswered_[at], {});
    Bytes made = encode_call(calls_[at]);
    if (log_time_if_asked(made, result.view())) return call(made, 0, {}, done);
    done({result});
  }
  void answer_all() {
    for (end_wake_up(); answered_ < calls_.size(); end_wake_up()) answer_next();
  }
  void store(const Words& words) { static_cast<void>(object_.apply(encode_words(1'000, words))); }

  kv::KeyValues object_;
  std::vector<std::function<void()>> tasks_;
  CallBatcher batcher_{*this};
  std::vector<std::shared_ptr<Peer>> peers_;
  std::vector<Call> calls_;
  std::vector<ObjectService::Done> unanswered_;
  Duration now_ = 1s;
  Duration wake_at_{};
  std::size_t answered_ = 0;
  std::size_t write_batch_bytes_max_ = SIZE_MAX;
  std::uint64_t now_ms_ = 1'000;
};

TEST_F(CallBatcherTest, OneWakeUpMakesOneReadAndOneWrite) {
  store({"SET", "text", "x"});
  Peer& single = send("INCR n\r\n");
  Peer& reader = send("GET text\r\n");
  Peer& failing = send("INCR text\r\n");
  Peer& pipeline = send("INCR n\r\nGET n\r\nINCR n\r\n");
  Peer& elsewhere = send("HELLO 3\r\nSELECT 9\r\nGET text\r\nEXISTS text\r\n");
  elsewhere.said.clear();
  answer_all();
  ASSERT_EQ(calls_.size(), 2u);
  EXPECT_EQ(calls_[0].mode, CallMode::AtLeastOnce);
  EXPECT_EQ(calls_[1].mode, CallMode::ExactlyOnce);
  EXPECT_EQ(single.said, ":1\r\n");
  EXPECT_EQ(reader.said, "$1\r\nx\r\n");
  EXPECT_EQ(failing.said, "-ERR value is not an integer or out of range\r\n");
  EXPECT_EQ(pipeline.said, ":2\r\n$1\r\n2\r\n:3\r\n");
  EXPECT_EQ(elsewhere.said, "_\r\n:0\r\n");
}

TEST_F(CallBatcherTest, CommandsBeyondTheCallsInFlightFormOneBatch) {
  for (std::size_t i = 0; i < CallBatcher::calls_max + 10; ++i) {
    send("INCR n\r\n");
    end_wake_up();
  }
  EXPECT_EQ(calls_.size(), CallBatcher::calls_max);
  answer_all();
  EXPECT_EQ(calls_.size(), CallBatcher::calls_max + 1);
  EXPECT_EQ(peers_.back()->said, ":" + std::to_string(peers_.size()) + "\r\n");
}

TEST_F(CallBatcherTest, ACommandThatIsAloneIsNotWrapped) {
  send("SET k v\r\n");
  answer_all();
  EXPECT_EQ(calls_.at(0).method, encode_command({1'000, {"SET", "k", "v"}}));
}

TEST_F(CallBatcherTest, WritesBehindLargeRepliesRunExactlyOnce) {
  const std::string value(600'000, 'x');
  const std::string reply = "$600000\r\n" + value + "\r\n";
  store({"SET", "large", value});
  Peer& greedy = send("INCR n\r\nGET large\r\nGET large\r\nGET large\r\nINCR n\r\n");
  Peer& modest = send("INCR n\r\n");
  answer_all();
  EXPECT_EQ(modest.said, ":2\r\n") << "it goes before the rest of the pipeline";
  EXPECT_TRUE(greedy.said == ":1\r\n" + reply + reply + reply + ":3\r\n");
}

TEST_F(CallBatcherTest, ANewCommandDoesNotQueueBehindTheRestOfALargeBatch) {
  store({"SET", "large", std::string(2'000'000, 'x')});
  for (int i = 0; i < 5; ++i) send("GET large\r\n");
  answer_next();
  Peer& late = send("GET small\r\n");
  answer_next();
  answer_next();
  EXPECT_EQ(late.said, "$-1\r\n");
}

TEST_F(CallBatcherTest, OneWriteLogsTheTimeForAllReads) {
  store({"SET", "k", "v", "PX", "10"});
  now_ms_ += 1'000;
  Peer& first = send("GET k\r\n");
  Peer& second = send("EXISTS k\r\n");
  answer_all();
  ASSERT_EQ(calls_.size(), 2u);
  EXPECT_EQ(calls_[1].mode, CallMode::ExactlyOnce);
  EXPECT_EQ(first.said + second.said, "$-1\r\n:0\r\n");
}

TEST_F(CallBatcherTest, EveryClientLearnsWhetherItsCommandsWereApplied) {
  Peer& first = send("SET a 1\r\n");
  Peer& second = send("GET a\r\n");
  Peer& third = send("GET b\r\n");
  Peer& fourth = send("SET b 1\r\n");
  answer_next(CallResultKind::Unknown);
  answer_next(CallResultKind::Unknown);
  for (const Peer* writer : {&first, &fourth}) EXPECT_TRUE(writer->said.starts_with("-UNKNOWN"));
  for (const Peer* reader : {&second, &third})
    EXPECT_TRUE(reader->said.ends_with("not applied\r\n"));
}

TEST_F(CallBatcherTest, ARefusedBatchIsRepeatedForEachClientAlone) {
  Peer& first = send("INCR n\r\n");
  Peer& second = send("INCR n\r\n");
  first.client.next = {CallResultKind::NotSupported};
  answer_next(CallResultKind::NotSupported);
  EXPECT_EQ(first.said, "-ERR not supported by backend none\r\n");
  EXPECT_EQ(second.said, ":1\r\n");
}

TEST_F(CallBatcherTest, AClientThatHasLeftDoesNotShiftTheReplies) {
  send("INCR n\r\nINCR n\r\n");
  Peer& staying = send("INCR n\r\n");
  peers_.front().reset();
  answer_all();
  EXPECT_EQ(staying.said, ":3\r\n");
}

TEST_F(CallBatcherTest, AShortTimeoutIsNotImposedOnOthers) {
  Peer& hurried = connect();
  hurried.client.facts.request_timeout = 60s;
  Peer& patient = connect();
  patient.client.facts.request_timeout = 3600s;
  hurried.send("SET a 1\r\n");
  patient.send("SET b 1\r\n");
  answer_all();
  ASSERT_EQ(calls_.size(), 2u);
  EXPECT_GT(calls_[1].timeout, 60s);
}

TEST_F(CallBatcherTest, OnlyCallsThatMayHaveLargeRepliesWaitForEachOther) {
  for (std::size_t i = 0; i < CallBatcher::unbounded_calls_max + 5; ++i) {
    Peer& peer = connect();
    peer.client.facts.request_timeout = 3600s;
    peer.send("GET k\r\n");
    end_wake_up();
  }
  EXPECT_EQ(calls_.size(), CallBatcher::unbounded_calls_max);
  send("EXISTS k\r\n");
  end_wake_up();
  EXPECT_EQ(calls_.size(), CallBatcher::unbounded_calls_max + 1);
  answer_all();
  EXPECT_EQ(calls_.size(), CallBatcher::unbounded_calls_max + 2);
  for (const auto& peer : peers_) EXPECT_FALSE(peer->said.empty());
}

TEST_F(CallBatcherTest, ABatchIsBounded) {
  const std::string value(100'000, 'x');
  for (int i = 0; i < 8; ++i) send(request({"SET", "k", value}));
  answer_all();
  EXPECT_EQ(calls_.size(), 4u);
  for (const Call& call : calls_) EXPECT_LE(call.method.size(), CallBatcher::bytes_max);
}

TEST_F(CallBatcherTest, AThinLinkGetsSmallBatchesOfWrites) {
  write_batch_bytes_max_ = 2'500;
  for (int i = 0; i < 8; ++i) send(request({"SET", "k", std::string(1'000, 'x')}));
  answer_all();
  EXPECT_EQ(calls_.size(), 4u);
}

TEST_F(CallBatcherTest, OnASlowDiskWritersThatReturnShareOneCall) {
  batcher_.pacer().set_sync_time(20ms);
  for (int i = 0; i < 8; ++i) {
    send("SET k v\r\n");
    end_wake_up();
  }
  for (int round = 0; round < 6; ++round) {
    ASSERT_EQ(calls_.size(), answered_ + 1) << round;
    now_ += 21ms;
    answer_next();
    int replies = 0;
    for (const auto& peer : peers_) {
      end_wake_up();
      now_ += 100us;
      if (std::exchange(peer->said, {}).empty()) continue;
      ++replies;
      peer->send("SET k v\r\n");
    }
    end_wake_up();
    EXPECT_EQ(replies == 8, round >= 2) << round;
  }
}

TEST_F(CallBatcherTest, AWriteIsHeldOnlyBrieflyAndIsNotOvertaken) {
  const auto calls_after = [this](std::string_view command) {
    send(command);
    end_wake_up();
    return calls_.size();
  };
  batcher_.pacer().set_sync_time(20ms);
  EXPECT_EQ(calls_after("SET a 1\r\n"), 1u);
  EXPECT_EQ(calls_after("SET b 1\r\n"), 1u);
  EXPECT_EQ(calls_after("GET a\r\n"), 2u);
  EXPECT_EQ(wake_at_, now_ + 60ms);
  now_ = wake_at_;
  batcher_.flush_due();
  EXPECT_EQ(calls_after("SET c 1\r\n"), 3u);
  batcher_.flush();
  EXPECT_EQ(calls_.size(), 4u);
  batcher_.pacer().set_sync_time(200us);
  EXPECT_EQ(calls_after("SET d 1\r\n"), 5u);
}

TEST(WritePacerTest, CallsOverlapIfTheDiskIsNotTheLimit) {
  for (const Duration took : {Duration{6ms}, Duration{50ms}}) {
    WritePacer pacer;
    pacer.set_sync_time(5ms);
    Duration now = 1s;
    for (int call = 0; call < 10; ++call) {
      pacer.on_write(now);
      EXPECT_EQ(pacer.remaining(false, now), 0ms) << "a single client never waits";
      pacer.on_sent(now);
      now += took;
      pacer.on_answered(1, took, now);
    }
    pacer.on_sent(now);
    EXPECT_EQ(pacer.remaining(true, now) > 0ms, took == 6ms);
  }
}

TEST(CommitDelayTest, WritersThatStayAwayAreAwaitedOnce) {
  CommitDelay delay;
  delay.on_committed(1, 20ms, 100ms);
  delay.on_write(101ms);
  delay.on_committed(4, 20ms, 121ms);
  delay.on_write(122ms);
  EXPECT_EQ(delay.remaining(122ms), 4ms);
  EXPECT_EQ(delay.remaining(126ms), 0ms);
  delay.on_committed(4, 20ms, 146ms);
  EXPECT_EQ(delay.remaining(146ms), 0ms);
}

}  // namespace
}  // namespace parley::resp::call_batcher_test
