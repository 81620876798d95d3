// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <parley/client.h>
#include <parley/node.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <set>

#include "tests/support/directories.h"
#include "tests/support/free_address.h"
#include "tests/unit/libraries/mock_node.h"

namespace parley::libraries_test::embedded {
namespace {

using namespace std::chrono_literals;
using node::Node;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr auto long_time = 120s;
const node::CallOptions generous{.timeout = long_time};

struct Tally {
  long value = 0;

  node::Answer apply(const node::Method& method) {
    if (method.name == "add") value += std::stol(method.arguments.at(0));
    if (method.name == "echo") return method.arguments.at(0);
    if (method.name == "fill") return std::string(std::stoul(method.arguments.at(0)), 'x');
    if (method.name == "fail") return node::refuse("as asked");
    return std::to_string(value);
  }
  bool reads_only(const node::Method& method) const { return method.name == "get"; }
  std::string snapshot() const { return std::to_string(value); }
  bool restore(std::string_view bytes) {
    value = std::stol(std::string{bytes});
    return true;
  }
};

/// It has only what is required.
struct Text {
  std::string text;

  std::string apply(const node::Method& method) { return text += method.name; }
  std::string snapshot() const { return text; }
  bool restore(std::string_view bytes) {
    text = bytes;
    return true;
  }
};

std::string object(const std::string& name, const std::string& type,
                   const std::string& backend = "'multi_paxos'",
                   const std::string& store = "'journal'") {
  return "[[object]]\nname = '" + name + "'\ntype = " + type +
         "\nmembers = '*'\nbackend = " + backend + "\nstore = " + store + '\n';
}

const std::string tally = object("tally", "'application'");
const std::string served_tally = tally + "[resp]\nserve = ['tally']\n";

class EmbeddedNodeTest : public testing::Test {
 protected:
  EmbeddedNodeTest() {
    std::string pattern = std::filesystem::temp_directory_path() / "parley-embedded-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
    file_ = folder_ / "parley.toml";
  }
  ~EmbeddedNodeTest() override { std::filesystem::remove_all(folder_); }

  /// The nodes are r1, r2 and so on.
  void deploy(int count, const std::string& tables) {
    std::ofstream out{file_};
    out << "schema = 1\n[deployment]\nname = 'test'\ndata_dir = 'data'\n[principals]\n";
    for (int i = 1; i <= count; ++i) {
      out << 'r' << i << " = { address = '" << support::free_address() << "'";
      if (tables.contains("[resp]")) {
        out << ", resp = '" << ports_.emplace_back(support::free_address()) << "'";
      }
      out << " }\n";
    }
    out << "[[authentication]]\nbetween = '* <-> *'\nmechanisms = ['hmac_sha256']\n" << tables;
  }

  node::Options with_tally(const std::string& name = "") const {
    return {.file = file_, .node = name, .objects = {{"tally", Tally{}}}};
  }

  /// One Node for each of three principals. A Node that runs all of them makes their keys first.
  std::vector<std::unique_ptr<Node>> start_separately() {
    EXPECT_EQ(Node{with_tally()}.wait_until_ready(long_time).error, "");
    std::vector<std::unique_ptr<Node>> nodes;
    for (const char* name : {"r1", "r2", "r3"}) {
      nodes.push_back(std::make_unique<Node>(with_tally(name)));
    }
    for (const auto& each : nodes) EXPECT_EQ(each->wait_until_ready(long_time).error, "");
    return nodes;
  }

