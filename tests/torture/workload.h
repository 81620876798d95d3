// SPDX-License-Identifier: Apache-2.0
//
// Clients that read and write a few keys, one operation at a time each, and write
// down what they asked and were answered. Keys are left for new ones after some
// seconds, so that the history of each stays short enough to be judged.
#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "core/base/prng.h"
#include "tests/torture/history_file.h"
#include "tests/torture/ledger.h"
#include "tests/torture/resp_client.h"

namespace parley::torture {

struct Operation {
  std::string f;
  std::string key;
  std::string argument;  ///< To set or append; the new value of a cas.
  std::string expected;  ///< Of a cas.
  /// Set: after which the value goes by itself; 0: never.
  std::chrono::milliseconds lives{0};
  /// Selects among the commands that perform an operation on a collection. 0 never blocks.
  std::uint64_t variant = 0;
  std::chrono::seconds request_timeout{2};  ///< Of the port.
};

enum class Outcome : std::uint8_t { Ok, Fail, Info };

/// Sends one operation, with its events before and after. The reply's text or number
/// says what was read. Precondition: the client is connected.
Outcome perform(const Operation& operation, std::int64_t process, RespClient& client,
                HistoryFile& file, Ledger& ledger, RespReply& reply);

struct WorkloadSetting {
  std::size_t clients = 0;
  std::vector<std::string> addresses{};
  /// The clocks of the nodes do not agree, so that a deadline may come at any time, or never.
  bool clocks_jump = false;
  /// If it is set, further clients use collections.h, and write the history of queues there.
  HistoryFile* queues = nullptr;
  std::chrono::seconds request_timeout{2};
};

class Workload {
 public:
  /// Effect: starts the clients. The rest outlives the workload.
  Workload(WorkloadSetting setting, Prng prng, HistoryFile& file, Ledger& ledger);
  ~Workload() { stop(); }
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  /// Waits until every client has its answer or has given up.
  void stop();

 private:
  void run(std::int64_t process, Prng prng, bool uses_collections);
  Outcome perform_and_expire(const Operation& operation, std::int64_t process, RespClient& client,
                             RespReply& reply);

  const WorkloadSetting setting_;
  HistoryFile& file_;
  Ledger& ledger_;
  Clock::time_point begin_ = Clock::now();
  std::atomic<bool> stopping_{false};
  std::atomic<std::int64_t> deadlines_{0};  ///< Set so far.
  std::vector<std::thread> threads_;
};

}  // namespace parley::torture
