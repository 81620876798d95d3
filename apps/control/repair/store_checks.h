// SPDX-License-Identifier: Apache-2.0
//
// Checks a running node's stores. Every second it looks for missing files, and when a pass is due
// it reads all files at `[check] scrub_rate`. A damaged store is rewritten from memory, for which
// the objects write checkpoints.
#pragma once

#include <deque>

#include "apps/control/node_environment.h"
#include "apps/control/repair/scrub_schedule.h"
#include "apps/service/background_work.h"

namespace parley {

/// Reads and rewrites the durable stores away from the node's thread, one request after the other.
/// A store keeps its position among `names`. No function calls back before it returns.
class StoreInspector {
 public:
  template <class Value>
  using Done = std::function<void(const Value& result)>;
  struct Slice {
    std::uint64_t bytes = 0;
    bool is_last = true;
    std::string damage{};
    bool is_supported = true;
  };

  virtual ~StoreInspector() = default;
  virtual std::vector<std::string> names() const = 0;
  /// An empty text if none is missing. An error means that the store can take no more writes.
  virtual void find_missing_file(std::size_t store, Done<Result<std::string>> done) = 0;
  /// Reads about so many bytes of the pass that has begun, or else of a new one.
  virtual void scrub(std::size_t store, std::uint64_t bytes, Done<Slice> done) = 0;
  /// Precondition: every slice has been answered.
  virtual void abandon_scrub() = 0;
  /// The result has the instances whose next snapshot the repair waits for.
  virtual void begin_repair(std::size_t store, Done<Result<std::vector<InstanceId>>> done) = 0;
  /// The result says where the damaged files are now. It is empty while a snapshot is missing.
  virtual void finish_repair(std::size_t store, Done<Result<std::string>> done) = 0;
  /// For other work on the node's directory. `done` follows on the node's thread.
  virtual void run(std::function<void()> work, std::function<void()> done) = 0;
};

class StoreChecks {
 public:
  struct Watched {
    std::string name;
    std::size_t position;
    bool is_damaged = false;
    bool is_repairing = false;
    bool is_asking = false;
    Duration repair_at{};
    Duration backoff = 1s;
    ScrubSchedule schedule{};
    std::uint64_t bytes = 0;
    std::uint64_t passes = 0;
    std::uint64_t repairs = 0;
  };

  /// `environment` outlives it.
  explicit StoreChecks(NodeEnvironment& environment);

  /// After the node's boot, and after each reload.
  void start();
  const std::deque<Watched>& stores() const { return stores_; }

 private:
  struct Pass {
    Watched* store;
    Duration began;
    std::uint64_t unpaid_bytes = 0;
    bool is_outdated =
        false;  ///< Damage was found, so its files may belong to another store by now.
  };

  void on_tick();
  void watch(Watched& store);
  void on_damage(Watched& store, const std::string& damage);
  void begin_repair(Watched& store);
  void finish_repair(Watched& store);
  void postpone_repair(Watched& store, const Error& why);
  void request_checkpoint(InstanceId instance);
  void continue_pass();
  void on_slice(const StoreInspector::Slice& slice);

  NodeEnvironment& environment_;
  StoreInspector& inspector_ = environment_.store_inspector();
  std::deque<Watched> stores_;
  std::optional<Pass> pass_;
  std::uint64_t rate_ = 0;
  BackgroundJob job_;
  std::unique_ptr<ServiceDriver::Timer> tick_;
  std::unique_ptr<ServiceDriver::Timer> repair_timer_;
  std::unique_ptr<ServiceDriver::Timer> pass_timer_;
};

}  // namespace parley
