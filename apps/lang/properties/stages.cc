// SPDX-License-Identifier: Apache-2.0
//
// The order in which the rules of an entity run: a topological order of its properties, where
// those that depend on each other at once stand together. What comes from other entities is
// there already, so that only reads of an entity's own properties count.
#include <set>

#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/trends.h"

namespace parley::properties {
namespace {

class StageOrder {
 public:
  StageOrder(const Protocol& protocol, EntityKind kind, Findings& findings)
      : protocol_(protocol),
        kind_(kind),
        findings_(findings),
        readers_(protocol.properties.size()),
        rules_(protocol.properties.size()),
        visits_(protocol.properties.size()) {}

  std::vector<Stage> run() {
    edges();
    for (std::uint32_t i = 0; i < protocol_.properties.size(); ++i) {
      if (protocol_.properties[i].kinds.has(kind_) && visits_[i].number == 0) visit(i);
    }
    // Tarjan's algorithm finds what is read last first.
    std::reverse(stages_.begin(), stages_.end());
    return std::move(stages_);
  }

 private:
  struct Visit {
    std::uint32_t number = 0;
    std::uint32_t lowest = 0;
    bool is_open = false;
  };

  void edges() {
    for (std::uint32_t i = 0; i < protocol_.rules.size(); ++i) {
      const Rule& rule = protocol_.rules[i];
      if (!rule.kinds.has(kind_)) continue;
      rules_[rule.property].push_back(i);
      reads(rule.value, rule.property);
      for (const Expr& index : rule.indexes) reads(index, rule.property);
    }
    if (kind_ != EntityKind::Component) return;
    for_each_update(protocol_, [&](const Binding& binding, const Action& action) {
      const bool by_update = binding.trigger != TriggerKind::Initialization &&
                             binding.trigger != TriggerKind::Callback;
      if (!by_update) return;
      readers_[binding.index].insert(action.index);
      by_binding_.insert({binding.index, action.index});
    });
  }

  void reads(const Expr& expr, std::uint32_t target) {
    for_each_expr(expr, [&](const Expr& one) {
      if (one.op == Op::Property) readers_[one.index].insert(target);
    });
  }

  void visit(std::uint32_t property) {
    Visit& mine = visits_[property];
    mine = {++count_, count_, true};
    open_.push_back(property);
    for (const std::uint32_t reader : readers_[property]) {
      if (visits_[reader].number == 0) visit(reader);
      if (visits_[reader].is_open) mine.lowest = std::min(mine.lowest, visits_[reader].lowest);
    }
    if (mine.lowest != mine.number) return;
    std::vector<std::uint32_t> members;
    do {
      members.push_back(open_.back());
      visits_[open_.back()].is_open = false;
      open_.pop_back();
    } while (members.back() != property);
    std::sort(members.begin(), members.end());
    add_stage(std::move(members));
  }

  void add_stage(std::vector<std::uint32_t> members) {
    Stage stage{.properties = std::move(members)};
    for (const std::uint32_t member : stage.properties) {
      stage.rules.insert(stage.rules.end(), rules_[member].begin(), rules_[member].end());
    }
    std::sort(stage.rules.begin(), stage.rules.end());
    std::stable_sort(stage.rules.begin(), stage.rules.end(), [&](std::uint32_t a, std::uint32_t b) {
      return direction_of(protocol_.rules[a].op) < direction_of(protocol_.rules[b].op);
    });
    const std::uint32_t first = stage.properties.front();
    stage.repeats = stage.properties.size() > 1 || readers_[first].contains(first);
    if (stage.repeats) expect_fixpoint(stage);
    stages_.push_back(std::move(stage));
  }

  /// A cycle ends if all on it only grow: it then has a least fixpoint.
  void expect_fixpoint(const Stage& stage) {
    const std::set<std::uint32_t> members(stage.properties.begin(), stage.properties.end());
    const PropertyTrend own = [&](std::uint32_t property) {
      return Trend{.rises = members.contains(property)};
    };
    const FlowTrend none = [](const Flow&) { return Trend{}; };
    for (const std::uint32_t number : stage.rules) {
      const Rule& rule = protocol_.rules[number];
      const Trend trend = trend_of(protocol_, rule.value, own, none);
      const bool accumulates = rule.op == UpdateOp::Insert || rule.op == UpdateOp::Union ||
                               rule.op == UpdateOp::Max || rule.op == UpdateOp::Or;
      // What is not on the cycle may do what it likes.
      if (trend.is_constant() || (accumulates && trend.only_rises())) continue;
      return report(stage, rule.span);
    }
    for (const auto& [from, to] : by_binding_) {
      if (members.contains(from) && members.contains(to)) {
        return report(stage, protocol_.properties[to].span);
      }
    }
  }

  void report(const Stage& stage, const SourceSpan& place) {
    std::vector<std::uint32_t> path = cycle(stage);
    std::string text;
    for (const std::uint32_t property : path) text += protocol_.properties[property].name + " → ";
    text += protocol_.properties[path.front()].name;
    findings_.error("P0240", place, "a value depends on itself within one round: " + text)
        .note("such a cycle may only accumulate growing values (∪=, max=, ∨=)")
        .suggest(
            "a value read through parent or children(...) arrives a round later and breaks the "
            "cycle");
  }

  /// Some way through the stage that comes back to where it began.
  std::vector<std::uint32_t> cycle(const Stage& stage) const {
    const std::set<std::uint32_t> members(stage.properties.begin(), stage.properties.end());
    std::vector<std::uint32_t> path = {stage.properties.front()};
    for (;;) {
      const auto& next = readers_[path.back()];
      const auto inside = std::find_if(next.begin(), next.end(),
                                       [&](std::uint32_t one) { return members.contains(one); });
      const auto seen = std::find(path.begin(), path.end(), *inside);
      if (seen != path.end()) return {seen, path.end()};
      path.push_back(*inside);
    }
  }

  const Protocol& protocol_;
  EntityKind kind_;
  Findings& findings_;
  std::vector<std::set<std::uint32_t>> readers_;  ///< Whose value needs that of the property.
  std::vector<std::vector<std::uint32_t>> rules_;
  std::set<std::pair<std::uint32_t, std::uint32_t>> by_binding_;
  std::vector<Visit> visits_;
  std::vector<std::uint32_t> open_;
  std::vector<Stage> stages_;
  std::uint32_t count_ = 0;
};

}  // namespace

void order_rules(Protocol& protocol, Findings& findings) {
  for (const EntityKind kind : each_kind) {
    protocol.stages[static_cast<std::size_t>(kind)] = StageOrder{protocol, kind, findings}.run();
  }
}

}  // namespace parley::properties
