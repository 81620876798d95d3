// SPDX-License-Identifier: Apache-2.0
//
// The latest commands and logins that one node has refused, for ACL LOG. Pure and bounded.
#pragma once

#include <deque>

#include "apps/service/command_values.h"
#include "core/base/duration.h"

namespace parley::resp {

class DenialLog {
 public:
  static constexpr std::int64_t length_max = 1'024;

  struct Entry {
    std::string reason;
    std::string context;
    std::string object;
    std::string user;
    std::string client;  ///< Its line of CLIENT LIST.
    Duration at;
    std::uint64_t count = 1;
  };

  std::int64_t length = 128;  ///< The setting acllog-max-len.

  /// Merges the entry with an equal one of the last minute.
  void add(Entry entry);
  /// Precondition: the words begin with ACL LOG.
  CommandReply answer(const Words& words, Duration now);

 private:
  std::deque<Entry> entries_;  ///< Latest first.
};

}  // namespace parley::resp
