// SPDX-License-Identifier: Apache-2.0
//
// What a command costs between a client's bytes and its reply, without sockets,
// kernel and agreement: the session of the Redis port, the object engine, and the
// object kv behind a backend that applies whatever is pushed.
#include <benchmark/benchmark.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <vector>

#include "apps/kv/session.h"
#include "core/objects/engine.h"
#include "tests/bench/core_setting.h"

namespace parley::bench {
namespace {

using resp::Session;

/// One member that agrees with itself.
class Alone final : public Machine {
 public:
  explicit Alone(const Object& initial) : object_(initial.clone()) {}

  void step(const Input& input, Effects& effects) override {
    const Submit* submit = std::get_if<Submit>(&input);
    if (submit == nullptr) return;
    Outcome outcome{.branch = 1};
    if (submit->port == port_invoke) method_ = std::move(decode_invoke(submit->value)->method);
    if (submit->port == port_push) outcome.value = object_->apply(method_);
    effects.push_back(Reply{submit->request, SharedBytes{encode_outcome(outcome)}});
  }
  void encode(StateWriter&) const override {}
  std::unique_ptr<Machine> clone() const override { return std::make_unique<Alone>(*object_); }

 private:
  std::unique_ptr<Object> object_;
  Bytes method_;
};

class Host final : public resp::SessionHost {
 public:
  std::uint64_t wall_clock_ms() override { return 1; }
  resp::PortStatus status() override { return {}; }
  void count_command(bool, std::size_t) override {}
  void count_error(resp::ErrorKind) override {}
};

std::unique_ptr<Object> new_store() {
  return std::make_unique<SessionObject>(catalogue().object("kv")->create(Config{}));
}

class Port {
 public:
  Port() {
    engine_.step(Start{PrincipalId{0}, std::make_shared<const Membership>(), {}}, effects_);
  }

  /// The replies to the requests, all of which are answered.
  std::size_t say(std::string_view requests) {
    session_.receive(view_of(requests));
    while (const std::optional<resp::Ask> ask = session_.advance()) serve(*ask);
    const std::size_t size = session_.output().size();
    session_.output().clear();
    return size;
  }

 private:
  void serve(const resp::Ask& ask) {
    effects_.clear();
    engine_.step(Submit{RequestId{++requests_}, ask.port, ask.value}, effects_);
    if (std::holds_alternative<Draw>(effects_.front())) {
      effects_.clear();
      engine_.step(Drawn{1}, effects_);
    }
    for (const Effect& effect : effects_) {
      if (const Reply* reply = std::get_if<Reply>(&effect)) session_.answer(reply->value.view());
    }
  }

  const std::unique_ptr<Object> object_ = new_store();
  const Object& inner_ = static_cast<const SessionObject&>(*object_).inner();
  const resp::PortFacts facts_{.object = inner_,
                               .replicated = *object_,
                               .wrapped = true,
                               .commands = resp::DataCommands{inner_},
                               .request_timeout = 5s};
  Host host_;
  Session session_{facts_, host_, 1, "nobody"};
  ObjectEngine engine_{{.object = *object_}, std::make_unique<Alone>(*object_)};
  Effects effects_;
  std::uint64_t requests_ = 0;
};

std::string request_of(const std::vector<std::string>& words) {
  std::string text = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) {
    text += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }
  return text;
}

void run_commands(benchmark::State& state, const std::vector<std::string>& words) {
  Port port;
  port.say(request_of({"SET", "key:000000000042", std::string(100, 'v')}));
  std::string pipeline;
  for (std::int64_t i = 0; i < state.range(0); ++i) pipeline += request_of(words);
  for (auto _ : state) benchmark::DoNotOptimize(port.say(pipeline));
  state.SetItemsProcessed(state.iterations() * state.range(0));
}

std::size_t resident_bytes() {
  std::ifstream file{"/proc/self/statm"};
  std::size_t total = 0;
  std::size_t resident = 0;
  file >> total >> resident;
  return resident * static_cast<std::size_t>(::getpagesize());
}

/// A store that grows to so many keys of 16 bytes with values of 100, and while a
/// clone of it is held, each written once more.
void fill(benchmark::State& state) {
  const std::string value(100, 'x');
  const auto count = static_cast<std::size_t>(state.range(0));
  for (auto _ : state) {
    const std::size_t before = resident_bytes();
    const std::unique_ptr<Object> store = new_store();
    const auto write_all = [&] {
      for (std::size_t i = 0; i < count; ++i) {
        std::string key = std::to_string(i);
        key.insert(0, 16 - key.size(), '0');
        store->apply(plain_method(encode_command({1, {"SET", key, value}})));
      }
      return static_cast<double>(resident_bytes() - before) / static_cast<double>(count);
    };
    state.counters["bytes_per_key"] = write_all();
    const std::unique_ptr<Object> clone = store->clone();
    state.counters["bytes_beside_a_clone"] = write_all();
  }
  state.SetItemsProcessed(2 * state.iterations() * state.range(0));
}

}  // namespace

void register_port() {
  const std::string key = "key:000000000042";
  const std::pair<const char*, std::vector<std::string>> commands[] = {
      {"port/get", {"GET", key}}, {"port/set", {"SET", key, std::string(100, 'x')}}};
  for (const auto& [name, words] : commands) {
    benchmark::RegisterBenchmark(name, run_commands, words)->ArgName("pipelined")->Arg(1)->Arg(16);
  }
  benchmark::RegisterBenchmark("kv/fill", fill)->Arg(1'000'000)->Iterations(1);
}

}  // namespace parley::bench
