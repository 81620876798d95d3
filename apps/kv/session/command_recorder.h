// SPDX-License-Identifier: Apache-2.0
//
// Times the commands of one connection, and reports them to the node's statistics, SLOWLOG,
// COMMANDLOG, LATENCY and MONITOR. The DataQueue keeps the statistics of the commands that it
// holds, and takes only their duration from here. Pure.
#pragma once

#include "apps/kv/data_queue.h"
#include "apps/kv/session/client_profile.h"
#include "apps/kv/session/parsed_command.h"

namespace parley::resp {

class CommandRecorder {
 public:
  /// Both outlive it.
  CommandRecorder(SessionHost& host, const ClientProfile& client) : host_(host), client_(client) {}

  /// `is_queued`: the command only joins a transaction, so it is counted but not logged.
  /// Precondition: the port or the object knows the command.
  void begin(const ParsedCommand& command, bool is_queued);
  /// Records the command that has begun, if there is one.
  void end();
  /// Forgets that command without recording it.
  void cancel() { running_.reset(); }
  void note_error() {
    if (running_) running_->has_failed = true;
  }
  void note_reply(std::int64_t bytes) {
    if (running_) running_->reply_bytes += bytes;
  }
  /// Adds the command to the statistics of its subcommand, unless it has failed.
  void count_subcommand(const Words& words);

  /// Measures from now on, and returns the time. A wait for elements does not count as duration.
  Duration restart_clock() { return began_at_ = host_.steady_time(); }
  Duration elapsed() const { return host_.steady_time() - began_at_; }

  /// Logs a slow batch or a large reply under the first command that `data` has asked for.
  void log_batch(const DataQueue& data, Duration took, std::size_t reply_bytes);
  void log_if_large(WordViews request);
  void show_to_monitors(std::span<const std::string> words);

 private:
  struct Running {
    std::size_t index;
    Words words;  ///< For the slow log; empty: it is not logged.
    bool own;
    bool has_failed = false;
    std::int64_t reply_bytes = 0;
  };

  bool is_slow(Duration took) const {
    return host_.slow_log.is_slow(took) || host_.latency.is_slow(took);
  }
  void log_slow(Words excerpt, Duration took);
  void add_to(SlowLog& log, Words excerpt, std::int64_t amount);

  SessionHost& host_;
  const ClientProfile& client_;
  std::optional<Running> running_;
  Duration began_at_{};  ///< Of that command, or of the call of the DataQueue.
};

}  // namespace parley::resp
