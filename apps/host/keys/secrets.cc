// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/secrets.h"

#include <botan/base64.h>
#include <botan/exceptn.h>
#include <botan/mem_ops.h>

#include "core/loader/sha256.h"

namespace parley {

bool equal_secrets(std::string_view given, std::string_view secret) {
  // Digests have one length, so the comparison does not end early for a wrong length.
  const Digest left = sha256(view_of(given));
  const Digest right = sha256(view_of(secret));
  return Botan::constant_time_compare(left.bytes.data(), right.bytes.data(), left.bytes.size());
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
