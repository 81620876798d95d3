// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/host_environment.h"
#include "apps/control/revision/library_pins.h"
#include "apps/host/storage/log_mirror.h"
#include "core/loader/elf_note.h"
#include "core/loader/plugin_file.h"
#include "core/loader/sha256.h"

#include <algorithm>

namespace parley {

bool HostEnvironment::rejects(PrincipalId peer, InstanceId instance) const {
  return parts_.driver.rejected_peers().contains(peer, instance, SteadyClock::now());
}

StorageActivity HostEnvironment::storage() const {
  const auto* const reserve = parts_.stores.reserve();
  const std::uint64_t syncs = parts_.driver.statistics().commit_seconds.count();
  return {.syncs = syncs,
          .syncs_needed = syncs + (parts_.driver.syncing() ? 2 : 1),
          .is_syncing = parts_.driver.syncing(),
          .is_idle = parts_.driver.idle(),
          .has_failed = parts_.driver.has_failed(),
          .awaited = reserve == nullptr ? nullptr : reserve->awaited(),
          .is_durable = parts_.stores.durable()};
}

Result<Recovered> HostEnvironment::read_log(InstanceId instance) {
  const std::vector<StoreChange>& waiting = parts_.driver.await_store();
  Result<Recovered> log = parts_.stores.read_log(instance);
  for (const StoreChange& change : waiting) {
    if (log && change.instance == instance) apply_change(change.persist, *log);
  }
  return log;
}

void HostEnvironment::read_earlier_log(const FilePath& folder, const ObjectEntry& object,
                                       InstanceId instance,
                                       const std::function<void(Recovered)>& use) {
  const StoreFactory& factory = *tables().catalogue->store(object.store.name);
  const FilePath place = folder / object.store.name;
  if (!place.is_directory()) return;
  const std::filesystem::path path = place.string();
  // Opening any other store would cut bytes that a salvage may want.
  const Result<StoreReport> report = factory.inspect(path, object.store.config);
  if (!report || report->condition != StoreReport::Condition::Intact) return;
  const Result<std::unique_ptr<Store>> store = factory.open(path, object.store.config);
  if (!store) return;
  const bool is_streamed =
      (tables().backend_guarantees(object) & PARLEY_GUARANTEE_STREAMS_RECOVERY) != 0;
  Result<Recovered> log =
      is_streamed ? (*store)->recover_as_stream(instance) : (*store)->recover(instance);
  if (log) use(std::move(*log));
}

std::string HostEnvironment::machine_code_of(const Plugin& plugin) const {
  // The machine code of the plugin's own file says nothing about its libraries.
  if (revision::without_libraries(plugin.build) != plugin.build) return plugin.build;
  const auto read = read_plugin_file(plugin.file);
  const Bytes* const file = std::get_if<Bytes>(&read);
  const bool is_unchanged = file != nullptr && plugin.build.contains(to_hex(sha256(*file).bytes));
  return is_unchanged ? digest_of_machine_code(*file) : plugin.build;
}

bool HostEnvironment::has_noted(InstanceId instance, std::string_view ending) const {
  return std::ranges::any_of(parts_.driver.statistics().notes, [&](const auto& count) {
    const auto& [source, note] = count.first;
    return source == instance && std::string_view{note->name}.ends_with(ending);
  });
}

bool HostEnvironment::restart() {
  if (parts_.restart) parts_.restart();
  return parts_.restart != nullptr;
}

}  // namespace parley
