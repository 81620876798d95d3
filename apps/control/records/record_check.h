// SPDX-License-Identifier: Apache-2.0
//
// Finds the damaged and missing copies of records. It changes nothing.
#pragma once

#include "apps/control/records/record.h"

namespace parley::records {

enum class Fault : std::uint8_t { Missing, Damaged, Unreadable, Different };

struct FaultyCopy {
  FilePath file;
  Fault fault;
};

struct Examination {
  std::optional<std::string> content{};  ///< What all copies should have. Nullopt: it is lost.
  std::vector<FaultyCopy> faulty{};
};

/// Intact copies that agree are right. Otherwise `known` is, or else the first intact copy.
Examination examine(const Record& record, const std::optional<std::string>& known = {});
/// It completes "the file was".
const char* in_words(Fault fault);

struct Finding {
  FilePath file;
  std::string detail;  ///< What is wrong, and what the next start does about it.
};

/// For `parley store verify`, on the directory of a stopped node. It also reads the large records.
std::vector<Finding> check_records(const FilePath& directory);

}  // namespace parley::records
