// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/cluster_recovery.h"

#include "apps/control/recover/generation.h"
#include "apps/control/revision/registry_frames.h"
#include "apps/service/coverage_mark.h"

namespace parley::recover {
namespace {

constexpr Duration generation_poll_interval = 250ms;

/// The steps that have yet to restore an object.
std::vector<revision::PlanStep> pending_restores(const revision::Revision& revision) {
  std::vector<revision::PlanStep> steps;
  for (std::size_t i = revision.steps_done; i < revision.steps.size(); ++i) {
    if (revision.steps[i].kind == revision::StepKind::Restore) steps.push_back(revision.steps[i]);
  }
  return steps;
}

}  // namespace

bool founds_recovered_object(const revision::Revision& revision, PrincipalId node) {
  return std::ranges::any_of(pending_restores(revision), [&](const revision::PlanStep& step) {
    return step.nodes.contains(node);
  });
}

ClusterRecovery::ClusterRecovery(NodeEnvironment& environment, const NodeHealth& health,
                                 revision::RevisionControl& revisions)
    : environment_(environment),
      revisions_(revisions),
      survivor_(environment, health),
      set_aside_(environment, revisions, std::bind_front(&ClusterRecovery::send, this)),
      coordinator_(environment, revisions, set_aside_,
                   std::bind_front(&ClusterRecovery::send, this)),
      timer_(environment.driver().make_timer([this] { poll(); })) {
  timer_->start_after(generation_poll_interval);
}

void ClusterRecovery::send(PrincipalId to, const RecoverMessage& message) {
  if (to == environment_.self())
    return environment_.driver().post([this, to, message] { on_message(to, message); });
  revision::send_sealed(environment_, to, revision::encode_fields(message),
                        revision::SealedKind::Recovery);
}

bool ClusterRecovery::on_frame(PrincipalId from, ByteView frame) {
  const auto bytes = revision::open_registry_frame(
      environment_.greeter(), from, environment_.self(), frame, revision::SealedKind::Recovery);
  const auto message = bytes ? revision::decode_fields<RecoverMessage>(*bytes) : std::nullopt;
  // A Byzantine replica must not be able to stop its peers.
  if (message &&
      revision::electorate_of(environment_.tables().deployment, {}).trusted.contains(from))
    on_message(from, *message);
  return bytes.has_value();
}

void ClusterRecovery::on_message(PrincipalId from, const RecoverMessage& message) {
  using Kind = RecoverMessage::Kind;
  const revision::SharedRevision& current = revisions_.reconciler().revision();
  if (message.kind == Kind::Revision) return on_later_revision(message.payload);
  if (message.kind == Kind::AskRevision && current->recovery)
    return send(from, {.kind = Kind::Revision, .payload = encode_revision(*current)});
  if (from != environment_.self() && revisions_.identity_guard().is_foreign(from)) return;
  if (message.kind == Kind::Report) return coordinator_.on_report(from, message);
  if (message.kind == Kind::AskCopies || message.kind == Kind::Copies)
    return set_aside_.on_message(from, message);
  if (message.kind != Kind::Survey && message.kind != Kind::Stop) return;
  RecoverMessage report{
      .kind = Kind::Report, .recovery = message.recovery, .survivor = survivor_.answer(message)};
  report.survivor.version = current->version;
  send(from, report);
}

void ClusterRecovery::on_peer_greeted() {
  yield_to_later_generation();
  set_aside_.on_peer_greeted();
}

/// The objects stop at once, because two returning nodes could otherwise serve the earlier data.
void ClusterRecovery::yield_to_later_generation() {
  const PrincipalSet later = revisions_.identity_guard().of_later_generation();
  if (later.empty() || stage_ == Stage::Leaving) return;
  if (std::exchange(stage_, Stage::Yielded) == Stage::Current) {
    distrusted_ = survivor_.describe().suspended;
    environment_.suspend_objects(
        "`parley recover` has replaced its data. The node restarts to join " +
        environment_.names(later) + "; if it does not, restart it");
  }
  later.for_each([&](PrincipalId peer) { send(peer, {RecoverMessage::Kind::AskRevision}); });
}

void ClusterRecovery::on_later_revision(ByteView bytes) {
  const std::optional<revision::Revision> later = revision::decode_revision(bytes);
  if (!later || stage_ != Stage::Yielded || !supersedes(*later, environment_.directory())) return;
  stage_ = Stage::Leaving;
  environment_.revision_loader()->write_aside(
      [directory = environment_.directory(), later, own = running_logs(environment_, distrusted_)] {
        const Status written = write_earlier_logs(directory, own);
        return written ? order_generation(directory, *later) : written;
      },
      [this](const Status& stored) {
        PARLEY_ASSERT(stage_ == Stage::Leaving);
        if (!stored) stage_ = Stage::Yielded;
        if (stored) environment_.restart();
      });
}

/// The first running voter proposes, so that there are no rival proposals.
void ClusterRecovery::readmit() {
  const revision::SharedRevision& current = revisions_.reconciler().revision();
  if (!current->recovery || current->step() != nullptr || !current->failure.empty() ||
      is_readmitting_ || environment_.now() < readmit_at_)
    return;
  const revision::Survey survey = revisions_.reconciler().last_survey();
  const std::vector<PrincipalId> voters = (current->voters & survey.live).members();
  const auto has_returned = [&](const auto& each) { return !(each.second & survey.live).empty(); };
  if (voters.empty() || voters.front() != environment_.self() ||
      std::ranges::none_of(current->recovery->returning, has_returned))
    return;
  is_readmitting_ = true;
  revisions_.request(plan_readmission, true, [this](const Result<revision::ChangePlan>& plan) {
    is_readmitting_ = false;
    if (plan && plan->is_new) return environment_.mark(CoverageMark::MemberReadmitted);
    readmit_at_ = environment_.now() + 4 * generation_poll_interval;
  });
}

void ClusterRecovery::poll() {
  yield_to_later_generation();
  readmit();
  set_aside_.poll();
  timer_->start_after(generation_poll_interval);
}

bool ClusterRecovery::is_restoring(InstanceId instance) const {
  return std::ranges::contains(pending_restores(*revisions_.reconciler().revision()), instance,
                               &revision::PlanStep::instance);
}

RecoveryView ClusterRecovery::progress() const {
  RecoveryView view = coordinator_.progress();
  const revision::Revision& current = *revisions_.reconciler().revision();
  if (!current.recovery) return view;
  PrincipalSet returning;
  for (const auto& [object, nodes] : current.recovery->returning) returning |= nodes;
  for (const PrincipalId node : returning.members())
    view.returning.push_back(current.names_of({node}));
  return view;
}

void ClusterRecovery::report(std::optional<InstanceId> only, Conditions& out) const {
  const revision::SharedRevision& current = revisions_.reconciler().revision();
  for (const revision::PlanStep& step : pending_restores(*current)) {
    const InstanceRoute* const route = environment_.tables().instance(step.instance);
    if (route == nullptr || !route->hosts.contains(environment_.self()) ||
        only.value_or(route->id) != route->id)
      continue;
    out.push_back({ConditionKind::Recovering, route->name,
                   "object " + route->name + ": recovering from the copy that " +
                       environment_.names(step.nodes) + " has saved for `parley recover`"});
  }
}

}  // namespace parley::recover
