// SPDX-License-Identifier: Apache-2.0
#include "apps/host/links/links.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <future>
#include <list>
#include <thread>

#include "apps/host/links/legacy_link.h"
#include "apps/host/links/link_frame.h"
#include "apps/host/os/acceptor.h"
#include "apps/host/os/socket.h"
#include "tests/unit/host/node/host_fixture.h"

namespace parley::links_test {
namespace {

using host_test::Cluster;
using host_test::run_until;

constexpr PrincipalId a{0};
constexpr PrincipalId b{1};
constexpr PrincipalId c{2};

struct Receiver final : LinkReceiver {
  void on_frame(PrincipalId from, ByteView frame) override {
    frames.emplace_back(from, std::string{text_of(frame)});
  }
  void on_peer_restarted(PrincipalId peer) override { restarted.push_back(peer); }
  void settle() override {}
  bool congested(PrincipalId) const override { return is_congested; }

  std::vector<std::pair<PrincipalId, std::string>> frames;
  std::vector<PrincipalId> restarted;
  bool is_congested = false;
};

Frame frame(std::string_view body, std::string_view evidence = "!") {
  return {SharedBytes{view_of(body)}, SharedBytes{view_of(evidence)}};
}

/// How `frame` looks when it arrives.
std::string arrived(std::string_view body, std::string_view evidence = "!") {
  Bytes bytes;
  append_frame(bytes, frame(body, evidence));
  return std::string{text_of(bytes)};
}

/// A frame as the kernel encodes it. The publication id 0 stands for a Send.
Frame statement_frame(std::size_t size, std::uint64_t publication) {
  const Statement statement{.issuer = PrincipalId{300}, .record = SharedBytes{Bytes(size)}};
  return {encode_body(statement, {.publication = publication}), {}};
}

class LinksTest : public testing::Test {
 protected:
  explicit LinksTest(std::uint32_t nodes = 3) : cluster_{nodes} { cluster_.give_addresses(); }

  void use(LinkKind kind) {
    const PrincipalSet both{a, b};
    cluster_.deployment.links = {{.scope = {both, both, true, {}, {}}, .kind = kind}};
  }

  std::unique_ptr<Links> open(PrincipalId self, Receiver& receiver, std::uint64_t incarnation) {
    auto links = std::make_unique<Links>(loop_, cluster_.tables(), cluster_.keys, self, incarnation,
                                         receiver, patience_);
    EXPECT_TRUE(links->listen().ok());
    return links;
  }

  /// Sends until it arrives: datagrams may be lost.
  bool sends(Links& links, PrincipalId to, Receiver& receiver, const std::string& body) {
    return run_until(loop_, [&] {
      links.send(to, frame(body));
      links.flush();
      return !receiver.frames.empty() && receiver.frames.back().second == arrived(body);
    });
  }

  /// What a stranger that writes these bytes to b gets to read until b hangs up.
  void throw_at_b(ByteView bytes) {
    const int fd =
        connect_tcp(*resolve_address(cluster_.deployment.principals[1].address, true)).value();
    std::size_t written = 0;
    EXPECT_TRUE(run_until(loop_, [&] {
      if (written < bytes.size()) {
        const auto done = write_some(fd, bytes.subspan(written));
        if (done > 0) written += static_cast<std::size_t>(done);
        if (done == -2) return true;
      }
      std::uint8_t room[4096];
      const auto size = read_some(fd, room);
      return size == 0 || size == -2;
    })) << "b keeps the stranger";
    ::close(fd);
  }

  int connect_to_b() {
    return connect_tcp(*resolve_address(cluster_.deployment.principals[1].address, true)).value();
  }

  /// The hello with which `claimed` dials b.
  Bytes dials_b(PrincipalId claimed, std::uint64_t incarnation) {
    return link_message(Greeter{cluster_.tables(), cluster_.keys, claimed, incarnation}.hello(
        HelloKind::Dials, b, 5, 0));
  }

  /// Greets b as `claimed` and proves it; the descriptor.
  int greet_b_as(PrincipalId claimed, std::uint64_t incarnation) {
    return greet_b_as(claimed, incarnation, connect_to_b());
  }
  int greet_b_as(PrincipalId claimed, std::uint64_t incarnation, int fd) {
    const Greeter greeter{cluster_.tables(), cluster_.keys, claimed, incarnation};
    const std::uint64_t nonce = begin_to_greet_b(claimed, fd);
    EXPECT_GT(write_some(fd, link_message(greeter.hello(HelloKind::Confirms, b, 5, nonce))), 0);
    return fd;
  }

  /// Says to b who it is; the nonce that b wants answered.
  std::uint64_t begin_to_greet_b(PrincipalId claimed, int fd) {
    const Bytes hello = dials_b(claimed, 7);
    EXPECT_TRUE(run_until(loop_, [&] { return write_some(fd, hello) > 0; }));
    std::uint8_t room[256];
    std::ptrdiff_t size = 0;
    EXPECT_TRUE(run_until(loop_, [&] { return (size = read_some(fd, room)) > 0; })) << "b answers";
    LinkMessages messages{ByteView{room}.first(static_cast<std::size_t>(size))};
    return decode_hello(*messages.next())->hello.nonce;
  }

