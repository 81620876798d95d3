// SPDX-License-Identifier: Apache-2.0
//
// AUDIT as a property like any other: who follows the program says one thing only.
#include "apps/lab/check/instance.h"

namespace parley::mommie::check {
namespace {

Type truth() {
  return {.kind = TypeKind::Bool};
}
Type set_of_principals() {
  return {.kind = TypeKind::Set, .arguments = {{.kind = TypeKind::Principal}}};
}

Expr expression(Op op, Type type, std::vector<Expr> operands) {
  return {.op = op, .type = std::move(type), .operands = std::move(operands)};
}

class AuditProperty {
 public:
  AuditProperty(const Instance& instance, const Audit& audit)
      : audit_(audit), record_{.kind = TypeKind::Record, .index = audit.record} {
    property_.name = audit.name;
    property_.span = audit.span;
    PrincipalSet members;
    for (std::uint32_t member = 0; member < instance.members_count(); ++member) {
      if (!instance.roles[member].empty()) members.insert(PrincipalId{member});
    }
    const Expr all{.type = set_of_principals(), .value = Value::principals(members)};
    const Expr faulty{.op = Op::Faulty, .type = set_of_principals()};
    honest_ = instance.may_lie.empty()
                  ? all
                  : expression(Op::Without, set_of_principals(), {all, faulty});
  }

  Property take() {
    const Expr issuer = slot("issuer", {.kind = TypeKind::Principal});
    const Expr first = slot("first", record_);
    const Expr second = slot("second", record_);
    bool by_issuer = false;
    Expr equal{.type = truth(), .value = Value::boolean(true)};
    for (const std::uint32_t part : audit_.key) {
      by_issuer |= part == nowhere;
      if (part == nowhere) continue;
      Expr alike = expression(Op::Equal, truth(), {field(first, part), field(second, part)});
      equal = expression(Op::And, truth(), {std::move(equal), std::move(alike)});
    }
    Expr rule = expression(Op::Implies, truth(),
                           {std::move(equal), expression(Op::Equal, truth(), {first, second})});
    rule = for_all(second, said(by_issuer, issuer), std::move(rule));
    rule = for_all(first, said(by_issuer, issuer), std::move(rule));
    if (by_issuer) rule = for_all(issuer, honest_, std::move(rule));
    property_.parts.push_back(std::move(rule));
    return std::move(property_);
  }

 private:
  Expr slot(std::string name, Type type) {
    property_.frame.push_back({std::move(name), type});
    return {.op = Op::Local,
            .type = std::move(type),
            .index = static_cast<std::uint32_t>(property_.frame.size() - 1)};
  }

  static Expr field(const Expr& record, std::uint32_t number) {
    return {.op = Op::Field, .index = number, .operands = {record}};
  }

  static Expr for_all(const Expr& name, Expr set, Expr rule) {
    Expr whole = expression(Op::ForAll, truth(), {std::move(rule)});
    whole.binders.push_back({name.index, {std::move(set)}});
    return whole;
  }

  /// What one issuer published, or all who follow the program.
  Expr said(bool by_issuer, const Expr& issuer) {
    Pattern pattern{.record = audit_.record,
                    .form = by_issuer ? IssuerForm::Principal : IssuerForm::AnyOf,
                    .issuers = by_issuer ? issuer : honest_};
    pattern.issuers_slot = slot("who", {.kind = TypeKind::Principal}).index;
    pattern.record_slot = slot("what", record_).index;
    Expr set = expression(Op::PublishedSet, {.kind = TypeKind::Set, .arguments = {record_}}, {});
    set.patterns.push_back(std::move(pattern));
    return set;
  }

  const Audit& audit_;
  const Type record_;
  Expr honest_;
  Property property_;
};

}  // namespace

std::vector<Property> audit_properties(const Instance& instance) {
  std::vector<Property> all;
  for (const Audit& audit : instance.program->audits) {
    all.push_back(AuditProperty{instance, audit}.take());
  }
  return all;
}

}  // namespace parley::mommie::check
