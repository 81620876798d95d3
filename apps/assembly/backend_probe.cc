// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/backend_probe.h"

#include <algorithm>
#include <deque>
#include <map>

#include "apps/assembly/runners/role_runner.h"
#include "core/api/managed_object.h"
#include "core/api/preparing_object.h"
#include "core/api/replica_status.h"
#include "core/base/digest.h"
#include "core/base/overloaded.h"
#include "core/base/prng.h"
#include "plugins/kit/backend/leadership_transfer.h"
#include "plugins/kit/backend/partitions.h"

namespace parley {
namespace {

/// Like the store, it refuses a script that reaches the log without having been prepared.
class ProbeObject final : public Object, public PreparingObject {
 public:
  static constexpr std::string_view script = "script";
  static constexpr std::string_view script_effects = "effects";
  static constexpr std::string_view script_result = "ran";

  Bytes apply(ByteView method) override {
    return text_of(method) == script_effects ? to_bytes(script_result) : Bytes{};
  }
  bool needs_preparing(ByteView method) const override { return text_of(method) == script; }
  PreparingObject* preparing() override { return this; }
  Prepared prepare(ByteView /*method*/, std::size_t /*size_max*/,
                   PreparationCache& /*cache*/) override {
    return {.method = to_bytes(script_effects), .result = to_bytes(script_result)};
  }
  void snapshot(Bytes& /*out*/) const override {}
  bool restore(ByteView snapshot) override { return snapshot.empty(); }
  std::unique_ptr<Object> clone() const override { return std::make_unique<ProbeObject>(); }
  std::optional<Bytes> parse_method(std::string_view /*words*/) const override { return {}; }
  std::string describe(ByteView /*result*/) const override { return {}; }
};

/// No member of a probe looks for collisions.
Digest probe_hash(ByteView bytes) {
  Digest digest;
  Prng spread{fingerprint(bytes)};
  for (auto& byte : digest.bytes) byte = static_cast<std::uint8_t>(spread.next());
  return digest;
}

/// Members on a network that loses nothing. A timer fires only when no message is in flight.
class ProbeCluster {
 public:
  explicit ProbeCluster(const ConfiguredBackend& backend) : backend_(backend) {}

  /// Null if the factory creates no machine.
  const Machine* start(PrincipalId self) {
    std::unique_ptr<Machine> machine =
        create_backend(backend_.factory, {.initial = initial_,
                                          .config = backend_.config,
                                          .hash = probe_hash,
                                          .self = self,
                                          .members = backend_.membership.members,
                                          .role_backend = &serve_object,
                                          .clients = backend_.clients});
    if (machine == nullptr) return nullptr;
    machines_[self] = std::move(machine);
    const Recovered nothing;
    step(self, Start{self, std::make_shared<const Membership>(backend_.membership), nothing});
    return machines_[self].get();
  }

  /// Tries one member after the other, and returns the method's result.
  std::optional<Bytes> commit(std::string_view method) {
    do {
      for (const auto& [member, machine] : machines_) {
        if (std::optional<Bytes> result = commit_at(member, method)) return result;
      }
    } while (advance());
    return std::nullopt;
  }

 private:
  /// An election takes a few hundred steps, even if a backend counts its timeouts in ticks.
  static constexpr std::uint32_t steps_max = 100'000;

  struct Message {
    PrincipalId from;
    PrincipalId to;
    StatementType type;
    SharedBytes record;
  };

  std::optional<Bytes> commit_at(PrincipalId member, std::string_view method) {
    const std::optional<Outcome> pulled = call(member, port_pull, encode_call(PullCall{}));
    if (!pulled) return std::nullopt;
    const InvokeCall invoke{pulled->branch, to_bytes(method), false};
    if (!call(member, port_invoke, encode_call(invoke))) return std::nullopt;
    const std::optional<Outcome> pushed =
        call(member, port_push, encode_call(PushCall{pulled->branch}));
    return pushed ? std::optional{pushed->value} : std::nullopt;
  }

  /// Returns the outcome only if it is Ok.
  std::optional<Outcome> call(PrincipalId member, PortId port, const Bytes& value) {
    ++request_.value;
    reply_.reset();
    step(member, Submit{request_, port, value});
    while (!reply_ && advance()) {
    }
    std::optional<Outcome> outcome = reply_ ? decode_outcome(*reply_) : std::nullopt;
    if (outcome && outcome->kind != OutcomeKind::Ok) outcome.reset();
    return outcome;
  }

  /// Delivers all messages, or else fires the next timer. False if nothing can happen any more.
  bool advance() {
    if (steps_ >= steps_max || (messages_.empty() && timers_.empty())) return false;
    if (messages_.empty()) {
      const auto next = std::ranges::min_element(timers_, {}, &Timers::value_type::second);
      const auto [member, timer] = next->first;
      now_ = next->second;
      timers_.erase(next);
      step(member, TimerFired{timer});
    }
    for (; !messages_.empty() && steps_ < steps_max; messages_.pop_front()) {
      const Message message = messages_.front();
      step(message.to, Deliver{message.from, message.type, message.record});
    }
    return true;
  }

