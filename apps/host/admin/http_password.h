// SPDX-License-Identifier: Apache-2.0
//
// The password of [resp] auth_file in an HTTP Authorization header: "Bearer PASSWORD", or "Basic"
// with any user name (RFC 7617).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "apps/service/password.h"

namespace parley {

/// Whether the header's value carries the password. The time taken does not depend on where they
/// differ. Nothing matches an empty password.
bool carries_password(std::string_view authorization, const Password& password);

struct BasicCredentials {
  std::string user;
  std::string password;
};
/// nullopt unless the header has the scheme Basic and is well formed.
std::optional<BasicCredentials> basic_credentials(std::string_view authorization);

/// The header's value for any password.
std::string basic_authorization(std::string_view password);

}  // namespace parley
