// SPDX-License-Identifier: Apache-2.0
//
// The inside of analyze(): tables by name, scopes, and the functions that turn each kind of
// node into its checked form. For the analyze*.cc files only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apps/lang/mommie/analyze.h"
#include "core/text/suggestion.h"

namespace parley::mommie {

/// What an expression may use, and the slots it may add.
struct Scope {
  Frame* frame = nullptr;
  std::uint32_t role = nowhere;  ///< Whose variables ME has; nowhere outside of roles.
  /// Names bound so far, the latest last. `symbol` is for editors.
  struct Local {
    std::string name;
    std::uint32_t slot;
    std::uint32_t symbol;
  };
  std::vector<Local> locals{};
  /// Names that slots of the frame have, each with the last number that told it apart.
  std::map<std::string, std::uint32_t> slot_names{};
  /// Inside {{ }}: fields come before all other names, and ISSUER is the slot.
  const Pattern* pattern = nullptr;
  bool has_me = false;     ///< A node runs this.
  bool has_world = false;  ///< Properties see every node and what was published.
  bool in_body = false;    ///< CHOOSE and EXTERNAL functions.
  /// The definition that is being made: it may use those before it.
  std::uint32_t defines = nowhere;
  Test* test = nullptr;  ///< Unknown names are principals.
  /// Names that the cause of a LEADSTO may bind by using them.
  Property* binds = nullptr;
};

class Analyzer {
 public:
  Analyzer(const syntax::Program& source, Diagnostics& diagnostics)
      : source_(source), diagnostics_(diagnostics) {}

  Analysis run();

 private:
  using Tree = syntax::Expression;

  // Declarations.
  void declare_types();
  void declare_records();
  void declare_constants();
  void declare_role(const syntax::RoleSource& source, std::uint32_t number);
  void define_role(const syntax::RoleSource& source, std::uint32_t number);
  void check_object_ports(const syntax::RoleSource& source, const Role& role);
  Definition definition(const syntax::Definition& source, std::uint32_t role, std::uint32_t number);
  Definition definition_head(const syntax::Definition& source, std::uint32_t role);
  Signature signature(const syntax::Signature& source, Symbol::Kind kind, std::uint32_t role);

  // Transitions.
  Transition transition(const syntax::Transition& source, std::uint32_t role);
  void trigger(const syntax::Transition& source, Transition& result, Scope& scope);
  void declare_clause(const syntax::Pattern& source, Pattern& pattern, Scope& scope);
  void finish_clause(const syntax::Pattern& source, Pattern& pattern, Scope& scope);
  Pattern pattern(const syntax::Pattern& source, Scope& scope);
  void issuers(const syntax::Pattern& source, Pattern& pattern, Scope& scope);
  void constraint(const Tree& source, Pattern& pattern, Scope& scope);
  void report_hidden_variable(const Expr& constraint, const Pattern& pattern);
  void report_quorum_issuer(const SourceSpan& span);
  void check_any_fields(const Transition& transition);
  void report_any_field(const SourceSpan& span, const Pattern& quorum);
  std::vector<Statement> block(const std::vector<syntax::Statement>& source, Scope& scope);
  Statement statement(const syntax::Statement& source, Scope& scope);
  /// The right-hand side of '<-', which is the only place for CHOOSE.
  Expr assigned_value(const syntax::Statement& source, const Type& wanted, Scope& scope);
  void let(const syntax::Statement& source, Statement& result, Scope& scope);
  void assign(const syntax::Statement& source, Statement& result, Scope& scope);
  void publish(const syntax::Statement& source, Statement& result, Scope& scope);
  void progress(std::uint32_t role);
  void output(const syntax::Statement& source, Statement& result, Scope& scope);
  void timer(const syntax::Statement& source, Statement& result, const Scope& scope);
  void loop(const syntax::Statement& source, Statement& result, Scope& scope);
  void forget(const syntax::Statement& source, Statement& result, Scope& scope);

  // Properties and tests.
  void properties();
  void audits();
  void tests();
  void test_line(const syntax::TestLine& line, Test& test, Scope& scope);
  void test_event(const syntax::TestLine& line, Test& test, Scope& scope);
  void test_value(const syntax::TestLine& line, Test& test, Scope& scope);
  /// Whether a TEST can say something of it: a constant or a type.
  bool has_values(const std::string& name) const;
  void find_untyped();
  /// What the program needs of authentication, and what it never forgets.
  void needs();

  // Expressions. `expected` gives a type to literals that have none of their own.
  Expr expression(const Tree& tree, Scope& scope, const Type& expected = {});
  /// The same, reported unless its type fits.
  Expr typed(const Tree& tree, Scope& scope, const Type& expected, std::string_view what);
  std::vector<Expr> conjuncts(const Tree& tree, Scope& scope);
  Expr set_of_principals(const Tree& tree, Scope& scope, std::string_view what);
  Expr word(const Tree& tree, Scope& scope);
  Expr name(const Tree& tree, Scope& scope, const Type& expected);
  std::optional<Expr> local(const Tree& tree, const Scope& scope);
  std::optional<Expr> role_name(const Tree& tree, std::uint32_t role, const Scope& scope);
  std::optional<Expr> global_name(const Tree& tree);
  /// Whether it is a name, and nothing declares it.
  bool is_undeclared(const Tree& tree, const Scope& scope) const;
  Expr unknown_name(const Tree& tree, Scope& scope, const Type& expected);
  /// Where a property finds what belongs to a node; empty: no role has it.
  std::string variable_of_node(const std::string& name, const std::string& node) const;
  Expr field(const Tree& tree, Scope& scope);
  Expr role_field(const Tree& tree, std::uint32_t role, Scope& scope);
  Expr index(const Tree& tree, Scope& scope);
  Expr call(const Tree& tree, Scope& scope, const Type& expected);
  std::optional<Expr> builtin(const Tree& tree, Scope& scope, const Type& expected);
  Expr record_of(const Tree& tree, std::uint32_t record, Scope& scope);
  Expr applied(const Tree& tree, const Definition& definition, Expr call, Scope& scope);
  Expr operation(const Tree& tree, Scope& scope, const Type& expected);
  Expr comparison(const Tree& tree, Op op, Scope& scope);
  Expr set_operation(const Tree& tree, Op op, Scope& scope, const Type& expected);
  Expr arithmetic(const Tree& tree, Op op, Scope& scope);
  Expr condition(const Tree& tree, Scope& scope, const Type& expected);
  Expr binding(const Tree& tree, Op op, Scope& scope, const Type& expected);
  Expr collection(const Tree& tree, Scope& scope, const Type& expected);
  Expr known(const Tree& tree, Scope& scope);
  Expr event(const Tree& tree, Scope& scope);
  Binding binder(const syntax::Binder& source, Scope& scope, bool is_set);

