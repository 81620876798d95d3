// SPDX-License-Identifier: Apache-2.0
//
// What a step of a machine costs, without kernel or driver: three machines of
// every backend exchange what one pull after another makes them send; and what one
// commit costs all three where many callers push to the owner of a log at once.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <cstdio>
#include <deque>
#include <set>
#include <utility>

#include "apps/lab/conformance/default_config.h"
#include "tests/bench/core_setting.h"

namespace parley::bench {
namespace {

constexpr std::uint32_t members_count = 3;

SharedMembership three_members() {
  Membership membership;
  for (std::uint32_t i = 0; i < members_count; ++i) membership.members.insert(PrincipalId{i});
  membership.order = membership.members.members();
  return std::make_shared<const Membership>(std::move(membership));
}

/// Delivers in the order sent; timers never fire, disks are instant.
class Exchange {
 public:
  Exchange(const BackendFactory& factory, const Object& object, const Config& config) {
    const SharedMembership membership = three_members();
    for (std::uint32_t i = 0; i < members_count; ++i) {
      machines_.push_back(factory.create({object, config}));
      step(PrincipalId{i}, Start{PrincipalId{i}, membership, Recovered{}});
    }
  }

  void pull(PrincipalId at) {
    step(at, Submit{RequestId{++requests_}, port_pull, call_});
    while (deliver()) {
    }
  }

  /// Effect: the first machine has so many pushes of the method under way, and one
  /// message arrives somewhere.
  void commit(const Bytes& method, std::int64_t callers) {
    for (; pushed_ - decided_ < callers; ++pushed_) {
      const Branch branch = call(port_pull, call_).branch;
      call(port_invoke, encode_call(InvokeCall{branch, method, false}));
      call(port_push, encode_call(PushCall{branch}));
    }
    deliver();
  }

  std::int64_t steps() const { return steps_; }
  /// By the first machine.
  std::int64_t decided() const { return decided_; }

 private:
  struct Message {
    PrincipalId from;
    PrincipalId to;
    StatementType type;
    SharedBytes record;
  };

  bool deliver() {
    for (const auto& [self, timer] : std::exchange(soon_, {})) step(self, TimerFired{timer});
    if (queue_.empty()) return false;
    const Message message = std::move(queue_.front());
    queue_.pop_front();
    step(message.to, Deliver{message.from, message.type, message.record});
    return true;
  }

  /// The answer, if it comes at once.
  Outcome call(PortId port, const Bytes& value) {
    step(PrincipalId{0}, Submit{RequestId{++requests_}, port, value});
    const auto reply = std::find_if(effects_.begin(), effects_.end(), [](const Effect& effect) {
      return std::holds_alternative<Reply>(effect);
    });
    return reply == effects_.end() ? Outcome{} : *decode_outcome(std::get<Reply>(*reply).value);
  }

  void step(PrincipalId self, const Input& input) {
    effects_.clear();
    machines_[self.value]->step(input, effects_);
    ++steps_;
    for (const Effect& effect : effects_) perform(self, effect);
  }

  void perform(PrincipalId self, const Effect& effect) {
    if (const auto* send = std::get_if<Send>(&effect)) {
      queue_.push_back({self, send->to, send->type, send->record});
    } else if (const auto* publish = std::get_if<Publish>(&effect)) {
      publish->verifiers.for_each([&](PrincipalId to) {
        if (to != self) queue_.push_back({self, to, publish->type, publish->record});
      });
    } else if (const auto* timer = std::get_if<SetTimer>(&effect)) {
      if (timer->max == Duration{0}) soon_.emplace(self, timer->timer);
    } else if (std::holds_alternative<Decide>(effect) && self == PrincipalId{0}) {
      ++decided_;
    }
  }

