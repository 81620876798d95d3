// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/script/string_list.h"

#include <algorithm>
#include <vector>

namespace parley::kv::script {
namespace {

/// Equal for strings that agree in their length and in the bytes that Lua samples.
std::uint32_t collision_group(std::string_view text) {
  const std::size_t stride = text.size() / 32 + 1;
  if (stride == 1) return 0;
  auto group = static_cast<std::uint32_t>(text.size());
  for (; text.size() >= stride; text.remove_suffix(stride))
    group = group * 257 + static_cast<unsigned char>(text.back());
  return group;
}

}  // namespace

void push_string_list(lua_State* lua, Words strings) {
  lua_createtable(lua, static_cast<int>(strings.size()), 0);
  const auto add = [&](std::uint32_t index) {
    push_text(lua, strings[index]);
    lua_rawseti(lua, -2, static_cast<int>(index) + 1);
  };
  const auto count = static_cast<std::uint32_t>(strings.size());
  if (count < grouped_strings_min) {
    for (std::uint32_t index = 0; index < count; ++index) add(index);
    return;
  }
  std::vector<std::pair<std::uint32_t, std::uint32_t>> order(count);
  for (std::uint32_t index = 0; index < count; ++index)
    order[index] = {collision_group(strings[index]), index};
  std::ranges::sort(order);
  for (const auto& [group, index] : order) add(index);
}

}  // namespace parley::kv::script
