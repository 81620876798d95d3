// SPDX-License-Identifier: Apache-2.0
//
// An optional extension of objects, which tools find by dynamic_cast. An object that derives from
// it converts its state from and to the file format of another system, as `kv` does with the RDB
// files of Redis. A conversion runs on a private instance or a clone, never on a replica.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/part_reader.h"
#include "core/base/result.h"

namespace parley {

/// Produces one file in parts.
class ForeignFileWriter {
 public:
  virtual ~ForeignFileWriter() = default;
  /// Appends about `size` bytes. False: that was the last part.
  virtual bool write_part(std::size_t size, Bytes& out) = 0;
};

/// A second base class of an Object.
class ConvertibleObject {
 public:
  virtual ~ConvertibleObject() = default;
  /// The name of the format in lower case, such as "rdb".
  virtual std::string_view foreign_format() const = 0;
  /// Replaces the state with the content of the file, without what has expired by `now_ms`.
  /// Returns a summary for people. Total: after an error, which names the cause, nothing has
  /// changed. A ManagedObject stops reading when the state exceeds its quota.
  virtual Result<std::string> read_foreign_file(ByteView file, std::uint64_t now_ms) = 0;
  /// A writer of the present state. Later changes of the object do not affect it, and it may
  /// outlive the object.
  virtual std::unique_ptr<ForeignFileWriter> foreign_file_writer() const = 0;
  /// Takes a part of an export. Sorted by their `order`, which a valid file never repeats, the
  /// parts are the whole export.
  using TakePart = std::function<void(std::string order, Bytes part)>;
  /// Converts what read_foreign_file reads into an export, and holds neither of them whole.
  /// nullopt, before anything is read: the object cannot.
  virtual std::optional<Result<std::string>> convert_foreign_file(const NextPart&, std::uint64_t,
                                                                  const TakePart&) const {
    return std::nullopt;
  }
};

}  // namespace parley