  /// A hello of `claimed` to b, sealed by somebody without its keys.
  Bytes forged(Hello hello) {
    const Tables& tables = cluster_.tables();
    hello.deployment = deployment_number("test");
    hello.wanted = b;
    const Bytes own =
        link_message(Greeter{tables, cluster_.keys, c, 1}.hello(HelloKind::Dials, b, 1, 0));
    const Hello known = decode_hello(*LinkMessages{own}.next())->hello;
    hello.principals = known.principals;
    hello.objects = known.objects;
    Bytes greeting = encode_greeting(hello);
    Writer{greeting}.bytes(view_of("?"));
    Bytes message;
    append_link_message(message, greeting);
    return message;
  }

  /// A machine under load must not make a stranger of anybody.
  LinkPatience patience_{.greeting = 3600s, .frame = 3600s, .silence = 3600s};
  EventLoop loop_;
  Cluster cluster_;
  Receiver at_a_;
  Receiver at_b_;
};

class EveryKindTest : public LinksTest, public testing::WithParamInterface<LinkKind> {};

TEST_P(EveryKindTest, FramesArriveWholeAndNameTheirSender) {
  use(GetParam());
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  ASSERT_TRUE(sends(*links_a, b, at_b_, "over"));
  ASSERT_TRUE(sends(*links_b, a, at_a_, "back"));
  EXPECT_EQ(at_b_.frames.back().first, a);
  EXPECT_EQ(at_a_.frames.back().first, b);
  EXPECT_TRUE(links_a->linked(b));
  EXPECT_TRUE(links_b->linked(a));
  EXPECT_GE(links_a->statistics().peers[1].sent_frames, 1u);
  EXPECT_GE(links_b->statistics().peers[0].received_frames, 1u);
}

// Goal: no method of a client is too large for the deployment's links, and blocks those behind it.
TEST_P(EveryKindTest, AFrameOfAnyLengthArrives) {
  use(GetParam());
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  EXPECT_TRUE(sends(*links_a, b, at_b_, std::string(datagram_frame_size_max - 100, 'x')));
  EXPECT_TRUE(sends(*links_a, b, at_b_, std::string(std::size_t{1} << 20, 'x')));
}

TEST_P(EveryKindTest, ANewIncarnationOfThePeerIsReportedOnce) {
  use(GetParam());
  const auto links_a = open(a, at_a_, 1);
  auto links_b = open(b, at_b_, 2);
  ASSERT_TRUE(sends(*links_a, b, at_b_, "first"));
  ASSERT_TRUE(sends(*links_b, a, at_a_, "answer"));
  EXPECT_TRUE(at_a_.restarted.empty());
  links_b.reset();
  links_b = open(b, at_b_, 3);
  ASSERT_TRUE(sends(*links_b, a, at_a_, "again"));
  ASSERT_TRUE(sends(*links_a, b, at_b_, "second"));
  EXPECT_EQ(at_a_.restarted, std::vector{b});
}

INSTANTIATE_TEST_SUITE_P(Kinds, EveryKindTest,
                         testing::Values(LinkKind::Tcp, LinkKind::Udp, LinkKind::Multicast));

class TcpLinksTest : public LinksTest {};

TEST_F(TcpLinksTest, FramesOfABurstArriveInOrder) {
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  links_a->dial({b});
  ASSERT_TRUE(run_until(loop_, [&] { return links_a->linked(b); }));
  const std::string body(1'000, '\0');  // It has no publication id, so all equal ones must pass.
  for (int i = 0; i < 5'000; ++i) links_a->send(b, frame(body, std::to_string(i)));
  links_a->flush();
  ASSERT_TRUE(run_until(loop_, [&] { return at_b_.frames.size() == 5'000; }));
  for (int i = 0; i < 5'000; ++i) {
    ASSERT_EQ(at_b_.frames[static_cast<std::size_t>(i)].second, arrived(body, std::to_string(i)));
  }
  EXPECT_TRUE(links_a->idle());
}

TEST_F(TcpLinksTest, WhatWasQueuedBeforeTheLinkWasUpIsSent) {
  const auto links_a = open(a, at_a_, 1);
  links_a->send(b, frame("early"));
  links_a->flush();
  const auto links_b = open(b, at_b_, 2);
  EXPECT_TRUE(run_until(loop_, [&] { return at_b_.frames.size() == 1; }));
}

TEST_F(TcpLinksTest, AFullQueueDropsNewFramesAndCountsThem) {
  cluster_.deployment.limits.link_queue_bytes = 10'000;
  const auto links_a = open(a, at_a_, 1);
  const std::string body(1'000, 'x');
  for (int i = 0; i < 100; ++i) links_a->send(b, frame(body));
  const LinkCounters& counters = links_a->statistics().peers[1];
  EXPECT_EQ(counters.sent_frames + counters.dropped_queue_full, 100u);
  EXPECT_EQ(counters.sent_frames, 9u);
}

TEST_F(TcpLinksTest, AFrameLongerThanTheQueueIsSentAlone) {
  cluster_.deployment.limits.link_queue_bytes = 10'000;
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  EXPECT_TRUE(sends(*links_a, b, at_b_, std::string(50'000, 'x')));
}

TEST_F(TcpLinksTest, ALargeFrameIsSentAgainOnlyOnceItHasArrived) {
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  links_a->dial({b});
  ASSERT_TRUE(run_until(loop_, [&] { return links_a->linked(b); }));
  const LinkCounters& counters = links_a->statistics().peers[1];
  // The loop does not run, so b reads nothing, and its socket has no room for the whole frame.
  const Frame large = statement_frame(12'000'000, 0);
  for (int i = 0; i < 3; ++i) {
    links_a->send(b, large);
    links_a->send(b, frame("small"));
    links_a->flush();
  }
  EXPECT_EQ(counters.sent_frames, 4u);
  ASSERT_TRUE(run_until(loop_, [&] { return at_b_.frames.size() == 4; }));
  EXPECT_TRUE(run_until(loop_, [&] {
    links_a->send(b, large);
    return counters.sent_frames == 5;
  }));
}

TEST_F(TcpLinksTest, ANewConnectionTakesTheFrameThatABrokenOneHeld) {
  const auto links_a = open(a, at_a_, 1);
  auto links_b = open(b, at_b_, 2);
  links_a->dial({b});
  ASSERT_TRUE(run_until(loop_, [&] { return links_a->linked(b); }));
  const Frame large = statement_frame(12'000'000, 1);
  links_a->send(b, large);
  links_a->flush();
  links_b.reset();
  links_b = open(b, at_b_, 2);
  const LinkCounters& counters = links_a->statistics().peers[1];
  ASSERT_TRUE(run_until(loop_, [&] { return counters.connects == 2; }));
  links_a->send(b, large);
  links_a->flush();
  EXPECT_EQ(counters.sent_frames, 2u);
  EXPECT_TRUE(run_until(loop_, [&] { return at_b_.frames.size() == 1; }));
}

TEST_F(TcpLinksTest, ACongestedPeerIsReadAgainWhenItIsRelieved) {
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  links_a->dial({b});
  ASSERT_TRUE(run_until(loop_, [&] { return links_a->linked(b); }));
  at_b_.is_congested = true;
  links_a->send(b, frame("read before the link is left alone"));
  links_a->flush();
  ASSERT_TRUE(run_until(loop_, [&] {
    links_b->resume(a);  // It was congested when the link came up.
    return at_b_.frames.size() == 1;
  }));
  const std::string last = "the last one";
  links_a->send(b, frame(last));
  links_a->flush();
  at_b_.is_congested = false;
  EXPECT_TRUE(run_until(loop_, [&] {
    links_b->resume(a);
    return at_b_.frames.back().second == arrived(last);
  }));
}

TEST_F(TcpLinksTest, AnotherDeploymentsHelloIsRefusedAndCounted) {
  const auto links_b = open(b, at_b_, 2);
  Cluster another{3};
  another.deployment.name = "another";
  throw_at_b(
      link_message(Greeter{another.tables(), another.keys, a, 1}.hello(HelloKind::Dials, b, 5, 0)));
  EXPECT_EQ(links_b->statistics().refusals.hello, 1u);
}

// Goal: frames name principals and objects by number, so that files must number them alike.
TEST_F(TcpLinksTest, WhoNumbersPrincipalsOrObjectsOtherwiseIsRefused) {
  const auto links_b = open(b, at_b_, 2);
  Cluster swapped{3};
  std::swap(swapped.deployment.principals[0], swapped.deployment.principals[2]);
  throw_at_b(
      link_message(Greeter{swapped.tables(), swapped.keys, a, 1}.hello(HelloKind::Dials, b, 5, 0)));
  EXPECT_EQ(links_b->statistics().refusals.hello, 1u);
  Cluster renamed{3};
  renamed.deployment.objects[0].name = "another";
  throw_at_b(
      link_message(Greeter{renamed.tables(), renamed.keys, a, 1}.hello(HelloKind::Dials, b, 5, 0)));
  EXPECT_EQ(links_b->statistics().refusals.hello, 2u);
  // Each would find a majority of its own.
  Cluster fewer{3};
  fewer.deployment.objects[0].membership.order.pop_back();
  throw_at_b(
      link_message(Greeter{fewer.tables(), fewer.keys, a, 1}.hello(HelloKind::Dials, b, 5, 0)));
  EXPECT_EQ(links_b->statistics().refusals.hello, 3u);
  Cluster longer{4};  // b cannot judge the longer list; whoever has it judges b's.
  std::swap(longer.deployment.principals[2], longer.deployment.principals[3]);
  const Greeter of_b{cluster_.tables(), cluster_.keys, b, 2};
  const Bytes hello = link_message(of_b.hello(HelloKind::Answers, a, 6, 5));
  EXPECT_FALSE(Greeter(longer.tables(), longer.keys, a, 1).read(*LinkMessages{hello}.next()).ok());
}

// Goal: a node can be added while the others run, by restarting them one after the other.
TEST_F(TcpLinksTest, NodesLinkWhileOneFileHasMorePrincipalsAtItsEnd) {
  Cluster grown{4};
  for (std::size_t i = 0; i < 3; ++i) {
    grown.deployment.principals[i].address = cluster_.deployment.principals[i].address;
  }
  grown.deployment.objects[0].membership = cluster_.deployment.objects[0].membership;
  const auto links_a = open(a, at_a_, 1);
  Links links_b{loop_, grown.tables(), grown.keys, b, 2, at_b_, patience_};
  ASSERT_TRUE(links_b.listen().ok());
  EXPECT_TRUE(sends(*links_a, b, at_b_, "to the longer file"));
  EXPECT_TRUE(sends(links_b, a, at_a_, "to the shorter one"));
}

TEST_F(TcpLinksTest, MalformedBytesAreCountedAndHarmNobody) {
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  throw_at_b(view_of("GET / HTTP/1.1\r\nHost: b\r\n\r\n"));
  EXPECT_EQ(links_b->statistics().refusals.hello, 1u);

  Bytes corrupt = dials_b(a, 1);
  append_link_message(corrupt, view_of("statement"));
  corrupt.back() ^= 1;
  throw_at_b(corrupt);
  EXPECT_EQ(links_b->statistics().refusals.corrupt, 1u);

  const int fd = greet_b_as(c, 7);
  ASSERT_EQ(write_some(fd, Bytes(8, 0xFF)), 8);
  std::uint8_t room[1];
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(fd, room) == 0; }));
  ::close(fd);
  EXPECT_EQ(links_b->statistics().refusals.too_long, 1u);
  EXPECT_TRUE(sends(*links_a, b, at_b_, "still here"));
}

// Goal: who cannot prove to be a peer never takes its place, however often it says so.
TEST_F(TcpLinksTest, AStrangerThatClaimsToBeAPeerChangesNothing) {
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  ASSERT_TRUE(sends(*links_a, b, at_b_, "real"));
  std::vector<int> claimants;
  for (std::uint64_t i = 0; i < 100; ++i) {
    claimants.push_back(connect_to_b());
    const std::uint64_t nonce = begin_to_greet_b(a, claimants.back());
    if (i % 2 == 0) continue;  // Says no more.
    const Hello hello{.kind = HelloKind::Confirms,
                      .principal = a,
                      .incarnation = 9,
                      .nonce = 5,
                      .answered = nonce};
    ASSERT_GT(write_some(claimants.back(), forged(hello)), 0);
  }
  ASSERT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.evidence == 50; }));
  EXPECT_TRUE(at_b_.restarted.empty());
  EXPECT_TRUE(sends(*links_a, b, at_b_, "on the same link"));
  EXPECT_EQ(links_a->statistics().peers[1].connects, 1u);
  EXPECT_FALSE(links_b->hears(c));
  for (const int fd : claimants) ::close(fd);
}

// Goal: evidence serves only the greeting that it was made for.
TEST_F(TcpLinksTest, AHelloThatWasOverheardProvesNothing) {
  const auto links_b = open(b, at_b_, 2);
  const int first = connect_to_b();
  const std::uint64_t nonce = begin_to_greet_b(c, first);
  const Greeter greeter{cluster_.tables(), cluster_.keys, c, 7};
  const Bytes overheard = link_message(greeter.hello(HelloKind::Confirms, b, 5, nonce));
  const int second = connect_to_b();
  begin_to_greet_b(c, second);
  ASSERT_GT(write_some(second, overheard), 0);
  std::uint8_t room[1];
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(second, room) == 0; }));
  EXPECT_FALSE(links_b->hears(c));
  ASSERT_GT(write_some(first, link_message(greeter.hello(HelloKind::Answers, b, 5, nonce))), 0);
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(first, room) == 0; })) << "of another kind";
  EXPECT_EQ(links_b->statistics().refusals.evidence, 2u);
  for (const int fd : {first, second}) ::close(fd);
}

