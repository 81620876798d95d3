// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/apply/handover_watch.h"

namespace parley::changes {

std::string HandoverWatch::Instance::label() const {
  return std::string{base_name(entry->name)} + '#' + std::to_string(entry->instance.value);
}

void HandoverWatch::add(const Tables& tables) {
  for (const ObjectEntry& entry : tables.deployment.objects) {
    const auto* initial = dynamic_cast<const HandoverObject*>(tables.initial_state(entry.instance));
    if (initial == nullptr || instances_.contains(entry.instance)) continue;
    const Plugin& type = *tables.plugins_of(entry).find(PARLEY_KIND_OBJECT, entry.object.name);
    const bool is_canonical = (type.descriptor->guarantees & PARLEY_GUARANTEE_CANONICAL) != 0;
    instances_.emplace(entry.instance, Instance{&entry, is_canonical, DecidedState{*initial},
                                                initial->status().stage});
  }
}

std::optional<Violation> HandoverWatch::on_stored(const revision::Revision& revision) {
  const Bytes encoded = encode_revision(revision);
  if (revisions_.try_emplace(revision.version, encoded).first->second != encoded) {
    return Violation{"one_revision", "expected all nodes to store the same version " +
                                         std::to_string(revision.version) + ", found two"};
  }
  deleted_.insert(revision.deleted.begin(), revision.deleted.end());
  if (!revision.safeguards) return std::nullopt;
  for (const auto& [source, successor] : revision.safeguards->cancelled) {
    abandoned_.insert(successor);
    if (auto violation = check_release(instances_.at(source))) return violation;
  }
  return std::nullopt;
}

std::optional<Violation> HandoverWatch::check_release(const Instance& source) const {
  const HandoverStatus& status = source.state().status();
  if (status.stage != HandoverStage::Moved || !abandoned_.contains(status.successor))
    return std::nullopt;
  return Violation{"cancel_is_final", source.label() + ": expected no release to instance " +
                                          std::to_string(status.successor.value) +
                                          ", which the registry has cancelled, found one"};
}

std::optional<Violation> HandoverWatch::on_decide(const NodeOutput::Decided& decided) {
  const auto found = instances_.find(decided.instance);
  std::optional<Violation> violation;
  if (found == instances_.end()) return violation;
  found->second.decided.on_decide(decided, [&](ByteView /*method*/) {
    if (!violation) violation = on_applied(found->second);
  });
  return violation;
}

std::optional<Violation> HandoverWatch::on_applied(Instance& instance) {
  const HandoverStatus& status = instance.state().status();
  if (status.stage == HandoverStage::Serving && status.successor != InstanceId{})
    cancelled_.insert(status.successor);
  const HandoverStage before = std::exchange(instance.stage, status.stage);
  if (before == status.stage) return std::nullopt;
  ++stage_changes_;
  if (auto violation = check_release(instance)) return violation;
  if (status.stage != HandoverStage::Serving && cancelled_.contains(status.successor)) {
    return Violation{"cancel_is_final", instance.label() +
                                            ": expected no handover to the cancelled instance " +
                                            std::to_string(status.successor.value) + ", found one"};
  }
  for (const auto& [id, other] : instances_) {
    const bool is_rival =
        &other != &instance && other.entry->object_id() == instance.entry->object_id();
    if (is_rival && std::max(other.stage, instance.stage) < HandoverStage::Moved) {
      return Violation{"one_serving_instance", "expected one instance to own the object, found " +
                                                   other.label() + " and " + instance.label()};
    }
  }
  if (before != HandoverStage::Receiving || !status.was_opened()) return std::nullopt;
  return compare(instances_.at(instance.entry->predecessor), instance);
}

/// A released source keeps the state that it had when it was sealed.
std::optional<Violation> HandoverWatch::compare(const Instance& source, const Instance& successor) {
  if (source.entry->object.name != successor.entry->object.name) return std::nullopt;
  const auto snapshot_of = [](const Object& state) {
    Bytes bytes;
    state.snapshot(bytes);
    return bytes;
  };
  // The successor's code reads the sealed state, because it may write snapshots in another form.
  const Object& opened = successor.state().inner();
  const std::unique_ptr<Object> sealed = opened.clone();
  const bool is_readable = sealed->restore(snapshot_of(source.state().inner()));
  Bytes expected = snapshot_of(*sealed);
  Bytes found = snapshot_of(opened);
  if (!successor.is_canonical) {
    std::ranges::sort(expected);
    std::ranges::sort(found);
  }
  ++states_compared_;
  if (is_readable && expected == found) return std::nullopt;
  return Violation{
      "opened_equals_sealed",
      "expected " + successor.label() + " to open with the sealed state of " + source.label() +
          ", found a difference at byte " +
          std::to_string(std::ranges::mismatch(expected, found).in1 - expected.begin()) + " of " +
          std::to_string(expected.size())};
}

std::optional<Violation> HandoverWatch::on_erased(InstanceId instance, const Tables& running) {
  const auto found = instances_.find(instance);
  if (found == instances_.end()) return std::nullopt;
  ++erasures_;
  const Instance& erased = found->second;
  if (erased.stage >= HandoverStage::Moved ||
      !std::ranges::contains(running.deployment.objects, erased.entry->object_id(),
                             &ObjectEntry::object_id))
    return std::nullopt;
  return Violation{"copy_kept",
                   "expected " + erased.label() +
                       " to be handed over before a node erases it, found it still serving"};
}

const Object* HandoverWatch::state_of(InstanceId instance) const {
  const auto found = instances_.find(instance);
  return found == instances_.end() ? nullptr : &found->second.state().inner();
}

const ObjectEntry* HandoverWatch::latest_opened(InstanceId object) const {
  const ObjectEntry* latest = nullptr;
  for (const auto& [id, each] : instances_) {
    if (each.entry->object_id() == object && each.state().status().was_opened())
      latest = each.entry;
  }
  return latest;
}

bool HandoverWatch::is_over(InstanceId successor) const {
  return cancelled_.contains(successor) || abandoned_.contains(successor) ||
         instances_.at(successor).state().status().was_opened();
}

bool HandoverWatch::is_at_rest() const {
  return std::ranges::none_of(instances_, [&](const auto& each) {
    const HandoverStatus& status = each.second.state().status();
    return !deleted_.contains(each.first) && status.stage != HandoverStage::Serving &&
           abandoned_.contains(status.successor);
  });
}

std::string HandoverWatch::stages() const {
  constexpr std::array names{"serving", "copying", "sealed", "moved", "receiving", "rejected"};
  std::string text;
  for (const auto& [id, each] : instances_)
    text += (text.empty() ? "" : ", ") + each.label() + ' ' +
            names.at(static_cast<std::size_t>(each.stage));
  return text;
}

std::vector<CheckTally> HandoverWatch::tallies() const {
  return {{.name = "one_revision",
           .evaluations = revisions_.size(),
           .unit = "version",
           .why_not = "no node stored a revision"},
          {.name = "one_serving_instance",
           .evaluations = stage_changes_,
           .why_not = "no handover began"},
          {.name = "opened_equals_sealed",
           .evaluations = states_compared_,
           .unit = "handover",
           .why_not = "no successor of the same type was opened"},
          {.name = "copy_kept",
           .evaluations = erasures_,
           .unit = "log",
           .why_not = "no node erased a log"},
          {.name = "cancel_is_final",
           .evaluations = cancelled_.size(),
           .unit = "cancellation",
           .why_not = "no handover was cancelled"}};
}

}  // namespace parley::changes
