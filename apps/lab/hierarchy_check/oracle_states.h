// SPDX-License-Identifier: Apache-2.0
//
// The states of the Oracle in an explored hierarchy: the real oracle::Map, and the promotions that
// leaders have reported and that it has not applied yet. The replication of the Oracle is not
// modelled; it applies one change at a time.
#pragma once

#include "apps/lab/hierarchy_check/components.h"
#include "oracle/hierarchy/map.h"

namespace parley::hierarchy_check {

struct OracleState {
  oracle::Map map;
  std::vector<MapChange> reports{};
  std::vector<HierarchyPart> parts{};    ///< By component; empty for one that is not in the map.
  std::vector<Number> configurations{};  ///< Of all entities in the map.

  bool has(std::uint32_t component) const { return !parts[component].empty(); }
  bool is_current(Number configuration) const {
    return std::ranges::find(configurations, configuration) != configurations.end();
  }
};

class OracleStates {
 public:
  explicit OracleStates(Components& components) : components_(components) {}

  /// The first map, in which all components but those with a bit in `absent` are full members.
  Number founded(const HierarchyShape& shape, std::uint32_t absent);
  Number joined(Number state, std::uint32_t component);
  Number removed(Number state, std::uint32_t component);
  Number reported(Number state, std::span<const MapChange> promotions);
  /// Applies the report at that position.
  Number promoted(Number state, std::size_t report);

  const OracleState& operator[](Number state) const { return states_[state]; }
  std::size_t memory() const { return states_.memory(1'024) + results_.memory(0); }

 private:
  Number applied(Number state, const MapChange& change);
  Number number_of(oracle::Map map, std::vector<MapChange> reports);

  Components& components_;
  Catalog<OracleState> states_;
  Catalog<Number> results_;
};

}  // namespace parley::hierarchy_check
