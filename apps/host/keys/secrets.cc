// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/secrets.h"

#include <botan/base64.h>
#include <botan/exceptn.h>
#include <botan/pwdhash.h>

#include "apps/host/deployment/secret_file.h"
#include "apps/host/keys/system_entropy.h"
#include "apps/service/resp_settings.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

constexpr std::size_t password_salt_size = 16;
/// A node's thread spends a few milliseconds on each login until one has succeeded.
constexpr std::size_t password_iterations = 10'000;

/// The salt, followed by the hash.
std::string salted_password(std::string_view salt, std::string_view password) {
  Digest hash{};
  Botan::PasswordHashFamily::create_or_throw("PBKDF2(SHA-256)")
      ->from_params(password_iterations)
      ->derive_key(hash.bytes.data(), hash.bytes.size(), password.data(), password.size(),
                   view_of(salt).data(), salt.size());
  return std::string{salt}.append(text_of(ByteView{hash.bytes}));
}

}  // namespace

Result<std::string> make_password_verifier(std::string_view password) {
  const Result<Bytes> salt = system_entropy(password_salt_size);
  if (!salt) return salt.error();
  return salted_password(text_of(*salt), password);
}

std::string make_password_verifier(std::string_view password, std::string_view salt) {
  return salted_password(salt.substr(0, password_salt_size), password);
}

bool verifies_password(std::string_view verifier, std::string_view password) {
  constexpr std::size_t password_size_max = 512;
  return verifier.size() > password_salt_size && !password.empty() &&
         password.size() <= password_size_max &&
         equal_secrets(salted_password(verifier.substr(0, password_salt_size), password), verifier);
}

Result<Password> password_of(const RespSettings& resp) {
  Result<std::string> text = read_password_file(resp.auth_file);
  if (resp.auth_file.empty() || resp.password_verifier.empty() ||
      (text && verifies_password(resp.password_verifier, *text))) {
    if (!text) return text.error();
    return Password{std::move(*text)};
  }
  // Once a client has sent the password, later logins need no hash.
  return Password{
      [verifier = resp.password_verifier, known = std::string{}](std::string_view given) mutable {
        if (known.empty() && verifies_password(verifier, given)) known = given;
        return !known.empty() && equal_secrets(given, known);
      }};
}

std::string encode_base64(std::string_view bytes) {
  return Botan::base64_encode(view_of(bytes).data(), bytes.size());
}

std::optional<std::string> decode_base64(std::string_view text) {
  try {
    const auto bytes = Botan::base64_decode(text.data(), text.size(), false);
    return std::string{bytes.begin(), bytes.end()};
  } catch (const Botan::Exception&) {
    return std::nullopt;
  }
}

}  // namespace parley
