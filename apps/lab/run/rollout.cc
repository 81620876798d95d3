// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/workloads.h"

namespace parley {
namespace {

class Rollout final : public Workload {
 public:
  Rollout(RunContext& run, StepListener* listener) : run_(run), listener_(listener) {
    for (std::size_t version = 1; version < settings().size(); ++version) {
      const std::size_t first = order_.size();
      for (std::uint32_t node = 0; node < run.world.nodes_count(); ++node) {
        order_.push_back(PrincipalId{node});
        std::swap(order_.back(), order_[first + prng_.below(node + 1)]);
      }
    }
    pause_ = std::max<Duration>(
        run.ticks(run.plan.hurt_ticks) / static_cast<std::int64_t>(order_.size() + 1), 1ms);
  }

  void begin() override {
    if (disturbs())
      run_.hosts.schedule(pause_ - draw_up_to(prng_, pause_ / 2), [this] { advance(); });
  }
  bool disturbs() const override { return next_ < order_.size(); }
  std::string unfinished() const override {
    return disturbs() ? " the reload of " + run_.name(order_[next_]) + " (" + refusal_ + ')' : "";
  }

 private:
  const std::vector<DeploymentVersion>& settings() const {
    return run_.nodes.tables().sources().settings;
  }

  void advance() {
    const PrincipalId node = order_[next_];
    const std::size_t version = 1 + next_ / run_.world.nodes_count();
    if (const Status taken = run_.nodes.reload(node, version); !taken) {
      refusal_ = taken.error().message;
    } else {
      ++next_;
      if (listener_ != nullptr)
        listener_->on_deployed(node, settings()[version].tables->deployment);
    }
    begin();
  }

  RunContext& run_;
  StepListener* listener_;
  Prng prng_{run_.seed ^ 0x726F6C6C};
  std::vector<PrincipalId> order_;  ///< Each node once for each version after the first.
  std::size_t next_ = 0;
  Duration pause_{};
  std::string refusal_;
};

}  // namespace

std::unique_ptr<Workload> make_rollout(RunContext& run, StepListener* listener) {
  return std::make_unique<Rollout>(run, listener);
}

}  // namespace parley
