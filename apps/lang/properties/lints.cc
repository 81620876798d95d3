// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/lints.h"

#include <optional>
#include <set>

#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/operators.h"
#include "apps/lang/properties/trends.h"

namespace parley::properties {
namespace {

bool calls(const std::vector<Action>& actions) {
  return std::any_of(actions.begin(), actions.end(), [](const Action& action) {
    return action.kind == ActionKind::Call || action.kind == ActionKind::CallEach ||
           calls(action.body) || calls(action.otherwise);
  });
}

using Numbers = std::set<std::uint32_t>;

/// Properties that these actions give something.
void updated(const std::vector<Action>& actions, Numbers& found) {
  for (const Action& action : actions) {
    if (action.kind == ActionKind::Update && direction_of(action.op) != Direction::Decreases) {
      found.insert(action.index);
    }
    updated(action.body, found);
    updated(action.otherwise, found);
  }
}

class Lints {
 public:
  Lints(const Protocol& protocol, const Options& options, Findings& findings)
      : protocol_(protocol),
        options_(options),
        findings_(findings),
        trends_(infer_trends(protocol)) {
    find_monotonic_readers();
    find_decisions();
  }

  void run() {
    for (const Binding& binding : protocol_.bindings) {
      revocable(binding);
      for_each_choice(binding.body);
    }
    for (const Rule& rule : protocol_.rules) {
      shrinking(rule);
      restless(rule);
    }
    joining();
    different_hand_downs();
    forgotten();
    for (std::uint32_t i = 0; i < protocol_.properties.size(); ++i) filling(i);
    if (!findings_.has_errors()) constants();  // Else operands may not fit their operators.
  }

 private:
  const std::string& name(std::uint32_t property) const {
    return protocol_.properties[property].name;
  }
  Trend at_components(std::uint32_t property) const { return trends_[property][0]; }

  /// What was called cannot be called back.
  void revocable(const Binding& binding) {
    const bool adds = binding.trigger == TriggerKind::Added;
    const bool counts = binding.trigger == TriggerKind::Assigned &&
                        protocol_.properties[binding.index].type.kind == TypeKind::Int;
    if ((!adds && !counts) || !calls(binding.body) || !at_components(binding.index).falls) return;
    if (protocol_.properties[binding.index].revocable) return;
    findings_
        .warning("P0501", binding.span,
                 "'" + name(binding.index) +
                     "' may revert to an older value, but the calls made here cannot be undone")
        .relate(protocol_.properties[binding.index].span, "declared here")
        .note(
            "'[mono]' keeps the old value for ever, even if it came from a component that has "
            "failed")
        .suggest(
            "if the value is meant to decrease, as in an election, update it with "
            "'[revocable] :='; if it must never decrease, use '[mono] :=' or an operator that "
            "accumulates");
  }

  /// An aggregate that a member's leave makes smaller, assigned to what must not shrink.
  void shrinking(const Rule& rule) {
    if (rule.op != UpdateOp::Assign || rule.once) return;
    for_each_expr(rule.value, [&](const Expr& expr) {
      if (expr.op != Op::Flow) return;
      const Flow& flow = protocol_.flows[expr.index];
      const bool shrinks =
          flow.kind == FlowKind::Children &&
          (flow.fold == Fold::Union || flow.fold == Fold::Max || flow.fold == Fold::Or);
      if (!shrinks) return;
      const std::optional<SourceSpan>& reader = monotonic_reader_[rule.property];
      if (!reader) return;
      findings_
          .warning("P0502", rule.span, "'" + name(rule.property) + "' shrinks when a member leaves")
          .relate(*reader, "this relies on it never shrinking")
          .suggest("accumulate it: '∪=', 'max=' or '∨=' instead of ':='");
    });
  }

  void find_monotonic_readers() {
    monotonic_reader_.resize(protocol_.properties.size());
    for (const Rule& rule : protocol_.rules) {
      // What accumulates keeps what it has seen.
      if (rule.mono == Mono::None || rule.op != UpdateOp::Assign) continue;
      for_each_expr(rule.value, [&](const Expr& expr) {
        if (expr.op == Op::Property) monotonic_reader_[expr.index] = rule.span;
      });
    }
    for (const Flow& flow : protocol_.flows) {
      if (flow.mono != Mono::None) monotonic_reader_[flow.property] = flow.span;
    }
  }

