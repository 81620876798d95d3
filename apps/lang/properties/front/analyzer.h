// SPDX-License-Identifier: Apache-2.0
//
// The inside of analyze(), for one protocol: tables by name, scopes, and the functions that turn
// each kind of node into its checked form. For the analyze*.cc files only.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/lang/properties/attributes.h"
#include "apps/lang/properties/inheritance.h"

namespace parley::properties {

inline constexpr Kinds component_only{1U << static_cast<unsigned>(EntityKind::Component)};
inline constexpr Kinds inner_only{1U << static_cast<unsigned>(EntityKind::Inner)};
inline constexpr Kinds root_only{1U << static_cast<unsigned>(EntityKind::Root)};
inline constexpr Kinds all_kinds{7};
inline constexpr Kinds with_parent{3};
inline constexpr Kinds with_members{6};
inline constexpr EntityKind each_kind[] = {EntityKind::Component, EntityKind::Inner,
                                           EntityKind::Root};

constexpr Kinds operator&(Kinds left, Kinds right) {
  return Kinds{static_cast<std::uint8_t>(left.bits & right.bits)};
}
constexpr Kinds operator|(Kinds left, Kinds right) {
  return Kinds{static_cast<std::uint8_t>(left.bits | right.bits)};
}
constexpr bool within(Kinds part, Kinds whole) {
  return (part.bits & ~whole.bits) == 0;
}
/// Whether `<`, `min` and `max` apply. Addresses have the order of the deployment's principals.
inline bool is_ordered(const Type& type) {
  return type.kind == TypeKind::Int || type.kind == TypeKind::Pair ||
         type.kind == TypeKind::Address;
}
/// "components and the root"
std::string kinds_text(Kinds kinds);

inline constexpr std::uint32_t nowhere = 0xFFFFFFFF;

/// What an expression may use, and what it turned out to need.
struct Scope {
  enum class Place : std::uint8_t { Rule, Condition, Binding, Constant };
  Place place = Place::Rule;
  Frame* frame = nullptr;
  struct Local {
    std::string name;
    std::uint32_t slot;
    std::uint32_t symbol;
  };
  std::vector<Local> locals{};            ///< The latest last.
  Kinds kinds = all_kinds;                ///< Where it can be evaluated.
  SourceSpan global_read{};               ///< `global.X`
  std::vector<std::uint32_t> siblings{};  ///< Slots that peer(x) binds.
  std::vector<std::uint32_t> keys{};      ///< Slots that what is read has entries for.
  bool delayed = false;
  Rule* rule = nullptr;
  /// Attributes of aggregates, by the nodes that they are about.
  std::map<const syntax::Expression*, std::vector<Attribute>> sunk{};
};

class Analyzer {
 public:
  Analyzer(const Merged& merged, const std::vector<bool>& extended, const Options& options,
           Findings& findings, Symbols& symbols)
      : merged_(merged),
        extended_(extended),
        options_(options),
        findings_(findings),
        symbols_(symbols) {}

  Protocol run();

 private:
  using Tree = syntax::Expression;

  // Declarations.
  void declare_method(const syntax::Method& source);
  void declare_properties(const syntax::Declaration& source);
  void declare_property(const syntax::Declaration& source, const syntax::Declarator& declarator);
  bool is_known_method(const syntax::Method& source, const Method& method);
  Type type(const syntax::TypeName& source);
  /// `map<k, v> P` is `v P[k]`.
  void property_type(const syntax::TypeName& source, Property& property);
  void add_index(const syntax::TypeName& source, Property& property);

  // Rules.
  void rule(const syntax::Rule& source);
  void rule_attributes(const syntax::Rule& source, Rule& rule,
                       const std::vector<Attribute>& attributes);
  /// Effect: names of the target's indexes that nothing else has become binders.
  void rule_indexes(const syntax::Rule& source, Rule& rule, Scope& scope);
  void rule_binders(const syntax::Rule& source, Rule& rule, const Scope& scope);
  void condition(const syntax::Condition& source);
  Kinds placed(const syntax::Name& place);
  std::string rule_name(const syntax::Rule& source);
  /// Effect: a value that cannot be read there is reported and becomes undefined.
  void check_global_read(const Scope& scope, Kinds kinds, Expr& value);

