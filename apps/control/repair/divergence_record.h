// SPDX-License-Identifier: Apache-2.0
//
// The file `diverged.OBJECT` in a node's directory. It keeps a replica that differed from the
// majority out of service across restarts, and remembers that the replica has been rebuilt.
#pragma once

#include <cstdint>
#include <string>

#include "apps/control/records/record.h"
#include "core/base/duration.h"
#include "core/base/result.h"

namespace parley {

enum class DivergenceStage : std::uint8_t {
  None,
  Found,     ///< The replica is out of service until it is safe to rebuild it.
  Approved,  ///< A start within approval_lifetime sets its store aside.
  Rebuilt,
  Repeated,  ///< It differed again, and stays out until an operator asks for a rebuild.
  Disputed,  ///< Likewise, because the majority formed only after the difference was known.
};

/// The other members were available at the time of the approval, and may fail afterwards.
inline constexpr Duration approval_lifetime = 30s;

std::optional<DivergenceStage> decode_divergence(std::string_view text);

class DivergenceRecord {
 public:
  DivergenceRecord(const FilePath& directory, const std::string& object)
      : record_(directory, records::Kind::Divergence, object) {}

  /// A file that cannot be understood counts as Repeated.
  DivergenceStage read() const;
  Status write(DivergenceStage stage) const;
  bool is_older_than(Duration age) const;

 private:
  records::Record record_;
};

}  // namespace parley
