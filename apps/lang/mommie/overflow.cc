// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/overflow.h"

#include <algorithm>
#include <map>
#include <utility>

#include "apps/lang/mommie/evaluate.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

enum class Magnitude : std::uint8_t { Fixed, Counter, Large };

bool has_large_number(const Value& value) {
  return value.number() / (std::int64_t{1} << 31) != 0 ||
         std::ranges::any_of(value.list(), has_large_number);
}

/// Unlike least_value(), it takes the numbers that are nearest to 0.
Value smallest_value(const Program& program, const Type& type) {
  if (type.kind == TypeKind::Int) return Value{std::clamp<std::int64_t>(0, type.low, type.high)};
  if (type.kind != TypeKind::Record) return least_value(program, type);
  Value::List fields;
  for (const Slot& field : program.records[type.index].fields)
    fields.push_back(smallest_value(program, field.type));
  return Value{std::move(fields)};
}

/// `is_called`: the expression is in a definition whose arguments are constant, and so are the
/// names that it binds.
bool reads_only_constants(const Program& program, const Expr& whole, bool is_called) {
  constexpr Op of_state[] = {Op::Me,       Op::Variable, Op::VariableOf, Op::DefinitionOf,
                             Op::External, Op::Choose,   Op::Faulty,     Op::Happened};
  bool is_constant = true;
  for_each_expression(whole, [&](const Expr& part) {
    is_constant = is_constant && !std::ranges::contains(of_state, part.op) &&
                  part.patterns.empty() && (is_called || part.op != Op::Local) &&
                  (part.op != Op::Definition ||
                   reads_only_constants(program, called_definition(program, part).value, true));
  });
  return is_constant;
}

/// Propagates magnitudes through variables, fields and local names, regardless of control flow.
class MagnitudeFlow {
 public:
  MagnitudeFlow(const Program& program, std::span<const Value> constants)
      : program_(program), evaluator_(program, constants) {}

  std::set<SourceSpan> run(bool has_byzantine) {
    for (std::uint32_t i = 0; has_byzantine && i < program_.records.size(); ++i) {
      admit({.kind = TypeKind::Record, .index = i});
    }
    do {
      for (const Definition& one : program_.definitions) visit(one);
      for (const Role& role : program_.roles) visit(role);
      for (const Property& property : program_.properties) {
        frame_ = &property.frame;
        for (const Expr& part : property.parts) visit(part);
      }
    } while (std::exchange(changed_, false));
    return risks_;
  }

 private:
  /// The address of a table, and a position in it.
  using Place = std::pair<const void*, std::size_t>;

  bool raise(const Place& place, Magnitude magnitude) {
    if (magnitude <= places_[place]) return false;
    places_[place] = magnitude;
    changed_ = true;
    return true;
  }
  Magnitude stored(const Place& place) { return std::max(places_[place], Magnitude::Counter); }

  /// Values of the type come from outside of the program.
  void admit(const Type& type) {
    for (const Type& argument : type.arguments) admit(argument);
    if (type.kind != TypeKind::Record) return;
    const std::vector<Slot>& fields = program_.records[type.index].fields;
    for (std::size_t i = 0; i < fields.size(); ++i) {
      if (raise({&fields, i}, Magnitude::Large)) admit(fields[i].type);
    }
  }

  void visit(const Definition& definition) {
    frame_ = &definition.frame;
    // The callers of a constant definition compute its value.
    is_in_constant_ = definition.parameters_count == 0 &&
                      definition.value.type.kind == TypeKind::Int &&
                      depends_only_on_constants(program_, definition.value);
    raise({frame_, nowhere}, visit(definition.value));
    is_in_constant_ = false;
  }

  void visit(const Role& role) {
    role_ = &role;
    for (const Definition& one : role.definitions) visit(one);
    frame_ = nullptr;
    for (std::size_t i = 0; i < role.variables.size(); ++i)
      raise({&role.variables, i}, visit(role.variables[i].first));
    for (const Transition& transition : role.transitions) {
      frame_ = &transition.frame;
      const bool is_timeout = transition.trigger == TriggerForm::Timeout;
      for (const std::uint32_t slot : transition.parameters) {
        raise({frame_, slot},
              is_timeout ? stored({&role.timers, transition.event}) : Magnitude::Large);
        if (!is_timeout) admit(transition.frame[slot].type);
      }
      for_each_expression(transition, [&](const Expr& part) { visit(part); });
      for_each_statement(transition.body, [&](const Statement& one) { visit(one); });
    }
  }

  void visit(const Statement& statement) {
    const StatementKind kind = statement.kind;
    const Magnitude key = largest(statement.key);
    const Magnitude value = largest(statement.values);
    if (kind == StatementKind::Assign)
      raise({&role_->variables, statement.index}, std::max(key, value));
    if (kind == StatementKind::Start) raise({&role_->timers, statement.index}, key);
    if (kind == StatementKind::Let || kind == StatementKind::Update || kind == StatementKind::For) {
      raise({frame_, statement.index}, value);
    }
  }

