// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/instance.h"

#include <algorithm>

#include "apps/lab/check/byzantine.h"
#include "apps/lab/check/values_of.h"
#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/walk.h"
#include "apps/text/suggestion.h"

namespace parley::mommie::check {
namespace {

class Preparation {
 public:
  Preparation(const Program& program, const Test& test, Diagnostics& diagnostics)
      : program_(program),
        test_(test),
        diagnostics_(diagnostics),
        instance_{.program = &program,
                  .test = &test,
                  .shape = ModelShape{program},
                  .constants = std::vector<Value>(program.constants.size())} {}

  std::optional<Instance> run() {
    // Free transitions form cycles and never have to fire, so they cannot keep a promise.
    PARLEY_ASSERT(!instance_.shape.has_leads_to || !has_trigger(program_, TriggerForm::Free));
    constants();
    if (!sound_) return std::nullopt;
    members();
    budgets();
    failures();
    issuers();
    domains();
    if (!sound_) return std::nullopt;
    instance_.properties = program_.properties;
    for (Property& audit : audit_properties(instance_)) {
      instance_.properties.push_back(std::move(audit));
    }
    return std::move(instance_);
  }

 private:
  Diagnostic& refuse(std::string_view code, const SourceSpan& place, std::string message) {
    sound_ = false;
    return diagnostics_.error(code, place, std::move(message));
  }

  Value evaluate(const Expr& expression, const Type& type = {}) {
    Value value = evaluator_.fitted(type, evaluator_.evaluate_alone(expression));
    if (evaluator_.take_undefined()) {
      refuse("M0201", expression.span,
             "this expression is undefined or out of range in test '" + test_.name + "'");
    }
    return value;
  }

  void constants() {
    for (std::uint32_t number = 0; number < program_.constants.size(); ++number) {
      const auto given =
          std::find_if(test_.constants.begin(), test_.constants.end(),
                       [&](const Test::Given& one) { return one.constant == number; });
      const Constant& constant = program_.constants[number];
      instance_.constants[number] =
          evaluate(given != test_.constants.end() ? given->value : *constant.value, constant.type);
    }
    for (const Expr& assumption : program_.assumptions) {
      if (evaluate(assumption).truth()) continue;
      refuse("M0200", test_.span, "test '" + test_.name + "' violates an assumption")
          .relate(assumption.span, "this does not hold");
    }
  }

  void members() {
    instance_.roles.resize(test_.principals.size());
    for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
      evaluate(program_.roles[role].members).as_principals().for_each([&](PrincipalId member) {
        instance_.roles[member.value].push_back(role);
        evaluator_.become(member, nullptr);
        for (const Variable& variable : program_.roles[role].variables) {
          if (sound_) evaluate(variable.first, variable.type);
        }
      });
    }
    warn_of_strangers();
  }

  /// A test declares principals by naming them, so a misspelt one is another one.
  void warn_of_strangers() {
    std::vector<std::string> strangers;
    std::vector<std::string> others;
    for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
      const bool is_stranger = instance_.roles[member].empty();
      (is_stranger ? strangers : others).push_back(test_.principals[member]);
    }
    for (const std::string& name : strangers) {
      diagnostics_
          .warning("M0203", test_.span,
                   "'" + name + "' has no role in test '" + test_.name + "', so it does nothing")
          .suggest(did_you_mean(name, others));
    }
  }

  void budgets() {
    for (const Role& role : program_.roles) {
      instance_.inputs.emplace_back(role.inputs.size());
      instance_.timeouts.emplace_back(role.timers.size());
    }
    for (const Test::Budget& budget : test_.inputs) {
      instance_.inputs[budget.role][budget.event] = evaluate(budget.count).number();
    }
    for (const Test::Budget& budget : test_.timeouts) {
      instance_.timeouts[budget.role][budget.event] = evaluate(budget.count).number();
    }
    if (test_.crashes) instance_.crashes = evaluate(*test_.crashes).number();
  }

  /// Every set of so many members.
  std::vector<PrincipalSet> member_sets(const std::optional<Expr>& count,
                                        const std::optional<Expr>& candidates) {
    std::vector<PrincipalSet> sets{PrincipalSet{}};
    if (!count) return sets;
    const auto count_max = static_cast<std::size_t>(evaluate(*count).number());
    PrincipalSet among;
    for (std::uint32_t i = 0; i < instance_.members_count(); ++i) {
      if (!instance_.roles[i].empty()) among.insert(PrincipalId{i});
    }
    if (candidates) among &= evaluate(*candidates).as_principals();
    among.for_each([&](PrincipalId member) {
      const std::size_t smaller = sets.size();
      for (std::size_t i = 0; i < smaller; ++i) {
        if (sets[i].size() < count_max) sets.push_back(sets[i] | PrincipalSet{member});
      }
    });
    return sets;
  }