// Goal: a node whose keys do not fit is neither sent to nor heard, and so not ready.
TEST_P(EveryKindTest, PeersWithoutTheRightKeysDoNotLink) {
  use(GetParam());
  const auto links_a = open(a, at_a_, 1);
  Cluster other{3};
  other.spoil_keys();
  other.deployment = cluster_.deployment;
  Links links_b{loop_, other.tables(), other.keys, b, 2, at_b_, patience_};
  ASSERT_TRUE(links_b.listen().ok());
  links_a->dial({b});
  links_b.dial({a});
  ASSERT_TRUE(run_until(loop_, [&] { return links_a->statistics().refusals.evidence > 0; }));
  EXPECT_FALSE(links_a->linked(b));
  EXPECT_FALSE(links_a->hears(b));
}

TEST_F(TcpLinksTest, OnePeerKeepsNoMoreThanItsLinks) {
  const auto links_b = open(b, at_b_, 2);
  std::vector<int> links;
  for (int i = 0; i < 10; ++i) links.push_back(greet_b_as(c, 7));
  EXPECT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.crowded == 8; }));
  std::uint8_t room[1];
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(links.front(), room) == 0; }));
  EXPECT_EQ(read_some(links.back(), room), -1) << "the newest stays";
  for (const int fd : links) ::close(fd);
}

