// SPDX-License-Identifier: Apache-2.0
//
// Converts between the RDB files of Redis and the exported state of an object. The object's plugin
// knows the format (core/api/convertible_object.h), and does the work in this process.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "core/api/object.h"
#include "core/base/result.h"

namespace parley {

/// Whether the file begins as an RDB file does.
bool is_rdb_file(const std::filesystem::path& path);

class RdbConverter {
 public:
  struct Converted {
    Bytes state;
    std::string summary;
  };

  /// Takes a new instance of the object. nullopt: it does not know the format.
  static std::optional<RdbConverter> of(std::unique_ptr<Object> empty);

  Result<Converted> read(const std::filesystem::path& path) const;
  /// Writes the file whole or not at all, and returns its size.
  Result<std::uint64_t> write(const std::filesystem::path& path, ByteView state) const;

 private:
  explicit RdbConverter(std::unique_ptr<Object> empty) : empty_(std::move(empty)) {}

  std::unique_ptr<Object> empty_;
};

}  // namespace parley
