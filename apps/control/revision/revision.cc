// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/revision.h"

#include <algorithm>
#include <set>

#include "apps/control/revision/field_codec.h"
#include "core/base/assert.h"

namespace parley::revision {

auto fields_of(MaybeConst<Document> auto& d) {
  return std::tie(d.content, d.principals, d.instances, d.plugins, d.members);
}
auto fields_of(MaybeConst<NodeRecord> auto& n) {
  return std::tie(n.name, n.stage);
}
auto fields_of(MaybeConst<InstanceRecord> auto& i) {
  return std::tie(i.name, i.id, i.stage, i.document, i.origin, i.predecessor, i.founders,
                  i.learners, i.members, i.extra_hosts);
}
auto fields_of(MaybeConst<PlanStep> auto& s) {
  return std::tie(s.kind, s.text, s.instance, s.nodes);
}
auto fields_of(MaybeConst<Safeguards> auto& s) {
  return std::tie(s.withheld, s.cancelled, s.kept);
}
auto fields_of(MaybeConst<AppliedSettings> auto& a) {
  return std::tie(a.changed_in, a.password_verifier, a.time_ms, a.user);
}
auto fields_of(MaybeConst<CodeRollout> auto& c) {
  return std::tie(c.behind, c.instances, c.plugins);
}

auto fields_of(MaybeConst<ForcedRecovery> auto& f) {
  return std::tie(f.generation.number, f.generation.id, f.first_instance, f.returning);
}

auto fields_of(MaybeConst<Revision> auto& r) {
  return std::tie(r.number, r.version, r.origin_digest, r.documents, r.nodes, r.instances,
                  r.deleted, r.reserved_through, r.voters, r.excused, r.steps, r.steps_done,
                  r.is_cancelling, r.failure, r.histories, r.safeguards, r.applied, r.rollout,
                  r.recovery);
}

namespace {

bool can_perform(const Revision& revision, const PlanStep& step) {
  const InstanceRecord* instance = revision.instance(step.instance);
  switch (step.kind) {
    case StepKind::Adopt:
    case StepKind::RemoveNodes:
      return true;
    case StepKind::Upgrade:
      return revision.rollout && step.nodes.size() == 1;
    case StepKind::AddMember:
    case StepKind::RemoveMember:
    case StepKind::Restore:
      return instance != nullptr && step.nodes.size() == 1;
    case StepKind::Handover:
      return instance != nullptr && revision.instance(instance->predecessor) != nullptr;
    case StepKind::Retire:
    case StepKind::Delete:
    case StepKind::Hold:
    case StepKind::Review:
    case StepKind::Resume:
      return instance != nullptr;
  }
  return false;
}

bool is_well_formed(const Revision& revision) {
  const PrincipalSet all = revision.present() | revision.nodes_in(NodeStage::Removed);
  PrincipalSet named = revision.voters | revision.excused;
  std::set<InstanceId> ids{revision.deleted.begin(), revision.deleted.end()};
  for (const InstanceRecord& each : revision.instances) {
    named |= each.learners | each.members | each.extra_hosts;
    if (!ids.insert(each.id).second || each.document >= revision.documents.size() ||
        each.stage > InstanceStage::Outgoing ||
        !std::ranges::all_of(each.founders, [&](PrincipalId id) { return all.contains(id); })) {
      return false;
    }
  }
  for (std::size_t i = 0; i < revision.steps.size(); ++i) {
    named |= revision.steps[i].nodes;
    const bool is_pending = revision.failure.empty() && i >= revision.steps_done;
    if (is_pending && !can_perform(revision, revision.steps[i])) return false;
  }
  for (const auto& [node, document] : revision.rollout.value_or(CodeRollout{}).behind) {
    if (!all.contains(node) || document >= revision.documents.size()) return false;
  }
  return all.size() == revision.nodes.size() && all.includes(named) && !revision.voters.empty() &&
         !revision.documents.empty() && revision.steps_done <= revision.steps.size();
}

/// Drops what only the change needed.
void conclude_change(Revision& revision) {
  revision.is_cancelling = false;
  revision.rollout.reset();
  revision.documents.erase(revision.documents.begin(), revision.documents.end() - 1);
  for (InstanceRecord& each : revision.instances) {
    each.document = 0;
    each.extra_hosts.clear();
  }
}

void resume_dapp(Revision& revision, InstanceId id) {
  const InstanceRecord* const earlier = revision.current(revision.instance(id)->name);
  if (earlier != nullptr && earlier->id != id) revision.erase(earlier->id);
  revision.instance(id)->stage = InstanceStage::Current;
  revision.instance(id)->document = revision.documents.size() - 1;
}

}  // namespace

std::span<const PlanStep> Revision::joint_steps() const {
  if (step() == nullptr) return {};
  const StepKind kind = step()->kind;
  const bool is_joint = kind == StepKind::Adopt || kind == StepKind::Hold ||
                        kind == StepKind::Review || kind == StepKind::Resume;
  std::size_t end = steps_done + 1;
  while (is_joint && end < steps.size() && steps[end].kind == kind) ++end;
  return std::span{steps}.subspan(steps_done, end - steps_done);
}

bool Revision::has_step(StepKind kind) const {
  return std::ranges::contains(steps, kind, &PlanStep::kind);
}

std::vector<InstanceId> Revision::held_dapps() const {
  const auto is_done_after = [this](std::size_t index, StepKind kind) {
    const auto done = std::span{steps}.first(steps_done).subspan(std::min(index, steps_done));
    return std::ranges::contains(done, kind, &PlanStep::kind);
  };
  std::vector<InstanceId> dapps;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].kind != StepKind::Hold || instance(steps[i].instance) == nullptr ||
        is_done_after(i, StepKind::Resume))
      continue;
    // A hold outlasts an abandoned change that has moved a part, because no proof covers the
    // mixture. The next change takes it over as a Hold for which no node has to do anything.
    const bool is_in_force = step() != nullptr ? i < steps_done + joint_steps().size()
                                               : is_done_after(i, StepKind::Handover);
    if (is_in_force || steps[i].nodes.empty()) dapps.push_back(steps[i].instance);
  }
  return dapps;
}

