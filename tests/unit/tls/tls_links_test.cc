// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <ctime>

#include "apps/host/links/link_stream.h"
#include "apps/host/links/links.h"
#include "tests/unit/host/node/host_fixture.h"

namespace parley::tls_links_test {
namespace {

using host_test::run_until;
using ::testing::HasSubstr;

constexpr PrincipalId a{0};
constexpr PrincipalId b{1};
constexpr PrincipalId c{2};

struct Receiver final : LinkReceiver {
  void on_frame(PrincipalId /*from*/, ByteView frame) override {
    frames.emplace_back(text_of(frame));
  }
  void on_peer_restarted(PrincipalId /*peer*/) override {}
  void settle() override {}
  bool congested(PrincipalId /*peer*/) const override { return is_congested; }

  std::vector<std::string> frames;
  bool is_congested = false;
};

Frame frame(std::string_view body) {
  return {SharedBytes{view_of(body)}, SharedBytes{view_of("!")}};
}

std::string arrived(std::string_view body) {
  Bytes bytes;
  append_frame(bytes, frame(body));
  return std::string{text_of(bytes)};
}

struct TestAuthority {
  IssuedCertificate own = make_authority("test").value();

  /// `trusted` is the content of the node's CA file; empty: this CA alone.
  TlsIdentity identity(const std::string& name, const std::string& trusted = {},
                       std::chrono::seconds lifetime = certificate_lifetime) const {
    const IssuedCertificate issued =
        issue_certificate({"ca", own.certificate}, {"ca key", own.key}, name, lifetime).value();
    return TlsIdentity::mutual({"ca", trusted.empty() ? own.certificate : trusted},
                               {"certificate", issued.certificate}, {"key", issued.key}, {name})
        .value();
  }
};

/// Two channels whose output goes straight to the other.
struct ChannelPair {
  ChannelPair(const TlsIdentity& dials, const TlsIdentity& accepts)
      : client(dials, TlsChannel::End::Client), server(accepts) {
    exchange();
  }

  void exchange() {
    while (!client.output().empty() || !server.output().empty()) {
      server.receive(view_of(std::exchange(client.output(), {})), at_server);
      client.receive(view_of(std::exchange(server.output(), {})), at_client);
    }
  }

  TlsChannel client;
  TlsChannel server;
  std::string at_client;
  std::string at_server;
};

TEST(MutualTlsTest, EachEndLearnsTheNameOfTheOther) {
  const TestAuthority authority;
  const ChannelPair pair{authority.identity("a"), authority.identity("b")};
  EXPECT_EQ(pair.client.name_mismatch({"b"}), "");
  EXPECT_EQ(pair.server.name_mismatch({"a"}), "");
  EXPECT_EQ(pair.server.name_mismatch({"c"}), "expected a certificate for 'c', found one for 'a'");
  EXPECT_NE(pair.server.name_mismatch({"A"}), "");
}

TEST(MutualTlsTest, BothEndsSayWhichCaIsNotTrusted) {
  const TestAuthority ours;
  const TestAuthority theirs;
  const ChannelPair pair{theirs.identity("a", theirs.own.certificate + ours.own.certificate),
                         ours.identity("b")};
  EXPECT_FALSE(pair.server.established());
  EXPECT_THAT(pair.server.failure().message, HasSubstr("'a' was not issued by a CA"));
  EXPECT_THAT(pair.client.failure().message, HasSubstr("does not trust the CA"));
}

TEST(MutualTlsTest, ACertificateThatHasExpiredSinceTheStartIsRefusedWithItsDate) {
  const TestAuthority authority;
  const TlsIdentity brief = authority.identity("a", {}, 3s);
  EventLoop loop;
  ASSERT_TRUE(run_until(loop, [&] { return std::time(nullptr) > brief.expiry(); }));
  const ChannelPair pair{brief, authority.identity("b")};
  EXPECT_EQ(pair.server.failure().message,
            "the certificate for 'a' expired on " + utc_text(brief.expiry()));
  EXPECT_THAT(pair.client.failure().message, HasSubstr("this node's certificate has expired"));
}

/// Returns the server's failure after a handshake with a client that has no certificate.
TlsFailure serve_anonymous_client(int version_max) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free};
  SSL_CTX_set_max_proto_version(context.get(), version_max);
  const std::unique_ptr<SSL, decltype(&SSL_free)> client{SSL_new(context.get()), SSL_free};
  SSL_set_bio(client.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  TlsChannel server{TestAuthority{}.identity("b")};
  for (int flight = 0; flight < 3 && !server.ended(); ++flight) {
    SSL_connect(client.get());
    Bytes sent(BIO_ctrl_pending(SSL_get_wbio(client.get())));
    BIO_read(SSL_get_wbio(client.get()), sent.data(), static_cast<int>(sent.size()));
    std::string said;
    server.receive(sent, said);
    const std::string answer = std::exchange(server.output(), {});
    BIO_write(SSL_get_rbio(client.get()), answer.data(), static_cast<int>(answer.size()));
  }
  EXPECT_FALSE(server.established());
  return server.failure();
}

TEST(MutualTlsTest, AClientNeedsACertificateAndVersion13) {
  EXPECT_EQ(serve_anonymous_client(TLS1_3_VERSION).message, "it presented no certificate");
  EXPECT_THAT(serve_anonymous_client(TLS1_2_VERSION).message, HasSubstr("unsupported protocol"));
}

TEST(MutualTlsTest, AnAlteredRecordEndsTheChannel) {
  const TestAuthority authority;
  ChannelPair pair{authority.identity("a"), authority.identity("b")};
  pair.client.send("value");
  pair.client.output()[6] ^= 1;
  pair.exchange();
  EXPECT_EQ(pair.at_server, "");
  EXPECT_EQ(pair.server.failure().kind, TlsFailure::Kind::Protocol);
}

TEST(MutualTlsTest, ALongLivedChannelUpdatesItsKeyAndLosesNothing) {
  const TestAuthority authority;
  ChannelPair pair{authority.identity("a"), authority.identity("b")};
  constexpr std::size_t count = 70'000;
  pair.client.send("x");
  const std::size_t record_size = pair.client.output().size();
  for (std::size_t i = 1; i < count; ++i) pair.client.send("x");
  EXPECT_GT(pair.client.output().size(), count * record_size) << "no KeyUpdate message was sent";
  Bytes room(pair.client.output().size() + tls_record_size_max);
  EXPECT_EQ(pair.server.receive(view_of(pair.client.output()), room), count);
}

class TlsLinksTest : public ::testing::Test {
 protected:
  TlsLinksTest() { cluster_.give_addresses(); }

