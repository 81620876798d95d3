// SPDX-License-Identifier: Apache-2.0
//
// The order of analysis, names and types.
#include "apps/lang/mommie/front/analyze.h"

#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

constexpr std::size_t type_parts_max = 100;

std::size_t parts(const Type& type) {
  std::size_t count = 1;
  for (const Type& argument : type.arguments) count += parts(argument);
  return count;
}

}  // namespace

Analysis Analyzer::run() {
  program_.name = source_.name.text;
  declare(Symbol::Kind::Program, source_.name, "PROGRAM " + source_.name.text);
  declare_types();
  declare_records();
  declare_constants();
  declare_definitions();
  for (std::uint32_t role = 0; role < source_.roles.size(); ++role) {
    declare_role(source_.roles[role], role);
  }
  for (std::uint32_t i = 0; i < source_.definitions.size(); ++i) {
    program_.definitions[i] = definition(source_.definitions[i], nowhere, i);
  }
  for (std::uint32_t role = 0; role < source_.roles.size(); ++role) {
    define_role(source_.roles[role], role);
  }
  check_objects();
  if (program_.roles.empty() && !diagnostics_.has_errors()) {
    diagnostics_.error("M0100", source_.name.span, "expected at least one ROLE")
        .suggest("declare a ROLE to specify what its nodes wait for and what they do");
  }
  for (const Tree& one : source_.assumptions) assumption(one);
  properties();
  audits();
  tests();
  define_proofs();
  if (!diagnostics_.has_errors()) find_untyped();
  if (!diagnostics_.has_errors()) needs();
  return {std::move(program_), std::move(symbols_)};
}

void Analyzer::declare_definitions() {
  for (const syntax::Definition& definition : source_.definitions) {
    Definition head = definition_head(definition, nowhere);
    definitions_.emplace(head.name, Named{static_cast<std::uint32_t>(program_.definitions.size()),
                                          static_cast<std::uint32_t>(symbols_.symbols.size() - 1)});
    program_.definitions.push_back(std::move(head));
  }
}

// Names.

std::uint32_t Analyzer::declare(Symbol::Kind kind, const syntax::Name& name,
                                std::string description, std::uint32_t role, const Type& type) {
  const auto number = static_cast<std::uint32_t>(symbols_.symbols.size());
  symbols_.symbols.push_back({.kind = kind,
                              .name = name.text,
                              .description = std::move(description),
                              .span = name.span,
                              .role = role,
                              .type = type});
  use(name.span, number);
  return number;
}

void Analyzer::use(const SourceSpan& span, std::uint32_t symbol) {
  if (span.somewhere()) symbols_.uses.push_back({span, symbol});
}

bool Analyzer::claim(std::map<std::string, SourceSpan>& taken, const syntax::Name& name) {
  if (name.text.empty()) return false;  // Reported by the parser.
  const auto is_builtin = [&](const std::vector<std::string>& names) {
    return std::find(names.begin(), names.end(), name.text) != names.end();
  };
  if (is_builtin(builtin_types()) || is_builtin(builtin_functions())) {
    diagnostics_.error("M0114", name.span, "'" + name.text + "' is a built-in name")
        .suggest("choose another name");
    return false;
  }
  const auto [before, fresh] = taken.emplace(name.text, name.span);
  if (!fresh) {
    diagnostics_.error("M0101", name.span, "'" + name.text + "' is declared twice")
        .relate(before->second, "first declared here");
  }
  return fresh;
}

std::uint32_t Analyzer::add_slot(Scope& scope, const syntax::Name& name, Type type) {
  const std::uint32_t symbol =
      declare(Symbol::Kind::Local, name, text(type) + ' ' + name.text, scope.role, type);
  const std::uint32_t slot = hidden_slot(scope, name.text, std::move(type));
  scope.locals.push_back({name.text, slot, symbol});
  return slot;
}

