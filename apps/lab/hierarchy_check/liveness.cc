// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/liveness.h"

#include <algorithm>
#include <map>
#include <set>

namespace parley::hierarchy_check {
namespace {

class ProgressCheck {
 public:
  ProgressCheck(const Graph& graph, const Observer& observer, std::span<const Debt> debts)
      : graph_(graph), observer_(observer), debts_(debts), marks_(graph.nodes.size()) {}

  Progress run() {
    find_owing();
    Progress progress;
    for (const Number node : owing_) {
      progress.is_cut = progress.is_cut || is_beyond(node);
      if (marks_[node].index == 0) connect(node);
    }
    const auto nearest = std::ranges::find_if(
        owing_, [&](Number node) { return fair_.contains(marks_[node].component); });
    if (nearest != owing_.end()) progress.counterexample = {stem_to(*nearest), loop_from(*nearest)};
    return progress;
  }

 private:
  struct Mark {
    std::uint32_t distance = UINT32_MAX;  ///< On a run that owes the obligation here, if any.
    Number previous = no_number;          ///< On that run; no_number if it arises here.
    std::uint32_t index = 0;              ///< This and the next are Tarjan's.
    std::uint32_t lowest = 0;
    Number component = no_number;
  };

  Debt debt_at(Number node) const { return debts_[graph_.nodes[node].observation]; }
  bool is_beyond(Number node) const {
    return observer_[graph_.nodes[node].observation].is_beyond_bound;
  }
  bool owes(Number node) const { return marks_[node].distance != UINT32_MAX; }
  bool can_recur(const Edge& edge) const {
    return edge.is_fault == 0 && edge.is_lossy == 0 && owes(edge.to);
  }
  template <class VisitEdge>
  void for_each_edge(Number node, const VisitEdge& visit) const {
    for (std::uint64_t i = graph_.begin(node); i < graph_.ends[node]; ++i) visit(graph_.edges[i]);
  }
  std::set<std::uint32_t> fair_steps(Number node) const {
    std::set<std::uint32_t> steps;
    for_each_edge(node, [&](const Edge& edge) { steps.insert(edge.fairness); });
    steps.erase(0);
    return steps;
  }

  /// Lists the states that can owe the obligation, by their distance from an initial state.
  void find_owing() {
    const auto add = [&](Number node, std::uint32_t distance, Number previous) {
      if (owes(node) || debt_at(node) == Debt::Met) return;
      marks_[node] = {distance, previous};
      owing_.push_back(node);
    };
    Number origin = 0;
    std::size_t expanded = 0;
    for (std::uint32_t distance = 0; origin < marks_.size() || expanded < owing_.size();
         ++distance) {
      for (; origin < marks_.size() && graph_.nodes[origin].depth == distance; ++origin) {
        if (debt_at(origin) == Debt::Arises) add(origin, distance, no_number);
      }
      for (const std::size_t end = owing_.size(); expanded < end; ++expanded) {
        const Number node = owing_[expanded];
        for_each_edge(node, [&](const Edge& edge) {
          if (edge.is_fault == 0) add(edge.to, distance + 1, node);
        });
      }
    }
  }

  /// Tarjan's algorithm, without recursion.
  void connect(Number root) {
    std::vector<std::pair<Number, std::uint64_t>> calls;
    const auto enter = [&](Number node) {
      marks_[node].index = marks_[node].lowest = ++indexed_;
      open_.push_back(node);
      calls.emplace_back(node, graph_.begin(node));
    };
    for (enter(root); !calls.empty();) {
      const Number node = calls.back().first;
      Mark& mark = marks_[node];
      if (calls.back().second < graph_.ends[node]) {
        const Edge& edge = graph_.edges[calls.back().second++];
        if (!can_recur(edge) || marks_[edge.to].component != no_number) continue;
        if (marks_[edge.to].index == 0) {
          enter(edge.to);
        } else {
          mark.lowest = std::min(mark.lowest, marks_[edge.to].index);
        }
        continue;
      }
      calls.pop_back();
      if (mark.lowest == mark.index) {
        close(node);
      } else {
        Mark& caller = marks_[calls.back().first];
        caller.lowest = std::min(caller.lowest, mark.lowest);
      }
    }
  }

