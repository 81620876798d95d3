// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/change_plan.h"

#include <algorithm>
#include <utility>

namespace parley {
namespace {

class ChangePlanner {
 public:
  ChangePlanner(const Revision& current, Revision wanted, const ChangeOptions& options)
      : current_(current), options_(options), unused_(options), plan_{std::move(wanted)} {}

  Result<ChangePlan> run() && {
    plan_.next.next_node = current_.next_node;
    plan_.next.next_instance = current_.next_instance;
    plan_nodes();
    for (auto& [name, instance] : plan_.next.instances) plan_instance(name, instance);
    for (const auto& [name, instance] : current_.instances) {
      if (plan_.next.instances.contains(name)) continue;
      require_deletion(name, "the file no longer lists it");
      plan_.steps.push_back({ChangeAction::Delete, name});
    }
    // An absent name is accepted, so that a finished removal can be repeated.
    for (const std::string& name : unused_.deletions) {
      if (plan_.next.instances.contains(name))
        refuse(name, "--delete names it, but the file keeps it");
    }
    for (const std::string& name : unused_.renewals)
      refuse(name, "--renew expects a running object that the file keeps");
    if (!refusals_.empty()) return Error{ErrorCode::Configuration, refusals_};
    std::ranges::stable_sort(plan_.steps, {}, &ChangeStep::action);
    plan_.next.number = current_.number + (plan_.steps.empty() ? 0U : 1U);
    return std::move(plan_);
  }

 private:
  void plan_nodes() {
    for (auto& [name, node] : plan_.next.nodes) {
      const auto was = current_.nodes.find(name);
      if (was == current_.nodes.end()) {
        node.number = plan_.next.next_node++;
        plan_.steps.push_back({ChangeAction::AddNode, name});
        continue;
      }
      node.number = was->second.number;
      if (node.address != was->second.address)
        plan_.steps.push_back({ChangeAction::ChangeAddress, name});
    }
    for (const auto& [name, node] : current_.nodes) {
      if (!plan_.next.nodes.contains(name)) plan_.steps.push_back({ChangeAction::RemoveNode, name});
    }
  }

  void plan_instance(const std::string& name, Revision::Instance& now) {
    const auto found = current_.instances.find(name);
    if (found == current_.instances.end()) return start({ChangeAction::Start, name}, now);
    const Revision::Instance& was = found->second;
    now.number = was.number;
    if (was.kind == Revision::Kind::Object && now.kind == was.kind)
      return plan_object(name, was, now);
    if (was == now) return;
    // The state of a DApp is in its objects.
    if (was.kind != Revision::Kind::DApp) require_deletion(name, "it would start empty");
    start({ChangeAction::Replace, name}, now);
  }

  void plan_object(const std::string& name, const Revision::Instance& was,
                   Revision::Instance& now) {
    const bool renews = unused_.renewals.erase(name) != 0;
    if (!renews && was == now) return;
    const Capabilities source{was.backend.name, was.guarantees};
    const Capabilities successor{now.backend.name, now.guarantees};
    if (!renews && was.code == now.code && was.backend == now.backend && was.store == now.store &&
        source.has(Capability::MembershipChange)) {
      return plan_.steps.push_back({ChangeAction::Reconfigure, name});
    }
    require_whole_state(name, "from backend " + was.backend.name, source);
    require_whole_state(name, "to backend " + now.backend.name, successor);
    ChangeStep step{was.code == now.code ? ChangeAction::HandOver : ChangeAction::HandOverPaused,
                    name};
    for (const CapabilityName& each : capability_names()) {
      // A handover provides these two for every backend that can take part in one.
      if (each.capability == Capability::MembershipChange || each.capability == Capability::Repair)
        continue;
      if (source.has(each.capability) && !successor.has(each.capability))
        step.lost.push_back(each.capability);
    }
    start(std::move(step), now);
  }

  void start(ChangeStep step, Revision::Instance& instance) {
    instance.number = plan_.next.next_instance++;
    if (instance.number > options_.instance_max)
      refuse(step.name, "the cluster has used all of its instance numbers");
    plan_.steps.push_back(std::move(step));
  }

  void require_whole_state(const std::string& name, const std::string& direction,
                           const Capabilities& backend) {
    if (backend.has(Capability::WholeState)) return;
    refuse(name, "a handover " + direction + " is impossible, because " +
                     std::string{backend.reason_against(Capability::WholeState)} +
                     (backend.has(Capability::Export)
                          ? "; use `parley objects export` and `parley objects import`"
                          : "; copy the data to a new object with a client"));
  }

  void require_deletion(const std::string& name, const std::string& reason) {
    if (unused_.deletions.erase(name) == 0)
      refuse(name, reason + "; confirm with `--delete " + name + "`");
  }

  void refuse(const std::string& name, const std::string& reason) {
    refusals_ += (refusals_.empty() ? "'" : "\n'") + name + "': " + reason;
  }

  const Revision& current_;
  const ChangeOptions& options_;
  ChangeOptions unused_;  ///< The names that no step has needed yet.
  ChangePlan plan_;
  std::string refusals_;
};

}  // namespace

Result<ChangePlan> plan_change(const Revision& current, Revision wanted,
                               const ChangeOptions& options) {
  return ChangePlanner{current, std::move(wanted), options}.run();
}

}  // namespace parley
