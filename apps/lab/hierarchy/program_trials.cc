// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/program_trials.h"

#include <algorithm>

#include "oracle/hierarchy/agent_machine.h"
#include "oracle/hierarchy/notes.h"
#include "oracle/hierarchy/state_loss.h"

namespace parley {

ProgramTrials::ProgramTrials(const Tables& tables, TrialNodes nodes, std::uint64_t seed)
    : tables_(tables), nodes_(std::move(nodes)) {
  Prng prng{seed};
  const auto& topologies = tables.deployment.topologies;
  for (const ProgramEntry& entry : tables.deployment.programs) {
    const auto topology =
        std::find_if(topologies.begin(), topologies.end(),
                     [&](const TopologyEntry& one) { return one.name == entry.topology; });
    const Protocols protocols = tables.catalogue->program(entry.program.name)->protocols();
    const InstanceRoute& instance = *tables.instance(entry.name);
    const bool is_fed = !tables.feeds_into(instance.id).empty();
    if (topology == topologies.end() || protocols.empty() || is_fed) continue;
    trials_.emplace(instance.id,
                    std::make_unique<Trial>(protocols, stage(instance, *topology), prng.next()));
  }
}

TrialStage ProgramTrials::stage(const InstanceRoute& instance,
                                const TopologyEntry& topology) const {
  return {
      .members = instance.hosts,
      .period = topology.period,
      .stacks = [this, id = instance.id](std::uint32_t component) -> const Stack* {
        const auto* machine =
            dynamic_cast<const AgentMachine*>(nodes_.machine(PrincipalId{component}, id));
        return machine == nullptr ? nullptr : &machine->stack();
      },
      .give = [this, id = instance.id](
                  std::uint32_t component, PortId port, const Bytes& arguments,
                  Duration after) { give(PrincipalId{component}, id, port, arguments, after); }};
}

void ProgramTrials::give(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
                         Duration after) const {
  if (!nodes_.give) return;
  trials_.at(instance)->on_offered(node.value, port, arguments);
  nodes_.give(node, instance, port, arguments, after);
}

bool ProgramTrials::judges(InstanceId program) const {
  const auto trial = trials_.find(program);
  return trial != trials_.end() && trial->second->has_claims();
}

void ProgramTrials::act() {
  for (const auto& [id, trial] : trials_) trial->act();
}

void ProgramTrials::on_booted(PrincipalId node) {
  for (const auto& [id, trial] : trials_) {
    if (tables_.instance(id)->hosts.contains(node)) trial->on_begun(node.value);
  }
}

void ProgramTrials::on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes) {
  for (const NodeOutput::Noted& noted : notes) {
    const auto trial = trials_.find(noted.instance);
    if (trial == trials_.end()) continue;
    if (noted.note.declaration == &properties_notes::removed)
      trial->second->on_excluded(node.value);
    if (noted.note.declaration == &properties_notes::anew) trial->second->on_begun(node.value);
    // A domain that was taken for dead may have missed something, and its components are not told.
    if (noted.note.declaration == &properties_notes::promoted) trial->second->unsettle();
    if (noted.note.declaration != &properties_notes::asked) continue;
    const PortId port{static_cast<std::uint16_t>(noted.note.values[0])};
    trial->second->on_asked(node.value, port, noted.note.detail, noted.note.values[1] != 0);
  }
}

void ProgramTrials::on_input(PrincipalId node, InstanceId instance, PortId port,
                             ByteView arguments) {
  const auto trial = trials_.find(instance);
  if (trial != trials_.end()) trial->second->on_input(node.value, port, arguments);
}

void ProgramTrials::on_outputs(PrincipalId node, const std::vector<NodeOutput::Told>& outputs) {
  for (const NodeOutput::Told& told : outputs) {
    const auto trial = trials_.find(told.instance);
    if (trial == trials_.end() || loss_upcall_name(told.port) != nullptr) continue;
    trial->second->on_output(node.value, told.port, told.value);
  }
}

bool ProgramTrials::are_settled() {
  bool all = true;
  for (const auto& [id, trial] : trials_) all = trial->is_settled() && all;
  return all;
}

std::string ProgramTrials::unfinished() const {
  std::string all;
  for (const auto& [id, trial] : trials_) {
    const std::string missing = trial->unsettled();
    if (!missing.empty()) all += ' ' + tables_.instance(id)->name + ':' + missing;
  }
  return all;
}

std::optional<Violation> ProgramTrials::violation() const {
  for (const auto& [id, trial] : trials_) {
    if (trial->violation()) return trial->violation();
  }
  return std::nullopt;
}

}  // namespace parley