  void step(PrincipalId member, const Input& input) {
    const auto found = machines_.find(member);
    if (found == machines_.end()) return;
    std::optional<std::uint64_t> bound = step_once(member, *found->second, input);
    while (bound && steps_ < steps_max)
      bound = step_once(member, *found->second, Drawn{random_.below(*bound)});
  }

  /// Returns the bound of a Draw, if there was one.
  std::optional<std::uint64_t> step_once(PrincipalId self, Machine& machine, const Input& input) {
    ++steps_;
    Effects effects;
    machine.step(input, effects);
    std::optional<std::uint64_t> bound;
    const auto perform =
        overloaded{[&](const Send& send) {
                     messages_.push_back({self, send.to, send.type, send.record});
                   },
                   [&](const Publish& publish) {
                     (publish.verifiers - PrincipalSet{self}).for_each([&](PrincipalId to) {
                       messages_.push_back({self, to, publish.type, publish.record});
                     });
                   },
                   [&](const SetTimer& timer) {
                     // The limit keeps the sum of all delays from overflowing.
                     const auto limited = [](Duration delay) {
                       return std::clamp<Duration>(delay, 0s, std::chrono::hours{10});
                     };
                     const Duration least = limited(timer.min);
                     const Duration most = std::max(least, limited(timer.max));
                     timers_[{self, timer.timer}] =
                         now_ + Duration{random_.between(least.count(), most.count())};
                   },
                   [&](const CancelTimer& timer) {
                     timers_.erase({self, timer.timer});
                   },
                   [&](const Draw& draw) { bound = std::max<std::uint64_t>(draw.bound, 1); },
                   [&](const Reply& reply) {
                     if (reply.request == request_) reply_ = reply.value;
                   },
                   [](const auto&) {}};
    for (const Effect& effect : effects) std::visit(perform, effect);
    return bound;
  }

  using Timers = std::map<std::pair<PrincipalId, TimerId>, Duration>;

  const ConfiguredBackend& backend_;
  const ProbeObject initial_{};
  std::map<PrincipalId, std::unique_ptr<Machine>> machines_;
  std::deque<Message> messages_;
  Timers timers_;  ///< With the time at which each is due.
  Duration now_{};
  Prng random_{1};
  std::uint32_t steps_ = 0;
  RequestId request_{};
  std::optional<SharedBytes> reply_;
};

class LazyProbe final : public BackendProbe {
 public:
  LazyProbe(const Plugin& plugin, const ObjectEntry& object)
      : factory_(std::static_pointer_cast<const BackendFactory>(plugin.factory)),
        backend_{*factory_, object.backend.config, object.membership, object.clients} {}

  const BackendInterfaces& interfaces() const override {
    if (!interfaces_) interfaces_ = interfaces_of(backend_);
    return *interfaces_;
  }
  ScriptSupport scripts() const override {
    if (!scripts_) scripts_ = try_script(backend_);
    return *scripts_;
  }

 private:
  std::shared_ptr<const BackendFactory> factory_;
  ConfiguredBackend backend_;
  mutable std::optional<BackendInterfaces> interfaces_;
  mutable std::optional<ScriptSupport> scripts_;
};

}  // namespace

BackendInterfaces interfaces_of(const ConfiguredBackend& backend) {
  ProbeCluster cluster{backend};
  const std::vector<PrincipalId> members = backend.membership.members.members();
  PARLEY_ASSERT(!members.empty());
  const Machine* const machine = cluster.start(members.front());
  const auto* const observable = dynamic_cast<const ObservableBackend*>(machine);
  return {.is_observable = observable != nullptr,
          .shows_state = observable != nullptr &&
                         dynamic_cast<const ProbeObject*>(observable->committed_state()) != nullptr,
          .reports_status = dynamic_cast<const ReplicaReporter*>(machine) != nullptr,
          .transfers_leadership = dynamic_cast<const TransferringBackend*>(machine) != nullptr,
          .manages_partitions = dynamic_cast<const PartitionedBackend*>(machine) != nullptr};
}

ScriptSupport try_script(const ConfiguredBackend& backend) {
  PARLEY_ASSERT(backend.clients.empty());
  ProbeCluster cluster{backend};
  backend.membership.members.for_each([&](PrincipalId member) { cluster.start(member); });
  const std::optional<Bytes> result = cluster.commit(ProbeObject::script);
  if (!result) return ScriptSupport::NothingCommitted;
  return text_of(*result) == ProbeObject::script_result ? ScriptSupport::Prepared
                                                        : ScriptSupport::Unprepared;
}

Capabilities capabilities_of(const ObjectEntry& object, const Catalogue& catalogue) {
  const Plugin* const plugin = catalogue.find(PARLEY_KIND_BACKEND, object.backend.name);
  PARLEY_ASSERT(plugin != nullptr);
  return {backend_name_of(object), plugin->descriptor->guarantees,
          std::make_shared<LazyProbe>(*plugin, object)};
}

}  // namespace parley