  /// A joiner knows nothing yet, and takes everybody back to that.
  void joining() {
    if (!options_.joins || !protocol_.conditions.empty()) return;
    for (const Flow& flow : protocol_.flows) {
      const bool falls =
          flow.kind == FlowKind::Children &&
          (flow.fold == Fold::Intersect || flow.fold == Fold::Min || flow.fold == Fold::And);
      if (!falls || flow.strict || flow.quorum) continue;
      findings_.warning("P0503", flow.span, "this aggregate can decrease when a component joins")
          .suggest("add [strict], and a condition for becoming a full member");
    }
  }

  /// `if (Ok(m)) A += m; else B += m;`: each gets some of the numbers.
  void for_each_choice(const std::vector<Action>& actions) {
    for (const Action& action : actions) {
      for_each_choice(action.body);
      for_each_choice(action.otherwise);
      if (action.kind != ActionKind::If) continue;
      Numbers then;
      Numbers otherwise;
      updated(action.body, then);
      updated(action.otherwise, otherwise);
      for (const std::uint32_t property : then) growing(property);
      for (const std::uint32_t property : otherwise) growing(property);
      contradicting(then, otherwise);
    }
  }

  /// Sets of all numbers are one range, however long; those with gaps are not.
  void growing(std::uint32_t property) {
    const Property& set = protocol_.properties[property];
    const auto& trends = trends_[property];
    const bool grows = std::all_of(trends.begin(), trends.end(),
                                   [](const Trend& trend) { return trend.only_rises(); });
    if (set.type.kind != TypeKind::IntSet || !grows || !travels(property)) return;
    findings_
        .warning(
            "P0505", set.span,
            "'" + set.name + "' only grows and its gaps never close, so tokens grow without bound")
        .suggest("remove the numbers that are settled: '" + set.name + " ∖= below(...)'");
  }

  /// Nothing takes an entry out of a table, but for those by View.
  void filling(std::uint32_t property) {
    const Property& table = protocol_.properties[property];
    const bool by_number = std::any_of(table.indexes.begin(), table.indexes.end(),
                                       [](const Type& type) { return type.kind == TypeKind::Int; });
    if (!by_number || table.by_view || !travels(property)) return;
    findings_
        .warning(
            "P0505", table.span,
            "'" + table.name +
                "' keeps an entry for every number, so tokens grow until they exceed the limit")
        .suggest("use sets of numbers instead, which can shrink");
  }

  bool travels(std::uint32_t property) const {
    return std::any_of(protocol_.flows.begin(), protocol_.flows.end(),
                       [&](const Flow& flow) { return flow.property == property; });
  }

  /// Decisions that follow from opposite answers, where none looks at the other: if a member
  /// that said no is gone, the others agree on yes after somebody has acted on no.
  void contradicting(const Numbers& then, const Numbers& otherwise) {
    const auto touches = [](const Numbers& all, const Numbers& some) {
      return std::any_of(some.begin(), some.end(),
                         [&](std::uint32_t one) { return all.contains(one); });
    };
    const auto follows = [&](const Numbers& some, const Numbers& others) {
      return std::find_if(decisions_.begin(), decisions_.end(), [&](const auto& decision) {
        return touches(decision.second, some) && !touches(decision.second, others);
      });
    };
    const auto yes = follows(then, otherwise);
    const auto no = follows(otherwise, then);
    if (yes == decisions_.end() || no == decisions_.end()) return;
    findings_
        .warning("P0504", protocol_.properties[no->first].span,
                 "'" + name(yes->first) + "' and '" + name(no->first) +
                     "' are derived from opposite answers, but are not mutually exclusive")
        .note("after a crash the same number may be added to both")
        .suggest(
            "decide on 'A ∖ B' and 'B ∖ A', and have each component that learns a decision repeat "
            "it");
  }

