// SPDX-License-Identifier: Apache-2.0
#include <nghttp2/nghttp2.h>

#include "apps/service/admission_queue.h"
#include "apps/service/disk/space_gate.h"
#include "plugins/frontend/etcd/watch_index.h"
#include "tests/fixtures/etcd_host.h"
#include "tests/unit/plugins/object/mvcc_fixture.h"

namespace parley::mvcc_test {
namespace {

using parley::testing::EtcdHost;

/// One connection, which like etcd's Go client sends a URL as its authority.
class GrpcClient {
 public:
  struct Stream {
    std::string unsent{};
    std::string received{};
    std::vector<Fields> messages{};
    std::map<std::string, std::string> headers{};
    bool reads = true;  ///< Otherwise it grants no further window.
    std::size_t ungranted = 0;

    std::string status() { return headers["grpc-status"] + ' ' + headers["grpc-message"]; }
    std::vector<std::int64_t> revisions(std::int64_t watch) const {
      std::vector<std::int64_t> all;
      for (const Fields& each : messages) {
        for (const Fields& event : each.number(2) == watch ? each.parts(11) : std::vector<Fields>{})
          all.push_back(event.part(2).number(3));
      }
      return all;
    }
  };

  explicit GrpcClient(EtcdHost& host) : id(host.connect()), host_(host) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_option* options = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, &on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &on_data);
    nghttp2_session_client_new2(&session_, callbacks, this, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, 0, nullptr, 0);
    nghttp2_session_set_local_window_size(session_, 0, 0, INT32_MAX);
  }
  ~GrpcClient() { nghttp2_session_del(session_); }
  GrpcClient(const GrpcClient&) = delete;

  int open(const std::string& method, bool needs_leader = false) {
    std::vector<std::pair<std::string, std::string>> texts{
        {":method", "POST"},
        {":scheme", "http"},
        {":path", "/etcdserverpb." + method},
        {":authority", "http://127.0.0.1:2379"},
        {"content-type", "application/grpc"},
        {"hasleader", needs_leader ? "true" : "false"}};
    std::vector<nghttp2_nv> fields;
    fields.reserve(texts.size());
    for (auto& [name, value] : texts) {
      fields.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                        reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                        0});
    }
    const nghttp2_data_provider body{{}, &read_body};
    const int stream =
        nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &body, nullptr);
    streams[stream];
    return stream;
  }
  void send(int stream, const Proto& message) {
    std::string& unsent = streams.at(stream).unsent;
    for (int shift = 32; shift >= 0; shift -= 8)
      unsent += static_cast<char>(message.bytes().size() >> shift);
    unsent += text_of(message.bytes());
    nghttp2_session_resume_data(session_, stream);
  }
  void reset(int stream) { nghttp2_submit_rst_stream(session_, 0, stream, NGHTTP2_CANCEL); }

  void exchange() {
    for (bool has_moved = true; has_moved;) {
      for (auto& [number, stream] : streams) {
        if (stream.reads && stream.ungranted > 0)
          nghttp2_session_consume_stream(session_, number, std::exchange(stream.ungranted, 0));
      }
      has_moved = false;
      const std::uint8_t* bytes = nullptr;
      for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;
           has_moved = true)
        host_.clients.at(id).input += text_of({bytes, static_cast<std::size_t>(size)});
      host_.settle();
      const std::string received = host_.read(id);
      nghttp2_session_mem_recv(session_, view_of(received).data(), received.size());
      has_moved = has_moved || !received.empty();
    }
  }
  Stream& call(const std::string& method, const Proto& request, bool needs_leader = false) {
    const int stream = open(method, needs_leader);
    send(stream, request);
    exchange();
    return streams.at(stream);
  }
  Stream& watch(const Proto& creation, bool needs_leader = false) {
    return call("Watch/Watch", step(1, creation), needs_leader);
  }

  const ConnectionId id;
  std::map<int, Stream> streams;

 private:
  static Stream& stream_of(void* user, int number) {
    return static_cast<GrpcClient*>(user)->streams.at(number);
  }
  static int on_header(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                       const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                       std::size_t value_size, std::uint8_t /*flags*/, void* user) {
    stream_of(user, frame->hd.stream_id).headers[std::string{text_of({name, name_size})}] =
        text_of({value, value_size});
    return 0;
  }
  static int on_data(nghttp2_session* /*session*/, std::uint8_t /*flags*/, int number,
                     const std::uint8_t* data, std::size_t size, void* user) {
    Stream& stream = stream_of(user, number);
    stream.ungranted += size;
    stream.received += text_of({data, size});
    while (stream.received.size() >= 5) {
      std::size_t length = 0;
      for (const std::uint8_t byte : view_of(stream.received).first(5)) length = length << 8 | byte;
      if (stream.received.size() < 5 + length) break;
      stream.messages.emplace_back(stream.received.substr(5, length));
      stream.received.erase(0, 5 + length);
    }
    return 0;
  }
  static ssize_t read_body(nghttp2_session* /*session*/, int number, std::uint8_t* room,
                           std::size_t size, std::uint32_t* /*flags*/,
                           nghttp2_data_source* /*source*/, void* user) {
    std::string& unsent = stream_of(user, number).unsent;
    size = unsent.copy(reinterpret_cast<char*>(room), size);
    unsent.erase(0, size);
    return size == 0 ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(size);
  }

  EtcdHost& host_;
  nghttp2_session* session_ = nullptr;
};

