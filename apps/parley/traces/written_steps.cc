// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/traces/written_steps.h"

#include <algorithm>
#include <utility>

#include "core/kernel/log_entry.h"

namespace parley {

void WrittenSteps::on_append(std::uint64_t step, InstanceId instance, std::uint64_t records,
                             bool blocks) {
  written_.push_back({step, instance, last_[instance] += records, blocks});
}

std::uint64_t WrittenSteps::begin_life(const Boot& boot) {
  std::map<InstanceId, std::uint64_t> kept;
  for (const auto& [instance, log] : boot.recovered) kept[instance] = last_of(log).value;
  is_incomplete_ = std::any_of(kept.begin(), kept.end(),
                               [&](const auto& log) { return log.second > last_[log.first]; });
  const auto lost = std::find_if(written_.begin(), written_.end(), [&](const Written& step) {
    return step.blocks && step.last > kept[step.instance];
  });
  const std::uint64_t first = lost == written_.end() ? none : lost->step;
  last_ = std::move(kept);
  written_.clear();
  return first;
}

}  // namespace parley
