// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/redis/redis_workload.h"

#include <algorithm>
#include <utility>

#include "apps/assembly/runners/byzantine_replica.h"
#include "apps/kv/served_by_node.h"
#include "apps/lab/redis/scenarios.h"
#include "apps/lab/world/workload.h"
#include "apps/service/object_status.h"
#include "apps/service/resp_settings.h"

namespace parley::resp {
namespace {

constexpr std::uint64_t small_quota = std::uint64_t{8} << 10;
constexpr std::uint64_t ample_quota = std::uint64_t{1} << 30;
constexpr std::uint64_t scenarios_per_client_max = 16;
constexpr std::uint64_t cache_scenarios_per_client = 5;
/// A scenario leaves less than 250 bytes of durable data.
constexpr std::uint64_t cache_quota_per_client = 500 * cache_scenarios_per_client;
constexpr std::uint64_t frontend_scenarios_per_client = 4;
constexpr std::uint64_t runs_per_idle_run = 6;
constexpr std::size_t audits_per_pipeline_max = 64;
/// Calls that their clients have abandoned may still take effect meanwhile.
constexpr Duration audit_pause = 600ms;
constexpr std::string_view returned_jobs_variant = "returned_jobs";
constexpr std::string_view requeued_jobs_variant = "requeued_jobs";
constexpr std::string_view long_pause_variant = "long_pause";

struct CheckText {
  const char* name;
  const char* unit;
  const char* why_not;
  bool needs_cache = false;
};
/// In the order of RedisCheck.
constexpr auto redis_checks = std::to_array<CheckText>({
    {"redis_pipeline_prefix", "command", "no pipeline was sent"},
    {"redis_fresh_read", "read", "no read followed an acknowledged write"},
    {"redis_watch", "transaction", "no transaction was answered"},
    {"redis_key_lifetime", "key", "no key with a deadline was written and read"},
    {"redis_quota", "reading", "no run with a small quota read the used memory"},
    {"redis_job_kept", "job", "no job was pushed"},
    {"redis_wake_up", "parked client", "no client was parked at a node that was up to date"},
    {"redis_parked_first", "element", "no element was pushed for a parked client"},
    {"redis_message_order", "message", "no message was received"},
    {"redis_message_durable", "message", "no message was received"},
    {"redis_user_rules", "command", "no user was created"},
    {"redis_invalidation", "key", "no tracked key was changed"},
    {"redis_client_control", "command", "no CLIENT UNBLOCK or PAUSE was confirmed"},
    {"redis_poll", "command", "no poll was answered"},
    {"redis_request_id", "call", "no call with a request id was repeated"},
    {"redis_full_store", "command", "no run with a small quota filled the store"},
    {"redis_program_outputs", "read", "no PARLEY.READ reached a node that runs the program"},
    {"redis_durable_kept", "key", "no durable key was written beside a cache", true},
    {"redis_cache_read", "read", "no read of a cache was answered", true},
    {"redis_cache_room", "command", "no write was answered while there was a cache", true},
    {"redis_eviction_policy", "key", "no key was written that the policy must spare", true},
    {"frontend_read", "read", "no frontend answered a read"},
});

/// The seeds take these in turn, so that a few of them cover all.
constexpr std::array cache_policies_by_seed{CachePolicies::Evicting, CachePolicies::Volatile,
                                            CachePolicies::Evicting, CachePolicies::NoEviction,
                                            CachePolicies::Volatile};

bool has_cache(const WorkloadPlan& workload) {
  return workload.variant == "cache";
}

std::span<const NamedScenario> scenarios_of(const WorkloadPlan& workload) {
  if (has_cache(workload)) return cache_scenarios;
  return all_scenarios;
}

/// The most advanced correct replica, if all run and the gateway has received all its events.
std::optional<PrincipalId> replica_known_to(PrincipalId gateway, const World& world,
                                            InstanceId object, const PrincipalSet& members) {
  const auto* const feed =
      dynamic_cast<const EventSource*>(backend_in(world.machine(gateway, object)));
  if (feed == nullptr) return std::nullopt;
  std::optional<PrincipalId> latest;
  std::uint64_t slots = 0;
  for (const PrincipalId member : members.members()) {
    if (!world.alive(member)) return std::nullopt;
    const auto* const replica =
        dynamic_cast<const ByzantineReplica*>(backend_in(world.machine(member, object)));
    if (replica == nullptr || replica->replica_status().committed <= slots) continue;
    slots = replica->replica_status().committed;
    const bool is_known = replica->events_position() <= feed->events_end().sequence;
    latest = is_known ? std::optional{member} : std::nullopt;
  }
  return latest;
}

}  // namespace

Result<std::size_t> RedisWorkload::object_of(const WorkloadPlan& workload, const Tables& tables) {
  const std::vector<ObjectEntry>& objects = tables.deployment.objects;
  const std::string& name =
      workload.object.empty() ? resp_of(tables.deployment).object : workload.object;
  for (std::size_t position = 0; position < objects.size(); ++position) {
    if (!name.empty() && objects[position].name != name) continue;
    const CallTarget target = CallTarget::of_object(*tables.objects[position]);
    if (target.commands() != nullptr && target.has_sessions()) return position;
  }
  return Error{ErrorCode::Configuration,
               "[[workload]] object: expected an object that takes Redis commands, on a backend "
               "that commits more than one method, found " +
                   (name.empty() ? "none" : "'" + name + "'")};
}

std::vector<std::string> RedisWorkload::skipped(const WorkloadPlan& workload,
                                                const Tables& tables) {
  std::vector<std::string> lines;
  const Result<std::size_t> position = object_of(workload, tables);
  if (workload.asking != Asking::Redis || !position) return lines;
  const Capabilities capabilities = capabilities_of(tables.deployment.objects[*position], tables);
  const auto add = [&](const std::string& what, Capability needed) {
    if (!capabilities.has(needed))
      lines.push_back("redis: skipped " + what + ": " + capabilities.refusal(needed));
  };
  for (const NamedScenario& scenario : scenarios_of(workload))
    add(std::string{"the scenario "} + scenario.name, scenario.needs);
  for (const SimulatedProtocol& protocol :
       simulated_protocols(tables, tables.deployment.objects[*position].name)) {
    if (protocol.client != nullptr) continue;
    lines.push_back("redis: skipped the frontend " + protocol.entry->name +
                    ": its factory is no kit::ExampleClient");
  }
  add("EVAL", Capability::Scripts);
  add("PARLEY.CALL ID", Capability::RequestIds);
  return lines;
}

std::uint64_t RedisWorkload::quota_of(const WorkloadPlan& workload, std::uint64_t seed,
                                      bool may_fill) {
  if (has_cache(workload) && may_fill)
    return small_quota / 2 + cache_quota_per_client * workload.clients;
  return may_fill && Prng{seed ^ 0x71756F7461}.below(4) == 0 ? small_quota : ample_quota;
}

RedisWorkload::RedisWorkload(World& world, SimulatedHosts& hosts, const Tables& tables,
                             const WorkloadPlan& workload, std::uint64_t seed)
    : world_(world),
      hosts_(hosts),
      tables_(tables),
      plan_(workload),
      position_(*object_of(workload, tables)),
      quota_(hosts.quota()),
      cache_policies_(cache_policies_by_seed.at(seed % cache_policies_by_seed.size())),
      programs_(served_programs(tables.deployment, resp_of(tables.deployment))),
      prng_(seed ^ 0x7265646973),
      protocols_(simulated_protocols(tables, object_.name)) {
  // A cache may evict the keys of these clients.
  std::erase_if(protocols_, [&](const SimulatedProtocol& each) {
    return each.client == nullptr || has_cache(workload);
  });
  if (const std::uint64_t quota = configured_quota(tables.deployment, object_.name); quota > 0)
    quota_ = quota;
}

/// Each run has its own mix and number of scenarios.
void RedisWorkload::begin(const Plan& plan) {
  std::vector<decltype(mix_)::value_type> extras;
  for (const NamedScenario& scenario : scenarios_of(plan_)) {
    if (has(scenario.needs)) (scenario.is_extra ? extras : mix_).push_back(scenario.run);
  }
  will_fill_store_ = sets_quota() && has(Capability::WholeState);
  begin_readers(plan);
  begin_frontend_clients(plan);
  if (has_cache(plan_)) return begin_with_cache(plan);
  // The CLIENT UNPAUSE of run_long_pause would end their pauses too.
  if (plan_.variant == long_pause_variant) std::erase(extras, &run_client_control);
  const std::size_t kept = 1 + below(mix_.size());
  while (mix_.size() > kept)
    mix_.erase(mix_.begin() + static_cast<std::ptrdiff_t>(below(mix_.size())));
  const Duration healed = plan.tick * plan.hurt_ticks;
  const std::uint32_t last = plan_.ticks.to == 0 ? plan.hurt_ticks : plan_.ticks.to;
  // Every write logs the time, so a wrong timestamp shows only in a store that is nearly idle.
  const bool is_nearly_idle = below(runs_per_idle_run) == 0;
  if (is_nearly_idle) mix_.assign(1, run_lock);
  if (plan_.variant == returned_jobs_variant) mix_.assign(1, run_returned_jobs);
  if (plan_.variant == requeued_jobs_variant) mix_.assign(1, run_requeued_jobs);
  const std::uint64_t each = is_nearly_idle ? 1 : 1 + below(scenarios_per_client_max);
  for (std::uint64_t i = 0; i < plan_.clients * (each + 1); ++i) {
    const Duration at =
        i < plan_.clients
            ? healed + draw_delay(2s)
            : plan.tick * prng_.between(plan_.ticks.from, std::max(plan_.ticks.from, last));
    after(at, [this, scenario = mix_[below(mix_.size())]] { scenario(*this); });
  }
  // A store that is nearly idle or full has its own bugs to show.
  const bool has_extras = !is_nearly_idle && !has_small_quota() && each % 2 == 0;
  for (std::size_t i = 0; has_extras && i < plan_.clients * extras.size(); ++i) {
    after(plan.tick * prng_.between(plan_.ticks.from, std::max(plan_.ticks.from, last)),
          [this, scenario = extras[i % extras.size()]] { scenario(*this); });
  }
  if (plan_.variant == long_pause_variant)
    after(draw_delay(healed), [this] { run_long_pause(*this); });
  // The store must take a write again, whatever the scenarios have left to read.
  audit({"DEL", "progress"}, [](const FlatReply&) {});
}

/// Every run has the whole mix, and a bounded number of scenarios, so that the durable keys fit.
void RedisWorkload::begin_with_cache(const Plan& plan) {
  const std::uint32_t last = plan_.ticks.to == 0 ? plan.hurt_ticks : plan_.ticks.to;
  for (std::uint64_t i = 0; i < plan_.clients * cache_scenarios_per_client; ++i) {
    const Duration at =
        i < plan_.clients
            ? plan.tick * plan.hurt_ticks + draw_delay(2s)
            : plan.tick * prng_.between(plan_.ticks.from, std::max(plan_.ticks.from, last));
    after(at, [this, scenario = mix_[i % mix_.size()]] { scenario(*this); });
    if (cache_policies_ != CachePolicies::Evicting && i % cache_scenarios_per_client == 0)
      after(at, [this] { run_spared_key(*this); });
  }
  audit({"DEL", "progress"}, [](const FlatReply&) {});
}

void RedisWorkload::begin_readers(const Plan& plan) {
  const Duration until = plan.tick * plan.hurt_ticks + 1s;
  for (const std::string& program : programs_) {
    for (std::uint32_t i = 0; i < plan_.clients; ++i)
      after(draw_delay(1s), [this, program, until] { run_output_reader(*this, program, until); });
  }
}

void RedisWorkload::begin_frontend_clients(const Plan& plan) {
  const Duration healed = plan.tick * plan.hurt_ticks;
  for (std::size_t protocol = 0; protocol < protocols_.size(); ++protocol) {
    for (std::uint64_t i = 0; i < plan_.clients * frontend_scenarios_per_client; ++i) {
      const Duration at =
          i < plan_.clients ? healed + draw_delay(2s) : Duration{prng_.between(0, healed.count())};
      after(at, [this, protocol] { run_frontend_client(*this, protocol); });
    }
  }
}

void RedisWorkload::ask_frontend(std::size_t protocol, std::string request,
                                 SimulatedFrontend::Done done) {
  std::vector<SimulatedFrontend*> serving;
  for (auto& [node, frontends] : frontends_) {
    if (hosts_.entry_called_at(node, object_.instance) != nullptr)
      serving.push_back(&frontends[protocol]);
  }
  if (serving.empty()) return after({}, [kept = std::move(done)] { kept(std::nullopt); });
  on_exchange_begun();
  const auto answer = [this, kept = std::move(done)](const auto& reply) {
    after({}, [kept, reply] { kept(reply); });
    on_exchange_ended();
  };
  SimulatedFrontend& chosen = *serving[below(serving.size())];
  const Duration timeout = draw_timeout();
  hosts_.schedule(timeout, chosen.request(std::move(request), answer));
}

void RedisWorkload::limit_to_backends_of(const Tables& tables) {
  for (const ObjectEntry& each : tables.deployment.objects) {
    if (each.origin == object_.instance) backends_.push_back(capabilities_of(each, tables));
  }
}

void RedisWorkload::on_booted(PrincipalId node) {
  const ObjectEntry* const entry = hosts_.entry_called_at(node, object_.instance);
  if (entry == nullptr) return;
  const auto check = [this, node](const Words& command, bool is_overlooked) {
    expect(RedisCheck::WakeUp, !is_overlooked, [&] {
      return command[0] + " " + command[1] + " stays parked, although the state known to " +
             hosts_.service(node).tables().deployment.principals[node.value].name +
             " has an element for it";
    });
  };
  const auto [port, is_new] = ports_.try_emplace(node, hosts_.service(node), entry->instance,
                                                 request_timeout(), prng_.next(), check);
  if (is_new && !programs_.empty()) port->second.serve_programs(programs_);
  for (const SimulatedProtocol& protocol : is_new ? protocols() : decltype(protocols()){}) {
    frontends_[node].emplace_back(
        hosts_.service(node), protocol, prng_.next(), [this, &protocol](const std::string& what) {
          expect(RedisCheck::FrontendRead, false,
                 [&] { return "the frontend " + protocol.entry->name + " has failed: " + what; });
        });
  }
  nodes_with_ports_.insert(node);
  ports_.at(node).set_peers(ports_, nodes_with_ports_);
  if (!entry->is_byzantine()) return ports_.at(node).check_against({});
  ports_.at(node).check_against(
      [this, node, id = entry->instance, members = entry->membership.members]() -> const Object* {
        if (hosts_.service(node).serving(id) != id) return nullptr;
        const auto member = replica_known_to(node, world_, id, members);
        return member ? hosts_.service(*member).replica(id) : nullptr;
      });
}

void RedisWorkload::on_crashed(PrincipalId node) {
  auto port = ports_.extract(node);
  if (!port.empty()) port.mapped().on_crashed();
  auto frontends = frontends_.extract(node);
  if (!frontends.empty()) std::ranges::for_each(frontends.mapped(), &SimulatedFrontend::on_crashed);
}

void RedisWorkload::on_step(PrincipalId node) {
  if (const auto port = ports_.find(node); port != ports_.end()) port->second.on_settled();
  if (const auto own = frontends_.find(node); own != frontends_.end())
    std::ranges::for_each(own->second, &SimulatedFrontend::on_settled);
}

void RedisWorkload::on_outputs(PrincipalId node, const std::vector<NodeOutput::Told>& outputs) {
  const auto port = ports_.find(node);
  if (port == ports_.end() || port->second.programs() == nullptr) return;
  for (const NodeOutput::Told& output : outputs) port->second.programs()->add(output);
}

Duration RedisWorkload::request_timeout() const {
  // Without a [resp] section it is short, so that faults often outlast it.
  const Duration configured = resp_of(tables_.deployment).request_timeout;
  return configured == Duration{} ? 1500ms : configured;
}

Duration RedisWorkload::clock_skew_max() const {
  return resp_of(tables_.deployment).clock_skew_max;
}

bool RedisWorkload::has_small_quota() const {
  return quota_ < ample_quota;
}

Duration RedisWorkload::draw_delay(Duration longest) {
  return Duration{prng_.between(0, longest.count() >> below(tempos_count))};
}

Duration RedisWorkload::draw_timeout() {
  return below(4) == 0 ? draw_delay(request_timeout()) : 3 * request_timeout();
}

std::string RedisWorkload::unique(std::string_view prefix) {
  return std::string{prefix} + std::to_string(++last_name_);
}

void RedisWorkload::after(Duration delay, Task task) {
  ++outstanding_;
  hosts_.schedule(delay, [this, kept = std::move(task)] {
    kept();
    on_exchange_ended();
  });
}

SimulatedClient& RedisWorkload::connect(std::uint64_t lot) {
  SimulatedClient& client = clients_.emplace_back(*this);
  std::vector<SimulatedPort*> serving;
  for (auto& [node, port] : ports_) {
    if (hosts_.entry_called_at(node, object_.instance) != nullptr) serving.push_back(&port);
  }
  if (!serving.empty()) client.connect(*serving[lot % serving.size()]);
  return client;
}

SimulatedPort* RedisWorkload::port_with_replica() {
  for (auto& [node, port] : ports_) {
    if (port.replica() != nullptr) return &port;
  }
  return nullptr;
}

void RedisWorkload::send(const std::vector<Words>& commands, SimulatedClient::Done done) {
  SimulatedClient& client = connect();
  client.send(commands, draw_timeout(),
              [&client, kept = std::move(done)](const Exchange& exchange) {
                client.close();
                kept(exchange);
              });
}

void RedisWorkload::audit(Words read, Audit check) {
  audits_.emplace_back(std::move(read), std::move(check));
}

void RedisWorkload::on_exchange_ended() {
  if (--outstanding_ > 0) return;
  if (audits_.empty() && std::exchange(will_fill_store_, false))
    return after(audit_pause, [this] { run_full_store(*this); });
  is_done_ = audits_.empty();
  if (!is_done_) after(audit_pause, [this] { read_audits(); });
}

void RedisWorkload::read_audits() {
  // on_exchange_ended tries again. A return that never ends violates the run's progress.
  const auto is_returning = [](const auto& each) { return each.second.returns().has_open_calls(); };
  if (plan_.variant == returned_jobs_variant && std::ranges::any_of(ports_, is_returning)) return;
  std::vector<Words> reads;
  while (reads.size() < std::min(audits_.size(), audits_per_pipeline_max)) {
    reads.push_back(audits_[reads.size()].first);
  }
  send(reads, [this](const Exchange& exchange) {
    for (const FlatReply& reply : exchange.replies) {
      if (!reply.succeeded()) return;
      audits_.front().second(reply);
      audits_.pop_front();
    }
    if (!audits_.empty()) read_audits();
  });
}

void RedisWorkload::expect(RedisCheck check, bool holds,
                           const std::function<std::string()>& describe) {
  ++evaluations_[check];
  if (holds || violation_) return;
  violation_ = {redis_checks[static_cast<std::size_t>(check)].name,
                object_.name + ": " + describe()};
}

void RedisWorkload::add_tallies(const std::string& disabled,
                                std::vector<CheckTally>& tallies) const {
  for (std::size_t i = 0; i < redis_checks.size(); ++i) {
    if (redis_checks[i].needs_cache && !has_cache(plan_)) continue;
    if (static_cast<RedisCheck>(i) == RedisCheck::ProgramOutputs && programs_.empty()) continue;
    if (static_cast<RedisCheck>(i) == RedisCheck::FrontendRead && protocols_.empty()) continue;
    const auto found = evaluations_.find(static_cast<RedisCheck>(i));
    tallies.push_back(
        {.name = redis_checks[i].name,
         .evaluations = found == evaluations_.end() || !disabled.empty() ? 0 : found->second,
         .unit = redis_checks[i].unit,
         .why_not = disabled.empty() ? redis_checks[i].why_not : disabled});
  }
}

}  // namespace parley::resp
