// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/invariant_check.h"

#include "apps/assembly/program_upgrade.h"
#include "apps/control/revision/proof_assumptions.h"
#include "apps/control/revision/proof_review.h"
#include "apps/control/revision/revision_control.h"
#include "apps/service/handovers.h"
#include "apps/service/transfer/branch_call.h"
#include "apps/service/transfer/state_capture.h"

namespace parley::revision {
namespace {

/// Clients must not wait for a node that is down, or for a procedure that waits for a held call.
constexpr std::chrono::seconds held_step_time_max{10};

/// The instances whose state the current step checks. A handover or an upgrade checks those again
/// that a Review has named.
std::set<InstanceId> checked_instances(const Revision& revision) {
  const PlanStep& step = *revision.step();
  std::set<InstanceId> instances;
  if (step.kind == StepKind::Review) {
    for (const PlanStep& each : revision.joint_steps()) instances.insert(each.instance);
    return instances;
  }
  const std::vector<InstanceId> switched =
      step.kind == StepKind::Upgrade ? revision.rollout->instances
                                     : std::vector{revision.instance(step.instance)->predecessor};
  for (const PlanStep& each : revision.steps) {
    if (each.kind == StepKind::Review && std::ranges::contains(switched, each.instance))
      instances.insert(each.instance);
  }
  return instances;
}

/// Whether this node is a member or a gateway of the object, and its backend lets it copy the
/// state.
bool can_capture(const ObjectService& service, const ObjectEntry& object) {
  const PrincipalId self = service.self();
  return object.callers().contains(self) && service.supervisor_of(object.instance) != nullptr &&
         (object.is_byzantine() ||
          service.driver().membership(object.instance)->members.contains(self)) &&
         transfer_refusal(service, object.instance).empty();
}

}  // namespace

/// A DApp that the version has replaced stays held, because the node runs it until the adoption.
void InvariantCheck::follow(const Revision& revision) {
  attempt_.reset();
  std::erase_if(held_, [&](InstanceId dapp) { return revision.instance(dapp) != nullptr; });
  for (const InstanceId dapp : revision.held_dapps()) held_.insert(dapp);
  environment_.service().handovers().hold_calls(held_);
}

PeerTable::Verdict InvariantCheck::advance(const Revision& revision, Duration waited) {
  const PlanStep& step = *revision.step();
  const bool has_failed = attempt_ != nullptr && attempt_->verdict.outcome == StepOutcome::Failed;
  if (step.kind != StepKind::Handover && step.kind != StepKind::Upgrade && !has_failed &&
      waited > held_step_time_max && !revision.held_dapps().empty()) {
    return {StepOutcome::Failed, "a procedure has not ended, or a node has not answered, within " +
                                     std::to_string(held_step_time_max.count()) +
                                     " s; repeat the command"};
  }
  if (step.kind == StepKind::Hold) {
    const Handovers& handovers = environment_.service().handovers();
    const auto is_running = [&](InstanceId dapp) { return handovers.is_in_use(dapp); };
    if (std::ranges::none_of(held_, is_running)) return {StepOutcome::Done};
    return {.detail = "is waiting for its procedures to end"};
  }
  if (attempt_ == nullptr) begin(revision);
  if (attempt_->is_waiting || attempt_->verdict.outcome != StepOutcome::Pending)
    return attempt_->verdict;
  if (step.kind != StepKind::Handover) {
    std::erase_if(attempt_->unread, [this](InstanceId each) { return read_current(each); });
  } else if (!attempt_->unread.empty()) {
    read_sealed(step.instance, *attempt_->unread.begin());
  }
  if (attempt_->unread.empty()) evaluate(revision);
  return attempt_->verdict;
}

void InvariantCheck::begin(const Revision& revision) {
  attempt_ = std::make_shared<Attempt>();
  for (const InstanceId instance : checked_instances(revision)) {
    attempt_->names.insert(revision.instance(instance)->name);
    attempt_->unread.insert(instance);
  }
  if (attempt_->names.empty()) attempt_->verdict = {StepOutcome::Done};
}

bool InvariantCheck::read_current(InstanceId instance) {
  ObjectService& service = environment_.service();
  const ObjectEntry* const object = service.tables().deployment.object(instance);
  std::optional<Bytes> state;
  if (service.tables().deployment.program(instance) != nullptr) {
    state = variables_of_program(service.driver().machine(instance), service.self());
  } else if (object != nullptr && can_capture(service, *object)) {
    std::shared_ptr<StateCapture>& capture = attempt_->captures[instance];
    if (capture == nullptr) capture = std::make_shared<StateCapture>(service, instance);
    const StateCapture::Progress progress = capture->poll();
    if (progress == StateCapture::Progress::Waiting) return false;
    if (progress == StateCapture::Progress::Captured)
      capture->state().inner().snapshot(state.emplace());
    capture.reset();
    if (!state) return false;
  }
  if (state && state->size() <= ProofAssumptions::state_bytes_max)
    attempt_->states[instance] = *std::move(state);
  return true;
}

void InvariantCheck::read_sealed(InstanceId successor, InstanceId source) {
  attempt_->is_waiting = true;
  environment_.service().handovers().read_sealed_state(
      successor, [weak = std::weak_ptr{attempt_}, source](std::optional<Bytes> state) {
        const std::shared_ptr<Attempt> attempt = weak.lock();
        if (attempt == nullptr) return;
        attempt->is_waiting = false;
        if (!state) return;
        attempt->states[source] = *std::move(state);
        attempt->unread.clear();
      });
}

/// The loader reads documents only for a plan, so the review is a plan that changes nothing.
void InvariantCheck::evaluate(const Revision& revision) {
  attempt_->is_waiting = true;
  const auto states =
      std::make_shared<const std::map<InstanceId, Bytes>>(std::exchange(attempt_->states, {}));
  const auto review = [states, names = attempt_->names, self = environment_.self()](
                          const Revision& next, const DocumentReader& read) -> Result<ChangePlan> {
    const auto state_of = [&](InstanceId instance) {
      return states->contains(instance) ? std::optional{states->at(instance)} : std::nullopt;
    };
    const auto warnings = ProofReview{next, read, read, {self}, state_of}.run_on(
        names, next.step()->kind == StepKind::Upgrade);
    if (!warnings) return warnings.error();
    return ChangePlan{.next = next, .is_new = false, .warnings = *warnings};
  };
  const auto conclude = [this, weak = std::weak_ptr{attempt_}](const Result<ChangePlan>& plan) {
    const std::shared_ptr<Attempt> attempt = weak.lock();
    if (attempt == nullptr) return;
    attempt->verdict = plan ? PeerTable::Verdict{StepOutcome::Done}
                            : PeerTable::Verdict{StepOutcome::Failed, plan.error().message};
    if (!plan) return;
    for (const std::string& each : plan->warnings) environment_.log(LogLevel::Warning, each);
  };
  environment_.revision_loader()->plan(std::make_shared<const Revision>(revision), review, false,
                                       conclude);
}

}  // namespace parley::revision