  /// Effect: `decisions_` has what components act upon, and all that it is computed from.
  void find_decisions() {
    std::vector<Numbers> reads(protocol_.properties.size());
    for (const Rule& rule : protocol_.rules) {
      if (direction_of(rule.op) == Direction::Decreases) continue;  // Says nothing in favour.
      for_each_expr(rule.value, [&](const Expr& expr) {
        if (expr.op == Op::Property) reads[rule.property].insert(expr.index);
        if (expr.op == Op::Flow) reads[rule.property].insert(protocol_.flows[expr.index].property);
      });
    }
    for (const Binding& binding : protocol_.bindings) {
      if (binding.trigger != TriggerKind::Added || !calls(binding.body)) continue;
      Numbers& found = decisions_[binding.index];
      std::vector<std::uint32_t> open = {binding.index};
      while (!open.empty()) {
        const std::uint32_t next = open.back();
        open.pop_back();
        if (found.insert(next).second)
          open.insert(open.end(), reads[next].begin(), reads[next].end());
      }
    }
  }

  /// `A [mono] := parent.A` beside `B ∪= parent.B`: after a leader's crash one waits until the
  /// new one has caught up, the other goes on.
  void different_hand_downs() {
    const Rule* accumulates = nullptr;
    for (const Rule& rule : protocol_.rules) {
      if (is_hand_down(rule) && rule.op == UpdateOp::Union) accumulates = &rule;
    }
    if (accumulates == nullptr) return;
    for (const Rule& rule : protocol_.rules) {
      if (!is_hand_down(rule) || rule.op != UpdateOp::Assign) continue;
      findings_
          .warning("P0510", rule.span,
                   "'" + name(rule.property) + "' and '" + name(accumulates->property) +
                       "' come from the parent in different ways")
          .relate(accumulates->span, "this one accumulates")
          .note("they behave differently after a leader has crashed");
    }
  }

  void forgotten() {
    for (const Property& property : protocol_.properties) {
      if (!property.durable || property.kinds.has(EntityKind::Component)) continue;
      findings_
          .warning("P0506", property.span,
                   "'" + property.name + "' is [durable], but no component holds it")
          .note("only components have storage; a group recovers its values from its members");
    }
  }

  void constants() {
    for (const Condition& condition : protocol_.conditions) never_holds(condition);
    for (const Rule& rule : protocol_.rules) constants(rule.value);
    for (const Binding& binding : protocol_.bindings) constants(binding.body);
  }

  void never_holds(const Condition& condition) {
    const std::optional<Value> value = constant_value(condition.value);
    if (!value || (value->defined() && value->truth())) return constants(condition.value);
    findings_
        .warning("P0507", condition.value.span,
                 "this condition never holds, so no component can join")
        .note("a component that restarts after a crash also has to join");
  }

  void constants(const std::vector<Action>& actions) {
    for (const Action& action : actions) {
      for (const Expr& value : action.values) constants(value);
      constants(action.body);
      constants(action.otherwise);
    }
  }
  void constants(const Expr& expr) {
    const std::optional<Value> value = constant_value(expr);
    const bool is_computed = !expr.operands.empty();
    if (value && value->defined() && is_computed && expr.type.kind == TypeKind::Bool) {
      findings_.warning("P0508", expr.span,
                        std::string{"this is always "} + (value->truth() ? "true" : "false"));
      return;
    }
    if (expr.op == Op::Divide && constant_value(expr.operands[1]) == Value::number(0)) {
      findings_.warning("P0509", expr.span, "division by 0: the result is always undefined");
    }
    for (const Expr& operand : expr.operands) constants(operand);
  }

  void restless(const Rule& rule) {
    if (!counts_its_runs(rule)) return;
    findings_.warning("P0511", rule.span, "this update is repeated every time the rules run")
        .suggest("compute the value with ':=', or count in a binding");
  }

  bool is_hand_down(const Rule& rule) const {
    if (rule.value.op != Op::Flow || rule.once || rule.bootstrap) return false;
    const Flow& flow = protocol_.flows[rule.value.index];
    return flow.kind == FlowKind::Parent && !flow.erase && flow.property == rule.property &&
           is_set(rule.value.type);
  }

  const Protocol& protocol_;
  const Options& options_;
  Findings& findings_;
  Trends trends_;
  std::vector<std::optional<SourceSpan>> monotonic_reader_;  ///< By property.
  std::map<std::uint32_t, Numbers> decisions_;
};

}  // namespace

void find_suspicious(const Protocol& protocol, const Options& options, Findings& findings) {
  Lints{protocol, options, findings}.run();
}

}  // namespace parley::properties
