// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/program_upgrade.h"

#include <algorithm>

#include "apps/assembly/runners/role_succession.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/open_membership.h"
#include "core/pool/role_machine.h"

namespace parley {
namespace {

/// A machine that is not part of any node. Nothing performs its effects.
struct ScratchProgram {
  ScratchProgram(const InstanceRoute& route, PrincipalId self)
      : component(route.create_component ? route.create_component(self) : nullptr),
        machine(route.create(self, component.get())) {}

  std::unique_ptr<Component> component;
  std::unique_ptr<Machine> machine;
};

Bytes state_after_start(const InstanceRoute& route, PrincipalId self, const Recovered& log) {
  const ScratchProgram program{route, self};
  Effects unused;
  program.machine->step(Start{self, route.membership, log}, unused);
  Bytes state;
  StateWriter out{state};
  program.machine->encode(out);
  if (program.component != nullptr) out.bytes(program.component->snapshot());
  return state;
}

/// Outputs of the earlier code may still be waiting for a sync, or for a client.
bool keeps_output_numbers(const RoleMembers* was, const RoleMembers* now) {
  for (std::size_t i = 0; was != nullptr && now != nullptr && i < was->outputs.size(); ++i) {
    if (i < now->outputs.size() && std::string_view{was->outputs[i]} != now->outputs[i])
      return false;
  }
  return true;
}

/// Puts the unfinished publications in front of the snapshot, as the kernel does.
Recovered with_publications(Recovered log, const Unwrapped& earlier, const Effects& ended) {
  LogHead head;
  for (const auto& each : earlier.publications) {
    const auto ends_it = [&](const Effect& effect) {
      return std::get<Progress>(effect).id == each.first.id;
    };
    if (std::ranges::none_of(ended, ends_it)) head.begun.emplace_back(each.first, &each.second);
  }
  log.snapshot_chunks.insert(log.snapshot_chunks.begin(), to_bytes(wrap(head, {})));
  return log;
}

}  // namespace

std::string upgrade_obstacle(const ProgramEntry& was, const Catalogue& before,
                             const ProgramEntry& now, const Catalogue& after) {
  if ((was.definition == nullptr) != (now.definition == nullptr))
    return "expected both programs to have a source, or neither";
  if (now.definition != nullptr) {
    if (std::string why = now.definition->obstacle(*was.definition); !why.empty()) return why;
  }
  // The Oracle decides who is in a hierarchy.
  if (!now.topology.empty() || group_constant(now, waiting_constant) != nullptr) return {};
  const auto members = &RoleMembers::members;
  const bool has_same_members = std::ranges::equal(
      before.program(was.program.name)->roles(was.program.config),
      after.program(now.program.name)->roles(now.program.config), {}, members, members);
  return has_same_members ? "" : "expected the same nodes in each role";
}

Result<Recovered> ProgramUpgrade::carry(const Recovered& log, const Machine* running) const {
  const ProgramEntry& was = *earlier.deployment.program(instance);
  const ProgramEntry& now = *present.deployment.program(instance);
  const auto refuse = [&](const std::string& why) {
    return Error{ErrorCode::Configuration,
                 "program " + now.name + ": the new code cannot take over its state: " + why};
  };
  const std::string why = upgrade_obstacle(was, *earlier.catalogue, now, *present.catalogue);
  if (!why.empty()) return refuse(why);
  const InstanceRoute& from = *earlier.instance(instance);
  const InstanceRoute& to = *present.instance(instance);
  if (!keeps_output_numbers(from.role_of(self), to.role_of(self)))
    return refuse("expected new outputs only after all those of the roles that a node plays");
  if (last_of(log).value == 0) return log;
  const auto nodes = static_cast<std::uint32_t>(present.deployment.principals.size());
  const Unwrapped own = unwrap(log, instance, self, nodes);
  if (now.definition == nullptr) {
    if (state_after_start(from, self, own.recovered) == state_after_start(to, self, own.recovered))
      return log;
    return refuse("plugin " + now.program.name + " recovers another state from the same log");
  }
  const auto translation = now.definition->translation(*was.definition, now.program.config, self);
  if (!translation) return log;
  const ScratchProgram before{from, self};
  const ScratchProgram after{to, self};
  Effects ended;
  std::optional<Recovered> carried = RoleSuccession::translate(
      running == nullptr ? own.recovered
                         : RoleSuccession::as_log(dynamic_cast<const RoleMachine&>(*running)),
      self, dynamic_cast<const RoleMachine&>(*before.machine),
      dynamic_cast<const RoleMachine&>(*after.machine), *translation, ended);
  if (!carried) return refuse("component " + now.component.name + " rejects the stored snapshot");
  carried->snapshot_index = LogIndex{last_of(log).value + 1};
  return with_publications(*std::move(carried), own, ended);
}

std::optional<Bytes> variables_of_program(const Machine* machine, PrincipalId self) {
  const auto* const program = dynamic_cast<const RoleMachine*>(machine);
  if (program == nullptr) return std::nullopt;
  Bytes bytes;
  StateWriter out{bytes};
  out.varint(self.value);
  program->role().encode(out);
  return bytes;
}

std::vector<InstanceId> upgraded_programs(const Tables& running, const Tables& next,
                                          PrincipalId self) {
  std::vector<InstanceId> programs;
  for (const InstanceRoute& now : next.instances) {
    const InstanceRoute* const was = running.instance(now.id);
    if (was != nullptr && was->code != now.code && (was->hosts & now.hosts).contains(self))
      programs.push_back(now.id);
  }
  return programs;
}

Status check_program_upgrades(const Tables& running, const Tables& next, PrincipalId self,
                              const std::function<Result<Recovered>(InstanceId)>& read_log) {
  for (const InstanceId program : upgraded_programs(running, next, self)) {
    Result<Recovered> log = read_log(program);
    if (log) log = ProgramUpgrade{running, next, program, self}.carry(*log, nullptr);
    if (!log) return log.error();
  }
  return {};
}

}  // namespace parley
