// SPDX-License-Identifier: Apache-2.0
//
// The size limit of a program's source, for the compilers and for the code that reads their files.
#pragma once

#include <cstddef>

namespace parley {

/// A hundred times the size of a long program.
inline constexpr std::size_t source_size_max = std::size_t{256} << 10;

}  // namespace parley
