// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/dapp_calls.h"

#include "apps/control/revision/revision_control.h"
#include "apps/control/status/status_reporter.h"
#include "apps/lab/example_methods.h"
#include "apps/lang/dapp/code.h"
#include "apps/service/encoded_call.h"
#include "core/kernel/dapp_factory.h"

namespace parley::changes {
namespace {

CallResultKind kind_of_answer(const ServiceAnswer& answer) {
  const auto result = answer.view() ? decode_result(*answer.view()) : std::nullopt;
  return result ? result->kind : CallResultKind::Unknown;
}

bool has_returned(CallResultKind kind) {
  return kind == CallResultKind::Ok || kind == CallResultKind::Refused;
}

}  // namespace

DAppCalls::DAppCalls(RunContext& run, const HandoverWatch& watch) : run_(run), watch_(watch) {
  const ClusterTables& tables = run.nodes.tables();
  for (const std::string& file : tables.sources().documents) {
    const Result<revision::Contents> contents = tables.sources().read({.content = file});
    if (!contents) continue;
    for (const DAppEntry& dapp : contents->deployment.dapps) {
      Version version{dapp.factory->code_digest(), {}};
      for (const DAppEntry::Part& part : dapp.parts) {
        for (const ObjectEntry& object : contents->deployment.objects) {
          if (std::ranges::contains(part.objects, object.name))
            version.second[object.name] = object.object.name;
        }
      }
      versions_.insert(std::move(version));
    }
  }
}

DAppCalls::Running DAppCalls::running(const Deployment& deployment, const DAppEntry& dapp) {
  Running found{dapp.name, dapp.instance, dapp.factory->code_digest()};
  for (const Wire& wire : dapp.wires) {
    if (const ObjectEntry* const object = deployment.object(wire.to))
      found.objects.push_back(object->object_id());
  }
  return found;
}

/// A DApp that stays has clients whose history is checked, and other calls would falsify that.
bool DAppCalls::is_called(const DAppEntry& dapp) const {
  const auto is_kept_beside = [&](const DAppEntry& first) {
    const auto shares = [&](const DAppEntry::Part& one) {
      return std::ranges::any_of(dapp.parts, [&](const DAppEntry::Part& other) {
        return std::ranges::find_first_of(one.objects, other.objects) != one.objects.end();
      });
    };
    return run_.script->keeps(first.instance) && std::ranges::any_of(first.parts, shares);
  };
  return std::ranges::none_of(run_.tables.deployment.dapps, is_kept_beside);
}

void DAppCalls::on_stored(const revision::Revision& revision) {
  if (revision.version < run_.latest.version) return;
  if (std::exchange(number_, revision.number) != revision.number && !was_abandoned_) held_.clear();
  was_abandoned_ = !revision.failure.empty();
  excused_ |= revision.excused;
  for (const revision::PlanStep& step : revision.steps) {
    if (step.kind == revision::StepKind::Hold || step.kind == revision::StepKind::Resume)
      held_.insert(step.instance);
  }
}

void DAppCalls::on_crashed(PrincipalId node) {
  std::erase_if(calling_, [&](const auto& each) { return each.first == node; });
  if (std::exchange(unanswered_[node], 0) > 0) may_have_late_steps_ = true;
}

bool DAppCalls::is_mixed(const Running& dapp) const {
  Version version{dapp.code, {}};
  for (const InstanceId object : dapp.objects) {
    const ObjectEntry* const serving = watch_.latest_opened(object);
    if (serving == nullptr) return false;
    version.second[std::string{base_name(serving->name)}] = serving->object.name;
  }
  return held_.contains(dapp.instance) && !versions_.contains(version);
}

void DAppCalls::poll() {
  if (versions_.empty()) return;
  const std::optional<PrincipalId> node = run_.draw_node(prng_);
  if (!node || run_.storage.is_stray(*node)) return;
  const Deployment& deployment = run_.nodes.tables_of(*node).deployment;
  for (const DAppEntry& dapp : deployment.dapps) {
    if (!dapp.hosts.contains(run_.hosts.service(*node).self())) continue;
    check_report(*node, running(deployment, dapp));
    if (is_called(dapp) && !serving_.contains(dapp.instance)) call(*node, dapp);
  }
}

void DAppCalls::call(PrincipalId node, const DAppEntry& entry) {
  const Deployment& deployment = run_.nodes.tables_of(node).deployment;
  const ado::CallCodec& codec = dapp::code_of(deployment, entry.instance)->codec();
  const std::vector<std::string> examples = codec.examples();
  if (examples.empty()) serving_.insert(entry.instance);
  if (examples.empty() || !calling_.emplace(node, entry.instance).second) return;
  const std::string caller = 'd' + std::to_string(++calls_);
  const std::string text = caller + ": " + numbered(examples[prng_.below(examples.size())], 1);
  const Call call{.timeout = 2s, .method = codec.parse_text(text).method};
  submit(node, entry.instance, encode_call(call),
         [this, node, dapp = entry.instance](const ServiceAnswer& answer) {
           calling_.erase({node, dapp});
           // A procedure may wait until its timeout for a lock that no call releases.
           const CallResultKind kind = kind_of_answer(answer);
           if (!run_.is_applying && (has_returned(kind) || kind == CallResultKind::Unknown))
             serving_.insert(dapp);
         });
}

void DAppCalls::submit(PrincipalId node, InstanceId dapp, Bytes call, ObjectService::Done done) {
  const Deployment& deployment = run_.nodes.tables_of(node).deployment;
  std::optional<Running> called;
  if (const DAppEntry* const entry = dapp_of(deployment, dapp))
    called = running(deployment, *entry);
  ++unanswered_[node];
  run_.hosts.service(node).submit(
      {dapp, port_call, std::move(call)},
      [this, node, called, kept = std::move(done)](const ServiceAnswer& answer) {
        --unanswered_[node];
        if (called) on_answer(node, *called, kind_of_answer(answer));
        kept(answer);
      });
}

void DAppCalls::on_answer(PrincipalId node, const Running& dapp, CallResultKind kind) {
  if (kind == CallResultKind::Unknown) may_have_late_steps_ = true;
  if (!held_.contains(dapp.instance) || excused_.contains(node)) return;
  ++checked_;
  if (!has_returned(kind) || !is_mixed(dapp)) return;
  run_.violate(Violation{"dapp_parts_match",
                         dapp.name + ": expected no call to run on " + run_.name(node) +
                             " while a change has reached only some of its parts, found one"});
}

void DAppCalls::check_report(PrincipalId node, const Running& dapp) {
  if (run_.latest.failure.empty() || !is_mixed(dapp)) return;
  NodeControl& control = run_.nodes.control(node);
  if (control.revisions()->reconciler().progress().revision->version != run_.latest.version) return;
  ++run_.notes["apply_dapp_left_mixed"];
  for (const dashboard::ConditionView& each : control.status().report().conditions) {
    if (each.name == rule_of(ConditionKind::Frozen).name && each.instance == dapp.name) return;
  }
  run_.violate(
      Violation{"dapp_parts_match",
                dapp.name + ": expected " + run_.name(node) +
                    " to report that an abandoned change has reached only some of its parts"});
}

std::string DAppCalls::unfinished() const {
  std::string names;
  for (const DAppEntry& dapp : run_.current->deployment.dapps) {
    if (is_called(dapp) && !serving_.contains(dapp.instance))
      names += " a call of DApp " + dapp.name;
  }
  return names;
}

std::vector<CheckTally> DAppCalls::tallies() const {
  if (versions_.empty()) return {};
  return {{.name = "dapp_parts_match",
           .evaluations = checked_,
           .unit = "call",
           .why_not = "no change held the calls to a DApp"}};
}

}  // namespace parley::changes
