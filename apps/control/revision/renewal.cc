// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/renewal.h"

#include "apps/control/repair/history_monitor.h"
#include "apps/control/revision/differences.h"
#include "apps/control/revision/revision_control.h"
#include "apps/service/coverage_mark.h"
#include "core/kernel/recovery/object_history.h"

namespace parley::revision {
namespace {

/// The intact voters take turns, so that rival proposals are rare.
constexpr Duration renewal_turn = 2s;
/// A Byzantine replica may keep claiming a loss, so the pause between renewals grows up to this.
constexpr Duration renewal_pause_max = std::chrono::hours{24};

PrincipalSet damaged_hosts(const ObjectEntry& object, const Survey& survey) {
  return nodes_listing(survey, &LocalFacts::lost, object.instance) & object.hosts();
}

/// Empty if there is none. `members` are those of the applied file.
std::string renewal_obstacle(const ObjectEntry& object, const PrincipalSet& members,
                             const Survey& survey) {
  const auto facts = survey.objects.find(object.instance);
  if (facts == survey.objects.end() || facts->second.members != members)
    return "its members differ from those of the applied file";
  if (object.is_byzantine() && object.instance.value > instance_number_max / 2)
    return "the remaining instance numbers are kept for `parley apply`";
  const PrincipalSet intact = members -
                              nodes_listing(survey, &LocalFacts::suspended, object.instance) -
                              damaged_hosts(object, survey);
  if (intact.size() < (object.is_byzantine() ? members.size() - faulty_max(members.size())
                                             : majority(members.size())))
    return object.is_byzantine() ? "too few of its members are intact"
                                 : "too few of its members are intact, so run `parley recover`";
  return DefinedObject{object, *object.plugins}.immovable_because();
}

Result<ChangePlan> plan_renewal(const Revision& current, const Survey& survey,
                                const DocumentReader& read) {
  const auto refuse = [](std::string why) { return Error{ErrorCode::Unavailable, std::move(why)}; };
  if (current.step() != nullptr) return ChangePlan{.next = current, .is_new = false};
  // The last document would bring back what an operator has cancelled.
  if (!current.failure.empty()) return refuse("the last change did not finish");
  PrincipalSet silent = current.present();
  for (const auto& [node, facts] : survey.local) silent.erase(node);
  if (!silent.empty())
    return refuse(current.names_of(silent) + " must run this release, and answer");
  // Until the first apply, each node runs the sources of its own host.
  const auto has_other_programs = [&](const auto& node) {
    return node.second.program_codes != survey.local.begin()->second.program_codes;
  };
  if (current.is_first() && std::ranges::any_of(survey.local, has_other_programs))
    return refuse("the nodes run different code for a program");
  const Result<Contents> running = compose(current, read);
  if (!running) return running.error();
  ChangeRequest request;
  std::string obstacle;
  for (const ObjectEntry& object : running->deployment.objects) {
    if (damaged_hosts(object, survey).empty()) continue;
    const std::string why =
        renewal_obstacle(object, current.instance(object.instance)->members, survey);
    if (why.empty()) {
      request.renews.push_back(object.name);
    } else {
      obstacle = "object " + object.name + ": " + why;
    }
  }
  if (request.renews.empty() && !obstacle.empty()) return refuse(obstacle);
  if (request.renews.empty()) return ChangePlan{.next = current, .is_new = false};
  return plan_document(current, current.documents.back(), request, survey, read);
}

}  // namespace

PrincipalSet nodes_listing(const Survey& survey, std::vector<InstanceId> LocalFacts::*list,
                           InstanceId instance) {
  PrincipalSet nodes;
  for (const auto& [node, facts] : survey.local) {
    if (std::ranges::contains(facts.*list, instance)) nodes.insert(node);
  }
  return nodes;
}

bool is_repaired_by_renewal(const Deployment& deployment, const Catalogue& catalogue) {
  bool is_needed = false;
  for (const ObjectEntry& entry : deployment.objects) {
    const DefinedObject object{entry, catalogue};
    if (entry.is_byzantine() || object.capabilities().declares(PARLEY_GUARANTEE_RECOVERS)) continue;
    if (!object.immovable_because().empty()) return false;
    is_needed = true;
  }
  return is_needed;
}

Renewal::Renewal(NodeEnvironment& environment, RevisionControl& revisions)
    : environment_(environment), revisions_(revisions) {}

void Renewal::poll() {
  Reconciler& reconciler = revisions_.reconciler();
  const Deployment& deployment = environment_.tables().deployment;
  const SharedRevision& current = reconciler.revision();
  const Survey survey = reconciler.last_survey();
  PrincipalSet damaged;
  for (const ObjectEntry& object : deployment.objects) {
    // A member that has not joined the history cannot tell whether its peers are intact or empty.
    const histories::ObjectHistory* const history =
        history_on(environment_.kernel(), object.instance);
    if (history != nullptr && history->state().stage == histories::Stage::Empty) continue;
    if (!object.is_byzantine() || environment_.now() >= renewed_at_ + pause_)
      damaged |= damaged_hosts(object, survey);
  }
  if (damaged.empty() || current->step() != nullptr) return due_at_.reset();
  const PrincipalSet voters =
      current->is_first() ? preferred_voters(deployment, survey.objects, {}) : current->voters;
  const std::vector<PrincipalId> order = (voters - damaged).members();
  const auto place = std::ranges::find(order, environment_.self());
  if (place == order.end() || is_requesting_) return;
  if (!due_at_) due_at_ = environment_.now() + (place - order.begin() + 1) * renewal_turn;
  if (environment_.now() < *due_at_) return;
  is_requesting_ = true;
  revisions_.request(plan_renewal, true, std::bind_front(&Renewal::on_planned, this));
}

void Renewal::on_planned(const Result<ChangePlan>& plan) {
  is_requesting_ = false;
  due_at_.reset();
  if (plan && plan->is_new) {
    logged_.clear();
    const Duration since = environment_.now() - std::exchange(renewed_at_, environment_.now());
    pause_ = since > 2 * renewal_pause_max
                 ? renewal_turn
                 : std::clamp(2 * pause_, renewal_turn, renewal_pause_max);
    environment_.mark(CoverageMark::RenewalBegun);
    environment_.log(LogLevel::Warning, "revision " + std::to_string(plan->next.number) +
                                            " renews the objects in which a member has lost data");
  } else if (!plan && std::exchange(logged_, plan.error().message) != plan.error().message) {
    environment_.log_with_data("a member has lost data, and its object cannot be renewed yet",
                               ": " + logged_);
  }
}

}  // namespace parley::revision
