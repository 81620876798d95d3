// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/revision_control.h"

#include "apps/control/repair/lost_logs.h"
#include "apps/control/revision/registry_frames.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/earlier_call_limit.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/status/cluster_conditions.h"
#include "apps/service/coverage_mark.h"
#include "core/kernel/node.h"
#include "oracle/hierarchy/hierarchy_health.h"

namespace parley::revision {
namespace {

constexpr Duration plugin_notice_time = 1500ms;

/// It is public, so it omits reasons, which can quote the file. Empty if the change is complete.
std::string change_in_words(const Revision& revision) {
  if (revision.steps_done == revision.steps.size()) return {};
  return (revision.failure.empty() ? "is at step " : "was abandoned at step ") +
         std::to_string(revision.steps_done + 1) + " of " + std::to_string(revision.steps.size()) +
         ": " + revision.steps[revision.steps_done].text;
}

}  // namespace

ChangePlanner planner_for(const ChangeRequest& change) {
  return [change](const Revision& current, const Survey& survey, const DocumentReader& read) {
    return plan_change(current, change, survey, read);
  };
}

ChangePlanner planner_for(const std::string& object, const MemberChange& change) {
  return
      [object, change](const Revision& current, const Survey& survey, const DocumentReader& read) {
        return plan_member_change(current, object, change, survey, read);
      };
}

RevisionControl::RevisionControl(NodeEnvironment& environment, const LostLogs& losses,
                                 MemberChanger::Progress progress,
                                 StepRunner::HasStarted has_started, RegistryState stored)
    : environment_(environment),
      losses_(losses),
      has_started_(std::move(has_started)),
      reconciler_(environment.service(), *this, std::move(progress), std::move(stored)),
      timer_(environment.driver().make_timer([this] { poll(); })),
      delay_(environment.driver().make_timer([this] {
        for (auto& each : std::exchange(delayed_plans_, {})) reconciler_.survey(std::move(each));
      })) {
  if (const Revision& current = *reconciler_.revision(); !current.is_first())
    environment_.greeter().require_origin(current.origin_digest);
  invariants_.follow(*reconciler_.revision());
  poll();
}

LocalFacts RevisionControl::local_facts() {
  LocalFacts facts = loader_.local_facts();
  facts.followed_file = followed_file_;
  facts.lost = losses_.objects_to_renew();
  for (const InstanceRoute& route : environment_.tables().instances) {
    if (route.hosts.contains(environment_.self()) &&
        environment_.kernel().suspension(route.id) != nullptr)
      facts.suspended.push_back(route.id);
    const Machine* const machine = environment_.kernel().machine(route.id);
    const std::uint32_t levels = machine == nullptr ? 0 : hierarchy_levels(*machine);
    if (levels > 0) facts.hierarchy_levels[route.id] = levels;
  }
  for (const ProgramEntry& program : environment_.tables().deployment.programs)
    facts.program_codes[program.instance] = environment_.tables().instance(program.instance)->code;
  return facts;
}

/// The next node must not go while this one is catching up. But a hierarchy whose protocols have
/// changed admits nobody until all components have them, so the wait is bounded.
std::string RevisionControl::awaited_after_upgrade(Duration since_adoption) {
  constexpr Duration observed_for = 500ms;
  constexpr Duration catch_up_max = 5s;
  if (loader_.local_facts().has_outdated_objects) return "has to restart";
  const Node& kernel = environment_.kernel();
  const auto is_catching_up = [&](const InstanceRoute& route) {
    const Machine* const machine = kernel.machine(route.id);
    return machine != nullptr && (kernel.participation(route.id) != Participation::Voting ||
                                  !hierarchy_unready_reason(*machine).empty());
  };
  if (since_adoption < catch_up_max &&
      std::ranges::any_of(environment_.tables().instances, is_catching_up))
    return "is catching up";
  return since_adoption < observed_for ? "runs the new code" : "";
}

IdentityGuard* RevisionControl::identity() {
  if (!environment_.guards_revisions()) return nullptr;
  if (identity_.refresh(*reconciler_.revision()) || !environment_.greeter().has_identity()) {
    const bool keeps_limit = environment_.tables().deployment.plugin_call_limit != Duration{} &&
                             setting_in(loader_.local_facts().own_settings, call_limit_setting) ==
                                 earlier_call_limit_shown;
    environment_.greeter().set_identity(identity_.claim(keeps_limit));
  }
  return &identity_;
}

const IdentityGuard& RevisionControl::identity_guard() {
  identity();
  return identity_;
}

void RevisionControl::poll() {
  if (RevisionControl::identity() == nullptr) return;
  // Before the first apply, nodes exchange reports only during a watch.
  losses_.objects_to_renew().empty() ? renewal_.poll() : reconciler_.watch();
  if (has_loss_marker_) review_lost_vote();
  const HistoryIds& ids = identity_.own().known;
  if (ids.empty() || ids == written_ids_) return timer_->start_after(ids.empty() ? 100ms : 1s);
  loader_.write_aside(
      [ids, directory = environment_.directory()] { return write_history_ids(directory, ids); },
      [this, ids](const Status& status) {
        if (status) written_ids_ = ids;
        timer_->start_after(1s);
      });
}

/// A marker that cannot be removed costs one needless abstention after the next start.
void RevisionControl::review_lost_vote() {
  if (!reconciler_.abstention().has_recovered()) return reconciler_.watch();
  has_loss_marker_ = false;
  const records::Record marker{environment_.directory(), records::Kind::LostRevision};
  loader_.write_aside([marker] { return marker.remove(); }, [](const Status& /*removed*/) {});
}

void RevisionControl::on_peer_greeted(PrincipalId peer, ByteView claim) {
  if (identity() == nullptr) return;
  Reader in{claim};  // Later releases may append to it.
  ClusterIdentity claimed;
  read_field(in, claimed);
  const bool has_claim = in.ok();
  Generation generation;
  if (has_claim && in.remaining() > 0) generation = {in.varint(), in.varint()};
  identity_.on_greeted(peer, has_claim ? std::optional{claimed} : std::nullopt, generation);
  // HistoryMonitor repeats a write that has failed.
  if (has_claim && !claimed.known.empty() && identity_.own().known.empty())
    static_cast<void>(record_known_cluster(environment_.directory()).ok());
}

bool RevisionControl::on_frame(PrincipalId from, ByteView frame) {
  const auto message =
      open_registry_frame(environment_.greeter(), from, environment_.self(), frame);
  if (message) reconciler_.on_message(from, *message);
  return message.has_value();
}

void RevisionControl::send(PrincipalId to, ByteView message) {
  send_sealed(environment_, to, message);
}

void RevisionControl::store(const RegistryState& state, Done done) {
  loader_.write_aside(
      [state, directory = environment_.directory()] {
        return write_revision_file(directory, state);
      },
      std::move(done));
}

void RevisionControl::adopt(SharedRevision revision, bool check_only, Done done) {
  const bool pins_builds = revision->documents.back().plugins.contains(all_pinned);
  loader_.adopt(std::move(revision), check_only, [=, this](const Status& status) {
    if (!check_only && status) environment_.mark(CoverageMark::RevisionAdopted);
    if (!check_only && status && pins_builds && loader_.local_facts().has_outdated_objects) {
      environment_.log(LogLevel::Warning, environment_.restart()
                                              ? "restarting, to give an object its new code"
                                              : "an object gets its new code at the next start");
    }
    if (!check_only && !status &&
        std::exchange(logged_, status.error().message) != status.error().message)
      environment_.log_with_data("cannot run the cluster's revision yet", ": " + logged_);
    done(status);
  });
}

void RevisionControl::request(const ChangePlanner& planner, bool applies,
                              const RevisionLoader::Planned& done) {
  const auto proceed = std::bind_front(&RevisionControl::plan, this, planner, applies, done);
  reconciler_.survey([=, this](const Survey& survey) {
    const auto has_other_builds = [&](const auto& node) {
      return node.second.plugins != survey.local.begin()->second.plugins;
    };
    if (std::ranges::none_of(survey.local, has_other_builds)) return proceed(survey);
    // The plan depends on the nodes' files, and one may have been copied since their last look.
    if (delayed_plans_.empty()) delay_->start_after(plugin_notice_time);
    delayed_plans_.emplace_back(proceed);
  });
}

void RevisionControl::plan(const ChangePlanner& planner, bool applies,
                           const RevisionLoader::Planned& done, const Survey& survey) {
  const auto planning = [=](const Revision& from, const DocumentReader& read) {
    return planner(from, survey, read);
  };
  loader_.plan(
      reconciler_.revision(), planning, applies, [=, this](const Result<ChangePlan>& plan) {
        if (!plan || !applies || !plan->is_new) return done(plan);
        reconciler_.submit(
            plan->next, [=](const Status& status) { status ? done(plan) : done(status.error()); });
      });
}

void RevisionControl::permit_member_change(InstanceId object, const PrincipalSet& members,
                                           MemberChanger::Permitted done) {
  // Earlier releases do not report what they have accepted, and 0.2.0 does not report at all.
  const auto is_of_earlier_release = [this](PrincipalId node) {
    return node != environment_.self() && environment_.is_linked(node) &&
           !identity_.has_claimed(node);
  };
  if (identity() == nullptr || std::ranges::any_of(members.members(), is_of_earlier_release))
    return done(true);
  member_gate_.await(object, members, std::move(done));
}

PrincipalSet RevisionControl::members_to_add(InstanceId object) const {
  const SharedRevision& current = reconciler_.revision();
  PrincipalSet nodes = current->returning_to(object);
  for (std::size_t i = current->steps_done; i < current->steps.size(); ++i) {
    const PlanStep& step = current->steps[i];
    if (step.kind == StepKind::AddMember && step.instance == object) nodes |= step.nodes;
  }
  return nodes;
}

bool RevisionControl::is_leaving(InstanceId object) const {
  const SharedRevision& current = reconciler_.revision();
  return current->step() != nullptr &&
         std::ranges::any_of(current->steps, [&](const PlanStep& step) {
           return step.kind == StepKind::RemoveMember && step.instance == object &&
                  step.nodes.contains(environment_.self());
         });
}

void RevisionControl::on_stored(const Revision& revision) {
  environment_.greeter().require_origin(revision.origin_digest);
  restorer_.clean_up(revision);
  invariants_.follow(revision);
  const PrincipalId self = environment_.self();
  std::string text = change_in_words(revision);
  if (text.empty()) text = "is applied";
  if (!revision.present().contains(self)) {
    environment_.mark(CoverageMark::NodeRemoved);
    text += ", and has removed this node";
  }
  text = "revision " + std::to_string(revision.number) + ' ' + text;
  if (std::exchange(logged_, text) == text) return;
  if (revision.failure.empty()) return environment_.log(LogLevel::Info, text);
  environment_.mark(CoverageMark::RevisionAbandoned);
  environment_.log_with_data(text, ": " + revision.failure);
}

void RevisionControl::add_to(dashboard::NodeReport& report) const {
  report.unapplied_plugins = loader_.local_facts().unapplied_plugins;
  const ChangeProgress progress = reconciler_.progress();
  report.revision = progress.revision->number;
  report.change = change_in_words(*progress.revision);
  report.revision_refused = !progress.problem.empty();
  if (progress.revision->failure.empty()) return;
  for (const InstanceId dapp : progress.revision->held_dapps()) {
    const std::string& name = progress.revision->instance(dapp)->name;
    report.conditions.push_back(dashboard::view_of_condition(
        {ConditionKind::Frozen, name,
         "DApp " + name +
             " takes no calls, because an abandoned change has reached only some of its parts. "
             "Apply the new or the previous file."},
        progress.revision->nodes[environment_.self().value].name));
  }
}

}  // namespace parley::revision
