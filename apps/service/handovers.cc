// SPDX-License-Identifier: Apache-2.0
#include "apps/service/handovers.h"

#include "apps/service/encoded_call.h"
#include "apps/service/feeding_backend.h"
#include "apps/service/gateway_rules.h"
#include "apps/service/handover/handover_object.h"
#include "apps/service/handover/part_route.h"
#include "apps/service/object_service.h"
#include "apps/service/second_copy.h"
#include "core/objects/diversion.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration handover_request_grace = 1s;
/// The calls of DApps do not pass through the service, so they get this long to leave a source.
constexpr Duration drain_time_min = 1s;
constexpr std::size_t source_branches_max = 1'024;
constexpr std::uint64_t tail_bytes_min = std::uint64_t{32} << 20;

bool runs_same_code(const Tables& tables, const ObjectEntry& left, const ObjectEntry& right) {
  const auto identity = [&](const ObjectEntry& entry) {
    const PluginUse& use = entry.object;
    const Catalogue& plugins = tables.plugins_of(entry);
    const Plugin& plugin = *plugins.find(PARLEY_KIND_OBJECT, use.name);
    const char* const version = plugin.descriptor->version;
    const ObjectFactory& factory = *plugins.object(use.name);
    return std::tuple{use.name,
                      use.config,
                      std::string{version == nullptr ? "" : version},
                      plugin.build,
                      factory.log_compatibility(use.config).version,
                      factory.ado_source()};
  };
  return identity(left) == identity(right);
}

bool encodes_examples_alike(const Object& before, const Object& after) {
  for (std::string words : before.examples()) {
    for (std::size_t at = words.find("{n}"); at != std::string::npos; at = words.find("{n}"))
      words.replace(at, 3, "7");
    if (before.parse_method(words) != after.parse_method(words)) return false;
  }
  return true;
}

bool has_volatile_store(const Tables& tables, const ObjectEntry& entry) {
  return !tables.catalogue->store(entry.store.name)->durable();
}

const GatewayFeed* gateway_feed_of(const ServiceDriver& driver, InstanceId instance) {
  return dynamic_cast<const GatewayFeed*>(backend_in(driver.machine(instance)));
}

}  // namespace

Handovers::Handovers(ObjectService& service, const HandoverOptions& options)
    : service_(service),
      options_(options),
      dapp_timer_(service.driver().make_timer([this] { tell_dapps(); })),
      reopen_timer_(service.driver().make_timer([this] { reopen_volatile(); })) {}

void Handovers::follow_tables(bool is_running) {
  is_running_ = is_running;
  const Deployment& deployment = service_.tables().deployment;
  std::erase_if(runs_, [&](const auto& each) {
    return deployment.object(each.first) == nullptr ||
           deployment.object(each.second.source) == nullptr;
  });
  for (const ObjectEntry& entry : deployment.objects) {
    if (entry.predecessor == InstanceId{}) continue;
    objects_[entry.instance] = objects_[entry.predecessor] = objects_[entry.object_id()] =
        entry.object_id();
    const ObjectEntry* const source = deployment.object(entry.predecessor);
    if (source != nullptr && !runs_.contains(entry.instance)) add_run(*source, entry);
  }
  for (auto& [successor, run] : runs_) run.timer->start_after({});
  update_routes();
  tell_dapps();
  reopen_volatile();
}

/// An instance with a volatile store returns to its initial state if all its members restart. A
/// former successor would then wait for a source that no longer exists.
void Handovers::reopen_volatile() {
  const Tables& tables = service_.tables();
  for (const ObjectEntry& entry : tables.deployment.objects) {
    if (!is_running_ || entry.predecessor == InstanceId{} || runs_.contains(entry.instance) ||
        !entry.callers().contains(service_.self()) || !has_volatile_store(tables, entry))
      continue;
    reopen_timer_->start_after(handover_request_grace);
    const HandoverObject* const replica = replica_of(entry.instance);
    if (replica == nullptr ? !entry.is_byzantine() : replica->status().was_opened()) continue;
    const Bytes method = encode_handover_method({.step = HandoverStep::Open, .size = 1});
    service_.driver().request(entry.instance, port_engine_unwrapped,
                              resp::encode_call_of_parts(true, handover_request_grace, method, {}),
                              handover_request_grace, [](const std::optional<SharedBytes>&) {});
  }
}

