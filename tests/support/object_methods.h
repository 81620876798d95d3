// SPDX-License-Identifier: Apache-2.0
//
// Shorthands for the unit tests of objects.
#pragma once

#include <string>
#include <string_view>

#include "core/api/object.h"

namespace parley::support {

/// Applies a method given in its text syntax, which must be valid, and returns the result as text.
inline std::string run(Object& object, std::string_view text) {
  return object.describe(object.apply(object.parse_method(text).value()));
}

inline Bytes snapshot_of(const Object& object) {
  Bytes out;
  object.snapshot(out);
  return out;
}

}  // namespace parley::support
