// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/interpreted_backend.h"

#include <algorithm>
#include <utility>

#include "apps/lang/mommie/interpreted_program.h"
#include "core/api/plugin.h"
#include "core/base/assert.h"

namespace parley::mommie {

std::uint64_t backend_guarantees(const Program& program) {
  const std::uint64_t always = PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG;
  const bool has_clients = std::ranges::any_of(program.roles, &Role::calls_object);
  return has_clients ? always | PARLEY_GUARANTEE_BYZANTINE : always;
}

InterpretedBackend::InterpretedBackend(Program program, std::string source)
    : planned_(std::make_shared<const PlannedProgram>(std::move(program))),
      source_(std::move(source)) {
  PARLEY_ASSERT(std::ranges::any_of(planned_->program().roles, &Role::implements_object));
}

std::unique_ptr<Machine> InterpretedBackend::create(const BackendSpec& spec) const {
  const Role& role = program().roles[role_of_backend(program(), spec.clients.contains(spec.self))];
  BackendSpec named = spec;
  for (const Signature& input : role.inputs) named.role_inputs.emplace_back(input.name);
  for (const Signature& output : role.outputs) named.role_outputs.emplace_back(output.name);
  return spec.role_backend(create_role(spec), named);
}

std::unique_ptr<parley::Role> InterpretedBackend::create_role(const BackendSpec& spec) const {
  auto values = spec.config.values();
  for (const bool is_client : {false, true}) {
    const Role& role = program().roles[role_of_backend(program(), is_client)];
    if (role.members.op != Op::Constant) continue;
    values.insert_or_assign(program().constants[role.members.index].name,
                            role.calls_object ? spec.clients : spec.members);
  }
  auto constants =
      std::make_shared<const Constants>(constants_of(program(), Config{std::move(values)}));
  const std::uint32_t number = role_of_backend(program(), spec.clients.contains(spec.self));
  return interpret(planned_, std::move(constants), number, spec.self, spec.hash);
}

std::uint32_t role_of_backend(const Program& program, bool is_client) {
  auto role = std::ranges::find_if(program.roles, &Role::calls_object);
  if (!is_client || role == program.roles.end()) {
    role = std::ranges::find_if(program.roles, &Role::implements_object);
  }
  return static_cast<std::uint32_t>(role - program.roles.begin());
}

}  // namespace parley::mommie
