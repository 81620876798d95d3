// SPDX-License-Identifier: Apache-2.0
//
// The SHA-256 of bytes that arrive in parts. It is in this folder because it needs Botan, which its
// header does not expose.
#pragma once

#include <memory>

#include "core/base/digest.h"

namespace parley {

class Sha256Stream {
 public:
  Sha256Stream();
  ~Sha256Stream();

  void add(ByteView bytes);
  /// Returns the digest, and starts again.
  Digest finish();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace parley
