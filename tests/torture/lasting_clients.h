// SPDX-License-Identifier: Apache-2.0
//
// Clients whose state must outlast a handover: two that watch a key, one that is blocked on a list,
// and a subscriber that must get each message of a steady publisher once and in order.
#pragma once

#include <atomic>
#include <thread>

#include "tests/torture/resp_client.h"

namespace parley::torture {

class LastingClients {
 public:
  explicit LastingClients(const std::vector<std::string>& addresses);
  ~LastingClients() { stop_publishing(); }

  /// Returns what did not carry over. `backend` must serve the store by now.
  std::vector<std::string> finish(const std::string& backend);

 private:
  bool expect(const RespReply& reply, const std::string& wanted, const std::string& who);
  void publish();
  void stop_publishing();

  RespClient writer_;
  RespClient unchanged_watcher_;
  RespClient changed_watcher_;
  RespClient blocked_;
  RespClient subscriber_;
  std::vector<std::string> findings_;
  std::atomic<bool> stopping_{false};
  std::thread publisher_;
};

}  // namespace parley::torture