bool Revision::withholds_release() const {
  return step() != nullptr && step()->kind == StepKind::Handover && safeguards &&
         std::ranges::contains(safeguards->withheld, step()->instance);
}

PrincipalSet Revision::returning_to(InstanceId object) const {
  const InstanceRecord* const record = instance(object);
  if (!recovery || record == nullptr || record->stage != InstanceStage::Current) return {};
  const auto found = recovery->returning.find(record->first_id());
  return found == recovery->returning.end() ? PrincipalSet{} : found->second & present();
}

bool Revision::is_abandonable() const {
  if (step() == nullptr || step()->kind == StepKind::Retire || is_restoring()) return false;
  // The parts may have their new code already.
  if (step()->kind == StepKind::Resume) return false;
  return step()->kind != StepKind::Handover || withholds_release();
}

std::optional<std::uint64_t> Revision::earlier_code(const PrincipalSet& process) const {
  const auto is_behind = [&](PrincipalId node) {
    const bool upgrades_now =
        step() != nullptr && step()->kind == StepKind::Upgrade && step()->nodes.contains(node);
    return rollout->behind.contains(node) && !upgrades_now;
  };
  const std::vector<PrincipalId> all = process.members();
  if (!rollout || all.empty() || !std::ranges::all_of(all, is_behind)) return std::nullopt;
  return rollout->behind.at(all.front());
}

bool Revision::changes_code() const {
  const auto has_other_plugins = [&](const Document& each) {
    return std::ranges::any_of(documents.back().plugins, [&](const auto& pin) {
      return pin.first != all_pinned &&
             (!each.plugins.contains(pin.first) || each.plugins.at(pin.first) != pin.second);
    });
  };
  return rollout || std::ranges::any_of(documents, has_other_plugins);
}

const InstanceRecord* Revision::instance(InstanceId id) const {
  const auto found = std::ranges::find(instances, id, &InstanceRecord::id);
  return found == instances.end() ? nullptr : &*found;
}

InstanceRecord* Revision::instance(InstanceId id) {
  const auto found = std::ranges::find(instances, id, &InstanceRecord::id);
  return found == instances.end() ? nullptr : &*found;
}

const InstanceRecord* Revision::current(std::string_view name) const {
  for (const InstanceRecord& each : instances) {
    if (each.name == name && each.stage == InstanceStage::Current) return &each;
  }
  return nullptr;
}

std::optional<PrincipalId> Revision::node(std::string_view name) const {
  for (std::uint32_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].name == name && nodes[i].stage != NodeStage::Removed) return PrincipalId{i};
  }
  return std::nullopt;
}

PrincipalSet Revision::nodes_in(NodeStage stage) const {
  PrincipalSet set;
  for (std::uint32_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].stage == stage) set.insert(PrincipalId{i});
  }
  return set;
}

PrincipalSet Revision::leaving() const {
  const bool removes = step() != nullptr && steps.back().kind == StepKind::RemoveNodes;
  return removes ? steps.back().nodes : PrincipalSet{};
}

std::vector<std::string> Revision::principal_names() const {
  std::vector<std::string> names;
  for (const NodeRecord& each : nodes) {
    const bool is_removed = each.stage == NodeStage::Removed;
    names.push_back(is_removed ? each.name + '#' + std::to_string(names.size()) : each.name);
  }
  return names;
}

std::string Revision::names_of(const PrincipalSet& set) const {
  std::string text;
  set.for_each([&](PrincipalId id) {
    text += text.empty() ? "" : ", ";
    text += id.value < nodes.size() ? nodes[id.value].name : std::to_string(id.value);
  });
  return text;
}

