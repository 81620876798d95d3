// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/running_change.h"

#include <algorithm>

namespace parley::revision {

Status excuse(Revision& revision, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (const std::optional<PrincipalId> node = revision.node(name)) {
      revision.excused.insert(*node);
    } else if (!std::ranges::contains(revision.nodes, name, &NodeRecord::name)) {
      return Error{ErrorCode::Configuration, "--without: expected one of " +
                                                 revision.names_of(revision.present()) +
                                                 ", found '" + name + "'"};
    }
  }
  return {};
}

bool repeats_change(const Revision& current, const ChangeRequest& request,
                    const Document& document) {
  const auto is_handed_over = [&](const std::string& name) {
    return std::ranges::any_of(current.steps, [&](const PlanStep& step) {
      const InstanceRecord* record = current.instance(step.instance);
      return step.kind == StepKind::Handover && record != nullptr && record->name == name;
    });
  };
  const Document& applied = current.documents.back();
  return applied.content == document.content && applied.members == document.members &&
         !request.changes_settings && std::ranges::all_of(request.renews, is_handed_over);
}

Result<ChangePlan> resume_change(const Revision& current, const ChangeRequest& request) {
  ChangePlan plan{current};
  if (Status known = excuse(plan.next, request.without); !known) return known.error();
  plan.is_new = plan.next.excused != current.excused;
  if (plan.is_new) ++plan.next.version;
  return plan;
}

Result<ChangePlan> supersede_change(
    const Revision& current, bool is_stuck,
    const std::function<Result<ChangePlan>(const Revision& abandoned)>& plan_from) {
  const std::string name = "revision " + std::to_string(current.number);
  // Scripts take this error code as a reason to try again later.
  const auto refuse = [&](const std::string& more) {
    return Error{ErrorCode::Unavailable, name + " is still being applied (" + current.step()->text +
                                             "); wait for it, or run `parley apply FILE --cancel`" +
                                             more};
  };
  const InstanceRecord* const successor = current.step()->kind == StepKind::Handover
                                              ? current.instance(current.step()->instance)
                                              : nullptr;
  const auto refuse_in_use = [&] {
    return refuse(". The new copy may already be in use, so " +
                  (successor == nullptr ? "no file can supersede it"
                                        : "only a file that deletes " + successor->name +
                                              " can supersede it, once it has stopped advancing"));
  };
  if (!current.is_abandonable() && (successor == nullptr || !is_stuck)) return refuse_in_use();
  if (!is_stuck) return refuse(". A corrected file supersedes it once it has stopped advancing");
  Revision abandoned = after_failure(current, "superseded");
  abandoned.version = current.version;
  Result<ChangePlan> plan = plan_from(abandoned);
  if (!plan)
    return refuse(". It is stuck, but this file cannot supersede it:\n" + plan.error().message);
  const auto deletes_source = [&](const PlanStep& step) {
    return step.kind == StepKind::Delete && step.instance == successor->predecessor;
  };
  if (!current.is_abandonable() && std::ranges::none_of(plan->next.steps, deletes_source))
    return refuse_in_use();
  std::string notice = "it abandons " + name + ", which is stuck at: " + current.step()->text;
  if (!current.is_abandonable())
    notice += ". Cancelling will not bring " + successor->name + " back";
  plan->warnings.push_back(notice);
  plan->losses.push_back(notice);
  return plan;
}

}  // namespace parley::revision
