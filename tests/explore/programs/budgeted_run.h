// SPDX-License-Identifier: Apache-2.0
//
// One simulated run of a deployed program on real nodes, within the budgets and the values of its
// model. Frames are lost, duplicated and reordered, and nodes crash with unsynced or torn writes.
// The result is the sequence of durable events, cut before the first timeout beyond the budget, or
// where a Byzantine node uses a value that the model does not have.
#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "apps/lab/byzantine/byzantine_node.h"
#include "apps/lab/check/values_of.h"
#include "apps/lab/world/durable_events.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/played_roles.h"
#include "tests/explore/programs/node_values.h"
#include "tests/fixtures/deployed_program.h"

namespace parley::testing {

struct RunStep {
  PrincipalId node{};
  std::optional<RoleEvent> event{};  ///< nullopt: a crash.
};

/// The role and position of a transition. A node numbers those of all its roles consecutively.
inline mommie::PlayedRoles::Origin transition_of(const mommie::check::Instance& model,
                                                 PrincipalId node, std::uint32_t number) {
  for (const std::uint32_t role : model.roles[node.value]) {
    const auto count = static_cast<std::uint32_t>(model.program->roles[role].transitions.size());
    if (number < count) return {role, number};
    number -= count;
  }
  return {mommie::nowhere, number};
}

enum class RunFaults : std::uint8_t {
  None,
  Modelled,
  LostLogs,    ///< A seeded difference: a restarted node finds an empty disk.
  LostFrames,  ///< A seeded difference: no frame ever arrives.
};

class BudgetedRun final : private WorldObserver {
 public:
  BudgetedRun(const DeployedProgram& deployed, std::uint64_t seed, RunFaults faults)
      : beginning(seed % deployed.model->faulty.size()),
        byzantine(deployed.model->faulty[beginning].byzantine),
        model_(*deployed.model),
        faults_(faults),
        prng_(seed),
        tables_(tables_of(deployed, prng_.below(2) == 0)),
        instance_(tables_->instances.front().id),
        events_(instance_, model_.members_count()),
        is_up_(model_.members_count()),
        world_(
            {.nodes_count = model_.members_count(),
             .seed = prng_.next(),
             .network = {.loss = share(), .duplicate = share(), .reorder = share()},
             .digest = false,
             .observe_steps = true},
            [this](PrincipalId self, Chooser& chooser) -> std::unique_ptr<SimulatedNode> {
              if (byzantine.contains(self))
                return std::make_unique<ByzantineNode>(*coalition_, *plain_tables_, self,
                                                       keys_.of(self), chooser);
              return std::make_unique<KernelNode>(*tables_, self, keys_.of(self), chooser);
            },
            *this) {
    if (!byzantine.empty()) form_coalition(deployed);
    run();
  }

  std::size_t beginning;  ///< The number of the model's initial state.
  PrincipalSet byzantine;
  std::uint64_t lies = 0;  ///< Records that Byzantine nodes signed.
  std::vector<RunStep> steps;
  bool is_quiet = false;     ///< The run was not cut, and nothing more will happen.
  std::uint64_t undone = 0;  ///< Firings that a crash undid.

 private:
  static constexpr std::size_t steps_max = 120;
  static constexpr std::uint64_t node_steps_max = 10'000;

  /// With `compacts`, nodes replace their logs with snapshots all the time.
  static std::shared_ptr<const Tables> tables_of(const DeployedProgram& deployed, bool compacts) {
    RoleEngines engines = recording_engines({DeployedProgram::instance_name});
    if (compacts) {
      engines.program = [](RoleSpec spec) {
        spec.snapshot_after = 1;
        return run_recorded_role(std::move(spec));
      };
    }
    return make_lab_tables(deployed.deployment, deployed.catalogue, &stand_in_hash, engines)
        .value();
  }
  std::uint32_t share() {
    if (faults_ == RunFaults::LostFrames) return 1'000'000;
    return faults_ == RunFaults::None ? 0 : static_cast<std::uint32_t>(prng_.below(3)) * 150'000;
  }

  void form_coalition(const DeployedProgram& deployed) {
    plain_tables_ =
        make_lab_tables(deployed.deployment, deployed.catalogue, &stand_in_hash, {}).value();
    targets_.emplace(*plain_tables_, std::map<std::string, std::string>{});
    const std::array others{Behaviour::Invent, Behaviour::ForgeCertificates, Behaviour::Withhold,
                            Behaviour::Twins};
    coalition_.emplace(Coalition::Setting{
        .tables = *plain_tables_,
        .keys = keys_,
        .targets = *targets_,
        .members = byzantine,
        .behaviours = {Behaviour::Equivocate, others[prng_.below(others.size())]},
        .seed = prng_.next(),
        .now = [this] { return world_.now(); },
        .on_signed =
            [this](InstanceId, PrincipalId, StatementType type, ByteView record) {
              if (!values_.cover(type, record)) cut();
              if (!is_cut_) ++lies;
            }});
  }
  void cut() {
    is_cut_ = true;
    world_.stop();
  }

