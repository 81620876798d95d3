// SPDX-License-Identifier: Apache-2.0
#include "apps/service/backup/backup_source.h"

#include <algorithm>

#include "apps/service/admin_action.h"
#include "apps/service/handover/handover_object.h"
#include "apps/service/object_status.h"
#include "core/api/replica_status.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

BackupSource backup_source_of(ObjectService& objects, const ObjectEntry& entry, InstanceId id) {
  const ServiceDriver& driver = objects.driver();
  BackupSource source{id, &entry};
  source.clock_offset = driver.wall_clock() - driver.now();
  if (driver.suspension(id) != nullptr) return source;
  if (const Capabilities& backend = objects.capabilities(entry); !backend.has(Capability::Backup)) {
    source.refusal = backend.refusal(Capability::Backup) + "; export it instead";
    return source;
  }
  const ReplicaSupervisor* const supervisor = objects.supervisor_of(id);
  if (supervisor == nullptr || supervisor->engine().marks() == nullptr) {
    source.refusal = "its backend keeps no single log; export it instead";
    return source;
  }
  const AgreedClock* const clock = supervisor->clock();
  if (clock != nullptr && clock->source() >= TimeSource::Holdover)
    source.clock_offset = clock->time_at({});
  source.has_timestamps = objects.target(id).takes_stamps();
  source.has_actions = keeps_actions(objects.target(id).commands());
  const SessionObject* const state = supervisor->engine().committed_state();
  if (state == nullptr || state->marks() == nullptr) {
    source.refusal = "its backend does not show its committed state; export it instead";
  } else if (handover_stage(*state) <= HandoverStage::Sealed) {
    source.state = state;
    if (const auto* reporter = dynamic_cast<const ReplicaReporter*>(backend_in(driver.machine(id))))
      source.entries = reporter->replica_status().committed;
  }
  return source;
}

}  // namespace

std::map<std::string, BackupSource> backup_sources(ObjectService& objects,
                                                   const BackupSettings& settings) {
  const auto selects = [](const std::vector<std::string>& names, const std::string& name) {
    return names.empty() || std::ranges::contains(names, name);
  };
  const Deployment& deployment = objects.tables().deployment;
  std::map<std::string, BackupSource> sources;
  if (!selects(settings.nodes, deployment.principals[objects.self().value].name)) return sources;
  for (const ObjectEntry& entry : deployment.objects) {
    const std::string name{base_name(entry.name)};
    if (!selects(settings.objects, name) || !entry.hosts().contains(objects.self()) ||
        !objects.follows_log(entry.instance))
      continue;
    // A replica of the source may lag behind the opening of its successor.
    const BackupSource found = backup_source_of(objects, entry, entry.instance);
    BackupSource& chosen = sources[name];
    if (std::pair{found.state != nullptr, found.instance} >
        std::pair{chosen.state != nullptr, chosen.instance})
      chosen = found;
  }
  return sources;
}

}  // namespace parley
