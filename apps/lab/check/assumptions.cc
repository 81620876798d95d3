// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/assumptions.h"

#include <algorithm>
#include <set>

#include "apps/lab/check/byzantine.h"
#include "apps/lab/check/values_of.h"
#include "apps/lang/mommie/forgotten_issuers.h"
#include "apps/lang/mommie/front/analyze.h"
#include "apps/lang/mommie/uses.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie::check {
namespace {

using Sentences = std::vector<std::string>;

/// The principals that an expression names, if it names the same ones in every state and member.
std::optional<PrincipalSet> constant_principals(const Instance& instance, std::uint32_t role,
                                                const Expr& expression) {
  const Uses uses = UsesOf{*instance.program, role}(expression);
  bool depends_on_member = false;
  for_each_expression(expression, [&](const Expr& part) {
    depends_on_member |= part.op == Op::Me || part.op == Op::External ||
                         (part.op == Op::Definition && part.role != nowhere);
  });
  if (!uses.fixed() || !uses.slots.empty() || depends_on_member) return std::nullopt;
  return Evaluator{*instance.program, instance.constants}
      .evaluate_alone(expression)
      .as_principals();
}

/// Whether the FORGET can drop some of the statements that form one match of the quorum pattern,
/// while others can still arrive.
bool splits_quorum(const Instance& instance, std::uint32_t role, const Statement& forget,
                   const Pattern& quorum) {
  if (quorum.record != forget.index || !quorum.merges()) return false;
  const std::vector<std::uint32_t>& key = instance.program->records[forget.index].key;
  if (key.front() != nowhere) return false;
  const auto forgotten = constant_principals(instance, role, forget.patterns.front().issuers);
  const PrincipalSet counted =
      constant_principals(instance, role, quorum.issuers).value_or(instance.everybody());
  const PrincipalSet senders = counted & instance.issuers[forget.index];
  return senders.size() > 1 && (!forgotten || !forgotten->includes(senders));
}

bool splits_a_quorum(const Instance& instance, std::uint32_t role, const Statement& forget) {
  const Role& declared = instance.program->roles[role];
  bool splits = false;
  for (const Role& reader : instance.program->roles) {
    for_each_pattern(reader, [&](const Pattern& pattern) {
      splits |= may_split_group(*instance.program, forget, pattern);
    });
  }
  for (const Transition& transition : declared.transitions) {
    for (const Pattern& clause : transition.clauses) {
      splits |= splits_quorum(instance, role, forget, clause);
    }
  }
  return splits;
}

void add_function_assumptions(const Instance& instance, Sentences& all) {
  const Program& program = *instance.program;
  std::set<const Signature*> called;
  for (const Role& role : program.roles) {
    for (const Transition& transition : role.transitions) {
      for_each_expression(transition, [&](const Expr& part) {
        if (part.op == Op::External) called.insert(&role.functions[part.index]);
      });
    }
    for (const Signature& function : role.functions) {
      if (!called.contains(&function)) continue;
      const std::string name = "the EXTERNAL function '" + function.name + "' ";
      if (function.result.kind == TypeKind::Bytes) {
        all.push_back(name + "behaves like a collision-free hash of its arguments");
      } else if (const Type* part = unlisted_part(instance, function.result)) {
        all.push_back(name + "returns only the least value of " + type_text(program, *part) +
                      "; list values of that type in the TEST to try others");
      } else if (!values_of(instance, function.result)) {
        all.push_back(name + "returns only some of its " + count_text(instance, function.result) +
                      " possible results; list the values of its type in the TEST");
      }
    }
  }
}

void add_byzantine_assumptions(const Instance& instance, Sentences& all) {
  if (instance.may_lie.empty()) return;
  const Program& program = *instance.program;
  if (std::ranges::find(instance.uses_listed_values, true) != instance.uses_listed_values.end()) {
    all.emplace_back(
        "Byzantine members send only the TEST's values, digests of those, and values that correct "
        "members have published");
  }
  for (std::uint32_t record = 0; record < program.records.size(); ++record) {
    if (!instance.shape.awaited[record]) continue;
    const Record& declared = program.records[record];
    if (contains_type(program, {.kind = TypeKind::Record, .index = record},
                      {.kind = TypeKind::Principal})) {
      all.emplace_back(
          "Byzantine members name only the TEST's principals in fields; a running node accepts "
          "any, and `parley prove` covers that");
    }
    for (std::uint32_t i = 0; i < declared.fields.size(); ++i) {
      if (!is_sampled(instance, record, i)) continue;
      all.push_back("Byzantine members send only the empty and the full set in " + declared.name +
                    '.' + declared.fields[i].name +
                    ", because nothing reads the field and it has " + "too many values (" +
                    count_text(instance, declared.fields[i].type) + ')');
    }
  }
}

/// Whether a field of a record that Byzantine members send has a part that passes the test.
template <class Test>
bool is_forged_with(const Instance& instance, const Test& test) {
  const Program& program = *instance.program;
  for (std::uint32_t record = 0; record < program.records.size(); ++record) {
    const Type type{.kind = TypeKind::Record, .index = record};
    if (instance.is_forged(record) && reaches_part(program, type, test)) return true;
  }
  return false;
}

void add_evidence_assumptions(const Instance& instance, Sentences& all) {
  const Program& program = *instance.program;
  const auto is_short = [&](const Type& type) {
    return type.kind == TypeKind::Seq && listed_domain(*instance.test, type) == nullptr &&
           has_evidence(program, type);
  };
  if (is_forged_with(instance, is_short)) {
    all.push_back(
        "Byzantine members build sequences of at most " + std::to_string(forged_length_max) +
        " proofs or digests; name the sequence type with TYPE and list its values to try others");
  }
  const auto is_recursive = [&](const Type& type) {
    return type.kind == TypeKind::Record &&
           std::ranges::any_of(program.records[type.index].fields, [&](const Slot& field) {
             return closes_cycle(program, field.type, type.index);
           });
  };
  if (is_forged_with(instance, is_recursive)) {
    all.emplace_back(
        "Byzantine members extend a chain of digests only where a correct member has "
        "published the digest or its record");
  }
}

/// The model keeps the arguments of a hash instead of its bytes.
void add_hash_assumptions(const Instance& instance, Sentences& all) {
  const Program& program = *instance.program;
  std::set<std::uint32_t> ordering_lines;
  bool reads_text = false;
  bool hashes_to_bytes = false;
  const auto look_at_order = [&](const Expr& set) {
    const auto is_digest = [](const Type& part) { return part.kind == TypeKind::Digest; };
    if (set.type.kind != TypeKind::Set || !has_part(program, set.type, is_digest)) return;
    ordering_lines.insert(set.span.begin.line);
  };
  const auto look_at = [&](const Expr& part) {
    if (part.op == Op::Nth) look_at_order(part.operands.front());
    hashes_to_bytes |= part.op == Op::External && part.type.kind == TypeKind::Bytes;
    reads_text |= (part.op == Op::Concat || part.op == Op::Slice || part.op == Op::Card) &&
                  part.operands.front().type.kind == TypeKind::Bytes;
  };
  for (const Definition& one : program.definitions) for_each_expression(one.value, look_at);
  for (const Role& role : program.roles) {
    for (const Definition& one : role.definitions) for_each_expression(one.value, look_at);
    for (const Transition& transition : role.transitions) {
      for_each_expression(transition, look_at);
      for_each_statement(transition.body, [&](const Statement& one) {
        if (one.kind == StatementKind::For) look_at_order(one.values.front());
      });
    }
  }
  for (const std::uint32_t line : ordering_lines) {
    all.push_back("the order of the set on line " + std::to_string(line) +
                  " does not matter; a running node orders digests by their bytes, and the model "
                  "by their arguments");
  }
  if (reads_text && hashes_to_bytes) {
    all.emplace_back(
        "LEN, SUBSEQ and + are not applied to the result of an EXTERNAL function, whose bytes the "
        "model does not know");
  }
}

}  // namespace

