// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/peer_table.h"

namespace parley::revision {

void PeerTable::record(PrincipalId node, PeerReport report, Duration now) {
  heard_.insert_or_assign(node, Heard{std::move(report), now});
}

PrincipalSet PeerTable::heard_since(Duration time) const {
  PrincipalSet nodes;
  for (const auto& [node, heard] : heard_) {
    if (heard.at >= time) nodes.insert(node);
  }
  return nodes;
}

PrincipalSet PeerTable::at_version(std::uint64_t version) const {
  PrincipalSet nodes;
  for (const auto& [node, heard] : heard_) {
    if (heard.report.version == version) nodes.insert(node);
  }
  return nodes;
}

PrincipalSet PeerTable::beyond_version(std::uint64_t version) const {
  PrincipalSet nodes;
  for (const auto& [node, heard] : heard_) {
    if (heard.report.version > version) nodes.insert(node);
  }
  return nodes;
}

PrincipalSet PeerTable::running_version(std::uint64_t version) const {
  PrincipalSet nodes;
  for (const auto& [node, heard] : heard_) {
    if (heard.report.version == version && heard.report.has_adopted) nodes.insert(node);
  }
  return nodes;
}

PrincipalSet PeerTable::in_conflict(std::uint64_t version, std::uint64_t digest) const {
  PrincipalSet nodes;
  for (const auto& [node, heard] : heard_) {
    if (heard.report.version == version && heard.report.digest != digest) nodes.insert(node);
  }
  return nodes;
}

PrincipalSet PeerTable::with_standing(bool Standing::*flag) const {
  PrincipalSet nodes;
  for (const auto& [node, heard] : heard_) {
    const std::optional<Standing>& standing = heard.report.standing;
    if (standing && (flag == nullptr || (*standing).*flag)) nodes.insert(node);
  }
  return nodes;
}

void PeerTable::record_histories(Revision& next, const PrincipalSet& live) const {
  std::map<InstanceId, std::map<std::uint64_t, PrincipalSet>> holders;
  for (const auto& [node, heard] : heard_) {
    if (!live.contains(node) || !heard.report.standing) continue;
    for (const auto& [instance, id] : heard.report.standing->histories)
      holders[instance][id].insert(node);
  }
  if (!next.histories) {
    if (!(live & with_standing()).includes(next.readers())) return;
    next.histories.emplace();
  }
  HistoryIds& ids = *next.histories;
  for (const auto& [instance, facts] : survey(live).objects) {
    for (const auto& [id, nodes] : holders[instance]) {
      if ((nodes & facts.members).size() >= majority(facts.members.size()))
        ids.emplace(instance, id);
    }
  }
  // Of the deleted instances, only the earliest identify the cluster.
  std::size_t kept = 0;
  std::erase_if(ids, [&](const auto& each) {
    return next.instance(each.first) == nullptr && ++kept > identity_ids_max / 2;
  });
}

bool PeerTable::knows_history(const PrincipalSet& live) const {
  return std::ranges::any_of(heard_, [&](const auto& each) {
    const std::optional<Standing>& standing = each.second.report.standing;
    // A node of release 0.3.0 reports no histories, although it may have some.
    return live.contains(each.first) && (!standing || !standing->histories.empty());
  });
}

const PeerReport* PeerTable::report_of(PrincipalId node, std::uint64_t version) const {
  const auto found = heard_.find(node);
  if (found == heard_.end() || found->second.report.version != version) return nullptr;
  return &found->second.report;
}

Survey PeerTable::survey(const PrincipalSet& live) const {
  Survey result{.live = live};
  const PrincipalSet present = present_nodes(deployment_);
  for (const auto& [node, heard] : heard_) {
    if (!live.contains(node)) continue;
    result.memory_free_bytes[node] = heard.report.memory_free_bytes;
    if (heard.report.standing) result.local[node] = heard.report.standing->local;
    for (const auto& [id, facts] : heard.report.objects) {
      const ObjectEntry* object = deployment_.object(id);
      if (object == nullptr || !object->hosts().contains(node)) continue;
      ObjectFacts& known =
          result.objects.try_emplace(id, ObjectFacts{0, object->membership.members}).first->second;
      known.memory_bytes = std::max(known.memory_bytes, facts.memory_bytes);
      if (facts.epoch <= known.epoch || !object->callers().contains(node)) continue;
      known.epoch = facts.epoch;
      known.members = facts.members & present;
    }
  }
  return result;
}

ObjectReports PeerTable::object_reports(const PrincipalSet& live) const {
  ObjectReports reports;
  for (const auto& [node, heard] : heard_) {
    if (live.contains(node)) reports[node] = heard.report.objects;
  }
  return reports;
}

FirstDecision PeerTable::first_decision(const PrincipalSet& live) const {
  FirstDecision known{object_reports(live)};
  const PrincipalSet doubtful =
      with_standing(&Standing::has_proposal) | with_standing(&Standing::abstains);
  known.undecided = (live & at_version(0)) - doubtful;
  known.decided = live & beyond_version(0);
  for (const auto& [node, heard] : heard_) {
    const std::optional<Standing>& standing = heard.report.standing;
    if (standing && standing->founding_instance != founding_instance(deployment_))
      known.outdated.insert(node);
  }
  return known;
}

PeerTable::Verdict PeerTable::verdict_of_all(const Revision& revision,
                                             const PrincipalSet& nodes) const {
  PrincipalSet missing;
  for (const PrincipalId node : (nodes & revision.present()).members()) {
    const PeerReport* report = report_of(node, revision.version);
    if (report != nullptr && !report->has_adopted && !report->detail.empty()) {
      return {.detail = revision.names_of({node}) + " cannot run the revision: " + report->detail};
    }
    if (report != nullptr && report->outcome == StepOutcome::Pending && nodes.size() == 1 &&
        !report->detail.empty())
      return {.detail = revision.names_of({node}) + ' ' + report->detail};
    if (report == nullptr || report->outcome != StepOutcome::Done) missing.insert(node);
  }
  if (missing.empty()) return {StepOutcome::Done};
  const PrincipalSet absent = missing & revision.nodes_in(NodeStage::Joining);
  if (absent.empty()) return {.detail = "waiting for " + revision.names_of(missing)};
  return {.detail = "waiting for " + revision.names_of(absent) +
                    " to join; start each new node with `parley run FILE --node NAME`"};
}

PeerTable::Verdict PeerTable::verdict(const Revision& revision, const PrincipalSet& live) const {
  const PlanStep* step = revision.step();
  // A faulty replica must not be able to hold up a change.
  const PrincipalSet trusted = live & electorate_of(deployment_, revision.voters).trusted;
  if (step == nullptr) return verdict_of_all(revision, trusted - revision.excused);
  if (step->kind == StepKind::Adopt) {
    const PrincipalSet joining = revision.nodes_in(NodeStage::Joining);
    return verdict_of_all(revision, (live | joining) - revision.excused);
  }
  if (step->kind == StepKind::Upgrade || step->kind == StepKind::Hold ||
      step->kind == StepKind::Review) {
    PrincipalSet nodes;
    for (const PlanStep& each : revision.joint_steps()) nodes |= each.nodes;
    for (const PrincipalId node : nodes.members()) {
      const PeerReport* report = report_of(node, revision.version);
      if (report != nullptr && report->outcome == StepOutcome::Failed)
        return {StepOutcome::Failed, report->detail};
    }
    return verdict_of_all(revision, nodes - revision.excused);
  }
  if (step->kind == StepKind::Retire) return verdict_of_all(revision, trusted - revision.excused);
  if (step->kind == StepKind::Delete || step->kind == StepKind::RemoveNodes ||
      step->kind == StepKind::Resume) {
    return {StepOutcome::Done};
  }
  const ObjectEntry* object = deployment_.object(step->instance);
  if (object == nullptr) return {};
  PrincipalSet witnesses = object->callers();
  if (const ObjectEntry* source = deployment_.object(object->predecessor)) {
    witnesses &= source->callers();
  }
  Verdict result;
  for (const PrincipalId node : witnesses.members()) {
    const PeerReport* report = report_of(node, revision.version);
    if (report == nullptr) continue;
    if (report->outcome != StepOutcome::Pending) return {report->outcome, report->detail};
    if (result.detail.empty() && live.contains(node)) result.detail = report->detail;
  }
  return result;
}

}  // namespace parley::revision