std::vector<std::int64_t> revisions_between(std::int64_t first, std::int64_t last) {
  std::vector<std::int64_t> all;
  for (; first <= last; ++first) all.push_back(first);
  return all;
}

struct EtcdFrontendTest : ::testing::Test {
  EtcdHost host;
  GrpcClient client{host};

  void write_elsewhere(std::string_view name, std::string_view value = "v") {
    host.apply(method_of(Op::Put, put(name, value)));
  }
  std::string http(const std::string& request) {
    const ConnectionId id = host.connect();
    host.clients.at(id).input = request;
    host.settle();
    return host.read(id);
  }
};

TEST_F(EtcdFrontendTest, TheRequestsOfOneTurnShareACall) {
  for (const char* method : {"KV/Put", "KV/Range"}) {
    client.exchange();
    const std::size_t before = host.calls_count;
    for (int i = 0; i < 64; ++i) client.send(client.open(method), key("k"));
    client.exchange();
    EXPECT_EQ(host.calls_count, before + 1);
    EXPECT_EQ(client.streams.rbegin()->second.status(), "0 ");
    EXPECT_EQ(client.streams.rbegin()->second.messages.at(0).revision(), 65);
  }
}

TEST_F(EtcdFrontendTest, AReplicaThatLagsHidesNoWrite) {
  host.set_replica(EtcdHost::Replica::Frozen);
  client.call("KV/Put", put("k", "own"));
  EXPECT_EQ(client.call("KV/Range", key("k").add(7, 1)).messages.at(0).part(2).text(5), "own");
  write_elsewhere("k", "other");
  EXPECT_EQ(client.call("KV/Range", key("k")).messages.at(0).part(2).text(5), "other");
}

TEST_F(EtcdFrontendTest, AWatchOnAGatewayBeginsNowAndIsWokenByEvents) {
  host.set_replica(EtcdHost::Replica::Frozen);
  client.call("KV/Put", key("k"));
  write_elsewhere("k");
  const GrpcClient::Stream& watch = client.watch(key("k"));
  EXPECT_EQ(watch.messages.at(0).revision(), 3);
  host.set_replica(EtcdHost::Replica::None);
  write_elsewhere("k");
  client.exchange();
  EXPECT_EQ(watch.revisions(0), revisions_between(4, 4));
}

TEST_F(EtcdFrontendTest, AConnectionOutlastsManyShortWatchesAndKeepsNothingOfThem) {
  for (int i = 0; i < 1'500; ++i) {
    ASSERT_EQ(client.watch(key("k")).messages.size(), 1U) << i;
    client.reset(client.streams.begin()->first);
    client.streams.clear();
  }
  client.exchange();
  EXPECT_EQ(host.clients.at(client.id).buffered, 0U);
}

