// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/dapp_meters.h"

#include "apps/host/languages/languages.h"
#include "apps/host/os/log.h"
#include "apps/host/os/metrics.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

/// The position in DAppMeters::outcomes.
std::size_t outcome_position(CallResultKind kind) {
  if (kind == CallResultKind::Ok) return 0;
  if (kind == CallResultKind::Refused) return 1;
  return kind == CallResultKind::Unknown ? 3 : 2;
}

}  // namespace

void DAppMeters::watch(const Tables& tables, const Node& node) {
  node_name_ = tables.deployment.principals[node.self().value].name;
  std::erase_if(watched_, [&](const auto& each) { return node.suspension(each.first) != nullptr; });
  for (const DAppEntry& entry : tables.deployment.dapps) {
    const InstanceId id = entry.instance;
    if (watched_.contains(id)) continue;
    std::unique_ptr<const DAppView> view = loaded_languages().view_of_dapp(node.machine(id));
    if (view == nullptr || !entry.hosts.contains(node.self())) continue;
    Watched& watched = watched_[id] = {.name = entry.name, .view = std::move(view)};
    watched.procedures = watched.view->procedures();
    watched.calls.resize(watched.procedures.size());
  }
}

void DAppMeters::on_notes(const std::vector<NodeOutput::Noted>& notes) {
  if (watched_.empty()) return;
  for (const auto& [instance, note] : notes) {
    const auto found = watched_.find(instance);
    if (found == watched_.end()) continue;
    Watched& watched = found->second;
    if (const std::optional<CallResultKind> outcome = watched.view->outcome_in(note)) {
      ++watched.calls[note.values[0]][outcome_position(*outcome)];
    } else if (watched.view->is_error(note)) {
      log_error_in(watched, note);
    }
  }
}

/// Logs the 1st, 2nd, 4th, ... error at each place.
void DAppMeters::log_error_in(Watched& watched, const Note& note) const {
  const std::uint64_t count = ++watched.errors[{note.values[1], note.values[2]}];
  if (!worth_saying(count)) return;
  log_warning(node_name_, "DApp " + watched.name + ": procedure " +
                              watched.procedures[note.values[0]] +
                              " was stopped: " + watched.view->describe_error(note) + " (" +
                              quantity(count, "time") + " so far)");
}

void DAppMeters::add_metrics(MetricsText& out) const {
  for (const auto& [id, watched] : watched_) {
    const std::vector<std::string>& procedures = watched.procedures;
    for (std::size_t procedure = 0; procedure < procedures.size(); ++procedure) {
      for (std::size_t outcome = 0; outcome < outcomes.size(); ++outcome) {
        out.counter("parley_dapp_calls_total", "Calls of a DApp's procedures, by outcome.",
                    {{"instance", watched.name},
                     {"procedure", procedures[procedure]},
                     {"outcome", outcomes[outcome]}},
                    static_cast<double>(watched.calls[procedure][outcome]));
      }
    }
  }
  for (const auto& [id, watched] : watched_) {
    out.gauge("parley_dapp_running_calls", "Procedures that are running on this node.",
              {{"instance", watched.name}}, static_cast<double>(watched.view->running_count()));
  }
}

}  // namespace parley
