// SPDX-License-Identifier: Apache-2.0
//
// What a Redis port counts.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "apps/host/os/histogram.h"
#include "apps/host/os/metrics.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

class PortMetrics {
 public:
  explicit PortMetrics(const DataCommands& commands);

  void count_command(bool own, std::size_t index) {
    ++(own ? own_commands_ : data_commands_).at(index);
    ++commands_total_;
  }
  void count_error(ErrorKind kind) { ++errors_.at(static_cast<std::size_t>(kind)); }
  void count_out_of_memory() { ++out_of_memory_total_; }
  /// The name's series exist from now on.
  void add_served(const std::string& name) { calls_.try_emplace(name); }
  void count_call(const std::string& name, CallOutcome outcome) {
    ++calls_[name].at(static_cast<std::size_t>(outcome));
  }
  void count_client() { ++clients_total_; }
  void observe(std::chrono::nanoseconds took) { call_seconds_.observe(took); }

  std::uint64_t commands_total() const { return commands_total_; }
  std::uint64_t clients_total() const { return clients_total_; }
  std::uint64_t out_of_memory_total() const { return out_of_memory_total_; }
  const DurationHistogram& call_seconds() const { return call_seconds_; }
  std::uint64_t errors_total() const;
  std::uint64_t errors(ErrorKind kind) const { return errors_.at(static_cast<std::size_t>(kind)); }

  std::map<std::string, std::uint64_t> commands_by_name() const;
  /// Only well-known codes are kept apart, because a script can put stored data into a code.
  static std::map<std::string, std::uint64_t> errors_by_code(const CommandStatistics& statistics);

  void add_to(MetricsText& out, std::size_t connections, const CommandStatistics& statistics) const;

 private:
  const DataCommands& commands_;
  std::vector<std::uint64_t> own_commands_;
  std::vector<std::uint64_t> data_commands_;  ///< The last is for unknown ones.
  std::array<std::uint64_t, std::size(error_kind_words)> errors_{};
  std::map<std::string, std::array<std::uint64_t, std::size(call_outcome_words)>> calls_;
  std::uint64_t commands_total_ = 0;
  std::uint64_t clients_total_ = 0;
  std::uint64_t out_of_memory_total_ = 0;
  DurationHistogram call_seconds_{std::chrono::microseconds{62}};
};

}  // namespace parley::resp
