// SPDX-License-Identifier: Apache-2.0
//
// Rules and conditions: where they run, and what their brackets mean.
#include <algorithm>

#include "apps/lang/properties/front/analyzer.h"

namespace parley::properties {
namespace {

using syntax::Form;

/// A name and nothing else.
bool is_word(const syntax::Expression& tree) {
  return tree.form == Form::Reference && tree.place.text.empty() && tree.brackets.empty();
}

bool contains(const std::vector<std::uint32_t>& list, std::uint32_t number) {
  return std::find(list.begin(), list.end(), number) != list.end();
}

UpdateOp update_of(Fold fold) {
  return fold == Fold::Intersect ? UpdateOp::Intersect : UpdateOp::Union;
}

/// Where entries stand under values of the slot: in what the rule writes, and in what it reads.
std::vector<IndexSource> sources_of(const Protocol& protocol, const Rule& rule,
                                    std::uint32_t slot) {
  std::vector<IndexSource> sources;
  const auto add = [&](bool of_flow, std::uint32_t index, const std::vector<Expr>& indexes) {
    for (std::uint32_t i = 0; i < indexes.size(); ++i) {
      if (indexes[i].op == Op::Slot && indexes[i].index == slot) {
        sources.push_back({of_flow, index, i});
      }
    }
  };
  add(false, rule.property, rule.indexes);
  for_each_expr(rule.value, [&](const Expr& expr) {
    if (expr.op == Op::Property) add(false, expr.index, expr.operands);
    if (expr.op != Op::Flow) return;
    const FlowKind kind = protocol.flows[expr.index].kind;
    if (kind != FlowKind::Peer && kind != FlowKind::Peers) add(true, expr.index, expr.operands);
  });
  std::sort(sources.begin(), sources.end());
  sources.erase(std::unique(sources.begin(), sources.end()), sources.end());
  return sources;
}

}  // namespace

Kinds Analyzer::placed(const syntax::Name& place) {
  if (place.text == "local") return component_only;
  if (place.text == "global") return root_only;
  if (place.text == "inner") return inner_only;
  if (place.text == "parent") return with_members;
  if (place.text == "child") return with_parent;
  return all_kinds;
}

std::uint32_t Analyzer::target(const syntax::Target& source, Scope& scope,
                               std::vector<Expr>& indexes,
                               std::vector<syntax::Bracket>& attributes) {
  const std::uint32_t number = property(source.property);
  if (number == nowhere) return nowhere;
  // What a property was declared with tells indexes from attributes.
  const Property& target = protocol_.properties[number];
  auto rest = source.brackets.begin();
  std::vector<syntax::Bracket> own;
  if (!target.indexes.empty() && rest != source.brackets.end()) own.push_back(*rest++);
  indexes = indexes_of(own, target, source.property.span, scope);
  attributes.assign(rest, source.brackets.end());
  return number;
}

UpdateOp Analyzer::update_op(const syntax::Name& op, const Type& type, Expr& value) {
  const std::string what = "'" + op.text + (op.text == ":=" ? "'" : "='");
  const auto with = [&](UpdateOp result) {
    fit(value, type, value.span, what);
    return result;
  };
  if (op.text == ":=" || op.text.empty()) return with(UpdateOp::Assign);
  const std::string_view word = op.text;
  if (is_set(type)) {
    const bool is_member = value.type == member_of(type);
    if (word == "+") return is_member ? UpdateOp::Insert : with(UpdateOp::Union);
    if (word == "-") return is_member ? UpdateOp::Remove : with(UpdateOp::Without);
    if (word == "∪") return with(UpdateOp::Union);
    if (word == "∩") return with(UpdateOp::Intersect);
    if (word == "∖") return with(UpdateOp::Without);
  }
  const bool is_int = type.kind == TypeKind::Int;
  if (is_int && word == "+") return with(UpdateOp::Plus);
  if (is_int && word == "-") return with(UpdateOp::Minus);
  if (is_int && word == "*") return with(UpdateOp::Times);
  if (is_ordered(type) && word == "min") return with(UpdateOp::Min);
  if (is_ordered(type) && word == "max") return with(UpdateOp::Max);
  if (type.kind == TypeKind::Bool && word == "∧") return with(UpdateOp::And);
  if (type.kind == TypeKind::Bool && word == "∨") return with(UpdateOp::Or);
  if (type.kind != TypeKind::Unknown) {
    findings_.error("P0202", op.span, type_text(type) + " does not support the update " + what);
  }
  return UpdateOp::Assign;
}

std::string Analyzer::rule_name(const syntax::Rule& source) {
  std::string name = source.label.text;
  if (name.empty()) name = "line " + std::to_string(source.span.begin.line);
  const std::uint32_t times = ++rule_names_[name];
  return times == 1 ? name : name + '.' + std::to_string(times);
}

void Analyzer::rule_indexes(const syntax::Rule& source, Rule& rule, Scope& scope) {
  const auto found = properties_.find(source.target.property.text);
  if (found == properties_.end() || source.target.brackets.empty()) return;
  const Property& target = protocol_.properties[found->second.index];
  const std::vector<syntax::Expression>& items = source.target.brackets.front().items;
  for (std::size_t i = 0; i < std::min(items.size(), target.indexes.size()); ++i) {
    const std::string& name = items[i].text;
    const bool is_taken =
        properties_.contains(name) || local(scope, name) != nullptr ||
        std::find(builtin_values().begin(), builtin_values().end(), name) != builtin_values().end();
    if (!is_word(items[i]) || is_taken) continue;
    const std::uint32_t slot = add_local(scope, {name, items[i].name_span}, target.indexes[i]);
    rule.binders.push_back({slot, target.by_view == i ? Domain::Views : Domain::Keys});
  }
}

void Analyzer::rule_binders(const syntax::Rule& source, Rule& rule, const Scope& scope) {
  for (Binder& binder : rule.binders) {
    if (contains(scope.siblings, binder.slot)) {
      binder.domain = Domain::Siblings;
      continue;
    }
    binder.sources = sources_of(protocol_, rule, binder.slot);
    // What takes away is about the entries that there are.
    const bool is_known = contains(scope.keys, binder.slot) || is_decrease(rule.op);
    if (binder.domain == Domain::Keys && !is_known) {
      findings_
          .error("P0224", source.target.brackets.front().span,
                 "cannot infer the range of the index '" + rule.frame[binder.slot].name + "'")
          .suggest("read peer(" + rule.frame[binder.slot].name +
                   ").X or another property with this index");
    }
  }
}

void Analyzer::rule_attributes(const syntax::Rule& source, Rule& rule,
                               const std::vector<Attribute>& attributes) {
  for (const Attribute& attribute : attributes) {
    if (attribute.kind == AttributeKind::Mono) rule.mono = attribute.down ? Mono::Down : Mono::Up;
    rule.once = rule.once || attribute.kind == AttributeKind::Once;
    rule.strict = rule.strict || attribute.kind == AttributeKind::Strict;
    rule.bootstrap = rule.bootstrap || attribute.kind == AttributeKind::Bootstrap;
    if (attribute.kind == AttributeKind::Durable)
      protocol_.properties[rule.property].durable = true;
    if (attribute.stalls) protocol_.properties[rule.property].stalls = true;
    if (attribute.kind == AttributeKind::Revocable) {
      protocol_.properties[rule.property].revocable = true;
    }
  }
  if (rule.strict && rule.bootstrap) {
    findings_.error("P0121", source.attributes.front().span,
                    "a rule that is [strict] and [bootstrap] never runs");
  }
}

void Analyzer::rule(const syntax::Rule& source) {
  Rule rule{.name = rule_name(source), .span = source.span};
  Scope scope{.frame = &rule.frame, .rule = &rule};
  rule_indexes(source, rule, scope);
  std::vector<syntax::Bracket> brackets;
  rule.property = target(source.target, scope, rule.indexes, brackets);
  scope.keys.clear();  // The target's own indexes bind nothing.

  std::vector<Attribute> attributes =
      read_attributes(source.value_attributes, AttributePlace::Value, findings_);
  const auto once = std::stable_partition(
      attributes.begin(), attributes.end(),
      [](const Attribute& attribute) { return attribute.kind != AttributeKind::Once; });
  rule.once = once != attributes.end();
  attributes.erase(once, attributes.end());
  rule.value = attributed(attributes, source.value, scope);
  if (rule.property == nowhere) return;

  rule_attributes(source, rule,
                  read_attributes(source.attributes, AttributePlace::Rule, findings_));
  rule_attributes(source, rule, read_attributes(brackets, AttributePlace::Operator, findings_));
  rule.op = update_op(source.target.op, protocol_.properties[rule.property].type, rule.value);
  rule.kinds = scope.kinds & placed(source.target.place) & declared_places_[rule.property];
  if (rule.kinds.bits == 0) {
    findings_.error("P0301", source.span, "this rule cannot run at any entity")
        .note("components have no children, and the root has no parent and no peers");
    return;
  }
  check_global_read(scope, rule.kinds, rule.value);
  rule_binders(source, rule, scope);
  for_each_expr(rule.value, [&](const Expr& expr) {
    if (expr.op != Op::Flow) return;
    Flow& flow = protocol_.flows[expr.index];
    flow.readers = flow.readers | rule.kinds;
    if (flow.erase && rule.op == UpdateOp::Assign) rule.op = update_of(flow.fold);
  });
  protocol_.rules.push_back(std::move(rule));
}

void Analyzer::check_global_read(const Scope& scope, Kinds kinds, Expr& value) {
  if (!scope.global_read.somewhere() || kinds == root_only) return;
  findings_
      .error("P0303", scope.global_read,
             "only the root can read global values, but this rule runs at " + kinds_text(kinds))
      .suggest("propagate the value down with 'X := parent.X'");
  value = {.op = Op::Undefined, .type = value.type, .span = value.span};
}

void Analyzer::condition(const syntax::Condition& source) {
  Condition condition{.span = source.span};
  Frame frame;
  Scope scope{.place = Scope::Place::Condition, .frame = &frame};
  read_attributes(source.attributes, AttributePlace::Condition, findings_);
  condition.value = typed(source.value, scope, boolean(), "a condition");
  // Nobody is above the root who could make it a full member.
  condition.kinds = scope.kinds & placed(source.place) & with_parent;
  if (condition.kinds.bits == 0) {
    findings_.error("P0301", source.span, "this condition cannot hold at any entity")
        .note("conditions apply to candidates, which are components and inner entities");
    return;
  }
  check_global_read(scope, condition.kinds, condition.value);
  for_each_expr(condition.value, [&](const Expr& expr) {
    if (expr.op != Op::Flow) return;
    Flow& flow = protocol_.flows[expr.index];
    flow.readers = flow.readers | condition.kinds;
  });
  protocol_.conditions.push_back(std::move(condition));
}

}  // namespace parley::properties
