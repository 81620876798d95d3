// SPDX-License-Identifier: Apache-2.0
//
// The pools that a compositional search has found (pool_search.h), and the runs through them.
//
// For each pool and member, the graph has every state that the member can be in, merged over all
// the ways that lead to the pool. A combination of such states need not be reachable, because its
// parts may come from different ways. run_to() decides that exactly, by searching backwards.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>

#include "apps/lab/check/compositional/local_closure.h"

namespace parley::mommie::check {

class PoolGraph {
 public:
  /// A step that leads from one pool to another.
  struct Edge {
    std::uint32_t from = nowhere;
    std::uint32_t member = 0;
    std::uint32_t set = 0;         ///< The member's states after the step.
    std::uint32_t next = nowhere;  ///< Another edge into the same pool.
  };
  /// The states that a run has to reach, by member. Each set is ascending.
  using Goal = std::vector<Numbers>;

  /// Adds the initial pool, which has the number 0. `shared` outlives the graph.
  PoolGraph(LocalSteps::Shared& shared, const Numbers& initial);

  std::uint32_t size() const { return pools_.size(); }
  LocalClosures& member(std::uint32_t number) { return members_[number]; }
  Pool pool(std::uint32_t number) const;

  /// The next pool whose predecessors have all been closed, or nullopt if all pools are closed.
  std::optional<std::uint32_t> next_pool();
  /// Finds the members' states in the pool, and adds the pools that follow. Valid until the next
  /// call.
  const std::vector<Closure>& close(std::uint32_t number);
  /// Precondition: the pool is closed.
  const Numbers& within(std::uint32_t pool, std::uint32_t member) const {
    return members_[member].lists[within_[std::size_t{pool} * members_.size() + member]];
  }

  /// The states of a run from the initial state to the goal in that pool. Empty if there is none,
  /// or if `goes_on` has returned false.
  std::vector<Numbers> run_to(std::uint32_t number, const Goal& goal,
                              const std::function<bool()>& goes_on);

  std::uint64_t edges_count() const { return edges_.size(); }
  std::size_t memory() const;

 private:
  /// For each state that can reach a goal inside of its pool: the next state on a shortest path.
  using Routes = std::map<std::uint32_t, std::uint32_t>;

  void add_edge(std::uint32_t from, std::uint32_t member, std::uint32_t interface,
                std::uint32_t set);
  Routes routes_to(const Pool& pool, std::uint32_t member, const Numbers& goal);
  Routes steps_into(const Edge& edge, const Routes& routes);
  bool enter(std::uint32_t pool, const std::vector<Routes>& routes,
             const std::function<bool()>& goes_on, std::vector<Numbers>& run);

  Numbers initial_;
  std::deque<LocalClosures> members_;
  RowSet pools_;
  std::deque<Edge> edges_;
  Numbers first_edges_;                    ///< By pool.
  Numbers within_;                         ///< By pool and member.
  std::map<std::uint32_t, Numbers> open_;  ///< The pools that are not closed, by weight.
  std::uint32_t weight_ = 0;               ///< Of the latest pool, relative to the initial one.
  std::vector<Closure> closures_;
  std::set<Numbers> unreachable_;  ///< A pool, followed by the sets of a goal.
};

}  // namespace parley::mommie::check
