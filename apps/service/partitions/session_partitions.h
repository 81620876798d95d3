// SPDX-License-Identifier: Apache-2.0
//
// Interprets the states that a partitioned backend keeps of a SessionObject: which of them may be
// removed, what they leave behind, and how they merge into one state.
#pragma once

#include "core/api/machine.h"
#include "core/api/partitioned_object.h"
#include "core/objects/session_object.h"
#include "plugins/kit/backend/partitions.h"

namespace parley {

class SessionPartitions final : public PartitionRules {
 public:
  /// SessionObject::partition puts this before each partition of the wrapped object.
  static constexpr char data_prefix = '\1';
  /// Where sessions are opened and the cluster version is agreed.
  static constexpr std::string_view sessions_partition{"\0", 1};

  /// `initial` outlives this.
  explicit SessionPartitions(const SessionObject& initial) : initial_(initial) {}
  /// Gives the rules to the backend, if it takes them.
  static void offer_to(Machine& backend, const Object& initial);

  Vacancy vacancy_of(std::string_view partition, ByteView snapshot) const override;
  Bytes expiry_method(std::uint64_t agreed_ms) const override;
  std::optional<Bytes> admit(Object& state, std::string_view partition, bool is_new,
                             const Residue& residue, ByteView method) const override;

  /// Whether the wrapped object is a PartitionedObject.
  bool can_merge() const;
  /// Null if the snapshot is malformed.
  std::unique_ptr<SessionObject> restored(ByteView snapshot) const;
  /// Adds the data of these states to `whole`. Returns how many had any, or nullopt if one is
  /// malformed. Precondition: can_merge.
  std::optional<std::size_t> merge(const PartitionStates& states, SessionObject& whole) const;

 private:
  static PartitionedObject* data_of(const SessionObject& state);

  const SessionObject& initial_;
};

}  // namespace parley
