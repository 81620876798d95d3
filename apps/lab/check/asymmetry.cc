// SPDX-License-Identifier: Apache-2.0
//
// Whether a program could tell apart what its TEST calls SYMMETRIC. It can by a name (a
// constant, a literal) and by an order (NTH, FOR). Everything else treats all values alike.
#include <algorithm>
#include <map>

#include "apps/lab/check/renaming.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie::check {
namespace {

class Suspicion {
 public:
  Suspicion(const Instance& instance, const std::vector<Renaming>& renamings)
      : instance_(instance),
        program_(*instance.program),
        renamings_(renamings),
        renamer_(instance) {
    for (std::uint32_t member = 0; member < instance.members_count(); ++member) {
      const bool moves =
          std::any_of(renamings.begin(), renamings.end(),
                      [&](const Renaming& renaming) { return renaming.members[member] != member; });
      if (moves) exchanged_.insert(PrincipalId{member});
      everybody_.insert(PrincipalId{member});
    }
  }

  std::optional<Asymmetry> run() {
    look_at_values();
    for (const Definition& definition : program_.definitions) look_at(definition.value);
    for (const Property& property : instance_.properties) {
      for (const Expr& part : property.parts) look_at(part);
    }
    for (const Expr& bound : instance_.test->bounds) look_at(bound);
    for (std::uint32_t role = 0; role < program_.roles.size(); ++role) look_at_role(role);
    return std::move(found_);
  }

 private:
  void object(const SourceSpan& span, std::string reason) {
    if (!found_) found_ = Asymmetry{std::move(reason), span};
  }

  bool changes(const Type& type, const Value& value) const {
    return std::any_of(renamings_.begin(), renamings_.end(), [&](const Renaming& renaming) {
      return renamer_.renamed(type, value, renaming) != value;
    });
  }

  void look_at_values() {
    Evaluator evaluator{program_, instance_.constants};
    for (std::uint32_t i = 0; i < program_.constants.size(); ++i) {
      const Constant& constant = program_.constants[i];
      if (!changes(constant.type, instance_.constants[i])) continue;
      object(constant.span,
             "'" + constant.name + "' contains only some of the symmetric principals");
    }
    for (const Test::Domain& domain : instance_.test->domains) {
      const Type set{.kind = TypeKind::Set, .arguments = {domain.type}};
      if (!changes(set, evaluator.evaluate_alone(domain.values))) continue;
      object(domain.values.span, "this contains only some of the symmetric principals");
    }
    const auto& among = instance_.test->byzantine_among;
    if (among && changes(among->type, evaluator.evaluate_alone(*among))) {
      object(among->span, "only some of the symmetric principals can be Byzantine");
    }
  }

  void look_at_role(std::uint32_t number) {
    const Role& role = program_.roles[number];
    me_ = {};
    for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
      const auto& roles = instance_.roles[member];
      if (std::find(roles.begin(), roles.end(), number) != roles.end())
        me_.insert(PrincipalId{member});
    }
    for (const Definition& definition : role.definitions) look_at(definition.value);
    for (const Variable& variable : role.variables) look_at(variable.first);
    for (const Transition& transition : role.transitions) {
      sources_.clear();
      for (const Pattern& clause : transition.clauses) add_source(clause);
      for_each_expression(transition, [&](const Expr& part) { add_sources(part); });
      for_each_expression(transition, [&](const Expr& part) { look_at_one(part); });
      for_each_statement(transition.body, [&](const Statement& one) { look_at_loop(one); });
    }
  }

  void look_at(const Expr& whole) {
    sources_.clear();
    for_each_expression(whole, [&](const Expr& part) { add_sources(part); });
    for_each_expression(whole, [&](const Expr& part) { look_at_one(part); });
  }

  void look_at_one(const Expr& part) {
    if (part.op == Op::Literal && changes(part.type, part.value)) {
      object(part.span, "this names one of the symmetric principals");
    }
    if (part.op == Op::Nth && may_mix(part.operands.front())) {
      object(part.span, "NTH depends on the order of the symmetric principals");
    }
  }

  /// A loop that only publishes, or fills a map by its members, does the same in any order.
  void look_at_loop(const Statement& loop) {
    if (loop.kind != StatementKind::For || loop.values.front().type.kind != TypeKind::Set ||
        !may_mix(loop.values.front())) {
      return;
    }
    for_each_statement(loop.body, [&](const Statement& inner) {
      const bool depends = inner.kind == StatementKind::Assign && inner.key.empty();
      if (depends)
        object(inner.span,
               "this may depend on the order in which FOR visits the symmetric principals");
    });
  }

  // What a name stands for: no slot has two uses in a frame.

  void add_source(const Pattern& pattern) { sources_[pattern.issuers_slot] = &pattern.issuers; }
  void add_sources(const Expr& part) {
    for (const Binding& binding : part.binders) sources_[binding.slot] = &binding.value.front();
    for (const Pattern& pattern : part.patterns) add_source(pattern);
  }

  bool mentions(const Type& type, bool principals) const {
    if (type.kind == TypeKind::Record) {
      const auto& fields = program_.records[type.index].fields;
      return std::any_of(fields.begin(), fields.end(),
                         [&](const Slot& field) { return mentions(field.type, principals); });
    }
    const auto exchanged = [&](const Renaming::Exchange& one) { return one.type == type; };
    const auto& values = renamings_.front().values;
    return (principals ? type.kind == TypeKind::Principal
                       : std::any_of(values.begin(), values.end(), exchanged)) ||
           std::any_of(type.arguments.begin(), type.arguments.end(),
                       [&](const Type& argument) { return mentions(argument, principals); });
  }

  /// Whether the set may have members that can be exchanged.
  bool may_mix(const Expr& set) const {
    return mentions(set.type, false) || !(principals_in(set) & exchanged_).empty();
  }

  /// Everybody who may be in the value.
  PrincipalSet principals_in(const Expr& expression) const {
    if (!mentions(expression.type, true)) return {};
    PrincipalSet all;
    switch (expression.op) {
      case Op::Me:
        return me_;
      case Op::Constant: {
        const bool plain = expression.type.kind == TypeKind::Principal ||
                           (expression.type.kind == TypeKind::Set &&
                            expression.type.arguments.front().kind == TypeKind::Principal);
        return plain ? instance_.constants[expression.index].as_principals() : everybody_;
      }
      case Op::Local: {
        const auto source = sources_.find(expression.index);
        return source == sources_.end() ? everybody_ : principals_in(*source->second);
      }
      case Op::SetOf:
        return principals_in(expression.operands.front());
      case Op::Set:
      case Op::Union:
        for (const Expr& operand : expression.operands) all |= principals_in(operand);
        return all;
      case Op::Intersect:
      case Op::Without:
        return principals_in(expression.operands.front());
      default:
        return everybody_;
    }
  }

  const Instance& instance_;
  const Program& program_;
  const std::vector<Renaming>& renamings_;
  const Renamer renamer_;
  PrincipalSet exchanged_;
  PrincipalSet everybody_;
  PrincipalSet me_;
  std::map<std::uint32_t, const Expr*> sources_;
  std::optional<Asymmetry> found_;
};

}  // namespace

std::optional<Asymmetry> asymmetry_of(const Instance& instance,
                                      const std::vector<Renaming>& renamings) {
  if (renamings.size() == 1) return std::nullopt;
  return Suspicion{instance, renamings}.run();
}

}  // namespace parley::mommie::check
