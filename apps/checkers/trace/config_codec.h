// SPDX-License-Identifier: Apache-2.0
//
// A plugin's keys as bytes: equal keys, equal bytes.
#pragma once

#include "core/api/config.h"
#include "core/base/codec.h"

namespace parley {

void write_config(Writer& out, const Config& config);
/// Total; fails the reader where the bytes are malformed.
Config read_config(Reader& in, std::uint32_t principals_count);

}  // namespace parley
