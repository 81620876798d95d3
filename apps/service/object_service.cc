// SPDX-License-Identifier: Apache-2.0
#include "apps/service/object_service.h"

#include <algorithm>
#include <utility>

#include "apps/service/adapted_commands.h"
#include "apps/service/call_limits.h"
#include "apps/service/comparison/result_check.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/service/disk/space_claim.h"
#include "apps/service/encoded_call.h"
#include "apps/service/handovers.h"
#include "apps/service/resp_settings.h"
#include "apps/service/transfer/branch_call.h"
#include "core/api/valkey_compatibility.h"
#include "core/objects/branch_ports.h"
#include "core/objects/diversion.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// The engine answers within the call's own timeout; this is for when it cannot.
constexpr Duration answer_grace = 1s;
constexpr Duration held_poll_interval = 2ms;
/// How long a procedure with an id waits for the members of a new cluster to agree on a version.
constexpr Duration cluster_version_wait = 600ms;
constexpr Duration deferral_pause_max = 50ms;
/// A busy queue always has an element on its way to some client. This is a little longer than the
/// object waits for one client, so that the object gets to drop a client whose node is down.
constexpr Duration deferral_max = 1'200ms;
constexpr Duration space_poll_interval = 10ms;
constexpr Duration pull_wait_max = 1s;
constexpr const char* node_is_stopping = "the node is stopping";

ServiceAnswer answer_with(const CallResult& result) {
  return {SharedBytes{encode_result(result)}};
}

/// `why` is a literal.
ServiceAnswer refusal_of(const ServiceRequest& request, std::string_view why) {
  if (request.port == port_call || request.port == port_await_version) {
    return {SharedBytes{encode_result({CallResultKind::NotApplied, to_bytes(why)})}, why};
  }
  return {SharedBytes{encode_outcome({.kind = OutcomeKind::NoQuorum})}, why};
}

/// Precondition: the object takes commands.
bool answers_like_valkey(ObjectService& service, InstanceId object) {
  return resp_of(service.tables().deployment).like_valkey &&
         service.target(object).commands()->has_wait() &&
         is_callable(service.tables().deployment,
                     std::string{base_name(service.tables().instance(object)->name)});
}

/// A node that is leaving does not host the successor of a handover, and has no membership for it.
SharedMembership membership_or_empty(const ServiceDriver& driver, InstanceId object) {
  SharedMembership membership = driver.membership(object);
  return membership != nullptr ? membership : std::make_shared<const Membership>();
}

}  // namespace

std::uint64_t command_stamp(ObjectService& service, InstanceId object) {
  const bool is_marked = answers_like_valkey(service, object) &&
                         service.cluster_version(object) >= valkey::cluster_version;
  return service.stamp_ms(object) | (is_marked ? stamp_valkey_bit : 0);
}

void ObjectService::Pending::finish(const ServiceAnswer& answer) const {
  if (is_in_doubt && !resp::value_if(CallResultKind::Ok, answer.view())) return done({});
  done(answer);
}

ObjectService::ObjectService(ServiceDriver& driver, const Tables& tables, PrincipalId self,
                             resp::CallTargets& targets, const ServiceOptions& options)
    : driver_(driver),
      tables_(tables),
      self_(self),
      targets_(targets),
      options_(options),
      handovers_(std::make_unique<Handovers>(*this, options.handover)),
      held_timer_(driver.make_timer([this] { release_held(); })),
      queues_(driver, options.admitted_calls_max, [this](InstanceId object) {
        const ObjectEngine* const engine = engine_of(object);
        return engine == nullptr ? std::nullopt : std::optional{engine->uploaded_pieces()};
      }) {
  follow_instances();
}

ObjectService::~ObjectService() = default;

void ObjectService::follow_instances() {
  // A supervisor that retires answers its callers, who may read the list.
  for (auto each = supervisors_.begin(); each != supervisors_.end();) {
    if ((*each)->follow_tables()) {
      ++each;
      continue;
    }
    retired_.push_back(std::move(*each));
    each = supervisors_.erase(each);
  }
  for (const InstanceRoute& route : tables_.instances) {
    const auto* const object = dynamic_cast<const SessionObject*>(tables_.initial_state(route.id));
    if (object == nullptr || !route.hosts.contains(self_) || supervisor_of(route.id) != nullptr)
      continue;
    supervisors_.push_back(std::make_unique<ReplicaSupervisor>(
        ReplicaSupervisor::Parts{driver_, tables_, self_, options_, targets_, background_, memory_},
        route, *object));
    gates_.erase(route.id);
  }
  handovers_->follow_tables(running_);
}

