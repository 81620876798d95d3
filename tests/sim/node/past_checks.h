// SPDX-License-Identifier: Apache-2.0
//
// What must hold throughout the life of a cluster. The checks read the disks, the replicas and the
// client's acknowledgements, and never a node's opinion of itself.
#pragma once

#include <charconv>

#include "apps/control/backup/backup_replay.h"
#include "apps/control/recover/backup_advice.h"
#include "tests/sim/node/past_operator.h"

namespace parley::past {

/// The numbers of the client's keys.
using Keys = std::set<std::uint64_t>;

inline void add_keys_in(std::string_view text, Keys& keys) {
  for (std::size_t at = 0; (at = text.find("key", at)) != std::string_view::npos;) {
    std::uint64_t number = 0;
    at += 3;
    const char* const end = std::from_chars(text.data() + at, text.end(), number).ptr;
    if (std::string_view{end, text.end()}.starts_with("end")) keys.insert(number);
  }
}

inline Keys keys_of(const Object& state) {
  Bytes snapshot;
  state.snapshot(snapshot);
  Keys keys;
  add_keys_in(text_of(snapshot), keys);
  return keys;
}

/// It misses the keys that are split between two parts of a snapshot.
inline Keys keys_on(const Disk& disk) {
  Keys keys;
  for (const auto& [instance, log] : disk.recover()) {
    for (const Bytes& chunk : log.snapshot_chunks) add_keys_in(text_of(chunk), keys);
    for (const Recovered::Record& record : log.records) add_keys_in(text_of(record.bytes), keys);
  }
  return keys;
}

inline Keys operator-(Keys keys, const Keys& others) {
  std::erase_if(keys, [&](std::uint64_t key) { return others.contains(key); });
  return keys;
}

class Checks {
 public:
  Checks(Cluster& cluster, Operator& admin) : cluster_(cluster), admin_(admin) { poll_health(); }

  /// The first one, as "CHECK: what was found". Empty if there is none.
  const std::string& violation() const { return violation_; }
  /// Returns false, for the caller to pass on.
  bool violate(const std::string& check, const std::string& found) {
    if (violation_.empty()) violation_ = check + ": " + found;
    cluster_.note("VIOLATION " + check + ": " + found);
    return false;
  }
  /// A verdict says nothing about the time after the next fault.
  void on_fault() { ++faults_; }

  /// The acknowledged keys that the store must still have.
  const Keys& owed() {
    for (; counted_ < cluster_.acknowledged.size(); ++counted_)
      add_keys_in(cluster_.acknowledged[counted_].key, owed_);
    return owed_;
  }
  /// Those of a running node's replica.
  Keys keys_at(PrincipalId node) {
    SimulatedHosts& hosts = cluster_.nodes.hosts();
    const ObjectEntry* const entry = hosts.entry_called_at(node, kv);
    const Object* const replica =
        entry == nullptr ? nullptr : hosts.service(node).replica(entry->instance);
    return replica == nullptr ? Keys{} : keys_of(*replica);
  }
  void excuse(const Keys& keys) { owed_ = owed() - keys; }

  /// Empty once `status` says healthy, and that is true of every node of the file.
  std::string unsettled(const Keys& required) {
    const Layout& layout = admin_.layout();
    for (const PrincipalId node : layout.nodes.members()) {
      if (!cluster_.runs(node)) return "settles: " + name_of(node) + " does not run";
    }
    for (const PrincipalId node : layout.nodes.members()) {
      const dashboard::ClusterStatus status = admin_.status(node);
      if (status.health != dashboard::ClusterHealth::Healthy)
        return "settles: " + name_of(node) + " says " + status.summary;
      const auto store =
          std::ranges::find(status.instances, "kv", &dashboard::InstanceStatus::name);
      if (store == status.instances.end() || status.nodes.size() != layout.nodes.size())
        return "settles: " + name_of(node) + " runs another file";
      if (std::cmp_less(store->tolerance.failures, (layout.nodes.size() - 1) / 2))
        return "tolerance_kept: " + status.summary;
    }
    for (const PrincipalId node : layout.nodes.members()) {
      const Keys missing = required - keys_at(node);
      if (!missing.empty()) {
        return fmt::format("writes_kept: {} lacks {} acknowledged keys, such as key{}end",
                           name_of(node), missing.size(), *missing.begin());
      }
    }
    return {};
  }

  /// Judges what `parley recover` says of the backup. `lost` are the keys that no survivor has.
  /// Returns whether it advises a restore.
  bool check_backup_advice(PrincipalId at, const recover::RecoveryView& plan, const Keys& lost) {
    using Verdict = recover::BackupAdvice::Verdict;
    const Tables& tables = cluster_.nodes.tables_of(at);
    const auto copy = std::ranges::find(plan.details->kept, "kv", &recover::KeptCopy::object);
    std::vector<BackupSeries> all = find_backup_series(
        cluster_.nodes.machine(at).backups.at(tables.deployment.backup->directory) / "kv");
    const recover::BackupAdvice advice = recover::advise_on_backup(*copy, all);
    cluster_.note("the backup: " + advice.reason);
    const bool restores = advice.verdict == Verdict::Ahead;
    if (advice.verdict == Verdict::Uncertain) return false;
    if (restores)
      std::erase_if(all, [&](const auto& each) { return each.name() != advice.series; });
    const ObjectEntry& object = *cluster_.nodes.hosts().entry_called_at(at, kv);
    const Result<RestoredState> restored = replay_for(tables, object).restore(all, std::nullopt);
    if (!restored) return restores && violate("advice_keeps_data", restored.error().message);
    const Keys keys = keys_of(*restored->state);
    if (restores && !((owed() - lost) - keys).empty())
      violate("advice_keeps_data", "the advised restore lacks keys that a survivor has");
    if (!restores && lost - keys != lost)
      violate("advice_keeps_data", "the backup has later writes, but recover denies that");
    return restores;
  }

  std::uint64_t healthy_verdicts() const { return healthy_verdicts_; }

 private:
  /// A client of the node that says "healthy" must get a write acknowledged.
  void poll_health() {
    constexpr Duration patience = 5s;
    SimulatedHosts& hosts = cluster_.nodes.hosts();
    hosts.schedule(470ms, [this] { poll_health(); });
    const std::vector<PrincipalId> running = cluster_.nodes.running();
    if (running.empty()) return;
    const PrincipalId node = running[polls_++ % running.size()];
    if (admin_.status(node).health != dashboard::ClusterHealth::Healthy) return;
    hosts.schedule(patience, [this, node, faults = faults_, first = cluster_.acknowledged.size()] {
      if (faults != faults_) return;
      ++healthy_verdicts_;
      const auto since = std::span{cluster_.acknowledged}.subspan(first);
      if (!std::ranges::contains(since, node, &Cluster::Write::node))
        violate("healthy_is_true", name_of(node) + " said healthy, and took no write for 5 s");
    });
  }

  Cluster& cluster_;
  Operator& admin_;
  std::string violation_;
  Keys owed_;
  std::size_t counted_ = 0;
  std::uint64_t faults_ = 0;
  std::uint64_t polls_ = 0;
  std::uint64_t healthy_verdicts_ = 0;
};

}  // namespace parley::past
