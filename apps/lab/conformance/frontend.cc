// SPDX-License-Identifier: Apache-2.0
//
// The rules of a frontend. The suite has no object, so it invents the results of calls. Whether the
// frontend's methods are right shows in `parley simulate`, which runs it on the real object.
#include <deque>
#include <exception>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "core/api/command.h"
#include "core/api/frontend.h"
#include "core/base/prng.h"
#include "plugins/kit/frontend/example_client.h"

namespace parley {
namespace {

constexpr const char* rule_creates = "the factory creates a frontend";
constexpr const char* rule_has_client = "the factory is also a kit::ExampleClient";
constexpr const char* rule_calls = "a write makes a call that is not marked as a read";
constexpr const char* rule_waits = "a write is not acknowledged before its call has ended";
constexpr const char* rule_fails = "a call that fails is not reported as a success";
constexpr const char* rule_answers = "a client whose call has ended gets a reply, or is closed";
constexpr const char* rule_splits = "the calls do not depend on how a request is split";
constexpr const char* rule_total =
    "no input or result makes it throw, or take more bytes than it was offered";
constexpr const char* rule_repeats =
    "the same events have the same effects, regardless of other instances";

constexpr std::uint64_t runs_count = 200;
constexpr int events_per_run = 60;
constexpr int turns_max = 50;

struct FrontendSubject {
  const FrontendFactory& factory;
  const kit::ExampleClient& client;
  Config config;
};

/// A frontend, and a host that records what it does.
class RecordingHost final : private FrontendHost {
 public:
  struct Client {
    std::string input{};
    std::string output{};
    bool is_paused = false;
    bool is_open = true;
    bool is_reported = false;  ///< on_closed has been called.
  };
  struct Call {
    std::string method;
    bool reads;
    Done done;
  };

  RecordingHost(const FrontendSubject& subject, StepLog& steps)
      : steps_(steps), frontend_(subject.factory.create(*this, subject.config)) {}
  ~RecordingHost() override { frontend_.reset(); }
  RecordingHost(const RecordingHost&) = delete;

  bool is_created() const { return frontend_ != nullptr; }

  ConnectionId open() {
    const ConnectionId id = clients.size() + 1;
    clients[id];
    guard("connection " + std::to_string(id) + " opens", [&] { frontend_->on_open(id); });
    return id;
  }

  void receive(ConnectionId id, std::string_view bytes) {
    clients.at(id).input += bytes;
    steps_.add("connection " + std::to_string(id) + " sends " + quoted_bytes(view_of(bytes)));
    offer(id);
  }

  void lose(ConnectionId id) {
    steps_.add("the client of connection " + std::to_string(id) + " leaves");
    clients.at(id).is_open = false;
  }

  void end_call(const CallResult& result) {
    const Call ended = std::move(calls.front());
    calls.pop_front();
    guard("the oldest call ends with the kind " + std::to_string(static_cast<int>(result.kind)) +
              " and the value " + quoted_bytes(result.value),
          [&] { ended.done(result); });
  }

  /// Runs turns until the frontend does nothing more. Each takes a millisecond.
  void settle() {
    for (int i = 0; i < turns_max; ++i) {
      const std::size_t before = effects.size();
      now_ += 1ms;
      for (auto& [id, client] : clients) {
        offer(id);
        if (!client.is_open && !std::exchange(client.is_reported, true))
          guard({}, [&, closed = id] { frontend_->on_closed(closed); });
      }
      guard({}, [&] { frontend_->on_turn(); });
      if (effects.size() == before) return;
    }
  }

  std::map<ConnectionId, Client> clients;
  std::deque<Call> calls;
  std::string effects;  ///< All of them, in order.
  std::string fault;    ///< The first breach of rule_total.

 private:
  template <class Event>
  void guard(const std::string& step, const Event& event) {
    if (!step.empty()) steps_.add(step);
    try {
      event();
    } catch (const std::exception& failure) {
      if (fault.empty()) fault = std::string{"it threw an exception: "} + failure.what();
    }
  }

  void offer(ConnectionId id) {
    Client& client = clients.at(id);
    for (std::size_t taken = 1;
         taken > 0 && client.is_open && !client.is_paused && !client.input.empty();) {
      taken = 0;
      guard({}, [&] { taken = frontend_->on_bytes(id, view_of(client.input)); });
      if (taken > client.input.size() && fault.empty())
        fault = "on_bytes returned " + std::to_string(taken) + " for " +
                std::to_string(client.input.size()) + " bytes";
      client.input.erase(0, taken);
    }
  }

