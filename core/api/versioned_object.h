// SPDX-License-Identifier: Apache-2.0
//
// An optional extension of objects, which the host finds by dynamic_cast. It describes the methods
// whose meaning depends on the cluster version, so that replicas of two releases treat them alike
// during an upgrade. No answer depends on the object's state.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/bytes.h"

namespace parley {

/// A second base class of an Object.
class VersionedObject {
 public:
  /// What Object::reads_only answers in the release that introduced this cluster version.
  virtual bool reads_only_at(ByteView method, std::uint32_t version) const = 0;
  /// The bits of a caller's timestamp that are flags, besides those of managed_object.h.
  virtual std::uint64_t stamp_flags_at(std::uint32_t version) const = 0;
  /// An equivalent of a method that this version would misread; nullopt for all others.
  virtual std::optional<Bytes> adapted_to(ByteView method, std::uint32_t version) const = 0;

 protected:
  ~VersionedObject() = default;
};

}  // namespace parley
