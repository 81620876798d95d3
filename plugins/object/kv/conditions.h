// SPDX-License-Identifier: Apache-2.0
//
// The conditions on the value of a string that SET, DELEX and DELIFEQ take. IFEQ and IFNE compare
// the value, and IFDEQ and IFDNE compare what DIGEST returns for it.
#pragma once

#include "plugins/object/kv/commands.h"

namespace parley::kv {

struct ValueCondition {
  std::string_view operand;
  bool of_digest = false;
  bool wants_equal = true;

  /// Returns nullopt if the word names no condition.
  static std::optional<ValueCondition> parse(std::string_view word, std::string_view operand);
  /// Sets `holds`, or returns the error. A null entry differs from every value.
  std::optional<CommandReply> test(Call& call, const Entry* entry, bool& holds) const;
};

}  // namespace parley::kv
