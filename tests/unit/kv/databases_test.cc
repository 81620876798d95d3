// SPDX-License-Identifier: Apache-2.0
//
// SELECT, and commands that need a cluster version, on the real key-value object.
#include <gtest/gtest.h>

#include "plugins/object/kv/kv.h"
#include "tests/unit/kv/fake_store.h"

namespace parley::resp::databases_test {
namespace {

using test::Client;
using test::request;

kv::KeyValues store_at(std::uint32_t version) {
  kv::KeyValues store;
  store.set_cluster_version(version);
  return store;
}

class DatabasesTest : public ::testing::Test {
 protected:
  kv::KeyValues object = store_at(cluster_version_supported);
  Client client{object};
  Client other{object};
};

TEST_F(DatabasesTest, EachConnectionHasItsOwnDatabase) {
  EXPECT_EQ(client.say("SET k 0\r\nSELECT 15\r\nGET k\r\nSET k 15\r\nGET k\r\n"),
            "+OK\r\n+OK\r\n$-1\r\n+OK\r\n$2\r\n15\r\n");
  EXPECT_EQ(other.say("GET k\r\n"), "$1\r\n0\r\n");
  EXPECT_NE(client.say("CLIENT INFO\r\n").find(" db=15 "), std::string::npos);
  EXPECT_EQ(client.say("RESET\r\nGET k\r\n"), "+RESET\r\n$1\r\n0\r\n");
}

TEST_F(DatabasesTest, AWrongNumberSelectsNothing) {
  client.say("SELECT 1\r\nSET k 1\r\n");
  for (const std::string word : {"16", "-1"}) {
    EXPECT_EQ(client.say(request({"SELECT", word})), "-ERR DB index is out of range\r\n");
  }
  for (const std::string word : {"01", "x", "", "4294967297"}) {
    EXPECT_EQ(client.say(request({"SELECT", word})),
              "-ERR value is not an integer or out of range\r\n");
  }
  EXPECT_EQ(client.say("GET k\r\n"), "$1\r\n1\r\n");
}

TEST_F(DatabasesTest, SelectInATransactionTakesEffectOnlyIfThatRuns) {
  client.say("MULTI\r\nSET k 0\r\nSELECT 2\r\nSELECT 99\r\nSET k 2\r\n");
  EXPECT_EQ(client.say("EXEC\r\nGET k\r\n"),
            "*4\r\n+OK\r\n+OK\r\n-ERR DB index is out of range\r\n+OK\r\n$1\r\n2\r\n");
  EXPECT_EQ(other.say("GET k\r\n"), "$1\r\n0\r\n");
  client.say("MULTI\r\nSELECT 0\r\nDISCARD\r\nWATCH k\r\nMULTI\r\nSELECT 0\r\n");
  other.say("SELECT 2\r\nSET k x\r\n");
  EXPECT_EQ(client.say("EXEC\r\nGET k\r\n"), "*-1\r\n$1\r\nx\r\n");
}

TEST_F(DatabasesTest, AKeyIsWatchedInTheDatabaseOfItsWatch) {
  client.say("SELECT 1\r\nWATCH k\r\nSELECT 2\r\n");
  other.say("SET k 0\r\nSELECT 2\r\nSET k 2\r\n");
  EXPECT_TRUE(client.say("MULTI\r\nPING\r\nEXEC\r\n").ends_with("*1\r\n+PONG\r\n"));
  client.say("SELECT 1\r\nWATCH k\r\nSELECT 2\r\nWATCH k\r\nSELECT 0\r\n");
  other.say("DEL k\r\n");
  EXPECT_TRUE(client.say("MULTI\r\nPING\r\nEXEC\r\n").ends_with("*-1\r\n"));
}

TEST_F(DatabasesTest, AReadOfAnExpiredKeyLogsTheTimeInItsDatabase) {
  client.say("SET k 0\r\nSELECT 3\r\nSET k 3 PX 10\r\n");
  client.host.clock_ms += 1'000;
  EXPECT_EQ(client.say("GET k\r\n"), "$-1\r\n");
  EXPECT_EQ(client.last.mode, CallMode::ExactlyOnce);
}

TEST_F(DatabasesTest, SetReservesSpaceForAValueOnlyWithTheOptionGet) {
  client.session.receive(view_of("SET k get NX PX 100\r\n"));
  other.session.receive(view_of("SET k v PX 100 get\r\n"));
  ASSERT_TRUE(client.session.advance() && other.session.advance());
  EXPECT_EQ(client.session.reply_bytes_max(), scalar_reply_bytes);
  EXPECT_GT(other.session.reply_bytes_max(), std::size_t{512} << 10);
}

/// The port knows the commands of the highest version, and the cluster is at version 3.
class ClusterVersionTest : public ::testing::Test {
 protected:
  struct Host final : SessionHost {
    std::uint64_t wall_clock_ms() override { return 1'000; }
    std::uint32_t cluster_version() override { return version; }
    PortStatus status() override { return {}; }
    void count_command(bool /*own*/, std::size_t /*index*/) override {}
    void count_error(ErrorKind /*kind*/) override {}
    std::uint32_t version = 3;
  };

