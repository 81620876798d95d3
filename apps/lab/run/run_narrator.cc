// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/run_narrator.h"

#include "apps/lab/world/program_checks.h"
#include "apps/text/comma_separated.h"

namespace parley {
namespace {

/// The links are compared pairwise after every alarm, which is too slow for more nodes than this.
constexpr std::uint32_t nodes_with_shown_links_max = 64;

std::vector<ProgramNarrator> program_narrators(const RunContext& run) {
  std::vector<ProgramNarrator> narrators;
  const Simulator& simulator = run.simulator;
  if (!simulator.options().narrates_programs()) return narrators;
  const auto add = [&](const CheckedProgram& program, bool is_checked) {
    narrators.emplace_back(program, run.tables.instance(program.instance())->id, is_checked);
  };
  for (const auto& program : simulator.programs().programs)
    add(*program, simulator.options().invariants);
  for (const auto& program : simulator.programs().without_properties) add(*program, false);
  return narrators;
}

std::set<InstanceId> narrated_instances(const std::vector<ProgramNarrator>& programs) {
  std::set<InstanceId> instances;
  for (const ProgramNarrator& program : programs) instances.insert(program.instance());
  return instances;
}

/// `12.345 ms`
std::string virtual_time_text(Duration time) {
  const std::string fraction = std::to_string(1'000 + time / 1us % 1'000).substr(1);
  return std::to_string(time / 1ms) + '.' + fraction + " ms";
}

}  // namespace

RunNarrator::RunNarrator(const RunContext& run)
    : run_(run),
      programs_(program_narrators(run)),
      nodes_(run.tables, narrated_instances(programs_)),
      lanes_(run.world.nodes_count()) {}

void RunNarrator::on_step(PrincipalId node, const NodeInput& input,
                          const std::vector<std::uint64_t>& /*chosen*/, const NodeOutput& output) {
  if (run_.faulty.contains(node)) return;
  latest_node_ = node;
  latest_event_ = run_.world.events();
  Pending pending;
  std::vector<NodeOutput::Noted> notes = output.notes;
  const auto* arrived = std::get_if<Arrived>(&input);
  // As in ProgramChecks, the state of a node on a damaged or foreign disk does not count.
  const bool is_ignored = run_.storage.must_refuse(node) || run_.storage.is_stray(node);
  for (ProgramNarrator& program : programs_) {
    const Role* role = role_in(run_.world.machine(node, program.instance()));
    if (role == nullptr) continue;
    if (arrived != nullptr && arrived->frame.instance == program.instance() &&
        run_.faulty.contains(arrived->frame.issuer))
      program.learn(arrived->frame.type, arrived->frame.record);
    for (ProgramNarrator::Firing& firing : program.take_firings(*role, notes)) {
      if (!is_ignored && program.has_member(node))
        pending.firings.emplace_back(&program, std::move(firing));
    }
  }
  const Node* kernel = run_.world.kernel(node);
  pending.outside = nodes_.describe(
      {kernel == nullptr ? run_.tables : kernel->tables(), node, input, output, notes});
  lanes_[node.value].pending.push_back(std::move(pending));
}

void RunNarrator::on_step_durable(PrincipalId node) {
  if (!run_.faulty.contains(node) && !has_violation_) add_oldest_pending(node);
}

void RunNarrator::add_oldest_pending(PrincipalId node) {
  std::deque<Pending>& queue = lanes_[node.value].pending;
  PARLEY_ASSERT(!queue.empty());
  Pending pending = std::move(queue.front());
  queue.pop_front();
  // What a program's firings have led to, such as a decision, belongs to the last of them.
  const bool is_effect = pending.outside && pending.outside->title.empty();
  if (pending.outside && !is_effect) add(node, *std::move(pending.outside));
  std::vector<mommie::check::StoryStep> steps;
  for (const auto& [program, firing] : pending.firings) {
    if (auto step = program->describe(node, firing)) steps.push_back(*std::move(step));
  }
  if (is_effect) {
    mommie::check::StoryStep& last = steps.empty() ? steps.emplace_back() : steps.back();
    if (last.title.empty()) last.title = "continues";
    const auto append = [](auto& to, const auto& more) {
      to.insert(to.end(), more.begin(), more.end());
    };
    append(last.said, pending.outside->said);
    append(last.outputs, pending.outside->outputs);
    append(last.details, pending.outside->details);
  }
  for (mommie::check::StoryStep& step : steps) add(node, std::move(step));
}

void RunNarrator::on_crashed(PrincipalId node) {
  mommie::check::StoryStep step{.title = "goes down"};
  const auto lost =
      std::ranges::count_if(std::exchange(lanes_[node.value].pending, {}),
                            [](const Pending& one) { return one.outside || !one.firings.empty(); });
  if (lost > 0) {
    step.details.emplace_back(
        "loses", count_text(static_cast<std::uint64_t>(lost), "step") + " that it had not synced");
  }
  for (ProgramNarrator& program : programs_) {
    if (!program.has_member(node)) continue;
    for (std::string& change : program.crash(node)) step.changes.push_back(std::move(change));
  }
  add(node, std::move(step));
}

void RunNarrator::on_logged(PrincipalId node, const std::string& message) {
  add(node, {.title = "logs: " + message});
}

void RunNarrator::on_fault(PrincipalId node, const std::string& what) {
  add(node, {.title = "suffers " + what});
}

void RunNarrator::on_exited(PrincipalId node, const Error& reason) {
  add(node, {.title = "exits: " + reason.message});
}

/// Partitions and pauses begin and end in alarms, and nothing else reports them.
void RunNarrator::on_alarm(std::uint64_t /*token*/) {
  if (lanes_.size() > nodes_with_shown_links_max) return;
  for (PrincipalId node{0}; node.value < lanes_.size(); ++node.value) {
    Lane& lane = lanes_[node.value];
    const Duration until = run_.world.paused_until(node);
    if (std::exchange(lane.paused_until, until) < until && until > run_.world.now())
      add(node, {.title = "pauses until " + virtual_time_text(until)});
    std::vector<std::string> unreachable;
    for (PrincipalId peer{0}; peer.value < lanes_.size(); ++peer.value) {
      if (peer != node && run_.world.network().blocked(node, peer))
        unreachable.push_back(run_.name(peer));
    }
    if (unreachable == lane.unreachable) continue;
    add(node, {.title = unreachable.empty() ? "can reach all nodes again"
                                            : "cannot reach " + comma_separated(unreachable)});
    lane.unreachable = std::move(unreachable);
  }
}

void RunNarrator::on_violation() {
  // Some checks run on a step before it is durable, and the diagram must include that step.
  while (latest_event_ == run_.world.events() && !lanes_[latest_node_.value].pending.empty())
    add_oldest_pending(latest_node_);
  has_violation_ = true;
}

void RunNarrator::add(PrincipalId node, mommie::check::StoryStep step) {
  if (has_violation_) return;
  step.member = run_.name(node);
  step.remark.insert(0, virtual_time_text(run_.world.now()) + (step.remark.empty() ? "" : ", "));
  if (story_.steps.size() < RunStory::steps_max / 2) return story_.steps.push_back(std::move(step));
  last_steps_.push_back(std::move(step));
  if (last_steps_.size() <= RunStory::steps_max / 2) return;
  last_steps_.pop_front();
  ++omitted_;
}

RunStory RunNarrator::take_story() {
  if (omitted_ > 0)
    story_.steps.push_back({.title = "The diagram omits " + count_text(omitted_, "step") + '.'});
  std::ranges::move(last_steps_, std::back_inserter(story_.steps));
  return std::move(story_);
}

}  // namespace parley
