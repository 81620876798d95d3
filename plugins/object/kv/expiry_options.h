// SPDX-License-Identifier: Apache-2.0
//
// The options that give a key or a field its deadline: the conditions of EXPIRE and HEXPIRE, and
// the times of SET, GETEX, MSETEX, HSETEX and HGETEX.
#pragma once

#include <optional>

#include "plugins/object/kv/commands.h"

namespace parley::kv {

/// NX, XX, GT and LT.
struct ExpiryCondition {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  /// Returns the error if the words are not a valid combination.
  std::optional<CommandReply> parse(Words words);
  /// Having no deadline counts as expiring last.
  bool allows(std::int64_t old_deadline, std::int64_t deadline) const;
};

/// One of EX, PX, EXAT, PXAT, and either KEEPTTL or PERSIST. It may be repeated.
struct ExpiryOption {
  std::string_view name{};  ///< In lower case. Empty if none was given.
  std::optional<std::string_view> time{};

  /// Reads the option at the start of `words`, and returns the number of its words. Returns 0 if
  /// there is none, or if it contradicts an earlier one. `untimed` is `keepttl` or `persist`.
  std::size_t take(Words words, std::string_view untimed);
  bool keeps_deadline() const { return name == "keepttl"; }
  /// Sets the deadline if the option has a time, or returns the error. Only fields accept a time of
  /// 0.
  std::optional<CommandReply> resolve(const Call& call, std::int64_t& deadline_ms,
                                      bool accepts_zero = false) const;
};

}  // namespace parley::kv
