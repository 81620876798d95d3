// SPDX-License-Identifier: Apache-2.0
//
// Who counts in a hierarchy. Who is full in its own entity need not be: that entity may be a
// candidate itself, so one has to look up to the root. What a leader says of its members is
// later than what the Oracle knows.
#pragma once

#include <functional>
#include <map>

#include "apps/lang/properties/checks/monitor.h"
#include "oracle/hierarchy/stack.h"

namespace parley {

/// Null: the component is down.
using StackOf = std::function<const Stack*(std::uint32_t component)>;
/// As the Oracle has it; null: nobody is in it.
using EntityOf = std::function<SharedEntity(EntityId)>;

/// The components of one moment. Looks at them when it is asked for the first time.
class HierarchyStanding final : public checks::Standing {
 public:
  /// Without `oracle` entities are taken to be what the latest of those in them knows.
  HierarchyStanding(StackOf stacks, std::uint32_t components, EntityOf oracle = {})
      : stacks_(std::move(stacks)), components_(components), oracle_(std::move(oracle)) {}

  bool is_up(std::uint32_t component) const override { return stacks_(component) != nullptr; }
  /// Whether it is up and has a place, also as a candidate. Who has not heard yet that it was
  /// excluded has none.
  bool is_there(std::uint32_t component) const override;
  /// Whether it counts in all folds up to the root.
  bool is_full(std::uint32_t component) const override { return counts_to_root(component, true); }
  /// The same as far as the Oracle knows, and so whoever leads next: it stays so.
  bool is_full_for_good(std::uint32_t component) const override {
    return counts_to_root(component, false);
  }
  /// Grows whenever some entity above the component had lost all full members, and it did not
  /// count until the others took that entity in again.
  std::uint64_t renewals(std::uint32_t component) const override;
  std::uint64_t generation(std::uint32_t component) const override {
    const Stack* stack = stacks_(component);
    return stack == nullptr ? 0 : stack->incarnation();
  }
  std::uint64_t root_generation() const override;

 private:
  const std::map<EntityId, SharedEntity>& entities() const;
  bool counts_to_root(std::uint32_t component, bool for_leaders) const;
  bool is_known_above(const Entity& entity, std::size_t level) const;
  bool counts(const Entity& entity, std::size_t level, EntityId member, bool for_leader) const;

  StackOf stacks_;
  std::uint32_t components_;
  EntityOf oracle_;
  mutable std::map<EntityId, SharedEntity> entities_{};  ///< The latest that anybody knows.
};

}  // namespace parley