void ObjectService::start() {
  running_ = true;
  for (const auto& each : supervisors_) each->start();
  handovers_->follow_tables(true);
}

void ObjectService::reload() {
  follow_instances();
  // The engines forward calls and send reports only to nodes that they know as hosts.
  for (const ObjectEntry& object : tables_.deployment.objects) {
    const PrincipalSet hosts = tables_.instance(object.instance)->hosts;
    if (!hosts.contains(self_)) continue;
    driver_.request(object.instance, port_engine_hosts, encode_engine_hosts(hosts), answer_grace,
                    [](const std::optional<SharedBytes>&) {});
  }
  if (running_) start();
}

void ObjectService::stop() {
  running_ = false;
  handovers_->follow_tables(false);
  for (const auto& each : supervisors_) each->stop();
  // The driver may run no further task.
  for (const SharedPending& pending : std::exchange(held_, {})) {
    pending->finish(refusal_of(pending->request, node_is_stopping));
  }
  queues_.refuse_all(node_is_stopping);
}

void ObjectService::submit(ServiceRequest request, Done done) {
  const Duration now = driver_.now();
  const bool has_method = request.port == port_call || request.port == port_invoke;
  const resp::CallTarget* const called =
      has_method && tables_.instance(serving(request.instance)) != nullptr
          ? &target(request.instance)
          : nullptr;
  SubmittedCall call{request.port, request.value, called};
  const Duration timeout = request.port == port_call ? call.timeout : request.timeout;
  request.timeout = request.is_awaited ? std::max(request.timeout, timeout) : timeout;
  if (request.port != port_await_version)
    request.cluster_version = called ? version_needed(request.instance, *called, call) : 0;
  if (const auto refusal = running_ && called ? apply_limits(*this, request, call) : std::nullopt)
    return driver_.post([take = std::move(done), answer = answer_with(*refusal)] { take(answer); });
  advance(std::make_shared<Pending>(
              Pending{std::move(request), call, std::move(done), now, now + timeout}),
          now);
}

std::uint32_t ObjectService::version_needed(InstanceId object, const resp::CallTarget& called,
                                            const SubmittedCall& call) {
  if (called.commands() == nullptr || cluster_version(object) >= cluster_version_supported)
    return 0;
  // Otherwise the first commands of a new cluster would get the replies of Redis 7.0.
  if (options_.proposes_settings && answers_like_valkey(*this, serving(object)))
    return valkey::cluster_version;
  const auto since = [&](std::string_view word) {
    const resp::CommandInfo* const info = called.commands()->find(word);
    return info == nullptr ? 0 : info->since;
  };
  return std::max(since(call.first_word), since(call.name));
}

void ObjectService::set_frozen(InstanceId object, bool is_frozen) {
  std::erase(frozen_, object);
  if (is_frozen) frozen_.push_back(object);
}

/// Why the request cannot succeed on this node; null if it may.
const char* ObjectService::outage_of(const ServiceRequest& request, CallMode mode) const {
  if (!running_) return node_is_stopping;
  // An earlier push of the same branch may have been committed, so a push ends as unknown.
  if (request.port == port_push) return nullptr;
  if (awaits_space_) return "this node is waiting for disk space";
  if (tables_.instance(request.instance) == nullptr)
    return "the object has been removed or replaced";
  if (driver_.suspension(request.instance) != nullptr)
    return "the object is suspended on this node";
  if (const DAppEntry* const dapp = dapp_of(tables_.deployment, request.instance)) {
    const auto is_suspended = [&](const Wire& wire) {
      return driver_.suspension(serving(wire.to)) != nullptr;
    };
    if (std::ranges::any_of(dapp->wires, is_suspended))
      return "a part of the DApp is suspended on this node";
  }
  if (gives_unconfirmed_results(*this, request)) {
    return "the hosts run different builds of the object's plugin, so it takes only plain calls; "
           "copy one build to all hosts and run `parley apply`";
  }
  const bool is_frozen = std::ranges::contains(frozen_, request.instance) &&
                         request.port == port_call && mode != CallMode::AtLeastOnce;
  return is_frozen ? "the object is frozen for an upgrade" : nullptr;
}

