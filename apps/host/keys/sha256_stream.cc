// SPDX-License-Identifier: Apache-2.0
#include "apps/host/keys/sha256_stream.h"

#include <botan/hash.h>

namespace parley {

struct Sha256Stream::Impl {
  std::unique_ptr<Botan::HashFunction> hash = Botan::HashFunction::create_or_throw("SHA-256");
};

Sha256Stream::Sha256Stream() : impl_(std::make_unique<Impl>()) {}

Sha256Stream::~Sha256Stream() = default;

void Sha256Stream::add(ByteView bytes) {
  impl_->hash->update(bytes.data(), bytes.size());
}

Digest Sha256Stream::finish() {
  Digest digest;
  impl_->hash->final(digest.bytes.data());
  return digest;
}

}  // namespace parley
