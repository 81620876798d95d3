// SPDX-License-Identifier: Apache-2.0
//
// The file `diverged.OBJECT` in a node's directory. It keeps a replica that differed from the
// majority out of service across restarts, and remembers that the replica has been rebuilt.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "core/base/duration.h"
#include "core/base/result.h"

namespace parley {

enum class Divergence : std::uint8_t {
  None,
  Found,     ///< The replica is out of service until it is safe to rebuild it.
  Approved,  ///< The next start sets its store aside.
  Rebuilt,
  Repeated,  ///< It differed again, and stays out until an operator asks for a rebuild.
};

class DivergenceRecord {
 public:
  DivergenceRecord(const std::filesystem::path& directory, const std::string& object)
      : path_(directory / ("diverged." + object)) {}

  /// A file that cannot be understood counts as Repeated.
  Divergence read() const;
  Status write(Divergence stage) const;
  bool is_older_than(Duration age) const;
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

}  // namespace parley
