// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/change_operator.h"

#include "core/kernel/recovery/guard.h"

namespace parley::changes {

ChangeOperator::ChangeOperator(const ChangingCluster& cluster, std::uint64_t seed)
    : cluster_(cluster),
      prng_(seed ^ 0x6170706C),
      requests_(cluster.script.requests().begin(), cluster.script.requests().end()),
      next_attempt_(draw_up_to(prng_, cluster.plan.tick * cluster.plan.hurt_ticks / 2)) {}

void ChangeOperator::poll() {
  if (requests_.empty()) return renew_damaged();
  if (is_requesting_ || cluster_.world.now() < next_attempt_) return;
  const revision::Revision& latest = cluster_.nodes.latest();
  const auto is_trusted = [&](PrincipalId node) {
    const Deployment& deployment = cluster_.nodes.version(node).tables->deployment;
    return (revision::electorate_of(deployment, latest.voters).trusted & latest.present())
        .contains(node);
  };
  if (!node_ || !is_trusted(*node_)) node_ = cluster_.draw_node(prng_, is_trusted);
  if (!node_) return;
  // A command that failed or was interrupted may still have been decided.
  if (latest.number > handled_) return await_change();
  request();
}

void ChangeOperator::request() {
  is_requesting_ = true;
  revision::ChangeRequest change = requests_.front();
  refused_.for_each([&](PrincipalId node) {
    if (keeps_off(node)) change.without.push_back(cluster_.nodes.latest().names_of({node}));
  });
  cluster_.nodes.request(
      *node_, cluster_.nodes.planner_for(change), [this](const Result<std::uint64_t>& number) {
        is_requesting_ = false;
        if (number && *number > handled_) return;
        node_.reset();
        next_attempt_ = cluster_.world.now() + draw_up_to(prng_, 300ms);
        last_answer_ = number ? "there is nothing to change" : number.error().message;
        if (number && *number == handled_ && cluster_.nodes.latest().failure.empty())
          requests_.pop_front();
      });
}

void ChangeOperator::await_change() {
  revision::Reconciler& reconciler = cluster_.nodes.reconciler(*node_);
  reconciler.watch();
  const revision::ChangeProgress progress = reconciler.progress();
  last_answer_ = progress.detail + progress.problem;
  if (!progress.is_settled || progress.revision == nullptr || progress.revision->number <= handled_)
    return;
  removed_ = progress.revision->nodes_in(revision::NodeStage::Removed);
  handled_ = progress.revision->number;
  last_answer_ = progress.revision->failure;
  node_.reset();
  if (progress.revision->failure.empty()) requests_.pop_front();
}

void ChangeOperator::renew_damaged() {
  std::vector<std::string> names;
  for (const revision::InstanceRecord& each : cluster_.nodes.latest().instances) {
    const auto has_lost = [&](PrincipalId node) {
      const RecoveryGuard* const guard = cluster_.world.kernel(node)->recovery_guard();
      return guard != nullptr && guard->has_lost(each.id);
    };
    if (std::ranges::any_of(cluster_.nodes.running(), has_lost)) names.push_back(each.name);
  }
  if (names.empty()) return;
  ++repairs_;
  requests_.push_back({.content = cluster_.script.requests().back().content, .renews = names});
}

void ChangeOperator::on_crashed(PrincipalId node) {
  if (node_ != node) return;
  node_.reset();
  is_requesting_ = false;
}

std::string ChangeOperator::problem_of(PrincipalId node) const {
  if (!cluster_.runs(node)) return "does not run";
  const revision::Revision& latest = cluster_.nodes.latest();
  const revision::ChangeProgress progress = cluster_.nodes.reconciler(node).progress();
  const Tables& tables = *cluster_.nodes.version(node).tables;
  if (!progress.problem.empty()) return progress.problem;
  if ((progress.revision == nullptr ? 0 : progress.revision->version) < latest.version ||
      tables.instances.size() != latest.instances.size())
    return "runs an earlier revision";
  const Node& kernel = *cluster_.world.kernel(node);
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(node)) continue;
    if (const std::string* why = kernel.suspension(route.id))
      return "has suspended " + route.name + ": " + *why;
    if (kernel.participation(route.id) != Participation::Voting)
      return "does not vote in " + route.name;
  }
  return {};
}

std::string ChangeOperator::unfinished() const {
  const revision::Revision& latest = cluster_.nodes.latest();
  std::string text;
  if (!requests_.empty()) {
    text =
        " applying " + requests_.front().content + " (revision " + std::to_string(latest.number) +
        (latest.step() == nullptr ? "" : ", " + latest.step()->text) + ": " + last_answer_ + ");";
  }
  (latest.present() - cluster_.faulty).for_each([&](PrincipalId node) {
    if (const std::string problem = problem_of(node); !problem.empty())
      text += " node " + latest.names_of({node}) + ' ' + problem + ';';
  });
  return text;
}

}  // namespace parley::changes
