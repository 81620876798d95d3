// SPDX-License-Identifier: Apache-2.0
//
// A file of the source tree that the command carries with it (core/cmake/parley_embed.cmake).
#pragma once

#include <string_view>

namespace parley {

struct EmbeddedFile {
  std::string_view path;
  std::string_view text;
};

}  // namespace parley
