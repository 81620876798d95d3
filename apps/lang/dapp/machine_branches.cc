// SPDX-License-Identifier: Apache-2.0
//
// Explicit pull, invoke and push. A call has at most one branch on each object. A branch that is
// missing from RunningCall::branches is dead: invokes on it give the least value, and its push is
// Stale.
#include <algorithm>

#include "apps/lang/dapp/machine.h"
#include "core/objects/large_values.h"
#include "core/objects/session_object.h"

namespace parley::dapp {
namespace {

constexpr std::uint32_t redirects_max = 3;

}  // namespace

void DAppMachine::pull(RunningCall& call, PrincipalId node, Effects& effects) {
  // Callers are on all nodes, so a pull follows the leader instead of replacing it.
  ask(call, Stage::Pulling, node,
      {.port = port_pull, .value = encode_call(PullCall{.moves_owner = false})}, effects);
}

void DAppMachine::invoke(RunningCall& call, Stage stage, ByteView method, Effects& effects) {
  Bytes logged = plain_method(method);
  // A backend would answer Stale, which tells the procedure to try again.
  if (logged.size() > logged_method_size_max) {
    return stop(call,
                call.step().text + " was rejected: a method of " + std::to_string(logged.size()) +
                    " bytes exceeds the limit of " + std::to_string(logged_method_size_max) +
                    " bytes for one invoke",
                effects);
  }
  const auto found = call.branches.find(call.at.object);
  if (found == call.branches.end()) return skip(call, effects);
  OpenBranch& branch = found->second;
  const bool wants_result = stage == Stage::Invoking;
  ask(call, stage, branch.node,
      {.port = port_invoke,
       .branch = branch.id,
       .number = ++branch.requests,
       .value = encode_call(InvokeCall{branch.id, std::move(logged), wants_result})},
      effects);
}

void DAppMachine::push(RunningCall& call, Effects& effects) {
  const auto found = call.branches.find(call.at.object);
  // A push without an invoke is Stale.
  if (found == call.branches.end() || found->second.requests == 0) return skip(call, effects);
  OpenBranch& branch = found->second;
  // A backend pushes reads even after the object has changed. In the model, Ok means that nothing
  // was committed since the pull. An empty method, which is no read and changes nothing, makes the
  // backend check exactly that.
  if (!branch.writes) return invoke(call, Stage::Guarding, {}, effects);
  ask(call, Stage::Pushing, branch.node,
      {.port = port_push,
       .branch = branch.id,
       .number = ++branch.requests,
       .value = encode_call(PushCall{branch.id})},
      effects);
}

/// Answers a step on a dead branch from a timer, so that a loop of such steps cannot recurse.
void DAppMachine::skip(RunningCall& call, Effects& effects) {
  call.stage = Stage::Skipping;
  effects.push_back(SetTimer{step_timer(call), Duration{0}, Duration{0}});
}

void DAppMachine::on_outcome(RunningCall& call, const Outcome& outcome, Effects& effects) {
  if (call.stage == Stage::Pulling) return on_pulled(call, outcome, effects);
  if (call.stage == Stage::Pushing) return on_pushed(call, outcome, effects);
  on_invoked(call, outcome, effects);
}

/// The node that was asked has not answered in time, or the step is on a dead branch.
void DAppMachine::on_silence(RunningCall& call, Effects& effects) {
  if (call.stage != Stage::Pulling) {
    const bool may_commit = call.stage == Stage::Pushing;
    // The push may have been lost. If it is only late, this makes it fail.
    if (may_commit) close_branch(call, call.at.object, effects);
    return on_outcome(call, {.kind = may_commit ? OutcomeKind::Unknown : OutcomeKind::Stale},
                      effects);
  }
  LeaderSearch& search = searches_.at(call.at.object);
  search.silent = call.asked;
  ++search.next;
  resume(call, ado::AnswerStatus::NoQuorum, effects);
}

void DAppMachine::on_pulled(RunningCall& call, const Outcome& outcome, Effects& effects) {
  if (outcome.kind == OutcomeKind::Ok) {
    LeaderSearch& search = searches_.at(call.at.object);
    search.silent.reset();
    search.next = static_cast<std::size_t>(std::ranges::find(search.hosts, call.asked) -
                                           search.hosts.begin());
    call.branches[call.at.object] = {.node = call.asked, .id = outcome.branch};
    return resume(call, ado::AnswerStatus::Ok, effects);
  }
  if (const std::optional<PrincipalId> node = next_node_to_pull(call, outcome)) {
    ++call.redirects;
    return pull(call, *node, effects);
  }
  if (call.asked != self_) ++searches_.at(call.at.object).next;
  resume(call,
         outcome.kind == OutcomeKind::Preempted ? ado::AnswerStatus::Preempted
                                                : ado::AnswerStatus::NoQuorum,
         effects);
}

/// A standby hears nothing about the leader, or names one that is gone. It then asks another host.
std::optional<PrincipalId> DAppMachine::next_node_to_pull(const RunningCall& call,
                                                          const Outcome& outcome) const {
  const LeaderSearch& search = searches_.at(call.at.object);
  const bool has_hint = outcome.owner && outcome.owner != search.silent;
  if (call.redirects == 0 && !has_hint && !search.hosts.empty()) {
    return search.hosts[search.next % search.hosts.size()];
  }
  if (call.redirects == redirects_max || outcome.owner == call.asked) return std::nullopt;
  return outcome.owner;
}

void DAppMachine::on_invoked(RunningCall& call, const Outcome& outcome, Effects& effects) {
  // The value says why no attempt can succeed. Only its first sentence is true of a procedure.
  if (outcome.kind == OutcomeKind::Stale && !outcome.value.empty()) {
    const std::string why{text_of(outcome.value)};
    return stop(call, call.step().text + " was rejected: " + why.substr(0, why.find(". ")),
                effects);
  }
  const auto found = call.branches.find(call.at.object);
  if (outcome.kind != OutcomeKind::Ok || found == call.branches.end()) {
    // The backend may still hold the earlier methods, which must not commit without this one.
    close_branch(call, call.at.object, effects);
    return resume(call, ado::AnswerStatus::Stale, effects);
  }
  OpenBranch& branch = found->second;
  if (call.stage == Stage::Guarding) {
    branch.writes = true;
    return push(call, effects);
  }
  const ado::Step& step = call.step();
  branch.writes =
      branch.writes || !code_->codec_of_part(step.part).signatures()[step.method].reads_only;
  branch.last_result = outcome.value;
  resume_with(call, outcome.value, effects);
}

void DAppMachine::on_pushed(RunningCall& call, const Outcome& outcome, Effects& effects) {
  const auto branch = call.branches.extract(call.at.object);
  if (outcome.kind != OutcomeKind::Ok) {
    const bool is_stale = outcome.kind == OutcomeKind::Stale;
    return resume(call, is_stale ? ado::AnswerStatus::Stale : ado::AnswerStatus::Unknown, effects);
  }
  if (call.step().method == ado::nowhere) return resume(call, ado::AnswerStatus::Ok, effects);
  // The branch has committed on the state that it pulled, so its speculative result is final.
  resume_with(call, branch.mapped().last_result, effects);
}

/// Nobody waits for this answer any more, or it repeats one that a call has taken.
void DAppMachine::on_late_pull(const PartAnswer& answer, InstanceId object, Effects& effects) {
  const std::optional<Outcome> outcome = decode_outcome(answer.value);
  if (!outcome || outcome->kind != OutcomeKind::Ok) return;
  for (const auto& [number, call] : calls_) {
    const auto open = call.branches.find(object);
    if (open == call.branches.end()) continue;
    if (open->second.node == answer.node && open->second.id == outcome->branch) return;
  }
  parts_.abandon(answer.node, object, outcome->branch, effects);
}

void DAppMachine::close_branch(RunningCall& call, InstanceId object, Effects& effects) {
  const auto branch = call.branches.extract(object);
  if (branch) parts_.abandon(branch.mapped().node, object, branch.mapped().id, effects);
}

}  // namespace parley::dapp
