// SPDX-License-Identifier: Apache-2.0
//
// Converts between the RDB files of Redis and the exported state of an object. The object's plugin
// knows the format (core/api/convertible_object.h), and does the work in this process.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "apps/parley/objects/export_output.h"
#include "apps/parley/objects/sorted_parts.h"
#include "core/api/object.h"
#include "core/base/result.h"

namespace parley {

/// How an RDB file begins, unless Valkey 9 wrote it.
inline constexpr std::string_view rdb_magic = "REDIS";

inline bool begins_rdb_file(ImportInput& input) {
  constexpr std::string_view valkey_magic = "VALKEY";
  const std::string_view start = text_of(input.peek(valkey_magic.size()));
  return start.starts_with(rdb_magic) || start == valkey_magic;
}

/// The memory that this process may use for converted data.
std::uint64_t converted_size_max();

/// This machine's time, in milliseconds since 1970.
std::uint64_t system_time_ms();

class RdbConverter {
 public:
  /// Takes a new instance of the object. nullopt: it does not know the format.
  static std::optional<RdbConverter> of(std::unique_ptr<Object> empty);

  /// Converts the file into an export for an object at that cluster version. Returns a summary.
  Result<std::string> read(ImportInput& input, std::uint32_t cluster_version,
                           SortedParts& out) const;
  /// Converts the export of a node that cannot do so itself, and returns the size of the file. The
  /// whole state is in memory meanwhile.
  Result<std::uint64_t> write(const NextPart& state, ExportOutput& out) const;

 private:
  explicit RdbConverter(std::unique_ptr<Object> empty) : empty_(std::move(empty)) {}

  std::unique_ptr<Object> empty_;
};

}  // namespace parley
