// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/review_steps.h"

#include <algorithm>

#include "apps/control/revision/proof_review.h"
#include "core/kernel/dapp_factory.h"

namespace parley::revision {
namespace {

bool has_part_among(const DAppEntry& dapp, const std::set<std::string>& objects) {
  return std::ranges::any_of(dapp.parts, [&](const DAppEntry::Part& part) {
    return std::ranges::any_of(part.objects,
                               [&](const std::string& name) { return objects.contains(name); });
  });
}

/// Whether the change gives the state of this object or program to a successor or to new code.
bool is_switched(const Revision& next, InstanceId instance) {
  return (next.rollout && std::ranges::contains(next.rollout->instances, instance)) ||
         std::ranges::contains(next.instances, instance, &InstanceRecord::predecessor);
}

class ReviewPlanner {
 public:
  ReviewPlanner(const Revision& current, const Deployment& running, const Deployment& wanted,
                Revision& next)
      : current_(current), running_(running), wanted_(wanted), next_(next) {}

  /// The next revision, in which each DApp that stays has the document that defines it now.
  Revision with_running_dapps() const {
    Revision revision = next_;
    for (const DAppEntry& dapp : wanted_.dapps) {
      if (const InstanceRecord* const was = current_.instance(dapp.instance))
        revision.instance(dapp.instance)->document = was->document;
    }
    return revision;
  }

  void add_steps(const std::set<std::string>& changed) {
    std::vector<const DAppEntry*> dapps;
    for (const DAppEntry& dapp : wanted_.dapps) {
      if (!changed.contains(dapp.name)) continue;
      dapps.push_back(&dapp);
      for (const DAppEntry::Part& part : dapp.parts)
        parts_.insert(part.objects.begin(), part.objects.end());
    }
    std::vector<PlanStep> resumes;
    resumes.reserve(dapps.size());
    for (const DAppEntry* dapp : dapps) resumes.push_back(defer(*dapp));
    std::vector<PlanStep>& steps = next_.steps;
    const auto moves_part = [&](const PlanStep& step) {
      return step.kind == StepKind::Handover &&
             parts_.contains(next_.instance(step.instance)->name);
    };
    const auto index_after_adoption = std::ranges::count(steps, StepKind::Adopt, &PlanStep::kind);
    const bool moves_parts = std::ranges::any_of(steps, moves_part);
    const auto begin = moves_parts ? std::ranges::find_if(steps, moves_part) - steps.begin()
                                   : index_after_adoption;
    const auto end = moves_parts
                         ? steps.rend() - std::find_if(steps.rbegin(), steps.rend(), moves_part)
                         : index_after_adoption;
    insert(end, resumes);
    insert(begin, review_of_dapps(dapps));
    insert(index_after_adoption, review_of_others(changed));
  }

 private:
  void insert(std::ptrdiff_t index, const std::vector<PlanStep>& steps) {
    next_.steps.insert(next_.steps.begin() + index, steps.begin(), steps.end());
  }

  const InstanceRecord* running_dapp(const std::string& name) const {
    const InstanceRecord* const record = current_.current(name);
    return record != nullptr && dapp_of(running_, record->id) != nullptr ? record : nullptr;
  }

  /// Lets the running DApp of that name stay, and returns the step that ends this.
  PlanStep defer(const DAppEntry& dapp) {
    const InstanceId id = dapp.instance;
    const InstanceRecord* const was = running_dapp(dapp.name);
    if (was != nullptr && was->id == id) {
      next_.instance(id)->document = was->document;
      return {StepKind::Resume, "resume DApp " + dapp.name, id};
    }
    next_.instance(id)->stage = InstanceStage::Incoming;
    std::erase_if(next_.steps, [&](const PlanStep& step) {
      return step.instance == id || (was != nullptr && step.instance == was->id);
    });
    if (was == nullptr) return {StepKind::Resume, "start DApp " + dapp.name, id};
    std::erase(next_.deleted, was->id);
    next_.instances.push_back(*was);
    return {StepKind::Resume, "replace DApp " + dapp.name, id};
  }

  /// The nodes that take calls to these objects before or after the change.
  PrincipalSet callers_of(const std::set<std::string>& objects) const {
    PrincipalSet nodes;
    for (const Deployment* file : {&running_, &wanted_}) {
      for (const ObjectEntry& object : file->objects) {
        if (objects.contains(object.name)) nodes |= object.callers();
      }
    }
    return nodes & next_.present();
  }

