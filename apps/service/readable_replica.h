// SPDX-License-Identifier: Apache-2.0
//
// Finds the replica of an object on which a node may run reads without a call, and what a call
// would have added to them. Whether that replica is recent enough for a read is the caller's
// concern (apps/kv/direct_reads.h). Pure.
#pragma once

#include <optional>

#include "apps/service/object_service.h"
#include "core/base/plugin_watch.h"
#include "plugins/object/direct/direct_reader.h"

namespace parley {

/// Valid until the node's next step.
struct ReadableReplica {
  const direct::DirectReader* reader = nullptr;
  PluginWatch watch{};
  std::uint64_t stamp_ms = 0;  ///< With its flags.
};

/// The result of the method on a clone of that replica, for an object without a DirectReader.
std::optional<Bytes> read_on_replica(ObjectService& service, InstanceId object, ByteView method);

class ReplicaFinder {
 public:
  explicit ReplicaFinder(ObjectService& service) : service_(service) {}

  /// Of the instance that serves the object now. nullopt: reads must be calls, because the node has
  /// no such replica, or because a call could have another result than the replica alone gives.
  std::optional<ReadableReplica> find(InstanceId object);

 private:
  ObjectService& service_;
  // The last cast, which compares the names of all base classes of the plugin's object.
  InstanceId cast_instance_{};
  const Object* cast_object_ = nullptr;
  const direct::DirectReader* cast_reader_ = nullptr;
};

}  // namespace parley
