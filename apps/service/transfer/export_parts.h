// SPDX-License-Identifier: Apache-2.0
//
// Produces the export of one state in small parts, from a clone of the object. Files and HTTP
// responses state the size first, so a first pass measures the export and a second produces it.
// An object that cannot write its state in parts is encoded once, as a whole.
#pragma once

#include <memory>
#include <string_view>

#include "core/api/convertible_object.h"
#include "core/objects/session_object.h"

namespace parley {

/// Whether the object can write files of this format of another system.
bool has_foreign_format(const Object& object, std::string_view format);

class ExportParts {
 public:
  static constexpr std::size_t part_size = std::size_t{128} << 10;

  /// With `is_foreign`, the export is a file in the format of a ConvertibleObject. `like_valkey`
  /// is the deployment's compatibility setting.
  explicit ExportParts(const SessionObject& state, bool is_foreign = false,
                       bool like_valkey = false);

  /// Measures one part. False: the size is now known, and `next` may be called.
  bool measure_part();
  std::uint64_t size() const { return size_; }
  /// At most part_size bytes, valid until the next call. Empty at the end, which comes before
  /// `size` bytes if the object's two passes differ in length.
  ByteView next();

 private:
  bool write_part(std::unique_ptr<ForeignFileWriter>& writer);

  PluginWatch watch_;
  // Each is null after its last part.
  std::unique_ptr<ForeignFileWriter> measured_;
  std::unique_ptr<ForeignFileWriter> produced_;
  std::uint64_t size_ = 0;
  std::uint64_t sent_ = 0;
  Bytes buffer_;
  std::size_t taken_ = 0;  ///< Of `buffer_`.
};

}  // namespace parley
