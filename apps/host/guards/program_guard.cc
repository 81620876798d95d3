// SPDX-License-Identifier: Apache-2.0
#include "apps/host/guards/program_guard.h"

#include <utility>

#include "apps/host/languages/languages.h"
#include "apps/host/os/log.h"
#include "core/kernel/log_entry.h"
#include "core/pool/role_machine.h"

namespace parley {

ProgramGuard::ProgramGuard(const Tables& tables, PrincipalId self)
    : tables_(tables), name_(tables.deployment.principals[self.value].name) {
  add_programs(self);
}

std::set<InstanceId> ProgramGuard::add_programs(PrincipalId self) {
  std::set<InstanceId> added;
  const TraceHeader header = trace_header(tables_, self);
  for (const TraceHeader::Instance& instance : header.instances) {
    if (instance.is_object || !known_.insert(instance.id).second) continue;
    Result<std::unique_ptr<ProgramCheck>> watch = loaded_languages().check_of(header, instance);
    if (!watch) {
      log_warning(name_, watch.error().message);
      continue;
    }
    watched_.emplace(instance.id, std::move(*watch));
    violations_.emplace(instance.id, 0);
    added.insert(instance.id);
  }
  return added;
}

void ProgramGuard::on_step(const Node& node, const NodeInput& input,
                           const std::vector<NodeOutput::Noted>& noted) {
  notes_.clear();
  for (const NodeOutput::Noted& one : noted) notes_.push_back(named(one));
  if (const Boot* boot = std::get_if<Boot>(&input)) drop_unknowable(*boot);
  const auto is_removed = [&](const auto& each) { return tables_.instance(each.first) == nullptr; };
  std::erase_if(watched_, is_removed);
  std::erase_if(violations_, is_removed);
  std::set<InstanceId> started;
  NodeInput start;
  if (const Reload* reload = std::get_if<Reload>(&input)) {
    started = add_programs(node.self());
    drop_unknowable(start.emplace<Boot>(Boot{reload->recovered}));
  }
  for (auto watched = watched_.begin(); watched != watched_.end();) {
    const std::optional<ProgramFinding> found =
        look(*watched->second, node, started.contains(watched->first) ? start : input);
    if (!found) {
      ++watched;
      continue;
    }
    ++violations_[watched->first];
    const std::string& trace = tables_.deployment.trace.file;
    log_error_with_data(
        name_, "program " + tables_.instance(watched->first)->name,
        ": " + found->what + (found->place.empty() ? "" : " (" + found->place + ')') + ", on " +
            watched->second->words_of(input) + "; expected " + found->expected + ", found " +
            found->found + "; the program is no longer checked" +
            (trace.empty() ? "" : "; `parley verify trace` reports the same for " + trace));
    watched = watched_.erase(watched);
  }
}

/// Effect: programs are left alone whose log rests on answers that only their component had.
void ProgramGuard::drop_unknowable(const Boot& boot) {
  std::erase_if(watched_, [&](const auto& watched) {
    const auto log = boot.recovered.find(watched.first);
    const bool has_past = log != boot.recovered.end() && last_of(log->second) > LogIndex{};
    if (!has_past || !watched.second->has_external_functions()) return false;
    log_warning(name_, "program " + tables_.instance(watched.first)->name +
                           " is not checked after this restart: the results of its EXTERNAL "
                           "functions before the restart are unknown");
    return true;
  });
}

std::optional<ProgramFinding> ProgramGuard::look(ProgramCheck& watch, const Node& node,
                                                 const NodeInput& input) {
  std::optional<ProgramFinding> found;
  if (const Boot* boot = std::get_if<Boot>(&input)) {
    const auto log = boot->recovered.find(watch.instance());
    const Recovered nothing;
    const Unwrapped own =
        unwrap(log == boot->recovered.end() ? nothing : log->second, watch.instance(), watch.self(),
               static_cast<std::uint32_t>(tables_.deployment.principals.size()));
    found = watch.on_boot(own.recovered, notes_);
  } else {
    found = watch.on_input(input, notes_);
  }
  if (found || !watch.has_notes()) return found;
  const auto* running = dynamic_cast<const RoleMachine*>(node.machine(watch.instance()));
  return running == nullptr ? std::nullopt : watch.compare_variables(running->role());
}

}  // namespace parley