InstanceId ObjectService::serving(InstanceId instance) const {
  return handovers_->serving(instance);
}

InstanceId ObjectService::hosted(InstanceId instance) const {
  const InstanceId now = serving(instance);
  if (now == instance) return instance;
  const InstanceRoute* const given = tables_.instance(instance);
  return given != nullptr && given->hosts.contains(self_) ? instance : now;
}

/// Addresses the request to the serving instance. Returns why it must not go there, or null.
const char* ObjectService::reroute(Pending& pending) {
  ServiceRequest& request = pending.request;
  const InstanceId next =
      names_branch(request.port)
          ? handovers_->holder_of(request.instance, Reader{request.value}.varint())
          : serving(request.instance);
  if (next != request.instance) {
    if ((request.port == port_call || request.port == port_invoke) &&
        !handovers_->keeps_syntax(request.instance))
      return "the object's code has just changed";
    request.instance = next;
    pending.disk_shares.clear();
  }
  pending.use = handovers_->use(next);
  return nullptr;
}

/// False: the answer does not say that the object has moved.
bool ObjectService::follow_move(const SharedPending& pending, const ServiceAnswer& answer) {
  const ServiceRequest& request = pending->request;
  Reader in{answer.view().value_or(ByteView{})};
  if (request.port == port_pull)
    handovers_->on_pulled(request.instance, read_outcome_head(in).branch);
  const auto kind = static_cast<CallResultKind>(in.u8());
  const ByteView value = in.bytes();
  if (request.port != port_call || kind == CallResultKind::Ok ||
      diversion_of(value) != Diversion::Moved)
    return false;
  handovers_->on_moved(value);
  pending->is_in_doubt = pending->is_in_doubt || kind == CallResultKind::Unknown;
  if (serving(request.instance) == request.instance) {
    pending->finish(refusal_of(request, "the object has moved to other nodes"));
  } else if (request.value.empty()) {
    pending->finish(refusal_of(request, "the object has moved during the upload"));
  } else {
    advance(pending, driver_.now());
  }
  return true;
}

/// Sends the request, answers it, or holds it.
void ObjectService::advance(const SharedPending& pending, Duration now, bool has_queued) {
  const ServiceRequest& request = pending->request;
  const Duration left = pending->deadline - now;
  if (request.caller && request.caller->expired()) return;
  if (const char* const why = reroute(*pending))
    return answer_soon(pending, refusal_of(request, why));
  if (const char* const why = outage_of(request, pending->call.mode)) {
    return answer_soon(pending, refusal_of(request, why));
  }
  if (handovers_->holds_calls(request.instance)) {
    pending->use.reset();  // The change waits only for procedures that have begun.
    if (left > now - pending->since) return hold(pending);  // A later start might be cut short.
    return answer_soon(pending, refusal_of(request, "the DApp is waiting for `parley apply`"));
  }
  if (left < call_timeout_min) {
    const char* const why =
        pending->deferred_since ? "a blocked client has not yet taken its element" : "no quorum";
    return answer_soon(pending, refusal_of(request, why));
  }
  if (pending->deferred_until > now) return hold(pending);
  if (request.cluster_version > 0) {
    const std::optional<CallResult> verdict =
        gate_of(request.instance).verdict(request.cluster_version, now, left);
    if (!verdict) return hold(pending);
    // If the version stays too low, the object itself refuses the command.
    if (request.port == port_await_version) return answer_soon(pending, answer_with(*verdict));
  }
  if (const auto* const part =
          pending->call.has_id ? part_without_ids(request.instance) : nullptr) {
    // Before the log has answered, this replica may only be behind.
    if (now - pending->since < cluster_version_wait || !part->engine().has_announced()) {
      return hold(pending);
    }
    const std::string why = "object '" + part->route().name +
                            "' is not at cluster version 3, which begins once every member has " +
                            "run with this release and this deployment";
    return answer_soon(pending, answer_with({CallResultKind::IdUnsupported, to_bytes(why)}));
  }
  // A node that has just started has no time until a majority of the members has reported to it.
  // Only methods need it, so a pull soon goes to the backend, which may name another node.
  const bool waits_for_time =
      request.port == port_pull ? now - pending->since < pull_wait_max : request.port != port_push;
  const ReplicaSupervisor* const supervisor = supervisor_of(request.instance);
  if (waits_for_time && supervisor != nullptr && !supervisor->takes_commands())
    return hold(pending);
  if (!std::exchange(pending->is_adapted, true))
    adapt_command(*this, pending->request, pending->call);
  if (admit(pending, now, has_queued)) send(pending, left);
}