  /// The settings that `self` would load if all links had this kind.
  LinkTls settings(PrincipalId self, const TlsIdentity& identity, LinkKind kind = LinkKind::Tls,
                   bool accept_both = false) const {
    Deployment deployment = cluster_.deployment;
    const PrincipalSet all{a, b, c};
    deployment.links = {{.scope = {all, all, true, {}, {}}, .kind = kind}};
    deployment.tls.accept_both = accept_both;
    return {deployment, self, identity};
  }

  std::unique_ptr<Links> open(PrincipalId self, LinkTls tls) {
    auto links = std::make_unique<Links>(loop_, cluster_.tables(), cluster_.keys, self,
                                         self.value + 1, self == b ? at_b_ : at_a_, patience_);
    links->use_tls(std::move(tls));
    EXPECT_TRUE(links->listen().ok());
    return links;
  }

  std::unique_ptr<Links> open(PrincipalId self, const std::string& certified_name) {
    return open(self, settings(self, authority_.identity(certified_name)));
  }

  bool delivers_to_b(Links& links, const std::string& body) {
    links.dial({b});
    if (!run_until(loop_, [&] { return links.linked(b); })) return false;
    links.send(b, frame(body));
    links.flush();
    return run_until(loop_,
                     [&] { return !at_b_.frames.empty() && at_b_.frames.back() == arrived(body); });
  }

  /// Sends until `refusals` has counted one, and expects that nothing got through.
  void expect_refusal(Links& links, const std::uint64_t& refusals) {
    EXPECT_TRUE(run_until(loop_, [&] {
      links.send(b, frame("refused"));
      links.flush();
      return refusals > 0;
    }));
    EXPECT_FALSE(links.linked(b));
    EXPECT_TRUE(at_b_.frames.empty());
  }

  int connect_to_b() {
    return connect_tcp(*resolve_address(cluster_.deployment.principals[1].address, true)).value();
  }

