// SPDX-License-Identifier: Apache-2.0
//
// Protocols over properties as a program: they run side by side in the same tokens, and all
// components play the one role that there is.
#pragma once

#include <array>

#include "core/api/agent_ports.h"
#include "core/api/plugin.h"

namespace parley {

/// The only constant: who the components are.
inline constexpr const char* components_constant = "members";
inline constexpr parley_field agents_program_fields[] = {
    {components_constant, PARLEY_FIELD_GROUP, 0, "*", 0, 0,
     "The components that are members of the hierarchy."},
};

class AgentsProgram : public ProgramFactory {
 public:
  explicit AgentsProgram(Protocols protocols)
      : protocols_(std::move(protocols)), ports_(protocols_) {}

  /// One role, `component`, played by the constant `members`.
  std::vector<RoleMembers> roles(const Config& config) const override {
    RoleMembers component{.name = "component", .members = config.group(components_constant)};
    for (const MethodPort& port : ports_.inputs) component.inputs.push_back(port.name.c_str());
    for (const MethodPort& port : ports_.outputs) component.outputs.push_back(port.name.c_str());
    return {std::move(component)};
  }
  std::span<const StatementNeed> needs() const override { return statements; }
  std::unique_ptr<Machine> create(const ProgramSpec& spec) const override {
    PARLEY_ASSERT(spec.agents != nullptr && spec.topology != nullptr);
    return spec.agents({.self = spec.self,
                        .components = spec.config.group(components_constant),
                        .protocols = protocols_,
                        .topology = *spec.topology,
                        .component = spec.component});
  }
  Protocols protocols() const override { return protocols_; }

 private:
  static constexpr std::array statements = {
      StatementNeed{.type = type_token,
                    .name = "token",
                    .auditable = false,
                    .reason = "members trust what their neighbours report about others"},
      StatementNeed{.type = type_greeting,
                    .name = "greeting",
                    .auditable = false,
                    .reason = "unresponsive members are excluded"}};

  Protocols protocols_;
  AgentPorts ports_;
};

}  // namespace parley
