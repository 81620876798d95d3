// SPDX-License-Identifier: Apache-2.0
//
// Components that run CoordinatedPhases, and whether they keep to it: nobody enters phase k + 1
// while a full member is not in phase k.
#pragma once

#include "tests/experiments/large_hierarchy.h"

namespace parley {

class PhasesApplications final : public Applications {
 public:
  void prepare(std::uint32_t components, std::uint32_t /*shards*/) override {
    phases_.assign(components, 0);
  }
  void begin(const Occasion& occasion) override { phases_[occasion.component] = 0; }
  void call(const Occasion& occasion, std::uint16_t /*method*/, ByteView arguments) override;
  void observe(const LargeHierarchy& world) override;

  /// Entered by the slowest full member since figures were forgotten.
  std::uint64_t phases() const { return std::max(slowest_, before_) - before_; }
  /// Ticks from one phase of that member to the next: the mean. 0: it entered none.
  double phase_time() const {
    const auto time = static_cast<double>(entered_at_ - before_at_);
    return phases() == 0 ? 0 : time / static_cast<double>(phases());
  }
  std::uint64_t violations() const { return violations_; }
  /// The longest time without a phase, in ticks.
  std::uint64_t longest_phase() const { return longest_; }
  void forget_figures();

 private:
  std::vector<std::uint32_t> phases_{};  ///< Of the first protocol, by component.
  std::uint64_t slowest_ = 0;
  std::uint64_t before_ = 0;
  std::uint64_t before_at_ = 0;
  std::uint64_t violations_ = 0;
  std::uint64_t entered_at_ = 0;
  std::uint64_t longest_ = 0;
};

}  // namespace parley
