// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/counterexample.h"

#include <algorithm>
#include <iterator>

#include "apps/lang/mommie/words.h"
#include "apps/lang/prover/sequences.h"
#include "apps/text/comma_separated.h"

namespace parley::mommie::prover {
namespace {

/// Prints the part of a solver's model that a goal depends on. It asks for the same terms in the
/// same order whatever their values are, so a first pass without values can collect them.
class ModelPrinter {
 public:
  ModelPrinter(const Encoding& encoding, const std::set<std::string>& symbols,
               std::vector<std::string> values)
      : encoding_(encoding), symbols_(symbols), values_(std::move(values)) {}

  Counterexample describe(const Step& step, std::size_t position) {
    const Program& program = encoding_.program;
    const Type principal{.kind = TypeKind::Principal};
    const Type principals{.kind = TypeKind::Set, .arguments = {principal}};
    const UniverseSize& size = encoding_.universe.size();
    Counterexample result{.principals_count = size.principals, .statements_count = size.statements};
    for (std::size_t i = 0; i < program.constants.size(); ++i) {
      if (encoding_.is_model && program.constants[i].type == principal) continue;
      result.constants.push_back(program.constants[i].name + " = " +
                                 text(program.constants[i].type, encoding_.constants[i]));
    }
    if (is_relevant(encoding_.faulty))
      result.constants.push_back("FAULTY = " + text(principals, encoding_.faulty));
    if (position > idle_step && !encoding_.is_model)
      result.bindings.push_back("ME = " + text(principal, scalar(encoding_.me)));
    for (const NamedValue& one : step.bindings)
      result.bindings.push_back(one.name + " = " + text(one.type, one.value));
    if (position != initial_step) result.before = lines(encoding_.before, false);
    result.after = lines(step.after, position == initial_step);
    std::erase_if(result.after, [&](const std::string& line) {
      return std::ranges::contains(result.before, line);
    });
    return result;
  }

  Terms asked;
  Terms guards;  ///< Of the members of all sets.

 private:
  std::string ask(const Term& term) {
    asked.push_back(term);
    return asked.size() <= values_.size() ? values_[asked.size() - 1] : "0";
  }

  bool is_relevant(const Symbolic& value) const {
    std::set<std::string> names;
    for_each_term(value, [&](const Term& term) { add_symbols(term, names); });
    return std::ranges::any_of(names,
                               [&](const std::string& one) { return symbols_.contains(one); });
  }

  std::vector<std::string> in_order(const Symbolic& set,
                                    const std::function<std::string(const Symbolic&)>& print) {
    std::vector<std::string> texts;
    for (const Family& family : set.families) {
      const std::string member = family.variables.empty() ? print(family.member) : "...";
      guards.push_back(exists(family.variables, family.guard));
      if (ask(guards.back()) == "1") texts.push_back(member);
    }
    return texts;
  }

  std::vector<std::string> members(const Symbolic& set,
                                   const std::function<std::string(const Symbolic&)>& print) {
    const std::vector<std::string> listed = in_order(set, print);
    const std::set<std::string> texts{listed.begin(), listed.end()};
    return {texts.begin(), texts.end()};
  }

  std::string scalar_text(const Type& type, const std::string& value) {
    if (type.kind == TypeKind::Int) return value;
    if (type.kind == TypeKind::Bool) return value == "1" ? "TRUE" : "FALSE";
    if (type.kind == TypeKind::Principal) return 'n' + std::to_string(std::stoul(value) + 1);
    if (type.kind == TypeKind::Enum)
      return encoding_.program.enumerations[type.index].members[std::stoul(value)];
    const std::vector<Value>& texts = encoding_.universe.texts();
    for (std::size_t i = 0; type.kind == TypeKind::Bytes && i < texts.size(); ++i) {
      if (value == std::to_string(i)) return words_of({encoding_.program, {}}, type, texts[i]);
    }
    return "value" +
           std::to_string(invented_.try_emplace(value, invented_.size() + 1).first->second);
  }

  std::string text(const Type& type, const Symbolic& value) {
    if (value.is_set) {
      const auto print = [&](const Symbolic& one) {
        if (type.kind == TypeKind::Set) return text(type.arguments[0], one);
        const std::string key = text(type.arguments[0], one.parts[0]);
        return key + " -> " + text(type.arguments[1], one.parts[1]);
      };
      return '{' + comma_separated(members(value, print)) + '}';
    }
    if (value.is_sequence) {
      const auto print = [&](const Symbolic& pair) {
        return text(type.arguments[0], pair.parts[1]);
      };
      return "<<" + comma_separated(in_order(entries_of(value), print)) + ">>";
    }
    if (type.kind == TypeKind::Seq) {
      const std::string empty = ask(encoding_.universe.blank(type).term);
      const std::string own = ask(value.term);
      return own == empty ? "<<>>" : scalar_text(type, own);
    }
    if (value.term) return scalar_text(type, ask(value.term));
    if (type.kind == TypeKind::Record) {
      const Record& record = encoding_.program.records[type.index];
      std::vector<std::string> fields(value.parts.size());
      for (std::size_t i = 0; i < fields.size(); ++i) {
        if (encoding_.is_model) fields[i] = record.fields[i].name + " = ";
        fields[i] += text(record.fields[i].type, value.parts[i]);
      }
      return (encoding_.is_model ? "" : record.name) + '(' + comma_separated(fields) + ')';
    }
    const bool is_zero = ask(value.parts[0].term) == "0";
    const std::string inner = text(type.arguments[0], value.parts[1]);
    if (type.kind == TypeKind::Option) return is_zero ? "NONE" : "SOME(" + inner + ')';
    return is_zero ? "DIGEST(" + inner + ')' : "DIGEST(?)";
  }