TEST_F(TcpLinksTest, TheNewestLinkOfAPeerIsTheOneThatGreetedLast) {
  const auto links_b = open(b, at_b_, 2);
  const int early = connect_to_b();
  const int second = greet_b_as(c, 7);
  const int third = greet_b_as(c, 7);
  greet_b_as(c, 7, early);
  std::uint8_t room[1];
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(second, room) == 0; }));
  EXPECT_EQ(read_some(third, room), -1);
  EXPECT_EQ(read_some(early, room), -1);
  for (const int fd : {early, second, third}) ::close(fd);
}

TEST_F(TcpLinksTest, StrangersThatStaySilentMakeWay) {
  const auto links_b = open(b, at_b_, 2);
  std::vector<int> silent;
  for (int i = 0; i < 100; ++i) silent.push_back(connect_to_b());
  ASSERT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.crowded > 0; }));
  const auto links_a = open(a, at_a_, 1);
  EXPECT_TRUE(sends(*links_a, b, at_b_, "greets at once"));
  for (const int fd : silent) ::close(fd);
}

class CrowdedLinksTest : public LinksTest {
 protected:
  static constexpr std::uint32_t nodes = 100;
  CrowdedLinksTest() : LinksTest(nodes) {}
};

// Goal: when a leader goes all others dial the next one, which must not hang up on them.
TEST_F(CrowdedLinksTest, AllPeersMayDialAtOnce) {
  const auto links_b = open(b, at_b_, 2);
  std::vector<int> dialling;
  for (std::uint32_t peer = 0; peer < nodes; ++peer) {
    dialling.push_back(connect_to_b());
    if (PrincipalId{peer} != b) begin_to_greet_b(PrincipalId{peer}, dialling.back());
  }
  EXPECT_EQ(links_b->statistics().refusals.crowded, 0u);
  for (const int fd : dialling) ::close(fd);
}