void Handovers::add_run(const ObjectEntry& source, const ObjectEntry& successor) {
  const Tables& tables = service_.tables();
  const PrincipalId self = service_.self();
  const std::vector<PrincipalId> movers =
      ((source.callers() & successor.callers()) - tables.deployment.removed()).members();
  const InstanceId id = successor.instance;
  Mover::Spec spec{
      .successor = id,
      .rank = static_cast<std::uint32_t>(std::ranges::find(movers, self) - movers.begin()),
      .changes_code = !runs_same_code(tables, source, successor),
      .calls_source = source.callers().contains(self),
      .calls_successor = successor.callers().contains(self),
      .is_volatile = has_volatile_store(tables, successor),
      .options = options_};
  if (const HandoverObject* const replica = is_running_ ? replica_of(source.instance) : nullptr) {
    spec.options.tail_bytes_max =
        std::min(options_.tail_bytes_max, std::max(replica->logged_quota() / 4, tail_bytes_min));
  }
  const bool is_alike =
      !spec.changes_code ||
      encodes_examples_alike(*tables.initial_state(source.instance), *tables.initial_state(id));
  ServiceDriver& driver = service_.driver();
  runs_.emplace(id, Run{source.instance, Mover{spec, driver.now()}, is_alike,
                        driver.make_timer([this, id] { step(id); }),
                        std::make_unique<BackgroundJob>(service_.background())});
}

Handovers::Run* Handovers::run_of(InstanceId successor) {
  const auto found = runs_.find(successor);
  return found == runs_.end() ? nullptr : &found->second;
}

/// Null unless this node follows the instance's log.
const HandoverObject* Handovers::replica_of(InstanceId instance) const {
  const ServiceDriver& driver = service_.driver();
  const auto* const engine = dynamic_cast<const ObjectEngine*>(driver.machine(instance));
  if (engine == nullptr || driver.suspension(instance) != nullptr ||
      !service_.follows_log(instance))
    return nullptr;
  return dynamic_cast<const HandoverObject*>(engine->committed_state());
}

void Handovers::begin(InstanceId successor) {
  if (Run* const run = run_of(successor)) run->mover.allow_begin(service_.driver().now());
}

void Handovers::allow_release(InstanceId successor) {
  if (Run* const run = run_of(successor)) run->mover.allow_release();
}

void Handovers::cancel(InstanceId successor) {
  if (Run* const run = run_of(successor)) run->mover.cancel();
}

void Handovers::set_opened(InstanceId successor) {
  if (Run* const run = run_of(successor)) run->mover.learn(false, {HandoverStage::Serving});
  update_routes();
}

void Handovers::on_moved(ByteView result) {
  const InstanceId successor{Reader{result.subspan(diversion_size)}.u16()};
  Run* const run = run_of(successor);
  if (run == nullptr || run->mover.is_released()) return;
  run->mover.learn(true, {HandoverStage::Moved, successor});
  run->timer->start_after({});
  update_routes();
}

HandoverProgress Handovers::progress(InstanceId successor) const {
  if (const auto run = runs_.find(successor); run != runs_.end())
    return run->second.mover.progress();
  const bool is_alone =
      objects_.contains(successor) && service_.tables().instance(successor) != nullptr;
  return {is_alone ? HandoverPhase::Opened : HandoverPhase::Waiting};
}

void Handovers::read_sealed_state(InstanceId successor,
                                  std::function<void(std::optional<Bytes>)> done) {
  constexpr Duration timeout = 5s;
  const InstanceId source = runs_.at(successor).source;
  if (service_.driver().suspension(source) != nullptr) return done(std::nullopt);
  const std::shared_ptr<SessionObject> copy =
      dynamic_cast<const HandoverObject&>(*service_.tables().initial_state(source)).plain_copy();
  const auto take = [copy, report = std::move(done)](const std::optional<SharedBytes>& answer) {
    const auto value = answer ? resp::value_if(CallResultKind::Ok, answer->view()) : std::nullopt;
    const std::optional<HandoverResult> result =
        value ? decode_handover_result(*value) : std::nullopt;
    if (!result || !result->is_accepted || result->status.stage != HandoverStage::Sealed)
      return report(std::nullopt);
    Reader part{result->data};
    const bool is_whole = part.bytes().empty();
    std::optional<Bytes> state;
    if (is_whole && copy->restore(part.rest())) copy->inner().snapshot(state.emplace());
    report(std::move(state));
  };
  const Bytes method = encode_handover_method({HandoverStep::ReadBase, successor});
  service_.driver().request(source, port_engine_unwrapped,
                            resp::encode_call_of_parts(true, timeout, method, {}),
                            timeout + handover_request_grace, take);
}