  Magnitude largest(const std::vector<Expr>& expressions) {
    Magnitude result = Magnitude::Fixed;
    for (const Expr& one : expressions) result = std::max(result, visit(one));
    return result;
  }

  /// A deployment computes the arithmetic on constants, so only its result counts as large.
  Magnitude visit(const Expr& expression) {
    if (is_in_constant_ || (expression.type.kind != TypeKind::Int && expression.op != Op::Constant))
      return visit_parts(expression);
    const auto [entry, is_new] = constant_magnitudes_.try_emplace(&expression);
    if (is_new && depends_only_on_constants(program_, expression)) {
      const bool is_large = has_large_number(evaluator_.evaluate_alone(expression));
      entry->second =
          !evaluator_.take_undefined() && is_large ? Magnitude::Large : Magnitude::Fixed;
    }
    is_in_constant_ = entry->second.has_value();
    const Magnitude parts = visit_parts(expression);
    is_in_constant_ = false;
    return std::max(parts, entry->second.value_or(Magnitude::Fixed));
  }

  Magnitude visit_parts(const Expr& expression) {
    Magnitude most = Magnitude::Fixed;
    for (const Binding& binding : expression.binders) {
      raise({frame_, binding.slot}, largest(binding.value));
      if (expression.op == Op::MapOf) most = places_[{frame_, binding.slot}];
    }
    for (const Pattern& pattern : expression.patterns) {
      visit(pattern.issuers);
      visit(pattern.count);
      largest(pattern.constraints);
    }
    std::vector<Magnitude> operands;
    operands.reserve(expression.operands.size());
    for (const Expr& one : expression.operands)
      most = std::max(most, operands.emplace_back(visit(one)));
    const Magnitude result = combine(expression, operands, most);
    const Type& type = expression.type;
    return type.kind == TypeKind::Int || !type.arguments.empty() ? result : Magnitude::Fixed;
  }

  Magnitude combine(const Expr& expression, const std::vector<Magnitude>& operands,
                    Magnitude most) {
    switch (expression.op) {
      case Op::Literal:
        return has_large_number(expression.value) ? Magnitude::Large : most;
      case Op::Local:
        return places_[{frame_, expression.index}];
      case Op::Variable:
        return stored({&role_->variables, expression.index});
      case Op::VariableOf:
        return stored({&program_.roles[expression.role].variables, expression.index});
      case Op::Field:
        return stored(
            {&program_.records[expression.operands[0].type.index].fields, expression.index});
      case Op::RecordOf:
        for (std::size_t i = 0; i < operands.size(); ++i)
          raise({&program_.records[expression.index].fields, i}, operands[i]);
        return most;
      case Op::Definition:
      case Op::DefinitionOf: {
        const Definition& called = called_definition(program_, expression);
        const std::size_t first = operands.size() - called.parameters_count;
        for (std::size_t i = first; i < operands.size(); ++i)
          raise({&called.frame, i - first}, operands[i]);
        return places_[{&called.frame, nowhere}];
      }
      case Op::External:
        admit(expression.type);
        return Magnitude::Large;
      case Op::Card:
        return Magnitude::Fixed;
      case Op::Sum:
        risks_.insert(expression.span);
        return Magnitude::Large;
      case Op::Mod:
        return std::max(operands[1], std::min(operands[0], Magnitude::Counter));
      case Op::Plus:
      case Op::Minus:
      case Op::Times:
      case Op::Negate: {
        const bool counts =
            expression.op != Op::Times && std::ranges::count(operands, Magnitude::Counter) == 1;
        if (most == Magnitude::Fixed || (most == Magnitude::Counter && counts)) return most;
        risks_.insert(expression.span);
        return Magnitude::Large;
      }
      default:
        return most;
    }
  }

  const Program& program_;
  Evaluator evaluator_;
  /// Empty for an expression that is not constant.
  std::map<const Expr*, std::optional<Magnitude>> constant_magnitudes_;
  bool is_in_constant_ = false;
  const Role* role_ = nullptr;
  const Frame* frame_ = nullptr;
  std::map<Place, Magnitude> places_;
  std::set<SourceSpan> risks_;
  bool changed_ = false;
};

}  // namespace

std::vector<Value> declared_constants(const Program& program) {
  std::vector<Value> values;
  values.reserve(program.constants.size());
  for (const Constant& constant : program.constants)
    values.push_back(smallest_value(program, constant.type));
  Evaluator evaluator{program, values};
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (const auto& given = program.constants[i].value)
      values[i] = evaluator.evaluate_alone(*given);
  }
  return values;
}

bool depends_only_on_constants(const Program& program, const Expr& expression) {
  return reads_only_constants(program, expression, false);
}

std::set<SourceSpan> overflow_risks(const Program& program, std::span<const Value> constants,
                                    bool has_byzantine) {
  return MagnitudeFlow{program, constants}.run(has_byzantine);
}

}  // namespace parley::mommie
