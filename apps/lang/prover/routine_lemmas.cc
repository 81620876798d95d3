// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/routine_lemmas.h"

#include "apps/lang/mommie/walk.h"

namespace parley::mommie::prover {
namespace {

constexpr std::size_t guesses_max = 1500;

/// A variable, or a field of a member of a cell.
struct Operand {
  std::string name;
  Type type;
  std::optional<CellId> cell{};
  std::size_t field = 0;
};

class Guesser {
 public:
  Guesser(const Encoding& encoding, const State& initial)
      : encoding_(encoding), initial_(initial) {}

  std::vector<RoutineLemma> run() {
    for (const auto& [id, cell] : encoding_.cells) {
      if (id.kind == CellKind::Variable) {
        about_variable(id);
        continue;
      }
      about_owner(id);
      about_uniqueness(id);
      for (const std::uint32_t role : writers(id)) about_members(id, role);
    }
    return std::move(lemmas_);
  }

 private:
  using Relation = std::function<Term(const Symbolic&, const Symbolic&)>;

  void add(RoutineLemma lemma) {
    if (lemmas_.size() < guesses_max) lemmas_.push_back(std::move(lemma));
  }
  const Record& member_type(const CellId& id) const {
    return encoding_.program.records[encoding_.cells.at(id).type.arguments[0].index];
  }
  std::string name_of(const CellId& id) const {
    const std::string& name = encoding_.cells.at(id).name;
    return name.substr(0, name.find('.')) + ' ' + member_type(id).name;
  }

  std::set<std::uint32_t> writers(const CellId& id) const {
    if (id.role != nowhere) return {id.role};
    std::set<std::uint32_t> roles;
    for (std::uint32_t role = 0; role < encoding_.program.roles.size(); ++role) {
      for (const Transition& transition : encoding_.program.roles[role].transitions) {
        for_each_statement(transition.body, [&](const Statement& statement) {
          if (statement.kind == StatementKind::Publish && statement.index == id.index)
            roles.insert(role);
        });
      }
    }
    return roles;
  }

  std::vector<Operand> variables_of(std::uint32_t role) const {
    const Role& declared = encoding_.program.roles[role];
    std::vector<Operand> operands;
    operands.reserve(declared.variables.size());
    for (std::uint32_t i = 0; i < declared.variables.size(); ++i) {
      operands.push_back({declared.name + '.' + declared.variables[i].name,
                          declared.variables[i].type, CellId{CellKind::Variable, i, role}});
    }
    return operands;
  }

  /// Guesses a relation at each correct member of the role, for each member of `set` if given.
  void relate(const std::optional<CellId>& set, std::uint32_t role, const std::string& text,
              const std::pair<Operand, Operand>& operands, const Relation& relation) {
    const auto holds = [&shared = encoding_, set, role, operands, relation](const State& state,
                                                                            const Term& who) {
      const Symbolic members = set ? shared.read(state, *set, who) : singleton({});
      return implies(all({shared.plays(role, who), negation(shared.is_byzantine(who))}),
                     every_member(members, [&](const Symbolic& member) {
                       const auto value = [&](const Operand& one) {
                         return one.cell ? shared.read(state, *one.cell, who)
                                         : member.parts[one.field];
                       };
                       return relation(value(operands.first), value(operands.second));
                     }));
    };
    add({set ? "for each " + name_of(*set) + ": " + text : text, holds});
  }

  void compare(const std::optional<CellId>& set, std::uint32_t role, const Operand& left,
               const Operand& right) {
    if (left.type != right.type || left.name == right.name || !left.type.arguments.empty()) return;
    const auto guess = [&](const char* sign, Term (*relation)(const Term&, const Term&)) {
      relate(set, role, left.name + sign + right.name, {left, right},
             [relation](const Symbolic& first, const Symbolic& second) {
               return relation(first.term, second.term);
             });
    };
    if (left.type.kind == TypeKind::Int) guess(" <= ", at_most);
    if (left.type.kind == TypeKind::Int && set) guess(" < ", less);
    if (left.type.kind == TypeKind::Bool && !set) guess(" => ", implies);
    if (set && right.cell) relate(set, role, left.name + " == " + right.name, {left, right}, same);
  }