void Handovers::check_memory(Run& run, InstanceId successor) const {
  const ReplicaSupervisor* const source = service_.supervisor_of(run.source);
  if (source == nullptr || run.mover.progress().phase != HandoverPhase::Waiting) return;
  PrincipalSet doubled;
  source->route().hosts.for_each([&](PrincipalId node) {
    if (holds_two_instances(service_.tables().deployment, successor, node)) doubled.insert(node);
  });
  const std::uint64_t room = source->memory_reports().room_for_two(doubled).value_or(0);
  if (room == 0 || source->replica() == nullptr) return run.mover.set_hindrance({}, {});
  const std::uint64_t unevictable = source->unevictable_bytes();
  const SecondCopy copy = second_copy_of(source->replica()->memory_used(), unevictable, room);
  run.mover.set_hindrance(
      copy == SecondCopy::FitsAfterEviction ? "the caches are making room for a second copy" : "",
      copy == SecondCopy::TooLarge ? why_too_large_for_handover(unevictable, room) : "");
}

void Handovers::step(InstanceId successor) {
  Run& run = runs_.at(successor);
  if (!is_running_ || run.is_calling) return;
  // A Byzantine replica takes no calls. Other nodes rely on answers, which wait for the disk.
  for (const InstanceId instance : {run.source, successor}) {
    const HandoverObject* const replica = replica_of(instance);
    if (replica != nullptr && service_.tables().deployment.object(instance)->is_byzantine())
      run.mover.learn(instance == run.source, replica->status());
  }
  update_routes();
  check_memory(run, successor);
  if (const std::optional<Mover::Request> request = run.mover.next(service_.driver().now()))
    return call(successor, *request);
  if (run.mover.is_released() && !run.source_end &&
      gateway_feed_of(service_.driver(), run.source) != nullptr) {
    return call(successor,
                {true, HandoverStep::Inspect, encode_handover_method({}), handover_request_grace});
  }
  if (!run.mover.progress().is_over()) run.timer->start_after(options_.watch_interval);
}

void Handovers::call(InstanceId successor, const Mover::Request& request) {
  const auto take = [this, successor, is_of_source = request.is_for_source,
                     asked = request.step](const std::optional<SharedBytes>& answer) {
    Run* const run = run_of(successor);
    if (run == nullptr) return;
    const auto value = answer ? resp::value_if(CallResultKind::Ok, answer->view()) : std::nullopt;
    const std::optional<HandoverResult> result =
        value ? decode_handover_result(*value) : std::nullopt;
    run->is_calling = false;
    const Duration pause = run->mover.is_released() && is_of_source
                               ? (result ? Duration{} : options_.watch_interval)
                               : run->mover.on_result(result, service_.driver().now());
    if (asked == HandoverStep::Install) {
      run->job->charge(pause);
      run->job->request(Urgency::Awaited, [this, successor] { step(successor); });
    } else {
      run->timer->start_after(pause);
    }
    if (!result) return;
    if (!result->status.was_opened()) run->follows_successor = true;
    if (const GatewayFeed* const feed = gateway_feed_of(service_.driver(), run->source);
        feed != nullptr && is_of_source && result->status.stage == HandoverStage::Moved) {
      run->source_end = feed->answered_position();
    }
    update_routes();
    if (observer_) observer_(successor, asked);
  };
  Run& asking = runs_.at(successor);
  const InstanceId instance = request.is_for_source ? asking.source : successor;
  const ReplicaSupervisor* const supervisor = service_.supervisor_of(instance);
  if (supervisor == nullptr || service_.driver().suspension(instance) != nullptr) return take({});
  asking.is_calling = true;
  const Duration timeout = request.timeout + supervisor->engine().disk_allowance();
  service_.driver().request(instance, port_engine_unwrapped,
                            resp::encode_call_of_parts(true, timeout, request.method, {}),
                            timeout + handover_request_grace, take);
}

/// Prefers an instance on this node, then one that has taken over, then the latest.
void Handovers::update_routes() {
  std::map<InstanceId, std::tuple<bool, bool, InstanceId>> best;
  for (const ObjectEntry& entry : service_.tables().deployment.objects) {
    if (!objects_.contains(entry.instance)) continue;
    Run* const run = run_of(entry.instance);
    const bool has_taken_over = run == nullptr || run->mover.is_released();
    if (run != nullptr && has_taken_over && !run->released_at)
      run->released_at = service_.driver().now();
    auto& known = best[entry.object_id()];
    known = std::max(
        known, std::tuple{entry.hosts().contains(service_.self()), has_taken_over, entry.instance});
  }
  std::map<InstanceId, InstanceId> routes;
  for (const auto& [object, choice] : best) routes[object] = std::get<InstanceId>(choice);
  if (routes == serving_) return;
  serving_ = std::move(routes);
  ++generation_;
  tell_dapps();
}

