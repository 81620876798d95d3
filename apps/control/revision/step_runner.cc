// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/step_runner.h"

#include "apps/service/handovers.h"
#include "apps/service/object_service.h"
#include "core/kernel/wires.h"

namespace parley::revision {

StepRunner::StepRunner(ObjectService& service, MemberChanger::Progress progress,
                       Duration retire_after, UpgradeCheck upgrade_check, Restore restore)
    : service_(service),
      changer_(service.driver(), service.tables(), std::move(progress)),
      cancelled_(service),
      retire_after_(retire_after),
      upgrade_check_(std::move(upgrade_check)),
      restore_(std::move(restore)) {}

void StepRunner::run(const Revision& revision, bool is_confirmed) {
  if (revision.version != version_) {
    version_ = revision.version;
    began_ = retry_at_ = service_.driver().now();
    verdict_ = {};
  }
  if (revision.safeguards) cancelled_.tell_sources(revision.safeguards->cancelled);
  if (verdict_.outcome != StepOutcome::Pending) return;
  const PlanStep* step = revision.step();
  switch (step == nullptr ? StepKind::Adopt : step->kind) {
    case StepKind::Handover:
      return hand_over(revision, step->instance);
    case StepKind::Retire:
      return retire(revision, step->instance);
    case StepKind::Upgrade:
      if (!step->nodes.contains(service_.self())) return;
      verdict_.detail = upgrade_check_(service_.driver().now() - began_);
      if (verdict_.detail.empty()) verdict_.outcome = StepOutcome::Done;
      return;
    case StepKind::Restore:
      verdict_ = restore_(revision);
      return;
    case StepKind::AddMember:
    case StepKind::RemoveMember:
      if (is_confirmed && !revision.is_cancelling) change_members(*step);
      return;
    default:
      verdict_ = {StepOutcome::Done};
  }
}

void StepRunner::hand_over(const Revision& revision, InstanceId successor) {
  Handovers& handovers = service_.handovers();
  revision.is_cancelling ? handovers.cancel(successor) : handovers.begin(successor);
  if (!revision.withholds_release()) handovers.allow_release(successor);
  const HandoverProgress progress = handovers.progress(successor);
  if (progress.phase == HandoverPhase::Opened || progress.awaits_release) {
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

void StepRunner::retire(const Revision& revision, InstanceId source) {
  Handovers& handovers = service_.handovers();
  for (const InstanceRecord& each : revision.instances) {
    if (each.predecessor == source) handovers.set_opened(each.id);
  }
  if (handovers.is_drained(source) || service_.driver().now() - began_ >= retire_after_) {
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
