// SPDX-License-Identifier: Apache-2.0
#include "apps/service/readable_replica.h"

#include "apps/service/handover/handover_object.h"
#include "core/objects/engine.h"

namespace parley {

namespace {

/// Null if a call could have another result than this node's replica alone gives.
const HandoverObject* readable_state(ObjectService& service, InstanceId object) {
  const ReplicaSupervisor* const supervisor = service.supervisor_of(object);
  if (supervisor == nullptr || service.driver().suspension(object) != nullptr ||
      service.needs_confirmation(object))
    return nullptr;
  const ObjectEngine& engine = supervisor->engine();
  // One Byzantine replica proves nothing, not even to its own node.
  if (engine.is_byzantine()) return nullptr;
  const auto* const state = dynamic_cast<const HandoverObject*>(engine.committed_state());
  if (state == nullptr || !state->status().serves()) return nullptr;
  // A call carries a version that the replica has not logged yet, and is answered under it.
  const std::uint32_t version = state->settings().version();
  if (version < cluster_version_waits ||
      (engine.settings() && engine.settings()->version > version))
    return nullptr;
  return supervisor->takes_commands() ? state : nullptr;
}

}  // namespace

std::optional<Bytes> read_on_replica(ObjectService& service, InstanceId object, ByteView method) {
  object = service.serving(object);
  const HandoverObject* const state = readable_state(service, object);
  if (state == nullptr || !service.follows_log(object)) return std::nullopt;
  const WatchedCall watched{state->watch(), PluginEvent::Apply, method};
  if (!watched.may_run) return std::nullopt;
  return state->inner().clone()->apply(method);
}

std::optional<ReadableReplica> ReplicaFinder::find(InstanceId object) {
  object = service_.serving(object);
  const HandoverObject* const state = readable_state(service_, object);
  if (state == nullptr) return std::nullopt;
  if (cast_instance_ != object || cast_object_ != &state->inner()) {
    cast_instance_ = object;
    cast_object_ = &state->inner();
    cast_reader_ = dynamic_cast<const direct::DirectReader*>(cast_object_);
  }
  if (cast_reader_ == nullptr) return std::nullopt;
  return ReadableReplica{cast_reader_, state->watch(), command_stamp(service_, object)};
}

}  // namespace parley