  Client* find_open(ConnectionId id) {
    const auto found = clients.find(id);
    return found == clients.end() || !found->second.is_open ? nullptr : &found->second;
  }

  void send(ConnectionId id, ByteView bytes) override {
    Client* const client = find_open(id);
    if (client == nullptr || bytes.empty()) return;
    client->output += text_of(bytes);
    effects.append("send ").append(std::to_string(id)).append(text_of(bytes));
  }
  std::size_t unsent(ConnectionId /*id*/) override { return 0; }
  void close(ConnectionId id) override {
    if (Client* const client = find_open(id)) {
      client->is_open = false;
      effects += "close " + std::to_string(id);
    }
  }
  void pause_reading(ConnectionId id, bool is_paused) override {
    if (Client* const client = find_open(id)) client->is_paused = is_paused;
  }
  void call(ByteView method, bool reads, Done done) override {
    calls.push_back({std::string{text_of(method)}, reads, std::move(done)});
    effects.append("call ").append(text_of(method));
  }
  std::optional<Bytes> read_replica(ByteView /*method*/) override { return std::nullopt; }
  FrontendStatus status() const override { return {{{"r1", "127.0.0.1:1"}}, "r1", "r1", 1, true}; }
  Duration now() const override { return now_; }
  void wake_after(Duration /*delay*/) override {}
  void note(const NoteDeclaration& /*what*/) override {}

