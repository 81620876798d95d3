// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/store_upgrade.h"

#include "apps/host/storage/log_mirror.h"
#include "apps/host/storage/repairable_store.h"

namespace parley {

Status upgrade_store(std::unique_ptr<Store>& store, const StoreFactory& next,
                     const std::filesystem::path& place, const Config& config,
                     const std::vector<InstanceId>& logs) {
  if (auto* const durable = dynamic_cast<RepairableStore*>(store.get()))
    return durable->reopen_with(next);
  Result<std::unique_ptr<Store>> opened = next.open(place, config);
  if (!opened) return opened.error();
  for (const InstanceId instance : logs) {
    const Result<Recovered> log = store->recover(instance);
    const Result<Recovered> empty = (*opened)->recover(instance);
    if (!log || !empty) return (log ? empty : log).error();
    if (Status copied = (*opened)->append(changes_of(instance, *log)); !copied) return copied;
  }
  if (Status synced = (*opened)->sync(); !synced) return synced;
  store = std::move(*opened);
  return {};
}

}  // namespace parley
