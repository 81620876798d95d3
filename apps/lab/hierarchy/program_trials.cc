// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/program_trials.h"

#include <algorithm>

#include "oracle/hierarchy/agent_machine.h"
#include "oracle/hierarchy/notes.h"
#include "oracle/hierarchy/state_loss.h"

namespace parley {
namespace {

/// An upcall that returns bool and whose history the checks read; null if there is none.
const checks::Method* upcall_with_read_answers(const checks::Checks& checks) {
  const auto found = std::ranges::find_if(checks.methods, [&](const checks::Method& method) {
    return std::ranges::count(checks.cells, method.refused, &checks::Cell::history) > 0;
  });
  return found == checks.methods.end() ? nullptr : &*found;
}

/// Without a component, a node takes every answer to be false and does not report the question.
void omit_unanswered(const ProgramEntry& program, const Protocols& protocols,
                     checks::ProtocolChecks& all, std::vector<CheckTally>* omitted) {
  for (std::size_t i = 0; i < all.size() && program.component.name.empty(); ++i) {
    const checks::Method* asked = all[i] == nullptr ? nullptr : upcall_with_read_answers(*all[i]);
    if (asked == nullptr) continue;
    if (omitted != nullptr) {
      omitted->push_back({.instance = program.name,
                          .name = all.size() > 1 ? protocols[i]->name() : "",
                          .why_not = "its checks read the answers to " + asked->name +
                                     ", but the program has no `component` that could answer"});
    }
    all[i] = nullptr;
  }
}

}  // namespace

checks::ProtocolChecks deployed_checks(const Tables& tables, const ProgramEntry& program,
                                       std::vector<CheckTally>* omitted) {
  const ProgramFactory& factory = *tables.catalogue->program(program.program.name);
  const Protocols protocols = factory.protocols();
  checks::ProtocolChecks all = checks::of_protocols(protocols, factory.source());
  omit_unanswered(program, protocols, all, omitted);
  const MethodPorts inputs = AgentPorts{protocols}.inputs;
  for (const Feed& feed : tables.feeds_into(tables.instance(program.name)->id)) {
    if (feed.input.value >= inputs.size()) continue;
    const MethodPort& port = inputs[feed.input.value];
    if (all[port.protocol] == nullptr) continue;
    if (!ProtocolWorkload::gives(*all[port.protocol], port.method)) continue;
    checks::Checks fed = *all[port.protocol];
    std::erase_if(fed.feeds, [&](const auto& one) { return one.method == port.method; });
    std::erase_if(fed.reactions, [&](const auto& one) { return one.input == port.method; });
    const std::string prefix = port.name.substr(0, port.name.find('.') + 1);
    std::erase_if(fed.program.properties, [&](const mommie::Property& property) {
      if (property.kind != mommie::PropertyKind::LeadsTo) return false;
      if (omitted == nullptr) return true;
      omitted->push_back({.kind = CheckKind::LeadsTo,
                          .instance = program.name,
                          .name = prefix + property.name,
                          .why_not = "it assumes the WORKLOAD, but another program feeds " +
                                     std::string{port.declared->name}});
      return true;
    });
    all[port.protocol] = std::make_shared<const checks::Checks>(std::move(fed));
  }
  return all;
}

ProgramTrials::ProgramTrials(const Tables& tables, TrialNodes nodes, std::uint64_t seed)
    : tables_(tables), nodes_(std::move(nodes)) {
  Prng prng{seed};
  const auto& topologies = tables.deployment.topologies;
  for (const ProgramEntry& entry : tables.deployment.programs) {
    const auto topology = std::ranges::find(topologies, entry.topology, &TopologyEntry::name);
    const ProgramFactory& factory = *tables.catalogue->program(entry.program.name);
    const Protocols protocols = factory.protocols();
    if (topology == topologies.end() || protocols.empty()) continue;
    const InstanceRoute& instance = *tables.instance(entry.name);
    const checks::ProtocolChecks all = deployed_checks(tables, entry, &omitted_);
    if (std::ranges::any_of(all, [](const auto& one) { return one != nullptr; })) {
      trials_.emplace(instance.id, std::make_unique<Trial>(
                                       protocols, all, stage(instance, *topology), prng.next()));
      continue;
    }
    if (!omitted_.empty() && omitted_.back().instance == entry.name) continue;
    const std::string cause = factory.source().empty() ? "its plugin does not carry a .pf source"
                                                       : "its source has no checks section";
    omitted_.push_back(
        {.instance = entry.name, .why_not = cause + ", so nothing about its outputs was checked"});
  }
}

TrialStage ProgramTrials::stage(const InstanceRoute& instance,
                                const TopologyEntry& topology) const {
  TrialStage stage{.members = instance.hosts,
                   .period = topology.period,
                   .may_miss_inputs = true,
                   .has_slow_inputs = true};
  for (const auto& principal : tables_.deployment.principals) stage.names.push_back(principal.name);
  stage.stacks = [this, id = instance.id](std::uint32_t component) -> const Stack* {
    const auto* machine =
        dynamic_cast<const AgentMachine*>(nodes_.machine(PrincipalId{component}, id));
    return machine == nullptr ? nullptr : &machine->stack();
  };
  if (!nodes_.give) return stage;
  stage.give = [this, id = instance.id](std::uint32_t component, PortId port,
                                        const Bytes& arguments, Duration after) {
    nodes_.give(PrincipalId{component}, id, port, arguments, after);
  };
  return stage;
}

void ProgramTrials::give(PrincipalId node, InstanceId instance, PortId port, const Bytes& arguments,
                         Duration after) const {
  if (!nodes_.give) return;
  trials_.at(instance)->on_offered(node.value, port, arguments);
  nodes_.give(node, instance, port, arguments, after);
}

void ProgramTrials::act() {
  for (const auto& [id, trial] : trials_) trial->act();
}

void ProgramTrials::on_booted(PrincipalId node, std::optional<InstanceId> only) {
  for (const auto& [id, trial] : trials_) {
    if (only.value_or(id) == id && tables_.instance(id)->hosts.contains(node))
      trial->on_begun(node.value);
  }
}

void ProgramTrials::on_notes(PrincipalId node, const std::vector<NodeOutput::Noted>& notes) {
  for (const NodeOutput::Noted& noted : notes) {
    const auto trial = trials_.find(noted.instance);
    if (trial == trials_.end()) continue;
    const NoteDeclaration* note = noted.note.declaration;
    if (note == &properties_notes::removed) trial->second->on_excluded(node.value);
    if (note == &properties_notes::anew) trial->second->on_begun(node.value);
    if (note == &properties_notes::promoted) trial->second->unsettle();
  }
}

void ProgramTrials::on_input(PrincipalId node, InstanceId instance, PortId port, ByteView arguments,
                             bool is_taken) {
  const auto trial = trials_.find(instance);
  if (trial != trials_.end()) trial->second->on_input(node.value, port, arguments, is_taken);
}

void ProgramTrials::on_outputs(PrincipalId node, const NodeOutput& output) {
  for (const NodeOutput::Noted& noted : output.notes) {
    const auto trial = trials_.find(noted.instance);
    if (trial == trials_.end() || noted.note.declaration != &properties_notes::asked) continue;
    const PortId port{static_cast<std::uint16_t>(noted.note.values[0])};
    trial->second->on_asked(node.value, port, noted.note.detail, noted.note.values[1] != 0);
  }
  for (const NodeOutput::Told& told : output.outputs) {
    const auto trial = trials_.find(told.instance);
    if (trial == trials_.end() || loss_upcall_name(told.port) != nullptr) continue;
    trial->second->on_output(node.value, told.port, told.value);
  }
  // The step that promotes a member may also have the outputs with which it catches up.
  for (const NodeOutput::Noted& noted : output.notes) {
    if (noted.note.declaration != &properties_notes::promoted) continue;
    const auto trial = trials_.find(noted.instance);
    if (trial != trials_.end()) trial->second->on_promoted();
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

std::optional<Violation> ProgramTrials::unmet() const {
  for (const auto& [id, trial] : trials_) {
    if (std::optional<Violation> open = trial->unmet()) return open;
  }
  return std::nullopt;
}

std::optional<Violation> ProgramTrials::violation() const {
  for (const auto& [id, trial] : trials_) {
    if (trial->violation()) return trial->violation();
  }
  return std::nullopt;
}

std::vector<CheckTally> ProgramTrials::tallies() const {
  std::vector<CheckTally> all = omitted_;
  for (const auto& [id, trial] : trials_) {
    for (CheckTally& tally : trial->tallies()) {
      tally.instance = tables_.instance(id)->name;
      all.push_back(std::move(tally));
    }
  }
  return all;
}

}  // namespace parley
