// SPDX-License-Identifier: Apache-2.0
#include "core/loader/sha256.h"

#include <botan/hash.h>

namespace parley {

Digest sha256(ByteView bytes) {
  // Making one costs three times what using it does; final leaves it as new.
  thread_local const auto hash = Botan::HashFunction::create_or_throw("SHA-256");
  hash->update(bytes.data(), bytes.size());
  Digest digest;
  hash->final(digest.bytes.data());
  return digest;
}

}  // namespace parley
