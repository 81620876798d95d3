// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/instance.h"

#include <algorithm>

#include "apps/lang/mommie/analyze.h"
#include "apps/lang/mommie/walk.h"
#include "core/text/suggestion.h"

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
                  .constants = std::vector<Value>(program.constants.size())} {}

  std::optional<Instance> run() {
    constants();
    if (!sound_) return std::nullopt;
    members();
    budgets();
    byzantine();
    patterns();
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

  Value evaluate(const Expr& expression) {
    Value value = evaluator_.evaluate_alone(expression);
    if (evaluator_.take_undefined()) {
      refuse("M0201", expression.span, "this expression is undefined in test '" + test_.name + "'");
    }
    return value;
  }

  void constants() {
    for (std::uint32_t number = 0; number < program_.constants.size(); ++number) {
      const auto given =
          std::find_if(test_.constants.begin(), test_.constants.end(),
                       [&](const Test::Given& one) { return one.constant == number; });
      instance_.constants[number] = given != test_.constants.end()
                                        ? evaluate(given->value)
                                        : evaluate(*program_.constants[number].value);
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
  void byzantine() {
    instance_.faulty = {PrincipalSet{}};
    if (!test_.byzantine) return;
    const auto count_max = static_cast<std::size_t>(evaluate(*test_.byzantine).number());
    PrincipalSet among;
    for (std::uint32_t i = 0; i < instance_.members_count(); ++i) {
      if (!instance_.roles[i].empty()) among.insert(PrincipalId{i});
    }
    if (test_.byzantine_among) among &= evaluate(*test_.byzantine_among).as_principals();
    among.for_each([&](PrincipalId member) {
      const std::size_t smaller = instance_.faulty.size();
      for (std::size_t i = 0; i < smaller; ++i) {
        if (instance_.faulty[i].size() >= count_max) continue;
        instance_.faulty.push_back(instance_.faulty[i] | PrincipalSet{member});
      }
    });
  }

  /// Which statements are waited for, and of which a program can see that they are missing.
  void patterns() {
    instance_.watched.resize(program_.records.size());
    instance_.awaited.resize(program_.records.size());
    const auto look = [&](const Expr& expression) {
      for (const Pattern& pattern : expression.patterns) {
        instance_.watched[pattern.record] = instance_.awaited[pattern.record] = true;
      }
    };
    for (const Role& role : program_.roles) {
      for (const Definition& definition : role.definitions) {
        for_each_expression(definition.value, look);
      }
      for (const Transition& transition : role.transitions) {
        for_each_expression(transition, look);
        for (const Unless& unless : transition.unless) {
          instance_.watched[unless.pattern.record] = instance_.awaited[unless.pattern.record] =
              true;
        }
        for (const Pattern& clause : transition.clauses) {
          instance_.awaited[clause.record] = true;
          if (clause.merges() && clause.names_issuers) instance_.watched[clause.record] = true;
        }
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
    PrincipalSet liars;
    for (const PrincipalSet& faulty : instance_.faulty) liars |= faulty;
    for (std::uint32_t record = 0; record < program_.records.size(); ++record) {
      if (instance_.awaited[record]) instance_.issuers[record] |= liars;
    }
  }

  /// Whatever is drawn from a type needs an end.
  void domains() {
    const auto need = [&](const Type& type, const SourceSpan& place, const std::string& what) {
      if (values_of(instance_, type)) return;
      refuse("M0202", test_.span,
             "test '" + test_.name + "' does not specify which values " + what +
                 " may have, of type " + type_text(program_, type))
          .relate(place, "needed here")
          .suggest("list the values to try, such as Nat = 0..2; or Bytes = {\"a\", \"b\"};");
    };
    for (std::uint32_t role = 0; role < program_.roles.size(); ++role) {
      const auto& inputs = program_.roles[role].inputs;
      for (std::uint32_t input = 0; input < inputs.size(); ++input) {
        if (instance_.inputs[role][input] == 0) continue;
        for (const Slot& parameter : inputs[input].parameters) {
          need(parameter.type, inputs[input].span, "'" + parameter.name + "'");
        }
      }
    }
    if (instance_.faulty.size() == 1) return;
    for (std::uint32_t record = 0; record < program_.records.size(); ++record) {
      if (!instance_.awaited[record]) continue;
      const Type type{.kind = TypeKind::Record, .index = record};
      need(type, program_.records[record].span, "a statement of a Byzantine member");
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

std::optional<Instance> make_instance(const Program& program, const Test& test,
                                      Diagnostics& diagnostics) {
  return Preparation{program, test, diagnostics}.run();
}

}  // namespace parley::mommie::check
