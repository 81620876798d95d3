// SPDX-License-Identifier: Apache-2.0
#include "plugins/authenticator/crypto/hash_parts.h"

#include <botan/hash.h>

namespace parley::crypto {

Digest hash_parts(std::initializer_list<ByteView> parts) {
  const auto hash = Botan::HashFunction::create_or_throw("SHA-256");
  for (const ByteView part : parts) hash->update(part.data(), part.size());
  Digest digest;
  hash->final(digest.bytes.data());
  return digest;
}

}  // namespace parley::crypto
