// SPDX-License-Identifier: Apache-2.0
#include "apps/service/partitions/session_partitions.h"

namespace parley {

void SessionPartitions::offer_to(Machine& backend, const Object& initial) {
  auto* const partitioned = dynamic_cast<PartitionedBackend*>(&backend);
  const auto* const sessions = dynamic_cast<const SessionObject*>(&initial);
  if (partitioned != nullptr && sessions != nullptr)
    partitioned->use_rules(std::make_shared<SessionPartitions>(*sessions));
}

PartitionedObject* SessionPartitions::data_of(const SessionObject& state) {
  return dynamic_cast<PartitionedObject*>(state.inner_.get());
}

bool SessionPartitions::can_merge() const {
  return data_of(initial_) != nullptr;
}

std::unique_ptr<SessionObject> SessionPartitions::restored(ByteView snapshot) const {
  std::unique_ptr<SessionObject> state = initial_.reporting_to({});
  if (!state->restore(snapshot)) state.reset();
  return state;
}

PartitionRules::Vacancy SessionPartitions::vacancy_of(std::string_view partition,
                                                      ByteView snapshot) const {
  const auto state =
      partition.starts_with(data_prefix) && can_merge() ? restored(snapshot) : nullptr;
  if (state == nullptr) return {};
  const WatchedCall call{initial_.watch(), PluginEvent::Copy};
  const PartitionedObject& data = *data_of(*state);
  Vacancy vacancy{data.vacant_from_ms(), {data.change_counter(), state->memory_->forgotten_up_to}};
  if (vacancy.from_ms > 0) return initial_.managed() == nullptr ? Vacancy{} : vacancy;
  for (const auto& [id, session] : state->memory_->sessions) {
    vacancy.residue.sequences[id] =
        session.results.empty() ? session.answered_below : session.results.rbegin()->first;
  }
  return vacancy;
}

Bytes SessionPartitions::expiry_method(std::uint64_t agreed_ms) const {
  return plain_method(initial_.managed()->tick_method(agreed_ms));
}

std::optional<Bytes> SessionPartitions::admit(Object& state, std::string_view partition,
                                              bool is_new, const Residue& residue,
                                              ByteView method) const {
  const auto& sessions = static_cast<const SessionObject&>(state);
  if (PartitionedObject* const data = data_of(sessions)) {
    if (!partition.empty()) partition.remove_prefix(1);
    data->enter_partition(view_of(partition), is_new ? residue.counter : 0);
  }
  const std::optional<SessionCall> call = session_call_of(method);
  if (!call || !residue.may_have_applied(call->session, call->sequence)) return std::nullopt;
  const SessionObject::Sessions& known = sessions.memory_->sessions;
  const auto own = known.find(call->session);
  if (own != known.end() && own->second.results.contains(call->sequence)) return std::nullopt;
  // The engine repeats the call in a new session, unless an earlier attempt may have applied it.
  return Bytes{static_cast<std::uint8_t>(MemoKind::Forgotten)};
}

std::optional<std::size_t> SessionPartitions::merge(const PartitionStates& states,
                                                    SessionObject& whole) const {
  std::size_t merged = 0;
  for (const auto& [partition, snapshot] : states) {
    if (!partition.starts_with(data_prefix)) continue;
    const std::unique_ptr<SessionObject> part = restored(snapshot);
    if (part == nullptr) return std::nullopt;
    const WatchedCall call{initial_.watch(), PluginEvent::Copy};
    if (data_of(*part)->vacant_from_ms() == 0) continue;
    data_of(whole)->merge_partition(part->inner());
    ++merged;
  }
  return merged;
}

}  // namespace parley