  /// `verdict` answers each wait for the version.
  std::string say(std::string_view bytes, const CallResult& verdict) {
    session.receive(view_of(bytes));
    while (const std::optional<Ask> ask = session.advance()) {
      if (ask->port == port_await_version) {
        ++waits;
        if (verdict.kind == CallResultKind::Ok) host.version = ask->cluster_version;
        object.set_cluster_version(host.version);
        session.answer(encode_result(verdict));
      } else {
        const Bytes value = object.apply(decode_call(ask->value).value().method);
        session.answer(encode_result({CallResultKind::Ok, value}));
      }
    }
    return std::exchange(session.output(), {});
  }

  const CallResult stays{CallResultKind::NotSupported, to_bytes("it stays")};
  const kv::KeyValues newest = store_at(cluster_version_supported);
  const kv::KeyValues baseline = store_at(cluster_version_baseline);
  kv::KeyValues object = store_at(3);
  const PortFacts facts{.object_name = "kv",
                        .object = newest,
                        .replicated = newest,
                        .commands = DataCommands{newest, &baseline},
                        .request_timeout = 5s};
  Host host;
  Session session{facts, host, 1, "peer"};
  int waits = 0;
};

TEST_F(ClusterVersionTest, ANewCommandWaitsOnceAndKeepsItsPlace) {
  EXPECT_EQ(say("INCR n\r\nRPUSH list a\r\nRPUSH list b\r\nINCR n\r\n", {}),
            ":1\r\n:1\r\n:2\r\n:2\r\n");
  EXPECT_EQ(waits, 1);
}

TEST_F(ClusterVersionTest, OnlyNewCommandsAreRefused) {
  EXPECT_EQ(say("INCR n\r\nRPUSH list a\r\nSELECT 1\r\nSELECT 0\r\nINCR n\r\n", stays),
            ":1\r\n-ERR 'rpush' needs cluster version 4, but it stays\r\n"
            "-ERR a database other than 0 needs cluster version 4, but it stays\r\n+OK\r\n:2\r\n");
  EXPECT_EQ(say("RPUSH list a\r\n", {CallResultKind::NotApplied, to_bytes("no quorum")}),
            "-CLUSTERDOWN no quorum, not applied\r\n");
}

TEST_F(ClusterVersionTest, DjangoRedisGetsAConnectionErrorWhenTheClusterFailsItsIncrement) {
  const std::string rest = "return redis.call('INCRBY', KEYS[1], ARGV[1])\\n\" 1 n 1\r\n";
  const std::string django = "EVAL \"" + std::string(20, ' ') + rest;
  EXPECT_EQ(say(django, stays), "-LOADING ERR 'eval' needs cluster version 4, but it stays\r\n");
  EXPECT_EQ(say("RPUSH list a\r\n", {}), ":1\r\n");
  const auto unanswered = [&](const std::string& command) {
    session.receive(view_of(command));
    EXPECT_TRUE(session.advance());
    session.answer(std::nullopt);
    return say("", {});
  };
  EXPECT_TRUE(unanswered(django).starts_with("-LOADING UNKNOWN outcome unknown"));
  EXPECT_TRUE(unanswered("EVAL \"" + rest).starts_with("-UNKNOWN outcome unknown"));
}

TEST_F(ClusterVersionTest, ARefusedCommandAbortsItsTransaction) {
  EXPECT_NE(say("MULTI\r\nSET k v\r\nHSET h f v\r\nEXEC\r\n", stays).find("-EXECABORT"),
            std::string::npos);
  EXPECT_EQ(say("EXISTS k\r\n", stays), ":0\r\n");
}

TEST_F(ClusterVersionTest, ALargeValueWaitsAndThenMeetsTheLimitOfItsVersion) {
  const std::string set = request({"SET", "k", std::string(600'000, 'x')});
  EXPECT_TRUE(say(set, stays).starts_with("-ERR value exceeds maximum allowed size"));
  EXPECT_EQ(say(set, {}), "+OK\r\n");
  EXPECT_EQ(waits, 2);
}

}  // namespace
}  // namespace parley::resp::databases_test
