// SPDX-License-Identifier: Apache-2.0
//
// The port with real sockets, on a node whose backend commits whatever is pushed.
#include <gtest/gtest.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <deque>
#include <fstream>
#include <future>

#include "apps/host/frontend/client_ports.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/node/host.h"
#include "apps/host/redis/client_buffers.h"
#include "apps/service/resp_settings.h"
#include "core/loader/sha256.h"
#include "tests/fixtures/tls_identity.h"
#include "tests/unit/host/node/host_fixture.h"
#include "tests/unit/kv/fake_store.h"

namespace parley::resp {
namespace {

using test::FakeObject;
using test::request;

/// No agreement: one member that applies what is pushed. A push of "hang" is never
/// answered, and one of "alone" leaves this member as the only one. "pair" adds a second member.
class Local final : public Machine {
 public:
  explicit Local(const Object& initial) : object_(initial.clone()) {}
  Local(const Local& other)
      : Machine(other),
        object_(other.object_->clone()),
        branches_count_(other.branches_count_),
        methods_(other.methods_) {}

  void step(const Input& input, Effects& effects) override {
    const Submit* submit = std::get_if<Submit>(&input);
    if (submit == nullptr) return;
    Outcome outcome;
    if (submit->port == port_pull) {
      outcome.branch = ++branches_count_;
    } else if (submit->port == port_invoke) {
      const InvokeCall call = decode_invoke(submit->value).value();
      methods_[call.branch] = call.method;
    } else {
      const Branch branch = decode_push(submit->value).value().branch;
      const Bytes method = methods_.at(branch);
      methods_.erase(branch);
      const std::string last = decode_command(method)->words.back();
      if (last == "hang") return;
      if (last == "pair") effects.push_back(ChangeMembership{first_members(2, Epoch{8})});
      if (last == "alone") effects.push_back(ChangeMembership{first_members(1, Epoch{9})});
      outcome.value = object_->apply(method);
    }
    effects.push_back(Reply{submit->request, SharedBytes{encode_outcome(outcome)}});
  }
  void encode(StateWriter&) const override {}
  std::unique_ptr<Machine> clone() const override { return std::make_unique<Local>(*this); }

 private:
  static SharedMembership first_members(std::uint32_t count, Epoch epoch) {
    Membership membership{.epoch = epoch};
    for (std::uint32_t node = 0; node < count; ++node) membership.members.insert(PrincipalId{node});
    membership.order = membership.members.members();
    return std::make_shared<const Membership>(std::move(membership));
  }

  std::unique_ptr<Object> object_;
  Branch branches_count_ = 0;
  std::map<Branch, Bytes> methods_;
};

class LocalFactory final : public BackendFactory {
 public:
  std::uint32_t invokes_per_pull_max() const override { return 0; }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    return std::make_unique<Local>(spec.initial);
  }
};

class FakeFactory final : public ObjectFactory {
 public:
  std::unique_ptr<Object> create(const Config&) const override {
    return std::make_unique<FakeObject>();
  }
};

/// One node with a Redis port, running on a thread of its own; the others are
/// standbys, and never there.
class RunningPort {
 public:
  explicit RunningPort(const RespSettings& resp, std::uint32_t members = 1) : cluster_{members} {
    add<ObjectFactory>(object_, std::make_shared<FakeFactory>());
    add<BackendFactory>(backend_, std::make_shared<LocalFactory>());
    cluster_.give_addresses();
    Deployment& deployment = cluster_.deployment;
    deployment.data_dir = directory_.path();
    deployment.objects.front().object = {"fake", {}};
    deployment.objects.front().backend = {"local", {}};
    Membership& initial = deployment.objects.front().membership;
    deployment.objects.front().standby = initial.members - PrincipalSet{PrincipalId{0}};
    initial.members = {PrincipalId{0}};
    initial.order = {PrincipalId{0}};
    deployment.principals.front().resp = address_.text();
    const auto settings = std::make_shared<RespSettings>(resp);
    settings->object = "traffic";
    deployment.resp = settings;
    HostOptions options{.tables = cluster_.shared_tables(),
                        .nodes = {PrincipalId{0}},
                        .keys = [](PrincipalId) -> Result<std::unique_ptr<Keys>> {
                          return std::unique_ptr<Keys>{new host_test::NoKeys};
                        },
                        .make_client_port = make_client_ports,
                        .handle_signals = false};
    options.forces_founding = true;
    Result<std::unique_ptr<Host>> host = Host::open(std::move(options));
    if (!host) {
      error = host.error().message;
      return;
    }
    host_ = std::move(*host);
    running_ = std::async(std::launch::async, [this] { return host_->run(); });
  }
  ~RunningPort() {
    if (!running_.valid()) return;
    EXPECT_TRUE(stop().ok());
  }