  void run() {
    // Syncs and deliveries take about a millisecond, and retransmissions and timers a hundred.
    const Duration period = 4ms * (std::int64_t{1} << prng_.below(7));
    const auto some_time = [&] { return Duration{prng_.between(0, period.count())}; };
    for (std::uint32_t member = 0; member < model_.members_count(); ++member) {
      world_.boot(PrincipalId{member});
      std::uint16_t ports_before = 0;
      for (const std::uint32_t role : model_.roles[member]) {
        const auto ports = static_cast<std::uint16_t>(model_.inputs[role].size());
        for (std::uint16_t port = 0; port < ports; ++port) {
          for (std::int64_t i = 0; i < model_.inputs[role][port]; ++i) {
            at(some_time(), [=, this] { offer(PrincipalId{member}, role, port, ports_before); });
          }
        }
        ports_before += ports;
      }
    }
    for (std::int64_t i = 0; i < model_.crashes; ++i) {
      const PrincipalId node{static_cast<std::uint32_t>(prng_.below(model_.members_count()))};
      const Duration down = some_time();
      at(some_time(), [=, this] { crash(node, down); });
    }
    world_.run(period * 2);
    if (faults_ != RunFaults::LostFrames) world_.network().setting.loss = 0;
    byzantine.for_each([&](PrincipalId node) { world_.crash(node, false); });
    if (!is_cut_) world_.run(world_.now() + 8s);
    is_quiet = !is_cut_ && !events_.is_busy(world_) && world_.now() - last_event_ > 4s;
  }

  void at(Duration time, std::function<void()> action) {
    world_.alarm(time, actions_.size());
    actions_.push_back(std::move(action));
  }
  void on_alarm(std::uint64_t token) override { actions_[token](); }

  /// `ports_before` counts the inputs of the node's earlier roles.
  void offer(PrincipalId node, std::uint32_t role, std::uint16_t port, std::uint16_t ports_before) {
    if (!world_.alive(node)) return;
    const std::vector<mommie::Slot>& parameters =
        model_.program->roles[role].inputs[port].parameters;
    mommie::Value::List arguments;
    for (const mommie::Slot& parameter : parameters) {
      const mommie::Value::List values = mommie::check::values_of(model_, parameter.type).value();
      arguments.push_back(
          on_node(*model_.program, parameter.type, values[prng_.below(values.size())]));
    }
    world_.submit(node, instance_, RequestId{++requests_},
                  PortId{static_cast<std::uint16_t>(ports_before + port)},
                  SharedBytes{mommie::encode_values(*model_.program, parameters, arguments)});
  }
  void crash(PrincipalId node, Duration down) {
    if (!world_.alive(node) || byzantine.contains(node)) return;
    world_.crash(node, prng_.below(2) == 0);
    if (faults_ == RunFaults::LostLogs) world_.disk(node) = Disk{};
    at(world_.now() + down, [node, this] { world_.restart(node); });
  }

  void on_step(PrincipalId node, const NodeInput& /*input*/,
               const std::vector<std::uint64_t>& /*chosen*/,
               const NodeOutput& /*output*/) override {
    // Timers without a delay can keep a program busy for ever, while no time passes.
    if (world_.node_steps() > node_steps_max) cut();
    if (!byzantine.contains(node)) events_.on_step(world_, node);
  }
  void on_step_durable(PrincipalId node) override {
    if (byzantine.contains(node)) return;
    for (RoleEvent& event : events_.on_step_durable(node)) {
      is_up_[node.value] = true;
      last_event_ = world_.now();
      if (steps.size() == steps_max || exceeds_timeouts(node, event)) cut();
      for (const RoleEvent::Published& one : event.published) {
        if (coalition_) values_.reveal(one.type, one.record);
      }
      if (!is_cut_) steps.push_back({node, std::move(event)});
    }
  }
  /// An incarnation whose start was undone never existed.
  void on_crashed(PrincipalId node) override {
    undone += events_.on_crashed(node);
    if (is_up_[node.value] && !is_cut_) steps.push_back({node, std::nullopt});
    is_up_[node.value] = false;
  }

  bool exceeds_timeouts(PrincipalId node, const RoleEvent& event) {
    if (!event.transition) return false;
    const auto [role, index] = transition_of(model_, node, *event.transition);
    const mommie::Transition& fired = model_.program->roles[role].transitions[index];
    return fired.trigger == mommie::TriggerForm::Timeout &&
           ++timeouts_[{node, role, fired.event}] > model_.timeouts[role][fired.event];
  }

  const mommie::check::Instance& model_;
  RunFaults faults_;
  Prng prng_;
  std::shared_ptr<const Tables> tables_;
  InstanceId instance_;
  SimulatedKeys keys_{*tables_};
  AssumedValues values_{model_};
  std::shared_ptr<const Tables> plain_tables_;  ///< For Byzantine nodes, which record nothing.
  std::optional<ByzantineTargets> targets_;
  std::optional<Coalition> coalition_;
  DurableEvents events_;
  std::vector<bool> is_up_;
  World world_;
  std::deque<std::function<void()>> actions_;  ///< By the token of their alarm.
  std::map<std::tuple<PrincipalId, std::uint32_t, std::uint32_t>, std::int64_t> timeouts_;
  std::uint64_t requests_ = 0;
  Duration last_event_{};
  bool is_cut_ = false;
};

}  // namespace parley::testing
