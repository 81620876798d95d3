// SPDX-License-Identifier: Apache-2.0
//
// Lua's `table`, `string`, `math` and `os.clock`, with their work charged.
#include <algorithm>
#include <cmath>

#include "plugins/object/kv/script/libraries.h"

namespace parley::kv::script {
namespace {

constexpr std::uint64_t steps_per_element = 4;

void open_library(lua_State* lua, lua_CFunction open) {
  lua_pushcfunction(lua, open);
  lua_call(lua, 0, 1);
}

int length_of(lua_State* lua) {
  return static_cast<int>(lua_objlen(lua, 1));
}

/// Charges for the elements from the position in the second argument on, which have to move.
void charge_shift(lua_State* lua) {
  const std::int64_t moved = std::int64_t{length_of(lua)} - luaL_checkint(lua, 2);
  charge(lua, steps_per_element * static_cast<std::uint64_t>(std::max<std::int64_t>(moved, 0)));
}

int insert_element(lua_State* lua) {
  check_writable(lua, 1);
  if (lua_gettop(lua) == 3) charge_shift(lua);
  return call_wrapped(lua);
}

int remove_element(lua_State* lua) {
  check_writable(lua, 1);
  if (!lua_isnoneornil(lua, 2) && luaL_checkint(lua, 2) > 0) charge_shift(lua);
  return call_wrapped(lua);
}

/// The upvalue is the script's comparison, or nil.
int compare_elements(lua_State* lua) {
  const bool texts = lua_type(lua, 1) == LUA_TSTRING;
  charge(lua, 8 + (texts ? lua_objlen(lua, 1) / bytes_per_step : 0));
  if (lua_isnil(lua, lua_upvalueindex(1))) {
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
  }
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, 2, 1);
  return 1;
}

int sort_elements(lua_State* lua) {
  check_writable(lua, 1);
  // A table with holes may be far longer than it is large, and Lua's sort overflows on it.
  charge(lua, lua_objlen(lua, 1));
  if (!lua_isnoneornil(lua, 2)) luaL_checktype(lua, 2, LUA_TFUNCTION);
  lua_settop(lua, 2);
  lua_pushcclosure(lua, compare_elements, 1);
  return call_wrapped(lua);
}

int concat_elements(lua_State* lua) {
  const std::string_view separator = lua_isnoneornil(lua, 2) ? "" : text_argument(lua, 2);
  luaL_checktype(lua, 1, LUA_TTABLE);
  const std::int64_t first = luaL_optint(lua, 3, 1);
  const std::int64_t last = luaL_optint(lua, 4, length_of(lua));
  TextBuffer out{lua};
  for (std::int64_t i = first; i <= last; ++i) {
    lua_rawgeti(lua, 1, static_cast<int>(i));
    charge(lua, lua_type(lua, -1) == LUA_TNUMBER ? 32 : steps_per_element);
    if (lua_isstring(lua, -1) == 0) {
      return luaL_error(lua, "invalid value (%s) at index %d in table for 'concat'",
                        luaL_typename(lua, -1), static_cast<int>(i));
    }
    out.add(text_at(lua, -1));
    if (i < last) out.add(separator);
    lua_pop(lua, 1);
  }
  return out.push();
}

int visiting_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) charge(lua, 4 * steps_per_element);
  return call_wrapped(lua);
}

int visiting_elements(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  charge(lua, 4 * steps_per_element * lua_objlen(lua, 1));
  return call_wrapped(lua);
}

int repeat_text(lua_State* lua) {
  const std::string_view text = text_argument(lua, 1);
  const double count = std::floor(luaL_checknumber(lua, 2));
  TextBuffer out{lua};
  if (text.empty() || !(count >= 1)) return out.push();
  const auto size = static_cast<std::size_t>(
      std::min(count * static_cast<double>(text.size()), 2.0 * memory_max));
  out.reserve(size);
  out.add(text);
  while (out.view().size() < size) out.add(out.view().substr(0, size - out.view().size()));
  return out.push();
}

// The generator is POSIX's lrand48, so that a seed gives the numbers that it gives in Redis.

int random_number(lua_State* lua) {
  std::uint64_t& state = upvalue_of<LibraryState>(lua).random;
  state = (state * 0x5DEECE66D + 0xB) & ((std::uint64_t{1} << 48) - 1);
  const double fraction = static_cast<double>((state >> 17) % INT32_MAX) / INT32_MAX;
  const int count = lua_gettop(lua);
  if (count > 2) raise_error(lua, "wrong number of arguments");
  if (count == 0) {
    lua_pushnumber(lua, fraction);
    return 1;
  }
  const double low = count == 2 ? luaL_checkint(lua, 1) : 1;
  const double high = luaL_checkint(lua, count);
  luaL_argcheck(lua, low <= high, count, "interval is empty");
  lua_pushnumber(lua, std::floor(fraction * (high - low + 1)) + low);
  return 1;
}

int seed_random_numbers(lua_State* lua) {
  const auto seed = static_cast<std::uint32_t>(luaL_checkint(lua, 1));
  upvalue_of<LibraryState>(lua).random = (std::uint64_t{seed} << 16) | 0x330E;
  return 0;
}

int read_processor_time(lua_State* lua) {
  charge(lua, 10);
  lua_pushnumber(lua, std::chrono::duration<double>{Meter::of(lua).elapsed()}.count());
  return 1;
}

}  // namespace

void push_table_library(lua_State* lua) {
  open_library(lua, luaopen_table);
  wrap_functions(lua, {{"concat", concat_elements},
                       {"foreach", visiting_pairs},
                       {"foreachi", visiting_elements},
                       {"insert", insert_element},
                       {"maxn", visiting_pairs},
                       {"remove", remove_element},
                       {"sort", sort_elements}});
}

void push_string_library(lua_State* lua) {
  open_library(lua, luaopen_string);
  wrap_functions(lua, {{"byte", charging_results},
                       {"char", charging_results},
                       {"dump", charging_results},
                       {"format", charging_arguments},
                       {"lower", charging_arguments},
                       {"rep", repeat_text},
                       {"reverse", charging_arguments},
                       {"sub", charging_results},
                       {"upper", charging_arguments}});
  set_pattern_functions(lua);
  // Scripts can reach the metatable that all strings share.
  lua_pushliteral(lua, "");
  lua_getmetatable(lua, -1);
  lua_newtable(lua);
  lua_pushvalue(lua, -4);
  make_read_only(lua);
  lua_setfield(lua, -2, "__index");
  make_read_only(lua);
  lua_setfield(lua, -2, "__metatable");
  lua_pop(lua, 2);
}

void push_os_library(lua_State* lua) {
  lua_newtable(lua);
  lua_pushcfunction(lua, read_processor_time);
  lua_setfield(lua, -2, "clock");
}

void push_math_library(lua_State* lua, LibraryState& state) {
  open_library(lua, luaopen_math);
  set_functions(lua, {{"random", random_number}, {"randomseed", seed_random_numbers}}, &state);
}

}  // namespace parley::kv::script
