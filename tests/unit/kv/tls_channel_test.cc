// SPDX-License-Identifier: Apache-2.0
#include "apps/host/tls/tls_channel.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <array>
#include <fstream>
#include <memory>

#include "tests/fixtures/tls_identity.h"
#include "tests/unit/host/node/host_fixture.h"

namespace parley::resp {
namespace {

/// A client of OpenSSL's own, whose network is the channel.
class TlsClient {
 public:
  explicit TlsClient(int version_max = TLS1_3_VERSION) {
    SSL_CTX_set_max_proto_version(context_.get(), version_max);
    SSL_set_bio(tls_.get(), in_, out_);
    SSL_set_connect_state(tls_.get());
  }

  bool say(std::string_view text) {
    return SSL_write(tls_.get(), text.data(), static_cast<int>(text.size())) > 0;
  }
  std::string heard() {
    std::string text(std::size_t{1} << 22, '\0');
    const int size = SSL_read(tls_.get(), text.data(), static_cast<int>(text.size()));
    text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return text;
  }
  void close() { SSL_shutdown(tls_.get()); }
  bool was_closed() const { return (SSL_get_shutdown(tls_.get()) & SSL_RECEIVED_SHUTDOWN) != 0; }

  std::string output() {
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(out_, &bytes);
    std::string taken{bytes, static_cast<std::size_t>(size)};
    BIO_reset(out_);
    return taken;
  }
  void input(const std::string& bytes) {
    BIO_write(in_, bytes.data(), static_cast<int>(bytes.size()));
  }

 private:
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free};
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_{SSL_new(context_.get()), SSL_free};
  BIO* in_ = BIO_new(BIO_s_mem());
  BIO* out_ = BIO_new(BIO_s_mem());
};

class TlsChannelTest : public ::testing::Test {
 protected:
  /// Effect: carries bytes both ways until nothing is left. False: the channel is over.
  bool exchange(TlsClient& client) {
    for (std::string bytes = client.output(); !bytes.empty(); bytes = client.output()) {
      const bool goes_on = channel->receive(view_of(bytes), said);
      client.input(std::exchange(channel->output(), {}));
      if (!goes_on) return false;
      client.heard();  // Lets the handshake go on.
    }
    return true;
  }
  void shake_hands(TlsClient& client) {
    client.say("PING");
    ASSERT_TRUE(exchange(client));
    if (said.empty()) client.say("PING");
    ASSERT_TRUE(exchange(client));
    ASSERT_EQ(std::exchange(said, {}), "PING");
  }

  TemporaryDirectory directory;
  testing::TlsFiles files = testing::make_tls_files(directory.path().string());
  TlsIdentity identity = TlsIdentity::read(files.certificate, files.key).value();
  std::unique_ptr<TlsChannel> channel = std::make_unique<TlsChannel>(identity);
  std::string said;
};

TEST_F(TlsChannelTest, CarriesBytesBothWaysInBothVersions) {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    channel = std::make_unique<TlsChannel>(identity);
    TlsClient client{version};
    shake_hands(client);
    const std::string large(std::size_t{3} << 20, 'x');
    channel->send(large);
    client.input(std::exchange(channel->output(), {}));
    std::string heard;
    while (heard.size() < large.size()) {
      const std::string part = client.heard();
      ASSERT_FALSE(part.empty());
      heard += part;
    }
    EXPECT_EQ(heard, large);
    client.say(large);
    EXPECT_TRUE(exchange(client));
    EXPECT_EQ(std::exchange(said, {}), large);
  }
}

TEST_F(TlsChannelTest, BothSidesSayWhenTheyHaveSaidTheirLast) {
  TlsClient client;
  shake_hands(client);
  channel->close();
  client.input(std::exchange(channel->output(), {}));
  client.heard();
  EXPECT_TRUE(client.was_closed());
  client.say("late");
  client.close();
  EXPECT_FALSE(exchange(client));
}

// A peer's bytes never stop a node.
TEST_F(TlsChannelTest, WhoDoesNotSpeakTlsIsOver) {
  EXPECT_FALSE(channel->receive(view_of("*1\r\n$4\r\nPING\r\n"), said));
  EXPECT_EQ(said, "");
  channel->send("nobody hears this");
  channel->close();

  channel = std::make_unique<TlsChannel>(identity);
  TlsClient client;
  shake_hands(client);
  EXPECT_FALSE(channel->receive(view_of(std::string(100, '\x17')), said));
  channel->send("nor this");
}

TEST_F(TlsChannelTest, AnUnfitFileIsNamed) {
  const std::string other = directory.path() / "other";
  std::ofstream{other} << "not a key";
  const Result<TlsIdentity> no_certificate = TlsIdentity::read(other, files.key);
  ASSERT_FALSE(no_certificate);
  EXPECT_NE(no_certificate.error().message.find("tls_certificate_file"), std::string::npos);
  const Result<TlsIdentity> no_key = TlsIdentity::read(files.certificate, other);
  ASSERT_FALSE(no_key);
  EXPECT_NE(no_key.error().message.find("tls_key_file"), std::string::npos);
  EXPECT_EQ(no_key.error().code, ErrorCode::Configuration);
}

TEST_F(TlsChannelTest, AnUnfitFileIsDescribedWithoutTheJargonOfOpenSsl) {
  const TemporaryDirectory elsewhere;
  const testing::TlsFiles other = testing::make_tls_files(elsewhere.path().string());
  const std::string absent = directory.path() / "absent";
  const std::string empty = directory.path() / "empty";
  std::ofstream{empty} << "";
  const std::vector<std::array<std::string, 3>> cases = {
      {absent, files.key, "No such file or directory"},
      {files.certificate, absent, "No such file or directory"},
      {empty, files.key, "found no certificate, or a damaged one"},
      {files.key, files.key, "found no certificate, or a damaged one"},
      {files.certificate, empty, "found no key, a damaged one, or one with a passphrase"},
      {files.certificate, other.key, "found another key"}};
  for (const auto& [certificate, key, ending] : cases) {
    const Result<TlsIdentity> read = TlsIdentity::read(certificate, key);
    ASSERT_FALSE(read);
    EXPECT_TRUE(read.error().message.ends_with(ending)) << read.error().message;
  }
}

TEST(CertificateChainTest, SpareCertificatesDoNotShortenItsLife) {
  struct Case {
    const char* name;
    std::vector<BundledCertificate> issuers;
    std::int64_t expiry;
  };
  for (Case each : std::vector<Case>{
           {"alone", {}, 90},
           {"an intermediate", {{"ca", "root", 0, 60}}, 60},
           {"out of order", {{"root", "root", 0, 55}, {"ca", "root", 0, 60}}, 55},
           {"a renewed intermediate", {{"ca", "root", 0, 60}, {"ca", "root", 0, 80}}, 80},
           {"an old cross-certificate", {{"ca", "old", 0, 40}}, 90},
           {"an unrelated CA", {{"other", "other", 0, 60}}, 90},
           {"a cycle", {{"ca", "peer", 0, 80}, {"peer", "ca", 0, 70}}, 70}}) {
    each.issuers.insert(each.issuers.begin(), {"node", "ca", 50, 90});
    EXPECT_EQ(chain_expiry(each.issuers), each.expiry) << each.name;
  }
}

}  // namespace
}  // namespace parley::resp
