// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/change_operator.h"

#include "apps/control/repair/lost_logs.h"
#include "apps/control/revision/revision_control.h"

namespace parley::changes {

ChangeOperator::ChangeOperator(RunContext& run)
    : run_(run), next_attempt_(draw_up_to(prng_, run.ticks(run.plan.hurt_ticks) / 2)) {
  const std::vector<revision::ChangeRequest>& all = run.script->requests();
  for (std::size_t i = 0; i < all.size(); ++i)
    requests_.push_back({all[i], i + 1, run.script->added_by(i)});
  if (!run.plan.has_operator || !run.simulator.has_users_plugins()) return;
  // Under the same version, under a new one, or both. Some runs then return to the first build.
  const std::array<std::vector<std::uint8_t>, 4> sequences{{{1}, {2}, {1, 2}, {1, 0}}};
  for (const std::uint8_t upgrades : sequences.at(run.seed % sequences.size()))
    requests_.push_back({{all.back().content}, all.size(), {}, upgrades});
}

void ChangeOperator::prepare_hosts(Change& change) {
  for (const PrincipalId node : std::exchange(change.added, {}).members()) {
    give_file(node, change.document);
    if (run_.simulator.options().operator_mutation != OperatorMutation::AnyNodeFounds)
      run_.nodes.machine(node).earlier_nodes = run_.latest.principal_names();
    for (const PrincipalId earlier : removed_.members()) {
      if (run_.plan.has_operator && run_.name(earlier) == run_.name(node))
        run_.world.disk(node) = run_.world.disk(earlier);
    }
    run_.hosts.schedule(draw_up_to(prng_, 500ms), [this, node] { run_.nodes.release(node); });
  }
  const std::optional<std::uint8_t> upgrades = std::exchange(change.build, std::nullopt);
  if (!upgrades) return;
  for (PrincipalId node{0}; node.value < run_.world.nodes_count(); ++node.value)
    run_.nodes.machine(node).files.build = {*upgrades};
  run_.narrate(PrincipalId{0}, "operator: all hosts get plugin build " + std::to_string(*upgrades));
  ++run_.notes["apply_plugin_upgraded"];
}

void ChangeOperator::give_file(PrincipalId node, std::size_t document) {
  run_.nodes.machine(node).files.document = document;
  run_.nodes.machine(node).has_first_keys = false;
}

PrincipalSet ChangeOperator::known_down() const {
  PrincipalSet nodes = run_.absent;
  for (const PrincipalId node : run_.latest.present().members()) {
    if (run_.nodes.machine(node).exit) nodes.insert(node);
  }
  return nodes & run_.latest.present();
}

void ChangeOperator::complete() {
  run_.document = requests_.front().document;
  requests_.pop_front();
  run_.latest.present().for_each([&](PrincipalId node) { give_file(node, run_.document); });
}

void ChangeOperator::poll() {
  if (requests_.empty()) return renew_damaged();
  if (is_requesting_ || run_.world.now() < next_attempt_) return;
  const revision::Revision& latest = run_.latest;
  prepare_hosts(requests_.front());
  const auto is_trusted = [&](PrincipalId node) {
    // A host outside the cluster, or on a wrong directory, would plan for another cluster.
    if (run_.storage.is_stray(node) ||
        (latest.number > 0 && run_.nodes.tables_of(node).deployment.revision == 0))
      return false;
    const Deployment& deployment = run_.nodes.tables_of(node).deployment;
    return (revision::electorate_of(deployment, latest.voters).trusted & latest.present())
        .contains(node);
  };
  if (!node_ || !is_trusted(*node_)) node_ = run_.draw_node(prng_, is_trusted);
  if (!node_) return;
  if (latest.number == giving_up_.first && latest.is_abandonable() && !latest.is_cancelling)
    return giving_up_.second ? request(true) : cancel();
  // A command that failed or was interrupted may still have been decided.
  const bool must_excuse = latest.step() != nullptr && !latest.excused.includes(known_down());
  if (latest.number > handled_ && !must_excuse) return await_change();
  request(false);
}

void ChangeOperator::cancel() {
  is_requesting_ = true;
  run_.narrate(*node_, "operator: apply --cancel");
  run_.nodes.control(*node_).revisions()->reconciler().cancel([this](const Status& status) {
    is_requesting_ = false;
    node_.reset();
    next_attempt_ = run_.world.now() + draw_up_to(prng_, 300ms);
    if (!status) last_answer_ = status.error().message;
  });
}

/// A request that `supersedes` has the same file with a corrected setting.
void ChangeOperator::request(bool supersedes) {
  is_requesting_ = true;
  revision::ChangeRequest change = requests_.front().request;
  change.changes_settings = supersedes;
  // The plan would show a build that nobody meant to apply, so the operator puts the right one
  // back.
  for (PrincipalId node{0}; node.value < run_.world.nodes_count(); ++node.value)
    run_.nodes.machine(node).files.build.is_altered = false;
  known_down().for_each([&](PrincipalId node) { change.without.push_back(run_.name(node)); });
  run_.narrate(
      *node_,
      "operator: apply " + change.content +
          (change.without.empty() ? "" : " --without " + run_.latest.names_of(known_down())));
  run_.nodes.control(*node_).revisions()->request(
      planner_for(change), true, [this, supersedes](const Result<revision::ChangePlan>& plan) {
        is_requesting_ = false;
        if (plan && supersedes) ++run_.notes["apply_superseded"];
        if (plan && plan->next.number > handled_) return;
        node_.reset();
        next_attempt_ = run_.world.now() + draw_up_to(prng_, 300ms);
        last_answer_ = plan ? "there is nothing to change" : plan.error().message;
        if (plan && plan->next.number == handled_ && run_.latest.failure.empty()) complete();
      });
}

void ChangeOperator::await_change() {
  revision::Reconciler& reconciler = run_.nodes.control(*node_).revisions()->reconciler();
  reconciler.watch();
  const revision::ChangeProgress progress = reconciler.progress();
  last_answer_ = progress.detail + progress.problem;
  if (prng_.below(200) == 0) node_.reset();  // The command times out, and is repeated elsewhere.
  if (!progress.is_settled || progress.revision->number <= handled_) return;
  handled_ = progress.revision->number;
  last_answer_ = progress.revision->failure;
  node_.reset();
  // The cluster may have made this revision itself, to renew an object.
  if (progress.revision->failure.empty() &&
      progress.revision->documents.back().content == requests_.front().request.content)
    complete();
  // The clients of a DApp need time to meet what an abandoned change has left.
  const bool lingers =
      !progress.revision->failure.empty() && !run_.current->deployment.dapps.empty();
  if (run_.plan.has_operator || lingers)
    next_attempt_ = run_.world.now() + draw_up_to(prng_, 1500ms);
  for (const PrincipalId node :
       (progress.revision->nodes_in(revision::NodeStage::Removed) - removed_).members()) {
    removed_.insert(node);
    run_.nodes.hold(node);
    run_.storage.forget(node);
  }
}

void ChangeOperator::renew_damaged() {
  std::vector<std::string> names;
  for (const revision::InstanceRecord& each : run_.latest.instances) {
    const auto has_lost = [&](PrincipalId node) {
      return std::ranges::contains(run_.nodes.control(node).losses().objects_to_renew(), each.id);
    };
    if (std::ranges::any_of(run_.nodes.running(), has_lost)) names.push_back(each.name);
  }
  const bool has_failed = !run_.latest.failure.empty();
  awaits_renewal_ = !names.empty() || run_.latest.step() != nullptr;
  if (!has_failed && (run_.latest.step() == nullptr || run_.latest.number != giving_up_.first))
    return;
  requests_.push_back(
      {{.content = run_.script->requests().back().content, .renews = names}, run_.document});
}

void ChangeOperator::on_crashed(PrincipalId node) {
  if (node_ != node) return;
  node_.reset();
  is_requesting_ = false;
}

std::string ChangeOperator::problem_of(PrincipalId node) const {
  if (!run_.world.alive(node)) {
    const std::optional<Error>& exit = run_.nodes.machine(node).exit;
    return exit ? "has exited: " + exit->message : "does not run";
  }
  const revision::Revision& latest = run_.latest;
  const revision::ChangeProgress progress =
      run_.nodes.control(node).revisions()->reconciler().progress();
  const Tables& tables = run_.nodes.tables_of(node);
  if (!progress.problem.empty()) return progress.problem;
  if (progress.revision->version < latest.version ||
      tables.instances.size() != latest.instances.size())
    return "runs an earlier revision";
  const Node& kernel = *run_.world.kernel(node);
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(node)) continue;
    if (const std::string* why = kernel.suspension(route.id))
      return "has suspended " + route.name + ": " + *why;
    if (run_.nodes.participation(node, route.id) != Participation::Voting)
      return "does not vote in " + route.name;
  }
  return {};
}

std::string ChangeOperator::unfinished() const {
  const revision::Revision& latest = run_.latest;
  std::string text;
  if (!requests_.empty()) {
    text = " applying " + requests_.front().request.content + " (revision " +
           std::to_string(latest.number) +
           (latest.step() == nullptr ? "" : ", " + latest.step()->text) + ": " + last_answer_ +
           ");";
  }
  (latest.present() - run_.faulty).for_each([&](PrincipalId node) {
    if (const std::string problem = problem_of(node); !problem.empty())
      text += " node " + latest.names_of({node}) + ' ' + problem + ';';
  });
  return text;
}

}  // namespace parley::changes