void Revision::erase(InstanceId id) {
  std::erase_if(instances, [&](const InstanceRecord& each) { return each.id == id; });
  deleted.push_back(id);
  if (!safeguards) return;
  std::erase(safeguards->withheld, id);
  safeguards->cancelled.erase(id);
}

SharedRevision revision_zero(std::string content) {
  return std::make_shared<const Revision>(Revision{.documents = {{std::move(content)}}});
}

Revision after_step(Revision revision) {
  const PlanStep& step = *revision.step();
  InstanceRecord* const instance = revision.instance(step.instance);
  const std::span<const PlanStep> joint = revision.joint_steps();
  ++revision.version;
  revision.steps_done += joint.size();
  switch (step.kind) {
    case StepKind::Adopt:
      (revision.present() - revision.excused).for_each([&](PrincipalId id) {
        revision.nodes[id.value].stage = NodeStage::Joined;
      });
      break;
    case StepKind::AddMember:
      instance->members |= step.nodes;
      break;
    case StepKind::RemoveMember:
      instance->members -= step.nodes;
      break;
    case StepKind::Handover:
      instance->stage = InstanceStage::Current;
      revision.instance(instance->predecessor)->stage = InstanceStage::Outgoing;
      break;
    case StepKind::Retire:
    case StepKind::Delete:
      revision.erase(step.instance);
      break;
    case StepKind::RemoveNodes:
      step.nodes.for_each(
          [&](PrincipalId id) { revision.nodes[id.value].stage = NodeStage::Removed; });
      break;
    case StepKind::Upgrade:
      revision.rollout->behind.erase(step.nodes.members().front());
      break;
    case StepKind::Resume:
      for (const PlanStep& each : joint) resume_dapp(revision, each.instance);
      break;
    case StepKind::Restore:
    case StepKind::Hold:
    case StepKind::Review:
      break;
  }
  if (revision.step() == nullptr) conclude_change(revision);
  return revision;
}

Revision after_failure(Revision revision, std::string reason) {
  if (revision.withholds_release()) {
    const InstanceRecord& successor = *revision.instance(revision.step()->instance);
    revision.safeguards->cancelled[successor.predecessor] = successor.id;
  }
  if (revision.safeguards) {
    std::erase_if(revision.safeguards->kept,
                  [&](const auto& each) { return revision.instance(each.first) != nullptr; });
  }
  ++revision.version;
  revision.is_cancelling = false;
  revision.failure = reason.empty() ? "the step failed" : std::move(reason);
  for (std::size_t i = revision.steps_done; i < revision.steps.size(); ++i) {
    const PlanStep& step = revision.steps[i];
    if (step.kind == StepKind::Handover ||
        (step.kind == StepKind::Resume &&
         revision.instance(step.instance)->stage == InstanceStage::Incoming))
      revision.erase(step.instance);
  }
  for (const InstanceId dapp : revision.held_dapps()) {
    revision.failure += "; DApp " + revision.instance(dapp)->name +
                        " takes no calls until a change has reached all of its parts";
  }
  return revision;
}

Revision after_authorization(Revision revision) {
  PARLEY_ASSERT(revision.withholds_release());
  ++revision.version;
  std::erase(revision.safeguards->withheld, revision.step()->instance);
  return revision;
}

/// A decoder tells the optional fields apart by their position, so none may follow a missing one.
Bytes encode_revision(const Revision& revision) {
  if (revision.recovery && !revision.rollout) {
    PARLEY_ASSERT(revision.histories.has_value());
    Revision filled = revision;
    filled.rollout.emplace();
    return encode_revision(filled);
  }
  const bool needs_applied = revision.applied || revision.rollout;
  if (revision.applied.has_value() == needs_applied &&
      (revision.safeguards ? revision.histories.has_value() : !needs_applied))
    return encode_fields(revision);
  Revision encodable = revision;
  if (revision.histories) {
    if (!encodable.safeguards) encodable.safeguards.emplace();
    if (!encodable.applied) encodable.applied.emplace();
  } else {  // Some node cannot decode any of them yet.
    encodable.safeguards.reset();
    encodable.applied.reset();
    encodable.rollout.reset();
  }
  return encode_fields(encodable);
}

Bytes encode_document(const Document& document) {
  return encode_fields(document);
}

std::optional<Document> decode_document(ByteView bytes) {
  return decode_fields<Document>(bytes);
}

std::optional<Revision> decode_revision(ByteView bytes) {
  if (bytes.size() > revision_size_max) return std::nullopt;
  std::optional<Revision> revision = decode_fields<Revision>(bytes);
  // An empty rollout only holds the place in front of `recovery`.
  if (revision && revision->recovery && revision->rollout->behind.empty() &&
      revision->rollout->instances.empty() && revision->rollout->plugins.empty())
    revision->rollout.reset();
  if (revision && !is_well_formed(*revision)) revision.reset();
  return revision;
}

}  // namespace parley::revision
