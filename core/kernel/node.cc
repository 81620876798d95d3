// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/node.h"

#include <algorithm>

#include "core/api/restart_observer.h"
#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/kernel/certificates.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/node_state.h"
#include "core/kernel/recovery/guard.h"

namespace parley {
namespace {

/// The frame of a statement that came in pieces, as if it had come whole and without a seal.
SharedBytes with_record(const FrameView& frame, ByteView record) {
  return written([&](Writer& out) {
    out.raw(encode_body(
        {frame.instance, frame.type, frame.issuer, frame.verifiers, {}, SharedBytes{record}},
        {.publication = frame.publication}));
    out.bytes({});
  });
}

}  // namespace

void NodeOutput::clear() {
  persists.clear();
  sends.clear();
  timers.clear();
  replies.clear();
  decides.clear();
  outputs.clear();
  notes.clear();
}

bool NodeOutput::empty() const {
  return persists.empty() && sends.empty() && timers.empty() && replies.empty() &&
         decides.empty() && outputs.empty() && notes.empty();
}

bool NodeOutput::blocks() const {
  return std::ranges::any_of(persists, [](const StoreChange& change) {
    return change.persist.mode == WriteMode::Blocking;
  });
}

bool CheckJob::run(Bytes& scratch) const {
  const Sealer::Claim claim{.issuer = frame.issuer,
                            .body = frame.body,
                            .evidence = frame.seal(),
                            .hint = frame.mechanism,
                            .relayed = relayed};
  return sealer->check(*route, claim, scratch) &&
         (frame.type != type_bundle || verify_bundle(*this, scratch)) &&
         (frame.certificates_digest.empty() ||
          verify_certificates(frame, *tables, *sealer, self, scratch));
}

Node::Node(const Tables& tables, PrincipalId self, const Keys& keys, Chooser& chooser)
    : state_(std::make_unique<State>(tables, self, keys, chooser)) {}
Node::~Node() = default;
Node::Node(Node&&) noexcept = default;

PrincipalId Node::self() const {
  return state_->self;
}

const Tables& Node::tables() const {
  return *state_->tables;
}

const std::shared_ptr<const Sealer>& Node::sealer() const {
  return state_->sealer;
}

const Machine* Node::machine(InstanceId instance) const {
  const State::Hosted* hosted = state_->hosted(instance);
  return hosted == nullptr ? nullptr : hosted->machine.get();
}

Component* Node::component(InstanceId instance) const {
  const State::Hosted* hosted = state_->hosted(instance);
  return hosted == nullptr ? nullptr : hosted->component.get();
}

SharedMembership Node::membership(InstanceId instance) const {
  const State::Hosted* hosted = state_->hosted(instance);
  return hosted == nullptr ? nullptr : hosted->membership;
}

const std::string* Node::suspension(InstanceId instance) const {
  const State::Hosted* hosted = state_->hosted(instance);
  return hosted != nullptr && hosted->suspension ? &*hosted->suspension : nullptr;
}

std::variant<CheckJob, Refusal> Node::inspect(PrincipalId from, ByteView bytes) const {
  return inspect_frame(*state_->tables, *state_->sealer, state_->self, from, bytes);
}

std::variant<CheckJob, Refusal> inspect_frame(const Tables& tables, const Sealer& sealer,
                                              PrincipalId self, PrincipalId from, ByteView bytes,
                                              bool to_relay) {
  Result<FrameView> frame =
      decode_frame(bytes, static_cast<std::uint32_t>(tables.deployment.principals.size()));
  if (!frame) return Refusal{&kernel_notes::frame_malformed, frame.error().message};
  const bool is_bundle = frame->type == type_bundle;
  const StatementType type =
      is_bundle ? StatementType{static_cast<std::uint16_t>(frame->publication)} : frame->type;
  const AuthenticationRoute* route =
      tables.authentication(frame->issuer, self, frame->instance, !frame->auditors.empty(), type);
  // An auditor is told nothing, but anybody may show it the statement (MOMMIE §4).
  const bool audits = frame->auditors.contains(self) && tables.convinces_auditors(route);
  if (!frame->verifiers.contains(self) && !audits && !to_relay) {
    return Refusal{&kernel_notes::not_a_verifier, "frame: this node is not among its verifiers"};
  }
  const bool relayed = from != frame->issuer;
  const std::optional<std::uint8_t> first =
      route == nullptr ? std::nullopt : sealer.first_try(*route, frame->mechanism, relayed);
  if (!first) {
    return Refusal{&kernel_notes::frame_refused, "frame: no mechanism is accepted from its issuer"};
  }
  const auto is_costly = [](const Mechanism& one) { return one.factory->check_is_costly(); };
  const bool carries_signatures = is_bundle && bundle_has_evidence(frame->record) &&
                                  std::ranges::any_of(tables.mechanisms, is_costly);
  return CheckJob{.sealer = &sealer,
                  .route = route,
                  .frame = *frame,
                  .relayed = relayed,
                  .costly = is_costly(tables.mechanisms[*first]) || carries_signatures ||
                            !frame->certificates_digest.empty(),
                  .tables = &tables,
                  .self = self};
}

void Node::step(const NodeInput& input, NodeOutput& out) {
  out.clear();
  state_->out = &out;
  std::visit(
      overloaded{
          [&](const Boot& boot) { state_->boot(boot); },
          [&](const Arrived& arrived) { state_->arrived(arrived); },
          [&](const Dropped& dropped) { state_->note(*dropped.reason, {dropped.from.value}); },
          [&](const Request& request) { state_->request(request); },
          [&](const NodeTimerFired& fired) { state_->timer_fired(fired); },
          [&](const PeerRestarted& restarted) { state_->peer_restarted(restarted); },
          [&](const NodeMembershipChanged& change) { state_->membership_changed(change); },
          [&](const Reload& reload) { state_->reload(reload); },
      },
      input);
  state_->drain_locals();
  state_->release_confirmed();
  state_->release_held();
  while (state_->send_due_batches()) state_->drain_locals();
  state_->out = nullptr;
}

Node::State::State(const Tables& deployment_tables, PrincipalId principal, const Keys& key_rings,
                   Chooser& draw_chooser)
    : tables(&deployment_tables),
      self(principal),
      chooser(draw_chooser),
      sealer(std::make_shared<const Sealer>(deployment_tables, principal, key_rings)),
      dissemination(deployment_tables, principal),
      referents(deployment_tables.hash),
      witness(deployment_tables.hash),
      has_digests(deployment_tables.has_digests()) {
  for (const InstanceRoute& route : tables->instances) {
    if (route.hosts.contains(self)) add_instance(route);
  }
  for (std::size_t i = 0; i < tables->mechanisms.size(); ++i) {
    const auto index = static_cast<std::uint8_t>(i);
    std::unique_ptr<Machine> machine = sealer->machine(index);
    if (machine == nullptr) continue;
    Membership everybody;
    for (std::uint32_t p = 0; p < tables->deployment.principals.size(); ++p) {
      everybody.members.insert(PrincipalId{p});
    }
    everybody.order = everybody.members.members();
    instances.push_back({mechanism_instance(index), nullptr, nullptr, nullptr, std::move(machine),
                         std::make_shared<const Membership>(std::move(everybody))});
  }
}

Node::State::Hosted* Node::State::hosted(InstanceId id) {
  const auto at = std::lower_bound(
      instances.begin(), instances.end(), id,
      [](const Hosted& candidate, InstanceId wanted) { return candidate.id < wanted; });
  return at != instances.end() && at->id == id ? &*at : nullptr;
}

void Node::State::note(const NoteDeclaration& declaration,
                       std::initializer_list<std::uint64_t> values) {
  Note made{&declaration};
  std::copy(values.begin(), values.end(), made.values.begin());
  out->notes.push_back({InstanceId{}, std::move(made)});
}

void Node::State::boot(const Boot& boot) {
  // Every machine starts before any of them hears of another: first those of the
  // mechanisms, which all publications of the others may need.
  std::vector<PublicationKey> resumed;
  legacy_dissemination = boot.legacy_dissemination;
  paces_bursts = boot.uses_router;
  uses_router = boot.uses_router && tables->make_router != nullptr;
  if (uses_router) router = tables->make_router(*tables, self, *this);
  later_boot = {.loss = boot.loss ? std::optional{DataLoss::None} : std::nullopt,
                .background_writes = boot.background_writes,
                .founding = boot.founding};
  add_guard(boot);
  for (Hosted& hosted : instances) {
    if (is_mechanism_instance(hosted.id)) start(hosted, boot, resumed);
  }
  for (Hosted& hosted : instances) {
    if (!is_mechanism_instance(hosted.id)) start(hosted, boot, resumed);
  }
  resume(resumed);
}

void Node::State::resume(const std::vector<PublicationKey>& resumed) {
  for (const PublicationKey& key : resumed) {
    // Its machine may have finished or replaced it in its Start.
    const Publication* publication = dissemination.find(key);
    if (publication != nullptr && publication->sealed.empty()) begin(key);
  }
  drain_locals();
}

void Node::State::start(Hosted& hosted, const Boot& boot, std::vector<PublicationKey>& resumed) {
  const Recovered nothing;
  if (boot.suspended.contains(hosted.id)) {
    hosted.suspension = boot.suspended.at(hosted.id);
    // Only a started machine can be inspected. Its effects are never performed.
    return hosted.machine->step(Start{self, hosted.membership, nothing}, effects);
  }
  const auto found = boot.recovered.find(hosted.id);
  Unwrapped unwrapped =
      unwrap(found == boot.recovered.end() ? nothing : found->second, hosted.id, self,
             static_cast<std::uint32_t>(tables->deployment.principals.size()));
  for (auto& [key, publication] : unwrapped.publications) {
    dissemination.add(key, std::move(publication));
    resumed.push_back(key);
  }
  step_machine(hosted, Start{self, hosted.membership, unwrapped.recovered, boot.background_writes,
                             !boot.uses_router});
}

void Node::State::arrived(const Arrived& arrived, const SharedBytes& unpacked) {
  const FrameView& frame = arrived.frame;
  if (frame.type == type_bundle) return take_bundle(frame);
  Hosted* target = hosted(frame.instance);
  if (target == nullptr) return note(kernel_notes::instance_unknown, {frame.instance.value});
  if (target->suspension) return;
  // Whoever hosts the instance is heard. Who of them is a member the machine knows best:
  // one that was removed, and is taken back, may never have heard of those who do it.
  if (target->route != nullptr && !target->route->hosts.contains(frame.issuer)) {
    return note(kernel_notes::not_a_member, {frame.issuer.value});
  }
  if (target->guarded) {
    if (arrived.from == frame.issuer) {
      wake_guard_if(guard->on_peer_stamp(frame.instance, frame.issuer, frame.records));
    }
    if (!may_exchange(frame.instance, frame.issuer)) return;
  }
  if (hold_for_confirmation(arrived)) return;
  if (!frame.auditors.empty()) audit(target->route, arrived);
  if (!frame.verifiers.contains(self)) return;
  dissemination.heard(frame.instance, frame.issuer);
  if (router) router->on_heard(frame.instance, frame.issuer);
  if (frame.type == type_acknowledgement) return take_acknowledgement(frame);
  if (frame.type == type_demand) return take_demand(frame);
  if (frame.type == type_abridged) return take_abridged(arrived);
  std::optional<SharedBytes> whole;
  if (frame.in_pieces) {
    whole = referents.whole(frame.record);
    if (!whole) return demand(frame);
  }
  const ByteView record = whole ? whole->view() : frame.record;
  remember(target->route, frame.type, record);
  if (frame.acknowledge) acknowledge(frame, record);
  if (whole || !unpacked.empty()) {
    note(kernel_notes::unpacked, {frame.issuer.value});
    out->notes.back().note.detail = whole ? with_record(frame, record) : unpacked;
  }
  if (frame.auditors.empty() && frame.certificates_digest.empty()) {
    return drive(*target, Deliver{frame.issuer, frame.type, record});
  }
  const bool transferable =
      !frame.auditors.empty() && tables->convinces_auditors(tables->authentication(
                                     frame.issuer, self, frame.instance, true, frame.type));
  const SharedBytes endorsement =
      transferable ? endorsement_of(frame, frame.seal()) : SharedBytes{};
  const Certificates certificates = released != nullptr
                                        ? released->certificates
                                        : decode_certificates(frame).value_or(Certificates{});
  drive(*target, Deliver{frame.issuer, frame.type, record, endorsement, certificates});
}

void Node::State::request(const Request& request) {
  Hosted* target = hosted(request.instance);
  if (target == nullptr) return note(kernel_notes::instance_unknown, {request.instance.value});
  PARLEY_ASSERT(!local_request_of(request.request));
  if (request.port == port_suspend) {
    if (!target->suspension) target->suspension = text_of(request.value);
    may_release = true;
    return out->replies.push_back({target->id, request.request, {}});
  }
  if (is_held(*target)) {
    return hold({target->id, request.request, request.port, SharedBytes{request.value}});
  }
  drive(*target, Submit{request.request, request.port, request.value});
}

void Node::State::timer_fired(const NodeTimerFired& fired) {
  if (fired.key.owner == TimerKey::Owner::Bundle) return bundle_timer_fired(fired.key.timer);
  if (fired.key.owner == TimerKey::Owner::Machine) {
    Hosted* target = hosted(fired.key.instance);
    PARLEY_ASSERT(target != nullptr);
    if (fired.key.timer != timer_durable.value && fired.key.timer >> 32 != target->generation)
      return;
    if (is_held(*target)) return held_timers.push_back(fired.key);
    if (target->guarded && fired.key.timer == timer_durable.value) {
      wake_guard_if(guard->on_durable(target->id));
    }
    drive(*target, TimerFired{TimerId{static_cast<std::uint32_t>(fired.key.timer)}});
    return;
  }
  const PublicationKey key{fired.key.instance, PublicationId{fired.key.timer}};
  const Publication* publication = dissemination.find(key);
  if (publication == nullptr) return;  // Finished while its timer was on its way.
  if (hosted(key.instance)->suspension) return finish(key);
  if (publication->paced) return spread(key, dissemination.begin(key));
  const std::size_t stage = publication->stage;
  const Spread next = dissemination.escalate(key);
  if (publication->stage != stage) {
    note(kernel_notes::stage_escalated, {key.id.value, stage});
    if (router && dissemination.route(*publication).stages[stage].relays) {
      router->on_escalated(key.instance,
                           publication->until_progress ? PrincipalSet{} : publication->owed);
    }
  } else {
    note(kernel_notes::retransmitted, {key.id.value});
  }
  spread(key, next);
}

void Node::State::peer_restarted(const PeerRestarted& restarted) {
  for (const Hosted& each : instances) {
    auto* const watcher = dynamic_cast<RestartObserver*>(each.machine.get());
    if (watcher != nullptr) watcher->on_peer_restarted(restarted.peer);
  }
  const PrincipalSet peer{restarted.peer};
  std::erase_if(relayed, [&](const auto& window) { return window.first.first == restarted.peer; });
  for (const PublicationKey& key : dissemination.forget(restarted.peer)) {
    send_publication(*dissemination.find(key), peer);
  }
}

void Node::State::membership_changed(const NodeMembershipChanged& change) {
  Hosted* target = hosted(change.instance);
  if (target == nullptr) return note(kernel_notes::instance_unknown, {change.instance.value});
  target->membership = change.membership;
  if (target->guarded) guard->on_members(target->id, change.membership);
  wake_guard_if(target->guarded);
  drive(*target, MembershipChanged{change.membership});
}

void Node::State::drive(Hosted& first, const Input& input) {
  step_machine(first, input);
  drain_locals();
}

void Node::State::drain_locals() {
  for (std::uint32_t steps = 0; !locals.empty();) {
    const PendingLocal next = std::move(locals.front());
    locals.pop_front();
    // Only instances can call each other for ever; sealing ends with its messages. Answers do not
    // count, because one commit may answer thousands of a DApp's calls.
    if (!is_mechanism_instance(next.to) && next.port) ++steps;
    PARLEY_ASSERT(steps <= limits::local_steps_max);
    Hosted* target = hosted(next.to);
    if (target == nullptr) {
      note(kernel_notes::instance_unknown, {next.to.value});
      continue;
    }
    const std::optional<LocalRequest> asked = local_request_of(next.request);
    if (is_held(*target) && !(asked && asked->asker == guard_asker)) {
      hold(next);
    } else if (next.port) {
      step_machine(*target, Submit{next.request, *next.port, next.value});
    } else {
      step_machine(*target, Answered{next.request, next.value});
    }
  }
}

void Node::State::step_machine(Hosted& hosted, const Input& input) {
  if (hosted.suspension) return;
  const WatchedCall call{{observer, hosted.id}, PluginEvent::Step};
  may_release = may_release || hosted.id == guard_instance;
  effects.clear();
  hosted.machine->step(input, effects);
  answer_draws(hosted, 0);
  perform(hosted, effects);
}

void Node::State::answer_draws(Hosted& hosted, std::size_t first) {
  for (std::uint32_t draws = 0;; ++draws) {
    PARLEY_ASSERT(draws < limits::draws_max);
    const auto draw =
        std::find_if(effects.begin() + static_cast<std::ptrdiff_t>(first), effects.end(),
                     [](const Effect& effect) { return std::holds_alternative<Draw>(effect); });
    if (draw == effects.end()) return;
    const std::uint64_t bound = std::get<Draw>(*draw).bound;
    PARLEY_ASSERT(bound > 0);
    effects.erase(draw);
    first = effects.size();
    hosted.machine->step(Drawn{chooser.choose(hosted.id, bound)}, effects);
  }
}

}  // namespace parley