  LinkPatience patience_{.greeting = 3600s, .frame = 3600s, .silence = 3600s};
  EventLoop loop_;
  host_test::Cluster cluster_{3};
  TestAuthority authority_;
  Receiver at_a_;
  Receiver at_b_;
};

TEST_F(TlsLinksTest, ABurstLargerThanTheSocketBuffersArrivesWholeAndInOrder) {
  const auto links_a = open(a, "a");
  const auto links_b = open(b, "b");
  ASSERT_TRUE(delivers_to_b(*links_a, "first"));
  at_b_.frames.clear();
  std::vector<std::string> expected;
  for (std::size_t i = 0; i < 600; ++i) {
    const std::size_t size = i == 300 ? std::size_t{3} << 20 : i * 7'919 % 70'000;
    const std::string body = std::to_string(i) + std::string(size, static_cast<char>(i));
    links_a->send(b, frame(body));
    expected.push_back(arrived(body));
  }
  links_a->flush();
  EXPECT_FALSE(links_a->idle());
  ASSERT_TRUE(run_until(loop_, [&] { return at_b_.frames.size() == expected.size(); }));
  EXPECT_TRUE(at_b_.frames == expected);
  EXPECT_TRUE(links_a->idle());
  EXPECT_EQ(links_a->statistics().peers[1].connects, 1U);
}

TEST_F(TlsLinksTest, NothingStaysBufferedWhileTheReceiverPauses) {
  const auto links_a = open(a, "a");
  const auto links_b = open(b, "b");
  ASSERT_TRUE(delivers_to_b(*links_a, "first"));
  at_b_.is_congested = true;
  for (int i = 0; i < 1'000; ++i) links_a->send(b, frame(std::string(1'000, '\0')));
  links_a->flush();
  EXPECT_TRUE(run_until(loop_, [&] {
    links_b->resume(a);
    return at_b_.frames.size() == 1'001;
  }));
}

TEST_F(TlsLinksTest, ADiallerWithTheCertificateOfAnotherMemberIsRefused) {
  const auto links_b = open(b, "b");
  expect_refusal(*open(a, "c"), links_b->statistics().refusals.certificate);
}

TEST_F(TlsLinksTest, AnAcceptorWithTheCertificateOfAnotherMemberIsRefused) {
  const auto links_a = open(a, "a");
  const auto links_b = open(b, "c");
  expect_refusal(*links_a, links_a->statistics().refusals.certificate);
}

TEST_F(TlsLinksTest, ACertificateOfAnotherCaIsRefusedAndCountedAtBothEnds) {
  const TestAuthority other;
  const auto links_a =
      open(a, settings(a, other.identity("a", other.own.certificate + authority_.own.certificate)));
  const auto links_b = open(b, "b");
  expect_refusal(*links_a, links_b->statistics().refusals.certificate);
  expect_refusal(*links_a, links_a->statistics().refusals.certificate);
}

// Goal: a member cannot open the handshake under its own name and finish it under another.
TEST_F(TlsLinksTest, EveryHelloMustMatchTheCertificate) {
  const auto links_b = open(b, "b");
  const int fd = connect_to_b();
  LinkStream stream{fd};
  stream.start_tls(authority_.identity("c"), TlsChannel::End::Client);
  Bytes room(LinkStream::room_min);
  ASSERT_TRUE(run_until(loop_, [&] {
    stream.write({});
    return stream.read(room) == -1 && stream.tls()->established();
  }));
  ASSERT_TRUE(stream.write_whole(link_message(
      Greeter{cluster_.tables(), cluster_.keys, c, 1}.hello(HelloKind::Dials, b, 5, 0))));
  ASSERT_TRUE(run_until(loop_, [&] { return stream.read(room) > 0; }));
  const std::uint64_t nonce = decode_hello(*LinkMessages{room}.next())->hello.nonce;
  ASSERT_TRUE(stream.write_whole(link_message(
      Greeter{cluster_.tables(), cluster_.keys, a, 1}.hello(HelloKind::Confirms, b, 5, nonce))));
  EXPECT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.certificate == 1; }));
  EXPECT_FALSE(links_b->hears(a));
  ::close(fd);
}

TEST_F(TlsLinksTest, AConnectionWithoutTlsIsRefused) {
  const auto links_b = open(b, "b");
  expect_refusal(*open(a, LinkTls{}), links_b->statistics().refusals.encryption);
}

TEST_F(TlsLinksTest, ADatagramOfAPeerThatMustUseTlsIsRefused) {
  const PrincipalSet all{a, b, c};
  cluster_.deployment.links = {{.scope = {all, all, true, {}, {}}, .kind = LinkKind::Udp}};
  const auto links_b = open(b, "b");
  expect_refusal(*open(a, LinkTls{}), links_b->statistics().refusals.encryption);
}

TEST_F(TlsLinksTest, ADiallerNeverFallsBackToTcp) {
  const auto links_b = open(b, LinkTls{});
  const auto links_a = open(a, "a");
  expect_refusal(*links_a, links_b->statistics().refusals.encryption);
  EXPECT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.encryption >= 3; }));
  EXPECT_FALSE(links_b->hears(a));
}

