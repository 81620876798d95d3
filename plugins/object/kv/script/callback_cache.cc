// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/script/callback_cache.h"

#include <utility>

namespace parley::kv::script {
namespace {

/// Bounds the work of recording and resetting, which is not charged.
constexpr int recorded_values_max = 4'096;

/// Whether the value on top of the stack can change other than through upvalues.
bool has_mutable_content(lua_State* lua) {
  const int type = lua_type(lua, -1);
  return type == LUA_TTHREAD || type == LUA_TUSERDATA ||
         (type == LUA_TTABLE && !is_read_only(lua, -1));
}

/// Pops a function, and appends it to the table `reached` unless it is there. That table also has
/// its functions as keys.
void note_reached(lua_State* lua, int reached, int& count) {
  lua_pushvalue(lua, -1);
  lua_rawget(lua, reached);
  const bool is_new = lua_isnil(lua, -1);
  lua_pop(lua, is_new ? 1 : 2);
  if (!is_new) return;
  lua_pushvalue(lua, -1);
  lua_rawseti(lua, reached, ++count);
  lua_pushboolean(lua, 1);
  lua_rawset(lua, reached);
}

/// Returns the reference for the callback on top of the stack, and leaves further values above it.
int record_upvalues(lua_State* lua) {
  const int callback = lua_gettop(lua);
  const int reached = callback + 1;
  const int record = callback + 2;
  lua_newtable(lua);
  lua_newtable(lua);
  int count = 0;
  int size = 0;
  lua_pushvalue(lua, callback);
  note_reached(lua, reached, count);
  for (int next = 1; next <= count; ++next) {
    lua_rawgeti(lua, reached, next);
    lua_pushvalue(lua, -1);
    lua_rawseti(lua, record, ++size);
    for (int upvalue = 1; lua_getupvalue(lua, -1, upvalue) != nullptr; ++upvalue) {
      if (has_mutable_content(lua) || size > recorded_values_max) return LUA_NOREF;
      if (lua_isfunction(lua, -1)) {
        lua_pushvalue(lua, -1);
        note_reached(lua, reached, count);
      }
      lua_rawseti(lua, record, ++size);
    }
    lua_pop(lua, 1);
  }
  return luaL_ref(lua, LUA_REGISTRYINDEX);
}

}  // namespace

const CallbackCache::LibraryRun* CallbackCache::push(lua_State* lua,
                                                     const std::string& name) const {
  const auto found = callbacks_.find(name);
  if (found == callbacks_.end() || found->second.reference == LUA_NOREF) return nullptr;
  lua_rawgeti(lua, LUA_REGISTRYINDEX, found->second.reference);
  const int record = lua_gettop(lua);
  lua_rawgeti(lua, record, 1);
  for (int at = 1; !lua_isnil(lua, -1); lua_remove(lua, -2)) {
    // The value after the last upvalue stays on the stack, and is the next function.
    lua_rawgeti(lua, record, ++at);
    for (int upvalue = 1; lua_setupvalue(lua, -2, upvalue) != nullptr; ++upvalue)
      lua_rawgeti(lua, record, ++at);
  }
  lua_rawgeti(lua, record, 1);
  lua_replace(lua, record);
  lua_settop(lua, record);
  return &found->second.run;
}

bool CallbackCache::keep(lua_State* lua, const std::string& name, const LibraryRun& run) {
  const auto [at, is_new] = callbacks_.try_emplace(name, Callback{LUA_NOREF, run});
  // The names that `tostring` gave to objects are not recorded.
  if (!is_new || run.state.objects_named > 0 || !lua_isfunction(lua, -1)) return false;
  const int top = lua_gettop(lua);
  luaL_checkstack(lua, 8, "recording a callback");
  at->second.reference = record_upvalues(lua);
  lua_settop(lua, top);
  return at->second.reference != LUA_NOREF;
}

void CallbackCache::clear(lua_State* lua) {
  for (const auto& [name, callback] : std::exchange(callbacks_, {}))
    luaL_unref(lua, LUA_REGISTRYINDEX, callback.reference);
}

}  // namespace parley::kv::script
