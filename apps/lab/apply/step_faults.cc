// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/step_faults.h"

#include "apps/control/revision/revision_control.h"
#include "apps/service/encoded_call.h"
#include "core/kernel/recovery/history_exchange.h"
#include "core/objects/engine.h"

namespace parley::changes {
namespace {

/// The steps of a mover, and then the decisions of the registry.
constexpr auto aimed_steps = std::to_array<std::string_view>(
    {"begin", "read_base", "install", "trim", "read_tail", "replay", "seal", "release", "open",
     "adopt", "change", "retire", "finish"});
constexpr std::size_t mover_steps_count = 9;
constexpr std::size_t copying_steps_count = 6;
/// The moment at which a change has moved one part of a held DApp, and turns to another.
constexpr std::string_view next_part_step = "next_part";
/// About one round trip, so that a fault may come before or after the commit of its step.
constexpr Duration aim_spread = 15ms;
/// The low half of the id of a late call. No host or client waits for its answer.
constexpr std::uint32_t late_request = 0x0FFF'FFFE;

std::string_view aimed_name(HandoverStep step) {
  using enum HandoverStep;
  constexpr std::array<HandoverStep, mover_steps_count> steps{
      Begin, ReadBase, Install, Trim, ReadTail, Replay, Seal, Release, Open};
  const auto* const found = std::ranges::find(steps, step == BeginSealed ? Begin : step);
  return found == steps.end() ? ""
                              : aimed_steps.at(static_cast<std::size_t>(found - steps.begin()));
}

std::string_view aimed_name(const revision::PlanStep* step) {
  if (step == nullptr) return "finish";
  if (step->kind == revision::StepKind::Adopt) return "adopt";
  return step->kind == revision::StepKind::Retire ? "retire" : "change";
}

bool is_between_parts(const revision::Revision& revision) {
  const auto done = std::span{revision.steps}.first(revision.steps_done);
  const auto hold = std::ranges::find(done, revision::StepKind::Hold, &revision::PlanStep::kind);
  return revision.step() != nullptr && revision.step()->kind == revision::StepKind::Handover &&
         std::ranges::contains(hold, done.end(), revision::StepKind::Handover,
                               &revision::PlanStep::kind);
}

std::string crash_note(std::string_view step) {
  return "apply_crash_at_" + std::string{step};
}

}  // namespace

StepFaults::StepFaults(RunContext& run, const HandoverWatch& watch, ChangeOperator& change_operator)
    : run_(run), watch_(watch), operator_(change_operator) {
  // All draws are made whatever the plan is, so that leaving out one fault changes no other.
  const auto arm = [&](bool is_wanted, std::size_t steps, Action action) {
    const std::string_view step = aimed_steps.at(prng_.below(steps));
    if (is_wanted) armed_.emplace_back(step, action);
  };
  std::vector<FaultPlan> damages = run.plan.faults;
  std::erase_if(damages, [](const FaultPlan& each) { return !is_storage_fault(each.fault); });
  if (const std::uint64_t lot = prng_.next(); !damages.empty())
    storage_fault_ = damages[lot % damages.size()].fault;
  abandons_mover_ = prng_.below(4) == 0 && run.script->is_redundant() && !storage_fault_;
  if (run.plan.has(FaultClass::CrashRestart))
    armed_.emplace_back(aimed_steps.at(run.seed % aimed_steps.size()), &StepFaults::crash);
  arm(run.plan.has(FaultClass::OneWayLink), mover_steps_count, &StepFaults::deafen);
  // The movers then have to unseal the source.
  if (prng_.below(2) == 0 && run.plan.has(FaultClass::Partition))
    armed_.emplace_back("seal", &StepFaults::stall_successor);
  // Only one disk is damaged at a time, so some runs leave it to a power failure.
  arm(storage_fault_ && (run.seed % 4 == 0 || !run.plan.has(FaultClass::PowerFailure)),
      aimed_steps.size(), &StepFaults::damage_some_disk);
  // Byzantine nodes know only the instances of a script that is never cancelled.
  arm(prng_.below(3) == 0 && !run.plan.faults.empty() && run.faulty.empty(), mover_steps_count,
      &StepFaults::cancel);
  if (prng_.below(3) == 0 && run.plan.has_operator)
    armed_.emplace_back("change", &StepFaults::cancel_change);
  if (run.seed % 2 == 1 && !run.plan.faults.empty() && run.faulty.empty())
    armed_.emplace_back(next_part_step, &StepFaults::cancel_change);
  if (run.seed % 5 == 0 && run.plan.has(FaultClass::CrashRestart) && run.faulty.empty() &&
      !abandons_mover_) {
    armed_.emplace_back(aimed_steps.at(run.seed / 5 % copying_steps_count),
                        &StepFaults::break_instance);
  }
}

std::vector<std::string> StepFaults::declared_notes() {
  std::vector<std::string> names(aimed_steps.size());
  std::ranges::transform(aimed_steps, names.begin(), crash_note);
  return names;
}

void StepFaults::on_request(PrincipalId node, const Request& request) {
  if (request.port != port_engine_unwrapped ||
      static_cast<std::uint32_t>(request.request.value) == late_request)
    return;
  const auto method = decode_handover_method(resp::parts_of_call(request.value).method);
  if (!method || method->step == HandoverStep::Inspect) return;
  if (run_.plan.has(FaultClass::Duplicate) && prng_.below(2) == 0)
    send_late(request.instance, SharedBytes{request.value}, 30ms * (1 << prng_.below(8)));
  if (method->step == HandoverStep::Unseal) ++run_.notes["apply_unsealed"];
  on_moment({aimed_name(method->step), node, method->successor});
}

/// A client's last call before a step is logged once more after it, as a retry would be.
void StepFaults::on_decide(const NodeOutput::Decided& decided) {
  if (!run_.plan.has(FaultClass::Duplicate)) return;
  if (!decode_handover_method(decided.value)) {
    if (session_call_of(decided.value)) last_calls_.insert_or_assign(decided.instance, decided);
  } else if (const auto last = last_calls_.extract(decided.instance)) {
    send_late(decided.instance,
              SharedBytes{
                  resp::encode_call_of_parts(true, 2s, without_settings(last.mapped().value), {})},
              {});
  }
}

void StepFaults::on_stored(PrincipalId node, const revision::Revision& revision) {
  on_moment({aimed_name(revision.step()), node});
  if (is_between_parts(revision)) on_moment({next_part_step, node});
}

void StepFaults::on_moment(const Moment& moment) {
  for (auto& each : armed_) {
    if (each.first != moment.step || each.second == nullptr) continue;
    within(aim_spread, [this, moment, action = std::exchange(each.second, nullptr)] {
      (this->*action)(moment);
    });
  }
}

void StepFaults::within(Duration most, const SimulatedHosts::Task& task) {
  ++scheduled_;
  run_.hosts.schedule(draw_up_to(prng_, most), [this, task] {
    --scheduled_;
    task();
  });
}

void StepFaults::restart_later(PrincipalId node) {
  within(prng_.below(4) == 0 ? 6000ms : 500ms, [this, node] { run_.nodes.start(node); });
}

/// The victims are the node that makes the step, or any one node, or all of them.
void StepFaults::crash(const Moment& moment) {
  std::vector<PrincipalId> victims = run_.nodes.running();
  if (!run_.world.alive(moment.node)) return;
  const Deployment& deployment = run_.nodes.tables_of(moment.node).deployment;
  const ObjectEntry* const successor = deployment.object(moment.successor);
  const ObjectEntry* const source =
      successor == nullptr ? nullptr : deployment.object(successor->predecessor);
  const std::uint64_t scope = prng_.below(3);
  if (scope == 1) victims = {victims[prng_.below(victims.size())]};
  if (scope == 2 || abandons_mover_) victims = {moment.node};
  if (abandons_mover_ && source != nullptr && crashable_.contains(moment.node) &&
      (source->callers() & successor->callers()).size() >= 3) {
    abandoned_ = {moment.node, moment.successor};
    abandoned_at_ = run_.world.now();
    run_.nodes.hold(moment.node, true);
  }
  std::erase_if(victims, [&](PrincipalId node) { return !crashable_.contains(node); });
  for (const PrincipalId node : victims) {
    run_.nodes.kill(node, true);
    restart_later(node);
  }
  if (!victims.empty()) ++run_.notes[crash_note(moment.step)];
}

/// The node's calls take effect, but it gets no answers and repeats them.
void StepFaults::deafen(const Moment& /*moment*/) {
  const std::optional<PrincipalId> deaf = run_.draw_node(prng_);
  if (deaf) block_links_to({*deaf}, 2s);
}

void StepFaults::stall_successor(const Moment& moment) {
  const revision::Revision& latest = run_.latest;
  const revision::InstanceRecord* const successor = latest.instance(moment.successor);
  const auto* const source =
      successor == nullptr ? nullptr : latest.instance(successor->predecessor);
  if (source != nullptr) block_links_to(successor->members - source->members, 4s);
}

void StepFaults::block_links_to(const PrincipalSet& nodes, Duration most) {
  const auto block = [this, nodes](bool is_blocked) {
    for (const PrincipalId to : nodes.members()) {
      for (PrincipalId from{0}; from.value < run_.world.nodes_count(); ++from.value) {
        if (from != to) run_.world.network().block(from, to, is_blocked);
      }
    }
  };
  block(true);
  within(most, [block] { block(false); });
}

void StepFaults::damage_some_disk(const Moment& /*moment*/) {
  const std::optional<PrincipalId> node = run_.draw_node(prng_);
  if (!node || !run_.storage.inject(*storage_fault_, *node, prng_)) return;
  ++run_.notes["apply_disk_damaged"];
  restart_later(*node);
}

/// Suspends the source or the successor on all of its nodes, which stay voters of the registry.
void StepFaults::break_instance(const Moment& moment) {
  const revision::InstanceRecord* const successor = run_.latest.instance(moment.successor);
  if (successor == nullptr || !run_.latest.withholds_release()) return;
  const InstanceId victim = prng_.below(3) == 0 ? successor->id : successor->predecessor;
  const PrincipalSet hosts = run_.current->instance(victim)->hosts;
  if (!crashable_.includes(hosts)) return;
  for (const PrincipalId node : run_.nodes.running()) {
    if (!hosts.contains(node) || run_.nodes.tables_of(node).instance(victim) == nullptr) continue;
    run_.report_fault(node, "instance " + std::to_string(victim.value) + " is suspended");
    run_.world.submit(node, victim, RequestId{++late_calls_ << 32 | late_request}, port_suspend,
                      SharedBytes{view_of("a simulated fault")});
  }
  broken_ = {victim, successor->id};
  operator_.give_up(prng_.below(2) == 0);
}

/// A restart repairs the instance, but only after the registry has decided without it.
void StepFaults::mend_instance() {
  const revision::Revision& latest = run_.latest;
  if (latest.withholds_release() && latest.step()->instance == broken_->second) return;
  if (latest.instance(broken_->second) == nullptr) ++run_.notes["apply_abandoned_broken"];
  for (const PrincipalId node : run_.nodes.running()) {
    if (run_.world.kernel(node)->suspension(broken_->first) == nullptr) continue;
    run_.nodes.kill(node);
    restart_later(node);
  }
  broken_.reset();
}

void StepFaults::poll() {
  if (broken_) mend_instance();
  // A node that waits after a torn append, a loss or a late start may need every other member.
  const auto awaits_witness = [&](PrincipalId node) {
    const auto* const exchange = histories::HistoryExchange::of(*run_.world.kernel(node));
    return exchange != nullptr && std::ranges::any_of(run_.latest.instances, [&](const auto& each) {
             const histories::ObjectHistory* const history = exchange->find(each.id);
             return history != nullptr && !history->missing_witnesses().empty();
           });
  };
  const bool needs_all = abandoned_ && run_.world.now() > abandoned_at_ + 10s &&
                         (!run_.storage.not_voting(run_.faulty).empty() ||
                          std::ranges::any_of(run_.nodes.running(), awaits_witness));
  if (!abandoned_ || (!watch_.is_over(abandoned_->second) && !needs_all)) return;
  run_.nodes.release(abandoned_->first);
  abandoned_.reset();
}

// NOLINTNEXTLINE(readability-make-member-function-const): it must have the type of an Action.
void StepFaults::cancel_change(const Moment& moment) {
  if (run_.world.alive(moment.node))
    run_.nodes.control(moment.node).revisions()->reconciler().cancel([](const Status&) {});
}

/// Either the operator cancels, or a mover that has lost its patience.
void StepFaults::cancel(const Moment& moment) {
  const revision::InstanceRecord* const successor = run_.latest.instance(moment.successor);
  if (successor == nullptr || !run_.world.alive(moment.node)) return;
  if (prng_.below(3) == 0) return cancel_change(moment);
  const HandoverMethod method{HandoverStep::Cancel, moment.successor,
                              static_cast<std::uint64_t>(CancelReason::Stalled)};
  send_late(successor->predecessor,
            SharedBytes{resp::encode_call_of_parts(true, 2s, encode_handover_method(method), {})},
            aim_spread);
}

void StepFaults::send_late(InstanceId instance, const SharedBytes& call, Duration most) {
  run_.hosts.schedule(draw_up_to(prng_, most), [this, instance, call] {
    const auto node = run_.draw_node(prng_, [&](PrincipalId each) {
      const ObjectEntry* const entry = run_.nodes.tables_of(each).deployment.object(instance);
      return entry != nullptr && entry->callers().contains(each);
    });
    if (node)
      run_.world.submit(*node, instance, RequestId{++late_calls_ << 32 | late_request},
                        port_engine_unwrapped, call);
  });
}

}  // namespace parley::changes