  Status stop() {
    host_->stop();
    return running_.get();
  }
  std::string address() const { return address_.text(); }
  std::filesystem::path directory() const { return directory_.path(); }

  std::string error;  ///< Why it does not run.

 private:
  template <class Interface, class Factory>
  void add(const parley_plugin& plugin, std::shared_ptr<Factory> factory) {
    cluster_.catalogue.add(
        {&plugin, std::shared_ptr<void>{factory, static_cast<Interface*>(factory.get())}});
  }

  parley_plugin object_ = host_test::descriptor(PARLEY_KIND_OBJECT, "fake");
  parley_plugin backend_ = host_test::descriptor(PARLEY_KIND_BACKEND, "local");
  host_test::Cluster cluster_;
  host_test::ReservedAddress address_;
  TemporaryDirectory directory_;
  std::unique_ptr<Host> host_;
  std::future<Status> running_;
};

RespSettings direct_settings() {
  return {.object = {},
          .request_timeout = 5s,
          .clients_max = 100,
          .bulk_bytes_max = 1 << 20,
          .idle_timeout = {},
          .login_timeout = 60s,
          .auth_file = {},
          .tls_certificate_file = {},
          .tls_key_file = {},
          .io_threads = 1};
}

/// The parameter is `[resp] io_threads`.
class RespPortTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  static RespSettings settings() {
    RespSettings made = direct_settings();
    made.io_threads = GetParam();
    return made;
  }
};
INSTANTIATE_TEST_SUITE_P(Threads, RespPortTest, ::testing::Values(1, 3));

