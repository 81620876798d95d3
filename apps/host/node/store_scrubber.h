// SPDX-License-Identifier: Apache-2.0
//
// Reads and rewrites a running node's stores (apps/host/storage/repairable_store.h) for its
// StoreChecks, on a thread of its own. The answers arrive on the node's loop.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "apps/control/repair/store_checks.h"
#include "apps/host/os/event_loop.h"
#include "apps/host/storage/stores.h"

namespace parley {

class StoreScrubber final : public StoreInspector {
 public:
  /// The references outlive it.
  StoreScrubber(EventLoop& loop, const Stores& stores) : loop_(loop), stores_(stores) {}

  std::vector<std::string> names() const override;
  void find_missing_file(std::size_t store, Done<Result<std::string>> done) override;
  void scrub(std::size_t store, std::uint64_t bytes, Done<Slice> done) override;
  void abandon_scrub() override;
  void begin_repair(std::size_t store, Done<Result<std::vector<InstanceId>>> done) override;
  void finish_repair(std::size_t store, Done<Result<std::string>> done) override;
  void run(std::function<void()> work, std::function<void()> done) override;

 private:
  void enqueue(Task task);

  // On the scrubber's thread.
  bool run_next();
  void run_pass(const StoreScrub& job);
  template <class Value>
  void answer(const Done<Value>& done, const std::type_identity_t<Value>& result) {
    loop_.post([done, result] { done(result); });
  }
  RepairableStore& store_at(std::size_t position) const { return *stores_.repairable()[position]; }

  EventLoop& loop_;
  const Stores& stores_;
  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::deque<Task> tasks_;
  std::stop_token stop_;
  bool is_in_pass_ = false;
  std::uint64_t slice_bytes_ = 0;
  Done<Slice> slice_done_;  ///< Empty between two slices.
  std::jthread thread_;     // Joined first.
};

}  // namespace parley
