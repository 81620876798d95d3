// SPDX-License-Identifier: Apache-2.0
//
// Decides LEADSTO properties on the complete graph of states, under weak fairness. A property is
// violated if a hierarchy can go on for ever after its last fault, putting off no fair step, while
// an obligation stays open. Such a run ends in a strongly connected component of the states that
// owe the obligation, in which each fair step is either taken or impossible in some state.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "apps/lab/hierarchy_check/model.h"

namespace parley::hierarchy_check {

struct Edge {
  Edge(const Step& step, Number target);

  Number to;
  std::uint32_t fairness : 30;  ///< Names the fair step that it takes; 0: none.
  std::uint32_t is_fault : 1;
  std::uint32_t is_lossy : 1;  ///< A round without some member, which cannot recur for ever.
};

/// The states of a search, in the order in which it found them.
struct Graph {
  struct Node {
    Number parent = no_number;
    Number observation = 0;
    std::uint32_t depth = 0;
  };
  std::deque<Node> nodes{};
  /// The edges of node i end at ends[i]. They are only kept if there is a LEADSTO.
  std::deque<std::uint64_t> ends{};
  std::deque<Edge> edges{};

  std::uint64_t begin(Number node) const { return node == 0 ? 0 : ends[node - 1]; }
  /// The nodes from an initial state up to this one.
  std::vector<Number> path_to(Number node) const;
};

/// What the states with one observation mean for one obligation.
enum class Debt : std::uint8_t {
  Arises,
  Continues,  ///< If it has arisen before.
  Met,
};

struct Lasso {
  std::vector<Number> stem{};  ///< From an initial state.
  std::vector<Number> loop{};  ///< Back to the last state of the stem; empty if the run ends there.
};

struct Progress {
  std::optional<Lasso> counterexample{};  ///< With the shortest stem.
  bool is_cut = false;                    ///< A BOUND ends a run while the obligation is open.
};

/// `debts` is indexed by observation.
Progress check_progress(const Graph& graph, const Observer& observer, std::span<const Debt> debts);

}  // namespace parley::hierarchy_check
