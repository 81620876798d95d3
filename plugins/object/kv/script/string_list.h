// SPDX-License-Identifier: Apache-2.0
//
// Builds a Lua table from many strings. Lua 5.1 hashes only a sample of a string of 32 bytes or
// more, so long key names with a common pattern collide, and each new one is compared with all
// earlier ones of its hash. Creating those together keeps these comparisons in the processor's
// cache. The table does not depend on that order.
#pragma once

#include "plugins/object/kv/arguments.h"
#include "plugins/object/kv/script/meter.h"

namespace parley::kv::script {

/// A shorter list is built in its own order.
inline constexpr std::size_t grouped_strings_min = 4'096;

void push_string_list(lua_State* lua, Words strings);

}  // namespace parley::kv::script