  PlanStep review_of_object(const std::string& name) const {
    return {StepKind::Review, "check the state of object " + name, next_.current(name)->id,
            callers_of({name})};
  }

  /// Every DApp on the parts is held, because any procedure in progress can make them look wrong.
  std::vector<PlanStep> review_of_dapps(const std::vector<const DAppEntry*>& dapps) const {
    std::vector<PlanStep> steps;
    const PrincipalSet nodes = callers_of(parts_);
    const std::vector<InstanceId> held = current_.held_dapps();
    for (const InstanceRecord& record : next_.instances) {
      const DAppEntry* dapp = dapp_of(running_, record.id);
      if (dapp == nullptr) dapp = dapp_of(wanted_, record.id);
      if (dapp == nullptr || record.stage != InstanceStage::Current) continue;
      const bool is_held = std::ranges::contains(held, record.id);
      if (!is_held && !has_part_among(*dapp, parts_)) continue;
      steps.push_back({StepKind::Hold, "hold the calls to DApp " + record.name, record.id,
                       is_held ? PrincipalSet{} : nodes});
    }
    for (const std::string& part : parts_) {
      if (current_.instance(next_.current(part)->id) != nullptr)
        steps.push_back(review_of_object(part));
    }
    for (const DAppEntry* dapp : dapps) {
      steps.push_back(
          {StepKind::Review, "check the invariants of DApp " + dapp->name, dapp->instance, nodes});
    }
    return steps;
  }

  /// An instance that keeps its code needs no step, because that code preserves what held earlier.
  std::vector<PlanStep> review_of_others(const std::set<std::string>& changed) const {
    std::vector<PlanStep> steps;
    for (const std::string& name : changed) {
      const InstanceRecord* const record = next_.current(name);
      if (record == nullptr || parts_.contains(name) || !is_switched(next_, record->id)) continue;
      steps.push_back(running_.program(record->id) == nullptr
                          ? review_of_object(name)
                          : PlanStep{StepKind::Review, "check the state of program " + name,
                                     record->id, current_.nodes_in(NodeStage::Joined)});
    }
    return steps;
  }

  const Revision& current_;
  const Deployment& running_;
  const Deployment& wanted_;
  Revision& next_;
  std::set<std::string> parts_;  ///< Of the DApps whose invariants are checked.
};

/// An abandoned rollout leaves the nodes with different code, so this asks for one node of each.
Result<std::set<std::string>> changed_on_any_node(const Revision& next,
                                                  const DocumentReader& read) {
  std::map<std::uint64_t, PrincipalSet> by_document{{next.documents.size() - 2, {}}};
  const CodeRollout rollout = next.rollout.value_or(CodeRollout{});
  for (const auto& [node, document] : rollout.behind)
    by_document.emplace(document, PrincipalSet{node});
  std::set<std::string> names;
  for (const auto& [document, nodes] : by_document) {
    Result<std::set<std::string>> changed =
        ProofReview{next, read, read, nodes}.changed_instances();
    if (!changed) return changed;
    names.merge(*changed);
  }
  return names;
}

}  // namespace

Status add_review_steps(const Revision& current, const Contents& running,
                        const DocumentReader& read, Revision& next) {
  const Result<Contents> wanted = read(next.documents.back());
  if (!wanted) return wanted.error();
  ReviewPlanner planner{current, running.deployment, wanted->deployment, next};
  if (wanted->assumptions == nullptr) return {};
  std::set<std::string> names;
  for (const InstanceId dapp : current.held_dapps()) names.insert(current.instance(dapp)->name);
  // After an abandoned change, a DApp may differ from the previous file or from the one it runs.
  for (const Revision& compared : {next, planner.with_running_dapps()}) {
    Result<std::set<std::string>> changed = changed_on_any_node(compared, read);
    if (!changed) return changed.error();
    names.merge(*changed);
  }
  planner.add_steps(names);
  return {};
}

Status require_review_steps(const Revision& next, const DocumentReader& read) {
  if (next.has_step(StepKind::Review)) return {};
  const Result<std::set<std::string>> changed = changed_on_any_node(next, read);
  const Result<Contents> wanted = read(next.documents.back());
  if (!changed || !wanted) return changed ? wanted.error() : changed.error();
  const auto needs_step = [&](const std::string& name) {
    const InstanceId id = next.current(name)->id;
    return dapp_of(wanted->deployment, id) != nullptr || is_switched(next, id);
  };
  if (std::ranges::none_of(*changed, needs_step)) return {};
  return Error{ErrorCode::Configuration, std::string{review_needs_release}};
}

}  // namespace parley::revision