  // Bindings.
  void binding(const syntax::Binding& source);
  void on_callback(const syntax::Binding& source, Binding& binding, Scope& scope);
  void on_update(const syntax::Binding& source, Binding& binding, Scope& scope);
  void action(const syntax::Action& source, Scope& scope, std::vector<Action>& to);
  void for_each(const syntax::Action& source, Scope& scope, std::vector<Action>& to);
  void call_action(const syntax::Action& source, Scope& scope, std::vector<Action>& to);
  void update_action(const syntax::Action& source, Scope& scope, std::vector<Action>& to);
  /// nowhere, and reported: there is none, or it is a callback.
  std::uint32_t upcall(const syntax::Name& name, std::string_view purpose);
  std::vector<Expr> call_arguments(const Method& method, const Tree& source, Scope& scope);
  std::string nearest_callback(const std::string& name) const;

  // Updates.
  /// The number of the property, with its indexes; attributes of the operator follow them.
  std::uint32_t target(const syntax::Target& source, Scope& scope, std::vector<Expr>& indexes,
                       std::vector<syntax::Bracket>& attributes);
  UpdateOp update_op(const syntax::Name& op, const Type& type, Expr& value);

  // Expressions. `expected` gives a type to literals that have none of their own.
  Expr expression(const Tree& tree, Scope& scope);
  /// The same, reported unless its type fits.
  Expr typed(const Tree& tree, Scope& scope, const Type& expected, std::string_view what);
  Expr word(const Tree& tree) const;
  Expr name(const Tree& tree, Scope& scope);
  Expr builtin_value(const Tree& tree, Scope& scope);
  Expr own_property(const Tree& tree, std::uint32_t property, Scope& scope);
  Expr flow_value(const Tree& tree, Scope& scope);
  Expr call(const Tree& tree, Scope& scope);
  Expr ask(const Tree& tree, Scope& scope);
  Expr operation(const Tree& tree, Scope& scope);
  Expr comparison(const Tree& tree, Expr left, Expr right);
  Expr arithmetic(const Tree& tree, Expr left, Expr right);
  Expr conditional(const Tree& tree, Scope& scope);
  Expr set(const Tree& tree, Scope& scope);
  Expr attributed(const std::vector<Attribute>& attributes, const Tree& operand, Scope& scope);
  void sink(const Attribute& attribute, const Tree& operand, Scope& scope);
  std::vector<Expr> indexes_of(const std::vector<syntax::Bracket>& brackets,
                               const Property& property, const SourceSpan& span, Scope& scope);
  Fold fold_of(const syntax::Name& name, const Type& type);
  std::uint32_t flow(Flow flow);
  /// Effect: a value of unknown type gets the expected one. Reports any other type.
  bool fit(Expr& value, const Type& expected, const SourceSpan& span, std::string_view what);
  /// The same for two operands, each of which may give the other its type.
  bool unify(Expr& left, Expr& right, const SourceSpan& span, std::string_view what);
  Expr fault(const Tree& tree, std::string_view code, std::string message);

  // Names.
  std::uint32_t property(const syntax::Name& name);
  std::uint32_t add_local(Scope& scope, const syntax::Name& name, Type type);
  const Scope::Local* local(const Scope& scope, const std::string& name) const;
  Diagnostic& unknown(const syntax::Name& name, std::string_view what, const Scope* scope);
  /// Reports what needs `#pragma pl ext`.
  void extension(const SourceSpan& span, std::string_view what);

  struct Named {
    std::uint32_t index = 0;
    std::uint32_t symbol = 0;
  };

  const Merged& merged_;
  const std::vector<bool>& extended_;  ///< By file.
  Options options_;
  Findings& findings_;
  Symbols& symbols_;
  Protocol protocol_;
  std::map<std::string, Named> properties_;
  std::map<std::string, Named> callbacks_;
  std::map<std::string, Named> upcalls_;
  std::vector<Kinds> declared_places_;  ///< By property.
  using FlowKey = std::array<std::uint32_t, 8>;
  std::map<FlowKey, std::uint32_t> flows_;  ///< All but where it is read.
  std::map<std::string, std::uint32_t> rule_names_;
};

// Types that are asked for again and again.

inline Type boolean() {
  return {.kind = TypeKind::Bool};
}
inline Type integer() {
  return {.kind = TypeKind::Int};
}
inline Type intset() {
  return {.kind = TypeKind::IntSet};
}
inline Type address() {
  return {.kind = TypeKind::Address};
}
inline bool is_set(const Type& type) {
  return type.kind == TypeKind::IntSet || type.kind == TypeKind::AddressSet;
}
/// Of a set.
inline Type member_of(const Type& set) {
  return set.kind == TypeKind::IntSet ? integer() : address();
}

/// Calls `visit` for the expression and all inside.
template <class Visit>
void for_each_expr(const Expr& expr, Visit&& visit) {
  visit(expr);
  for (const Expr& operand : expr.operands) for_each_expr(operand, visit);
}

}  // namespace parley::properties