TEST_F(EtcdFrontendTest, ASlowWatchDelaysNoOtherAndMissesNothing) {
  GrpcClient::Stream& slow = client.watch(key("k"));
  GrpcClient::Stream& lost = client.watch(key("k"));
  const GrpcClient::Stream& fast = client.watch(key("k"));
  slow.reads = lost.reads = false;
  for (int i = 0; i < 60; ++i) {
    write_elsewhere("k", std::string(100'000, 'v'));
    client.exchange();
  }
  EXPECT_EQ(fast.revisions(0), revisions_between(2, 61));
  EXPECT_GT(host.clients.at(client.id).buffered, 2U << 20);
  EXPECT_LT(host.clients.at(client.id).buffered, 3U << 20);
  client.send(1, step(3, {}));
  slow.reads = true;
  client.exchange();
  EXPECT_EQ(slow.revisions(0), revisions_between(2, 61));
  EXPECT_EQ(std::pair(slow.messages.back().number(2), slow.messages.back().revision()),
            (std::pair<std::int64_t, std::int64_t>{-1, 61}));
  client.call("KV/Compact", Proto{}.add(1, 50).add(2, 1));
  lost.reads = true;
  client.exchange();
  EXPECT_EQ(lost.revisions(0), revisions_between(2, lost.revisions(0).back()));
  EXPECT_EQ(lost.messages.back().number(5), 50);
}

TEST_F(EtcdFrontendTest, ProgressWaitsForEveryWatchOfItsStream) {
  const GrpcClient::Stream& stream = client.watch(key("a").add(4, 1));
  for (int i = 0; i < 30; ++i) write_elsewhere("b", std::string(50'000, 'v'));
  client.send(1, step(1, key("b").add(3, 1)));
  client.send(1, step(3, {}));
  client.exchange();
  EXPECT_EQ(stream.revisions(1), revisions_between(2, 31));
  EXPECT_EQ(stream.messages.back().number(2), -1);
  host.pass(11s);
  client.exchange();
  EXPECT_EQ(stream.messages.back().number(2), 0);
  EXPECT_EQ(stream.messages.back().revision(), 31);
}

TEST_F(EtcdFrontendTest, OnlyFragmentsSplitARevision) {
  for (const char* name : {"k1", "k2", "k3"}) write_elsewhere(name, std::string(1 << 20, 'v'));
  const GrpcClient::Stream& whole = client.watch(all_keys().add(6, 1));
  const GrpcClient::Stream& split = client.watch(all_keys().add(6, 1).add(8, 1));
  const GrpcClient::Stream& filtered = client.watch(all_keys().add(5, "\1"));
  client.call("KV/DeleteRange", all_keys());
  EXPECT_EQ(whole.messages.size(), 2U);
  ASSERT_EQ(split.messages.size(), 4U);
  EXPECT_EQ(split.messages[2].number(7) - split.messages[3].number(7), 1);
  EXPECT_EQ(split.revisions(0), whole.revisions(0));
  EXPECT_EQ(filtered.messages.size(), 1U);
}

TEST_F(EtcdFrontendTest, AnImportEndsEveryWatchAsCompacted) {
  Bytes exported;
  host.store.export_snapshot(exported);
  write_elsewhere("k");
  const GrpcClient::Stream& watch = client.watch(key("k"));
  ASSERT_TRUE(host.store.import_snapshot(exported));
  client.exchange();
  EXPECT_GT(watch.messages.back().number(5), 1'000'000'000);
}

TEST_F(EtcdFrontendTest, AnIdleFrontendEndsALeaseAndThenLogsNothing) {
  client.call("Lease/LeaseGrant", Proto{}.add(1, 2).add(2, 1));
  client.call("KV/Put", key("k").add(3, 1));
  const GrpcClient::Stream& watch = client.watch(key("k"));
  host.pass(3s);
  client.exchange();
  EXPECT_EQ(watch.revisions(0), revisions_between(3, 3));
  const std::size_t calls = host.calls_count;
  host.pass(10s);
  EXPECT_EQ(host.calls_count, calls);
}

TEST_F(EtcdFrontendTest, EveryFailureHasEtcdsStatus) {
  using Kind = CallResultKind;
  const std::vector<std::pair<CallResult, std::string>> rows{
      {{Kind::Unknown}, "14 etcdserver: request timed out"},
      {{Kind::Ok, to_bytes("garbage")}, "14 etcdserver: request timed out"},
      {{Kind::NotApplied, to_bytes("no quorum")}, "14 etcdserver: no leader"},
      {{Kind::NotApplied, to_bytes(AdmissionQueue::overloaded)}, "8 etcdserver: too many requests"},
      {{Kind::NotSupported, to_bytes(no_space_error("r1", 1))},
       "8 etcdserver: mvcc: database space exceeded"}};
  for (const auto& [result, status] : rows) {
    host.failure = result;
    EXPECT_EQ(client.call("KV/Put", key("k")).status(), status);
    EXPECT_EQ(client.watch(key("k")).status(), "14 etcdserver: request timed out");
  }
  host.failure.reset();
  EXPECT_EQ(client.call("KV/Put", put("k", std::string(2 << 20, 'v'))).status(),
            "8 grpc: received message larger than max (2097160 vs. 2097152)");
  EXPECT_EQ(client.call("Cluster/MemberAdd", {}).status(),
            "12 Parley changes its members with `parley grow` and `parley apply`");
  GrpcClient::Stream& guarded = client.watch(key("k"), true);
  GrpcClient::Stream& patient = client.watch(key("k"));
  host.is_ready = false;
  host.pass(4s);
  client.exchange();
  EXPECT_EQ(guarded.status(), "14 etcdserver: no leader");
  EXPECT_EQ(patient.status(), " ");
  EXPECT_TRUE(http("GET /health HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 503"));
  EXPECT_TRUE(http("GET /health?serializable=true HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 200"));
  const Fields status = client.call("Maintenance/Status", {}).messages.at(0);
  EXPECT_EQ(std::tuple(status.part(1).number(4), status.number(3), status.number(4)),
            std::tuple(1, 1, 0));
  host.stop();
  client.exchange();
  EXPECT_EQ(patient.status(), "14 etcdserver: server stopped");
}

TEST_F(EtcdFrontendTest, UnreadRepliesHoldFurtherOnesButNoRenewal) {
  for (const char* name : {"k1", "k2", "k3"}) write_elsewhere(name, std::string(1 << 20, 'v'));
  const int large = client.open("KV/Range");
  client.streams.at(large).reads = false;
  client.send(large, all_keys());
  client.exchange();
  const GrpcClient::Stream& held = client.call("KV/Range", all_keys());
  EXPECT_EQ(client.call("Lease/LeaseKeepAlive", Proto{}.add(1, 1)).messages.size(), 1U);
  EXPECT_TRUE(held.headers.empty());
  client.streams.at(large).reads = true;
  client.exchange();
  EXPECT_EQ(held.messages.size(), 1U);
}

TEST_F(EtcdFrontendTest, OneChangeForManyWatchesIsNotBufferedForAllAtOnce) {
  for (int i = 0; i < 80; ++i) client.watch(key("k"));
  write_elsewhere("k", std::string(1 << 20, 'v'));
  host.turn();
  EXPECT_LT(host.clients.at(client.id).buffered, 70U << 20);
  client.exchange();
  for (const auto& [number, stream] : client.streams) EXPECT_EQ(stream.revisions(0).size(), 1U);
}

TEST_F(EtcdFrontendTest, APageThatEndsEarlyForItsManyWatchesSkipsNoRevision) {
  for (int i = 0; i < 40; ++i) client.watch(key("k"));
  for (int i = 0; i < 4; ++i) write_elsewhere("k", std::string(120'000, 'v'));
  client.exchange();
  for (const auto& [number, stream] : client.streams)
    EXPECT_EQ(stream.revisions(0), revisions_between(2, 5));
}

TEST_F(EtcdFrontendTest, AConnectionHasABoundedNumberOfPendingRequests) {
  host.holds_calls = true;
  const int stream = client.open("Lease/LeaseKeepAlive");
  for (int i = 0; i < 17'000; ++i) client.send(stream, Proto{}.add(1, 1));
  client.exchange();
  EXPECT_EQ(client.streams.at(stream).status(), "8 etcdserver: too many requests");
}

TEST_F(EtcdFrontendTest, JsonHasTheFormOfEtcdsGateway) {
  const auto post = [](const std::string& path, const std::string& body) {
    return "POST " + path + " HTTP/1.1\r\nContent-Length: " + std::to_string(body.size()) +
           "\r\n\r\n" + body;
  };
  const std::vector<std::pair<std::string, std::string>> rows{
      {post("/v3/lease/grant", R"({"TTL":60,"ID":"7"})"),
       R"("raft_term":"2"},"ID":"7","TTL":"60"})"},
      {post("/v3/kv/put", R"({"key":"YQ==","value":"_w","lease":7,"other":[]})"),
       R"("revision":"2")"},
      {post("/v3beta/kv/range", R"({"key":"AA==","rangeEnd":"AA==","sort_order":"DESCEND"})"),
       R"("kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1",)"
       R"("value":"/w==","lease":"7"}],"count":"1"})"},
      {post("/v3/kv/txn", R"({"compare":[{"target":"MOD","key":"YQ==","mod_revision":"2"}],)"
                          R"("success":[{"request_delete_range":{"key":"YQ=="}}]})"),
       R"("succeeded":true,"responses":[{"response_delete_range":{"header":{"revision":"3"},"deleted":"1"}}]})"},
      {post("/v3/watch", R"({"create_request":{"key":"YQ==","start_revision":3}})"),
       R"("events":[{"type":"DELETE","kv":{"key":"YQ==","mod_revision":"3"}}]}})"
       "\n\r\n"},
      {post("/v3/lease/keepalive", R"({"ID":7} {"ID":8})"), "\"ID\":\"8\"}}\n\r\n0\r\n\r\n"},
      {post("/v3/kv/lease/revoke", R"({"ID":8})"),
       R"({"error":"etcdserver: requested lease not found","code":5,)"},
      {post("/v3/cluster/member/list", ""), R"("name":"r2","clientURLs":["https://b:2379"]}]})"},
      {post("/v3/kv/put", R"({"key":"a b"})"), "key: expected a string in base64"},
      {post("/v3/kv/put", std::string(5'000, '{')), "expected a JSON object"},
      {post("/v3/auth/enable", "{}"), "HTTP/1.1 501"},
      {"GET /v3/kv/range HTTP/1.1\r\n\r\n", "HTTP/1.1 405"},
      {"GET /version HTTP/1.1\r\n\r\nGET /health HTTP/1.0\r\n\r\n", R"({"health":"true")"},
      {"POST /v3/kv/range HTTP/1.1\r\nTransfer-Encoding: "
       "chunked\r\n\r\n3\r\n{\"k\r\nb\r\ney\":\"YQ==\"}\r\n0\r\n\r\n",
       "HTTP/1.1 200"},
      {"POST /v3/kv/put HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
       "HTTP/1.1 400"}};
  for (const auto& [request, expected] : rows) {
    const std::string response = http(request);
    EXPECT_NE(response.find(expected), std::string::npos) << request.substr(0, 200) << '\n'
                                                          << response;
  }
}

TEST(WatchIndexTest, ItFindsEveryRangeOfAKey) {
  const std::vector<std::string> keys{{'\0'},  "a",  "a/", "a/b", "a0",
                                      "a\xFF", "ab", "b",  "b0",  "c"};
  for (const std::string& first : keys) {
    for (const std::string& end : keys) {
      etcd::WatchIndex index;
      const mvcc::KeyRange range{first, end == "c" ? "" : std::string_view{end}};
      index.add(range, 1);
      for (const std::string& changed : keys) {
        bool is_found = false;
        index.visit_candidates(changed, [&](std::uint64_t) { is_found = true; });
        EXPECT_TRUE(is_found || !range.contains(changed)) << first << ' ' << end << ' ' << changed;
      }
      index.remove(range, 1);
      EXPECT_TRUE(index.empty());
    }
  }
}

}  // namespace
}  // namespace parley::mvcc_test