  // Names.
  Type type(const syntax::TypeName& source);
  Type ranged(const syntax::TypeName& source);
  std::uint32_t add_slot(Scope& scope, const syntax::Name& name, Type type);
  std::uint32_t hidden_slot(Scope& scope, std::string_view name, Type type);
  std::uint32_t declare(Symbol::Kind kind, const syntax::Name& name, std::string description,
                        std::uint32_t role = nowhere, const Type& type = {});
  void use(const SourceSpan& span, std::uint32_t symbol);
  /// Reports a name that `taken` has already, and puts it there.
  bool claim(std::map<std::string, SourceSpan>& taken, const syntax::Name& name);
  std::vector<std::string> visible_names(const Scope& scope) const;
  /// Help is for the first of many faults: nobody reads that of the hundredth, and a hostile
  /// source could have it searched for a million times.
  bool helps() const { return diagnostics_.size() < 100; }
  /// "did you mean ...?"
  template <class Names>
  std::string nearest(std::string_view word, const Names& names_of) const {
    return helps() ? did_you_mean(word, names_of()) : std::string{};
  }
  template <class What>
  std::string nearest(std::string_view word, const std::map<std::string, What>& table) const {
    return nearest(word, [&] {
      std::vector<std::string> names;
      for (const auto& [name, what] : table) names.push_back(name);
      return names;
    });
  }

  // Types.
  std::string text(const Type& type) const { return type_text(program_, type); }
  static bool fits(const Type& found, const Type& expected);
  /// Effect: literals that had no type of their own get this one.
  static void settle(Expr& expression, const Type& type);
  static std::string conversion(const Expr& found, const Type& expected);
  Diagnostic* mismatch(const Expr& found, const Type& expected, std::string_view what);
  std::optional<std::int64_t> constant_number(const Tree& tree) const;
  /// How many values the record consists of. Effect: reports what makes it endless or too
  /// large, and takes that out.
  std::size_t measure(std::uint32_t record, std::uint32_t depth);
  std::size_t measure(const Type& type, std::uint32_t depth);

  const syntax::Program& source_;
  Diagnostics& diagnostics_;
  Program program_;
  SymbolTable symbols_;

  struct Named {
    std::uint32_t index;
    std::uint32_t symbol;
  };
  struct NamedType {
    Type type;
    std::uint32_t symbol;
  };
  struct EnumMember {
    std::uint32_t enumeration;
    std::uint32_t position;
    std::uint32_t symbol;
  };
  struct RoleNames {
    std::map<std::string, Named> variables, definitions, timers, functions, inputs, outputs;
  };
  std::map<std::string, SourceSpan> global_names_;
  std::map<std::string, NamedType> types_;
  std::map<std::string, EnumMember> enum_members_;
  std::map<std::string, Named> constants_, definitions_, roles_;
  std::vector<RoleNames> role_names_;
  std::vector<std::vector<std::uint32_t>> field_symbols_;  ///< By record and field.
  std::vector<std::size_t> record_parts_;                  ///< As measured; 0: not yet.
};

/// Later stages know patterns and indexes by numbers of 16 bits, and look at all clauses of a
/// trigger from each of them.
inline constexpr std::uint32_t patterns_max = 1'000;
inline constexpr std::size_t clauses_max = 32;

/// "1 value", "2 values".
inline std::string counted(std::size_t count, const std::string& noun) {
  return std::to_string(count) + ' ' + noun + (count == 1 ? "" : "s");
}

/// The field of the pattern's record that the expression is; nowhere: it is more than one.
inline std::uint32_t plain_field(const Expr& expression, const Pattern& pattern) {
  const bool plain = expression.op == Op::Field && expression.operands[0].op == Op::Local &&
                     expression.operands[0].index == pattern.record_slot;
  return plain ? expression.index : nowhere;
}

// Types that are asked for again and again.

inline Type boolean() {
  return {.kind = TypeKind::Bool};
}
inline Type integer() {
  return {.kind = TypeKind::Int};
}
inline Type natural() {
  return {.kind = TypeKind::Int, .low = 0};
}
inline Type principal() {
  return {.kind = TypeKind::Principal};
}
inline Type of(TypeKind kind, Type argument) {
  return {.kind = kind, .arguments = {std::move(argument)}};
}
inline Type set_of(Type member) {
  return of(TypeKind::Set, std::move(member));
}
inline Type record_type(std::uint32_t record) {
  return {.kind = TypeKind::Record, .index = record};
}
inline Expr literal(Type type, Value value, SourceSpan span) {
  return {.op = Op::Literal, .type = std::move(type), .span = span, .value = std::move(value)};
}

}  // namespace parley::mommie