  std::vector<std::string> lines_of(const CellId& id, const Term& who, const Symbolic& value) {
    const Type& type = encoding_.cells.at(id).type;
    const std::string name = text({.kind = TypeKind::Principal}, scalar(who));
    if (id.kind == CellKind::Variable) {
      const Role& role = encoding_.program.roles[id.role];
      const std::string owner = encoding_.is_model ? "" : role.name + '[' + name + "].";
      const std::string line = owner + role.variables[id.index].name + " = " + text(type, value);
      return ask(encoding_.plays(id.role, who)) == "1" ? std::vector{line}
                                                       : std::vector<std::string>{};
    }
    return members(value, [&](const Symbolic& one) {
      if (id.kind == CellKind::Addressed) {
        const std::string verifier = text({.kind = TypeKind::Principal}, one.parts[0]);
        return "PUBLISHED [" + name + ", " + verifier + ", NOONE] " +
               text({.kind = TypeKind::Record, .index = id.index}, one.parts[1]);
      }
      const std::string member = text(type.arguments[0], one);
      if (id.kind == CellKind::Published) return "PUBLISHED [" + name + "] " + member;
      return (id.kind == CellKind::Timer   ? "TIMER "
              : id.kind == CellKind::Input ? "INPUT "
                                           : "OUTPUT ") +
             member + " AT " + name;
    });
  }

  std::vector<std::string> lines(const State& state, bool shows_all) {
    std::vector<std::string> result;
    for (const Family& principal : families_of(encoding_.universe.principals())) {
      const Term& who = principal.member.term;
      for (const auto& [id, value] : encoding_.before) {
        if (!shows_all && !is_relevant(value)) continue;
        for (std::string& line : lines_of(id, who, encoding_.read(state, id, who)))
          result.push_back(std::move(line));
      }
    }
    return result;
  }

  const Encoding& encoding_;
  const std::set<std::string>& symbols_;
  std::vector<std::string> values_;
  std::map<std::string, std::size_t> invented_;
};

/// Adds the statements that a lemma relates to the variables that the goal reads. They often hold
/// the reason why the state is unreachable, such as two votes of one node.
void add_related_statements(const TransitionSystem& system, std::set<std::string>& symbols) {
  std::set<std::string> variables;
  std::set<std::string> statements;
  for (const auto& [id, value] : system.encoding.before) {
    if (id.kind != CellKind::Variable && id.kind != CellKind::Published) continue;
    std::set<std::string>& names = id.kind == CellKind::Variable ? variables : statements;
    for_each_term(value, [&](const Term& term) { add_symbols(term, names); });
  }
  std::erase_if(variables, [&](const std::string& name) { return !symbols.contains(name); });
  for (const auto& [property, premise] : system.premises()) {
    std::set<std::string> names;
    add_symbols(premise, names);
    const auto is_shown = [&](const std::string& name) { return variables.contains(name); };
    if (std::ranges::any_of(names, is_shown))
      std::ranges::set_intersection(names, statements, std::inserter(symbols, symbols.end()));
  }
}

/// The values of a model with few statements and small numbers, if the solver finds one.
std::vector<std::string> simplest_values(Query query, const ModelPrinter& printer, Solver& solver,
                                         const Effort& effort) {
  for (const Term& term : printer.asked) query.add_observed(term);
  std::vector<std::string> values;
  const auto prefer = [&](const Term& condition) {
    Query narrowed = query;
    narrowed.add(condition);
    if (solver.ask(narrowed, effort).front() != Answer::Satisfiable) return false;
    values = solver.values();
    query.add(condition);
    return true;
  };
  Terms are_small;
  for (const Term& term : printer.asked) {
    if (term->sort == "Int")
      are_small.push_back(all({at_most(number(-1), term), at_most(term, number(5))}));
  }
  if (!prefer(all(are_small))) prefer(truth(true));
  for (const std::int64_t members_max : {48, 32, 24, 16, 12, 8, 6, 4}) {
    if (members_max < std::ssize(printer.guards) &&
        !prefer(at_most(count_true(printer.guards), number(members_max))))
      break;
  }
  return values;
}

}  // namespace

std::optional<Counterexample> find_counterexample(TransitionSystem& system, const Goal& goal,
                                                  const Term& premises, Solver& solver,
                                                  const Effort& effort) {
  const Encoding& encoding = system.encoding;
  const Term violation = system.violation(goal);
  if (!encoding.refusals.empty() || is_false(violation)) return std::nullopt;
  Query query{encoding.universe};
  query.add(violation);
  query.add_relevant(encoding.counting.axioms());
  std::set<std::string> symbols = query.symbols();
  if (goal.property != nowhere) add_symbols(system.premise(goal.property), symbols);
  if (goal.step != initial_step) add_related_statements(system, symbols);
  query.add(system.assumptions);
  if (goal.step != initial_step) query.add(premises);
  query.add_relevant(encoding.counting.axioms());
  query.add_relevant(system.types[Typing::Complete]);
  if (goal.property == nowhere) query.add_relevant(system.types[Typing::Limits]);
  query.add_relevant(encoding.counting.axioms());
  for (const std::string& name : encoding.counting.approximations()) {
    if (query.symbols().contains(name)) return std::nullopt;
  }
  if (solver.ask(query, effort).front() != Answer::Satisfiable) return std::nullopt;
  ModelPrinter collector{encoding, symbols, {}};
  collector.describe(system.steps[goal.step], goal.step);
  std::vector<std::string> values = simplest_values(query, collector, solver, effort);
  if (values.size() != collector.asked.size()) return std::nullopt;
  return ModelPrinter{encoding, symbols, std::move(values)}.describe(system.steps[goal.step],
                                                                     goal.step);
}

}  // namespace parley::mommie::prover
