// SPDX-License-Identifier: Apache-2.0
//
// Values of other entities, the attributes that say how they travel, and names.
#include <algorithm>

#include "apps/lang/properties/front/analyzer.h"
#include "apps/text/suggestion.h"

namespace parley::properties {
namespace {

using syntax::Form;

struct Place {
  std::string_view word;
  FlowKind flow;
  Kinds readers;
};
constexpr Place places[] = {
    {"children", FlowKind::Children, with_members}, {"child", FlowKind::Children, with_members},
    {"group", FlowKind::Group, with_parent},        {"peers", FlowKind::Peers, with_parent},
    {"peer", FlowKind::Peer, with_parent},          {"parent", FlowKind::Parent, with_parent},
};

const Place& place_of(const std::string& word) {
  return *std::find_if(std::begin(places), std::end(places) - 1,
                       [&](const Place& place) { return place.word == word; });
}

struct FoldName {
  std::string_view word;
  Fold fold;
};
constexpr FoldName folds[] = {
    {"∪", Fold::Union},     {"union", Fold::Union},
    {"∩", Fold::Intersect}, {"intersection", Fold::Intersect},
    {"min", Fold::Min},     {"max", Fold::Max},
    {"∧", Fold::And},       {"∨", Fold::Or},
    {"+", Fold::Plus},      {"*", Fold::Times},
    {"first", Fold::First},
};

bool folds_type(Fold fold, const Type& type) {
  switch (fold) {
    case Fold::Union:
    case Fold::Intersect:
      return is_set(type);
    case Fold::Min:
    case Fold::Max:
      return is_ordered(type);
    case Fold::And:
    case Fold::Or:
      return type.kind == TypeKind::Bool;
    case Fold::Plus:
    case Fold::Times:
      return type.kind == TypeKind::Int;
    case Fold::None:
    case Fold::First:
      break;
  }
  return true;
}

/// The references in it that an attribute can be about.
void collect(const syntax::Expression& tree, bool parents,
             std::vector<const syntax::Expression*>& found) {
  const std::string& place = tree.place.text;
  const bool is_parent = place == "parent";
  if (!place.empty() && place != "local" && place != "global" && is_parent == parents) {
    found.push_back(&tree);
  }
  for (const syntax::Expression& operand : tree.operands) collect(operand, parents, found);
}

}  // namespace

Fold Analyzer::fold_of(const syntax::Name& name, const Type& type) {
  const auto* found = std::find_if(std::begin(folds), std::end(folds),
                                   [&](const FoldName& one) { return one.word == name.text; });
  if (found == std::end(folds)) {
    if (name.text.empty()) return Fold::None;
    static const std::vector<std::string> names = {"min", "max", "first", "union", "intersection"};
    findings_
        .error("P0320", name.span,
               "expected a commutative and associative operator, found '" + name.text + "'")
        .suggest(did_you_mean(name.text, names));
    return Fold::None;
  }
  if (found->fold == Fold::First) extension(name.span, "first");
  if (type.kind != TypeKind::Unknown && !folds_type(found->fold, type)) {
    findings_.error("P0222", name.span,
                    "expected an operator for " + type_text(type) + ", found '" + name.text + "'");
  }
  const bool repeats = found->fold != Fold::Plus && found->fold != Fold::Times;
  if (!repeats && options_.folds_repeatedly) {
    findings_
        .error("P0321", name.span,
               "this topology may count a member more than once, and '" + name.text +
                   "' would then give a wrong result")
        .suggest("use an idempotent operator: ∪, ∩, min, max, ∧, ∨ or first");
  }
  return found->fold;
}

std::uint32_t Analyzer::flow(Flow flow) {
  const FlowKey key{static_cast<std::uint32_t>(flow.kind), flow.property,
                    // What one rule took is not there for another.
                    flow.erase ? 0 : static_cast<std::uint32_t>(flow.fold),
                    static_cast<std::uint32_t>(flow.mono), flow.all, flow.strict, flow.quorum,
                    flow.erase};
  const auto number = static_cast<std::uint32_t>(protocol_.flows.size());
  const auto [at, is_new] = flows_.emplace(key, number);
  if (is_new) protocol_.flows.push_back(flow);
  return at->second;
}

Expr Analyzer::flow_value(const Tree& tree, Scope& scope) {
  if (scope.place == Scope::Place::Constant) {
    return fault(tree, "P0201", "expected a constant, found a property");
  }
  const std::uint32_t number = property({tree.text, tree.name_span});
  if (number == nowhere) return {.span = tree.span};
  const std::string& word = tree.place.text;
  if (word == "local" || word == "global") {
    if (word == "local") scope.kinds = scope.kinds & component_only;
    if (word == "global") scope.global_read = tree.span;
    return own_property(tree, number, scope);
  }
  const Place& place = place_of(word);
  scope.kinds = scope.kinds & place.readers;
  const Type& type = protocol_.properties[number].type;
  Flow flow{.kind = place.flow, .span = tree.span, .property = number};
  for (const Attribute& attribute : scope.sunk[&tree]) {
    flow.all = flow.all || attribute.kind == AttributeKind::All;
    flow.strict = flow.strict || attribute.kind == AttributeKind::Strict;
    flow.quorum = flow.quorum || attribute.kind == AttributeKind::Quorum;
    flow.erase = flow.erase || attribute.kind == AttributeKind::Erase;
    if (attribute.kind == AttributeKind::Mono) flow.mono = attribute.down ? Mono::Down : Mono::Up;
  }
  if (!tree.fold.text.empty()) flow.fold = fold_of(tree.fold, type);
  if (flow.erase && !is_set(type)) {
    findings_.error("P0121", tree.span, "[erase] applies only to sets");
  } else if (flow.erase && flow.fold == Fold::None) {
    flow.fold = Fold::Union;
  } else if (flow.kind == FlowKind::Parent && !flow.erase && flow.fold != Fold::None) {
    findings_
        .warning("P0223", tree.fold.span, "an entity has one parent: the operator has no effect")
        .suggest("write 'parent." + tree.text + "'");
    flow.fold = Fold::None;
  }
  Expr expr{.op = Op::Flow, .type = type, .span = tree.span};
  if (flow.kind == FlowKind::Peer) {
    const Scope::Local* peer = local(scope, tree.peer.text);
    if (peer == nullptr || (*scope.frame)[peer->slot].type.kind != TypeKind::Address) {
      return fault(tree, "P0224",
                   "expected an index of the rule's target that is an address, found '" +
                       tree.peer.text + "'");
    }
    symbols_.use(tree.peer.span, peer->symbol);
    scope.siblings.push_back(peer->slot);
    expr.operands.push_back(
        {.op = Op::Slot, .type = address(), .span = tree.peer.span, .index = peer->slot});
  }
  for (Expr& index :
       indexes_of(tree.brackets, protocol_.properties[number], tree.name_span, scope)) {
    expr.operands.push_back(std::move(index));
  }
  expr.index = this->flow(flow);
  return expr;
}

/// Kind-directed: [mono] belongs to the one aggregate, wherever it stands in the expression.
void Analyzer::sink(const Attribute& attribute, const Tree& operand, Scope& scope) {
  const bool erases = attribute.kind == AttributeKind::Erase;
  std::vector<const Tree*> found;
  collect(operand, erases, found);
  if (found.size() == 1) {
    scope.sunk[found.front()].push_back(attribute);
    return;
  }
  findings_
      .error("P0221", attribute.span,
             "expected one " + std::string{erases ? "value of the parent" : "aggregate"} +
                 " for this attribute to apply to, found " + std::to_string(found.size()))
      .suggest(found.size() > 1 ? "put the attribute directly before the one that it applies to"
               : attribute.kind == AttributeKind::Mono
                   ? "to make an update monotonic, write '[mono] :='"
                   : "");
}

Expr Analyzer::attributed(const std::vector<Attribute>& attributes, const Tree& operand,
                          Scope& scope) {
  const Attribute* delay = nullptr;
  for (const Attribute& attribute : attributes) {
    const bool is_delay = attribute.kind == AttributeKind::Delay;
    const bool is_erase = attribute.kind == AttributeKind::Erase;
    // Both are about what happens from round to round, and [erase] is an update.
    const bool in_rounds =
        scope.place == Scope::Place::Rule || (is_delay && scope.place == Scope::Place::Condition);
    if ((is_delay || is_erase) && !in_rounds) {
      findings_
          .error("P0121", attribute.span,
                 std::string{is_delay ? "'delay'" : "'erase'"} + " is not allowed here")
          .suggest("assign this value to a property with a rule, and read that property");
    } else if (is_delay) {
      delay = &attribute;
    } else if (attribute.kind == AttributeKind::Once) {
      findings_.error("P0121", attribute.span,
                      "'once' applies to a whole rule, not to a part of it");
    } else {
      sink(attribute, operand, scope);
    }
  }
  const bool was_delayed = std::exchange(scope.delayed, scope.delayed || delay != nullptr);
  Expr value = expression(operand, scope);
  scope.delayed = was_delayed;
  if (delay == nullptr) return value;
  Expr delayed{.op = Op::Delay, .type = value.type, .span = operand.span};
  delayed.index = static_cast<std::uint32_t>(protocol_.delays.size());
  protocol_.delays.push_back(delay->delay);
  delayed.operands.push_back(std::move(value));
  return delayed;
}

// Names.

std::uint32_t Analyzer::property(const syntax::Name& name) {
  const auto found = properties_.find(name.text);
  if (found != properties_.end()) {
    symbols_.use(name.span, found->second.symbol);
    return found->second.index;
  }
  if (!name.text.empty()) unknown(name, "a property", nullptr);
  return nowhere;
}

std::uint32_t Analyzer::add_local(Scope& scope, const syntax::Name& name, Type type) {
  const auto slot = static_cast<std::uint32_t>(scope.frame->size());
  const std::uint32_t symbol = symbols_.declare({.kind = Symbol::Kind::Local,
                                                 .name = name.text,
                                                 .description = type_text(type) + ' ' + name.text,
                                                 .span = name.span});
  scope.frame->push_back({name.text, std::move(type)});
  scope.locals.push_back({name.text, slot, symbol});
  return slot;
}

const Scope::Local* Analyzer::local(const Scope& scope, const std::string& name) const {
  const auto found = std::find_if(scope.locals.rbegin(), scope.locals.rend(),
                                  [&](const Scope::Local& one) { return one.name == name; });
  return found == scope.locals.rend() ? nullptr : &*found;
}

Diagnostic& Analyzer::unknown(const syntax::Name& name, std::string_view what, const Scope* scope) {
  Diagnostic& diagnostic = findings_.error(
      "P0113", name.span, "expected " + std::string{what} + ", found '" + name.text + "'");
  // Nobody reads it of the hundredth fault, and a hostile source could have it searched for long.
  if (findings_.size() > 100) return diagnostic;
  std::vector<std::string> names = scope == nullptr ? std::vector<std::string>{} : builtin_values();
  for (const auto& [known, named] : properties_) names.push_back(known);
  for (std::size_t i = 0; scope != nullptr && i < scope->locals.size(); ++i) {
    names.push_back(scope->locals[i].name);
  }
  return diagnostic.suggest(did_you_mean(name.text, names));
}

}  // namespace parley::properties