/// A client that blocks.
class Socket {
 public:
  explicit Socket(const std::string& address) {
    const SocketAddress peer = resolve_address(address, true).value();
    fd_ = ::socket(peer.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(::connect(fd_, peer.pointer(), peer.size), 0);
    const timeval patience{20, 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
  }
  ~Socket() { ::close(fd_); }
  Socket(const Socket&) = delete;

  void send(std::string_view bytes) {
    while (!bytes.empty()) {
      const auto done = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      ASSERT_GT(done, 0);
      bytes.remove_prefix(static_cast<std::size_t>(done));
    }
  }
  int fd() const { return fd_; }
  /// Effect: says nothing more.
  void end() { ::shutdown(fd_, SHUT_WR); }
  /// False: the port has hung up.
  bool try_send(std::string_view bytes) {
    return ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) > 0;
  }
  /// So many bytes, or fewer when the port hangs up.
  std::string receive(std::size_t size) {
    std::string out(size, '\0');
    std::size_t got = 0;
    while (got < size) {
      const auto done = ::recv(fd_, out.data() + got, size - got, 0);
      if (done <= 0) break;
      got += static_cast<std::size_t>(done);
    }
    out.resize(got);
    return out;
  }
  std::string receive_all() { return receive(std::size_t{1} << 24); }
  std::string ask(std::string_view bytes, std::size_t size) {
    send(bytes);
    return receive(size);
  }

 private:
  int fd_ = -1;
};

TEST_P(RespPortTest, ServesManyClientsOfOneObject) {
  RunningPort port{settings()};
  ASSERT_EQ(port.error, "");
  Socket one{port.address()};
  Socket two{port.address()};
  EXPECT_EQ(one.ask(request({"SET", "k", "v"}), 5), "+OK\r\n");
  EXPECT_EQ(two.ask("GET k\r\n", 7), "$1\r\nv\r\n");
  EXPECT_EQ(two.ask("QUIT\r\n", 100), "+OK\r\n");
  EXPECT_EQ(one.ask("PING\r\n", 7), "+PONG\r\n");
}

// Goal: the port's own replies wait for the store's, so that the client reads once.
TEST_P(RespPortTest, TheRepliesToOnePacketLeaveTogether) {
  RunningPort port{settings()};
  Socket client{port.address()};
  const auto segments = [&] {
    tcp_info state{};
    socklen_t size = sizeof(state);
    EXPECT_EQ(::getsockopt(client.fd(), IPPROTO_TCP, TCP_INFO, &state, &size), 0);
    return state.tcpi_data_segs_in;
  };
  ASSERT_EQ(client.ask("SET k 1\r\n", 5), "+OK\r\n");
  for (const auto& [requests, replies] : std::initializer_list<std::pair<std::string, std::string>>{
           {"MULTI\r\nINCR k\r\nEXEC\r\n", "+OK\r\n+QUEUED\r\n*1\r\n:2\r\n"},
           {"PING\r\nGET k\r\n", "+PONG\r\n$1\r\n2\r\n"}}) {
    const std::uint32_t before = segments();
    EXPECT_EQ(client.ask(requests, replies.size()), replies);
    EXPECT_EQ(segments() - before, 1U) << requests;
  }
}

TEST_P(RespPortTest, ALongPipelineIsAnsweredInOrder) {
  RunningPort port{settings()};
  Socket client{port.address()};
  constexpr int count = 5'000;
  std::string pipeline;
  std::string expected;
  for (int i = 1; i <= count; ++i) {
    pipeline += request({"INCR", "k"});
    expected += ":" + std::to_string(i) + "\r\n";
  }
  EXPECT_EQ(client.ask(pipeline, expected.size()), expected);
}

/// Pairs of SET and GET whose requests and replies are both too large for the sockets' buffers.
struct LargePipeline {
  LargePipeline() {
    for (int i = 0; i < 400; ++i) {
      const std::string value(100'000, static_cast<char>('a' + i % 26));
      requests += request({"SET", "k", value}) + request({"GET", "k"});
      replies += "+OK\r\n$100000\r\n" + value + "\r\n";
    }
  }
  std::string requests;
  std::string replies;
};

TEST_P(RespPortTest, APipelineThatIsSentBeforeAnyReplyIsReadIsServed) {
  RunningPort port{settings()};
  const LargePipeline pipeline;
  EXPECT_TRUE(Socket{port.address()}.ask(pipeline.requests, pipeline.replies.size()) ==
              pipeline.replies);
}

TEST_P(RespPortTest, APipelineThatIsSentBeforeAnyReplyIsReadIsServedOverTls) {
  TemporaryDirectory directory;
  const testing::TlsFiles files = testing::make_tls_files(directory.path().string());
  RespSettings secure = settings();
  secure.tls_certificate_file = files.certificate;
  secure.tls_key_file = files.key;
  RunningPort port{secure};
  Socket client{port.address()};
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free};
  const std::unique_ptr<SSL, decltype(&SSL_free)> tls{SSL_new(context.get()), SSL_free};
  SSL_set_fd(tls.get(), client.fd());
  ASSERT_EQ(SSL_connect(tls.get()), 1);
  const LargePipeline pipeline;
  std::size_t done = 0;
  ASSERT_EQ(SSL_write_ex(tls.get(), pipeline.requests.data(), pipeline.requests.size(), &done), 1);
  std::string replies(pipeline.replies.size(), '\0');
  for (std::size_t at = 0; at < replies.size(); at += done) {
    ASSERT_EQ(SSL_read_ex(tls.get(), replies.data() + at, replies.size() - at, &done), 1);
  }
  EXPECT_TRUE(replies == pipeline.replies);
}

TEST_P(RespPortTest, APipelineOverTheLimitEndsWithAnErrorAfterWholeReplies) {
  RespSettings limited = settings();
  limited.pipeline_bytes_max = 1 << 20;
  RunningPort port{limited};
  const LargePipeline pipeline;
  const std::string got = Socket{port.address()}.ask(pipeline.requests, pipeline.replies.size());
  const std::size_t error = got.find("\r\n-ERR pipeline too long: more than 1048576 bytes");
  ASSERT_NE(error, std::string::npos);
  EXPECT_TRUE(pipeline.replies.starts_with(got.substr(0, error + 2)));
  EXPECT_TRUE(got.ends_with("pipeline_max)\r\n"));
}

TEST_P(RespPortTest, AClientThatReadsWhileItSendsIsNotBoundByThePipelineLimit) {
  RespSettings limited = settings();
  limited.pipeline_bytes_max = 1 << 20;
  RunningPort port{limited};
  const LargePipeline pipeline;
  Socket client{port.address()};
  const auto sending = std::async(std::launch::async, [&] { client.send(pipeline.requests); });
  EXPECT_TRUE(client.receive(pipeline.replies.size()) == pipeline.replies);
}

TEST_P(RespPortTest, AnUnauthenticatedClientIsNotReadAhead) {
  TemporaryDirectory directory;
  RespSettings guarded = settings();
  guarded.auth_file = directory.path() / "password";
  std::ofstream{guarded.auth_file} << "secret\n";
  ::chmod(guarded.auth_file.c_str(), 0600);
  RunningPort port{guarded};
  Socket client{port.address()};
  std::string pings;
  while (pings.size() < 60'000) pings += "PING\r\n";
  constexpr std::size_t more_than_sockets_hold = std::size_t{100} << 20;
  std::size_t sent = 0;
  pollfd writable{client.fd(), POLLOUT, 0};
  while (sent < more_than_sockets_hold && ::poll(&writable, 1, 500) == 1) {
    const std::size_t at = sent % pings.size();
    const auto done =
        ::send(client.fd(), pings.data() + at, pings.size() - at, MSG_NOSIGNAL | MSG_DONTWAIT);
    ASSERT_GT(done, 0);
    sent += static_cast<std::size_t>(done);
  }
  EXPECT_LT(sent, more_than_sockets_hold);
}

TEST_P(RespPortTest, ClientsThatDoNotReadCannotStarveOneThatDoes) {
  RespSettings limited = settings();
  limited.replies_bytes_max = 4 << 20;
  limited.request_timeout = 60s;
  RunningPort port{limited};
  Socket reader{port.address()};
  const std::string value(500'000, 'x');
  ASSERT_EQ(reader.ask(request({"SET", "k", value}), 5), "+OK\r\n");
  std::string gets;
  for (int i = 0; i < 100; ++i) gets += "GET k\r\nPING\r\n";
  std::deque<Socket> idle;
  for (int i = 0; i < 20; ++i) idle.emplace_back(port.address()).send(gets);
  const std::string reply = "$500000\r\n" + value + "\r\n";
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(reader.ask("GET k\r\n", reply.size()) == reply) << i;
}

TEST(BufferLimitsTest, DefaultsFollowTheMemoryLimitAndSettingsOverrideThem) {
  const BufferLimits small = buffer_limits({}, 512 << 20);
  EXPECT_EQ(small.pipeline, 64u << 20);
  EXPECT_EQ(small.requests, 72u << 20);
  EXPECT_EQ(small.replies, 64u << 20);
  const BufferLimits large = buffer_limits({}, std::uint64_t{64} << 30);
  EXPECT_EQ(large.pipeline, 256u << 20);
  EXPECT_EQ(large.requests, 1u << 30);
  EXPECT_EQ(large.replies, 1u << 30);
  RespSettings chosen = direct_settings();
  chosen.pipeline_bytes_max = 5;
  chosen.replies_bytes_max = 7;
  EXPECT_EQ(buffer_limits(chosen, 512 << 20).pipeline, 5u);
  EXPECT_EQ(buffer_limits(chosen, 512 << 20).replies, 7u);
}

TEST(BufferLimitsTest, ANodeWithLittleMemoryTakesSmallerRequests) {
  RespSettings largest = direct_settings();
  largest.bulk_bytes_max = 64 << 20;
  EXPECT_EQ(request_limits(largest, 1 << 30).bulk_max, 64u << 20);
  EXPECT_EQ(request_limits(largest, 1 << 30).request_max, 128u << 20);
  EXPECT_EQ(request_limits(largest, 256 << 20).bulk_max, 16u << 20);
  EXPECT_EQ(request_limits(largest, 1 << 20).bulk_max, 4u << 20);
  EXPECT_EQ(request_limits(direct_settings(), 1 << 30).request_max, 2u << 20);
}

// Goal: a client that sends and does not read loses nothing.
TEST_P(RespPortTest, AClientThatDoesNotReadIsWaitedFor) {
  RunningPort port{settings()};
  Socket client{port.address()};
  const std::string value(500'000, 'x');
  EXPECT_EQ(client.ask(request({"SET", "k", value}), 5), "+OK\r\n");
  constexpr std::size_t count = 100;
  std::string pipeline;
  for (std::size_t i = 0; i < count; ++i) pipeline += "GET k\r\n";
  client.send(pipeline);
  Socket other{port.address()};
  EXPECT_EQ(other.ask("PING\r\n", 7), "+PONG\r\n");
  const std::string reply = "$500000\r\n" + value + "\r\n";
  for (std::size_t i = 0; i < count; ++i) ASSERT_EQ(client.receive(reply.size()), reply) << i;
}

// Goal: replies that fill the session, and that the socket takes at once, are no reason to
// wait for the client to say more.
TEST_P(RespPortTest, APipelineGoesOnBehindManyReplies) {
  RunningPort port{settings()};
  Socket client{port.address()};
  const std::string value(10'000, 'x');
  EXPECT_EQ(client.ask(request({"SET", "k", value}), 5), "+OK\r\n");
  const std::string reply = "$10000\r\n" + value + "\r\n";
  std::string pipeline;
  std::string expected;
  for (int i = 0; i < 300; ++i) {
    pipeline += "GET k\r\n";
    expected += reply;
  }
  EXPECT_EQ(client.ask(pipeline, expected.size()), expected);
}

// printf 'SET k v\\r\\n' | nc -N, for example.
TEST_P(RespPortTest, WhoeverSaysNothingMoreIsStillAnswered) {
  RunningPort port{settings()};
  Socket client{port.address()};
  client.send("SET k v\r\nGET k\r\nGET");
  client.end();
  EXPECT_EQ(client.receive_all(), "+OK\r\n$1\r\nv\r\n");
}

TEST_P(RespPortTest, AProtocolErrorArrivesBeforeTheEnd) {
  RunningPort port{settings()};
  Socket client{port.address()};
  client.send("*1\r\n:1\r\n" + std::string(200'000, 'x'));
  EXPECT_EQ(client.receive_all(), "-ERR Protocol error: expected '$', got ':'\r\n");
}

TEST_P(RespPortTest, ConnectionsAreBounded) {
  RespSettings few = settings();
  few.clients_max = 2;
  RunningPort port{few};
  Socket one{port.address()};
  EXPECT_EQ(one.ask("PING\r\n", 7), "+PONG\r\n");
  {
    Socket two{port.address()};
    EXPECT_EQ(two.ask("PING\r\n", 7), "+PONG\r\n");
    Socket three{port.address()};
    EXPECT_EQ(three.receive_all(), "-ERR max number of clients reached\r\n");
    EXPECT_EQ(two.ask("QUIT\r\n", 5), "+OK\r\n");
  }
  // The place is free when the port has seen the end of the second.
  std::string answer;
  for (int tries = 0; tries < 10'000 && answer != "+PONG\r\n"; ++tries) {
    Socket four{port.address()};
    four.send("PING\r\n");
    answer = four.receive(7);
  }
  EXPECT_EQ(answer, "+PONG\r\n");
}

// Goal: a node that clients crowd can still open the next file of its log.
TEST_P(RespPortTest, ClientsDoNotTakeTheLastDescriptors) {
  RunningPort port{settings()};
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit few = before;
  few.rlim_cur = 160;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
  std::deque<Socket> clients;
  const std::string pong = "+PONG\r\n";
  while (clients.size() < 70 && clients.emplace_back(port.address()).ask("PING\r\n", 7) == pong) {
  }
  EXPECT_LT(clients.size(), 70u);
  EXPECT_TRUE(std::ifstream{"/proc/self/stat"}.is_open());
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST_P(RespPortTest, AnIdleClientIsLeft) {
  RespSettings hurried = settings();
  hurried.idle_timeout = 20ms;
  RunningPort port{hurried};
  Socket client{port.address()};
  EXPECT_EQ(client.receive_all(), "");
}

TEST_P(RespPortTest, WhatIsNotAnsweredInTimeIsUnknown) {
  RespSettings hurried = settings();
  hurried.request_timeout = 1ms;
  RunningPort port{hurried};
  Socket client{port.address()};
  EXPECT_EQ(client.ask("SET k hang\r\n", 8), "-UNKNOWN");
}

TEST_P(RespPortTest, ThePasswordIsReadFromASecretFile) {
  TemporaryDirectory directory;
  const std::string file = directory.path() / "password";
  std::ofstream{file} << "secret\n";
  RespSettings guarded = settings();
  guarded.auth_file = file;
  ::chmod(file.c_str(), 0644);
  EXPECT_NE(RunningPort{guarded}.error.find("other users can read"), std::string::npos);
  ::chmod(file.c_str(), 0600);
  RunningPort port{guarded};
  ASSERT_EQ(port.error, "");
  Socket client{port.address()};
  EXPECT_EQ(client.ask("GET k\r\n", 7), "-NOAUTH");
  EXPECT_EQ(Socket{port.address()}.ask("AUTH secret\r\n", 5), "+OK\r\n");
}

/// The settings of a node whose password file is outdated, so that it knows only the verifier.
RespSettings with_verifier_of(const std::string& password, const std::filesystem::path& folder) {
  RespSettings guarded = direct_settings();
  guarded.auth_file = folder / "password";
  std::ofstream{guarded.auth_file} << "outdated\n";
  ::chmod(guarded.auth_file.c_str(), 0600);
  guarded.password_verifier = make_password_verifier(password).value();
  return guarded;
}

// Goal: the passwords that HMAC takes for the same key neither log in nor lock the right one out.
TEST_P(RespPortTest, AVerifierAcceptsOnlyTheExactPassword) {
  const TemporaryDirectory directory;
  const std::string long_one(65, 'x');
  const Digest digest = sha256(view_of(long_one));
  const std::string shortened{text_of(ByteView{digest.bytes})};
  struct Case {
    std::string right;
    std::string wrong;
    bool is_of_earlier_release = false;  ///< Its salt does not hold the size.
  };
  const Case cases[] = {{"secret", {"secret\0", 7}},
                        {{"secret\0", 7}, "secret"},
                        {"secret", "outdated"},
                        {long_one, shortened},
                        {shortened, long_one},
                        {long_one, shortened, true},
                        {std::string(32, 'x'), "x", true}};
  for (const auto& [right, wrong, is_of_earlier_release] : cases) {
    RespSettings guarded = with_verifier_of(right, directory.path());
    if (is_of_earlier_release)
      guarded.password_verifier = make_password_verifier(right, "0123456789abcdef");
    RunningPort port{guarded};
    ASSERT_EQ(port.error, "");
    for (int round = 0; round < 2; ++round) {
      EXPECT_EQ(Socket{port.address()}.ask(request({"AUTH", wrong}), 10), "-WRONGPASS");
      EXPECT_EQ(Socket{port.address()}.ask(request({"HELLO", "3", "AUTH", "default", right}), 1),
                "%");
      EXPECT_EQ(Socket{port.address()}.ask(request({"AUTH", right}), 5), "+OK\r\n");
    }
  }
}

// Goal: a login passes the wrong ones that were sent before it. Hashing them all would take
// minutes.
TEST_P(RespPortTest, ALoginSucceedsDuringAFloodOfWrongPasswords) {
  const TemporaryDirectory directory;
  RunningPort port{with_verifier_of("secret", directory.path())};
  ASSERT_EQ(port.error, "");
  std::deque<Socket> flood;
  for (int client = 0; client < 4; ++client) {
    std::string logins;
    for (int i = 0; i < 2000; ++i) logins += "AUTH " + std::to_string(client * 2000 + i) + "\r\n";
    EXPECT_EQ(flood.emplace_back(port.address()).ask(logins + "QUIT\r\n", 10), "-WRONGPASS");
  }
  EXPECT_EQ(Socket{port.address()}.ask("AUTH secret\r\nPING\r\n", 12), "+OK\r\n+PONG\r\n");
  for (Socket& client : flood) {
    const std::string replies = client.receive_all();
    EXPECT_EQ(std::ranges::count(replies, '\n'), 2001);
    EXPECT_EQ(replies.find('+'), replies.size() - 5);
  }
}

// Goal: a login that had to wait ends the login's timeout, even if the client then stays idle.
TEST_P(RespPortTest, AClientThatHasWaitedForItsLoginStaysConnected) {
  const TemporaryDirectory directory;
  RespSettings hurried = with_verifier_of("secret", directory.path());
  hurried.login_timeout = 1s;
  RunningPort port{hurried};
  ASSERT_EQ(port.error, "");
  Socket client{port.address()};
  ASSERT_EQ(client.ask("AUTH secret\r\n", 5), "+OK\r\n");
  EXPECT_EQ(Socket{port.address()}.receive_all(), "");
  EXPECT_EQ(client.ask("PING\r\n", 7), "+PONG\r\n");
}

// Goal: who does not know the password holds no connection, however much it says.
TEST_P(RespPortTest, AStrangerIsLeftInTime) {
  TemporaryDirectory directory;
  const std::string file = directory.path() / "password";
  std::ofstream{file} << "secret\n";
  ::chmod(file.c_str(), 0600);
  RespSettings hurried = settings();
  hurried.auth_file = file;
  hurried.login_timeout = 20ms;
  RunningPort port{hurried};
  ASSERT_EQ(port.error, "");
  EXPECT_EQ(Socket{port.address()}.receive_all(), "");
  Socket loud{port.address()};
  const std::string refusal = "-NOAUTH Authentication required.\r\n";
  while (loud.try_send("PING\r\n") && loud.receive(refusal.size()) == refusal) {
  }
}

// Goal: whether a node can serve depends on the members in force, which a machine changes.
TEST_P(RespPortTest, StatusAndReadinessFollowTheMembersInForce) {
  RunningPort port{settings(), 2};
  ASSERT_EQ(port.error, "");
  Socket client{port.address()};
  client.send("SET k pair\r\nPARLEY.STATUS\r\nQUIT\r\n");
  const std::string before = client.receive_all();
  EXPECT_NE(before.find("1 of 2 members are available"), std::string::npos) << before;
  Socket later{port.address()};
  later.send("SET k alone\r\nPARLEY.STATUS\r\nQUIT\r\n");
  const std::string after = later.receive_all();
  EXPECT_NE(after.find("ready\r\n:1\r\n"), std::string::npos) << after;
  EXPECT_NE(after.find("members\r\n*1\r\n"), std::string::npos) << after;
  EXPECT_NE(after.find("epoch\r\n:9\r\n"), std::string::npos) << after;
}

TEST_P(RespPortTest, StopsWithClientsConnected) {
  RunningPort port{settings()};
  Socket client{port.address()};
  EXPECT_EQ(client.ask("PING\r\n", 7), "+PONG\r\n");
  EXPECT_TRUE(port.stop().ok());
}

}  // namespace
}  // namespace parley::resp