  void failures() {
    const std::vector<PrincipalSet> byzantine_sets =
        member_sets(test_.byzantine, test_.byzantine_among);
    for (const PrincipalSet& stopping : member_sets(test_.stops, test_.stops_among)) {
      for (const PrincipalSet& byzantine : byzantine_sets) {
        if ((byzantine & stopping).empty()) instance_.faulty.push_back({byzantine, stopping});
        instance_.may_lie |= byzantine;
      }
    }
  }

  void issuers() {
    instance_.issuers.resize(program_.records.size());
    for (std::uint32_t member = 0; member < instance_.members_count(); ++member) {
      for (const std::uint32_t role : instance_.roles[member]) {
        for (const Transition& transition : program_.roles[role].transitions) {
          for_each_statement(transition.body, [&](const Statement& statement) {
            if (statement.kind != StatementKind::Publish) return;
            instance_.issuers[statement.index].insert(PrincipalId{member});
          });
        }
      }
    }
    for (std::uint32_t record = 0; record < program_.records.size(); ++record) {
      if (instance_.shape.awaited[record]) instance_.issuers[record] |= instance_.may_lie;
    }
  }

  /// Explains why the checker cannot try every value of a type.
  void refuse_values(const Type& type, const SourceSpan& place, const std::string& what,
                     bool for_byzantine = false) {
    const std::string subject = what + " may have, of type " + type_text(program_, type);
    const Type* unlisted = unlisted_part(instance_, type, for_byzantine);
    if (unlisted == nullptr) {
      refuse("M0202", test_.span,
             "in test '" + test_.name + "' there are too many values (" +
                 count_text(instance_, type) + ", limit " + std::to_string(values_max) + ") that " +
                 subject)
          .relate(place, "needed here")
          .suggest("list fewer values, or give the type a name with TYPE and list its values");
      return;
    }
    const bool is_collection = unlisted->kind == TypeKind::Seq || unlisted->kind == TypeKind::Map;
    refuse("M0202", test_.span,
           "test '" + test_.name + "' does not specify which values " + subject)
        .relate(place, "needed here")
        .suggest(is_collection
                     ? "declare TYPE Name = " + type_text(program_, *unlisted) +
                           "; and list the values to try in the TEST: Name = {...};"
                     : "list the values to try, such as Nat = 0..2; or Bytes = {\"a\", \"b\"};");
  }

  /// Whatever is drawn from a type needs an end.
  void domains() {
    for (const Test::Domain& domain : test_.domains) {
      instance_.listed.push_back(evaluate(domain.values).list());
    }
    for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
      const auto& inputs = program_.roles[role].inputs;
      for (std::uint32_t input = 0; input < inputs.size(); ++input) {
        if (instance_.inputs[role][input] == 0) continue;
        for (const Slot& parameter : inputs[input].parameters) {
          if (values_of(instance_, parameter.type)) continue;
          refuse_values(parameter.type, inputs[input].span, "'" + parameter.name + "'");
        }
      }
    }
    instance_.uses_listed_values.resize(program_.records.size());
    if (instance_.may_lie.empty()) return;
    for (std::uint32_t record = 0; record < program_.records.size(); ++record) {
      if (!instance_.shape.awaited[record]) continue;
      const Type type{.kind = TypeKind::Record, .index = record};
      instance_.uses_listed_values[record] =
          std::any_of(test_.domains.begin(), test_.domains.end(), [&](const Test::Domain& domain) {
            return reaches_part(program_, type,
                                [&](const Type& part) { return part == domain.type; });
          });
      const bool has_values = instance_.shape.has_evidence[record]
                                  ? unlisted_part(instance_, type, true) == nullptr
                                  : byzantine_records(instance_, record, {}).has_value();
      if (has_values) continue;
      refuse_values(type, program_.records[record].span, "a statement of a Byzantine member", true);
    }
  }

  const Program& program_;
  const Test& test_;
  Diagnostics& diagnostics_;
  Instance instance_;
  Evaluator evaluator_{program_, instance_.constants};
  bool sound_ = true;
};

}  // namespace

PrincipalSet Instance::everybody() const {
  PrincipalSet all;
  for (std::uint32_t i = 0; i < members_count(); ++i) all.insert(PrincipalId{i});
  return all;
}

PrincipalSet Instance::heard_by(std::uint32_t member, std::uint32_t record) const {
  PrincipalSet heard;
  Evaluator evaluator{*program, constants};
  for (const std::uint32_t role : roles[member]) {
    const auto named = heard_issuers(*program, program->roles[role], record);
    if (!named) return issuers[record];
    for (const Expr* some : *named) heard |= evaluator.evaluate_alone(*some).as_principals();
  }
  return heard & issuers[record];
}

std::optional<Instance> make_instance(const Program& program, const Test& test,
                                      Diagnostics& diagnostics) {
  return Preparation{program, test, diagnostics}.run();
}

}  // namespace parley::mommie::check
