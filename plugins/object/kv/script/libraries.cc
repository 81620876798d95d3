// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/script/libraries.h"

#include <algorithm>

namespace parley::kv::script {
namespace {

/// Its address is the key under which a read-only table's metatable holds the table behind it.
constexpr char behind_key = 0;

void push_behind_key(lua_State* lua) {
  lua_pushlightuserdata(lua, const_cast<char*>(&behind_key));
}

int refuse_write(lua_State* lua) {
  raise_error(lua, "Attempt to modify a readonly table");
}

/// Pushes the table behind a read-only one. Returns false and pushes nothing for other values.
bool push_behind(lua_State* lua, int index) {
  if (lua_getmetatable(lua, index) == 0) return false;
  push_behind_key(lua);
  lua_rawget(lua, -2);
  lua_remove(lua, -2);
  if (lua_istable(lua, -1)) return true;
  lua_pop(lua, 1);
  return false;
}

std::uint64_t steps_of_top(lua_State* lua, int count) {
  std::uint64_t steps = 8;
  for (int i = 1; i <= count; ++i) {
    steps += 1 + (lua_type(lua, -i) == LUA_TSTRING ? lua_objlen(lua, -i) / 4 : 0);
  }
  return steps;
}

struct SourceReader {
  std::string_view left;

  /// Small pieces, so that the parser stops soon after the budget is exceeded.
  static const char* next(lua_State* lua, void* reader, std::size_t* size) {
    std::string_view& left = static_cast<SourceReader*>(reader)->left;
    const std::string_view piece = left.substr(0, 256);
    left.remove_prefix(piece.size());
    charge(lua, 4 * piece.size());
    *size = piece.size();
    return piece.empty() ? nullptr : piece.data();
  }
};

}  // namespace

void set_functions(lua_State* lua, std::initializer_list<luaL_Reg> functions, void* upvalue) {
  for (const luaL_Reg& function : functions) {
    lua_pushlightuserdata(lua, upvalue);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -2, function.name);
  }
}

void wrap_functions(lua_State* lua, std::initializer_list<luaL_Reg> functions) {
  for (const luaL_Reg& function : functions) {
    lua_getfield(lua, -1, function.name);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -2, function.name);
  }
}

int charging_results(lua_State* lua) {
  const int results = call_wrapped(lua);
  const std::uint64_t steps = steps_of_top(lua, results);
  if (!Meter::of(lua).spend(steps)) {
    lua_settop(lua, 0);
    charge(lua, 0);
  }
  return results;
}

int charging_arguments(lua_State* lua) {
  charge(lua, steps_of_top(lua, lua_gettop(lua)));
  return charging_results(lua);
}

void make_read_only(lua_State* lua) {
  const int table = lua_gettop(lua);
  lua_newtable(lua);
  lua_newtable(lua);
  push_behind_key(lua);
  lua_pushvalue(lua, table);
  lua_rawset(lua, -3);
  lua_pushvalue(lua, table);
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua, refuse_write);
  lua_setfield(lua, -2, "__newindex");
  // `getmetatable` returns this in place of the metatable.
  lua_pushvalue(lua, -2);
  lua_setfield(lua, -2, "__metatable");
  lua_setmetatable(lua, -2);
  lua_replace(lua, table);
}

bool is_read_only(lua_State* lua, int index) {
  if (!push_behind(lua, index)) return false;
  lua_pop(lua, 1);
  return true;
}

void check_writable(lua_State* lua, int index) {
  luaL_checktype(lua, index, LUA_TTABLE);
  if (!is_read_only(lua, index)) return;
  lua_pushliteral(lua, "Attempt to modify a readonly table");
  raise_top(lua);
}

void unwrap_read_only(lua_State* lua, int index) {
  luaL_checktype(lua, index, LUA_TTABLE);
  if (push_behind(lua, index)) lua_replace(lua, index);
}

bool compile(lua_State* lua, std::string_view source, const char* name) {
  if (source.starts_with(LUA_SIGNATURE[0])) {
    lua_pushliteral(lua, "bytecode cannot be loaded");
    return false;
  }
  // The parser does not protect the name from the garbage collector.
  lua_pushstring(lua, name);
  SourceReader reader{source};
  const bool compiled = Meter::of(lua).succeeded(lua_load(lua, SourceReader::next, &reader, name));
  lua_remove(lua, -2);
  charge(lua, 0);
  return compiled;
}

}  // namespace parley::kv::script