/// False: the request waits, or was refused. A DApp's procedure is never queued, because it may
/// wait for another.
bool ObjectService::admit(const SharedPending& pending, Duration now, bool has_queued) {
  const ServiceRequest& request = pending->request;
  if (request.port != port_call || dapp_of(tables_.deployment, request.instance) != nullptr)
    return has_space(pending, now);
  AdmissionQueue& queue = queues_.queue_for(request.instance, request.value);
  if (has_queued || queue.admits()) {
    // Only now, or a long queue would look like a full disk.
    if (!has_space(pending, now)) return false;
    pending->queue = &queue;
    pending->ticket = queue.begin(request.value.size(), now);
    return true;
  }
  const auto resume = [this, pending](Duration deadline) {
    // A client that gave up an attempt with an id has sent another, which would wait behind it.
    const ServiceRequest& queued = pending->request;
    if (pending->call.has_id && queued.is_awaited && !queued.is_awaited())
      return answer_soon(pending, refusal_of(queued, AdmissionQueue::overloaded));
    pending->deadline = deadline;
    advance(pending, driver_.now(), true);
  };
  const auto refuse = [this, pending](const char* why) {
    if (running_) return answer_soon(pending, refusal_of(pending->request, why));
    pending->finish(refusal_of(pending->request, why));
  };
  queues_.wait(queue, {pending->deadline, request.timeout, request.is_awaited, resume, refuse});
  return false;
}

/// False: the request is held, or was refused.
bool ObjectService::has_space(const SharedPending& pending, Duration now) {
  if (!pending->disk_shares.empty()) return true;
  // A write that is sent just before its deadline would end with an unknown outcome.
  const bool may_wait = pending->deadline - now > pending->request.timeout / 4;
  SpaceClaim claim = claim_space(*this, pending->request, now, now - pending->since, may_wait);
  pending->disk_shares = std::move(claim.shares);
  if (claim.lacks_memory)
    claim.refusal = refusal_of(pending->request, "a replica is short of memory");
  if (claim.refusal) answer_soon(pending, *claim.refusal);
  if (claim.must_wait) {
    pending->deferred_until = now + space_poll_interval;
    hold(pending);
  }
  return !claim.refusal && !claim.must_wait;
}

/// A procedure with an id would stop half way at a part whose cluster version is too low. A node
/// that is neither a member nor a gateway of a part does not know its version.
const ReplicaSupervisor* ObjectService::part_without_ids(InstanceId instance) const {
  const DAppEntry* const dapp = dapp_of(tables_.deployment, instance);
  if (dapp == nullptr) return nullptr;
  for (const DAppEntry::Part& part : dapp->parts) {
    for (const std::string& name : part.objects) {
      const InstanceId object = serving(tables_.instance(name)->id);
      const ReplicaSupervisor* const supervisor = supervisor_of(object);
      if (supervisor == nullptr) continue;
      const ObjectEngine& engine = supervisor->engine();
      const bool knows_version =
          engine.is_byzantine() || (engine.committed_state() != nullptr &&
                                    driver_.membership(object)->members.contains(self_));
      if (engine.supports_ids() && knows_version &&
          engine.cluster_version() < cluster_version_client_ids) {
        return supervisor;
      }
    }
  }
  return nullptr;
}

void ObjectService::hold(const SharedPending& pending) {
  if (held_.empty()) held_timer_->start_after(held_poll_interval);
  held_.push_back(pending);
}

void ObjectService::release_held() {
  const Duration now = driver_.now();
  for (const SharedPending& pending : std::exchange(held_, {})) advance(pending, now);
}