/// Two names of one transition may be alike, in different blocks; slots are told apart.
std::uint32_t Analyzer::hidden_slot(Scope& scope, std::string_view name, Type type) {
  const auto slot = static_cast<std::uint32_t>(scope.frame->size());
  std::string unique{name};
  while (!scope.slot_names.try_emplace(unique, 1).second) {
    unique = std::string{name} + '_' + std::to_string(++scope.slot_names[std::string{name}]);
  }
  scope.frame->push_back({std::move(unique), std::move(type)});
  return slot;
}

std::vector<std::string> Analyzer::visible_names(const Scope& scope) const {
  std::vector<std::string> names;
  for (const Scope::Local& local : scope.locals) names.push_back(local.name);
  if (scope.pattern != nullptr) {
    for (const Slot& field : program_.records[scope.pattern->record].fields) {
      names.push_back(field.name);
    }
  }
  if (scope.role != nowhere) {
    const RoleNames& role = role_names_[scope.role];
    for (const auto* table : {&role.variables, &role.definitions, &role.functions}) {
      for (const auto& [name, what] : *table) names.push_back(name);
    }
  }
  for (const auto* table : {&constants_, &definitions_, &roles_}) {
    for (const auto& [name, what] : *table) names.push_back(name);
  }
  for (const auto& [name, member] : enum_members_) names.push_back(name);
  for (const auto& [name, type] : types_) names.push_back(name);
  return names;
}

// Types.

std::string type_text(const Program& program, const Type& type) {
  const auto argument = [&](std::size_t i) {
    return i < type.arguments.size() ? type_text(program, type.arguments[i]) : std::string{"?"};
  };
  switch (type.kind) {
    case TypeKind::Unknown:
      return "?";
    case TypeKind::Bool:
      return "Bool";
    case TypeKind::Int: {
      const bool whole = type.high == integer().high;
      if (whole && type.low == integer().low) return "Int";
      if (whole && type.low == 0) return "Nat";
      return std::to_string(type.low) + ".." + std::to_string(type.high);
    }
    case TypeKind::Bytes:
      return "Bytes";
    case TypeKind::Principal:
      return "Principal";
    case TypeKind::Enum:
      return program.enumerations[type.index].name;
    case TypeKind::Record:
      return type.proof == nowhere ? program.records[type.index].name
                                   : program.proofs[type.proof].text;
    case TypeKind::Digest:
      return "Digest<" + argument(0) + '>';
    case TypeKind::Set:
      return "Set<" + argument(0) + '>';
    case TypeKind::Seq:
      return "Seq<" + argument(0) + '>';
    case TypeKind::Option:
      return "Option<" + argument(0) + '>';
    case TypeKind::Map:
      return "Map<" + argument(0) + ", " + argument(1) + '>';
  }
  return "?";
}

Type Analyzer::type(const syntax::TypeName& source) {
  if (source.name.text.empty()) return {};
  if (source.name.text == "..") return ranged(source);
  if (!source.proof.empty()) return proof_type(source.proof.front(), false);
  const std::string& name = source.name.text;
  static const std::map<std::string, std::pair<TypeKind, std::size_t>> collections = {
      {"Set", {TypeKind::Set, 1}},
      {"Seq", {TypeKind::Seq, 1}},
      {"Option", {TypeKind::Option, 1}},
      {"Digest", {TypeKind::Digest, 1}},
      {"Map", {TypeKind::Map, 2}}};
  // A program may have its own type with the name Digest.
  const bool is_declared = source.arguments.empty() && types_.contains(name);
  const auto collection = is_declared ? collections.end() : collections.find(name);
  const std::size_t wanted = collection == collections.end() ? 0 : collection->second.second;
  if (source.arguments.size() != wanted) {
    diagnostics_.error("M0102", source.span,
                       "expected " + std::to_string(wanted) + " type" + (wanted == 1 ? "" : "s") +
                           " inside '" + name + "<>', found " +
                           std::to_string(source.arguments.size()));
    return {};
  }
  if (collection != collections.end()) {
    Type type{.kind = collection->second.first};
    for (const syntax::TypeName& argument : source.arguments) {
      type.arguments.push_back(this->type(argument));
    }
    // A proof has the bytes of its record, and therefore the same digest.
    if (type.kind == TypeKind::Digest) type = without_proofs(std::move(type));
    if (parts(type) <= type_parts_max) return type;
    diagnostics_
        .error("M0106", source.span,
               "expected a type of at most " + std::to_string(type_parts_max) + " parts")
        .suggest("split the type up by declaring some of its parts as RECORDs");
    return {};
  }
  if (name == "Bool") return boolean();
  if (name == "Nat") return natural();
  if (name == "Int") return integer();
  if (name == "Bytes") return {.kind = TypeKind::Bytes};
  if (name == "Principal") return principal();
  if (const auto declared = types_.find(name); declared != types_.end()) {
    use(source.name.span, declared->second.symbol);
    return declared->second.type;
  }
  diagnostics_.error("M0103", source.name.span, "expected a type, found '" + name + "'")
      .suggest(nearest(name, [&] {
        std::vector<std::string> names = builtin_types();
        for (const auto& [other, what] : types_) names.push_back(other);
        return names;
      }));
  return {};
}

