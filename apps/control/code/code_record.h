// SPDX-License-Identifier: Apache-2.0
//
// The file `objects.code` in a node's directory, which records the code that wrote each object's
// log. It is separate from cluster.toml, so that release 0.2.0 can still open the directory. It has
// a checksum and a spare copy.
#pragma once

#include "apps/control/code/object_code.h"
#include "apps/control/file_path.h"
#include "core/base/result.h"

namespace parley {

/// By the name of the object.
using CodeRecord = std::map<std::string, ObjectCode>;

/// Nullopt: the bytes are damaged.
std::optional<CodeRecord> decode_code_record(ByteView bytes);
/// Empty if the directory has none. Fails if no copy is intact.
Result<CodeRecord> read_code_record(const FilePath& directory);
/// Durably replaces the copies if one differs.
Status write_code_record(const FilePath& directory, const CodeRecord& record);

/// For offline commands: fails if an intact record names other code for the object's log.
Status check_recorded_code(const FilePath& directory, const Tables& tables,
                           const ObjectEntry& object);

/// The refusal to apply a log of `written` with the code that the deployment has for the object.
Error other_code_error(const Tables& tables, const ObjectEntry& object, const ObjectCode& written);

}  // namespace parley
