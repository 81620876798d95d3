// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/traces/object_notes.h"

#include <algorithm>

#include "apps/checkers/refinement/refinement.h"
#include "core/api/recovery.h"
#include "core/api/refinement.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

const NoteDeclaration* declared(std::string_view name) {
  for (const auto* note : {&ado_notes::restored, &ado_notes::removed, &ado_notes::era}) {
    if (name == note->name) return note;
  }
  const auto* const found =
      std::find_if(std::begin(ado_notes::all), std::end(ado_notes::all),
                   [&](const NoteDeclaration* one) { return name == one->name; });
  return found == std::end(ado_notes::all) ? nullptr : *found;
}

/// The entries of all nodes that are about the instance, each with its node, by their times.
std::vector<std::pair<PrincipalId, const ObjectNotes::Entry*>> in_order(
    const std::vector<const ObjectNotes*>& nodes, InstanceId instance) {
  std::vector<std::pair<PrincipalId, const ObjectNotes::Entry*>> all;
  for (const ObjectNotes* node : nodes) {
    for (const ObjectNotes::Entry& entry : node->entries()) {
      if (entry.instance == instance) all.emplace_back(node->header().principal, &entry);
    }
  }
  std::stable_sort(all.begin(), all.end(), [](const auto& left, const auto& right) {
    return left.second->at < right.second->at;
  });
  return all;
}

/// Why nothing can be said of the object; empty: something can.
std::string obstacle(const TraceHeader::Instance& object, const TraceHeader& header,
                     const std::vector<const ObjectNotes*>& nodes) {
  if (object.has_master) return "the decisions of its configuration master are not in any trace";
  for (const ObjectNotes* node : nodes) {
    if (!node->has_gap()) continue;
    return "an incarnation of " + header.principals[node->header().principal.value] +
           " starts with more records than the traces show it writing, which happens after a kill "
           "or when a store has lost data";
  }
  PrincipalSet missing = object.members;
  for (const ObjectNotes* node : nodes) missing.erase(node->header().principal);
  if (missing.empty()) return {};
  return "there is no trace of " + header.principals[missing.members().front().value];
}

}  // namespace

ObjectNotes::ObjectNotes(const TraceHeader& header) : header_(header) {
  for (const TraceHeader::Instance& instance : header.instances) {
    if (instance.is_object) objects_.insert(instance.id);
  }
}

void ObjectNotes::on_event(const TraceEvent& event, const NodeInput& input) {
  if (objects_.empty()) return;
  if (const Boot* boot = std::get_if<Boot>(&input)) on_boot(*boot);
  last_ = began_ + event.at;
  ++step_;
  for (const auto& [instance, records] : event.appended) {
    written_.on_append(step_, instance, records, !event.in_background);
  }
  for (const NamedNote& note : event.notes) {
    has_gap_ = has_gap_ || note.name == kernel_notes::data_lost.name;
    if (objects_.count(note.instance) == 0 || declared(note.name) == nullptr) continue;
    entries_.push_back({last_, note.instance, note, step_});
  }
}

/// Effect: what the crash undid is gone.
void ObjectNotes::on_boot(const Boot& boot) {
  began_ = last_;
  has_gap_ = has_gap_ || boot.loss == DataLoss::Unbounded;
  const std::uint64_t undone = written_.begin_life(boot);
  while (!entries_.empty() && entries_.back().step >= undone) entries_.pop_back();
  if (std::exchange(has_begun_, true)) {
    has_gap_ = has_gap_ || written_.is_incomplete();
    return;
  }
  is_late_ = std::any_of(boot.recovered.begin(), boot.recovered.end(), [&](const auto& log) {
    return objects_.count(log.first) > 0 && last_of(log.second).value > 0;
  });
}

ObjectReport check_objects(const std::vector<const ObjectNotes*>& nodes) {
  ObjectReport report;
  std::map<InstanceId, const ObjectNotes*> objects;  // With a node that has it.
  for (const ObjectNotes* node : nodes) {
    for (const TraceHeader::Instance& instance : node->header().instances) {
      if (instance.is_object) objects.emplace(instance.id, node);
    }
  }
  for (const auto& [id, any] : objects) {
    const auto& instances = any->header().instances;
    const auto& object = *std::find_if(instances.begin(), instances.end(),
                                       [&](const auto& one) { return one.id == id; });
    const auto entries = in_order(nodes, id);
    const std::string why = entries.empty() ? "its backend emits no notes about its steps"
                                            : obstacle(object, any->header(), nodes);
    if (!why.empty()) {
      report.unchecked.push_back("object " + object.name + ": " + why);
      continue;
    }
    Refinement refinement{{.members = object.members, .epoch = object.epoch, .causal = false}};
    const bool is_late = std::any_of(nodes.begin(), nodes.end(),
                                     [](const ObjectNotes* node) { return node->is_late(); });
    if (is_late) refinement.begin_late({.epoch = Epoch{object.epoch}, .members = object.members});
    std::optional<Violation> violation;
    for (const auto& [node, entry] : entries) {
      violation = refinement.on_note(
          node, {declared(entry->note.name), entry->note.values, SharedBytes{entry->note.detail}});
      if (violation) break;
    }
    report.events += refinement.events();
    report.objects.push_back(object.name);
    if (!violation) violation = refinement.finish();
    if (!violation) continue;
    if (violation->invariant == "refinement_order") {
      report.unchecked.push_back("object " + object.name + ": " + violation->message);
    } else {
      report.found.push_back({object.name, *std::move(violation)});
    }
  }
  return report;
}

}  // namespace parley
