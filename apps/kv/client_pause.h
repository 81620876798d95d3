// SPDX-License-Identifier: Apache-2.0
//
// CLIENT PAUSE: the clients of one node whose next command waits until the pause ends.
// Pure: time is an argument.
#pragma once

#include <map>

#include "apps/kv/ask.h"

namespace parley::resp {

class ClientPause {
 public:
  /// Answers CLIENT PAUSE. A pause in progress only gets longer and stricter.
  CommandReply begin(const Words& words, Duration now);
  /// Lets the waiting clients continue.
  void end();

  std::optional<Duration> ends_at() const { return ends_at_; }
  bool holds_reads() const { return holds_reads_; }
  /// Whether CLIENT PAUSE WRITE holds a command of the store. `store` knows the flags of scripts.
  static bool may_write(const Object& store, std::span<const std::string> words);

  void wait(std::uint64_t client, Ask::Done done);
  void leave(std::uint64_t client) { waiting_.erase(client); }
  std::size_t waiting_count() const { return waiting_.size(); }

 private:
  std::optional<Duration> ends_at_;
  bool holds_reads_ = false;
  std::map<std::uint64_t, Ask::Done> waiting_;
};

}  // namespace parley::resp
