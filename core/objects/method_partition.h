// SPDX-License-Identifier: Apache-2.0
//
// The partition that a method concerns. An object may assign more methods to partitions than it did
// in release 0.2.0, and keeps that release's answers under that release's cluster versions.
#pragma once

#include "core/objects/session_object.h"

namespace parley {

/// `initial` is the object's initial state. `replays_old_trace` is as in Start.
inline std::optional<Bytes> method_partition(const Object& initial, ByteView method,
                                             bool replays_old_trace) {
  if (!replays_old_trace || dynamic_cast<const SessionObject*>(&initial) == nullptr)
    return initial.partition(method);
  const std::unique_ptr<Object> state = initial.clone();
  state->apply(method_with_settings({.version = cluster_version_baseline}, open_session_method()));
  return state->partition(method);
}

}  // namespace parley