TEST_F(TlsLinksTest, ANodeWithTlsLinksDoesNotListenWithoutACertificate) {
  cluster_.deployment.links = {{.scope = {{a}, {b}, true, {}, {}}, .kind = LinkKind::Tls}};
  Links links{loop_, cluster_.tables(), cluster_.keys, a, 1, at_a_};
  EXPECT_FALSE(links.listen().ok());
}

TEST_F(TlsLinksTest, AnUnfinishedHandshakeTimesOutAtTheAcceptor) {
  patience_.greeting = 50ms;
  const auto links_b = open(b, "b");
  const int fd = connect_to_b();
  EXPECT_TRUE(run_until(loop_, [&] { return write_some(fd, view_of("\x16\x03\x01")) > 0; }));
  EXPECT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.silent == 1; }));
  ::close(fd);
}

TEST_F(TlsLinksTest, AnUnansweredHandshakeTimesOutAtTheDialler) {
  patience_.silence = 50ms;
  const int silent =
      listen_tcp(*resolve_address(cluster_.deployment.principals[1].address, true)).value();
  const auto links_a = open(a, "a");
  links_a->dial({b});
  EXPECT_TRUE(run_until(loop_, [&] { return links_a->statistics().peers[1].redials >= 2; }));
  ::close(silent);
}

TEST_F(TlsLinksTest, NewCertificatesKeepOpenConnectionsAndApplyToNewOnes) {
  auto links_a = open(a, "a");
  const auto links_b = open(b, "b");
  ASSERT_TRUE(delivers_to_b(*links_a, "before"));
  const TestAuthority next;
  links_b->use_tls(settings(b, next.identity("b")));
  ASSERT_TRUE(delivers_to_b(*links_a, "after"));
  EXPECT_EQ(links_a->statistics().peers[1].connects, 1U);
  links_a.reset();
  at_b_.frames.clear();
  links_a = open(a, "a");
  expect_refusal(*links_a, links_a->statistics().refusals.certificate);
  links_a->use_tls(settings(a, next.identity("a")));
  EXPECT_TRUE(delivers_to_b(*links_a, "renewed"));
}

TEST_F(TlsLinksTest, NodesOneStepApartLinkWhileMovingFromTcpToTls) {
  const auto links_a = open(a, LinkTls{});
  const auto links_b = open(b, LinkTls{});
  const std::pair<LinkKind, bool> steps[] = {
      {LinkKind::Tcp, true}, {LinkKind::Tls, true}, {LinkKind::Tls, false}};
  for (const auto& [kind, accept_both] : steps) {
    links_a->use_tls(settings(a, authority_.identity("a"), kind, accept_both));
    ASSERT_TRUE(delivers_to_b(*links_a, "a is ahead"));
    links_b->use_tls(settings(b, authority_.identity("b"), kind, accept_both));
    ASSERT_TRUE(delivers_to_b(*links_a, "b has followed"));
  }
  EXPECT_EQ(links_a->statistics().peers[1].connects, 2U);
  EXPECT_EQ(links_b->statistics().refusals.encryption, 0U);
}

TEST_F(TlsLinksTest, RequiringTlsClosesAConnectionWithoutIt) {
  const auto links_a = open(a, LinkTls{});
  const auto links_b = open(b, LinkTls{});
  ASSERT_TRUE(delivers_to_b(*links_a, "in clear text"));
  links_b->use_tls(settings(b, authority_.identity("b")));
  EXPECT_FALSE(links_b->hears(a));
  EXPECT_TRUE(run_until(loop_, [&] { return !links_a->linked(b); }));
}

TEST_F(TlsLinksTest, EveryKindOfLinkBindsTheListenAddress) {
  for (const LinkKind kind : {LinkKind::Tcp, LinkKind::Udp}) {
    host_test::Cluster cluster{2};
    cluster.give_addresses();
    cluster.deployment.links = {{.scope = {{a}, {b}, true, {}, {}}, .kind = kind}};
    const host_test::ReservedAddress listener;
    cluster.deployment.principals[0].listen = listener.text();
    Links links{loop_, cluster.tables(), cluster.keys, a, 1, at_a_};
    ASSERT_TRUE(links.listen().ok());
    const auto bind = kind == LinkKind::Tcp ? listen_tcp : bind_udp;
    EXPECT_FALSE(bind(*resolve_address(listener.text(), true)).ok());
    const Result<int> advertised =
        bind(*resolve_address(cluster.deployment.principals[0].address, true));
    ASSERT_TRUE(advertised.ok());
    ::close(*advertised);
  }
}

}  // namespace
}  // namespace parley::tls_links_test
