// SPDX-License-Identifier: Apache-2.0
//
// A store on three nodes, a fourth that stands by, and an Oracle. Two members are lost for good,
// one after the other: should the fourth not be a member by then, nothing would ever be written.
#include <gtest/gtest.h>

#include "apps/checkers/refinement/refinement_watch.h"
#include "apps/lab/world/injector.h"
#include "apps/lab/world/keys.h"
#include "apps/lab/world/processes.h"
#include "core/kernel/clock_drift.h"
#include "tests/fixtures/finished_callers.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley::standby_test {
namespace {

constexpr std::uint32_t hurt_ticks = 4'000;  ///< Around each loss.
constexpr std::uint32_t first_hurt = 4'000;  ///< Whoever is lost has been there.
constexpr std::uint32_t second_hurt = 24'000;
constexpr std::uint32_t healed = second_hurt + 2 * hurt_ticks;
constexpr Duration patience = 120s;

/// Every class of faults while a member is lost, and none between.
std::vector<FaultPlan> faults() {
  std::vector<FaultPlan> all;
  for (const std::uint32_t from : {first_hurt, second_hurt}) {
    for (FaultPlan fault : default_plan().faults) {
      fault.ticks = {from, from + hurt_ticks};
      fault.every_ticks = 400;
      fault.lasts_ticks = {10, 1'500};
      all.push_back(fault);
    }
  }
  return all;
}

Plan calls() {
  Plan plan;
  for (const std::uint32_t from : {first_hurt, second_hurt}) {
    plan.workloads.push_back(
        {.asking = Asking::Call, .object = "kv", .ticks = {from, from + hurt_ticks}});
  }
  return plan;
}

class Losses final : public WorldObserver {
 public:
  Losses(const Tables& tables, std::uint64_t seed)
      : tables_(tables),
        keys_(tables),
        prng_(seed),
        lost_(draw_members()),
        refinement_(tables),
        world_(
            {.nodes_count = static_cast<std::uint32_t>(tables.deployment.principals.size()),
             .seed = seed,
             .digest = false},
            [this](PrincipalId self, Chooser& chooser) {
              return std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
            },
            *this),
        injector_(world_, {.faults = faults(),
                           .seed = seed,
                           .hurt_ticks = healed,
                           .drift_bound_ppm = clock_drift_max_ppm(tables.deployment),
                           .crashable = others()}),
        processes_(world_, tables, calls(), seed) {}

  void run() {
    for (std::uint32_t node = 0; node < world_.nodes_count(); ++node)
      world_.boot(PrincipalId{node});
    set_alarm(first_hurt + prng_.below(hurt_ticks), What::Lose, lost_.front());
    set_alarm(second_hurt + prng_.below(hurt_ticks), What::Lose, lost_.back());
    set_alarm(healed, What::Heal);
    injector_.begin();
    processes_.begin();
    world_.run(patience);
    EXPECT_TRUE(processes_.all_done()) << processes_.unfinished();
    const auto judged = processes_.judge();
    EXPECT_FALSE(judged.violation) << judged.violation->message;
  }

  void on_alarm(std::uint64_t token) override {
    const Alarm alarm = Alarm::of(token);
    if (alarm.owner == Alarm::Owner::Injector) return injector_.on_alarm(alarm);
    if (alarm.owner == Alarm::Owner::Processes) return processes_.on_alarm(alarm);
    if (static_cast<What>(alarm.what) == What::Heal) return processes_.on_healed();
    world_.crash(PrincipalId{alarm.detail}, true);
  }
  void on_durable(PrincipalId node, const NodeOutput& output) override {
    refinement_.on_decides(output.decides);
    const auto violation = refinement_.on_notes(node, output.notes);
    EXPECT_FALSE(violation) << violation->invariant << ": " << violation->message;
    if (violation) world_.stop();
  }
  void on_released(PrincipalId /*node*/, const NodeOutput& output) override {
    for (const NodeOutput::Replied& reply : output.replies) processes_.on_reply(reply);
    if (processes_.all_done()) world_.stop();
  }
  void on_crashed(PrincipalId node) override {
    refinement_.on_restart(node);
    processes_.on_crashed(node);
  }

 private:
  enum class What : std::uint8_t { Lose, Heal };

  /// Two of those that the store begins with.
  std::vector<PrincipalId> draw_members() {
    std::vector<PrincipalId> members = tables_.instance("kv")->membership->order;
    members.erase(members.begin() + static_cast<std::ptrdiff_t>(prng_.below(members.size())));
    if (prng_.below(2) == 0) std::swap(members.front(), members.back());
    return members;
  }
  /// They may crash, and come back.
  PrincipalSet others() const {
    return tables_.instance("oracle")->hosts - PrincipalSet{lost_.front(), lost_.back()};
  }
  void set_alarm(std::uint64_t tick, What what, PrincipalId node = {}) {
    const Alarm alarm{.what = static_cast<std::uint8_t>(what), .detail = node.value};
    world_.alarm(1ms * static_cast<std::int64_t>(tick), alarm.token());
  }

  const Tables& tables_;
  SimulatedKeys keys_;
  Prng prng_;
  std::vector<PrincipalId> lost_;
  RefinementWatch refinement_;
  World world_;
  Injector injector_;
  Processes processes_;
};

TEST(StandbyTest, ItTakesThePlaceOfAMemberThatIsLost) {
  const SimulatedDeployment lab{"standby.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  for (std::uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Losses{lab.simulator->tables(), seed}.run();
  }
}

// Goal: members come and go, also those that people ask for, and some are only away for long; the
// store serves all the while, and its members change by the rules.
TEST(StandbyTest, WhoWasAwayForLongStandsBy) {
  const SimulatedDeployment lab{"standby.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  Plan plan = default_plan();
  plan.hurt_ticks = 12'000;
  for (FaultPlan& fault : plan.faults) {
    fault.every_ticks = 2'000;
    fault.lasts_ticks = {50, 6'000};
  }
  CampaignReport report;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) report.add(lab.simulator->run(plan, seed));
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << run.seed << ": " << run.violation->invariant << ": " << run.violation->message;
  }
  expect_finished_callers(report);
  EXPECT_GT(report.notes["engine_members_replaced"], 0u);
}

}  // namespace
}  // namespace parley::standby_test
