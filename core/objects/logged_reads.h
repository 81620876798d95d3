// SPDX-License-Identifier: Apache-2.0
//
// Object::reads_only holds for every cluster version, so a later release may deny it for a method
// that an earlier one could only refuse. That is right for routing a call, but whatever changes the
// replicated state needs the answer on which all replicas agree.
#pragma once

#include "core/api/versioned_object.h"
#include "core/objects/session_object.h"

namespace parley {

/// Whether a method of a SessionObject only reads when it is applied at this cluster version.
inline bool reads_only_at(const SessionObject& object, ByteView method, std::uint32_t version) {
  const ByteView bare = without_settings(method);
  const bool is_plain = !bare.empty() && bare[0] == 0;
  const auto* const versioned =
      is_plain ? dynamic_cast<const VersionedObject*>(&object.inner()) : nullptr;
  return versioned == nullptr ? object.reads_only(method)
                              : versioned->reads_only_at(bare.subspan(1), version);
}

}  // namespace parley
