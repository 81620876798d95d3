// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/domains.h"

#include <algorithm>

#include "apps/text/quantity.h"
#include "core/api/configuration.h"

namespace parley::revision {
namespace {

/// The deployment's reader puts a domain's Oracle on so many nodes, if the domain has them.
constexpr std::size_t domain_oracle_members = 3;

/// The first wire leads to the Oracle above the domains, and each further one to that of a domain.
bool has_domains(const ProgramEntry& program) {
  return !program.topology.empty() && program.wires.size() > 1;
}

bool is_domain_oracle(InstanceId object, const Deployment& deployment) {
  return std::ranges::any_of(deployment.programs, [&](const ProgramEntry& program) {
    return has_domains(program) && std::ranges::any_of(program.wires, [&](const Wire& wire) {
             return wire.from == port_configuration && wire.to == object;
           });
  });
}

bool is_wired_to_name(const ProgramEntry& program, const Deployment& deployment,
                      const std::string& name) {
  return std::ranges::any_of(
      program.wires, [&](const Wire& wire) { return deployment.object(wire.to)->name == name; });
}

}  // namespace

std::pair<std::vector<Wire>, std::vector<Wire>> lasting_wires(const ProgramEntry& was,
                                                              const Deployment& running,
                                                              const ProgramEntry& now,
                                                              const Deployment& wanted) {
  std::pair wires{was.wires, now.wires};
  if (!has_domains(was) || !has_domains(now)) return wires;
  std::erase_if(wires.first,
                [&](const Wire& wire) { return is_of_closing_domain(wire.to, running, wanted); });
  std::erase_if(wires.second, [&](const Wire& wire) {
    const ObjectEntry& oracle = *wanted.object(wire.to);
    if (is_wired_to_name(was, running, oracle.name)) return false;
    // A cancelled change can reopen a domain only while that domain's Oracle still exists.
    return oracle.hosts().members().front().value >= running.principals.size() ||
           std::ranges::contains(running.objects, oracle.name, &ObjectEntry::name);
  });
  return wires;
}

bool is_of_closing_domain(InstanceId object, const Deployment& running, const Deployment& wanted) {
  return is_domain_oracle(object, running) &&
         wanted.removed().includes(running.object(object)->hosts());
}

bool skip_closed_domain(std::vector<std::string>& principals, const Deployment& wanted) {
  const auto program = std::ranges::find_if(wanted.programs, has_domains);
  if (program == wanted.programs.end() || wanted.principals.size() == principals.size())
    return false;
  const auto domain = static_cast<std::size_t>(
      wanted.object(program->wires.front().to)->object.config.integer("domain"));
  const std::size_t known = principals.size();
  for (std::size_t node = known - known % domain; node < known; ++node) {
    if (!wanted.principals[node].removed) return false;
  }
  // No file can list such a name, so each counts as a removed node.
  while (principals.size() % domain != 0)
    principals.push_back("unused#" + std::to_string(principals.size()));
  return principals.size() > known;
}

std::size_t lost_oracle_members(InstanceId object, const Deployment& deployment) {
  if (!is_domain_oracle(object, deployment)) return 0;
  const ObjectEntry& oracle = *deployment.object(object);
  const auto domain = static_cast<std::size_t>(oracle.object.config.integer("domain"));
  const std::size_t first = oracle.hosts().members().front().value / domain * domain;
  const std::size_t end = std::min(first + domain, deployment.principals.size());
  std::size_t present = 0;
  for (std::size_t node = first; node < end; ++node) {
    if (!deployment.principals[node].removed) ++present;
  }
  return std::min(end - first, domain_oracle_members) - std::min(present, domain_oracle_members);
}

std::vector<std::string> small_oracle_warnings(const Deployment& running,
                                               const Deployment& wanted) {
  std::vector<std::string> warnings;
  for (const ObjectEntry& now : wanted.objects) {
    const std::size_t members = now.membership.members.size();
    if (members >= domain_oracle_members || !is_domain_oracle(now.instance, wanted)) continue;
    const auto was = std::ranges::find(running.objects, now.name, &ObjectEntry::name);
    if (was != running.objects.end() && was->hosts() - running.removed() == now.hosts()) continue;
    warnings.push_back("the domain of " + now.name + " will have only " +
                       quantity(members, "node") + ", so its Oracle tolerates no failure" +
                       (lost_oracle_members(now.instance, wanted) > 0
                            ? ", and the cluster will be degraded"
                            : "") +
                       "; see docs/operating/hierarchy-faults.md");
  }
  return warnings;
}

}  // namespace parley::revision
