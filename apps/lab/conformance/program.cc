// SPDX-License-Identifier: Apache-2.0
//
// The rules of a program: it says its roles and needs, nobody plays two roles, and the
// Machines of all roles keep the Machine's contract while three members rehearse on a lossy
// network. The rehearsal is repeated until each role has had most of the members.
#include <algorithm>
#include <set>

#include "apps/lab/conformance/conformance.h"
#include "apps/lab/conformance/default_config.h"
#include "apps/lab/conformance/rehearsal.h"
#include "apps/lab/conformance/stand_in_hash.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

constexpr std::uint32_t members_count = 3;

constexpr const char* rule_needs =
    "every statement type has a name and a reason for its authentication requirement";
constexpr const char* rule_roles = "its groups assign a role to each member";
constexpr const char* rule_creates = "the factory creates a machine for every member";

void check_needs(const ProgramFactory& factory, Findings& findings) {
  std::set<StatementType> types;
  for (const StatementNeed& need : factory.needs()) {
    const bool explained = *need.name != '\0' && *need.reason != '\0';
    const std::string which =
        "type " + std::to_string(need.type.value) + " with the name '" + need.name + "' ";
    const char* const steps = "the factory is asked for its needs";
    expect(findings, rule_needs, explained,
           {which + "has the reason '" + need.reason + "'", steps});
    expect(findings, "statement types are listed once", types.insert(need.type).second,
           {which + "is listed again", steps});
  }
}

/// The statement types the program declares, which are all it may publish.
std::set<StatementType> declared_types(const ProgramFactory& factory) {
  std::set<StatementType> types;
  for (const StatementNeed& need : factory.needs()) types.insert(need.type);
  return types;
}

std::uint32_t groups_count(const parley_plugin& descriptor) {
  const parley_field* end = descriptor.fields + descriptor.fields_count;
  return static_cast<std::uint32_t>(
      std::count_if(descriptor.fields, end,
                    [](const parley_field& field) { return field.type == PARLEY_FIELD_GROUP; }));
}

/// The default configuration, but group number i, counted from `first` on, is shares[i].
Config dealt_config(const parley_plugin& descriptor, std::uint32_t first,
                    const std::vector<PrincipalSet>& shares) {
  auto values = default_config(descriptor).values();
  std::size_t number = first;
  for (std::uint32_t i = 0; i < descriptor.fields_count; ++i) {
    const parley_field& field = descriptor.fields[i];
    if (field.type != PARLEY_FIELD_GROUP) continue;
    PrincipalSet share = shares[number++ % shares.size()];
    if (field.max == 1 && !share.empty()) share = {share.members().front()};
    values.insert_or_assign(field.name, std::move(share));
  }
  return Config{std::move(values)};
}

/// Who plays a role is mostly said by groups. So the members are dealt out to them, once for
/// each group to have most. If somebody has no role then, all groups have all members.
std::vector<Config> casts(const ProgramFactory& factory, const parley_plugin& descriptor) {
  const PrincipalSet everybody{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}};
  const std::uint32_t groups = groups_count(descriptor);
  std::vector<PrincipalSet> shares(groups);
  for (std::uint32_t member = 0; groups > 0 && member < members_count; ++member) {
    shares[member < groups ? member : 0].insert(PrincipalId{member});
  }
  std::vector<Config> found;
  for (std::uint32_t first = 0; first < groups; ++first) {
    Config config = dealt_config(descriptor, first, shares);
    PrincipalSet players;
    for (const RoleMembers& role : factory.roles(config)) players |= role.members;
    if (players.includes(everybody)) found.push_back(std::move(config));
  }
  if (found.empty()) found.push_back(dealt_config(descriptor, 0, {everybody}));
  return found;
}

/// Returns whether every member has a role.
bool check_roles(const ProgramFactory& factory, const Config& config, Findings& findings) {
  std::set<std::string> names;
  PrincipalSet players;
  const char* const steps =
      "3 members are dealt out to the program's groups\nthe factory is asked for its roles";
  for (const RoleMembers& role : factory.roles(config)) {
    expect(
        findings, "role names are non-empty and distinct",
        *role.name != '\0' && names.insert(role.name).second,
        {"a role has the name '" + std::string{role.name} + "', which is empty or taken", steps});
    players |= role.members;
  }
  expect(findings, "a program has a role", !names.empty(), {"the list of roles is empty", steps});
  return expect(findings, rule_roles, players.size() >= members_count,
                {"only " + std::to_string(players.size()) + " members have a role", steps});
}

}  // namespace

Findings check_program(const Plugin& plugin, const SuiteObserver* observer) {
  const auto& factory = *static_cast<const ProgramFactory*>(plugin.factory.get());
  Findings findings{observer};
  begin_rule(findings, rule_needs);
  check_needs(factory, findings);
  begin_rule(findings, rule_roles);
  for (const Config& config : casts(factory, *plugin.descriptor)) {
    if (!check_roles(factory, config, findings)) return findings;
    if (const Protocols protocols = factory.protocols(); !protocols.empty()) {
      check_protocols(protocols, findings);
      return findings;
    }
    begin_rule(findings, rule_creates);
    const auto make = [&](PrincipalId self) {
      return factory.create(
          {.self = self, .config = config, .hash = stand_in_hash, .engine = &run_role});
    };
    if (!expect_created(findings, rule_creates, make(PrincipalId{0}) != nullptr)) {
      return findings;
    }
    rehearse(make, *plugin.descriptor, declared_types(factory), findings);
  }
  return findings;
}

}  // namespace parley
