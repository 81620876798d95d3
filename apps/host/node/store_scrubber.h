// SPDX-License-Identifier: Apache-2.0
//
// Checks a running node's stores on a thread of its own. Every second it looks for missing files,
// and when a pass is due it reads all files at `[check] scrub_rate`. A damaged store is rewritten
// from memory (apps/host/storage/repairable_store.h), for which the objects write checkpoints.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

#include "apps/control/repair/scrub_schedule.h"
#include "apps/host/node/driver.h"
#include "apps/host/os/metrics.h"
#include "apps/host/storage/record_keeper.h"
#include "apps/host/storage/stores.h"

namespace parley {

class StoreScrubber {
 public:
  /// The references outlive it. `failed` is called on the loop if a store can take no more writes.
  StoreScrubber(EventLoop& loop, const Tables& tables, Driver& driver, const Stores& stores,
                std::function<void(const Error&)> failed);

  /// Precondition: the node has booted.
  void start();
  /// Takes in the stores that a reload has opened.
  void follow(const Stores& stores);
  bool has_damage() const;
  void add_metrics(MetricsText& out) const;

 private:
  struct Watched {
    RepairableStore* store = nullptr;
    bool repairing = false;
    SteadyClock::time_point repair_at{};
    Duration backoff = 1s;
    ScrubSchedule schedule{};
    // The node's thread reads these.
    std::atomic<bool> damaged = false;
    std::atomic<std::uint64_t> bytes = 0;
    std::atomic<std::uint64_t> passes = 0;
    std::atomic<std::uint64_t> repairs = 0;
  };

  // On the node's thread.
  void on_tick();
  void request_checkpoint(InstanceId instance);

  // On the scrubber's thread.
  void run();
  bool pause(Duration time);
  bool watch(Watched& watched);
  void scrub(Watched& watched);
  void on_damage(Watched& watched, const std::string& damage) const;
  Status advance_repair(Watched& watched);

  EventLoop& loop_;
  const Tables& tables_;
  Driver& driver_;
  const std::string node_;
  std::function<void(const Error&)> failed_;
  RecordKeeper record_;
  LoopTimer tick_;
  std::deque<Watched> stores_;
  std::atomic<std::uint64_t> rate_ = 0;
  SteadyClock::time_point watch_at_{};
  bool has_ended_ = false;
  std::stop_token stop_;
  std::jthread thread_;  // Joined first.
};

}  // namespace parley
