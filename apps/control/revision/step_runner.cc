// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/step_runner.h"

#include "apps/service/handovers.h"
#include "apps/service/object_service.h"
#include "core/kernel/wires.h"

namespace parley::revision {

StepRunner::StepRunner(ObjectService& service, MemberChanger::Progress progress,
                       Duration retire_after, Host host)
    : service_(service),
      changer_(service.driver(), service.tables(), std::move(progress)),
      cancelled_(service),
      retire_after_(retire_after),
      host_(std::move(host)) {}

Duration StepRunner::waited() const {
  return service_.driver().now() - began_;
}

void StepRunner::run(const Revision& revision, bool is_confirmed) {
  if (revision.version != version_) {
    version_ = revision.version;
    began_ = retry_at_ = service_.driver().now();
    verdict_ = {};
  }
  if (revision.safeguards) cancelled_.tell_sources(revision.safeguards->cancelled);
  const PlanStep* step = revision.step();
  // A node that is done with one of these must still end it if another node never is.
  if (step != nullptr && (step->kind == StepKind::Hold || step->kind == StepKind::Review)) {
    verdict_ = host_.check_invariants(revision, waited());
    return;
  }
  if (verdict_.outcome != StepOutcome::Pending) return;
  switch (step == nullptr ? StepKind::Adopt : step->kind) {
    case StepKind::Adopt:
      return await_new_instances(revision);
    case StepKind::Handover:
      return hand_over(revision, step->instance);
    case StepKind::Retire:
      return retire(revision, step->instance);
    case StepKind::Upgrade:
      if (step->nodes.contains(service_.self())) observe_upgrade(revision);
      return;
    case StepKind::Restore:
      verdict_ = host_.restore(revision);
      return;
    case StepKind::AddMember:
    case StepKind::RemoveMember:
      if (is_confirmed && !revision.is_cancelling) change_members(*step);
      return;
    default:
      verdict_ = {StepOutcome::Done};
  }
}

/// The wait is bounded, because an instance that cannot start must show as a fault of the node.
void StepRunner::await_new_instances(const Revision& revision) {
  constexpr Duration start_time_max = 5s;
  for (const PlanStep& step : revision.joint_steps()) {
    if (step.instance == InstanceId{} || waited() >= start_time_max ||
        host_.has_started(step.instance))
      continue;
    verdict_.detail = "has yet to " + step.text;
    return;
  }
  verdict_ = {StepOutcome::Done};
}

void StepRunner::hand_over(const Revision& revision, InstanceId successor) {
  Handovers& handovers = service_.handovers();
  revision.is_cancelling ? handovers.cancel(successor) : handovers.begin(successor);
  if (!revision.withholds_release()) handovers.allow_release(successor);
  const HandoverProgress progress = handovers.progress(successor);
  if (progress.phase == HandoverPhase::Sealed && progress.awaits_release) {
    // Only a change of code seals this early, and the source then stays sealed.
    verdict_ = host_.check_invariants(revision, waited());
  } else if (progress.phase == HandoverPhase::Opened || progress.awaits_release) {
    verdict_ = {StepOutcome::Done};
  } else if (progress.phase == HandoverPhase::Cancelled) {
    verdict_ = {StepOutcome::Failed, progress.reason};
  } else {
    verdict_.detail = phase_name(progress.phase);
    if (const std::uint64_t copied = progress.copied_bytes >> 20; copied > 0) {
      verdict_.detail += ", " + std::to_string(copied) + " MiB copied";
    }
    if (!progress.reason.empty()) verdict_.detail += "; " + progress.reason;
  }
}

void StepRunner::observe_upgrade(const Revision& revision) {
  verdict_ = host_.check_invariants(revision, waited());
  if (verdict_.outcome != StepOutcome::Done) return;
  verdict_.detail = host_.upgrade_check(waited());
  if (!verdict_.detail.empty()) verdict_.outcome = StepOutcome::Pending;
}

void StepRunner::retire(const Revision& revision, InstanceId source) {
  Handovers& handovers = service_.handovers();
  for (const InstanceRecord& each : revision.instances) {
    if (each.predecessor == source) handovers.set_opened(each.id);
  }
  if (handovers.is_drained(source) || waited() >= retire_after_) {
    verdict_ = {StepOutcome::Done};
  }
}

/// Only the leader can change members in a log. At a configuration master any host can, so the
/// hosts take turns.
void StepRunner::change_members(const PlanStep& step) {
  constexpr Duration turn = 500ms;
  const InstanceRoute* const route = service_.tables().instance(step.instance);
  if (route == nullptr || !route->hosts.contains(service_.self())) return;
  const std::vector<PrincipalId> hosts = route->hosts.members();
  const bool has_master = wire_from(port_configuration, route->wires) != nullptr;
  const auto rank = has_master ? std::ranges::find(hosts, service_.self()) - hosts.begin() : 0;
  if (service_.driver().now() - rank * turn < retry_at_) return;
  retry_at_ = Duration::max();
  const auto kept = std::make_shared<const InstanceRoute>(*route);
  changer_.change(*kept, {step.kind == StepKind::AddMember, step.nodes.members().front()},
                  [this, kept, version = version_](const MembersAnswer& answer) {
                    using Kind = MembersAnswer::Kind;
                    if (version != version_) return;
                    retry_at_ = service_.driver().now() + 200ms;
                    verdict_.detail = answer.reason;
                    if (answer.kind == Kind::Done) verdict_.outcome = StepOutcome::Done;
                    if (answer.kind == Kind::Invalid || answer.kind == Kind::Unsupported) {
                      verdict_.outcome = StepOutcome::Failed;
                    }
                  });
}

}  // namespace parley::revision