  StepLog& steps_;
  Duration now_ = 1s;
  std::unique_ptr<Frontend> frontend_;
};

/// One request, whose calls all end with a result of that kind.
void check_failing_request(const FrontendSubject& subject, bool writes, CallResultKind kind,
                           Breaches& breaches) {
  StepLog steps{"a frontend is created with the default settings"};
  RecordingHost host{subject, steps};
  const ConnectionId id = host.open();
  const RecordingHost::Client& client = host.clients.at(id);
  host.receive(id, writes ? subject.client.write_request("key", "value")
                          : subject.client.read_request("key"));
  host.settle();
  const auto has_succeeded = [&] {
    const auto reply = subject.client.parse_reply(client.output);
    return reply && reply->succeeded;
  };
  const auto sent = [&] { return "the client has got " + quoted_bytes(view_of(client.output)); };
  if (writes) {
    breaches.check(rule_calls,
                   std::ranges::contains(host.calls, false, &RecordingHost::Call::reads), steps,
                   "it has made no such call");
    breaches.check(rule_waits, !has_succeeded(), steps, sent);
  }
  for (int i = 0; i < turns_max && !host.calls.empty(); ++i) {
    host.end_call({kind, {}});
    host.settle();
  }
  breaches.check(rule_fails, !has_succeeded(), steps, sent);
  breaches.check(rule_answers, !client.is_open || subject.client.parse_reply(client.output), steps,
                 sent);
}

void check_split_requests(const FrontendSubject& subject, Breaches& breaches) {
  for (const std::string& request :
       {subject.client.write_request("key", "value"), subject.client.read_request("key")}) {
    std::string whole;
    for (std::size_t size = request.size(); size > 0; --size) {
      StepLog steps{"a frontend is created with the default settings"};
      RecordingHost host{subject, steps};
      const ConnectionId id = host.open();
      for (std::size_t at = 0; at < request.size(); at += size)
        host.receive(id, std::string_view{request}.substr(at, size));
      host.settle();
      std::string methods;
      for (const RecordingHost::Call& call : host.calls) methods += call.method;
      if (size == request.size()) whole = methods;
      breaches.check(rule_splits, methods == whole, steps, [&] {
        return "for the whole request and for its pieces, it called " +
               describe_mismatch(view_of(whole), view_of(methods));
      });
    }
  }
}

/// A request, of which a few parts may be replaced, removed or repeated.
std::string damaged_request(const FrontendSubject& subject, Prng& random) {
  constexpr std::string_view fragments[] = {"",
                                            " ",
                                            "\r\n",
                                            "\n",
                                            "-1",
                                            "0",
                                            "99999999999999999999",
                                            "4294967296",
                                            "x",
                                            "\xFF\xFF\xFF\xFF"};
  std::string request = random.below(2) == 0 ? subject.client.write_request("key", "value")
                                             : subject.client.read_request("key");
  for (std::uint64_t edits = random.below(4); edits > 0 && !request.empty(); --edits) {
    const std::size_t at = random.below(request.size());
    const std::size_t size = random.below(4);
    const std::uint64_t choice = random.below(std::size(fragments) + 2);
    const std::string byte(1, static_cast<char>(random.next()));
    request.replace(at, size, choice < std::size(fragments) ? fragments[choice] : byte);
  }
  return request;
}

CallResult invented_result(Prng& random) {
  const std::vector<CommandReply> replies{{},
                                          {std::int64_t{1}},
                                          {std::string{"value"}},
                                          {CommandReply::Status{"OK"}},
                                          {CommandReply::Failure{"OOM the store is full"}},
                                          {CommandReply::Array{}}};
  if (random.below(3) == 0) return {static_cast<CallResultKind>(1 + random.below(3)), {}};
  if (random.below(3) == 0) return {CallResultKind::Ok, Bytes(random.below(9), 0xFF)};
  return {CallResultKind::Ok, encode_command_reply(replies[random.below(replies.size())])};
}

void random_event(const FrontendSubject& subject, RecordingHost& host, Prng& random) {
  const std::uint64_t choice = random.below(10);
  if (host.clients.empty() || choice < 2) {
    host.open();
  } else if (choice < 5 && !host.calls.empty()) {
    host.end_call(invented_result(random));
  } else if (const ConnectionId id =
                 host.clients.size() - random.below(std::min<std::size_t>(host.clients.size(), 3));
             choice == 5) {
    host.lose(id);
  } else {
    host.receive(id, damaged_request(subject, random));
  }
  if (random.below(2) == 0) host.settle();
}

void check_random_run(const FrontendSubject& subject, std::uint64_t seed, Breaches& breaches) {
  StepLog steps{"frontends A and B get the same events, and C others (seed " +
                std::to_string(seed) + "); these are the events of A"};
  StepLog ignored{"B and C"};
  RecordingHost first{subject, steps};
  RecordingHost second{subject, ignored};
  RecordingHost other{subject, ignored};
  Prng of_first{seed};
  Prng of_second{seed};
  Prng of_other{~seed};
  for (int i = 0; i < events_per_run; ++i) {
    random_event(subject, first, of_first);
    random_event(subject, other, of_other);
    random_event(subject, second, of_second);
    breaches.check(rule_total, first.fault.empty(), steps, first.fault);
    breaches.check(rule_repeats, first.effects == second.effects, steps, [&] {
      return "A and B did " + describe_mismatch(view_of(first.effects), view_of(second.effects));
    });
    if (!first.fault.empty() || first.effects != second.effects) return;
  }
}

}  // namespace

Findings check_frontend(const Plugin& plugin, const SuiteObserver* observer) {
  const auto& factory = *static_cast<const FrontendFactory*>(plugin.factory.get());
  const auto* const client = dynamic_cast<const kit::ExampleClient*>(&factory);
  Findings findings{observer};
  if (!expect(findings, rule_has_client, client != nullptr,
              {"it is not, so neither this suite nor the simulator can send it a request",
               "the factory is cast to the class of plugins/kit/frontend/example_client.h"}))
    return findings;
  const FrontendSubject subject{factory, *client, default_config(*plugin.descriptor)};
  begin_rule(findings, rule_creates);
  StepLog steps{"a frontend is created with the default settings"};
  if (!expect_created(findings, rule_creates, RecordingHost{subject, steps}.is_created()))
    return findings;
  Breaches breaches;
  begin_rule(findings, rule_fails);
  using Kind = CallResultKind;
  for (const Kind kind : {Kind::NotApplied, Kind::Unknown, Kind::NotSupported}) {
    for (const bool writes : {true, false}) check_failing_request(subject, writes, kind, breaches);
  }
  expect_no_breaches(findings, {rule_calls, rule_waits, rule_fails, rule_answers}, breaches);
  begin_rule(findings, rule_splits);
  check_split_requests(subject, breaches);
  expect_no_breaches(findings, {rule_splits}, breaches);
  begin_rule(findings, rule_total);
  for (std::uint64_t seed = 1; seed <= runs_count; ++seed)
    check_random_run(subject, seed, breaches);
  expect_no_breaches(findings, {rule_total, rule_repeats}, breaches);
  return findings;
}

}  // namespace parley