  void close(Number root) {
    const auto first = std::find(open_.rbegin(), open_.rend(), root).base() - 1;
    const std::span<const Number> members{first, open_.end()};
    for (const Number node : members) marks_[node].component = root;
    std::set<std::uint32_t> put_off = fair_steps(root);
    for (const Number node : members) {
      if (node != root) discharge(put_off, node);
      for_each_edge(node, [&](const Edge& edge) {
        if (is_inside(edge, root)) put_off.erase(edge.fairness);
      });
    }
    if (put_off.empty() && !is_beyond(root)) fair_.insert(root);
    open_.erase(first, open_.end());
  }

  bool is_inside(const Edge& edge, Number component) const {
    return can_recur(edge) && marks_[edge.to].component == component;
  }
  /// Removes the steps that are impossible at the node, and returns whether there was one.
  bool discharge(std::set<std::uint32_t>& put_off, Number node) const {
    const std::set<std::uint32_t> possible = fair_steps(node);
    return std::erase_if(put_off, [&](std::uint32_t step) { return !possible.contains(step); }) > 0;
  }

  std::vector<Number> stem_to(Number last) const {
    std::vector<Number> owed;
    Number node = last;
    for (; marks_[node].previous != no_number; node = marks_[node].previous) owed.push_back(node);
    std::vector<Number> stem = graph_.path_to(node);
    stem.insert(stem.end(), owed.rbegin(), owed.rend());
    return stem;
  }

  /// A cycle through `start` that puts off no fair step.
  std::vector<Number> loop_from(Number start) const {
    std::vector<Number> loop;
    std::set<std::uint32_t> put_off = fair_steps(start);
    while (!put_off.empty()) {
      extend(loop, start, [&](const Edge& edge) {
        const bool is_taken = put_off.erase(edge.fairness) > 0;
        return discharge(put_off, edge.to) || is_taken;
      });
    }
    if (!loop.empty() && loop.back() != start) {
      extend(loop, start, [&](const Edge& edge) { return edge.to == start; });
    }
    return loop;
  }

  /// Appends the shortest path inside the component whose last edge `is_goal` accepts.
  void extend(std::vector<Number>& loop, Number start,
              const std::function<bool(const Edge&)>& is_goal) const {
    const Number from = loop.empty() ? start : loop.back();
    std::map<Number, Number> previous = {{from, no_number}};
    for (std::deque<Number> queue = {from};; queue.pop_front()) {
      const Number node = queue.at(0);
      for (std::uint64_t i = graph_.begin(node); i < graph_.ends[node]; ++i) {
        const Edge& edge = graph_.edges[i];
        if (!is_inside(edge, marks_[start].component)) continue;
        if (is_goal(edge)) {
          std::vector<Number> path = {edge.to};
          for (Number back = node; back != from; back = previous[back]) path.push_back(back);
          loop.insert(loop.end(), path.rbegin(), path.rend());
          return;
        }
        if (previous.emplace(edge.to, node).second) queue.push_back(edge.to);
      }
    }
  }

  const Graph& graph_;
  const Observer& observer_;
  std::span<const Debt> debts_;
  std::vector<Mark> marks_;
  std::vector<Number> owing_{};
  std::vector<Number> open_{};
  std::set<Number> fair_{};  ///< Components, by their roots.
  std::uint32_t indexed_ = 0;
};

}  // namespace

Edge::Edge(const Step& step, Number target)
    : to(target), fairness(0), is_fault(step.is_fault()), is_lossy(step.absent != 0) {
  static_assert(Step::kinds < 16 && components_max <= 8);
  const std::uint32_t name = step.variant << 9 | step.level << 7 | step.component << 4 |
                             (static_cast<std::uint32_t>(step.kind) + 1);
  if (step.is_fair) fairness = name & 0x3FFF'FFFF;
}

std::vector<Number> Graph::path_to(Number node) const {
  std::vector<Number> path;
  for (; node != no_number; node = nodes[node].parent) path.push_back(node);
  std::ranges::reverse(path);
  return path;
}

Progress check_progress(const Graph& graph, const Observer& observer, std::span<const Debt> debts) {
  return ProgressCheck{graph, observer, debts}.run();
}

}  // namespace parley::hierarchy_check
