// SPDX-License-Identifier: Apache-2.0
//
// Runs jobs in order on a thread of its own, for files that a node must never wait for: its log,
// its trace and its backups. A job may hang for ever. It must therefore own all that it uses, and
// whoever adds jobs must bound the queue by `queued_bytes`. Any thread may use it.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "core/base/duration.h"

namespace parley {

class Spooler {
 public:
  /// A job that has run for this long counts as hung.
  static constexpr Duration hung_after = 3s;
  static constexpr Duration drain_time_default = 10s;

  /// `name` is that of the thread, which takes no signals.
  explicit Spooler(const char* name, Duration drain_time = drain_time_default);
  /// Waits for the jobs, but for `drain_time` at most. A thread that hangs is left behind.
  ~Spooler();
  Spooler(const Spooler&) = delete;
  Spooler& operator=(const Spooler&) = delete;

  /// The job counts as `bytes`, and as at least one, until it has ended.
  void add(std::size_t bytes, std::function<void()> job);
  std::size_t queued_bytes() const;
  /// Waits until the jobs that were added so far have ended. Returns false after `limit`, or as
  /// soon as one of them hangs.
  bool await(Duration limit) const;

 private:
  struct Queue;

  std::shared_ptr<Queue> queue_;
  Duration drain_time_;
  std::thread thread_;
};

}  // namespace parley