std::optional<std::int64_t> Analyzer::constant_number(const Tree& tree) const {
  if (tree.form == syntax::Form::Integer) return std::stoll(tree.text);
  if (tree.form == syntax::Form::Operator && tree.text == "-" && tree.operands.size() == 1) {
    const auto operand = constant_number(tree.operands[0]);
    if (operand) return -*operand;
  }
  return std::nullopt;
}

Type Analyzer::ranged(const syntax::TypeName& source) {
  const auto low = constant_number(source.bounds[0]);
  const auto high = constant_number(source.bounds[1]);
  if (!low || !high || *low > *high) {
    diagnostics_.error("M0104", source.span, "expected two numbers, the smaller first");
    return integer();
  }
  return {.kind = TypeKind::Int, .low = *low, .high = *high};
}

/// Unknown parts fit everything: they are literals without a type, or follow from a fault.
bool Analyzer::fits(const Type& found, const Type& expected) {
  if (found.kind == TypeKind::Unknown || expected.kind == TypeKind::Unknown) return true;
  if (found.kind != expected.kind || found.index != expected.index) return false;
  for (std::size_t i = 0; i < std::min(found.arguments.size(), expected.arguments.size()); ++i) {
    if (!fits(found.arguments[i], expected.arguments[i])) return false;
  }
  return true;
}

Type completed(Type type, const Type& other) {
  if (type.kind == TypeKind::Unknown) return other;
  if (type.kind != other.kind) return type;
  for (std::size_t i = 0; i < std::min(type.arguments.size(), other.arguments.size()); ++i) {
    type.arguments[i] = completed(std::move(type.arguments[i]), other.arguments[i]);
  }
  return type;
}

Type with_proofs_of(Type wanted, const Type& found) {
  if (found.kind != wanted.kind) return wanted;
  wanted.proof = found.proof;
  for (std::size_t i = 0; i < std::min(wanted.arguments.size(), found.arguments.size()); ++i) {
    wanted.arguments[i] = with_proofs_of(std::move(wanted.arguments[i]), found.arguments[i]);
  }
  return wanted;
}

Type common_type(Type type, const Type& other) {
  if (type.kind == TypeKind::Unknown) return other;
  if (type.kind != other.kind) return type;
  if (type.proof != other.proof) type.proof = nowhere;
  for (std::size_t i = 0; i < std::min(type.arguments.size(), other.arguments.size()); ++i) {
    type.arguments[i] = common_type(std::move(type.arguments[i]), other.arguments[i]);
  }
  return type;
}

namespace {

bool is_known(const Type& type) {
  return type.kind != TypeKind::Unknown &&
         std::all_of(type.arguments.begin(), type.arguments.end(), is_known);
}

}  // namespace