TEST_F(TcpLinksTest, WhoStopsInTheMiddleOfAFrameIsClosed) {
  patience_.frame = 20ms;
  const auto links_b = open(b, at_b_, 2);
  const int fd = greet_b_as(c, 7);
  tune_link(fd);  // Nagle's algorithm would hold the bytes back until the link is closed as idle.
  ASSERT_EQ(write_some(fd, Bytes{0, 0, 1, 0, 0, 0, 0, 0, 'b', 'e', 'g', 'u', 'n'}), 13);
  std::uint8_t room[1];
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(fd, room) == 0; }));
  EXPECT_EQ(links_b->statistics().refusals.unfinished, 1u);
  ::close(fd);
}

TEST_F(TcpLinksTest, AfterARestartNothingOfTheEarlierLifeCounts) {
  const auto links_b = open(b, at_b_, 2);
  Receiver at_c;
  auto links_c = open(c, at_c, 7);
  links_b->dial({c});
  ASSERT_TRUE(run_until(loop_, [&] { return links_b->linked(c); }));
  const int old = greet_b_as(c, 7);
  links_c.reset();
  links_c = open(c, at_c, 8);
  ASSERT_TRUE(run_until(loop_, [&] { return !at_b_.restarted.empty(); }));
  EXPECT_EQ(at_b_.restarted, std::vector{c});

  Bytes late;
  append_link_frame(late, frame("an acknowledgement"));
  ASSERT_GT(write_some(old, late), 0);
  std::uint8_t room[1];
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(old, room) == 0; }));
  EXPECT_TRUE(at_b_.frames.empty());
  ::close(old);
  const int again = greet_b_as(c, 7);
  EXPECT_TRUE(run_until(loop_, [&] { return read_some(again, room) == 0; }));
  ::close(again);
  EXPECT_EQ(links_b->statistics().refusals.outlived, 2u);
  EXPECT_TRUE(sends(*links_c, b, at_b_, "of the new life"));
}

TEST_F(TcpLinksTest, HellosAloneDoNotMakeAPeerRestart) {
  const auto links_b = open(b, at_b_, 2);
  Receiver at_c;
  const auto links_c = open(c, at_c, 7);
  links_b->dial({c});
  ASSERT_TRUE(run_until(loop_, [&] { return links_b->linked(c); }));
  for (int i = 0; i < 70; ++i) {
    const int fd = connect_to_b();
    begin_to_greet_b(c, fd);
    ::close(fd);
  }
  EXPECT_TRUE(at_b_.restarted.empty());
  EXPECT_TRUE(sends(*links_c, b, at_b_, "the only one"));
}

