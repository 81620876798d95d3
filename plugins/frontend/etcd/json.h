// SPDX-License-Identifier: Apache-2.0
//
// Converts between protocol buffers and the JSON of etcd's gateway: bytes are in base64, 64-bit
// numbers are strings, and default values are left out. A request may also have the names of
// fields in camel case, and plain numbers. Unknown fields are ignored.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "plugins/frontend/etcd/http.h"
#include "plugins/frontend/etcd/schema.h"

namespace parley::etcd {

/// One message for each JSON object in the body, or an empty one if there is none.
Result<std::vector<std::string>> messages_of_json(Text body, Type type);
void append_json(std::string& out, Text message, Type type);
void append_json_string(std::string& out, Text text);

std::string to_base64(Text bytes);
/// It takes both alphabets, with or without padding.
std::optional<std::string> from_base64(Text text);

}  // namespace parley::etcd