  /// Writes NAME.pem, which is self-signed for localhost, and NAME.key.
  void write_certificate(const std::string& name) const {
    const std::shared_ptr<EVP_PKEY> key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"),
                                        EVP_PKEY_free};
    const std::shared_ptr<X509> made{X509_new(), X509_free};
    X509_NAME* const subject = X509_get_subject_name(made.get());
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>("localhost"), -1, -1, 0);
    X509_set_issuer_name(made.get(), subject);
    X509_gmtime_adj(X509_getm_notBefore(made.get()), -3'600);
    X509_gmtime_adj(X509_getm_notAfter(made.get()), 86'400L * 365);
    X509_set_pubkey(made.get(), key.get());
    X509_sign(made.get(), key.get(), EVP_sha256());
    const auto open = [&](const char* ending) {
      const std::filesystem::path path = folder_ / (name + ending);
      const std::shared_ptr<BIO> file{BIO_new_file(path.c_str(), "w"), BIO_free};
      std::filesystem::permissions(path, std::filesystem::perms{0600});
      return file;
    };
    PEM_write_bio_X509(open(".pem").get(), made.get());
    PEM_write_bio_PrivateKey(open(".key").get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  }

  std::filesystem::path folder_;
  std::string file_;
  Words ports_;
};

TEST_F(EmbeddedNodeTest, ReplicatesTwoClassesAndRecoversThemFromDisk) {
  deploy(3, tally + object("text", "'application'"));
  node::Options options = with_tally();
  options.objects.emplace("text", Text{">"});
  {
    Node node{options};
    for (const char* name : {"r1", "r2", "r3"}) {
      ASSERT_EQ(node.call("tally", "add", {"2"}, {long_time, name}).error, "");
    }
    EXPECT_EQ(node.call("text", "a", {}, generous).value, ">a");
    // Enough bytes for the backend to replace its log with a snapshot.
    const std::string large(900'000, '\0');
    for (int i = 0; i < 12; ++i) {
      ASSERT_TRUE(node.call("tally", "echo", {large}, generous).value == large);
    }
    EXPECT_TRUE(node.stop());
    EXPECT_EQ(node.call("tally", "get").error, "the node was stopped");
  }
  Node node{options};
  EXPECT_EQ(node.call("tally", "get", {}, generous).value, "6");
  EXPECT_EQ(node.call("text", "b", {}, generous).value, ">ab");
}

TEST_F(EmbeddedNodeTest, AClassRunsOnABackendWithPartitions) {
  deploy(3, object("tally", "'application'", "'caspaxos'", "'memory'"));
  Node node{with_tally()};
  EXPECT_EQ(node.call("tally", "add", {"2"}, {long_time, "r1"}).value, "2");
  EXPECT_EQ(node.call("tally", "add(3)", {}, {long_time, "r2"}).value, "5");
  EXPECT_FALSE(node.watch<Tally>("tally", [](const Tally&) {}));
}

TEST_F(EmbeddedNodeTest, BadCallsAreRefusedAndTheNodeGoesOn) {
  deploy(1, tally);
  Node node{with_tally()};
  const auto expect = [](const CallReply& reply, CallStatus status, const char* error) {
    EXPECT_EQ(reply.status, status) << error;
    EXPECT_THAT(reply.error, HasSubstr(error));
  };
  expect(node.call("tally", "fail", {}, generous), CallStatus::Refused, "as asked");
  expect(node.call("tally", "add", {"x"}, generous), CallStatus::Refused, "exception: stol");
  expect(node.call("tally", "fill", {"2000000"}, generous), CallStatus::Refused, "was applied");
  expect(node.call("tally", "echo", {std::string(2'000'000, 'x')}, generous),
         CallStatus::BadRequest, "");
  expect(node.call("tally", "", {}, generous), CallStatus::BadRequest, "the name of a method");
  expect(node.call("other", "get"), CallStatus::BadRequest, "found 'other'");
  expect(node.call("tally", "get", {}, {.node = "r9"}), CallStatus::BadRequest, "no node 'r9'");
  expect(node.submit("tally", "get"), CallStatus::BadRequest, "expected a program");
  EXPECT_EQ(node.call("tally", "add", {"1"}, generous).value, "1");
  EXPECT_EQ(node.committed<Text>("tally"), nullptr);
}

TEST_F(EmbeddedNodeTest, SaysWhyItCannotStart) {
  const auto expect = [](node::Options options, int exit_code, const char* error) {
    Node node{std::move(options)};
    EXPECT_EQ(node.status().exit_code, exit_code) << error;
    EXPECT_THAT(node.status().error, HasSubstr(error));
    EXPECT_EQ(node.wait_until_ready().error, node.status().error);
    EXPECT_EQ(node.call("tally", "get").error, node.status().error);
  };
  expect(with_tally(), 78, "parley.toml");
  deploy(2, object("tally", "'application'", "'multi_paxo'"));
  expect(with_tally(), 78, "no backend plugin is named 'multi_paxo'");
  deploy(2, tally);
  expect({.file = file_}, 78, "expected a class for it");
  expect({.file = file_, .objects = {{"tally", Tally{}}, {"text", Text{}}}}, 78, "found 'text'");
  expect(with_tally("r9"), 2, "expected one of r1, r2, found 'r9'");
  expect(with_tally("r1"), 78, "keys gen");
  const Node first{with_tally()};
  EXPECT_FALSE(Node{with_tally("r1")}.status());
}

TEST_F(EmbeddedNodeTest, ShowsOnlyCommittedStateAndClaimsNothingWithoutAQuorum) {
  deploy(3, tally);
  std::atomic<long> seen = -1;
  auto nodes = start_separately();
  ASSERT_EQ(nodes[0]->call("tally", "add", {"1"}, generous).value, "1");
  std::optional<std::string> leader;
  ASSERT_TRUE(eventually([&] { return (leader = nodes[0]->leader("tally")).has_value(); }));
  const auto last = std::move(nodes.at(std::stoul(leader.value_or("").substr(1)) - 1));
  ASSERT_TRUE(last->watch<Tally>("tally", [&](const Tally& state) { seen = state.value; }));
  ASSERT_TRUE(eventually([&] { return seen == 1; }));
  const std::shared_ptr<const Tally> earlier = last->committed<Tally>("tally", generous);
  ASSERT_EQ(last->call("tally", "add", {"1"}, generous).value, "2");
  ASSERT_TRUE(eventually([&] { return seen == 2; }));
  EXPECT_EQ(earlier->value, 1);

  nodes.clear();
  EXPECT_THAT(last->call("tally", "add", {"100"}, {.timeout = 200ms}).status,
              testing::AnyOf(CallStatus::Unknown, CallStatus::NotApplied));
  EXPECT_EQ(last->committed<Tally>("tally", generous)->value, 2);
  EXPECT_EQ(seen, 2);
  EXPECT_TRUE(eventually([&] { return !last->wait_until_ready(0ms); }));

  std::optional<CallReply> cut_short;
  last->start_call(
      "tally", {"add", {"1"}}, [&](const CallReply& reply) { cut_short = reply; }, generous);
  EXPECT_TRUE(last->stop());
  EXPECT_THAT(cut_short, testing::Optional(testing::Property(&CallReply::ok, false)));
}

TEST_F(EmbeddedNodeTest, AFailedDiskStopsTheNodeAndItsWriteIsNeverShown) {
  deploy(1, object("tally", "'application'", "'multi_paxos'", "'faulty'"));
  std::promise<std::string> failure;
  std::atomic<long> seen = 0;
  node::Options options = with_tally();
  options.on_failure = [&](const std::string& error) { failure.set_value(error); };
  Node node{options};
  ASSERT_EQ(node.call("tally", "add", {"1"}, generous).value, "1");
  ASSERT_TRUE(node.watch<Tally>("tally", [&](const Tally& state) { seen = state.value; }));
  std::ofstream{folder_ / "faults"} << "sync_fails_at = 1\nsync_delay = 100\n";
  std::filesystem::rename(folder_ / "faults", folder_ / "data/r1/faulty/faults");
  EXPECT_FALSE(node.call("tally", "add", {"1"}, generous));
  EXPECT_EQ(failure.get_future().get(), node.stop().error);
  EXPECT_EQ(node.status().exit_code, 74);
  EXPECT_LE(seen, 1);
}

TEST_F(EmbeddedNodeTest, ConcurrentClientCallsAreAppliedOnceWhileNodesRestart) {
  deploy(3, served_tally);
  auto nodes = start_separately();
  // An attempt gets only the median time of one call alone, so concurrent calls are repeated.
  // With a fixed time, the repetitions would overload a slow build until the calls expire.
  client::Client probe{{.nodes = ports_, .timeout = long_time}};
  std::multiset<std::chrono::nanoseconds> times;
  for (int i = 0; i < 11; ++i) {
    const auto began = std::chrono::steady_clock::now();
    ASSERT_EQ(probe.call("tally", "add", {"0"}).value, "0");
    times.insert(std::chrono::steady_clock::now() - began);
  }
  const auto one_call = std::chrono::ceil<std::chrono::milliseconds>(*std::next(times.begin(), 5));
  RecordProperty("attempt_timeout_ms", static_cast<int>(one_call.count()));
  client::Client client{{.nodes = ports_, .timeout = long_time, .attempt_timeout = one_call}};
  std::mutex mutex;
  std::multiset<std::string> results;
  const auto count = [&] {
    const std::lock_guard lock{mutex};
    return results.size();
  };
  for (std::size_t round = 0; round < 3; ++round) {
    for (int i = 0; i < 100; ++i) {
      client.start({"tally", "add", {"1"}}, [&](const CallReply& reply) {
        const std::lock_guard lock{mutex};
        EXPECT_EQ(reply.error, "");
        results.insert(reply.value);
      });
    }
    ASSERT_TRUE(eventually([&] { return count() > 100 * round; }));
    nodes[round].reset();
    nodes[round] = std::make_unique<Node>(with_tally('r' + std::to_string(round + 1)));
  }
  ASSERT_TRUE(eventually([&] { return count() == 300; }));
  std::multiset<std::string> expected;
  for (int i = 1; i <= 300; ++i) expected.insert(std::to_string(i));
  EXPECT_EQ(results, expected);
}

TEST_F(EmbeddedNodeTest, AClassWithAnotherLogVersionIsRefused) {
  struct LaterTally : Tally {
    static std::string log_version() { return "2"; }
  };
  deploy(1, tally);
  ASSERT_EQ(Node{with_tally()}.call("tally", "add", {"5"}, generous).value, "5");
  const node::Status refused = Node{{.file = file_, .objects = {{"tally", LaterTally{}}}}}.status();
  EXPECT_THAT(refused.error, HasSubstr("this node has application 2"));
  EXPECT_EQ(Node{with_tally()}.call("tally", "get", {}, generous).value, "5");
}

TEST_F(EmbeddedNodeTest, AClientVerifiesTheCertificateAndGivesThePassword) {
  write_certificate("server");
  write_certificate("other");
  std::ofstream{folder_ / "password"} << "sesame\n";
  std::filesystem::permissions(folder_ / "password", std::filesystem::perms{0600});
  deploy(1, served_tally +
                "auth_file = 'password'\ntls_certificate_file = 'server.pem'\n"
                "tls_key_file = 'server.key'\n");
  Node node{with_tally()};
  ASSERT_EQ(node.wait_until_ready(long_time).error, "");
  const std::string large(500'000, 'x');
  const auto call = [&](const char* password, const char* trusted, const char* name) {
    client::Client client{{ports_, password, client::Tls{folder_ / trusted, name}, long_time}};
    return client.call("tally", "echo", {large});
  };
  EXPECT_TRUE(call("sesame", "server.pem", "localhost").value == large);
  for (const auto& [reply, error] :
       {std::pair{call("sesame", "server.pem", ""), "IP address mismatch"},
        std::pair{call("sesame", "server.pem", "elsewhere"), "hostname mismatch"},
        std::pair{call("sesame", "other.pem", "localhost"), "certificate verify failed"},
        std::pair{call("wrong", "server.pem", "localhost"), "WRONGPASS"},
        std::pair{call("", "server.pem", "localhost"), "NOAUTH"}}) {
    EXPECT_EQ(reply.status, CallStatus::BadRequest) << error;
    EXPECT_THAT(reply.error, HasSubstr(error));
  }
}

TEST_F(EmbeddedNodeTest, CallsTheBuiltInStore) {
  deploy(1, object("kv", "'kv'"));
  Node node{{.file = file_}};
  EXPECT_TRUE(node.call("kv", "SET", {"k", "v"}, generous));
  EXPECT_THAT(node.call("kv", "MGET", {"k", "x"}, generous).elements,
              ElementsAre("v", std::nullopt));
  EXPECT_EQ(node.call("kv", "INCR", {"k"}, generous).status, CallStatus::Refused);
  EXPECT_TRUE(node.call("kv", "PEXPIRE", {"k", "1"}, generous));
  EXPECT_TRUE(eventually([&] {
    const CallReply reply = node.call("kv", "GET", {"k"}, generous);
    EXPECT_EQ(reply.error, "");
    return !reply.has_value;
  }));
}

TEST_F(EmbeddedNodeTest, ConcurrentCallsOfADAppHaveDifferentCallers) {
  const std::string source = "source = '" + source_root() + "/apps/examples/kvlock/kvlock.ado'";
  const auto part = [&](const std::string& name, const std::string& ado) {
    return object(name, "{ " + source + ", ado = '" + ado + "' }", "'multi_paxos'", "'memory'");
  };
  deploy(1, part("lk", "DLock") + part("data", "DVec[Bytes]") + part("meta", "DVec[Nat]") +
                "[[dapp]]\nname = 'store'\n" + source +
                "\nuse = 'KVLock'\nparts = { lk = 'lk', data = 'data', meta = 'meta' }\n"
                "[resp]\nserve = ['store']\n");
  std::atomic<int> ended = 0;
  Node node{{.file = file_}};
  ASSERT_EQ(node.wait_until_ready(long_time).error, "");
  const std::string value{"a\0\"b", 4};
  for (const char* key : {"a", "b", "c", "d"}) {
    const auto done = [&](const CallReply& reply) {
      // The lock may be taken. A second call under a running CALLER would be NotApplied.
      EXPECT_THAT(reply.status, testing::AnyOf(CallStatus::Ok, CallStatus::Refused));
      ++ended;
    };
    node.start_call("store", {"set", {key, value}}, done, generous);
  }
  ASSERT_TRUE(eventually([&] { return ended == 4; }));
  EXPECT_EQ(node.call("store", "set", {"k", value}, generous).error, "");
  EXPECT_EQ(node.call("store", "get", {"k"}, generous).value, value);
  client::Client client{{.nodes = ports_, .timeout = long_time}};
  EXPECT_EQ(client.call("store", "get", {"k"}).value, value);
}

TEST_F(EmbeddedNodeTest, ASlowCallbackGetsEveryOutputInOrderAndMayBlockOnTheNode) {
  std::ofstream{folder_ / "echo.mommie"}
      << "PROGRAM Echo;\nCONSTANT Set<Principal> N;\nROLE Node : N {\n"
         "  INPUT say(Nat number, Bytes text);\n"
         "  OUTPUT said(Principal by, Nat number, Bytes text);\n"
         "  TRANSITION Say WHEN INPUT say(number, text)\n"
         "  @@{ OUTPUT said(ME, number, text); @@}\n}\n";
  deploy(1,
         "[[program]]\nname = 'echo'\nsource = 'echo.mommie'\nconstants = { N = '*' }\n"
         "store = 'memory'\n");
  const std::string text = std::string(60'000, '\xff') + '\0';
  constexpr int inputs = 1'300;  // More than the queue of outputs holds.
  std::atomic<int> taken = 0;
  std::atomic<int> outputs = 0;
  std::unique_ptr<Node> node;
  const auto on_output = [&](const node::Output& output) {
    EXPECT_TRUE(output.arguments == (Words{"r1", std::to_string(outputs), text}));
    EXPECT_EQ(output.node + ' ' + output.program + ' ' + output.name, "r1 echo said");
    if (outputs++ > 0) return;
    EXPECT_TRUE(eventually([&] { return taken >= 1'100; }));
    // The node is about to wait for this callback, and must still answer it.
    while (taken < inputs && !HasFailure()) {
      EXPECT_EQ(node->submit("echo", "shout", {}, generous).status, CallStatus::BadRequest);
    }
  };
  node = std::make_unique<Node>(node::Options{.file = file_, .on_output = on_output});
  ASSERT_EQ(node->wait_until_ready(long_time).error, "");
  EXPECT_THAT(node->submit("echo", "say", {"1"}).error, HasSubstr("expected 2 arguments"));
  EXPECT_EQ(node->submit("echo", "say", {"one", ""}).status, CallStatus::BadRequest);
  for (; taken < inputs; ++taken) {
    ASSERT_EQ(node->submit("echo", "say", {std::to_string(taken), text}, generous).error, "");
  }
  ASSERT_TRUE(eventually([&] { return outputs > 1; }));
  EXPECT_TRUE(node->stop());
  EXPECT_EQ(outputs, inputs);
}

TEST_F(EmbeddedNodeTest, GivesAHierarchyInputsAndReceivesItsOutputs) {
  deploy(2,
         "[[topology]]\nname = 'rings'\nuse = 'token_ring'\nfanout = 3\nperiod = '10ms'\n"
         "[oracle]\nmembers = ['r1']\n[[program]]\nname = 'cleanup'\ntopology = 'rings'\n"
         "source = '" +
             source_root() + "/apps/examples/cleanup/cleanup.pf'\n");
  std::atomic<int> cleaned = 0;
  Node node{{.file = file_, .on_output = [&](const node::Output& output) {
               if (output.name == "Cleanup_each" && output.arguments == Words{"{7}"}) ++cleaned;
               if (output.name == "Cleanup" && output.arguments == Words{"7"}) ++cleaned;
             }}};
  ASSERT_EQ(node.wait_until_ready(long_time).error, "");
  EXPECT_EQ(node.submit("cleanup", "Receive", {"x"}).error,
            "expected Receive(int), found 'Receive(x)'");
  for (const char* name : {"r1", "r2"}) {
    EXPECT_EQ(node.submit("cleanup", "Receive", {"7"}, {long_time, name}).error, "");
  }
  EXPECT_TRUE(eventually([&] { return cleaned == 2; }));
}

TEST_F(EmbeddedNodeTest, ReloadsAndLeavesSignalsAndTheStandardStreamsAlone) {
  deploy(1, tally);
  std::string log;
  Node::set_logger([&](auto /*level*/, auto name, auto message) {
    log.append(name).append(": ").append(message).append("\n");
  });
  const auto signals = {SIGTERM, SIGINT, SIGHUP, SIGPIPE};
  for (const int signal : signals) static_cast<void>(std::signal(signal, SIG_DFL));
  testing::internal::CaptureStdout();
  Node node{with_tally()};
  EXPECT_EQ(node.call("tally", "add", {"1"}, generous).value, "1");
  EXPECT_EQ(node.reload().error, "");
  std::ofstream{file_, std::ios::app} << "nonsense = 1\n";
  EXPECT_THAT(node.reload().error, HasSubstr("nonsense"));
  EXPECT_EQ(node.call("tally", "add", {"1"}, generous).value, "2");
  sigset_t blocked;
  pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
  for (const int signal : signals) {
    struct sigaction action {};
    sigaction(signal, nullptr, &action);
    EXPECT_EQ(action.sa_handler, SIG_DFL) << signal;
    EXPECT_EQ(sigismember(&blocked, signal), 0) << signal;
  }
  EXPECT_TRUE(node.stop());
  EXPECT_EQ(testing::internal::GetCapturedStdout(), "");
  Node::set_logger(nullptr);
  EXPECT_THAT(log, HasSubstr("r1: stopping\n"));
}

}  // namespace
}  // namespace parley::libraries_test::embedded
