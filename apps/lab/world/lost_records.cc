// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/lost_records.h"

#include <algorithm>

#include "apps/control/start/node_start.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/recovery/policy.h"

namespace parley {

bool LostRecords::are_repairable(const Tables& tables, PrincipalId node) {
  const auto objects = recovery::guarded_objects(tables, node);
  return !objects.empty() && std::ranges::all_of(objects, [&](const InstanceRoute* route) {
    return repairs_gaps_in(tables, node, route->store.name);
  });
}

LostRecords::LostRecords(Disk& disk, const Tables& tables, PrincipalId node, Prng& prng) {
  std::map<InstanceId, Recovered> logs = disk.recover();
  const SharedBytes lost = wrap({}, {});
  Records emptied;
  for (const InstanceRoute* route : recovery::guarded_objects(tables, node)) {
    const std::vector<Recovered::Record>& records = logs[route->id].records;
    for (std::uint64_t left = 1 + prng.below(2); left > 0 && !records.empty(); --left) {
      // The last records have the fewest copies.
      const std::size_t range =
          prng.below(2) == 0 ? std::min<std::size_t>(3, records.size()) : records.size();
      const Recovered::Record& record = records[records.size() - 1 - prng.below(range)];
      originals_[{route->id, record.index}] = SharedBytes{record.bytes};
      emptied[{route->id, record.index}] = lost;
    }
  }
  overwrite(disk, emptied, {{guard_instance, {Append{lost}}}});
}

bool LostRecords::remain_on(const Disk& disk) const {
  std::map<InstanceId, Recovered> logs = disk.recover();
  return std::ranges::any_of(originals_, [&](const auto& each) {
    return each.first.second > logs[each.first.first].snapshot_index;
  });
}

void LostRecords::put_back(Disk& disk) const {
  overwrite(disk, originals_, {});
}

void LostRecords::overwrite(Disk& disk, const Records& records, std::vector<StoreChange> changes) {
  for (const auto& [instance, log] : disk.recover()) {
    bool rewrites = false;
    for (const Recovered::Record& record : log.records) {
      const auto found = records.find({instance, record.index});
      if (found != records.end() && !std::exchange(rewrites, true))
        changes.push_back({instance, {TruncateSuffix{record.index}}});
      if (rewrites)
        changes.push_back(
            {instance,
             {Append{found == records.end() ? SharedBytes{record.bytes} : found->second}}});
    }
  }
  const DataLoss loss = std::max(disk.loss(), DataLoss::LastAppend);
  disk.append(std::move(changes));
  disk.sync(disk.appended());
  disk.report(loss);
}

}  // namespace parley
