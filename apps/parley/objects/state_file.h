// SPDX-License-Identifier: Apache-2.0
//
// The file of `parley objects export`: the whole state of one object, apart from the
// cluster and the backend that kept it.
//
//   file = magic:"PARLEYOB" version:u8 type:text object:text deployment:text
//          state:bytes sha256:32      (of all before it; text and bytes: size:varint, content)
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace parley {

struct StateFile {
  std::string type;        ///< The object's plugin.
  std::string object;      ///< Its name.
  std::string deployment;  ///< Where it comes from.
  Bytes state;             ///< As the object's snapshot.
};

Bytes encode_state_file(const StateFile& file);
/// The error, BadSource, says what was expected and found.
Result<StateFile> decode_state_file(ByteView bytes);

/// Whole or not at all: written aside, then renamed.
Status write_state_file(const std::filesystem::path& path, const StateFile& file);
Result<StateFile> read_state_file(const std::filesystem::path& path);

/// Like write_state_file, for any content. `next` appends a part, and returns false with the last.
Status write_export_file(const std::filesystem::path& path,
                         const std::function<bool(Bytes& part)>& next);

}  // namespace parley
