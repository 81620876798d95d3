// SPDX-License-Identifier: Apache-2.0
//
// The latest commands of one node that took long, for SLOWLOG. A CommandLog uses it for sizes too.
// Pure and bounded.
#pragma once

#include <deque>
#include <span>
#include <string>

#include "apps/kv/request_parser.h"
#include "core/api/command.h"
#include "core/base/duration.h"

namespace parley::resp {

class SlowLog {
 public:
  static constexpr std::int64_t length_max = 10'000;

  struct Entry {
    std::uint64_t unix_seconds = 0;
    std::int64_t amount = 0;  ///< Microseconds or bytes.
    std::string address{};
    std::string name{};
    Words words{};
    std::uint64_t id = 0;
  };

  /// The settings slowlog-log-slower-than, which turns the log off if it is negative, and
  /// slowlog-max-len.
  std::int64_t threshold = 10'000;
  std::int64_t length = 128;

  bool takes(std::int64_t amount) const { return threshold >= 0 && amount >= threshold; }
  bool is_slow(Duration took) const { return takes(took / 1us); }
  /// Whether a word after the first may be a password.
  static bool has_secret(std::span<const std::string> words);
  /// The start of a command, without passwords, as an entry keeps it.
  static Words excerpt_of(std::span<const std::string> words);
  static Words excerpt_of(WordViews words);
  /// Gives the entry its id.
  void add(Entry entry);
  /// Precondition: the words are SLOWLOG and a subcommand.
  CommandReply answer(const Words& words);

 private:
  void trim();

  std::deque<Entry> entries_;  ///< Latest first.
  std::uint64_t next_id_ = 0;
};

}  // namespace parley::resp
