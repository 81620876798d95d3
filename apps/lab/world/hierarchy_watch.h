// SPDX-License-Identifier: Apache-2.0
//
// What must hold between an Oracle and the components of its hierarchies, whatever happens to
// either: maps are numbered without gaps, a component stands where the map that it names puts it,
// nobody goes on by an old map for longer than its lease, and once all is healed everybody is a
// full member and rounds go on. Maps are taken from what the Oracle's nodes decide.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/checkers/invariants.h"
#include "apps/checkers/refinement/decided_state.h"
#include "core/api/oracle.h"
#include "core/kernel/tables.h"

namespace parley {

class HierarchyWatch {
 public:
  /// `tables` outlives it.
  explicit HierarchyWatch(const Tables& tables);

  /// At the step. What it means for a map is judged when that is known, in on_durable.
  std::optional<Violation> on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes,
                                    Duration now);
  std::optional<Violation> on_durable(PrincipalId node, const NodeOutput& output, Duration now);
  void on_restart(PrincipalId node, std::optional<InstanceId> only = {});

  /// Empty if the maps have exactly the components of these tables, all as full members, and
  /// rounds have been made since.
  std::string unfinished(const Tables& current) const;

 private:
  /// Where a component stands, from a map on.
  struct Standing {
    std::uint64_t map = 0;
    Duration since{};
    HierarchyPart part{};
  };
  struct Component {
    std::vector<Standing> history{1};
    std::uint64_t map = 0;  ///< By which it goes.
    /// When it went on by a map that was too old for the first time.
    std::optional<Duration> outdated{};
  };
  /// What one Oracle keeps of a program: all of its hierarchy, or a domain.
  struct Hierarchy {
    const InstanceRoute* program = nullptr;
    std::uint32_t first = 0;  ///< Number of its first component.
    bool is_domain = false;
    Duration lease{};
    std::uint64_t map = 0;  ///< The latest; 0: nobody has joined.
    std::map<PrincipalId, Component> components{};
    std::uint64_t rounds = 0;  ///< Since the latest map.
  };

  std::optional<Violation> on_decide(const NodeOutput::Decided& decided, Duration now);
  Hierarchy* find(InstanceId program, PrincipalId node);
  static std::optional<Violation> learn(Hierarchy& hierarchy, const OracleCall& call,
                                        const Object& oracle, Duration now);
  static std::optional<Violation> check_part(const Hierarchy& hierarchy, PrincipalId node,
                                             const Note& note);
  static std::optional<Violation> check_round(const Hierarchy& hierarchy, PrincipalId node,
                                              Component& one, Duration now);

  std::map<InstanceId, DecidedState> oracles_{};
  std::map<std::pair<InstanceId, InstanceId>, Hierarchy> hierarchies_{};  ///< By Oracle, program.
};

}  // namespace parley
