// SPDX-License-Identifier: Apache-2.0
//
// Parses one record of a history into its members, and keeps the position of each so that a later
// error can point at it. A history needs only scalars and lists. Any other well-formed value is
// skipped and marked, because it is an error only in a member that the checker reads. EDN keywords
// and symbols become strings.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "apps/lab/history/event.h"
#include "apps/lab/history/record_splitter.h"

namespace parley::history {

/// The limit for lists in the members that the checker reads.
inline constexpr std::size_t nesting_max = 8;

struct RecordFault {
  Field at;
  std::string message;
};

struct RecordMember {
  std::string name;
  Field name_at;
  Value value;
  Field value_at;
  std::optional<RecordFault> unsupported;  ///< Why `value` does not represent what was written.
};

using ParsedRecord = std::variant<std::vector<RecordMember>, RecordFault>;

/// Returns members or a fault for any bytes.
ParsedRecord parse_record(const RecordText& record);

}  // namespace parley::history