void ObjectService::send(const SharedPending& pending, Duration left) {
  ServiceRequest& request = pending->request;
  bool may_repeat = false;
  if (request.port == port_invoke) stamp_invoked(*this, request, pending->call);
  if (request.port != port_call && comparison(request.instance) != nullptr) {
    comparison(request.instance)
        ->on_branch(request.port == port_pull || request.port == port_invoke);
  }
  if (request.port == port_call) {
    std::optional<std::uint64_t> stamp;
    if (target(request.instance).commands() != nullptr) {
      const bool reads = pending->call.mode == CallMode::AtLeastOnce;
      const bool has_yielded =
          pending->deferred_since && driver_.now() - *pending->deferred_since >= deferral_max;
      // A method that is replicated in pieces is too large to keep and to send again.
      pending->is_deferrable = !reads && !has_yielded &&
                               request.value.size() <= call_method_size_max &&
                               pending->call.has_room_for(0) && records_waits(request.instance) &&
                               mutation() != ServiceMutation::OvertakesParkedClient;
      stamp = stamp_for(*this, request.instance, pending->call) |
              (pending->is_deferrable ? stamp_deferrable_bit : 0);
      may_repeat = reads || (pending->is_deferrable && !request.returns_deferral);
    } else if (target(request.instance).takes_stamps() &&
               decode_command_view(resp::parts_of_call(request.value).method)) {
      stamp = stamp_ms(request.instance);
    }
    resp::stamp_call(request.value, left, stamp);
  }
  // The engine extends the timeout of an upload with each piece that it commits.
  const auto pieces = static_cast<int>(pending->ticket.round_trips - 1);
  const Duration extension = pieces * ObjectEngine::tick * ObjectEngine::piece_ticks;
  const Duration timeout = left + extension + answer_grace;
  ServiceDriver::Answer take = [this, pending](std::optional<SharedBytes> value) {
    if (pending->request.port == port_invoke)
      explain_oversized_invoke(pending->call.method_size, value);
    on_answer(pending, {std::move(value)});
  };
  if (ResultCheck* check = request.port == port_call ? result_check(request.instance) : nullptr) {
    check->request(request.value, timeout, std::move(take));
  } else {
    driver_.request(request.instance, request.port, request.value, timeout, std::move(take));
  }
  pending->may_repeat = may_repeat;
  // A handover may begin at any time, but a large method is too costly to keep for that.
  const bool may_move =
      request.port == port_call &&
      (request.value.size() <= call_method_size_max || handovers_->has_successor(request.instance));
  if (!may_repeat && !may_move) request.value = Bytes{};
}

void ObjectService::on_answer(const SharedPending& pending, const ServiceAnswer& answer) {
  if (AdmissionQueue* const queue = std::exchange(pending->queue, nullptr)) {
    const std::optional<ByteView> reply = resp::value_if(CallResultKind::Ok, answer.view());
    const ObjectEngine* const engine = engine_of(pending->request.instance);
    queue->end(pending->ticket, reply ? std::optional{reply->size()} : std::nullopt,
               engine == nullptr ? Duration{} : engine->disk_allowance() / 2, driver_.now());
  }
  if (follow_move(pending, answer)) return;
  if (pending->may_repeat && resp::log_time_if_asked(pending->request.value, answer.view())) {
    pending->call.mode = CallMode::ExactlyOnce;
    return advance(pending, driver_.now());
  }
  if (pending->may_repeat && pending->is_deferrable && resp::is_deferred(answer.view())) {
    const Duration now = driver_.now();
    pending->deferred_since = pending->deferred_since.value_or(now);
    // A deferral is not remembered under an id, so a delayed copy of that attempt may still apply.
    pending->is_in_doubt = pending->is_in_doubt || pending->call.has_id;
    pending->deferred_until = now + std::min((now - pending->since) / 4, deferral_pause_max);
    return hold(pending);
  }
  pending->finish(answer);
}

void ObjectService::answer_soon(const SharedPending& pending, ServiceAnswer answer) {
  driver_.post([pending, kept = std::move(answer)] { pending->finish(kept); });
}

/// A replica may apply an entry in the step that writes it, as the only member of a cluster does.
/// The engine answers an empty list of reports at once, and the driver holds that answer back.
void ObjectService::await_durable(InstanceId object, Duration timeout,
                                  std::function<void(bool)> done) {
  driver_.request(hosted(object), port_host_reports, {}, timeout,
                  [report = std::move(done)](const std::optional<SharedBytes>& answer) {
                    report(answer.has_value());
                  });
}

