// SPDX-License-Identifier: Apache-2.0
//
// `parley init`, and real nodes that link over TLS.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <map>
#include <regex>

#include "tests/e2e/process_cluster.h"
#include "tests/e2e/tls/recording_relay.h"

namespace parley::e2e::tls_cluster_test {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using ::testing::Not;

const std::vector<std::string> nodes{"r1", "r2", "r3"};

std::string read_file(const fs::path& path) {
  std::ifstream in{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

void edit_file(const fs::path& path, const std::string& pattern, const std::string& replacement) {
  const std::string before = read_file(path);
  const std::string after = std::regex_replace(before, std::regex{pattern}, replacement);
  EXPECT_NE(before, after) << pattern;
  std::ofstream{path} << after;
}

class TlsClusterTest : public ::testing::Test, public ProcessCluster {
 protected:
  struct Addresses {
    std::string advertised = free_address();
    std::string listen = free_address();
    std::string metrics = free_address();
    std::string resp = free_address();
  };

  TlsClusterTest() : ProcessCluster("cluster/parley.toml") {}
  ~TlsClusterTest() override { nodes_.clear(); }  // The nodes end before their relays.

  fs::path cluster() const { return directory_ / "cluster"; }
  Finished init(const std::string& options) const {
    return run_parley("init " + cluster().string() + ' ' + options);
  }

  /// Runs init for three machines, and moves them to free loopback ports with a relay before each.
  void init_behind_relays(const std::string& options) {
    const Finished done = init("--hosts a.test,b.test,c.test --data-dir data " + options);
    ASSERT_EQ(done.status, 0) << done.output;
    for (const std::string& node : nodes) {
      const Addresses& own = addresses_[node];
      edit_file(file(), node + " = \\{.*\\}",
                node + " = { address = \"" + own.advertised + "\", listen = \"" + own.listen +
                    "\", metrics = \"" + own.metrics + "\", resp = \"" + own.resp + "\" }");
      relays_.emplace_back(own.advertised, own.listen);
    }
    install();
  }

  /// Unpacks each node's bundle in a folder of its own, as on separate machines.
  void install() {
    const Finished bundled = run_parley("keys bundle " + file());
    ASSERT_EQ(bundled.status, 0) << bundled.output;
    for (const std::string& node : nodes) {
      fs::create_directories(directory_ / node);
      const Finished unpacked =
          run_shell("tar --no-same-owner -C " + (directory_ / node).string() + " -xf " +
                    (cluster() / "bundles" / (node + ".tar")).string() + " 2>&1");
      ASSERT_EQ(unpacked.status, 0);
      EXPECT_EQ(unpacked.output, "");
    }
  }

  void start(const std::string& node) { start_from(directory_ / node / "parley.toml", node); }

  bool ready(const std::string& node) {
    return eventually(
        [&] { return http(addresses_[node].metrics, "GET", "/readyz").status == 200; });
  }

  void start_all() {
    for (const std::string& node : nodes) start(node);
    for (const std::string& node : nodes) ASSERT_TRUE(ready(node)) << nodes_.at(node).output();
  }

  /// Sends one inline command after the password. Returns all replies.
  std::string redis(const std::string& node, const std::string& command) {
    return throw_bytes(addresses_[node].resp, "AUTH " + read_file(cluster() / "redis.password") +
                                                  command + "\r\nQUIT\r\n");
  }

  bool stores(const std::string& node, const std::string& key, const std::string& value) {
    return eventually(
        [&] { return redis(node, "SET " + key + ' ' + value) == "+OK\r\n+OK\r\n+OK\r\n"; });
  }

  /// Writes and reads at every node, so that calls are forwarded, and lets one node catch up.
  std::string record_traffic() {
    start_all();
    for (const std::string& node : nodes) {
      EXPECT_TRUE(stores(node, "confidential-key", "confidential-value"));
    }
    nodes_.erase("r3");
    EXPECT_TRUE(stores("r1", "confidential-later-key", "confidential-later-value"));
    start("r3");
    for (const std::string& node : nodes) {
      EXPECT_TRUE(eventually(
          [&] { return redis(node, "GET confidential-later-key").contains("later-value"); }));
    }
    nodes_.clear();
    std::string recorded;
    for (RecordingRelay& relay : relays_) recorded += relay.finish();
    return recorded;
  }

  std::map<std::string, Addresses> addresses_;
  std::list<RecordingRelay> relays_;
};

TEST_F(TlsClusterTest, ACaptureOfTcpLinksContainsKeysAndValues) {
  ASSERT_NO_FATAL_FAILURE(init_behind_relays("--no-tls"));
  const std::string recorded = record_traffic();
  for (const char* text : {"confidential-key", "confidential-value", "PRLYLINK"}) {
    EXPECT_NE(recorded.find(text), std::string::npos) << text;
  }
}

TEST_F(TlsClusterTest, ACaptureOfTlsLinksContainsNoKeyOrValue) {
  ASSERT_NO_FATAL_FAILURE(init_behind_relays(""));
  const std::string recorded = record_traffic();
  EXPECT_GT(recorded.size(), 10'000U);
  for (const char* text : {"confidential", "PRLYLINK", "Parley CA"}) {
    EXPECT_EQ(recorded.find(text), std::string::npos) << text;
  }
}

TEST_F(TlsClusterTest, ANodeOfAnotherCaIsRefusedWithALogLineAndAMetric) {
  ASSERT_NO_FATAL_FAILURE(init_behind_relays(""));
  const fs::path other = directory_ / "other";
  ASSERT_EQ(run_parley("init " + other.string() + " --hosts a.test,b.test,c.test").status, 0);
  fs::copy(other / "keys/r2/tls", directory_ / "r2/keys/r2/tls",
           fs::copy_options::recursive | fs::copy_options::overwrite_existing);
  start("r1");
  start("r2");
  EXPECT_TRUE(eventually([&] {
    return nodes_.at("r1").output().contains("the certificate for 'r2' was not issued by a CA");
  }));
  const std::string metrics = http(addresses_["r1"].metrics, "GET", "/metrics").body;
  EXPECT_THAT(metrics, ::testing::ContainsRegex("refused_total.reason=\"certificate\". [1-9]"));
  EXPECT_THAT(metrics, HasSubstr("\nparley_links_up 0"));
  EXPECT_THAT(metrics, HasSubstr("\nparley_link_certificate_expiry_timestamp_seconds "));
}

TEST_F(TlsClusterTest, ReloadsMoveARunningClusterToTlsAndToAnotherCa) {
  ASSERT_NO_FATAL_FAILURE(init_behind_relays("--no-tls"));
  ASSERT_NO_FATAL_FAILURE(start_all());
  const auto reload = [&](const std::string& node) {
    return run_parley("reload " + (directory_ / node / "parley.toml").string() + " --node " + node);
  };
  const auto roll_out = [&] {
    install();
    for (const std::string& node : nodes) {
      const Finished reloaded = reload(node);
      EXPECT_EQ(reloaded.status, 0) << reloaded.output;
      EXPECT_TRUE(stores(node, "key", "value"));
    }
  };
  edit_file(file(), "\\[keys\\]", "[tls]\naccept_both = true\n[keys]");
  ASSERT_EQ(run_parley("keys gen " + file()).status, 0);
  roll_out();
  edit_file(file(), "kind = \"tcp\"", "kind = \"tls\"");
  roll_out();
  edit_file(file(), "accept_both = true", "");
  roll_out();
  for (const char* option : {" --add-ca", "", " --drop-old-cas"}) {
    // The nodes take each step's files without a reload.
    std::map<std::string, std::size_t> logged;
    for (const std::string& node : nodes) logged[node] = nodes_.at(node).output().size();
    ASSERT_EQ(run_parley("keys renew " + file() + option).status, 0);
    install();
    for (const std::string& node : nodes) {
      EXPECT_TRUE(eventually([&] {
        return nodes_.at(node).output().find("are in use", logged[node]) != std::string::npos;
      }));
    }
  }

  std::ofstream{directory_ / "r1/keys/r1/tls/certificate.pem"} << "damaged";
  const Finished refused = reload("r1");
  EXPECT_NE(refused.status, 0);
  EXPECT_THAT(refused.output, HasSubstr("certificate.pem: expected certificates in PEM format"));
  // r3 trusts only the new CA, and has r1 alone to form a majority with.
  nodes_.erase("r2");
  start("r3");
  EXPECT_TRUE(stores("r3", "confidential-key", "confidential-value"));
  EXPECT_THAT(nodes_.at("r1").output(), Not(HasSubstr("no link with")));
  nodes_.clear();
  for (RecordingRelay& relay : relays_) {
    EXPECT_EQ(relay.finish().find("confidential"), std::string::npos);
  }
}

TEST_F(TlsClusterTest, ABundleHoldsOnlyTheSecretsOfItsNode) {
  const Finished done = init("--hosts a.test,db=b.test,2001:db8::1");
  ASSERT_EQ(done.status, 0) << done.output;
  EXPECT_THAT(done.output, HasSubstr("tar -C /etc/parley -xf db.tar"));
  EXPECT_THAT(done.output, HasSubstr("http://a.test:9400/dashboard"));
  EXPECT_THAT(read_file(file()), HasSubstr("\"[2001:db8::1]:7000\", listen = \"[::]:7000\""));
  const fs::path bundle = cluster() / "bundles/db.tar";
  EXPECT_EQ(fs::status(bundle).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  EXPECT_EQ(run_shell("tar -tf " + bundle.string() + " | grep -v /\\$").output,
            "keys/db/ghash_aes/epoch_1/pair_r1.secret\n"
            "keys/db/ghash_aes/epoch_1/pair_r3.secret\n"
            "keys/db/hmac_sha256/epoch_1/pair_r1.secret\n"
            "keys/db/hmac_sha256/epoch_1/pair_r3.secret\n"
            "keys/db/tls/ca.pem\nkeys/db/tls/certificate.pem\nkeys/db/tls/key.pem\n"
            "parley.toml\nredis.password\n");
  const std::string password = read_file(cluster() / "redis.password");
  EXPECT_THAT(done.output, Not(HasSubstr(password.substr(0, 16))));
}

TEST_F(TlsClusterTest, InitOverwritesNothing) {
  ASSERT_EQ(init("--hosts localhost,localhost,localhost").status, 0);
  const std::string before = read_file(file());
  EXPECT_THAT(before,
              HasSubstr("r3 = { address = \"localhost:7002\", metrics = \"localhost:9402\""));
  EXPECT_THAT(before, Not(HasSubstr("auth_file")));
  const Finished again = init("--hosts a.test");
  EXPECT_EQ(again.status, 78);
  EXPECT_THAT(again.output, HasSubstr("parley.toml already exists"));
  EXPECT_EQ(read_file(file()), before);
  fs::remove(file());
  EXPECT_THAT(init("--hosts a.test").output, HasSubstr("keys already exists"));
  EXPECT_TRUE(fs::exists(cluster() / "keys/ca-key.pem"));
}

TEST_F(TlsClusterTest, InitNamesAWrongOptionAndWritesNothing) {
  const std::pair<const char*, const char*> cases[] = {
      {"--hosts a.test:7000", "without a port"},
      {"--hosts 'a\"b'", "a host name or an IP address"},
      {"--hosts x=-v", "a host name or an IP address"},
      {"--hosts 0.0.0.0", "can reach this one"},
      {"--hosts a.test,localhost", "cannot reach the loopback address localhost"},
      {"--hosts x=a.test,x=b.test", "no other node or group has"},
      {"--hosts ../x=a.test", "a name of at most 63"},
      {"--hosts a.test --name 'a b'", "--name: expected"},
      {"--hosts a.test --port 6379", "port 6379 on a.test is needed twice"},
      {"--hosts a.test,a.test --port 65535", "port 65536 on a.test is out of range"}};
  for (const auto& [options, message] : cases) {
    const Finished refused = init(options);
    EXPECT_EQ(refused.status, 2) << options;
    EXPECT_THAT(refused.output, HasSubstr(message));
    EXPECT_FALSE(fs::exists(cluster())) << options;
  }
}

}  // namespace
}  // namespace parley::e2e::tls_cluster_test
