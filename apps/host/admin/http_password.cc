// SPDX-License-Identifier: Apache-2.0
#include "apps/host/admin/http_password.h"

#include <algorithm>
#include <cctype>

#include "apps/host/keys/secrets.h"

namespace parley {

bool carries_password(std::string_view authorization, std::string_view password) {
  const std::size_t space = authorization.find(' ');
  if (password.empty() || space == std::string_view::npos) return false;
  const auto is_scheme = [&](std::string_view scheme) {
    return std::ranges::equal(
        authorization.substr(0, space), scheme,
        [](unsigned char a, unsigned char b) { return std::tolower(a) == std::tolower(b); });
  };
  const std::string_view credentials = authorization.substr(
      std::min(authorization.find_first_not_of(' ', space), authorization.size()));
  if (is_scheme("Bearer")) return equal_secrets(credentials, password);
  if (!is_scheme("Basic")) return false;
  const std::string pair = decode_base64(credentials).value_or("");
  const std::size_t colon = pair.find(':');
  return colon != std::string::npos &&
         equal_secrets(std::string_view{pair}.substr(colon + 1), password);
}

std::string basic_authorization(std::string_view password) {
  return "Basic " + encode_base64("default:" + std::string{password});
}

}  // namespace parley
