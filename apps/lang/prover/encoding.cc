// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/prover/encoding.h"

#include <algorithm>

#include "apps/lang/mommie/overflow.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie::prover {
namespace {

bool expects_byzantine(const Program& program) {
  return !program.fault_assumptions.empty() ||
         std::ranges::any_of(program.tests,
                             [](const Test& test) { return test.byzantine.has_value(); });
}

Type set_of_records(std::size_t record) {
  return {.kind = TypeKind::Set,
          .arguments = {{.kind = TypeKind::Record, .index = static_cast<std::uint32_t>(record)}}};
}

std::map<CellId, Cell> declare_cells(Program& program) {
  std::map<CellId, Cell> cells;
  for (std::uint32_t i = 0; i < program.records.size() && !is_generated_model(program); ++i) {
    cells[{CellKind::Published, i}] = {"published." + program.records[i].name, set_of_records(i)};
  }
  const auto add_set = [&](const CellId& id, const std::string& prefix, Record member) {
    const Cell cell{prefix + member.name, set_of_records(program.records.size())};
    if (cells.try_emplace(id, cell).second) program.records.push_back(std::move(member));
  };
  for (std::uint32_t number = 0; number < program.roles.size(); ++number) {
    const Role& role = program.roles[number];
    for (std::uint32_t i = 0; i < role.variables.size(); ++i) {
      cells[{CellKind::Variable, i, number}] = {"var." + role.name + '.' + role.variables[i].name,
                                                role.variables[i].type};
    }
    for (std::uint32_t i = 0; i < role.timers.size(); ++i) {
      Record timer{.name = role.timers[i]};
      if (role.timer_keys[i]) timer.fields.push_back({"key", *role.timer_keys[i]});
      add_set({CellKind::Timer, i, number}, "timer." + role.name + '.', std::move(timer));
    }
  }
  for_each_program_expression(program, [&](const Expr& part) {
    if (part.op == Op::Happened) {
      const Role& role = program.roles[part.role];
      const Signature& event = (part.is_output ? role.outputs : role.inputs)[part.index];
      add_set({part.is_output ? CellKind::Output : CellKind::Input, part.index, part.role},
              (part.is_output ? "output." : "input.") + role.name + '.',
              {.name = event.name, .fields = event.parameters});
    } else if ((part.op == Op::Published || part.op == Op::PublishedSet) &&
               part.patterns[0].verifiers) {
      const std::uint32_t record = part.patterns[0].record;
      add_set({CellKind::Addressed, record}, "addressed.",
              {.name = program.records[record].name,
               .fields = {{"verifier", {.kind = TypeKind::Principal}},
                          {"record", set_of_records(record).arguments[0]}}});
    }
  });
  return cells;
}

}  // namespace

Encoding::Encoding(Program source, UniverseSize size)
    : program(std::move(source)),
      has_byzantine(expects_byzantine(program)),
      risks(overflow_risks(program, declared_constants(program), has_byzantine)),
      universe(program, size),
      cells(declare_cells(program)) {
  const Type principals{.kind = TypeKind::Set, .arguments = {{.kind = TypeKind::Principal}}};
  const std::string prefix = constant_prefix;
  for (const Constant& constant : program.constants) {
    constants.push_back(universe.unknown(prefix + constant.name, constant.type));
    if (constant.type == principals) quorums.add_group(constants.back(), constant.name);
  }
  faulty = universe.unknown(prefix + "FAULTY", principals);
  byzantine = filtered(faulty, [&](const Symbolic& who) {
    return has_byzantine ? symbol(prefix + "BYZANTINE", "Bool", {who.term}) : truth(false);
  });
  for (const auto& [id, cell] : cells) {
    const bool is_wide = id.kind == CellKind::Variable || id.kind == CellKind::Addressed;
    before[id] = universe.unknown(cell.name, cell.type, is_model ? Terms{} : Terms{self},
                                  is_wide ? 0 : size.statements);
  }
}

Symbolic Encoding::read(const State& state, const CellId& cell, const Term& who) const {
  return substitute(state.at(cell), {{self, who}});
}

}  // namespace parley::mommie::prover