Sentences forget_assumptions(const Instance& instance) {
  Sentences all;
  for (std::uint32_t role = 0; role < instance.program->roles.size(); ++role) {
    for (const Transition& transition : instance.program->roles[role].transitions) {
      for_each_statement(transition.body, [&](const Statement& statement) {
        if (statement.kind != StatementKind::Forget) return;
        const std::string place = "the FORGET on line " + std::to_string(statement.span.begin.line);
        if (splits_a_quorum(instance, role, statement)) {
          all.push_back(place + " never drops only a part of a quorum; if it does, a running " +
                        "node may count the dropped statements or fire again for the quorum");
        }
        if (instance.crashes > 0 && !transition.durable &&
            instance.shape.forgotten[statement.index]) {
          all.push_back(place + " is undone by a crash, and its statements are delivered again; " +
                        "a running node may restart with or without them, because " +
                        transition.name + " writes nothing durable");
        }
      });
    }
  }
  return all;
}

Sentences assumptions_of(const Instance& instance) {
  Sentences all = forget_assumptions(instance);
  add_function_assumptions(instance, all);
  add_byzantine_assumptions(instance, all);
  add_evidence_assumptions(instance, all);
  add_hash_assumptions(instance, all);
  for (const Expr& assumption : instance.program->fault_assumptions) {
    all.push_back("only the TEST's faults occur, whatever the ASSUME on line " +
                  std::to_string(assumption.span.begin.line) + " allows");
  }
  const bool may_stop = instance.test->stops.has_value();
  if (instance.shape.has_leads_to && instance.crashes > 0 && !may_stop) {
    all.emplace_back("a crashed member always restarts (add 'STOP <= 1;' for permanent failures)");
  }
  if (instance.test->mentions_loss) {
    all.emplace_back(
        "lost messages are retransmitted, so LOSS adds no states: the model always allows "
        "temporary loss, and STOP and UNTIL make loss permanent");
  }
  // A procedure's statements occur once for each call.
  std::set<std::string> seen;
  std::erase_if(all, [&](const std::string& sentence) { return !seen.insert(sentence).second; });
  return all;
}

}  // namespace parley::mommie::check
