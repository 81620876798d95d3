// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/compositional/pool_graph.h"

#include <algorithm>

namespace parley::mommie::check {

PoolGraph::PoolGraph(LocalSteps::Shared& shared, const Numbers& initial)
    : initial_(initial), pools_(static_cast<std::uint32_t>(initial.size())) {
  Numbers interfaces;
  for (std::uint32_t member = 0; member < initial.size(); ++member) {
    interfaces.push_back(
        members_.emplace_back(shared, member).steps.facts(initial[member]).interface);
  }
  open_[0].push_back(pools_.insert(interfaces.data()).number);
  first_edges_.push_back(nowhere);
}

Pool PoolGraph::pool(std::uint32_t number) const {
  Pool pool{.number = number};
  for (std::uint32_t member = 0; member < members_.size(); ++member) {
    pool.row.push_back(members_[member].steps.example(pools_[number][member]));
  }
  return pool;
}

std::optional<std::uint32_t> PoolGraph::next_pool() {
  if (open_.empty()) return std::nullopt;
  auto& [weight, pools] = *open_.begin();
  const std::uint32_t number = pools.back();
  weight_ = weight;
  pools.pop_back();
  if (pools.empty()) open_.erase(open_.begin());
  return number;
}

const std::vector<Closure>& PoolGraph::close(std::uint32_t number) {
  const Pool pool = this->pool(number);
  const std::size_t width = members_.size();
  within_.resize(pools_.size() * width);
  closures_.clear();
  Numbers sets;
  for (std::uint32_t member = 0; member < width; ++member) {
    LocalClosures& local = members_[member];
    sets.clear();
    if (number == 0) sets.push_back(local.lists.number_of({initial_[member]}));
    for (std::uint32_t at = first_edges_[number]; at != nowhere; at = edges_[at].next) {
      const Edge& edge = edges_[at];
      sets.push_back(edge.member == member ? edge.set : within_[edge.from * width + member]);
    }
    const Closure& closure = closures_.emplace_back(local.close(local.united(sets), pool));
    within_[number * width + member] = closure.within;
    const Numbers& exits = local.lists[closure.exits];
    for (std::size_t i = 0; i < exits.size(); i += 2)
      add_edge(number, member, exits[i], exits[i + 1]);
  }
  return closures_;
}

void PoolGraph::add_edge(std::uint32_t from, std::uint32_t member, std::uint32_t interface,
                         std::uint32_t set) {
  Numbers interfaces(pools_[from], pools_[from] + members_.size());
  const std::uint32_t before = std::exchange(interfaces[member], interface);
  const auto [to, is_new] = pools_.insert(interfaces.data());
  if (is_new) {
    const LocalSteps& steps = members_[member].steps;
    PARLEY_ASSERT(steps.weight(interface) > steps.weight(before));
    open_[weight_ + steps.weight(interface) - steps.weight(before)].push_back(to);
    first_edges_.push_back(nowhere);
  }
  edges_.push_back({from, member, set, first_edges_[to]});
  first_edges_[to] = static_cast<std::uint32_t>(edges_.size() - 1);
}

PoolGraph::Routes PoolGraph::routes_to(const Pool& pool, std::uint32_t member,
                                       const Numbers& goal) {
  std::map<std::uint32_t, Numbers> predecessors;
  for (const std::uint32_t state : within(pool.number, member)) {
    members_[member].steps.for_each_move(state, pool, [&](const LocalSteps::Move& move) {
      if (!move.is_fault) predecessors[move.state].push_back(state);
    });
  }
  Routes routes;
  for (const std::uint32_t state : goal) routes.emplace(state, state);
  Numbers found = goal;
  for (std::size_t i = 0; i < found.size(); ++i) {
    const std::uint32_t next = found[i];
    for (const std::uint32_t state : predecessors[next]) {
      if (routes.emplace(state, next).second) found.push_back(state);
    }
  }
  return routes;
}

/// The states of the edge's member before the edge, each with a successor that has a route.
PoolGraph::Routes PoolGraph::steps_into(const Edge& edge, const Routes& routes) {
  const Pool from = pool(edge.from);
  const auto distance = [&](std::uint32_t state) {
    std::size_t steps = 0;
    for (; routes.at(state) != state; state = routes.at(state)) ++steps;
    return steps;
  };
  Routes found;
  for (const std::uint32_t state : within(edge.from, edge.member)) {
    members_[edge.member].steps.for_each_move(state, from, [&](const LocalSteps::Move& move) {
      if (move.is_fault || !routes.contains(move.state)) return;
      std::uint32_t& best = found.emplace(state, move.state).first->second;
      if (distance(move.state) < distance(best)) best = move.state;
    });
  }
  return found;
}

/// Finds a run that arrives in the pool with every member in a state that has a route.
bool PoolGraph::enter(std::uint32_t pool, const std::vector<Routes>& routes,
                      const std::function<bool()>& goes_on, std::vector<Numbers>& run) {
  if (pool == 0) {
    for (std::uint32_t member = 0; member < members_.size(); ++member) {
      if (!routes[member].contains(initial_[member])) return false;
    }
    run = {initial_};
    return true;
  }
  for (std::uint32_t at = first_edges_[pool]; at != nowhere; at = edges_[at].next) {
    const Edge& edge = edges_[at];
    const Routes steps = steps_into(edge, routes[edge.member]);
    Goal earlier(members_.size());
    for (std::uint32_t member = 0; member < members_.size(); ++member) {
      const Routes& wanted = member == edge.member ? steps : routes[member];
      std::ranges::copy_if(within(edge.from, member), std::back_inserter(earlier[member]),
                           [&](std::uint32_t state) { return wanted.contains(state); });
    }
    if (std::ranges::any_of(earlier, &Numbers::empty)) continue;
    run = run_to(edge.from, earlier, goes_on);
    if (run.empty()) continue;
    Numbers next = run.back();
    next[edge.member] = steps.at(next[edge.member]);
    run.push_back(std::move(next));
    return true;
  }
  return false;
}

std::vector<Numbers> PoolGraph::run_to(std::uint32_t number, const Goal& goal,
                                       const std::function<bool()>& goes_on) {
  Numbers key{number};
  for (std::uint32_t member = 0; member < members_.size(); ++member) {
    key.push_back(members_[member].lists.number_of(goal[member]));
  }
  if (unreachable_.contains(key) || !goes_on()) return {};
  const Pool pool = this->pool(number);
  std::vector<Routes> routes;
  routes.reserve(members_.size());
  for (std::uint32_t member = 0; member < members_.size(); ++member) {
    routes.push_back(routes_to(pool, member, goal[member]));
  }
  std::vector<Numbers> run;
  if (!enter(number, routes, goes_on, run)) {
    unreachable_.insert(std::move(key));
    return {};
  }
  for (std::uint32_t member = 0; member < members_.size(); ++member) {
    for (Numbers row = run.back(); routes[member].at(row[member]) != row[member];) {
      row[member] = routes[member].at(row[member]);
      run.push_back(row);
    }
  }
  return run;
}

std::size_t PoolGraph::memory() const {
  std::size_t sum = pools_.memory() + edges_.size() * sizeof(Edge) +
                    (first_edges_.capacity() + within_.capacity()) * sizeof(std::uint32_t);
  for (const LocalClosures& local : members_) sum += local.memory();
  return sum;
}

}  // namespace parley::mommie::check
