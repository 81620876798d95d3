// SPDX-License-Identifier: Apache-2.0
//
// Expressions that are names, and those that call something by its name.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/front/token.h"

namespace parley::mommie {

using syntax::Form;

namespace {

/// More than can ever be checked.
constexpr std::size_t test_principals_max = 64;

/// A name or a chain of fields, as it is written; "..." for anything else.
std::string spelled_path(const syntax::Expression& tree) {
  if (tree.form == Form::Field) return spelled_path(tree.operands.front()) + '.' + tree.text;
  return tree.form == Form::Name ? tree.text : "...";
}

std::string spelled_argument(const syntax::Expression& call) {
  return call.operands.size() == 1 ? spelled_path(call.operands.front()) : "...";
}

}  // namespace

Expr Analyzer::word(const Tree& tree, Scope& scope) {
  const std::string& word = tree.text;
  if (word == "TRUE" || word == "FALSE") {
    return literal(boolean(), Value::boolean(word == "TRUE"), tree.span);
  }
  if (word == "NOONE") return {.op = Op::Set, .type = set_of(principal()), .span = tree.span};
  if (word == "NONE") {
    return {.op = Op::None, .type = of(TypeKind::Option, {}), .span = tree.span};
  }
  if (word == "ME") {
    if (scope.has_me) return {.op = Op::Me, .type = principal(), .span = tree.span};
    if (scope.in_proof) return not_constant(tree);
    diagnostics_.error("M0120", tree.span, "ME is allowed only in a role");
  } else if (word == "FAULTY") {
    if (scope.has_world) return {.op = Op::Faulty, .type = set_of(principal()), .span = tree.span};
    diagnostics_.error(
        "M0133", tree.span,
        "FAULTY is not allowed here: only invariants and properties can refer to the faulty nodes");
  } else if (word == "ISSUER") {
    if (scope.pattern != nullptr && !scope.pattern->merges()) {
      const std::uint32_t slot = scope.pattern->issuers_slot;
      return {.op = Op::Local, .type = (*scope.frame)[slot].type, .span = tree.span, .index = slot};
    }
    if (scope.pattern != nullptr) {
      report_quorum_issuer(tree.span);
    } else {
      diagnostics_.error("M0121", tree.span,
                         "ISSUER is allowed only inside the '{{ }}' of a pattern");
    }
  } else {
    diagnostics_.error("M0122", tree.span, "ANY is allowed only as 'field == ANY' in a pattern");
  }
  return {.span = tree.span};
}

std::optional<Expr> Analyzer::local(const Tree& tree, const Scope& scope) {
  if (scope.pattern != nullptr) {
    const std::uint32_t record = scope.pattern->record;
    const auto& fields = program_.records[record].fields;
    const auto found = std::find_if(fields.begin(), fields.end(),
                                    [&](const Slot& field) { return field.name == tree.text; });
    if (found != fields.end()) {
      const auto number = static_cast<std::uint32_t>(found - fields.begin());
      use(tree.span, field_symbols_[record][number]);
      Expr whole{.op = Op::Field, .type = found->type, .span = tree.span, .index = number};
      whole.operands.push_back({.op = Op::Local,
                                .type = record_type(record),
                                .span = tree.span,
                                .index = scope.pattern->record_slot});
      return whole;
    }
  }
  for (auto found = scope.locals.rbegin(); found != scope.locals.rend(); ++found) {
    if (found->name != tree.text) continue;
    use(tree.span, found->symbol);
    return Expr{.op = Op::Local,
                .type = (*scope.frame)[found->slot].type,
                .span = tree.span,
                .index = found->slot};
  }
  return std::nullopt;
}

Diagnostic& Analyzer::report_later_definition(const Tree& tree, bool is_itself) {
  Diagnostic& error =
      diagnostics_.error("M0113", tree.span, "a definition can use only the definitions above it");
  if (!is_itself) return error;
  return error
      .suggest(
          "to walk up a chain, keep a Map<Digest<Block>, Block> blocks and write "
          "CHAIN(blocks, d) or ANCESTOR(blocks, a, d)")
      .suggest(
          "for other repetition, use a loop in a body: Nat t <- 0; FOR i IN 1..n { t <- t + i; }");
}

std::optional<Expr> Analyzer::role_name(const Tree& tree, std::uint32_t role, const Scope& scope) {
  const RoleNames& names = role_names_[role];
  if (const auto found = names.variables.find(tree.text); found != names.variables.end()) {
    use(tree.name_span, found->second.symbol);
    return Expr{.op = Op::Variable,
                .type = program_.roles[role].variables[found->second.index].type,
                .span = tree.span,
                .index = found->second.index,
                .role = role};
  }
  const auto found = names.definitions.find(tree.text);
  if (found == names.definitions.end()) return std::nullopt;
  use(tree.name_span, found->second.symbol);
  if (scope.role == role && scope.defines != nowhere && found->second.index >= scope.defines) {
    report_later_definition(tree, found->second.index == scope.defines)
        .relate(program_.roles[role].definitions[found->second.index].span, "declared here");
    return Expr{.span = tree.span};
  }
  return Expr{.op = Op::Definition, .span = tree.span, .index = found->second.index, .role = role};
}

std::optional<Expr> Analyzer::global_name(const Tree& tree) {
  if (const auto found = constants_.find(tree.text); found != constants_.end()) {
    use(tree.name_span, found->second.symbol);
    return Expr{.op = Op::Constant,
                .type = program_.constants[found->second.index].type,
                .span = tree.span,
                .index = found->second.index};
  }
  if (const auto found = enum_members_.find(tree.text); found != enum_members_.end()) {
    use(tree.name_span, found->second.symbol);
    return literal({.kind = TypeKind::Enum, .index = found->second.enumeration},
                   Value{std::int64_t{found->second.position}}, tree.span);
  }
  const auto found = definitions_.find(tree.text);
  if (found == definitions_.end()) return std::nullopt;
  use(tree.name_span, found->second.symbol);
  return Expr{.op = Op::Definition, .span = tree.span, .index = found->second.index};
}

Expr Analyzer::name(const Tree& tree, Scope& scope, const Type& expected) {
  std::optional<Expr> found = local(tree, scope);
  if (!found && scope.role != nowhere) found = role_name(tree, scope.role, scope);
  if (!found) found = global_name(tree);
  if (!found && tree.form == Form::Call) {
    if (auto result = contextual_function(tree, scope, expected)) return *std::move(result);
  }
  if (!found) return unknown_name(tree, scope, expected);
  if (found->op != Op::Definition && tree.form == Form::Call) {
    const bool is_indexed = found->type.kind == TypeKind::Map || found->type.kind == TypeKind::Seq;
    diagnostics_.error("M0135", tree.span, "'" + tree.text + "' is a value, not a function")
        .suggest(is_indexed ? "to index it, write " + tree.text + "[...]" : "");
    return {.span = tree.span};
  }
  if (found->op != Op::Definition) return *std::move(found);
  const std::uint32_t role = found->role;
  if (role == nowhere && scope.role == nowhere && scope.defines != nowhere &&
      found->index >= scope.defines) {
    report_later_definition(tree, found->index == scope.defines);
    return {.span = tree.span};
  }
  const Definition& definition = role == nowhere ? program_.definitions[found->index]
                                                 : program_.roles[role].definitions[found->index];
  if (definition.has_world && !scope.has_world) {
    diagnostics_
        .error(
            "M0134", tree.span,
            "'" + tree.text + "' reads global state, so only invariants and properties can use it")
        .relate(definition.span, "declared here")
        .suggest("a node can read only its own variables and the statements that are KNOWN to it");
    return {.span = tree.span};
  }
  return applied(tree, definition, *std::move(found), scope);
}

bool Analyzer::is_undeclared(const Tree& tree, const Scope& scope) const {
  const bool may_be = tree.form == Form::Name && scope.test == nullptr &&
                      scope.pattern == nullptr && !scope.in_proof;
  const auto has = [&](const auto&... tables) { return (tables.contains(tree.text) || ...); };
  if (!may_be || has(constants_, definitions_, enum_members_)) return false;
  if (scope.role != nowhere) {
    const RoleNames& role = role_names_[scope.role];
    if (has(role.variables, role.definitions)) return false;
  }
  return std::none_of(scope.locals.begin(), scope.locals.end(),
                      [&](const Scope::Local& local) { return local.name == tree.text; });
}

Expr Analyzer::unknown_name(const Tree& tree, Scope& scope, const Type& expected) {
  if (scope.test != nullptr &&
      (expected.kind == TypeKind::Principal || expected.kind == TypeKind::Unknown)) {
    // A test names the principals that it is about by using them.
    auto& names = scope.test->principals;
    auto found = std::find(names.begin(), names.end(), tree.text);
    if (found == names.end() && names.size() == test_principals_max) {
      diagnostics_.error(
          "M0172", tree.span,
          "expected at most " + std::to_string(test_principals_max) + " principals in a test");
      return {.span = tree.span};
    }
    if (found == names.end()) found = names.insert(names.end(), tree.text);
    return literal(principal(), Value{std::int64_t{found - names.begin()}}, tree.span);
  }
  if (scope.in_proof) return not_constant(tree);
  if (scope.role != nowhere && role_names_[scope.role].procedures.contains(tree.text)) {
    diagnostics_.error("M0217", tree.span, "the procedure '" + tree.text + "' has no value")
        .suggest("call it as a statement of its own, or use DEFINE for a function");
    return {.span = tree.span};
  }
  const auto is_named = [&](const syntax::Definition& one) { return one.name.text == tree.text; };
  if (program_.definitions.empty() && std::ranges::any_of(source_.definitions, is_named)) {
    diagnostics_
        .error("M0123", tree.span, "a type or a constant cannot use the DEFINE '" + tree.text + "'")
        .suggest("write out its value");
    return {.span = tree.span};
  }
  const std::string capitals = in_capitals(tree.text);
  const std::string elsewhere = scope.has_world ? variable_of_node(tree.text, "n") : "";
  diagnostics_.error("M0123", tree.span, "'" + tree.text + "' is not declared")
      .suggest(is_keyword(capitals) ? "did you mean '" + capitals + "'?"
               : elsewhere.empty()  ? nearest(tree.text, [&] { return visible_names(scope); })
                                    : elsewhere);
  return {.span = tree.span};
}

std::string Analyzer::variable_of_node(const std::string& name, const std::string& node) const {
  for (std::size_t role = 0; helps() && role < role_names_.size(); ++role) {
    const RoleNames& names = role_names_[role];
    const std::string& role_name = program_.roles[role].name;
    const bool has_it = names.variables.contains(name) || names.definitions.contains(name);
    if (!has_it && role_name != name) continue;
    return "each node has its own copy; write " + role_name + '[' + node + "]." +
           (has_it ? name : "variable");
  }
  return {};
}

Expr Analyzer::field(const Tree& tree, Scope& scope) {
  const Tree& whole = tree.operands.front();
  // Replica[a].view: a variable of another node, in properties.
  if (whole.form == Form::Index && whole.operands[0].form == Form::Name) {
    const auto role = roles_.find(whole.operands[0].text);
    if (role != roles_.end()) {
      use(whole.operands[0].span, role->second.symbol);
      return role_field(tree, role->second.index, scope);
    }
  }
  Expr result{.op = Op::Field, .span = tree.span};
  result.operands.push_back(expression(whole, scope));
  const Type& type = result.operands.front().type;
  if (type.kind == TypeKind::Unknown) return {.span = tree.span};
  if (type.kind != TypeKind::Record) {
    const bool is_node = type.kind == TypeKind::Principal && scope.has_world;
    const std::string variable =
        is_node && whole.form == Form::Name ? variable_of_node(tree.text, whole.text) : "";
    diagnostics_
        .error("M0124", tree.span,
               "expected a record before '." + tree.text + "', found " + text(type))
        .suggest(variable);
    return {.span = tree.span};
  }
  const Record& record = program_.records[type.index];
  std::vector<std::string> names;
  for (std::uint32_t i = 0; i < record.fields.size(); ++i) {
    names.push_back(record.fields[i].name);
    if (names.back() != tree.text) continue;
    use(tree.name_span, field_symbols_[type.index][i]);
    result.index = i;
    result.type = record.fields[i].type;
    return result;
  }
  diagnostics_
      .error("M0125", tree.name_span, "'" + record.name + "' has no field '" + tree.text + "'")
      .suggest(did_you_mean(tree.text, names))
      .note("its fields are " + listed(names, "and"));
  return {.span = tree.span};
}

Expr Analyzer::role_field(const Tree& tree, std::uint32_t role, Scope& scope) {
  if (!scope.has_world) {
    diagnostics_.error("M0126", tree.span, "a node can read only its own variables")
        .suggest(
            "have the other node publish the value in a statement, and wait for that statement");
    return {.span = tree.span};
  }
  Expr who = typed(tree.operands[0].operands[1], scope, principal(), "the node");
  Scope outside = scope;
  outside.role = nowhere;
  std::optional<Expr> found = role_name(tree, role, outside);
  if (!found) {
    diagnostics_
        .error("M0127", tree.name_span,
               "'" + program_.roles[role].name + "' has no variable '" + tree.text + "'")
        .suggest(nearest(tree.text, role_names_[role].variables));
    return {.span = tree.span};
  }
  const bool defined = found->op == Op::Definition;
  if (defined) {
    const Definition& definition = program_.roles[role].definitions[found->index];
    found->type = definition.value.type;
    if (definition.parameters_count != 0) {
      diagnostics_.error("M0128", tree.span, "expected a definition without parameters");
    }
  }
  found->op = defined ? Op::DefinitionOf : Op::VariableOf;
  found->operands.push_back(std::move(who));
  return *std::move(found);
}

Expr Analyzer::applied(const Tree& tree, const Definition& definition, Expr call, Scope& scope) {
  if (tree.operands.size() != definition.parameters_count) {
    diagnostics_
        .error("M0129", tree.span,
               "expected " + counted(definition.parameters_count, "value") + " for '" +
                   definition.name + "', found " + std::to_string(tree.operands.size()))
        .relate(definition.span, "declared here");
    return {.span = tree.span};
  }
  for (std::uint32_t i = 0; i < definition.parameters_count; ++i) {
    const Slot& parameter = definition.frame[i];
    call.operands.push_back(typed(tree.operands[i], scope, parameter.type, parameter.name));
  }
  call.type = definition.value.type;
  return call;
}

Expr Analyzer::record_of(const Tree& tree, std::uint32_t record, Scope& scope) {
  const auto& fields = program_.records[record].fields;
  Expr result{.op = Op::RecordOf, .type = record_type(record), .span = tree.span, .index = record};
  if (tree.operands.size() != fields.size()) {
    std::vector<std::string> names;
    for (const Slot& field : fields) names.push_back(text(field.type) + ' ' + field.name);
    diagnostics_
        .error("M0130", tree.span,
               "expected " + counted(fields.size(), "value") + " for '" +
                   program_.records[record].name + "', found " +
                   std::to_string(tree.operands.size()))
        .note("its fields are " + listed(names, "and"))
        .relate(program_.records[record].span, "declared here");
    return {.span = tree.span};
  }
  for (std::size_t i = 0; i < fields.size(); ++i) {
    result.operands.push_back(typed(tree.operands[i], scope, fields[i].type, fields[i].name));
  }
  return result;
}

Expr Analyzer::call(const Tree& tree, Scope& scope, const Type& expected) {
  if (std::optional<Expr> result = builtin(tree, scope, expected)) return *std::move(result);
  if (const auto type = types_.find(tree.text);
      type != types_.end() && type->second.type.kind == TypeKind::Record) {
    use(tree.name_span, type->second.symbol);
    return record_of(tree, type->second.type.index, scope);
  }
  if (scope.role != nowhere) {
    const RoleNames& names = role_names_[scope.role];
    if (const auto found = names.functions.find(tree.text); found != names.functions.end()) {
      use(tree.name_span, found->second.symbol);
      const Signature& function = program_.roles[scope.role].functions[found->second.index];
      if (!scope.in_body) {
        diagnostics_.error("M0131", tree.span, "an EXTERNAL function can be called only in a body")
            .suggest(
                "conditions are evaluated repeatedly; call it in a body and store the result in a "
                "variable")
            .suggest(function.result.kind == TypeKind::Bytes && function.parameters.size() == 1
                         ? "a condition can compute a digest: declare it as Digest<" +
                               text(function.parameters.front().type) + "> and write DIGEST(" +
                               spelled_argument(tree) + ')'
                         : "");
        return {.span = tree.span};
      }
      Definition head{.name = function.name,
                      .span = function.span,
                      .parameters_count = static_cast<std::uint32_t>(function.parameters.size())};
      head.value.type = function.result;
      head.frame = function.parameters;
      return applied(
          tree, head,
          {.op = Op::External, .span = tree.span, .index = found->second.index, .role = scope.role},
          scope);
    }
  }
  return name(tree, scope, expected);
}

namespace {

struct Builtin {
  std::string_view name;
  Op op;
  std::size_t operands;
};

constexpr Builtin builtins[] = {
    {"CARD", Op::Card, 1},     {"LEN", Op::Card, 1},     {"NTH", Op::Nth, 2},
    {"MIN", Op::Least, 1},     {"MAX", Op::Greatest, 1}, {"KEYS", Op::Keys, 1},
    {"APPEND", Op::Append, 2}, {"TAIL", Op::Tail, 1},    {"HEAD", Op::At, 1},
    {"SOME", Op::Some, 1},     {"GET", Op::At, 1},
};

}  // namespace

const std::vector<std::string>& builtin_functions() {
  static const std::vector<std::string> names = [] {
    std::vector<std::string> list;
    for (const Builtin& one : builtins) list.emplace_back(one.name);
    return list;
  }();
  return names;
}

std::optional<Expr> Analyzer::builtin(const Tree& tree, Scope& scope, const Type& expected) {
  const auto* found = std::find_if(std::begin(builtins), std::end(builtins),
                                   [&](const Builtin& one) { return one.name == tree.text; });
  if (found == std::end(builtins)) return std::nullopt;
  if (tree.operands.size() != found->operands) {
    diagnostics_.error("M0129", tree.span,
                       "expected " + counted(found->operands, "value") + " for '" + tree.text +
                           "', found " + std::to_string(tree.operands.size()));
    return Expr{.span = tree.span};
  }
  Expr whole{.op = found->op, .span = tree.span};
  const Type hint = found->op == Op::Append ? expected : Type{};
  whole.operands.push_back(expression(tree.operands.front(), scope, hint));
  const Type first = whole.operands.front().type;
  const auto wants = [&](TypeKind kind, std::string_view what) {
    if (first.kind == kind) return true;
    if (first.kind != TypeKind::Unknown) {
      diagnostics_.error(
          "M0132", whole.operands.front().span,
          "expected " + std::string{what} + " for '" + tree.text + "', found " + text(first));
    }
    return false;
  };
  const Type member = first.arguments.empty() ? Type{} : first.arguments.front();
  bool fit = true;
  if (tree.text == "CARD") {
    fit = wants(TypeKind::Set, "a set");
    whole.type = natural();
  } else if (tree.text == "LEN") {
    fit = first.kind == TypeKind::Bytes || wants(TypeKind::Seq, "a sequence or Bytes");
    whole.type = natural();
  } else if (tree.text == "NTH") {
    fit = wants(TypeKind::Set, "a set");
    whole.type = member;
    whole.operands.push_back(typed(tree.operands[1], scope, integer(), "the position, from 0"));
  } else if (tree.text == "MIN" || tree.text == "MAX") {
    const bool of_numbers = member.kind == TypeKind::Int || member.kind == TypeKind::Unknown;
    fit = wants(of_numbers ? TypeKind::Set : TypeKind::Unknown, "a set of numbers");
    whole.type = integer();
    whole.type.low = member.low;
    whole.type.high = member.high;
  } else if (tree.text == "KEYS") {
    fit = wants(TypeKind::Map, "a map");
    whole.type = set_of(member);
  } else if (tree.text == "APPEND") {
    fit = wants(TypeKind::Seq, "a sequence");
    whole.operands.push_back(
        typed(tree.operands[1], scope, without_proofs(member), "the element to append"));
    whole.type = common_type(first, of(TypeKind::Seq, whole.operands.back().type));
    settle(whole.operands.front(), whole.type);
  } else if (tree.text == "TAIL") {
    fit = wants(TypeKind::Seq, "a sequence");
    whole.type = first;
  } else if (tree.text == "HEAD" || tree.text == "GET") {
    const bool sequence = tree.text == "HEAD";
    fit = wants(sequence ? TypeKind::Seq : TypeKind::Option, sequence ? "a sequence" : "an option");
    whole.type = member;
    whole.operands.push_back(literal(natural(), Value{std::int64_t{0}}, tree.span));
  } else {
    whole.type = of(TypeKind::Option, first);
  }
  if (!fit) return Expr{.span = tree.span};
  return whole;
}

}  // namespace parley::mommie
