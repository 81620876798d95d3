// SPDX-License-Identifier: Apache-2.0
//
// The sessions of one node without sockets, on a real kv object. Calls are applied to the leader's
// state at once. The node's replica follows when the test lets it.
#pragma once

#include <gtest/gtest.h>

#include <deque>

#include "apps/kv/session.h"
#include "plugins/object/kv/kv.h"

namespace parley::resp::test {

class SessionNode : public ::testing::Test, public SessionHost {
 protected:
  explicit SessionNode(std::uint32_t version = 4) : version_(version) {
    cursor_ = replica_.events_end();
  }

  /// Sends inline commands, which are separated by semicolons. Returns what `client` has received.
  std::string say(std::size_t client, std::string commands) {
    std::ranges::replace(commands, ';', '\n');
    session(client).receive(view_of(commands + "\n"));
    serve(client);
    if (!lags) catch_up();
    return heard(client);
  }

  /// With a space for each line end.
  std::string heard(std::size_t client) {
    std::string text = std::exchange(session(client).output(), {});
    std::erase(text, '\r');
    std::ranges::replace(text, '\n', ' ');
    return text.empty() ? text : text.substr(0, text.size() - 1);
  }

  /// A client of another node.
  void write_elsewhere(const Words& words) {
    leader_.apply(encode_words(1'000 | (clock_ms & stamp_deferrable_bit), words, 0));
  }

  void raise_to_version_5() { raise_to_version(5); }
  void raise_to_version(std::uint32_t version) {
    version_ = version;
    leader_.set_cluster_version(version_);
    copy_leader();
  }

  void answer_like_valkey() { facts_.like_valkey = true; }
  void answer_as_standalone() { facts_.is_standalone = true; }
  void announce_all_primaries() { facts_.all_primaries = view.all_primaries = true; }
  void copy_leader() { replica_ = leader_; }
  void catch_up() {
    for (copy_leader(); review(); copy_leader()) {
    }
  }

  /// The replica gets the leader's state without its events.
  void install_snapshot() {
    Bytes snapshot;
    leader_.snapshot(snapshot);
    ASSERT_TRUE(leader_.restore(snapshot));
    catch_up();
  }

  /// Acts on the replica's events. Returns whether a client was woken.
  bool review() {
    const bool complete = replica_.read_events(cursor_, [this](const ObjectEvent& event) {
      using Kind = ObjectEvent::Kind;
      if (event.kind == Kind::KeyReady) waiters.signal(event.database, event.name);
      if (event.kind == Kind::AllReady) waiters.signal_all();
      if (event.kind == Kind::Message) subscriptions.post(event.name, event.payload);
      if (event.kind == Kind::KeyChanged)
        tracker.on_changed(event.name, event.payload, event.revision);
      if (event.kind == Kind::AllChanged) tracker.on_all_changed(event.revision);
    });
    if (!complete) waiters.signal_all();
    cursor_ = replica_.events_end();
    send_owed_invalidations(*this);
    const Subscriptions::Deliveries taken = subscriptions.take(UINT64_MAX, SIZE_MAX);
    for (const auto& [client, deliveries] : taken.by_client) {
      for (const Subscriptions::Delivery& each : deliveries) session(client).deliver(each);
    }
    std::vector<Waiters::Wake> wakes =
        has_feed ? waiters.take_signalled() : waiters.take_ready({replica_, facts_.life}, now);
    if (wakes.empty()) wakes = waiters.take_expired(now);
    if (wakes.empty() && !lags && !has_feed)
      wakes = waiters.take_without_stream(replica_, clock_ms);
    wake(wakes);
    return !wakes.empty();
  }

  Session& session(std::size_t client) {
    while (sessions_.size() <= client) {
      sessions_.emplace_back(facts_, *this, sessions_.size(),
                             "10.0.0.9:" + std::to_string(sessions_.size()));
    }
    return sessions_[client];
  }

  Session* find_session(std::uint64_t client) override { return &session(client); }
  std::uint64_t wall_clock_ms() override { return clock_ms; }
  std::uint32_t cluster_version() override { return version_; }
  bool records_waits() override { return version_ >= 5; }
  Duration steady_time() override { return now; }
  const Object* replica() override { return has_replica && !has_feed ? &replica_ : nullptr; }
  bool follows_events() override { return has_replica; }
  bool is_outside_members() override { return was_removed; }
  ClusterView cluster_view() override { return view; }
  PortStatus status() override {
    return {.unready_because = view.unready_because, .object = {.cluster_version = 4}};
  }
  std::vector<ClientInfo> clients() override {
    std::vector<ClientInfo> all;
    all.reserve(sessions_.size());
    for (const Session& each : sessions_) all.push_back(each.info());
    return all;
  }
  void count_command(bool /*own*/, std::size_t /*index*/) override {}
  void count_error(ErrorKind /*kind*/) override {}

  bool lags = false;
  bool has_replica = true;
  bool has_feed = false;  ///< The node sees only the events of its replica.
  bool was_removed = false;
  int calls = 0;
  std::string submitted;
  std::function<void()> before_answer;  ///< Runs once, after the leader has applied the next call.
  std::uint64_t clock_ms = 1'000;
  Duration now{};
  Duration call_takes{};
  ClusterView view{.deployment = "shop",
                   .nodes = {{"r1", "10.0.0.1", 6379, true},
                             {"r2", "10.0.0.2", 6379, true},
                             {"r3", "10.0.0.3", 6379, false}},
                   .leader = 1,
                   .members_count = 3};

 private:
  static kv::KeyValues at_version(std::uint32_t version) {
    kv::KeyValues store;
    store.set_cluster_version(version);
    return store;
  }

  void wake(const std::vector<Waiters::Wake>& wakes) {
    for (const Waiters::Wake& each : wakes) {
      session(each.client).wake(each);
      serve(each.client);
    }
  }

  void serve(std::size_t client) {
    while (std::optional<Ask> ask = session(client).advance()) {
      if (ask->port == port_await_version) {
        session(client).answer(encode_result({CallResultKind::NotSupported, {}}));
        continue;
      }
      ++calls;
      now += call_takes;
      stamp_call(ask->value, 1s, clock_ms | (facts_.like_valkey ? stamp_valkey_bit : 0));
      const Bytes method = decode_call(ask->value).value().method;
      submitted += text_of(method);
      const Bytes result = leader_.apply(method);
      if (before_answer) std::exchange(before_answer, nullptr)();
      session(client).answer(encode_result({CallResultKind::Ok, result}));
    }
  }

  std::uint32_t version_;
  const kv::KeyValues empty_ = at_version(version_);
  kv::KeyValues leader_ = empty_;
  kv::KeyValues replica_ = empty_;
  EventCursor cursor_;
  PortFacts facts_{.node = "r1",
                   .deployment = "shop",
                   .object_name = "kv",
                   .object = empty_,
                   .replicated = empty_,
                   .commands = DataCommands{empty_},
                   .request_timeout = 5s,
                   .address = "10.0.0.1:6379"};
  std::deque<Session> sessions_;
};

}  // namespace parley::resp::test