  std::vector<std::unique_ptr<Machine>> machines_;
  std::deque<Message> queue_;
  std::set<std::pair<PrincipalId, TimerId>> soon_;  ///< Timers of no time.
  const Bytes call_ = encode_call(PullCall{});
  Effects effects_;
  std::uint64_t requests_ = 0;
  std::int64_t steps_ = 0;
  std::int64_t pushed_ = 0;
  std::int64_t decided_ = 0;
};

void machine_step(benchmark::State& state, const Plugin* backend, const Plugin* object) {
  const auto& factory = *static_cast<const BackendFactory*>(backend->factory.get());
  const auto initial = static_cast<const ObjectFactory*>(object->factory.get())
                           ->create(default_config(*object->descriptor));
  const Config config = default_config(*backend->descriptor);
  Exchange exchange(factory, *initial, config);
  std::uint32_t puller = 0;
  for (auto _ : state) exchange.pull(PrincipalId{puller++ % members_count});
  state.SetItemsProcessed(exchange.steps());
  state.counters["steps_per_pull"] =
      benchmark::Counter(static_cast<double>(exchange.steps()), benchmark::Counter::kAvgIterations);
}

void machine_commit(benchmark::State& state, const Plugin* backend, const Plugin* object) {
  const auto& factory = *static_cast<const BackendFactory*>(backend->factory.get());
  const auto initial = static_cast<const ObjectFactory*>(object->factory.get())
                           ->create(default_config(*object->descriptor));
  const Config config = default_config(*backend->descriptor);
  const Bytes method = initial->parse_method("put " + std::string(100, 'x')).value();
  Exchange exchange(factory, *initial, config);
  exchange.pull(PrincipalId{0});  // From here on it owns the log.
  for (auto _ : state) {
    const std::int64_t before = exchange.decided();
    for (int tries = 0; tries < 100'000 && exchange.decided() == before; ++tries) {
      exchange.commit(method, state.range(0));
    }
    if (exchange.decided() == before) {
      state.SkipWithError("the backend commits nothing");
      break;
    }
  }
  state.SetItemsProcessed(exchange.decided());
}

/// False for a log backend, because the host builds the Machine around its protocol.
bool has_own_machine(const Plugin& backend, const Plugin& object) {
  const auto initial = static_cast<const ObjectFactory*>(object.factory.get())
                           ->create(default_config(*object.descriptor));
  return static_cast<const BackendFactory*>(backend.factory.get())
             ->create({*initial, default_config(*backend.descriptor)}) != nullptr;
}

void clone(benchmark::State& state, const Plugin* backend, const Plugin* object) {
  const auto& factory = *static_cast<const BackendFactory*>(backend->factory.get());
  const auto initial = static_cast<const ObjectFactory*>(object->factory.get())
                           ->create(default_config(*object->descriptor));
  const Config config = default_config(*backend->descriptor);
  const std::unique_ptr<Machine> machine = factory.create({*initial, config});
  for (auto _ : state) benchmark::DoNotOptimize(machine->clone());
  state.SetItemsProcessed(state.iterations());
}

}  // namespace

void register_machines(std::vector<Ratio>& ratios) {
  const Plugin* object = catalogue().find(PARLEY_KIND_OBJECT, "register");
  if (object == nullptr) return;
  for (const Plugin* backend : catalogue().of_kind(PARLEY_KIND_BACKEND)) {
    const std::string name = backend->descriptor->name;
    const std::uint64_t promises = backend->descriptor->guarantees;
    if ((promises & PARLEY_GUARANTEE_BYZANTINE) != 0) {
      std::printf("  skipped     %s: needs a client node; see bench byzantine\n", name.c_str());
      continue;
    }
    if ((promises & PARLEY_GUARANTEE_NEEDS_CONFIGURATION) != 0) {
      std::printf("  skipped     %s: needs a configuration master; see bench kv\n", name.c_str());
      continue;
    }
    if (!static_cast<const BackendFactory*>(backend->factory.get())->source().empty()) {
      std::printf("  skipped     %s: needs the runtime of programs; see bench backends\n",
                  name.c_str());
      continue;
    }
    if (!has_own_machine(*backend, *object)) {
      std::printf("  skipped     %s: needs the host's log; see bench kv\n", name.c_str());
      continue;
    }
    benchmark::RegisterBenchmark((name + "/step").c_str(), machine_step, backend, object);
    const bool one_log =
        (promises & PARLEY_GUARANTEE_LOG) != 0 && (promises & PARLEY_GUARANTEE_PARTITIONS) == 0;
    if (one_log) {
      benchmark::RegisterBenchmark((name + "/commit").c_str(), machine_commit, backend, object)
          ->Arg(1)
          ->Arg(64)
          ->Arg(256);
    }
    benchmark::RegisterBenchmark((name + "/clone").c_str(), clone, backend, object);
    ratios.push_back({name + ": steps in the time of one clone", name + "/step", name + "/clone"});
  }
}

}  // namespace parley::bench
