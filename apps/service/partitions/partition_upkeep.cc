// SPDX-License-Identifier: Apache-2.0
#include "apps/service/partitions/partition_upkeep.h"

#include "core/objects/engine.h"

namespace parley {
namespace {

constexpr Duration upkeep_interval = 100ms;
constexpr Duration upkeep_timeout = 1s;

}  // namespace

std::unique_ptr<PartitionUpkeep> PartitionUpkeep::of(ReplicaSupervisor& supervisor,
                                                     ServiceDriver& driver, const Tables& tables) {
  if (dynamic_cast<const PartitionedBackend*>(&supervisor.engine().backend()) == nullptr)
    return nullptr;
  const Object& initial = *tables.initial_state(supervisor.route().id);
  return std::make_unique<PartitionUpkeep>(supervisor, driver,
                                           dynamic_cast<const SessionObject&>(initial));
}

const PartitionedBackend& PartitionUpkeep::backend() const {
  return dynamic_cast<const PartitionedBackend&>(supervisor_.engine().backend());
}

void PartitionUpkeep::poll() {
  if (import_ != nullptr && !import_->poll()) import_.reset();
  const ObjectEngine& engine = supervisor_.engine();
  const Duration now = driver_.now();
  if (!engine.settings() || now < next_upkeep_at_) return;
  next_upkeep_at_ = now + upkeep_interval;
  std::uint32_t version = engine.cluster_version();
  const auto snapshot = version < engine.offered_version()
                            ? backend().local_state(SessionPartitions::sessions_partition)
                            : std::nullopt;
  announcements_ = snapshot ? rules_.restored(*snapshot) : nullptr;
  if (announcements_ != nullptr) version = std::max(version, announcements_->settings().version());
  is_upgraded_ = is_upgraded_ || version >= cluster_version_waits;
  const AgreedClock* const clock = supervisor_.clock();
  const bool has_time = clock != nullptr && clock->source() != TimeSource::Unknown &&
                        clock->source() != TimeSource::Provisional;
  const Upkeep upkeep{static_cast<std::uint64_t>(now / 1ms), has_time ? supervisor_.stamp_ms() : 0,
                      is_upgraded_, supervisor_.route().hosts};
  driver_.request(supervisor_.route().id, port_upkeep, encode(upkeep), upkeep_timeout,
                  [](const std::optional<SharedBytes>&) {});
}

void PartitionUpkeep::import_piece(ObjectService& objects, const StatePiece& piece,
                                   const BranchAnswered& answered) {
  if (import_ == nullptr)
    import_ = std::make_shared<PartitionImport>(objects, supervisor_.route().id, *this);
  import_->take(piece, answered);
}

}  // namespace parley