/// An empty collection of which nothing says what it would have has no type, and neither has
/// what is made of it.
void Analyzer::find_untyped() {
  const auto look = [&](const auto& whole) {
    bool reported = false;  // The rest of it follows from that.
    for_each_expression(whole, [&](const Expr& part) {
      const bool literal = part.op == Op::Set || part.op == Op::Seq || part.op == Op::None;
      if (reported || !literal || is_known(part.type)) return;
      reported = true;
      diagnostics_.error("M0107", part.span, "cannot infer the element type of this value")
          .suggest(
              "use it where the type is known: as the value of a variable, a field or a parameter");
    });
  };
  for (const Definition& definition : program_.definitions) look(definition.value);
  for (const Role& role : program_.roles) {
    for (const Definition& definition : role.definitions) look(definition.value);
    for (const Variable& variable : role.variables) look(variable.first);
    for (const Transition& transition : role.transitions) look(transition);
  }
}

void Analyzer::settle(Expr& expression, const Type& wanted) {
  if (wanted.kind == TypeKind::Unknown) return;
  if (is_known(expression.type) || !fits(expression.type, wanted)) return;
  // Only the empty parts can become proofs.
  const Type type = with_proofs_of(completed(wanted, expression.type), expression.type);
  expression.type = type;
  const Type member = type.arguments.empty() ? Type{} : type.arguments.front();
  switch (expression.op) {
    case Op::Set:
    case Op::Seq:
    case Op::Some:
    case Op::DigestOf:
      for (Expr& operand : expression.operands) settle(operand, member);
      break;
    case Op::SetOf:
      settle(expression.operands[0], member);
      break;
    case Op::MapOf:
      settle(expression.operands[0], type.arguments[1]);
      break;
    case Op::If:
      settle(expression.operands[1], type);
      settle(expression.operands[2], type);
      break;
    case Op::Union:
    case Op::Intersect:
    case Op::Without:
    case Op::Concat:
      for (Expr& operand : expression.operands) settle(operand, type);
      break;
    case Op::Let:
    case Op::Slice:
      settle(expression.operands[0], type);
      break;
    default:
      break;
  }
}

/// How to write the one where the other was meant.
std::string Analyzer::conversion(const Expr& found, const Type& expected) {
  const auto is_member = [](const Type& one, const Type& whole) {
    return one.kind != TypeKind::Unknown && !whole.arguments.empty() &&
           fits(one, whole.arguments.front());
  };
  const Type& type = found.type;
  if (found.op == Op::None) return "only an Option can be NONE";
  if (expected.kind == TypeKind::Set && is_member(type, expected)) {
    return "write {x} for the set that contains only x";
  }
  if (expected == set_of(principal()) && type.kind == TypeKind::Int) {
    return "write a set as a list of its members, such as {a, b, c}";
  }
  if (expected.kind == TypeKind::Digest && is_member(type, expected)) {
    return "write DIGEST(x) for the digest of x";
  }
  if (expected.kind == TypeKind::Option && is_member(type, expected))
    return "write SOME(x) for an Option that contains x";
  if (type.kind == TypeKind::Option && is_member(expected, type))
    return "write GET(x) for the value inside an Option";
  return {};
}

Diagnostic* Analyzer::mismatch(const Expr& found, const Type& expected, std::string_view what) {
  if (fits(found.type, expected)) return nullptr;
  Diagnostic& diagnostic =
      diagnostics_.error("M0105", found.span,
                         "expected " + text(expected) + " for " + std::string{what} + ", found " +
                             (found.op == Op::None ? "NONE" : text(found.type)));
  return &diagnostic.suggest(conversion(found, expected));
}

const std::vector<std::string>& builtin_types() {
  static const std::vector<std::string> names = {"Bool", "Nat", "Int", "Bytes", "Principal",
                                                 "Set",  "Map", "Seq", "Option"};
  return names;
}

Analysis analyze(const syntax::Program& source, Diagnostics& diagnostics) {
  return Analyzer{source, diagnostics}.run();
}

}  // namespace parley::mommie
