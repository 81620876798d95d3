// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/oracle_states.h"

namespace parley::hierarchy_check {

Number OracleStates::founded(const HierarchyShape& shape, std::uint32_t absent) {
  std::vector<MapChange> joins;
  for (std::uint32_t component = 0; component < shape.components; ++component) {
    if ((absent >> component & 1) != 0) continue;
    joins.push_back({.kind = MapChangeKind::Join, .component = PrincipalId{component}, .life = 1});
  }
  oracle::Map map{shape};
  map.apply(joins);
  return number_of(std::move(map), {});
}

Number OracleStates::joined(Number state, std::uint32_t component) {
  const PrincipalId who{component};
  const std::uint64_t life = states_[state].map.life_of(who) + 1;
  return applied(state, {.kind = MapChangeKind::Join,
                         .component = who,
                         .life = life,
                         .epoch = oracle::store_is_intact});
}

Number OracleStates::removed(Number state, std::uint32_t component) {
  return applied(state, {.kind = MapChangeKind::Leave, .component = PrincipalId{component}});
}

Number OracleStates::promoted(Number state, std::size_t report) {
  return applied(state, states_[state].reports[report]);
}

Number OracleStates::reported(Number state, std::span<const MapChange> promotions) {
  std::vector<MapChange> reports = states_[state].reports;
  reports.insert(reports.end(), promotions.begin(), promotions.end());
  return number_of(states_[state].map, std::move(reports));
}

Number OracleStates::applied(Number state, const MapChange& change) {
  const auto apply = [&] {
    oracle::Map map = states_[state].map;
    map.apply({&change, 1});
    std::vector<MapChange> reports = states_[state].reports;
    std::erase(reports, change);
    return number_of(std::move(map), std::move(reports));
  };
  const auto kind = static_cast<std::uint64_t>(change.kind);
  return results_[results_.number({state, kind, change.component.value, change.member.value},
                                  apply)];
}

Number OracleStates::number_of(oracle::Map map, std::vector<MapChange> reports) {
  // The map ignores a report from an earlier epoch.
  std::erase_if(reports, [&](const MapChange& report) {
    const SharedEntity entity = map.entity(report.entity);
    return entity == nullptr || entity->epoch != report.epoch;
  });
  std::ranges::sort(reports, {}, &MapChange::member);
  const auto write_key = [&](Writer& out) {
    map.write(out);
    for (const MapChange& report : reports) out.varint(report.member.value);
  };
  return states_.number(write_key, [&] {
    OracleState state{.map = std::move(map), .reports = std::move(reports)};
    for (std::uint32_t component = 0; component < state.map.shape().components; ++component) {
      state.parts.push_back(state.map.part_of(PrincipalId{component}));
      for (const SharedEntity& entity : state.parts.back()) {
        if (entity->members.front().host.value != component) continue;
        state.configurations.push_back(components_.number_of(entity));
      }
    }
    return state;
  });
}

}  // namespace parley::hierarchy_check
