// SPDX-License-Identifier: Apache-2.0
#include "apps/service/backup/backup_source.h"

#include <algorithm>

#include "core/objects/engine.h"

namespace parley {
namespace {

BackupSource backup_source_of(ObjectService& objects, const ObjectEntry& entry, InstanceId id) {
  const ServiceDriver& driver = objects.driver();
  BackupSource source{id, &entry};
  source.clock_offset = driver.wall_clock() - driver.now();
  if (driver.suspension(id) != nullptr) return source;
  const ReplicaSupervisor* const supervisor = objects.supervisor_of(id);
  if (supervisor == nullptr || supervisor->engine().marks() == nullptr) {
    source.refusal = "its backend keeps no single log; export it instead";
    return source;
  }
  const AgreedClock* const clock = supervisor->clock();
  if (clock != nullptr && clock->source() >= TimeSource::Holdover)
    source.clock_offset = clock->time_at({});
  source.has_timestamps = objects.target(id).commands() != nullptr;
  const SessionObject* const state = supervisor->engine().committed_state();
  if (state == nullptr || state->marks() == nullptr) {
    source.refusal = "its backend does not show its committed state; export it instead";
  } else {
    source.state = state;
  }
  return source;
}

}  // namespace

std::map<std::string, BackupSource> backup_sources(ObjectService& objects,
                                                   const BackupSettings& settings) {
  const auto selects = [](const std::vector<std::string>& names, const std::string& name) {
    return names.empty() || std::ranges::count(names, name) > 0;
  };
  const Deployment& deployment = objects.tables().deployment;
  std::map<std::string, BackupSource> sources;
  if (!selects(settings.nodes, deployment.principals[objects.self().value].name)) return sources;
  for (const ObjectEntry& entry : deployment.objects) {
    if (!selects(settings.objects, entry.name) || !entry.hosts().contains(objects.self())) continue;
    const InstanceId id = objects.tables().instance(entry.name)->id;
    if (objects.follows_log(id)) sources[entry.name] = backup_source_of(objects, entry, id);
  }
  return sources;
}

}  // namespace parley