std::vector<ServiceRequest> ObjectService::overdue_reports(Duration now) {
  std::vector<ServiceRequest> reports;
  if (mutation() == ServiceMutation::StampSurvivesPause) return reports;
  for (const auto& each : supervisors_) {
    if (std::optional<Bytes> time = each->overdue_time(now)) {
      reports.push_back({each->route().id, port_engine_time, *std::move(time)});
    }
  }
  return reports;
}

ReplicaSupervisor* ObjectService::supervisor_of(InstanceId object) const {
  object = hosted(object);
  const auto found = std::ranges::find_if(
      supervisors_, [&](const auto& each) { return each->route().id == object; });
  return found == supervisors_.end() ? nullptr : found->get();
}

StateComparison* ObjectService::comparison(InstanceId object) const {
  const ReplicaSupervisor* const supervisor = supervisor_of(object);
  return supervisor == nullptr ? nullptr : supervisor->comparison();
}

ResultCheck* ObjectService::result_check(InstanceId object) const {
  const ReplicaSupervisor* const supervisor = supervisor_of(object);
  return supervisor == nullptr ? nullptr : supervisor->result_check();
}

bool ObjectService::needs_confirmation(InstanceId object) const {
  const ResultCheck* const check = result_check(object);
  return check != nullptr && check->needs_confirmation();
}

const ObjectEngine* ObjectService::engine_of(InstanceId object) const {
  object = hosted(object);
  return dynamic_cast<const ObjectEngine*>(driver_.machine(object));
}

VersionGate& ObjectService::gate_of(InstanceId object) {
  if (const auto known = gates_.find(object); known != gates_.end()) return known->second;
  const ObjectEntry& entry = *tables_.deployment.object(object);
  // A gate outlives its instance, so it must not hold a probe, which keeps the plugin loaded.
  const Capabilities declared{backend_name_of(entry), tables_.backend_guarantees(entry)};
  return gates_.try_emplace(object, supervisor_of(object), declared).first->second;
}

const Capabilities& ObjectService::capabilities(const ObjectEntry& object) const {
  if (const auto known = capabilities_.find(object.instance); known != capabilities_.end())
    return known->second;
  std::erase_if(capabilities_,
                [&](const auto& each) { return tables_.instance(each.first) == nullptr; });
  return capabilities_.emplace(object.instance, driver_.probe_capabilities(object, tables_))
      .first->second;
}

ObjectStatus ObjectService::status(InstanceId object) const {
  object = hosted(object);
  const bool is_suspended = driver_.suspension(object) != nullptr;
  return object_status_of(tables_.deployment, self_,
                          is_suspended ? nullptr : driver_.machine(object),
                          *membership_or_empty(driver_, object));
}

const Object* ObjectService::replica(InstanceId object) const {
  object = hosted(object);
  if (driver_.suspension(object) != nullptr) return nullptr;
  const ObjectEngine* const engine = engine_of(object);
  const SessionObject* const state = engine == nullptr ? nullptr : engine->committed_state();
  return state == nullptr ? nullptr : &state->inner();
}

bool ObjectService::follows_log(InstanceId object) const {
  const SharedMembership membership = membership_or_empty(driver_, hosted(object));
  return membership->members.contains(self_) || membership->learners.contains(self_);
}

bool ObjectService::has_single_log(InstanceId object) const {
  const ObjectEngine* const engine = engine_of(object);
  return engine != nullptr && engine->supports_ids();
}

std::uint32_t ObjectService::cluster_version(InstanceId object) {
  object = serving(object);
  if (tables_.instance(object) == nullptr && !gates_.contains(object)) return 0;
  return gate_of(object).current();
}

bool ObjectService::is_version_known_below(InstanceId object, std::uint32_t version) {
  object = serving(object);
  return cluster_version(object) == 0 || gate_of(object).is_known_below(version);
}

bool ObjectService::records_waits(InstanceId object) {
  object = serving(object);
  const resp::DataCommands* const commands = target(object).commands();
  return commands != nullptr && commands->has_wait() && has_single_log(object) &&
         cluster_version(object) >= cluster_version_waits;
}

std::uint64_t ObjectService::stamp_ms(InstanceId object) {
  object = serving(object);
  ReplicaSupervisor* const supervisor = supervisor_of(object);
  if (supervisor != nullptr && supervisor->clock() != nullptr) return supervisor->stamp_ms();
  return static_cast<std::uint64_t>(driver_.wall_clock() / 1ms);
}

}  // namespace parley