// Goal: datagrams name no connection, so each must come from its peer, and from its life.
TEST_F(LinksTest, AStrangersDatagramsChangeNothing) {
  use(LinkKind::Udp);
  const auto links_b = open(b, at_b_, 2);
  const auto to = *resolve_address(cluster_.deployment.principals[1].address, true);
  const auto address_of_a = *resolve_address(cluster_.deployment.principals[0].address, true);
  const auto throw_from = [&](int fd, const Hello& hello) {
    Bytes datagram = forged(hello);
    append_link_frame(datagram, frame("forged"));
    EXPECT_GT(::sendto(fd, datagram.data(), datagram.size(), 0, to.pointer(), to.size), 0);
  };
  const LinkRefusals& refusals = links_b->statistics().refusals;
  const int elsewhere = bind_udp(*resolve_address("127.0.0.1:0", true)).value();
  throw_from(elsewhere, {.kind = HelloKind::Beats, .principal = a, .incarnation = 99});
  throw_from(elsewhere, {.kind = HelloKind::Carries, .principal = a, .incarnation = 99});
  ASSERT_TRUE(run_until(loop_, [&] { return refusals.hello == 2; }));
  const int forger = bind_udp(address_of_a).value();
  throw_from(forger, {.kind = HelloKind::Carries, .principal = a, .incarnation = 99});
  ASSERT_TRUE(run_until(loop_, [&] { return refusals.outlived == 1; }));
  EXPECT_FALSE(links_b->hears(a));
  ::close(forger);

  const auto links_a = open(a, at_a_, 1);
  ASSERT_TRUE(sends(*links_a, b, at_b_, "real"));
  throw_from(elsewhere, {.kind = HelloKind::Carries, .principal = a, .incarnation = 1});
  ASSERT_TRUE(run_until(loop_, [&] { return refusals.hello == 3; }));
  EXPECT_TRUE(at_b_.restarted.empty());
  EXPECT_EQ(at_b_.frames.back().second, arrived("real"));
  ::close(elsewhere);
}

// However long it was away: a message to it would be as late as the next attempt.
TEST_F(TcpLinksTest, APeerThatComesBackIsDialledWithoutARest) {
  patience_.rest_min = patience_.rest_max = 3600s;
  const auto links_b = open(b, at_b_, 2);
  links_b->dial({a});
  ASSERT_TRUE(
      run_until(loop_, [&] { return links_b->statistics().peers[a.value].connect_failures > 0; }));
  const auto links_a = open(a, at_a_, 1);
  links_a->dial({b});
  EXPECT_TRUE(run_until(loop_, [&] { return links_b->linked(a); }));
}

TEST_F(TcpLinksTest, HearsAPeerOnceThatPeerHasDialled) {
  const auto links_a = open(a, at_a_, 1);
  const auto links_b = open(b, at_b_, 2);
  links_a->dial({b});
  ASSERT_TRUE(run_until(loop_, [&] { return links_a->linked(b); }));
  EXPECT_TRUE(run_until(loop_, [&] { return links_b->hears(a); }));
  EXPECT_FALSE(links_a->hears(b));
  EXPECT_FALSE(links_b->linked(a));
}

TEST_F(TcpLinksTest, APortInUseIsAnErrorThatNamesTheAddress) {
  const auto links_b = open(b, at_b_, 2);
  Links second{loop_, cluster_.tables(), cluster_.keys, b, 3, at_a_};
  const Status refused = second.listen();
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::Io);
  EXPECT_NE(refused.error().message.find(cluster_.deployment.principals[1].address),
            std::string::npos);
}

/// A TCP proxy that can lose or delay bytes without closing the connection.
class Relay {
 public:
  struct Connection {
    Descriptor dialler;
    Descriptor acceptor;
    std::string forward{};
    std::string backward{};
    bool loses_forward = false;
    bool loses_backward = false;
  };

  Relay(EventLoop& loop, const std::string& target)
      : acceptor_(loop, "relay",
                  [this, &loop, target](int fd, const SocketAddress&) {
                    const int onward = connect_tcp(*resolve_address(target, true)).value();
                    connections.push_back({.dialler = {loop, fd, [] {}, [] {}},
                                           .acceptor = {loop, onward, [] {}, [] {}},
                                           .loses_forward = loses_new});
                  }),
        timer_(loop, [this] { pump(); }) {
    EXPECT_TRUE(acceptor_.listen("127.0.0.1:0").ok());
    pump();
  }
  std::string address() const { return acceptor_.address(); }

  std::list<Connection> connections;
  bool loses_new = false;
  std::size_t bytes_per_ms = 1 << 20;

 private:
  void pump() {
    for (Connection& each : connections) {
      pass(each.dialler, each.forward, each.acceptor, each.loses_forward);
      pass(each.acceptor, each.backward, each.dialler, each.loses_backward);
    }
    timer_.start_after(1ms);
  }
  /// The buffer has no limit, so the sender's socket never blocks.
  void pass(const Descriptor& from, std::string& buffer, const Descriptor& to, bool loses) const {
    std::uint8_t room[65'536];
    for (std::ptrdiff_t size = 0; (size = read_some(from.fd(), room)) > 0;) {
      if (!loses) buffer += text_of(ByteView{room}.first(static_cast<std::size_t>(size)));
    }
    const auto done =
        write_some(to.fd(), view_of(std::string_view{buffer}.substr(0, bytes_per_ms)));
    if (done > 0) buffer.erase(0, static_cast<std::size_t>(done));
  }

  Acceptor acceptor_;
  LoopTimer timer_;
};

/// Node a knows b under another address than the one at which b listens.
class IndirectLinksTest : public LinksTest {
 protected:
  std::unique_ptr<Links> open_a(const std::string& address_of_b,
                                Resolver resolver = system_resolver) {
    view_.deployment = cluster_.deployment;
    view_.deployment.principals[b.value].address = address_of_b;
    auto links = std::make_unique<Links>(loop_, view_.tables(), view_.keys, a, 1, at_a_, patience_,
                                         std::move(resolver));
    EXPECT_TRUE(links->listen().ok());
    return links;
  }
  const std::string& address(PrincipalId node) const {
    return cluster_.deployment.principals[node.value].address;
  }

