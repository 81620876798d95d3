// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/control/simulated_controls.h"

#include <algorithm>

namespace parley {

class SimulatedControls::Environment final : public NodeEnvironment {
 public:
  Environment(SimulatedControls& all, PrincipalId node)
      : NodeEnvironment(*all.world_.kernel(node), all.hosts_.service(node)), all_(all) {}

  NodeControl& control() { return control_; }
  const std::optional<Error>& exit_reason() const { return exit_reason_; }
  void on_note(InstanceId instance, std::string_view note) { notes_.emplace(instance, note); }

  // The modelled network has neither connections nor buffers.
  void dial(const PrincipalSet& /*peers*/) override {}
  void flush() override {}
  bool is_linked(PrincipalId peer) const override { return all_.world_.alive(peer); }
  void send(PrincipalId peer, const Frame& frame) override {
    if (exit_reason_) return;
    Bytes bytes;
    append_frame(bytes, frame);
    all_.hosts_.send(self(), peer, [all = &all_, from = self(), peer, bytes] {
      if (!all->nodes_.contains(peer)) return;
      all->hosts_.schedule_on(peer, {}, [=] { all->of(peer).on_frame(from, bytes); });
    });
  }

  // All simulated nodes have matching keys and run the same code.
  bool rejects(PrincipalId /*peer*/, InstanceId /*instance*/) const override { return false; }
  const std::string* code_objection(PrincipalId /*peer*/, InstanceId /*instance*/) const override {
    return nullptr;
  }

  StorageActivity storage() const override {
    const Disk& disk = all_.world_.disk(self());
    const bool is_syncing = disk.synced() != disk.appended();
    return {.syncs = disk.synced(), .is_syncing = is_syncing, .is_idle = !is_syncing};
  }
  std::string directory() const override { return name(self()); }
  bool has_noted(InstanceId instance, std::string_view ending) const override {
    return std::ranges::any_of(notes_, [&](const auto& note) {
      return note.first == instance && note.second.ends_with(ending);
    });
  }
  bool is_starting(InstanceId instance) const override {
    return all_.reconcilers_.reconciler(self()).is_starting(instance);
  }

  void log(LogLevel /*level*/, const std::string& /*message*/) override {}
  void shut_down(const Error& reason) override { exit_reason_ = reason; }

 private:
  SimulatedControls& all_;
  std::set<std::pair<InstanceId, std::string_view>> notes_;
  std::optional<Error> exit_reason_;
  NodeControl control_{*this};
};

SimulatedControls::SimulatedControls(World& world, SimulatedHosts& hosts,
                                     const changes::SimulatedReconcilers& reconcilers)
    : world_(world), hosts_(hosts), reconcilers_(reconcilers) {}

SimulatedControls::~SimulatedControls() = default;

void SimulatedControls::on_booted(PrincipalId node) {
  PARLEY_ASSERT(!nodes_.contains(node));
  nodes_.emplace(node, std::make_unique<Environment>(*this, node));
  of(node).start();
}

void SimulatedControls::on_crashed(PrincipalId node) {
  nodes_.erase(node);
}

void SimulatedControls::on_step(PrincipalId node, const NodeOutput& output) {
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return;
  for (const auto& noted : output.notes)
    found->second->on_note(noted.instance, noted.note.declaration->name);
}

NodeControl& SimulatedControls::of(PrincipalId node) const {
  return nodes_.at(node)->control();
}

std::optional<Error> SimulatedControls::exit_of(PrincipalId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? std::nullopt : found->second->exit_reason();
}

}  // namespace parley
