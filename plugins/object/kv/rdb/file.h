// SPDX-License-Identifier: Apache-2.0
//
// A whole store as an RDB file: the keys of all databases with their deadlines, and the libraries
// of functions. The file has no versions of keys and no cached scripts.
#pragma once

#include <memory>
#include <string>

#include "core/api/convertible_object.h"
#include "plugins/object/kv/keys.h"

namespace parley::kv::rdb {

/// As ConvertibleObject::read_foreign_file. The new state has no logged time.
Result<std::string> read_file(ByteView file, std::int64_t now_ms, State& state);
/// As ConvertibleObject::convert_foreign_file. The export suits the cluster version of `target`,
/// whose quota limits each key.
Result<std::string> convert_file(const NextPart& next, std::int64_t now_ms, const State& target,
                                 const ConvertibleObject::TakePart& take);
std::unique_ptr<ForeignFileWriter> file_writer(const State& state);

}  // namespace parley::kv::rdb