  Cluster view_{3};
};

class RelayedLinksTest : public IndirectLinksTest {
 protected:
  void link(Duration silence) {
    patience_.silence = silence;
    links_b_ = open(b, at_b_, 2);
    links_a_ = open_a(relay_.address());
    links_a_->dial({b});
    ASSERT_TRUE(run_until(loop_, [&] { return links_a_->linked(b) && links_b_->hears(a); }));
  }
  void run_for(Duration time) {
    const auto end = SteadyClock::now() + time;
    run_until(loop_, [&] { return SteadyClock::now() > end; });
  }
  const LinkCounters& counters() const { return links_a_->statistics().peers[b.value]; }

  Relay relay_{loop_, address(b)};
  std::unique_ptr<Links> links_a_;
  std::unique_ptr<Links> links_b_;
};

TEST_F(RelayedLinksTest, AnIdleLinkThatLosesEitherDirectionIsRedialled) {
  link(300ms);
  for (const auto direction :
       {&Relay::Connection::loses_forward, &Relay::Connection::loses_backward}) {
    const std::uint64_t before = counters().redials;
    relay_.connections.back().*direction = true;
    ASSERT_TRUE(run_until(loop_, [&] { return counters().redials > before; }));
    EXPECT_TRUE(sends(*links_a_, b, at_b_, std::to_string(before)));
  }
}

TEST_F(RelayedLinksTest, ABusyLinkThatDeliversNothingIsDownAtBothEndsUntilItHeals) {
  link(300ms);
  relay_.connections.back().loses_forward = relay_.loses_new = true;
  EXPECT_TRUE(run_until(loop_, [&] {
    links_a_->send(b, frame("lost"));
    links_a_->flush();
    // All but the first redial abandon a handshake.
    return counters().redials >= 3 && !links_a_->linked(b) && !links_b_->hears(a);
  }));
  relay_.loses_new = false;
  EXPECT_TRUE(sends(*links_a_, b, at_b_, "healed"));
  EXPECT_TRUE(links_b_->hears(a));
}

TEST_F(RelayedLinksTest, KeepalivesDoNotSustainAStreamThatLostPartOfAFrame) {
  link(300ms);
  const std::uint64_t before = counters().redials;
  relay_.connections.back().forward += std::string{"\0\0\1\0\0\0\0\0", 8};  // 64 KiB are to come.
  EXPECT_TRUE(run_until(loop_, [&] { return counters().redials > before; }));
}

TEST_F(RelayedLinksTest, AFrameThatTakesLongerThanEveryTimeoutArrives) {
  patience_.frame = 5s;
  link(5s);
  relay_.bytes_per_ms = 300;
  links_a_->send(b, frame(std::string(2'000'000, 'x')));
  links_a_->flush();
  EXPECT_TRUE(run_until(loop_, [&] { return !at_b_.frames.empty(); }));
  EXPECT_EQ(counters().connects, 1u);
}

TEST_F(RelayedLinksTest, BackpressureDoesNotCutALink) {
  patience_.frame = 5s;
  link(5s);
  at_b_.is_congested = true;
  ASSERT_TRUE(sends(*links_a_, b, at_b_, "pauses the link"));
  run_for(8s);
  EXPECT_TRUE(links_b_->hears(a));
  at_b_.is_congested = false;
  links_b_->resume(a);
  EXPECT_TRUE(sends(*links_a_, b, at_b_, "after the pause"));
  EXPECT_EQ(counters().connects, 1u);
}

TEST_F(RelayedLinksTest, AnIdleLinkSurvivesAStalledLoopAndDeliversNoKeepalives) {
  link(1500ms);
  const std::uint64_t sent = counters().sent_bytes;
  ASSERT_TRUE(run_until(loop_, [&] { return counters().sent_bytes > sent; }));
  std::this_thread::sleep_for(1600ms);  // The keepalive is not acknowledged yet.
  run_for(1s);
  EXPECT_EQ(counters().connects, 1u);
  EXPECT_TRUE(links_a_->linked(b));
  EXPECT_TRUE(at_b_.frames.empty());
}

class NamedLinksTest : public IndirectLinksTest, public testing::WithParamInterface<LinkKind> {};

TEST_P(NamedLinksTest, EveryAddressOfANameIsTried) {
  use(GetParam());
  const host_test::ReservedAddress unused;
  const std::vector found{*resolve_address(unused.text(), true),
                          *resolve_address(address(b), true)};
  const auto links_b = open(b, at_b_, 2);
  const auto links_a = open_a("b.test:1", [found](const std::string&) { return found; });
  EXPECT_TRUE(sends(*links_a, b, at_b_, "at the second address"));
}

TEST_P(NamedLinksTest, ANameIsLookedUpAgainUntilItLeadsToThePeer) {
  use(GetParam());
  const host_test::ReservedAddress unused;
  const auto links_b = open(b, at_b_, 2);
  const auto links_a =
      open_a("b.test:1", [lookups = std::make_shared<std::atomic<int>>(0), stale = unused.text(),
                          current = address(b)](const std::string&) {
        const int number = ++*lookups;
        return resolve_addresses(number == 1 ? "no port" : number == 2 ? stale : current, true);
      });
  EXPECT_TRUE(sends(*links_a, b, at_b_, "at the new address"));
}

INSTANTIATE_TEST_SUITE_P(Kinds, NamedLinksTest, testing::Values(LinkKind::Tcp, LinkKind::Udp));

TEST(NameLookupTest, HangingLookupsDelayNeitherOthersNorDestruction) {
  std::promise<void> release;
  {
    EventLoop loop;
    const Resolver resolver = [released = release.get_future().share()](const std::string& text) {
      if (text == "hangs.test:1") released.wait();
      return resolve_addresses("127.0.0.1:1", true);
    };
    std::list<NameLookup> hanging;
    for (int i = 0; i < 8; ++i) {
      hanging.emplace_back(loop, "hangs.test:1", resolver, [](bool) { ADD_FAILURE(); }).refresh();
    }
    NameLookup quick{loop, "quick.test:1", resolver, [](bool changed) { EXPECT_TRUE(changed); }};
    quick.refresh();
    EXPECT_TRUE(run_until(loop, [&] { return !quick.addresses().empty(); }));
  }
  release.set_value();
}

/// The first hello that Parley 0.1.0 sends as a to b.
Bytes legacy_hello(HelloKind kind) {
  Bytes hello = to_bytes("PRLYLINK\2");
  Writer fields{hello};
  fields.u8(static_cast<std::uint8_t>(kind));
  fields.u64(deployment_number("test"));
  for (const std::uint64_t count : {3u, 1u}) {
    fields.varint(count);
    fields.u64(7);
  }
  fields.varint(a.value);
  fields.varint(b.value);
  for (const std::uint64_t number : {9u, 5u, 0u}) fields.u64(number);
  fields.bytes(ByteView{});
  Bytes out;
  Writer message{out};
  message.u32(static_cast<std::uint32_t>(hello.size()));
  message.u32(static_cast<std::uint32_t>(fingerprint(hello)));
  message.raw(hello);
  return out;
}

TEST_F(TcpLinksTest, ADiallerOfVersion010IsRefusedAndSentTheVersion) {
  const auto links_b = open(b, at_b_, 2);
  const int fd = connect_to_b();
  ASSERT_TRUE(run_until(loop_, [&] { return write_whole(fd, legacy_hello(HelloKind::Dials)); }));
  std::uint8_t room[256];
  std::ptrdiff_t size = 0;
  ASSERT_TRUE(run_until(loop_, [&] { return (size = read_some(fd, room)) > 0; }));
  const auto notice = LinkMessages{ByteView{room}.first(static_cast<std::size_t>(size))}.legacy();
  ASSERT_TRUE(notice.has_value());
  EXPECT_EQ(text_of(*notice), "PRLYLINK\3");
  EXPECT_EQ(links_b->statistics().peers[a.value].legacy_hellos, 1u);
  EXPECT_FALSE(links_b->hears(a));
  ::close(fd);
}

TEST_F(TcpLinksTest, AnAcceptorOfVersion010IsRefused) {
  std::list<Descriptor> accepted;
  Acceptor old{loop_, "a", [&](int fd, const SocketAddress&) {
                 accepted.emplace_back(
                     loop_, fd, [] {}, [] {});
                 write_whole(fd, legacy_hello(HelloKind::Answers));
               }};
  ASSERT_TRUE(old.listen(cluster_.deployment.principals[a.value].address).ok());
  const auto links_b = open(b, at_b_, 2);
  links_b->dial({a});
  const LinkCounters& counters = links_b->statistics().peers[a.value];
  EXPECT_TRUE(run_until(loop_, [&] { return counters.legacy_hellos > 0; }));
  EXPECT_EQ(counters.connects, 0u);
}

TEST_F(LinksTest, DatagramsOfVersion010AreRefusedButProbesAreIgnored) {
  use(LinkKind::Udp);
  const auto links_b = open(b, at_b_, 2);
  const auto to = *resolve_address(cluster_.deployment.principals[1].address, true);
  const int fd =
      bind_udp(*resolve_address(cluster_.deployment.principals[0].address, true)).value();
  const Greeter greeter{cluster_.tables(), cluster_.keys, a, 1};
  for (const Bytes& datagram : {legacy_probe(greeter.legacy_hello(HelloKind::Beats, b)),
                                legacy_hello(HelloKind::Beats), to_bytes("the end")}) {
    ASSERT_GT(::sendto(fd, datagram.data(), datagram.size(), 0, to.pointer(), to.size), 0);
  }
  ASSERT_TRUE(run_until(loop_, [&] { return links_b->statistics().refusals.corrupt == 1; }));
  EXPECT_EQ(links_b->statistics().peers[a.value].legacy_hellos, 1u);
  EXPECT_FALSE(links_b->hears(a));
  ::close(fd);
}

}  // namespace
}  // namespace parley::links_test
