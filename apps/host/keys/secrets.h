// SPDX-License-Identifier: Apache-2.0
//
// Compares and encodes passwords in time that does not depend on their content.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace parley {

bool equal_secrets(std::string_view given, std::string_view secret);

std::string encode_base64(std::string_view bytes);
/// nullopt: the text is not Base64.
std::optional<std::string> decode_base64(std::string_view text);

}  // namespace parley