  void about_variable(const CellId& id) {
    const std::vector<Operand> variables = variables_of(id.role);
    for (const Operand& other : variables) compare({}, id.role, variables[id.index], other);
    if (!encoding_.has_byzantine) return;
    add({variables[id.index].name + " of a Byzantine member has its initial value",
         [&shared = encoding_, &initial = initial_, id](const State& state, const Term& who) {
           return implies(all({shared.is_byzantine(who), shared.plays(id.role, who)}),
                          same(shared.read(state, id, who), shared.read(initial, id, who)));
         }});
  }

  void about_owner(const CellId& id) {
    add({"each " + name_of(id) + " belongs to a principal that can produce it",
         [&shared = encoding_, id, roles = writers(id)](const State& state, const Term& who) {
           Terms plays;
           for (const std::uint32_t role : roles) plays.push_back(shared.plays(role, who));
           return implies(has_members(shared.read(state, id, who)),
                          either(shared.is_byzantine(who), truth(id.role == nowhere), any(plays)));
         }});
    if (id.kind != CellKind::Addressed) return;
    add({"each " + name_of(id) + " is published",
         [&shared = encoding_, id](const State& state, const Term& who) {
           return is_within(column(shared.read(state, id, who), 1),
                            shared.read(state, {CellKind::Published, id.index}, who));
         }});
  }

  void about_uniqueness(const CellId& id) {
    const std::vector<Slot>& fields = member_type(id).fields;
    for (std::size_t key = 0; key <= fields.size() && !fields.empty(); ++key) {
      const bool has_key = key < fields.size();
      if (has_key && (fields.size() == 1 || fields[key].type.kind != TypeKind::Int)) continue;
      add({"a correct member has at most one " + name_of(id) +
               (has_key ? " for each " + fields[key].name : ""),
           [&shared = encoding_, id, key, has_key](const State& state, const Term& who) {
             const Symbolic set = shared.read(state, id, who);
             return any({shared.is_byzantine(who), every_member(set, [&](const Symbolic& one) {
                           return every_member(set, [&](const Symbolic& other) {
                             return implies(
                                 has_key ? same(one.parts[key], other.parts[key]) : truth(true),
                                 same(one, other));
                           });
                         })});
           }});
    }
  }

  void about_members(const CellId& id, std::uint32_t role) {
    std::vector<Operand> operands = variables_of(role);
    const std::vector<Slot>& fields = member_type(id).fields;
    for (std::size_t i = 0; i < fields.size(); ++i)
      operands.push_back({fields[i].name, fields[i].type, {}, i});
    for (const Operand& one : operands) {
      const auto guess = [&](const std::string& text, const Predicate& condition) {
        relate(id, role, text, {one, one},
               [condition](const Symbolic& value, const Symbolic&) { return condition(value); });
      };
      if (one.type.kind == TypeKind::Bool) {
        guess(one.name, [](const Symbolic& value) { return value.term; });
        guess("NOT " + one.name, [](const Symbolic& value) { return negation(value.term); });
      } else if (one.type.kind == TypeKind::Int) {
        guess(one.name + " > 0", [](const Symbolic& value) { return less(number(0), value.term); });
      } else if (one.type.kind == TypeKind::Option) {
        guess(one.name + " != NONE", [](const Symbolic& value) { return value.parts[0].term; });
      } else if (one.cell && one.type.kind == TypeKind::Enum &&
                 encoding_.program.roles[role].variables[one.cell->index].first.op == Op::Literal) {
        guess(one.name + " differs from its initial value",
              [first = initial_.at(*one.cell)](const Symbolic& value) {
                return negation(same(value, first));
              });
      }
      for (const Operand& other : operands) {
        if (!one.cell) compare(id, role, one, other);
      }
    }
  }

  const Encoding& encoding_;
  const State& initial_;
  std::vector<RoutineLemma> lemmas_;
};

}  // namespace

std::vector<RoutineLemma> guess_routine_lemmas(const Encoding& encoding, const State& initial) {
  return Guesser{encoding, initial}.run();
}

}  // namespace parley::mommie::prover