void Handovers::tell_dapps() {
  if (!is_running_) return;
  const Tables& tables = service_.tables();
  for (const DAppEntry& dapp : tables.deployment.dapps) {
    if (!tables.instance(dapp.instance)->hosts.contains(service_.self())) continue;
    for (const auto& [object, instance] : serving_) {
      const PartRoute route{object, instance, tables.instance(instance)->hosts};
      service_.driver().request(dapp.instance, port_part_route, route.encode(),
                                handover_request_grace,
                                [this](const std::optional<SharedBytes>& answer) {
                                  if (!answer) dapp_timer_->start_after(options_.watch_interval);
                                });
    }
  }
}

InstanceId Handovers::serving(InstanceId instance) const {
  const auto object = objects_.find(instance);
  const auto found = object == objects_.end() ? serving_.end() : serving_.find(object->second);
  return found == serving_.end() ? instance : found->second;
}

InstanceId Handovers::latest_replica(InstanceId instance) const {
  const InstanceId now = serving(instance);
  const auto run = runs_.find(now);
  const HandoverObject* const replica = run == runs_.end() ? nullptr : replica_of(now);
  return replica == nullptr || replica->status().was_opened() ? now : run->second.source;
}

bool Handovers::has_successor(InstanceId source) const {
  return std::ranges::any_of(runs_, [&](const auto& each) { return each.second.source == source; });
}

bool Handovers::keeps_syntax(InstanceId instance) const {
  const InstanceId now = serving(instance);
  const auto run = runs_.find(std::max(instance, now));
  return now == instance || run == runs_.end() || run->second.keeps_syntax ||
         run->second.source != std::min(instance, now);
}

void Handovers::on_pulled(InstanceId instance, Branch branch) {
  if (branches_.size() == source_branches_max) branches_.pop_front();
  branches_.emplace_back(instance, branch);
}

/// The serving instance does not know a forgotten branch, because it numbers its own differently.
InstanceId Handovers::holder_of(InstanceId instance, Branch branch) const {
  const InstanceId now = serving(instance);
  const auto run = runs_.find(now);
  if (run == runs_.end()) return now;
  const InstanceId source = run->second.source;
  return std::ranges::contains(branches_, std::pair{source, branch}) ? source : now;
}

std::shared_ptr<const void> Handovers::use(InstanceId instance) {
  std::shared_ptr<const void>& token = uses_[instance];
  if (token == nullptr) token = std::make_shared<char>();
  return token;
}

bool Handovers::is_in_use(InstanceId instance) const {
  const auto token = uses_.find(instance);
  return token != uses_.end() && token->second.use_count() > 1;
}

bool Handovers::is_drained(InstanceId source) const {
  const InstanceRoute* const route = service_.tables().instance(source);
  if (route == nullptr || !route->hosts.contains(service_.self())) return true;
  // A node that does not host the successor has nowhere to move its clients.
  if (serving(source) != source && is_in_use(source)) return false;
  return std::ranges::any_of(runs_, [&](const auto& each) {
    const Run& run = each.second;
    return run.source == source && run.released_at &&
           service_.driver().now() - *run.released_at >= drain_time_min;
  });
}

std::optional<EventCursor> Handovers::next_events(InstanceId source, InstanceId successor,
                                                  bool has_all) const {
  EventCursor missed{.sequence = UINT64_MAX};
  const auto found = runs_.find(successor);
  if (found == runs_.end() || found->second.source != source) return missed;
  const Run& run = found->second;
  if (const GatewayFeed* const feed = gateway_feed_of(service_.driver(), source)) {
    if (!run.source_end || feed->followed_position() < *run.source_end) return std::nullopt;
  } else if (!has_all) {
    const HandoverObject* const replica = replica_of(source);
    if (replica == nullptr) return missed;
    if (replica->status().stage != HandoverStage::Moved) return std::nullopt;
  }
  const HandoverObject* const copy = replica_of(successor);
  // Trusted replicas supply the events since the opening, whenever a node asks for them.
  const bool is_fed = feeding_backend_in(service_.driver().machine(successor)) != nullptr;
  if (copy == nullptr) return run.follows_successor || is_fed ? EventCursor{} : missed;
  return copy->status().was_opened() ? std::optional{copy->opened_at()} : std::nullopt;
}

}  // namespace parley
