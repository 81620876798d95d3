// SPDX-License-Identifier: Apache-2.0
//
// Encodes passwords in time that does not depend on their content, and derives their verifiers.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "apps/service/password.h"
#include "core/base/result.h"

namespace parley {

struct RespSettings;

/// A salted PBKDF2 hash, which checks the password and does not reveal it.
Result<std::string> make_password_verifier(std::string_view password);
/// The same with a given salt, so that two nodes can compare their passwords.
std::string make_password_verifier(std::string_view password, std::string_view salt);
bool verifies_password(std::string_view verifier, std::string_view password);

/// The password that clients must send under these settings.
Result<Password> password_of(const RespSettings& resp);

std::string encode_base64(std::string_view bytes);
/// nullopt: the text is not Base64.
std::optional<std::string> decode_base64(std::string_view text);

}  // namespace parley
