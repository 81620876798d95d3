// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/storage_faults.h"

#include <fmt/format.h>

#include <thread>
#include <utility>

#include "tests/torture/disk_damage.h"

namespace parley::torture {
namespace {

constexpr int refusal_status = 74;
/// Peers need a second to durably record a node's latest start.
constexpr std::chrono::milliseconds backup_age_min{1'500};

}  // namespace

void StorageFaults::give_up(const std::string& finding) {
  cluster_.note(finding);
  exhausted_ = true;
}

bool StorageFaults::await_all_ready(const std::atomic<bool>& stopping) {
  for (std::size_t node = 0; node < cluster_.size(); ++node) {
    const Cluster::Readiness found = cluster_.await_ready(node, stopping);
    if (found.ready) continue;
    if (!stopping) give_up("before a storage fault: " + cluster_.describe(node, found));
    if (found.status) cluster_.start(node);
    return false;
  }
  return true;
}

void StorageFaults::stop(std::size_t node) {
  prng_.below(2) == 0 ? cluster_.kill(node) : cluster_.stop(node);
}

Status StorageFaults::take_backup(std::size_t node, const std::atomic<bool>& stopping) {
  stop(node);
  const Status copied = copy_directory(cluster_.disk_of(node), cluster_.folder() / "backup");
  cluster_.start(node);
  if (await_all_ready(stopping)) std::this_thread::sleep_for(backup_age_min);
  return copied;
}

Result<std::string> StorageFaults::damage(FaultClass kind, std::size_t node) {
  const std::filesystem::path disk = cluster_.disk_of(node);
  if (Status kept = copy_directory(disk, cluster_.folder() / "undamaged"); !kept) {
    return kept.error();
  }
  if (kind == FaultClass::BitRot) return rot_file(disk / options_.store, prng_);
  if (kind == FaultClass::LostFile) return lose_file(disk / options_.store, prng_);
  const bool wipe = kind == FaultClass::Wipe;
  const Status done =
      wipe ? empty_directory(disk) : copy_directory(cluster_.folder() / "backup", disk);
  if (!done) return done.error();
  return std::string{wipe ? "a wiped directory" : "a rolled-back directory"};
}

void StorageFaults::inject(FaultClass kind, const std::atomic<bool>& stopping) {
  if (!await_all_ready(stopping)) return;
  const std::size_t node = prng_.below(cluster_.size());
  if (kind == FaultClass::Rollback) {
    if (Status taken = take_backup(node, stopping); !taken) give_up(taken.error().message);
    if (exhausted_ || stopping) return;
  }
  stop(node);
  victim_ = node;
  const Result<std::string> done = damage(kind, node);
  if (!done) give_up(done.error().message);
  damage_ = done ? *done : "no damage";
}

void StorageFaults::heal(const std::atomic<bool>& stopping) {
  if (!victim_) return;
  const std::size_t node = *std::exchange(victim_, std::nullopt);
  cluster_.start(node);
  const Cluster::Readiness found = cluster_.await_ready(node, stopping);
  if (found.ready) {
    ++recovered_;
    // The files that the node set aside would fill a small disk.
    std::error_code ignored;
    std::filesystem::remove_all(cluster_.disk_of(node) / "damaged", ignored);
  } else if (found.status == refusal_status && cluster_.lacks_repair() &&
             cluster_.log_of_life(node).contains("parley objects ")) {
    ++refused_;
    undo_damage(node, stopping);
  } else if (!stopping) {
    give_up(fmt::format("after {}: {}", damage_, cluster_.describe(node, found)));
    if (found.status) cluster_.retire(node);
  }
}

/// Gives a node that refused to start its undamaged files, so that the campaign can go on.
void StorageFaults::undo_damage(std::size_t node, const std::atomic<bool>& stopping) {
  const Status copied = copy_directory(cluster_.folder() / "undamaged", cluster_.disk_of(node));
  if (!copied) give_up(copied.error().message);
  cluster_.start(node);
  const Cluster::Readiness found = cluster_.await_ready(node, stopping);
  if (found.ready || stopping) return;
  // Its peers may remember the start with the damaged files, and rightly distrust these too.
  if (found.status != refusal_status) {
    cluster_.note("with its undamaged files: " + cluster_.describe(node, found));
  }
  cluster_.retire(node);
  exhausted_ = true;
}

}  // namespace parley::torture
